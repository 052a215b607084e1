/*
 * Models how a master takes over, with a fixed configuration: promise and vote (grant), incumbent
 * rule, adoption of the best log, reconciliation of the secondaries (sync), activation, append,
 * commit, crash and restart, and standbys that copy entries (tailing).
 *
 * The model is one process with one loop. Every option of the loop is one atomic step of one node.
 * There are no message queues. elog[e] contains all entries that the master of epoch e has sent, and
 * ack(s, m) the highest position that secondary s has acknowledged to master m in m's epoch. Both
 * only grow. A step may read them at any time, also after the sender crashed or after the secondary
 * promised a higher epoch. So the model covers lost, delayed, repeated and reordered messages.
 *
 * A log is a number with four bits for each entry; the first entry has the lowest bits. The value of
 * an entry is the epoch that wrote it. Comparing two prefixes replaces comparing hashes.
 *
 * Bounds, set with -D: NS secondaries, NM masters, MAXE epochs, MAXL entries, WIPES lost disks.
 */
#ifndef NS
#define NS 2
#endif
#ifndef NM
#define NM 2
#endif
#ifndef MAXE
#define MAXE 4
#endif
#ifndef MAXL
#define MAXL 2
#endif
#ifndef WIPES
#define WIPES 0
#endif

#define QW ((NS + 1) / 2)
#define QT (NS - QW + 1)
#define W  ((NS + 1) / 2 + 1)

#if MAXL <= 2
#define LOG byte
#else
#define LOG short
#endif

/* ---- logs */
#define LEN(x)         (((x) > 0) + ((x) > 15) + ((x) > 255))
#define PRE(x, k)      ((x) & ((1 << (4 * (k))) - 1))
#define SAME(a, b, k)  (LEN(a) >= (k) && LEN(b) >= (k) && PRE(a, k) == PRE(b, k))
#define COMMON(a, b)   (SAME(a, b, 1) + SAME(a, b, 2) + SAME(a, b, 3))
#define IS_PREFIX(a, b) ((a) == PRE(b, LEN(a)))
#define LEAST(a, b)    ((a) < (b) -> (a) : (b))
#define COUNT(mask)    (((mask) & 1) + (((mask) >> 1) & 1) + (((mask) >> 2) & 1) + (((mask) >> 3) & 1))
#define HAS(mask, s)   (((mask) >> (s)) & 1)

/* ---- secondaries: all state is on disk, because they acknowledge only durable entries */
byte prom[NS];       /* highest promised epoch */
byte pto[NS];        /* the master that got the promise */
byte lab[NS];        /* log epoch */
LOG  slog[NS];
byte wiped;          /* bit mask of lost disks; a replacement has a new store id and thus no seat */

/* ---- masters: on disk */
byte mprom[NM];      /* highest promised epoch; also the epoch of a candidate or active master */
byte mlab[NM];       /* log epoch */
byte led[NM];        /* incumbent epoch L, 0 for none */
LOG  mlog[NM];
byte mdur[NM];       /* length of the durable part of the log, while STORING or ACTIVE. In other
                        phases the model chooses the loss when the phase ends. A later loss would
                        have the same effect, because the master sends nothing of the log in
                        between. The model fsyncs only where a rule requires it; an earlier fsync
                        adds no new behavior. */
/* ---- masters: in memory */
#define STANDBY   0
#define PROMISING 1
#define STORING   2
#define SYNCING   3
#define ACTIVE    4
byte phase[NM];
byte grants[NM];     /* bit mask of the secondaries that voted for it, until it adopts a log */
byte inc[NM];        /* 1 if it takes over as the incumbent */
byte best[NM];       /* 1 + the voter with the best log, 0 for none */
byte bestLab[NM];
byte bestLen[NM];

