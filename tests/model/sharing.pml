/* Several keys and shared misses at one frontend, for the model checker Spin: frontend::ReadHandler (queries that several
 * reads wait for) over roles::Cache (fences, and answers by tag) and frontend::LeasedCache.
 *
 * There are two books. Book A is added while the shop is open; book B exists from the start. A read asks for A, which may not
 * exist, or for the page that shows all books; several reads may share a query. Tags are "item/A", "item/B" and "new".
 * Invalidations name the tags that roles::AffectedTags gives: a change of A or B names that item, and an addition names only
 * "new", because the book gets its id when the command is applied.
 *
 * There is one leader; leases.pml and coherence.pml model several. The lease may expire, and the frontend registers again. A
 * second frontend always shows what is committed; so a read must not show a book older than it was when the read started.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_SHARE     a read joins any pending query, also one from before an invalidation
 *   -DBUG_FILL      a fill is compared with the fence that its query was sent with, not with the present ones
 *   -DBUG_ONETAG    a fill is compared with the fence of the query's own tag, not of every tag of the answer
 *   -DBUG_DEPEND    an invalidation removes the answer about the book, but not the page that shows it
 *   -DBUG_TICKET    the page is requested with the fence of new books, not with the highest of all
 *   -DBUG_NEWFENCE  an addition raises only the fence of "new", not all fences
 *   -DBUG_ABSENT    the answer that a book does not exist does not depend on "new"
 *   -DBUG_UNLEASED  a write is proposed while the lease is live and the invalidation is not acknowledged
 */
#define WRITES 3
#define ENDS 1     /* leases that run out */
#define READERS 2  /* reads under way */
#define MAXIDX 6

/* tags and queries */
#define A 0
#define B 1
#define NEW 2      /* the tag */
#define PAGE 1     /* the query; the other one is A */

byte commit = 1;
byte kver[MAXIDX * 2];    /* kver[n * 2 + item]: index of the item's last write at or below n; 0: absent */
byte writes, ends;
byte pending;             /* the announced index, or 0 */
byte affected;             /* its tag */

bool lease = true;
bool acked = true;
byte registration;
byte fence[3] = 1;        /* by tag */
byte cached[2];           /* by query: version of the answer kept, or 0 */

/* flights: one of each reader's */
bool flying[READERS];
byte query[READERS];
byte ticket_registration[READERS];
byte ticket_fence[READERS];
byte read_at[READERS];    /* 0: not read yet */
byte current[2] = READERS;/* by query: the flight that may be joined, or READERS */

/* reads: what each waits for, and what had been shown when it started */
byte waits_for[READERS] = READERS;
byte started_a[READERS], started_b[READERS];

#define at(n, item) kver[(n) * 2 + (item)]
#define max(a, b) ((a) > (b) -> (a) : (b))
#define highest max(max(fence[A], fence[B]), fence[NEW])
/* LeasedCache::ticket: "new" raises every fence, so A's own covers it; the page may show any book */
#ifdef BUG_TICKET
#define fence_for(q) ((q) == PAGE -> fence[NEW] : fence[A])
#else
#define fence_for(q) ((q) == PAGE -> highest : fence[A])
#endif

/* Does the answer to `q` that was read at `n` depend on `tag`? QueryAnswer::tags. */
#ifdef BUG_ABSENT
#define on_new(q, n) ((q) == PAGE)
#else
#define on_new(q, n) ((q) == PAGE || at(n, A) == 0)
#endif
#define on_a(q, n) ((q) == A || at(n, A) != 0)
#define on_b(q) ((q) == PAGE)

/* Cache::invalidate */
inline drop(q) {
  if
  :: cached[q] == 0
#ifdef BUG_DEPEND
  :: cached[q] != 0 && q == PAGE && affected != NEW
  :: cached[q] != 0 && !(q == PAGE && affected != NEW) ->
#else
  :: cached[q] != 0 ->
#endif
       if
       :: (affected == A && on_a(q, cached[q])) || (affected == B && on_b(q)) || (affected == NEW && on_new(q, cached[q])) ->
            cached[q] = 0
       :: else
       fi
  fi
}
inline invalidate() {
  drop(A); drop(PAGE);
  fence[affected] = max(fence[affected], pending);
#ifndef BUG_NEWFENCE
  if :: affected == NEW -> fence[A] = max(fence[A], pending); fence[B] = max(fence[B], pending) :: else fi;
#endif
  acked = true
}

