/* The life of a lease, for the model checker Spin: cluster::LeaseTable (the leaders' side), cluster::ClientLease and
 * frontend::LeasedCache (the frontends' side), and the messages between them.
 *
 * Time is the number of ticks that are left for everything that expires. All clocks tick together, because the drift margin,
 * which the leader adds, makes them do so for this purpose. There is one frontend, in two successive lives, and two
 * successive leaders, of which the first may still believe that it leads. There is one key. A second frontend always
 * shows what is committed; so a read must never show anything older than what was committed when it started. A miss and
 * its fill are one step here; coherence.pml separates them.
 *
 * Requests and grants take any time and may be lost. An invalidation may overtake a grant that was sent before it, and a
 * request of a former life may reach a leader late. An invalidation is received and acknowledged in one step: if it arrives
 * late or twice, the fence is already raised.
 *
 * In its first life the frontend's machine may be paused, any number of times: its clock stops, and the others go on. It
 * cannot know that, so it may show stale answers afterwards. That must end with the first grant that it takes for a request
 * from after the pause. For this the leader gives each registration a higher number, and every grant repeats it. One bit
 * stands for the number: whether it is higher than the last one that the frontend has taken.
 *
 * Here a leader is elected only after its predecessor's own lease has ended. takeover.pml has an election at any moment.
 *
 * A leader may refuse any request, which covers every rule for probation. The frontend then drops its lease.
 *
 * Not modelled, because it only shortens grants: a frontend that has not acknowledged an invalidation is granted no more
 * time than it could have had when the invalidation was sent.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_AUTHORITY  a leader grants leases while another one may be elected already
 *   -DBUG_COUNT      a frontend counts its lease from the arrival of the grant instead of from its request
 *   -DBUG_NEWLEADER  a new leader waits neither for its predecessor's leases nor for every frontend
 *   -DBUG_NEWCOMER   a frontend that asks a new leader counts as having acknowledged before its grant has arrived
 *   -DBUG_OVERTAKE   a grant resets the fence below an invalidation that has overtaken it
 *   -DBUG_RENEW      a grant that arrives after the lease has expired renews it, and the cache is kept
 *   -DBUG_NONUMBER   registrations have no numbers: only the frontend's clock tells whether its lease was broken
 *   -DBUG_TELLONCE   only the first grant of a registration tells that it is new
 *   -DBUG_PROBATION  a leader forgets the lease of a frontend that it refuses
 *   -DBUG_TWOLIVES   a frontend is started again while its former process still runs (no lock on its data)
 *   -DBUG_BETWEEN    bookkeeping is appended between an invalidation and its write
 *   -DBUG_NOTAGS     a write that readers can see is treated as bookkeeping, without an invalidation
 */
#define L 2      /* ticks of a lease */
#define A 1      /* ticks of a leader's authority after it has heard from a majority; A <= L */
#define WRITES 2 /* committed writes of the key */
#define BOOKS 1  /* committed batches of bookkeeping: no tags, no announcement, no wait */
#define MAXIDX 8
#define NONE 255
#define S 2 /* sessions: lives of the frontend */
#define OLD 0
#define NEW 1 /* leaders; leader l has term l + 1 */
#define AT(l, s) ((l) * S + (s))

byte commit = 1;    /* index 1: the old leader's no-op */
byte kver[MAXIDX];  /* kver[n]: index of the last write of the key at or below n */
byte writes, books;

/* cluster::LeaseTable at each leader */
bool elected;            /* the new leader is */
byte authority = A;      /* the old leader's: nobody else is elected before it has run out */
byte last_ = 1;          /* the old leader's last index, for when it is deposed */
byte announced[2];       /* the index that the pending batch will get, or 0 */
byte predecessor_until;  /* the new leader's */
bool arrived;            /* the frontend has registered with the new leader */
byte until[2 * S];       /* 0: not in the table */
bool acknowledged[2 * S];
bool higher[2 * S];      /* the registration has a number that the frontend has not taken yet */

/* on the way, one for each session: an ask, then its grant */
mtype = { none, ask, grant };
mtype way[S] = none;
byte with[S];            /* which leader */
byte asked_left[S];      /* ticks, of a lease that counts from when it was asked for */
byte known_term[S];
byte granted_fence[S];

/* frontend::LeasedCache in each life */
bool alive[S];
byte live[S];            /* cluster::ClientLease: ticks left of the lease that it believes in */
byte term[S];            /* that it believes to be registered in; 0: none */
byte cache[S] = NONE;    /* version cached, or NONE */
byte fence[S];
byte announced_term[S], announced_index[S]; /* the newest that was acknowledged */