/* ---- epochs: sent entries and commits */
#define NOBODY 15
byte owner[MAXE + 1];      /* the master that adopted a log in this epoch */
LOG  elog[MAXE + 1];       /* its log, as sent; 0 when no secondary accepts this epoch any more */
byte adopted[MAXE + 1];    /* length of the adopted log */
byte act[MAXE + 1];        /* 1 + length of the log at activation, 0 before the activation */
byte com[MAXE + 1];        /* committed length, as its master counts it */
LOG  committed;            /* the longest log that any master counted as committed */
byte acks[NS * NM];        /* 1 + acknowledged length in the master's epoch, 0 if not reconciled */
#define ack(s, m) acks[(m) * NS + (s)]

byte wipes;
byte i;
byte c;
bool deaf;

/* ---- quorums */
#define INCUMBENT_BY(m, l) ((l) > 0 && (best[m] == 0 || bestLab[m] <= (l)))
#ifdef MUT_INCUMBENT_BY_LOG_EPOCH
#define INCUMBENT(m) INCUMBENT_BY(m, mlab[m])
#else
#define INCUMBENT(m) INCUMBENT_BY(m, led[m])
#endif

#ifdef MUT_ACTIVATE_ON_TOO_FEW
#define NEEDED_SYNCED(m) ((inc[m] -> QW : QT) - 1)
#else
#define NEEDED_SYNCED(m) (inc[m] -> QW : QT)
#endif

#define SYNCED_1(s, m)   (ack(s, m) > 0)
#define HOLDS_1(s, m, k) (ack(s, m) > (k))
#if NS == 1
#define SYNCED(m)     SYNCED_1(0, m)
#define HOLDERS(m, k) HOLDS_1(0, m, k)
#elif NS == 2
#define SYNCED(m)     (SYNCED_1(0, m) + SYNCED_1(1, m))
#define HOLDERS(m, k) (HOLDS_1(0, m, k) + HOLDS_1(1, m, k))
#else
#define SYNCED(m)     (SYNCED_1(0, m) + SYNCED_1(1, m) + SYNCED_1(2, m))
#define HOLDERS(m, k) (HOLDS_1(0, m, k) + HOLDS_1(1, m, k) + HOLDS_1(2, m, k))
#endif

/* A seat belongs to a store id, so a secondary that lost its disk cannot vote. */
#ifdef MUT_AMNESIAC_VOTES
#define VOTES(s) 1
#else
#define VOTES(s) (!HAS(wiped, s))
#endif

#ifdef MUT_SKIP_EPOCH_CHECK
#define OBEYS(s, e) 1
#else
#define OBEYS(s, e) (prom[s] < (e) || (prom[s] == (e) && pto[s] == owner[e]))

#endif

/* True if the master still accepts acknowledgements of this epoch. */
#define LISTENS(e) (mprom[owner[e]] == (e) && phase[owner[e]] >= SYNCING)

/* Broken rule: a secondary that did not vote for a candidate obeys it in spite of another promise. */
#ifdef MUT_NON_VOTER_IGNORES_PROMISE
#define IGNORES_PROMISE(s, e) (LISTENS(e) && act[e] == 0 && !HAS(grants[owner[e]], s))
#define FORGET_VOTERS(m) skip
#else
#define IGNORES_PROMISE(s, e) 0
#define FORGET_VOTERS(m) grants[m] = 0
#endif

/* Once it has adopted a log, a master reconciles every secondary, voter or not. A secondary that did
   not vote promises the epoch then, unless it has promised a higher one, or this one to another. */
#define MAY_SYNC(s, e) (owner[e] != NOBODY && VOTES(s) && (OBEYS(s, e) || IGNORES_PROMISE(s, e)))

/* Clears the sent entries of epochs in which no node can send or receive any more. Fewer states. */
inline tidy() {
  for (i : 1 .. MAXE) {
    if
    :: owner[i] != NOBODY && !LISTENS(i) ->
         deaf = true;
         for (c : 0 .. NS - 1) { deaf = deaf && !(VOTES(c) && OBEYS(c, i)) }
         if
         :: deaf -> elog[i] = 0; adopted[i] = 0
         :: else
         fi;
         deaf = false
    :: else
    fi
  }
  i = 0; c = 0
}

