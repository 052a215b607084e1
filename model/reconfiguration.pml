/*
 * Models takeovers together with configuration changes and lost disks, one epoch after the other.
 *
 * A node takes part in epochs in rising order: it promises an epoch before it responds in it, and
 * never responds in a lower one again. So no information flows from an epoch to a lower one. The
 * events of any run can be sorted by epoch, and no node would notice a difference. This model
 * searches only sorted runs. If a slow master acts in epoch 3 while epoch 5 is active, the sorted
 * run has these events before epoch 4 begins. (Elrad and Francez call such rounds
 * communication-closed layers.) takeover.pml does not sort: it models the fencing of lower epochs.
 *
 * Only the order of epochs matters. The model drops epochs that no node remembers, renumbers the
 * others, and sorts the nodes. So a search can complete for any number of epochs.
 *
 * A log is a number with four bits for each entry; the first entry has the lowest bits. The value of
 * an entry is the epoch that wrote it. Comparing two prefixes replaces comparing hashes.
 *
 * A configuration is a number with four fields: the epoch of the proposal, its number within that
 * epoch, the count of vacant seats, and a bit mask of the stores in the other seats. The first two
 * fields order the configurations.
 *
 * Parameters, set with -D:
 */
#ifndef SEATS
#define SEATS 3             /* seats at the start */
#endif
#ifndef VACANCIES
#define VACANCIES 0         /* seats that are vacant at the start */
#endif
#ifndef MIN_SEATS
#define MIN_SEATS SEATS     /* fewest seats of a configuration */
#endif
#ifndef MAX_SEATS
#define MAX_SEATS SEATS     /* most seats of a configuration */
#endif
#ifndef CHANGES
#define CHANGES 0           /* most configuration changes; a repeated proposal does not count */
#endif
#ifndef LOSSES
#define LOSSES 0            /* most disks that are lost or lose the end of their log */
#endif
#ifndef STORES
#define STORES MAX_SEATS    /* number of store ids of secondaries; each loss needs one more */
#endif
#ifndef MASTERS
#define MASTERS 2           /* nodes that can be master */
#endif
#ifndef ENTRIES
#define ENTRIES 1           /* entries in the longest log, at most 2 */
#endif
#ifndef EPOCHS
#define EPOCHS 15           /* highest epoch; 15 means unbounded, so reaching 15 is an error */
#endif
/* AFTER_SCALE_DOWN: start after a second master has removed a secondary from the configuration; needs at
   least 3 seats.
   READABLE: keep the numbers of the nodes, for readable traces. The search has more states.
   LEMMA_OFF: do not report two candidates with a quorum in one epoch, only the consequences.
   MUT_...: break one rule. */

#define NODES (STORES + MASTERS) /* secondaries have the lower numbers */
#define HAS(set, s) (((set) >> (s)) & 1)
#define COUNT(set)  (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))

/* ---- configurations */
#define CONFIGURATION(e, number, vacant, stores) \
  (((e) << 9) | ((number) << 7) | ((vacant) << 5) | (stores))
#define PROPOSED_IN(c)      ((c) >> 9)
#define NUMBER(c)           (((c) >> 7) & 3)
#define ORDER(c)            ((c) >> 7)
#define VACANT(c)           (((c) >> 5) & 3)
#define FILLED(c)           ((c) & 31)
#define N(c)                (COUNT(FILLED(c)) + VACANT(c))
#define WRITE_QUORUM(c)     ((N(c) + 1) / 2)
#define MAJORITY(c)         ((N(c) + 1) / 2 + 1)
#define MEETS_WRITES(c)     (COUNT(FILLED(c)) - WRITE_QUORUM(c) + 1)
#ifdef MUT_TAKEOVER_BELOW_WRITE_QUORUM
#define TAKEOVER_QUORUM(c)  MEETS_WRITES(c)
#else
#define TAKEOVER_QUORUM(c)  (MEETS_WRITES(c) > WRITE_QUORUM(c) -> MEETS_WRITES(c) : WRITE_QUORUM(c))
#endif