/* the first life's pauses, which no process can see */
bool excused;            /* it has taken no grant for a request from after the last pause */
bool asked_before;       /* its request on the way is from before the last pause */
#define is_fresh(s, version) ((version) >= kver[commit] || (s) == 0 && excused)

#define max(a, b) ((a) > (b) -> (a) : (b))
#define last(l) ((l) == OLD && elected -> last_ : commit)

inline run_down(x) { if :: x > 0 -> x-- :: else fi }

/* A lease has run out: what is kept under it is never looked at again. */
inline ended(s) {
#ifndef BUG_RENEW
  if :: live[s] == 0 -> cache[s] = NONE; fence[s] = 0 :: else fi
#else
  skip
#endif
}

inline tick_at_leaders() {
  run_down(authority); run_down(predecessor_until);
  run_down(until[0]); run_down(until[1]); run_down(until[2]); run_down(until[3])
}

active proctype clock() {
  do
  /* a pause changes nothing for a frontend that has neither a lease nor a request */
  :: atomic { !alive[1] && (live[0] > 0 || asked_left[0] > 0) ->
       tick_at_leaders(); excused = true; asked_before = (way[0] != none) }
  :: atomic {
       tick_at_leaders();
       run_down(asked_left[0]); run_down(asked_left[1]);
       run_down(live[0]); run_down(live[1]);
       ended(0); ended(1)
     }
  od
}

inline append(is_write) {
  commit++;
  kver[commit] = (is_write -> commit : kver[commit - 1])
}

/* May the pending batch be proposed? */
#define acked(l, s) (until[AT(l, s)] == 0 || acknowledged[AT(l, s)])
#ifdef BUG_NEWLEADER
#define predecessors_gone(l) true
#else
#define predecessors_gone(l) ((l) == OLD || predecessor_until == 0 || arrived)
#endif
#define may_propose(l) (acked(l, 0) && acked(l, 1) && predecessors_gone(l))
#define leads(l) ((l) == OLD -> !elected : elected)

inline lose(s) {
  way[s] = none; with[s] = 0; asked_left[s] = 0; known_term[s] = 0; granted_fence[s] = 0;
  if :: s == 0 -> asked_before = false :: else fi
}

/* Probation. A refusal that changes nothing at the leader, and is lost, is the same as a lost request. */
inline refuse(l, s) {
#ifdef BUG_PROBATION
  until[AT(l, s)] = 0;
  if :: live[s] = 0 :: skip fi;
#else
  live[s] = 0;
#endif
  ended(s);
  lose(s)
}

/* LeaseTable::ask, at the leader that the ask has reached */
inline asked(l, s) {
  if
  :: until[AT(l, s)] == 0 ->
#ifndef BUG_NONUMBER
       /* without a lease, the frontend takes the next grant as a new registration anyway */
       higher[AT(l, s)] = (live[s] > 0);
#endif
#ifdef BUG_NEWCOMER
       acknowledged[AT(l, s)] = true
#else
       acknowledged[AT(l, s)] = (l == OLD || predecessor_until == 0)
#endif
  :: else ->
#ifdef BUG_TELLONCE
       higher[AT(l, s)] = false
#else
       skip
#endif
  fi;
  if :: l == NEW -> arrived = true :: else fi;
  until[AT(l, s)] = L;
  granted_fence[s] = max(last(l), announced[l]);
  way[s] = grant;
  known_term[s] = 0;
  if :: !alive[s] -> lose(s) :: else fi
}

#ifdef BUG_AUTHORITY
#define may_grant(l) (l == OLD || elected)
#else
#define may_grant(l) (l == OLD -> authority > 0 : elected)
#endif

proctype leader(byte l) {
  do
  :: atomic { way[0] == ask && with[0] == l && known_term[0] <= l + 1 && may_grant(l) -> asked(l, 0) }
  :: atomic { way[1] == ask && with[1] == l && known_term[1] <= l + 1 && may_grant(l) -> asked(l, 1) }
  :: atomic { way[0] == ask && with[0] == l -> refuse(l, 0) }
  :: atomic { way[1] == ask && with[1] == l -> refuse(l, 1) }
  /* LeaseTable::begin */
  :: atomic { (l == OLD || elected) && announced[l] == 0 && writes < WRITES ->
       announced[l] = last(l) + 1;
       acknowledged[AT(l, 0)] = false; acknowledged[AT(l, 1)] = false }
  /* LeaseTable::end: proposed and committed, or deposed and stuck for ever */
  :: atomic { announced[l] != 0 && leads(l) && may_propose(l) && writes < WRITES ->
       writes++; append(true); announced[l] = 0 }
  /* a batch without tags */
#ifdef BUG_BETWEEN
  :: atomic { leads(l) && books < BOOKS -> books++; append(false) }
#else
  :: atomic { leads(l) && books < BOOKS && announced[l] == 0 -> books++; append(false) }
#endif
#ifdef BUG_NOTAGS
  :: atomic { leads(l) && writes < WRITES && announced[l] == 0 -> writes++; append(true) }
#endif
  /* a majority has answered the old leader */
  :: atomic { l == OLD && !elected && authority < A -> authority = A }
  /* LeaseTable::lead: the no-op commits before anything else */
  :: atomic { l == NEW && !elected && authority == 0 ->
       last_ = commit; elected = true; append(false); predecessor_until = L }
  od
}