/* ---- a candidate */

/* A standby becomes a candidate: chooses an epoch above its promised one, and promises it on disk. */
#define START(m, e) \
  :: atomic { phase[m] == STANDBY && mprom[m] < (e) -> \
       mprom[m] = (e); phase[m] = PROMISING }

/* A secondary fsyncs its log, stores its promise and votes. The vote may be lost. */
#define GRANT(m, s) \
  :: atomic { phase[m] == PROMISING && VOTES(s) && prom[s] < mprom[m] -> \
       prom[s] = mprom[m]; pto[s] = m; \
       if \
       :: d_step { true -> \
            grants[m] = grants[m] | (1 << (s)); \
            if \
            :: best[m] == 0 || lab[s] > bestLab[m] \
               || (lab[s] == bestLab[m] && LEN(slog[s]) > bestLen[m]) -> \
                 best[m] = (s) + 1; bestLab[m] = lab[s]; bestLen[m] = LEN(slog[s]) \
            :: else \
            fi } \
       :: true /* the vote is lost */ \
       fi; \
       d_step { tidy() } }

#ifdef MUT_INCUMBENT_ADOPTS_NOTHING
#define ADOPTS(m) (!inc[m])
#else
#define ADOPTS(m) (1 == 1)
#endif

/* The candidate copies the best log in its voter's current state. If that log became shorter since the
   vote, the candidate gives up. */
inline adopt(m) {
  inc[m] = INCUMBENT(m);
  mdur[m] = LEN(mlog[m]);
  if
  :: (ADOPTS(m) && best[m] > 0
     && (bestLab[m] > mlab[m] || (bestLab[m] == mlab[m] && bestLen[m] > LEN(mlog[m])))) ->
       copy(m, best[m] - 1, LEN(slog[best[m] - 1]));
       phase[m] = (LEN(mlog[m]) >= bestLen[m] -> STORING : STANDBY);
  :: else -> phase[m] = STORING
  fi;
  best[m] = 0; bestLab[m] = 0; bestLen[m] = 0;
  FORGET_VOTERS(m);
  if
  :: phase[m] == STANDBY -> grants[m] = 0; inc[m] = 0; mdur[m] = 0
  :: else
  fi
}

inline copy(m, s, k) {
  c = COMMON(mlog[m], slog[s]);
  mdur[m] = c;
  mlog[m] = PRE(slog[s], k);
  c = 0
}

#ifdef LEMMA_OFF /* for broken rules: finds the consequences of two owners, not the two owners */
#define STORES(m) (owner[mprom[m]] == NOBODY)
#else
#define STORES(m) (1 == 1)
#endif

/* Fsyncs the log, then stores the log epoch and (incumbent only) the incumbent epoch L together. */
inline store(m) {
  /* an epoch has one owner, because the quorums of two candidates of one epoch overlap */
  assert(owner[mprom[m]] == NOBODY);
  mdur[m] = LEN(mlog[m]);
  mlab[m] = mprom[m];
  led[m] = (inc[m] -> mprom[m] : led[m]);
  owner[mprom[m]] = m;
  elog[mprom[m]] = mlog[m];
  adopted[mprom[m]] = LEN(mlog[m]);
  phase[m] = SYNCING
}

/* The candidate becomes the active master, which commits the whole adopted log. */
inline activate(m) {
  assert(act[mprom[m]] == 0);                               /* property 1 */
  led[m] = mprom[m];
  act[mprom[m]] = 1 + LEN(mlog[m]);
  phase[m] = ACTIVE; grants[m] = 0; inc[m] = 0;
  for (i : 1 .. mprom[m] - 1) { assert(com[i] <= LEN(mlog[m])) } /* property 1 */
  count(m, LEN(mlog[m]))
}