/* ---- logs */
#define LENGTH(l)       (((l) > 0) + ((l) > 15))
#define PREFIX(l, k)    ((l) & ((1 << (4 * (k))) - 1))
#define IS_PREFIX(a, b) ((a) == PREFIX(b, LENGTH(a)))
#define SAME(a, b, k)   (LENGTH(a) >= (k) && LENGTH(b) >= (k) && PREFIX(a, k) == PREFIX(b, k))
#define COMMON(a, b)    (SAME(a, b, 1) + SAME(a, b, 2))

/* ---- every node, on disk */
byte logEpoch[NODES];    /* the last epoch in which its whole log was reconciled */
byte log[NODES];
short current[NODES];    /* the committed configuration, 0 for none */
short proposed[NODES];   /* the proposed next configuration, 0 for none */
byte ledIn[NODES];       /* a master's incumbent epoch L */
byte lost;               /* bit mask of store ids whose disk is lost but which a configuration still contains */

/* ---- the current epoch */
byte epoch;
bool leads;              /* true while its master is active; the next epoch may begin when it is false */
byte master;
byte votes;              /* bit mask of the stores that voted for the candidate */
bool incumbent;
byte adopted;            /* length of the log that the master adopted */
byte durable;            /* length of the durable part of the master's log */
byte proposedAt;         /* length of the master's log when it proposed a configuration */

byte committed;          /* the longest log that any master counted as committed */
byte changes;
byte losses;

byte i, j, best, newest; /* working variables, 0 between steps */
bool enough;
int hold, order;

/* ---- quorums */
#ifdef MUT_ONE_MAJORITY
#define QUORUM(n, SIZE, set, own) (COUNT(FILLED(NEWEST(n)) & (set)) + (own) >= SIZE(NEWEST(n)))
#else
#define QUORUM(n, SIZE, set, own) \
  (COUNT(FILLED(current[n]) & (set)) + (own) >= SIZE(current[n]) \
   && (proposed[n] == 0 || COUNT(FILLED(proposed[n]) & (set)) + (own) >= SIZE(proposed[n])))
#endif
#define NEWEST(n) (proposed[n] + (proposed[n] == 0) * current[n])

/* True if node a has a newer configuration than node b, or has the same one and knows it is committed. */
#define NEWER(a, b) \
  (ORDER(NEWEST(a)) > ORDER(NEWEST(b)) \
   || (ORDER(NEWEST(a)) == ORDER(NEWEST(b)) && proposed[a] == 0 && proposed[b] > 0))

/* A takeover needs this quorum twice: first of votes, then of reconciled logs, of any stores. */
#define TAKEOVER(n, set) \
  ((incumbent && QUORUM(n, WRITE_QUORUM, set, 0)) || QUORUM(n, TAKEOVER_QUORUM, set, 0))

/* Second condition of the incumbent rule: no voter knows a configuration proposed after epoch L. */
#ifdef MUT_INCUMBENT_WHATEVER_CONFIGURATION
#define NO_LATER_CONFIGURATION(m) true
#elif defined(MUT_INCUMBENT_BY_OWN_LOG_EPOCH)
#define NO_LATER_CONFIGURATION(m) (logEpoch[m] <= ledIn[m])
#else
#define NO_LATER_CONFIGURATION(m) (PROPOSED_IN(NEWEST(newest)) <= ledIn[m])
#endif

/* HOLDERS: the stores that acknowledged k entries in this epoch. KNOWERS: the stores that have the
   master's configuration. */
#define HOLDS(s, k) ((s < STORES && logEpoch[s % STORES] == epoch && LENGTH(log[s % STORES]) >= (k)) << s)
#define HOLDERS(k)  (HOLDS(0, k) | HOLDS(1, k) | HOLDS(2, k) | HOLDS(3, k) | HOLDS(4, k))
#define KNOWS(s) \
  ((current[s % STORES] == current[master] && proposed[s % STORES] == proposed[master]) << s)
#define KNOWERS     (KNOWS(0) | KNOWS(1) | KNOWS(2) | KNOWS(3) | KNOWS(4))

/* Broken rule: a delayed message replaces a store's configuration by the first one of this epoch. */
#ifdef MUT_OLDER_CONFIGURATION_TAKEN
short firstCurrent, firstProposed;
#define SENDS_FIRST firstCurrent = current[master]; firstProposed = proposed[master]
#define FORGETS_FIRST firstCurrent = 0; firstProposed = 0
#define TAKES_OLDER(s) \
  :: d_step { leads && logEpoch[s] == epoch && firstCurrent > 0 && current[s] != firstCurrent -> \
       current[s] = firstCurrent; proposed[s] = firstProposed }
