/* Leases while frontends are added and retired, for the model checker Spin: replication::Roster, roles::plan_roster,
 * catalog::InvalidationBarrier and cluster::LeaseTable. leases.pml has the messages of a lease and the authority of a
 * leader, and takeover.pml the renewals of a deposed one. This model takes from there that a frontend's lease ends no
 * later than the leader's record of it, and that L covers a predecessor's last renewal.
 *
 * Any number of leaders follow each other. Each has every committed roster; an uncommitted one may survive an election
 * or not. Each has a file of its own, which may name any frontends. Two frontends go through all standings
 * independently. "In use" stands for joining, member and leaving, which all get leases. A frontend may be cut off at
 * any time, so it need not ask a new leader, and keeps its cache until its lease ends. No write may happen while a
 * frontend can still answer from its cache.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_FILE         a new leader waits for the frontends of its file instead of those of the roster
 *   -DBUG_UNCOMMITTED  a frontend gets a lease before the roster that adds it is committed
 *   -DBUG_EXPIRING     a new leader does not wait for a frontend whose lease is expiring
 *   -DBUG_LATEGRANT    a frontend still gets leases while it is expiring
 *   -DBUG_HASTE        a frontend is retired before the leases that it may hold have expired
 */
#define L 2 /* ticks of a lease */
#define F 2 /* frontends */
#define ABSENT 0
#define IN_USE 1
#define EXPIRING 2
#define RETIRED 3

/* The standing of each frontend: in the committed roster, and in the latest one in the leader's log */
byte committed[F], latest[F];
#define settled (committed[0] == latest[0] && committed[1] == latest[1])

/* The present leader */
bool in_file[F];
byte until[F];          /* LeaseTable: ticks left of its record; 0: none */
bool registered[F];     /* in this term */
byte predecessor_until;
byte roster_wait;       /* RosterKeeper: ticks until the leases from before the committed roster have expired */

/* The frontends */
byte live[F];           /* ticks left of the lease */
bool cached[F];

inline run_down(x) { if :: x > 0 -> x-- :: else fi }

#ifdef BUG_FILE
#define may_hold(f) in_file[f]
#elif defined(BUG_EXPIRING)
#define may_hold(f) (latest[f] == IN_USE)
#else
#define may_hold(f) (latest[f] == IN_USE || latest[f] == EXPIRING)
#endif

#ifdef BUG_UNCOMMITTED
#define may_get(f) (latest[f] == IN_USE)
#elif defined(BUG_LATEGRANT)
#define may_get(f) (committed[f] != ABSENT && latest[f] != RETIRED)
#else
#define may_get(f) (committed[f] == IN_USE && latest[f] == IN_USE)
#endif

#ifdef BUG_HASTE
#define leases_expired true
#else
#define leases_expired (roster_wait == 0)
#endif

#define has_answered(f) (registered[f] || !may_hold(f))
#define predecessors_gone (predecessor_until == 0 || (has_answered(0) && has_answered(1)))

/* The frontend acknowledges, or the leader has no record of it. */
inline invalidate(f) {
  if :: until[f] > 0 -> cached[f] = false :: else fi;
  assert(live[f] == 0 || !cached[f])
}

inline commit() {
  committed[0] = latest[0]; committed[1] = latest[1]; roster_wait = L
}

inline forget(f) {
  until[f] = 0; registered[f] = false;
  if :: in_file[f] = true :: in_file[f] = false fi
}

active proctype clock() {
  do
  :: atomic {
       run_down(predecessor_until); run_down(roster_wait);
       run_down(until[0]); run_down(until[1]); run_down(live[0]); run_down(live[1])
     }
  od
}

active proctype leaders() {
  do
  :: atomic { !settled -> commit() }
  :: atomic { predecessors_gone -> invalidate(0); invalidate(1) }
  /* An election. The new leader's first entry commits whatever its log has. */
  :: atomic {
       if :: latest[0] = committed[0]; latest[1] = committed[1] :: skip fi;
       commit(); forget(0); forget(1); predecessor_until = L }
  od
}

active [F] proctype frontend() {
  byte f = _pid % F;
  do
  /* plan_roster(): one change of the configuration at a time */
  :: atomic { settled && latest[f] < EXPIRING -> latest[f]++ }
  :: atomic { settled && latest[f] == EXPIRING && leases_expired -> latest[f] = RETIRED }
  /* A grant. It may be lost, so that the former lease and its cache stay. */
  :: atomic { may_get(f) ->
       registered[f] = true; until[f] = L;
       if :: live[f] = L :: skip fi }
  :: atomic { live[f] > 0 -> cached[f] = true }
  od
}
