/* The journal between the catalog and the order group, for the model checker Spin.
 *
 * One book. Each Raft group is one atomic state machine. A page has one entry. Every entry gets an id of its own, which
 * stands for its hash: a cursor is an id, and a history is a set of ids. Ids rise along every history. A purchase counts as
 * answered when the catalog has committed it. Keys do not expire. The follower fetches and decides in one step; a command
 * that arrives late stands for a stale fetch.
 *
 * A run has at most one disaster: the catalog is set back, or the order group, or both. The recovered catalog may end with a
 * sale that was never committed. If both are set back, that sale can take a number that a reader has seen: the assertion
 * about numbers allows this one case.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_SKIP      the order group applies a page that begins after its cursor
 *   -DBUG_TWICE     the order group applies a page that begins before its cursor
 *   -DBUG_NOWAIT    a read does not wait until the order group has reached the catalog's head
 *   -DBUG_SELL      a recovered catalog sells before it has taken over the order group's entries
 *   -DBUG_NUMBER    cursors are compared by number alone
 *   -DBUG_NOFENCE   the follower sends ResumeJournal while an earlier FollowJournal can still commit
 *   -DBUG_RESUME    the catalog accepts a ResumeJournal that was decided before its latest shop.restored
 *   -DBUG_NORECORD  the follower crosses a gap without recording the orders that the catalog still has
 */
#define COPIES 2
#define KEYS 3
#define RESUMES 2      /* shop.restored entries in a run */
#define IDS 12
#define BIT(e) (1 << (e))
#define HAS(set, e) (((set) & BIT(e)) != 0)

mtype = { SALE, OPENED, RESTORED, FOLLOW, RECORD, CONFIRM, TAKEOVER, RESUME };

/* All entries ever made. Entry 0 opens the stock. `value` is the key (SALE), the stock (OPENED) or `kept` (RESTORED). */
mtype type[IDS];
byte number[IDS], parent[IDS], value[IDS], made = 1;

/* The catalog. It has the entries of `chain` after `expired`; those after `confirmed` are waiting. */
short chain = 1;
byte head, confirmed, expired, stock = COPIES, generation;
byte sale[KEYS];               /* the sale of each key, or 0 */
bool waiting, opened = true;

/* The order group. An order is the id of its sale. */
short journal = 1, orders;
byte cursor, sum = COPIES;

/* The follower waits for net[0]. It has given up net[1], which may still arrive any number of times. */
typedef Command { mtype kind; byte after; byte entry; byte seen };
Command net[2];
byte restored, recorded;       /* in a gap: the follower's shop.restored, and the last entry that it has looked at */

/* Ghosts, and the one read in progress. */
short answered, lost, shown = 1, expected;
byte keys_used, target;
bool orders_set_back, uncommitted, reading;

hidden byte e, n, i;           /* scratch, valid within one d_step */

#ifdef BUG_NUMBER
#define SAME(a, b) (number[a] == number[b])
#else
#define SAME(a, b) (a == b)
#endif

/* e = the first entry of `set` after x, or IDS */
inline next(set, x) { e = x + 1; do :: e < IDS && !HAS(set, e) -> e++ :: else -> break od; skip }
/* n = the entry of `set` that cursor x names, or IDS */
inline find(set, x) { n = 0; do :: n < IDS && !(HAS(set, n) && SAME(n, x)) -> n++ :: else -> break od; skip }
#define put(slot, k, a, x, s) net[slot].kind = k; net[slot].after = a; net[slot].entry = x; net[slot].seen = s

inline extend(x) {
  chain = chain | BIT(x); head = x;
  if :: type[x] == SALE -> stock--; sale[value[x]] = x :: else fi
}
inline append(t, v) {
  type[made] = t; value[made] = v; parent[made] = head;
  number[made] = (t == RESTORED -> 20 * made : number[head] + 1);    /* the clock is above all numbers */
  extend(made); made++
}
inline undo() {
  if :: type[head] == SALE -> stock++; sale[value[head]] = 0 :: else fi;
  chain = chain & ~BIT(head); head = parent[head]
}
inline open_book() { if :: !opened -> append(OPENED, stock); opened = true :: else fi }

inline record(x) {
  orders = orders | BIT(x);
  n = 0;
  for (i : 1 .. IDS - 1) {
    if :: HAS(orders, i) -> n++; assert(i == x || value[i] != value[x]) :: else fi    /* one key, one order */
  }
  assert(n <= COPIES)                                                                 /* no oversell */
}

inline apply(x) {
  assert(!HAS(journal, x));                                                           /* once */
  assert(type[x] == RESTORED || parent[x] == cursor);                                 /* in order */
  assert(type[x] != RESTORED || value[x] == number[cursor]);                          /* `kept` is true */
  for (i : 1 .. IDS - 1) {                                                            /* a number has one meaning */
    assert(!HAS(shown, i) || i == x || number[i] != number[x] || (uncommitted && orders_set_back))
  }
  journal = journal | BIT(x); shown = shown | BIT(x); cursor = x;
  if
  :: type[x] == SALE -> sum--; record(x)
  :: type[x] == OPENED -> sum = value[x]
  :: else
  fi
}

#if defined(BUG_SKIP)
#define FITS(a) (number[a] >= number[cursor])
#elif defined(BUG_TWICE)
#define FITS(a) (number[a] <= number[cursor])
#else
#define FITS(a) SAME(a, cursor)
#endif
#define CROSSES(x) (type[x] == RESTORED && value[x] == number[cursor] && number[x] > number[cursor])
#ifdef BUG_RESUME
#define CURRENT(g) true
#else
#define CURRENT(g) (g == generation)
#endif