#else
#define SENDS_FIRST skip
#define FORGETS_FIRST skip
#define TAKES_OLDER(s)
#endif

/* ---- a takeover */

/* Any subset of the stores votes, with or without a seat, but no store in refusing. */
inline requestVotes(m, refusing) {
  votes = 0;
  do
  :: i < STORES && current[i] > 0 && !HAS(refusing, i) -> votes = votes | (1 << i); i++
  :: i < STORES -> i++
  :: i == STORES -> break
  od;
  i = 0;
  d_step {
    best = m; newest = m; hold = 0;
    for (i : 0 .. STORES - 1) {
      if
      :: HAS(votes, i) ->
           hold = (logEpoch[i] > hold -> logEpoch[i] : hold);
           if
           :: (logEpoch[i] > logEpoch[best]
               || (logEpoch[i] == logEpoch[best] && LENGTH(log[i]) > LENGTH(log[best]))) -> best = i
           :: else
           fi;
           if
           :: NEWER(i, newest) -> newest = i
           :: else
           fi
      :: else
      fi
    }
    incumbent = ledIn[m] > 0 && hold <= ledIn[m] && NO_LATER_CONFIGURATION(m);
    enough = current[newest] > 0 && TAKEOVER(newest, votes);
    i = 0; hold = 0
  }
}

/* Between takeovers a master may learn a newer configuration from any store, also without its vote. */
#define REPORT \
  :: atomic { !leads -> \
       master = STORES; \
       do \
       :: master < NODES - 1 -> master++ \
       :: break \
       od; \
       do \
       :: j < STORES - 1 -> j++ \
       :: break \
       od; \
       if \
       :: NEWER(j, master) -> \
            d_step { current[master] = current[j]; proposed[master] = proposed[j]; rest() } \
       :: else -> master = 0; j = 0 \
       fi }

/* Truncates a log at the first entry that differs, then copies any number of entries. */
inline copyPart(to, from) {
  log[to] = PREFIX(log[to], COMMON(log[to], log[from]));
  do
  :: LENGTH(log[to]) < LENGTH(log[from]) -> log[to] = PREFIX(log[from], LENGTH(log[to]) + 1)
  :: break
  od
}

inline adopt() {
  epoch++;
  log[master] = log[best];
  logEpoch[master] = epoch;
  current[master] = current[newest]; proposed[master] = proposed[newest];
  ledIn[master] = (incumbent -> epoch : ledIn[master]);
  adopted = LENGTH(log[master]); durable = adopted;
  best = 0; newest = 0; enough = 0
}

/* Reconciles store s: it gets the whole adopted log, the log epoch and the configuration in one step. */
inline sync(s) {
  log[s] = PREFIX(log[master], adopted);
  logEpoch[s] = epoch;
  current[s] = current[master]; proposed[s] = proposed[master]
}

/* The votes have fixed the log, the configuration and incumbency. The candidate reconciles any subset
   of the stores, voters or not. It becomes active if they are a quorum of the same kind. */
inline syncAndActivate() {
  do
  :: i < STORES && !HAS(lost, i) -> d_step { sync(i); i++ }
  :: i < STORES -> i++
  :: i == STORES -> break
  od;
  i = 0;
  if
  :: TAKEOVER(master, HOLDERS(0)) ->
       /* the log of a new master contains every committed entry */
       assert(IS_PREFIX(committed, log[master]));
       committed = log[master];
       ledIn[master] = epoch;
       if
       :: d_step {
            true -> leads = true; votes = 0; incumbent = 0; SENDS_FIRST;
            if
            :: proposed[master] > 0 -> propose(1, VACANT(proposed[master]), FILLED(proposed[master]))
            :: else
            fi;
            i = 0 }
       :: proposed[master] > 0 -> endEpoch() /* a crash before it repeats the proposal */
       fi
  :: endEpoch()
  fi
}