inline taken(s) {
  higher[AT(with[s], s)] = false;
  if :: s == 0 && !asked_before -> excused = false :: else fi
}

/* LeasedCache::granted */
#define from_term (with[s] + 1)
inline granted(s) {
#ifdef BUG_COUNT
  asked_left[s] = L;
#endif
  if
  :: from_term < term[s] || asked_left[s] == 0 /* of a deposed leader, or run out on the way */
#ifdef BUG_RENEW
  :: asked_left[s] > 0 && from_term == term[s] && !higher[AT(with[s], s)] ->
#else
  :: asked_left[s] > 0 && from_term == term[s] && !higher[AT(with[s], s)] && live[s] > 0 ->
#endif
       live[s] = max(live[s], asked_left[s]); taken(s)
  :: else ->
       taken(s);
       term[s] = from_term; live[s] = asked_left[s]; cache[s] = NONE; fence[s] = granted_fence[s];
#ifndef BUG_OVERTAKE
       if :: announced_term[s] >= from_term -> fence[s] = max(fence[s], announced_index[s]) :: else fi
#endif
  fi;
  lose(s)
}

/* LeasedCache::invalidate: acknowledged whatever term this frontend believes to be registered in. A leader
 * older than that one has nothing left to commit, and moves no fence. */
inline invalidate(l, s) {
  if
  :: l + 1 < term[s]
  :: else ->
       if :: l + 1 > announced_term[s] -> announced_term[s] = l + 1; announced_index[s] = 0 :: else fi;
       if :: l + 1 == announced_term[s] -> announced_index[s] = max(announced_index[s], announced[l]) :: else fi;
       cache[s] = NONE;
       if :: live[s] > 0 -> fence[s] = max(fence[s], announced[l]) :: else fi
  fi;
  acknowledged[AT(l, s)] = true
}

inline asks(s, l) {
  way[s] = ask; with[s] = l; asked_left[s] = L; known_term[s] = term[s]
}

proctype frontend(byte s) {
  byte at;
  alive[s];
  do
  :: atomic { !alive[s] -> break }
  :: atomic { live[s] > 0 && cache[s] != NONE -> assert(is_fresh(s, cache[s])) }
  /* a miss: any replica that has applied the fence */
  :: atomic { live[s] > 0 && cache[s] == NONE && fence[s] <= commit ->
       at = fence[s];
       do :: at < commit -> at++ :: break od;
       assert(is_fresh(s, kver[at]));
       cache[s] = kver[at]; at = 0 }
  /* LeaseRenewer asks; what was on the way before is lost */
  :: atomic { alive[s] -> lose(s); asks(s, OLD) }
  :: atomic { alive[s] && elected -> lose(s); asks(s, NEW) }
  :: atomic { alive[s] && way[s] == grant -> granted(s) }
  :: atomic { alive[s] && announced[OLD] != 0 && until[AT(OLD, s)] > 0 && !acknowledged[AT(OLD, s)] -> invalidate(OLD, s) }
  :: atomic { alive[s] && announced[NEW] != 0 && until[AT(NEW, s)] > 0 && !acknowledged[AT(NEW, s)] -> invalidate(NEW, s) }
  /* it dies, and is started again */
  :: atomic { s == 0 && !alive[1] ->
#ifndef BUG_TWOLIVES
       alive[0] = false; live[0] = 0; cache[0] = NONE; fence[0] = 0; term[0] = 0;
       announced_term[0] = 0; announced_index[0] = 0;
       asked_left[0] = 0; higher[AT(OLD, 0)] = false; higher[AT(NEW, 0)] = false; excused = false; asked_before = false;
       if :: way[0] == grant -> lose(0) :: else fi;
#endif
       alive[1] = true }
  od
}

init { atomic { alive[0] = true; run leader(OLD); run leader(NEW); run frontend(0); run frontend(1) } }