/* The master counts the first k entries as committed. */
inline count(m, k) {
  /* properties 2 and 3: a committed entry keeps its sequence and is never lost */
  assert(SAME(mlog[m], committed, LEAST(k, LEN(committed))));
  committed = (k > LEN(committed) -> PRE(mlog[m], k) : committed);
  com[mprom[m]] = k;
  /* property 1, for a late commit of an older master */
  for (i : mprom[m] + 1 .. MAXE) { assert(act[i] == 0 || act[i] > k) }
  i = 0
}

/* ---- the active master */
#define MASTER(m) \
  :: atomic { phase[m] == PROMISING \
       && COUNT(grants[m]) >= (INCUMBENT(m) -> QW : QT) -> d_step { adopt(m) } } \
  :: atomic { phase[m] == STORING && STORES(m) -> d_step { store(m) } } \
  :: atomic { phase[m] == SYNCING && SYNCED(m) >= NEEDED_SYNCED(m) -> d_step { activate(m) } } \
  :: atomic { phase[m] == ACTIVE && LEN(mlog[m]) < MAXL -> d_step { \
       mlog[m] = mlog[m] | (mprom[m] << (4 * LEN(mlog[m]))); elog[mprom[m]] = mlog[m] } } \
  /* a majority commits the next entry; if it needs the master's own copy, the master fsyncs first */ \
  :: atomic { phase[m] == ACTIVE && com[mprom[m]] < LEN(mlog[m]) \
       && HOLDERS(m, com[mprom[m]] + 1) + 1 >= W -> \
         d_step { \
           c = com[mprom[m]] + 1; \
           mdur[m] = (HOLDERS(m, c) >= W || mdur[m] >= c -> mdur[m] : c); \
           count(m, c); \
           c = 0 } } \
  /* the master crashes or gives up: it may lose any part of the log that is not durable */ \
  :: atomic { phase[m] != STANDBY -> \
       if \
       :: phase[m] == STORING || phase[m] == ACTIVE -> \
            do \
            :: mdur[m] < LEN(mlog[m]) -> mlog[m] = PRE(mlog[m], LEN(mlog[m]) - 1) \
            :: break \
            od \
       :: else \
       fi; \
       d_step { \
         phase[m] = STANDBY; grants[m] = 0; inc[m] = 0; mdur[m] = 0; \
         best[m] = 0; bestLab[m] = 0; bestLen[m] = 0; \
         for (i : 0 .. NS - 1) { ack(i, m) = 0 } \
         tidy() } }

/* A standby copies entries from a secondary with a higher log epoch. Its own log epoch does not change. */
#define TAIL(m, s) \
  :: atomic { phase[m] == STANDBY && VOTES(s) && lab[s] == prom[s] && lab[s] > mlab[m] \
       && mlog[m] != slog[s] -> \
       d_step { i = COMMON(mlog[m], slog[s]); copy(m, s, i); mdur[m] = 0; i = 0 } \
       do \
       :: d_step { LEN(mlog[m]) < LEN(slog[s]) -> mlog[m] = PRE(slog[s], LEN(mlog[m]) + 1) } \
       :: break \
       od }

#ifdef NO_TAIL
#define TAILING(m, s)
#else
#define TAILING(m, s) TAIL(m, s)
#endif

/* ---- a secondary under epoch e */
inline obey(s, e) {
  if
  :: prom[s] != e -> prom[s] = e; pto[s] = owner[e]; tidy()
  :: else
  fi
}

inline acknowledge(s, e) {
  if
  :: LISTENS(e) -> ack(s, owner[e]) = 1 + LEN(slog[s])
  :: else
  fi
}

#ifdef MUT_LABEL_EARLY
#define WHOLE(s, e) 1
#else
#define WHOLE(s, e) (LEN(slog[s]) >= adopted[e])
#endif