/* Asserts that another candidate of the same epoch cannot have a quorum too. */
inline checkRival() {
  do
  :: j < MASTERS - 1 -> j++
  :: STORES + j != master -> break
  od;
  order = votes;
  requestVotes(STORES + j, order);
  assert(!enough);
  j = 0; order = 0;
  d_step { forgetVotes() }
}

inline forgetVotes() {
  master = 0; votes = 0; incumbent = 0; best = 0; newest = 0; enough = 0
}

#ifdef LEMMA_OFF
#define RIVAL
#else
#define RIVAL :: checkRival()
#endif

#define CANDIDATE \
  :: atomic { !leads && epoch < EPOCHS -> \
       master = STORES; \
       do \
       :: master < NODES - 1 -> master++ \
       :: break \
       od; \
       requestVotes(master, 0); \
       if \
       :: enough -> \
            if \
            :: d_step { true -> adopt() } syncAndActivate() \
            :: log[best] != log[master] -> /* a crash while it copies the best log */ \
                 copyPart(master, best); i = 0; d_step { rest() } \
            RIVAL \
            fi \
       :: else -> d_step { forgetVotes() } \
       fi }

/* ---- the active master */
inline propose(number, vacant, stores) {
  proposed[master] = CONFIGURATION(epoch, number, vacant, stores);
  proposedAt = LENGTH(log[master])
}

/* The master commits entries as soon as a majority has them. */
inline commit() {
  do
  :: (LENGTH(committed) < LENGTH(log[master])
      && QUORUM(master, MAJORITY, HOLDERS(LENGTH(committed) + 1), (durable > LENGTH(committed)))) ->
       committed = PREFIX(log[master], LENGTH(committed) + 1)
  :: else -> break
  od;
  i = 0
}

#define ACTIVE_MASTER \
  :: d_step { leads && LENGTH(log[master]) < ENTRIES -> \
       log[master] = log[master] | (epoch << (4 * LENGTH(log[master]))) } \
  :: d_step { leads && durable < LENGTH(log[master]) -> \
       durable = LENGTH(log[master]); commit() } \
  /* commits the proposal: both majorities, and the master, have it and every entry before it */ \
  :: d_step { leads && proposed[master] > 0 && durable >= proposedAt \
       && QUORUM(master, MAJORITY, HOLDERS(proposedAt) & KNOWERS, 1) -> \
       current[master] = proposed[master]; proposed[master] = 0; proposedAt = 0; commit() } \
  :: atomic { leads -> endEpoch() }

#define SECONDARY(s) \
  :: d_step { leads && !HAS(lost, s) && logEpoch[s] < epoch -> sync(s); commit() } \
  :: d_step { leads && logEpoch[s] == epoch && LENGTH(log[s]) < LENGTH(log[master]) -> \
       log[s] = PREFIX(log[master], LENGTH(log[s]) + 1); commit() } \
  :: d_step { leads && logEpoch[s] == epoch \
       && (current[s] != current[master] || proposed[s] != proposed[master]) -> \
       current[s] = current[master]; proposed[s] = proposed[master] }

/* ---- configuration changes, one at a time */
#define MAY_CHANGE (leads && proposed[master] == 0 && changes < CHANGES)

inline change(vacant, stores) {
  changes++;
  hold = (PROPOSED_IN(current[master]) == epoch) * NUMBER(current[master]) + 1;
  propose(hold, vacant, stores);
  hold = 0
}

#define SEAT(s) \
  :: d_step { MAY_CHANGE && HAS(FILLED(current[master]), s) && N(current[master]) > MIN_SEATS -> \
       change(VACANT(current[master]), FILLED(current[master]) ^ (1 << s)) } \
  :: d_step { MAY_CHANGE && !HAS(FILLED(current[master]), s) && logEpoch[s] == epoch \
       && N(current[master]) < MAX_SEATS -> \
       change(VACANT(current[master]), FILLED(current[master]) | (1 << s)) } \
  TAKES_OLDER(s) \
  REPLACE(s)

/* The master makes a seat vacant, gives a vacant seat to another store, or removes it. The old store
   need not be lost yet: in a sorted run the master may react to a loss that the run contains only later. */
