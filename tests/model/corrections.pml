/* Corrections and stock changes, for the model checker Spin: roles::AffectedTags at a leader whose state is behind its log,
 * and roles::Cache at one frontend.
 *
 * The model follows one book. A correction moves the book into or out of a search or a topic, or moves an ISBN between this
 * book, another one and none. A new price names the book by its item, and a stock change by that ISBN. A read asks for the
 * book, the search, the topic, or the books in stock. A list that lacks the book does not have the book's tag.
 *
 * The frontend may be of an earlier release, which cannot decode the tag "all". It then acknowledges nothing, and the write
 * waits until its lease has expired. leases.pml shows that renewals in this time do no harm: there, too, a frontend may never
 * acknowledge. A second frontend always shows what is committed; so a read must not show an older answer than was committed
 * when the read started.
 *
 * tests/model/check explores the model as it is, and with each of these mistakes:
 *   -DBUG_LISTS     a correction invalidates only the book and its topic
 *   -DBUG_ISBN      a stock change that names an ISBN does not invalidate its book
 *   -DBUG_BEHIND    the leader trusts the ISBNs in its state although a correction is not applied yet
 *   -DBUG_ALLFENCE  "all" empties the cache, but raises no fence
 *   -DBUG_INSTOCK   the page of books in stock is cached
 *   -DBUG_EARLIER   a frontend of an earlier release acknowledges "all" as a tag that nothing depends on
 */
#define WRITES 3
#define ENDS 1 /* leases that run out */
#define MAXIDX 5

/* queries */
#define BOOK 0
#define SEARCH 1
#define TOPIC 2
#define INSTOCK 3

/* writes */
#define RETITLE 1
#define RETOPIC 2
#define GIVE_ISBN 3 /* to this book */
#define MOVE_ISBN 4 /* to the other book */
#define PRICE 5
#define STOCK 6
#define places(w) ((w) <= MOVE_ISBN)

/* owners of the ISBN */
#define NOBODY 0
#define THIS 1
#define OTHER 2

/* The catalog at each log index. */
byte version[MAXIDX]; /* index of the book's last change */
bool found[MAXIDX], in_topic[MAXIDX], in_stock[MAXIDX];
byte owner[MAXIDX];

byte commit = 1;
byte applied = 1;      /* by the leader */
byte last_placing;     /* InvalidationBarrier::last_placing_ */
byte write;            /* announced for the index commit + 1, or 0 */
bool tag_item, tag_topic, tag_other, tag_new, tag_all;
bool acked;

bool earlier_release;
bool lease = true;
byte ends;
byte base_fence = 1, item_fence = 1, topic_fence = 1, highest = 1;
byte cached[4];        /* by query: the index at which the answer was read, or 0 */

#define max(a, b) ((a) > (b) -> (a) : (b))
#define shows(q, n) ((q) == BOOK || ((q) == SEARCH && found[n]) || ((q) == TOPIC && in_topic[n]) || ((q) == INSTOCK && in_stock[n]))
#define answer(q, n) (shows(q, n) -> version[n] : 0)
/* LeasedCache::ticket */
#define fence_for(q) ((q) == BOOK -> item_fence : ((q) == TOPIC -> topic_fence : highest))

inline tag_book() { tag_item = true; tag_topic = in_topic[applied] }

/* AffectedTags */
#define behind (applied < last_placing)
inline choose_tags() {
  if
  :: places(write) ->
#ifdef BUG_LISTS
       tag_book(); tag_other = true;
#else
       if
       :: tag_all = true /* an import, or a leader that is behind */
       :: !behind && write <= RETOPIC -> tag_book(); tag_topic = (tag_topic || write == RETOPIC); tag_new = true
       :: !behind && write == GIVE_ISBN -> tag_book(); tag_new = true
       fi;
#endif
       last_placing = commit + 1
  :: write == PRICE -> tag_book(); tag_new = behind
  :: write == STOCK ->
#ifndef BUG_BEHIND
       tag_all = behind;
#endif
#ifndef BUG_ISBN
       if
       :: owner[applied] == THIS -> tag_book()
       :: owner[applied] == OTHER -> tag_other = true
       :: else /* it will be refused */
       fi;
#endif
       tag_new = behind
  fi
}