#define SECONDARY(s, e) \
  /* a secondary that did not vote promises the epoch when the reconciliation begins */ \
  :: atomic { MAY_SYNC(s, e) && prom[s] < (e) -> d_step { obey(s, e) } } \
  /* reconciling truncates entries that the master's log does not have, but never committed ones */ \
  :: atomic { MAY_SYNC(s, e) && lab[s] < (e) && !IS_PREFIX(slog[s], elog[e]) -> d_step { \
       i = COMMON(slog[s], elog[e]); \
       /* property 2: keeps all entries that this secondary may know as committed */ \
       assert(i >= LEAST(com[lab[s]], LEN(slog[s]))); \
       slog[s] = PRE(slog[s], i); \
       obey(s, e); \
       i = 0 } } \
  /* the secondary appends the next entry */ \
  :: atomic { MAY_SYNC(s, e) && lab[s] <= (e) && IS_PREFIX(slog[s], elog[e]) \
       && LEN(slog[s]) < LEN(elog[e]) -> d_step { \
       obey(s, e); \
       slog[s] = PRE(elog[e], LEN(slog[s]) + 1); \
       if :: lab[s] == (e) -> acknowledge(s, e) :: else fi } } \
  /* the secondary has the whole adopted log and stores the new log epoch */ \
  :: atomic { MAY_SYNC(s, e) && lab[s] < (e) && IS_PREFIX(slog[s], elog[e]) && WHOLE(s, e) -> \
       d_step { obey(s, e); lab[s] = (e); acknowledge(s, e) } }

/* ---- faults of a secondary's disk */
#ifdef MUT_FORGET_PROMISE
#define FORGET(s) \
  :: atomic { prom[s] > lab[s] -> d_step { prom[s] = lab[s]; pto[s] = owner[lab[s]] } }
#else
#define FORGET(s)
#endif

#if WIPES > 0
#define WIPE(s) \
  :: atomic { wipes < WIPES && !HAS(wiped, s) -> d_step { \
       wipes++; wiped = wiped | (1 << (s)); \
       prom[s] = 0; pto[s] = 0; lab[s] = 0; slog[s] = 0; tidy() } }
#else
#define WIPE(s)
#endif

/* ---- every node, every epoch */
#if NS == 1
#define EACH_S(X, a) X(a, 0)
#elif NS == 2
#define EACH_S(X, a) X(a, 0) X(a, 1)
#else
#define EACH_S(X, a) X(a, 0) X(a, 1) X(a, 2)
#endif
#if MAXE == 3
#define EACH_E(X, a) X(a, 2) X(a, 3)
#elif MAXE == 4
#define EACH_E(X, a) X(a, 2) X(a, 3) X(a, 4)
#elif MAXE == 5
#define EACH_E(X, a) X(a, 2) X(a, 3) X(a, 4) X(a, 5)
#else
#define EACH_E(X, a) X(a, 2)
#endif

#define OF_SECONDARY(s) SECONDARY(s, 1) EACH_E(SECONDARY, s) FORGET(s) WIPE(s)
#define OF_MASTER(m)    MASTER(m) EACH_E(START, m) EACH_S(GRANT, m) EACH_S(TAILING, m)

active proctype cluster() {
  /* master 0 is active in epoch 1 with an empty log, and all secondaries are reconciled */
  d_step {
    for (i : 0 .. MAXE) { owner[i] = NOBODY }
    for (i : 0 .. NS - 1) { prom[i] = 1; lab[i] = 1; ack(i, 0) = 1 }
    mprom[0] = 1; mlab[0] = 1; led[0] = 1; phase[0] = ACTIVE;
    owner[1] = 0; act[1] = 1;
    i = 0
  }
  do
  OF_MASTER(0)
#if NM > 1
  OF_MASTER(1)
#endif
#if NM > 2
  OF_MASTER(2)
#endif
  OF_SECONDARY(0)
#if NS > 1
  OF_SECONDARY(1)
#endif
#if NS > 2
  OF_SECONDARY(2)
#endif
  od
}