#if LOSSES > 0 || VACANCIES > 0
#define REPLACE(s) \
  :: d_step { MAY_CHANGE && HAS(FILLED(current[master]), s) && VACANT(current[master]) < 2 \
       && COUNT(FILLED(current[master])) > WRITE_QUORUM(current[master]) -> \
       change(VACANT(current[master]) + 1, FILLED(current[master]) ^ (1 << s)) } \
  :: d_step { MAY_CHANGE && !HAS(FILLED(current[master]), s) && logEpoch[s] == epoch \
       && VACANT(current[master]) > 0 -> \
       change(VACANT(current[master]) - 1, FILLED(current[master]) | (1 << s)) } \
  :: d_step { s == 0 && MAY_CHANGE && VACANT(current[master]) > 0 && N(current[master]) > MIN_SEATS -> \
       change(VACANT(current[master]) - 1, FILLED(current[master])) }

#define FREE(s) (s < STORES && current[s % STORES] == 0 && !HAS(lost, s))

/* A secondary that lost the end of its log gets a new store id and log epoch 0, and keeps the
   configuration. */
#define LOSE \
  :: atomic { !leads && losses < LOSSES -> \
       do \
       :: j < STORES - 1 -> j++ \
       :: break \
       od; \
       if \
       :: current[j] > 0 -> \
            losses++; \
            if \
            :: true /* the whole disk */ \
            :: FREE(0) || FREE(1) || FREE(2) || FREE(3) || FREE(4) -> \
                 do \
                 :: !FREE(i) -> i++ \
                 :: else -> break \
                 od; \
                 current[i] = current[j]; proposed[i] = proposed[j]; \
                 if \
                 :: log[i] = log[j] \
                 :: log[j] > 0 -> log[i] = PREFIX(log[j], LENGTH(log[j]) - 1) \
                 fi \
            fi; \
            i = 0; \
            d_step { logEpoch[j] = 0; FORGETS(j); rest() } \
       :: else -> j = 0 \
       fi }
#else
#define REPLACE(s)
#define LOSE
#endif

#ifdef MUT_LOST_STORE_VOTES
#define FORGETS(s) log[s] = 0
#else
#define FORGETS(s) lost = lost | (1 << s); log[s] = 0; current[s] = 0; proposed[s] = 0
#endif

/* ---- between epochs */
#define COPIES(n) \
  ((n < STORES && !HAS(lost, n) && logEpoch[n] < epoch) \
   || (n >= STORES && n != master && HOLDERS(0) > 0))

/* The master stops and may lose entries that are not durable. Stores that it was reconciling, and
   standbys that copied from reconciled stores, may have any part of its log. */
inline endEpoch() {
  do
  :: durable < LENGTH(log[master]) -> log[master] = PREFIX(log[master], LENGTH(log[master]) - 1)
  :: break
  od;
  i = 0;
  do
  :: i < NODES && log[i] != log[master] && COPIES(i) -> copyPart(i, master); i++
  :: i < NODES -> i++
  :: i == NODES -> break
  od;
  i = 0;
  d_step { rest() }
}

inline rest() {
  leads = false; adopted = 0; durable = 0; proposedAt = 0;
  FORGETS_FIRST;
  forgetVotes();
  renumber();
#ifndef READABLE
  sortMasters();
  sortStores()
#endif
}

#define EPOCHS_IN(l) (1 << ((l) & 15) | 1 << ((l) >> 4))
#define LOWER(l)     l = l - (((l) & 15) > i) - ((((l) >> 4) > i) << 4)

/* Drops epochs that no node remembers, and lost stores that no configuration contains. */
inline renumber() {
  hold = EPOCHS_IN(committed);
  for (j : 0 .. NODES - 1) {
    hold = (hold | EPOCHS_IN(log[j]) | 1 << logEpoch[j] | 1 << ledIn[j]
            | 1 << PROPOSED_IN(current[j]) | 1 << PROPOSED_IN(proposed[j]))
  }
  i = epoch;
  do
  :: i > 0 && HAS(hold, i) -> i--
  :: i > 0 && !HAS(hold, i) ->
       LOWER(committed);
       for (j : 0 .. NODES - 1) {
         logEpoch[j] = logEpoch[j] - (logEpoch[j] > i);
         ledIn[j] = ledIn[j] - (ledIn[j] > i);
         LOWER(log[j]);
         current[j] = current[j] - ((PROPOSED_IN(current[j]) > i) << 9);
         proposed[j] = proposed[j] - ((PROPOSED_IN(proposed[j]) > i) << 9)
       }
       epoch--;
       i--
  :: else -> break
  od;
  hold = 0;
  for (j : 0 .. NODES - 1) { hold = hold | FILLED(current[j]) | FILLED(proposed[j]) }
  lost = lost & hold;
  hold = 0; j = 0
}