inline drop(q) {
  if
  :: cached[q] != 0 && ((tag_all && !earlier_release) || (tag_item && shows(q, cached[q])) || (tag_topic && q == TOPIC) ||
                        (tag_new && (q == SEARCH || q == INSTOCK))) -> cached[q] = 0
  :: else
  fi
}

/* Cache::invalidate */
#ifdef BUG_ALLFENCE
#define raises_all tag_new
#else
#define raises_all (tag_new || (tag_all && !earlier_release))
#endif
inline invalidate() {
  drop(BOOK); drop(SEARCH); drop(TOPIC); drop(INSTOCK);
  if :: raises_all -> base_fence = commit + 1 :: else fi;
  if :: raises_all || tag_item -> item_fence = commit + 1 :: else fi;
  if :: raises_all || tag_topic -> topic_fence = commit + 1 :: else fi;
  if :: raises_all || tag_item || tag_other -> highest = commit + 1 :: else fi;
  acked = true
}

inline append() {
  commit++;
  found[commit] = (found[commit - 1] != (write == RETITLE));
  in_topic[commit] = (in_topic[commit - 1] != (write == RETOPIC));
  owner[commit] = (write == GIVE_ISBN -> THIS : (write == MOVE_ISBN -> OTHER : owner[commit - 1]));
  in_stock[commit] = (in_stock[commit - 1] != (write == STOCK && owner[commit] == THIS));
  version[commit] = (write >= MOVE_ISBN && write != PRICE && owner[commit - 1] != THIS -> version[commit - 1] : commit);
  write = 0; acked = false;
  tag_item = false; tag_topic = false; tag_other = false; tag_new = false; tag_all = false
}

#ifdef BUG_EARLIER
#define decodes true
#else
#define decodes (!earlier_release || !tag_all)
#endif

proctype leader() {
  do
  :: atomic { write == 0 && commit <= WRITES ->
       if :: write = RETITLE :: write = RETOPIC :: write = GIVE_ISBN :: write = MOVE_ISBN :: write = PRICE :: write = STOCK fi;
       choose_tags() }
  :: d_step { write != 0 && !acked && lease && decodes -> invalidate() }
  :: d_step { write != 0 && (acked || !lease) -> append() }
  :: d_step { applied < commit -> applied++ }
  od
}

#ifdef BUG_INSTOCK
#define cacheable(q) true
#else
#define cacheable(q) ((q) != INSTOCK)
#endif

proctype frontend(byte q) {
  byte started, ticket, read_at; /* of the pending miss; started 0: there is none */
  bool registered_since;
  byte n;
  bool fresh;
  do
  :: d_step { lease && ends < ENDS -> ends++; lease = false }
  /* registered again: the fence covers what is announced */
  :: d_step { !lease -> lease = true; acked = (write != 0); cached[q] = 0; registered_since = (started != 0);
       highest = commit + (write != 0); base_fence = highest; item_fence = highest; topic_fence = highest }
  :: d_step { lease && cached[q] != 0 -> assert(answer(q, cached[q]) == answer(q, commit)) }
  :: d_step { lease && cached[q] == 0 && started == 0 -> started = commit; ticket = fence_for(q) }
  /* a replica that has applied the fence reads */
  :: atomic { started != 0 && read_at == 0 && ticket <= commit ->
       read_at = ticket;
       do :: read_at < commit -> read_at++ :: break od }
  /* the answer arrives: Cache::fill */
  :: d_step { read_at != 0 ->
       for (n : started .. commit) { fresh = fresh || answer(q, n) == answer(q, read_at) };
       assert(fresh);
       if
       :: cacheable(q) && lease && !registered_since && read_at >= base_fence &&
          (!shows(q, read_at) || read_at >= item_fence) && (q != TOPIC || read_at >= topic_fence) -> cached[q] = read_at
       :: else
       fi;
       started = 0; ticket = 0; read_at = 0; registered_since = false; n = 0; fresh = false }
  od
}

/* Answers do not affect each other, so each run follows one query. */
init {
  atomic {
    version[1] = 1;
    if :: owner[1] = NOBODY :: owner[1] = THIS fi;
    if :: earlier_release = true :: skip fi;
    run leader();
    if :: run frontend(BOOK) :: run frontend(SEARCH) :: run frontend(TOPIC) :: !earlier_release -> run frontend(INSTOCK) fi
  }
}
