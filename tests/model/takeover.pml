/* Leases across an election that may come at any moment, for the model checker Spin: cluster::LeaseTable,
 * catalog::InvalidationBarrier::admit and the witness. leases.pml has the fences and the order of messages. This model
 * asks only whether the new leader knows of every lease: at a write, no run of the frontend may still use a cache
 * that was not invalidated.
 *
 * The old leader may live on after the election, and grants until its own lease ends. One frontend's id has three runs:
 * the first, the one after a restart, and a twin that runs elsewhere and never answers at the frontend's address.
 * An admission has two steps, in any order and with any time between them. A grant may be lost, or arrive late.
 * A witness may report a run that has ended, at any time or never.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_OVERLAP      a new leader waits for one lease, and not for the renewals of its predecessor
 *   -DBUG_LOSTGRANT    a new leader forgets a frontend after one lease, although its grant may have been lost
 *   -DBUG_UNCONFIRMED  a leader admits a run without asking a majority
 *   -DBUG_TWIN         a leader admits a run that has not answered at the frontend's address
 *   -DBUG_REFUSAL      a refused connection counts as a death
 *   -DBUG_DEATH        a death counts as a registration
 */
#define L 2 /* ticks of a lease */
#define A 2 /* ticks of a leader's own lease */
#define RUNS 3
#define FIRST 0
#define SECOND 1
#define TWIN 2
#define OLD 0
#define NEW 1
#define AT(l, r) ((l) * RUNS + (r))

bool elected;
byte authority = A;        /* the old leader's */
bool confirmed[2 * RUNS];  /* by a majority, since a request of that run came */
bool answered[2 * RUNS];   /* at the frontend's address */

/* cluster::LeaseTable at the new leader */
byte predecessor_until;
bool registered;
byte until[RUNS];

/* Each run */
bool restarted;            /* the first run has ended, and the second has begun */
byte granted[RUNS];        /* ticks left of a grant that is on its way */
bool granted_by[RUNS];
byte live[RUNS];           /* ticks left of its lease */
bool follows_new[RUNS];

#define has_begun(r) ((r) != SECOND || restarted)
#define is_alive(r) ((r) == TWIN || ((r) == SECOND) == restarted)
#define is_at_address(r) ((r) != TWIN && is_alive(r))
#define leads(l) (((l) == NEW) == elected)
#define may_grant(l) ((l) == OLD -> authority > 0 : elected)
#define max(a, b) ((a) > (b) -> (a) : (b))

#if defined(BUG_UNCONFIRMED)
#define is_admitted(l, r) answered[AT(l, r)]
#elif defined(BUG_TWIN)
#define is_admitted(l, r) confirmed[AT(l, r)]
#else
#define is_admitted(l, r) (confirmed[AT(l, r)] && answered[AT(l, r)])
#endif

inline run_down(x) { if :: x > 0 -> x-- :: else fi }
inline tick(r) { run_down(until[r]); run_down(granted[r]); run_down(live[r]) }

inline grant(l, r) {
  if
  :: l == NEW ->
       registered = true;
#ifdef BUG_LOSTGRANT
       until[r] = L
#else
       until[r] = max(L, predecessor_until)
#endif
  :: else
  fi;
  if :: is_alive(r) -> granted[r] = L; granted_by[r] = l :: skip fi
}

/* The leader invalidates each run in its table, and must reach it for that. */
#define can_invalidate(r) (until[r] == 0 || is_at_address(r))
#define is_covered(r) (until[r] > 0 || live[r] == 0)

active proctype leaders() {
  do
  :: atomic { run_down(authority); run_down(predecessor_until); tick(FIRST); tick(SECOND); tick(TWIN) }
  :: atomic { !elected -> authority = A }
  :: atomic { !elected ->
       elected = true;
#ifdef BUG_OVERLAP
       predecessor_until = L
#else
       predecessor_until = A + L
#endif
     }
  :: atomic { !restarted -> restarted = true; live[FIRST] = 0; granted[FIRST] = 0 }
  /* a write */
  :: atomic { elected && (registered || predecessor_until == 0) &&
              can_invalidate(FIRST) && can_invalidate(SECOND) && can_invalidate(TWIN) ->
       assert(is_covered(FIRST) && is_covered(SECOND) && is_covered(TWIN)) }
  od
}

proctype run_of_frontend(byte r) {
  do
  :: atomic { has_begun(r) && leads(OLD) -> confirmed[AT(OLD, r)] = true }
  :: atomic { has_begun(r) && leads(NEW) -> confirmed[AT(NEW, r)] = true }
  :: atomic { is_at_address(r) -> answered[AT(OLD, r)] = true }
  :: atomic { is_at_address(r) && elected -> answered[AT(NEW, r)] = true }
  :: atomic { is_admitted(OLD, r) && may_grant(OLD) -> grant(OLD, r) }
  :: atomic { is_admitted(NEW, r) && may_grant(NEW) -> grant(NEW, r) }
  /* ClientLease::granted */
  :: atomic { granted[r] > 0 && (granted_by[r] == NEW || !follows_new[r]) ->
       live[r] = max(live[r], granted[r]); follows_new[r] = granted_by[r]; granted[r] = 0 }
  /* LeaseTable::died */
#ifdef BUG_REFUSAL
  :: atomic { elected -> until[r] = 0 }
#endif
  :: atomic { elected && has_begun(r) && !is_alive(r) ->
       until[r] = 0;
#ifdef BUG_DEATH
       registered = true
#endif
     }
  od
}

init { atomic { run run_of_frontend(FIRST); run run_of_frontend(SECOND); run run_of_frontend(TWIN) } }