#define SWAP(x, a) hold = x[a]; x[a] = x[a + 1]; x[a + 1] = hold
#define SWAP_STORES(set, a) set = set ^ (((((set) >> a) ^ ((set) >> (a + 1))) & 1) * (3 << a))
#define KEY(n) ((((logEpoch[n] << 8 | log[n]) << 7 | ORDER(current[n])) << 7) | ORDER(proposed[n]))

inline swap(a) {
  SWAP(logEpoch, a); SWAP(log, a); SWAP(current, a); SWAP(proposed, a); SWAP(ledIn, a);
  hold = 0
}

inline sortMasters() {
  j = STORES;
  do
  :: j < NODES - 1 ->
       if
       :: (ledIn[j] > ledIn[j + 1] || (ledIn[j] == ledIn[j + 1] && KEY(j) > KEY((j + 1)))) ->
            swap(j);
            j = (j > STORES -> j - 1 : j)
       :: else -> j++
       fi
  :: else -> break
  od;
  j = 0
}

inline sortStores() {
  do
  :: j < STORES - 1 ->
       order = KEY(j) - KEY((j + 1));
       if
       :: order == 0 -> /* equal keys: sort by the configurations that contain them */
            order = HAS(lost, j) - HAS(lost, (j + 1));
            for (i : 0 .. NODES - 1) {
              order = (order * 4 + 2 * (HAS(current[i], j) - HAS(current[i], (j + 1)))
                       + HAS(proposed[i], j) - HAS(proposed[i], (j + 1)))
            }
       :: else
       fi;
       if
       :: order > 0 ->
            swap(j);
            SWAP_STORES(lost, j);
            for (i : 0 .. NODES - 1) { SWAP_STORES(current[i], j); SWAP_STORES(proposed[i], j) }
            j = (j > 0 -> j - 1 : j)
       :: else -> j++
       fi
  :: else -> break
  od;
  i = 0; j = 0; order = 0
}

/* ---- initial states */
#define ALL ((1 << (SEATS - VACANCIES)) - 1)

/* Master 0 is active in epoch 1, and every store with a seat is reconciled. */
inline begin() {
  for (i : 0 .. NODES - 1) {
    if
    :: HAS(ALL, i) || i >= STORES -> current[i] = CONFIGURATION(1, 0, VACANCIES, ALL)
    :: else
    fi;
    logEpoch[i] = (HAS(ALL, i) || i == STORES)
  }
  i = 0;
  epoch = 1; master = STORES; ledIn[STORES] = 1; leads = true;
  SENDS_FIRST
}

/* After begin(), master 1 took over without the last store and removed store 0 from the configuration. */
inline scaleDown() {
  epoch = 2; master = STORES + 1; ledIn[STORES + 1] = 2; logEpoch[STORES + 1] = 2;
  current[STORES + 1] = CONFIGURATION(2, 1, 0, ALL - 1);
  for (i : 0 .. SEATS - 2) { logEpoch[i] = 2; current[i] = current[STORES + 1] }
  current[0] = CONFIGURATION(1, 0, 0, ALL); proposed[0] = current[STORES + 1];
  i = 0
}

active proctype cluster() {
  d_step {
    begin();
#ifdef AFTER_SCALE_DOWN
    scaleDown()
#endif
  }
  do
  ACTIVE_MASTER
  CANDIDATE
  REPORT
  LOSE
  SECONDARY(0) SEAT(0)
  SECONDARY(1) SEAT(1)
#if STORES > 2
  SECONDARY(2) SEAT(2)
#endif
#if STORES > 3
  SECONDARY(3) SEAT(3)
#endif
#if STORES > 4
  SECONDARY(4) SEAT(4)
#endif
#if EPOCHS == 15
  :: d_step { epoch == 15 -> assert(false) } /* the search was not unbounded */
#endif
  od
}