/* A group executes a command of the follower. */
#define C net[_pid]
active [2] proctype deliver() {
  do
  :: d_step { C.kind != 0 ->
       find(chain, C.after);
       if
       :: C.kind == FOLLOW && (FITS(C.after) || CROSSES(C.entry)) -> apply(C.entry)
       :: C.kind == RECORD -> record(C.entry)
       :: C.kind == CONFIRM && n < IDS && n > confirmed -> confirmed = n
       :: C.kind == TAKEOVER && waiting && SAME(C.after, confirmed) ->
          next(chain, confirmed);
          if
          :: e < IDS && SAME(e, C.entry) -> confirmed = e
          :: else -> do :: head != confirmed -> undo() :: else -> break od; extend(C.entry); confirmed = head
          fi
       :: C.kind == RESUME && CURRENT(C.seen) && generation < RESUMES ->
          if :: !SAME(C.after, head) -> opened = false :: else fi;
          if :: _pid == 0 && !SAME(C.after, head) -> restored = made :: else fi;
          append(RESTORED, number[C.after]); generation++; waiting = false
       :: else
       fi;
       if :: _pid == 0 -> put(0, 0, 0, 0, 0) :: else fi
     }
  od
}

/* The follower first commits an empty command in its own group, and goes on only if its cursor has not moved. An earlier
 * FollowJournal cannot commit after that command, and a deposed leader cannot commit the command at all. */
inline resume() {
#ifndef BUG_NOFENCE
  if :: net[1].kind == FOLLOW -> put(1, 0, 0, 0, 0) :: else fi;
#endif
  put(0, RESUME, cursor, 0, generation)
}

active proctype follower() {
  do
  :: d_step { net[0].kind == 0 && restored == 0 ->      /* fetch the entries after the cursor */
       find(chain, cursor);
       if
       :: n < IDS && n >= expired ->
          next(chain, n);
          if
          :: e < IDS -> put(0, FOLLOW, cursor, e, 0)
          :: e == IDS && waiting -> resume()
          :: else
          fi
       :: else ->
          find(journal, confirmed); next(journal, confirmed);
          if
          :: waiting && n < IDS && e < IDS -> put(0, TAKEOVER, confirmed, e, 0)
          :: else -> assert(orders_set_back); resume()  /* a gap */
          fi
       fi
     }
  :: d_step { net[0].kind == 0 && restored != 0 ->      /* cross the gap */
       n = (recorded > expired -> recorded : expired); next(chain, n);
       if
       :: e >= restored -> put(0, FOLLOW, parent[restored], restored, 0); restored = 0; recorded = 0
#ifndef BUG_NORECORD
       :: e < restored && type[e] == SALE -> put(0, RECORD, 0, e, 0); recorded = e
#endif
       :: else -> recorded = e
       fi
     }
  :: d_step { net[0].kind == 0 && restored == 0 && cursor > confirmed -> put(0, CONFIRM, cursor, 0, 0) }
  :: d_step { net[0].kind != 0 ->                       /* a time-out, or a new leader: the follower starts again */
       put(1, net[0].kind, net[0].after, net[0].entry, net[0].seen); put(0, 0, 0, 0, 0); restored = 0; recorded = 0
     }
  od
}

#ifdef BUG_SELL
#define SELLING true
#else
#define SELLING (!waiting)
#endif
#ifdef BUG_NOWAIT
#define REACHED true
#else
#define REACHED (number[cursor] >= target)
#endif

/* Each customer has one key and repeats its purchase. Keys are alike, so customers begin in order. */
#define KEY (_pid - 3)         /* three processes are declared above */
#define USABLE(k) (k <= keys_used && (sale[k] != 0 || stock > 0))
inline sell(k) {
  if :: sale[k] == 0 -> open_book(); append(SALE, k) :: else fi;
  if :: k == keys_used -> keys_used++ :: else fi
}

active [KEYS] proctype customer() {
  do
  :: d_step { SELLING && USABLE(KEY) -> sell(KEY); answered = answered | BIT(sale[KEY]) }
  od
}

active proctype shop() {
  do
  :: d_step { !waiting && !opened -> open_book() }
  :: d_step { expired != confirmed ->                   /* the retention time of an entry ends */
       next(chain, expired); expired = e;
       if :: HAS(shown, e) && !HAS(orders, e) && type[e] == SALE -> lost = lost | BIT(e) :: else fi
     }
  :: d_step { !reading && !waiting -> reading = true; expected = answered; target = number[head] }
  :: d_step { reading && REACHED ->
       assert((expected & ~lost & ~orders) == 0);       /* a read sees every answered purchase */
       reading = false; expected = 0; target = 0
     }
  :: d_step { !waiting && opened && SAME(cursor, head) -> assert(sum == stock) }    /* the deltas add up */
  od
}

/* Before the disaster, all entries but entry 0 are sales. */
active proctype disaster() {
  byte k;
  atomic {
    if
    :: waiting = true;
       do :: head != 0 -> undo() :: break od;
       do :: confirmed != 0 -> confirmed = parent[confirmed] :: confirmed <= head -> break od;
       expired = (expired > confirmed -> confirmed : expired);
       select (k : 0 .. KEYS - 1);
       if :: USABLE(k) && sale[k] == 0 -> sell(k); uncommitted = true :: skip fi;
       k = 0
    :: skip
    fi;
    if
    :: orders_set_back = true; reading = false; expected = 0; target = 0;
       do
       :: cursor != 0 -> journal = journal & ~BIT(cursor); orders = orders & journal; sum++; cursor = parent[cursor]
       :: break
       od
    :: skip
    fi;
    lost = answered & ~orders & (~chain | (BIT(expired + 1) - 1))    /* in neither group */
  }
}