active proctype leader() {
  do
  :: atomic { pending == 0 && writes < WRITES ->
       if
       :: at(commit, A) != 0 -> affected = A
       :: at(commit, A) == 0 -> affected = NEW
       :: affected = B
       fi;
       pending = commit + 1; acked = false }
  :: atomic { pending != 0 && !acked && lease -> invalidate() }
#ifdef BUG_UNLEASED
  :: atomic { pending != 0 ->
#else
  :: atomic { pending != 0 && (acked || !lease) ->
#endif
       writes++; commit = pending;
       at(commit, A) = (affected != B -> commit : at(commit - 1, A));
       at(commit, B) = (affected == B -> commit : at(commit - 1, B));
       pending = 0; affected = 0; acked = true }
  :: atomic { lease && ends < ENDS -> ends++; lease = false }
  /* registered again: the fence covers what is announced */
  :: atomic { !lease -> lease = true; registration++; acked = true; cached[A] = 0; cached[PAGE] = 0;
       fence[A] = max(commit, pending); fence[B] = fence[A]; fence[NEW] = fence[A] }
  od
}

inline shown(r, n) {
  assert(at(n, A) >= started_a[r]);
  assert(at(n, B) >= started_b[r])
}
inline take(r, f) {
  if
  :: waits_for[r] == f -> shown(r, read_at[f]); waits_for[r] = READERS; started_a[r] = 0; started_b[r] = 0
  :: else
  fi
}

/* Cache::fill */
inline fill(f) {
  if
#ifdef BUG_FILL
  :: lease && ticket_registration[f] == registration && read_at[f] >= ticket_fence[f] ->
#else
#ifdef BUG_ONETAG
  :: lease && ticket_registration[f] == registration && read_at[f] >= ticket_fence[f] &&
     read_at[f] >= (query[f] == PAGE -> fence[NEW] : fence[A]) ->
#else
  :: lease && ticket_registration[f] == registration && read_at[f] >= ticket_fence[f] &&
     (!on_a(query[f], read_at[f]) || read_at[f] >= fence[A]) && (!on_b(query[f]) || read_at[f] >= fence[B]) &&
     (!on_new(query[f], read_at[f]) || read_at[f] >= fence[NEW]) ->
#endif
#endif
       cached[query[f]] = max(cached[query[f]], read_at[f])
  :: else
  fi
}

inline take_ticket(f) {
  ticket_registration[f] = registration; ticket_fence[f] = fence_for(query[f])
}

#ifdef BUG_SHARE
#define covers(f, q) true
#else
#define covers(f, q) (ticket_registration[f] == registration && ticket_fence[f] >= fence_for(q))
#endif

proctype reader(byte me) {
  byte q, n;
  do
  /* ReadHandler::answer: a hit, or joining a flight, or starting one */
  :: atomic { lease && waits_for[me] == READERS ->
       if :: q = A :: q = PAGE fi;
       started_a[me] = at(commit, A); started_b[me] = (q == PAGE -> at(commit, B) : 0);
       if
       :: cached[q] != 0 -> shown(me, cached[q]); started_a[me] = 0; started_b[me] = 0
       :: cached[q] == 0 && current[q] != READERS && covers(current[q], q) -> waits_for[me] = current[q]
       :: cached[q] == 0 && !flying[me] && (current[q] == READERS || !covers(current[q], q)) ->
            flying[me] = true; query[me] = q; take_ticket(me); current[q] = me; waits_for[me] = me
       :: else -> started_a[me] = 0; started_b[me] = 0
       fi;
       q = 0 }
  /* ReadHandler::ask_replicas: the next replica, with the fence of now if there is a lease */
  :: atomic { flying[me] && read_at[me] == 0 && lease -> take_ticket(me) }
  /* a replica that has applied the fence reads */
  :: atomic { flying[me] && read_at[me] == 0 && ticket_fence[me] <= commit ->
       n = ticket_fence[me];
       do :: n < commit -> n++ :: break od;
       read_at[me] = n; n = 0 }
  /* ReadHandler::finish */
  :: atomic { flying[me] && read_at[me] != 0 ->
       fill(me);
       take(0, me); take(1, me);
       if :: current[query[me]] == me -> current[query[me]] = READERS :: else fi;
       flying[me] = false; query[me] = 0; read_at[me] = 0; ticket_fence[me] = 0; ticket_registration[me] = 0 }
  od
}

init { atomic { at(1, B) = 1; run reader(0); run reader(1) } }
