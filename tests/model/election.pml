/*
 * A Promela model of kz's restart and election protocol for one partition (docs/internals/replication.md).
 * test_election.py checks it with spin, and requires a counterexample for each rule that a BUG_ macro removes.
 *
 * A record is represented by the leader epoch in which it was written. Every write of the state znode by the controller
 * or by a restarting broker increments the leader epoch, so the epoch also stands for the znode's version. (kz keeps the
 * leader epoch in a write that only outdates a report. No broker leads in that epoch, so no record has it.) The
 * controller has no state of its own except the reports, so a controller failover is the same as a delay.
 *
 * Not modeled: retention, reassignment, Apache's controller, and an AlterPartition request that is in flight.
 */
#ifndef BROKERS
#define BROKERS 2
#endif
#ifndef RECORDS
#define RECORDS 2 /* the capacity of a log */
#endif
#ifndef EPOCHS
#define EPOCHS 6
#endif
#ifndef STOPS
#define STOPS 3
#endif
#define NONE 7
#define BIT(b) (1 << (b))
#define ALL (BIT(BROKERS) - 1)
#define HAS(set, b) (((set) & BIT(b)) != 0)
#define AT(b, offset) records[(b) * RECORDS + (offset)]
/* Orders logs by the epoch of the last record, then by the end offset. */
#define RANK(b) (end[b] == 0 -> 0 : AT(b, (end[b] == 0 -> 0 : end[b] - 1)) * (RECORDS + 1) + end[b])
/* The promise does not cover a record that only a later leader committed. See "Limits" in docs/reference/restarts.md. */
#ifdef PROMISE_INHERITED_RECORDS
#define PROMISED(offset) true
#else
#define PROMISED(offset) HAS(acknowledged, offset)
#endif
#define LEADS(b) (HAS(running, b) && HAS(leading, b))

/* ZooKeeper. */
byte leader = 0;
byte epoch = 1;
byte isr = ALL;
bool unverified; /* the last ISR member may have lost records */
byte registered = ALL;

/* The brokers. */
byte running = ALL;
byte leading = BIT(0);
byte known_epoch[BROKERS] = 1;
byte records[BROKERS * RECORDS];
byte end[BROKERS];
byte proven = ALL; /* has proof that it lost nothing when it stopped */
byte missing;      /* has no log directory for the partition */

/* The controller's reports of the replicas' logs. */
byte reported;
byte report[BROKERS];
byte report_epoch;

/* What the properties need to know. */
byte committed[RECORDS];
byte committed_end;
byte acknowledged; /* the offsets whose records were committed by the leader that wrote them */
byte complete; /* was in the ISR at a total outage, and lost nothing; cleared when another member can lead */
byte stops;

hidden byte i, j, k, most;

/* k = the number of committed records that broker b has. */
inline count_committed(b) {
  k = 0;
  do
  :: k < committed_end && k < end[b] && AT(b, k) == committed[k] -> k++
  :: else -> break
  od
}

/* After a loss: gives up the committed records that none of these brokers has, and a tail that is not promised. */
inline keep_committed_of(set) {
  most = 0;
  for (j : 0 .. BROKERS - 1) {
    count_committed(j);
    most = (HAS(set, j) && k > most -> k : most)
  }
  do
  :: committed_end > most || (committed_end > 0 && !PROMISED(committed_end - 1)) ->
    committed_end--;
    committed[committed_end] = 0;
    acknowledged = acknowledged & ~BIT(committed_end)
  :: else -> break
  od
}

inline truncate(b, offset) {
  do
  :: end[b] > offset -> end[b]--; AT(b, end[b]) = 0
  :: else -> break
  od
}

/* k = the length of the common prefix of two logs. */
inline common_prefix(a, b) {
  k = 0;
  do
  :: k < end[a] && k < end[b] && AT(a, k) == AT(b, k) -> k++
  :: else -> break
  od
}

inline forget_reports() {
  reported = 0;
  report_epoch = 0;
  for (j : 0 .. BROKERS - 1) { report[j] = 0 }
  skip /* spin does not let a loop end a d_step */
}

inline elect(b, new_isr) {
  isr = new_isr;
  leader = b;
  epoch++;
  unverified = false;
  complete = 0;
  forget_reports()
}

/* i = the broker of the set with the highest report. */
inline best_of(set) {
  i = NONE;
  for (j : 0 .. BROKERS - 1) {
    if
    :: HAS(set, j) && (i == NONE || report[j] > report[(i == NONE -> 0 : i)]) -> i = j
    :: else
    fi
  }
}

inline stop(set) {
  running = running & ~(set);
  leading = leading & ~(set);
  stops++
}

/* RestartFence, followed by the registration. */
inline start(b) {
#ifndef BUG_NO_FENCE
  if
#if defined(BUG_KEEP_REPORTS_IF_VERIFIED)
  :: unverified && !HAS(proven, b) -> epoch++
#elif !defined(BUG_KEEP_REPORTS)
  :: leader == NONE && (unverified || !HAS(isr, b)) && !HAS(proven, b) -> epoch++ /* outdates this broker's report */
#endif
  :: !unverified && HAS(isr, b) ->
#ifdef BUG_FENCE_COMPLETE_REPLICAS
    proven = proven & ~BIT(b);
#endif
    if
    :: HAS(proven, b) && leader != b -> skip
    :: HAS(proven, b) && leader == b -> leader = NONE; epoch++
    :: else ->
      leader = (leader == b -> NONE : leader);
      epoch++;
      if
      :: isr != BIT(b) -> isr = isr & ~BIT(b)
      :: else ->
#if defined(BUG_NO_COMPARISON)
        skip
#elif defined(BUG_TRUST_IS_NEW)
        unverified = !HAS(missing, b)
#else
        unverified = true
#endif
      fi
    fi
  :: else
  fi;
#endif
  proven = proven | BIT(b);
  known_epoch[b] = 0;
  running = running | BIT(b);
  registered = registered | BIT(b);
  /* Property: a complete replica can lead at once. */
  assert(!HAS(complete, b) || (HAS(isr, b) && !unverified))
}

/* The follower b truncates to the log of the leader l, or copies one record, or has caught up. */
inline fetch(b, l) {
  common_prefix(b, l);
  if
  :: k < end[b] -> truncate(b, k)
  :: k == end[b] && k < end[l] -> AT(b, k) = AT(l, k); end[b]++
  :: k == end[b] && k == end[l] && known_epoch[l] == epoch -> isr = isr | BIT(b)
  :: else
  fi
}

/* The leader b advances its high watermark to the shortest log in the ISR. */
inline commit(b) {
  most = end[b];
  for (j : 0 .. BROKERS - 1) {
    common_prefix(b, j);
    most = (HAS(isr, j) && k < most -> k : most)
  }
  do
  :: committed_end < most ->
    committed[committed_end] = AT(b, committed_end);
    acknowledged = (AT(b, committed_end) == known_epoch[b] -> acknowledged | BIT(committed_end) : acknowledged);
    committed_end++
  :: else -> break
  od;
  skip
}

/* The steps that concern one broker: its own, the controller's, and its faults. */
active [BROKERS] proctype Broker() {
#define me _pid
  do
  /* LeaderAndIsr. A last ISR member without a log rejects it. */
  :: d_step {
#ifdef BUG_TRUST_IS_NEW
      HAS(running, me) && known_epoch[me] < epoch ->
#else
      HAS(running, me) && known_epoch[me] < epoch && !(HAS(missing, me) && isr == BIT(me)) ->
#endif
      known_epoch[me] = epoch;
      missing = missing & ~BIT(me);
      leading = (leader == me -> leading | BIT(me) : leading & ~BIT(me));
      count_committed(me);
      /* Property: a leader has every committed record, except those that keep_committed_of() gave up. */
      assert(leader != me || k == committed_end)
    }
  :: d_step { LEADS(me) && end[me] < RECORDS -> AT(me, end[me]) = known_epoch[me]; end[me]++ }
  :: d_step { LEADS(me) && known_epoch[me] == epoch -> commit(me) }
  :: d_step {
      HAS(running, me) && leader != NONE && leader != me && known_epoch[me] == epoch && LEADS(leader) &&
        known_epoch[leader] == epoch -> fetch(me, leader)
    }
  /* The leader removes a slow follower from the ISR. */
  :: d_step {
      leader != NONE && leader != me && HAS(isr, me) && LEADS(leader) && known_epoch[leader] == epoch ->
      isr = isr & ~BIT(me)
    }

  /* The controller handles a failure. An ISR without a live member stays as it is. */
  :: d_step {
      epoch < EPOCHS && !HAS(registered, me) && HAS(isr, me) ->
      complete = ((isr & registered) != 0 -> 0 : complete);
      if
#ifdef BUG_SHRINK_DEAD_ISR
      :: isr != BIT(me) ->
#else
      :: (isr & registered) != 0 ->
#endif
        isr = isr & ~BIT(me); leader = (leader == me -> NONE : leader); epoch++
      :: else -> epoch = (leader == me -> epoch + 1 : epoch); leader = (leader == me -> NONE : leader)
      fi
    }
  /* It elects an ISR member, because there is no leader or because this one is preferred. */
  :: d_step {
      epoch < EPOCHS && !unverified && leader != me && HAS(isr, me) && HAS(registered, me) ->
      elect(me, isr & registered)
    }
  /* It collects reports, and elects the best log when it has all of them. */
  :: d_step {
      leader == NONE && HAS(running, me) && known_epoch[me] == epoch ->
      if
      :: report_epoch != epoch -> forget_reports(); report_epoch = epoch
      :: else
      fi;
      reported = reported | BIT(me);
      report[me] = RANK(me)
    }
  :: d_step {
      me == 0 && epoch < EPOCHS && unverified && report_epoch == epoch &&
#ifdef BUG_NO_WAIT
        reported != 0 ->
#else
        reported == ALL ->
#endif
      best_of(reported);
      elect(i, BIT(i))
    }
  /* An operator gives up on the brokers that have not reported. */
  :: d_step {
      me == 0 && epoch < EPOCHS && leader == NONE && (unverified || (isr & registered) == 0) &&
        report_epoch == epoch && reported != 0 && (reported & ~running) == 0 ->
      keep_committed_of(reported);
      best_of(reported);
#ifdef BUG_UNCLEAN_ELECTS_FIRST
      i = (HAS(reported, 0) -> 0 : i);
#endif
      elect(i, BIT(i))
    }

  /* Faults. A kill or a clean shutdown loses nothing, and the session may outlive the process. */
  :: d_step { stops < STOPS && HAS(running, me) -> stop(BIT(me)) }
  :: d_step {
      me == 0 && stops < STOPS && running == ALL ->
      complete = (unverified -> 0 : isr & ~missing);
      registered = 0;
      stop(ALL)
    }
  :: d_step { !HAS(running, me) && HAS(registered, me) -> registered = registered & ~BIT(me) }
  /* A power cut or a restored backup removes records. A backup can contain a clean shutdown marker. */
  :: d_step {
      !HAS(running, me) && end[me] > 0 ->
      most = end[me] - 1;
      truncate(me, most);
      keep_committed_of(ALL);
      complete = complete & ~BIT(me);
#ifndef BUG_TRUST_MARKER
      proven = proven & ~BIT(me)
#endif
    }
  :: d_step {
      !HAS(running, me) && end[me] == 0 ->
      missing = missing | BIT(me);
      proven = proven & ~BIT(me);
      complete = complete & ~BIT(me)
    }
  :: d_step { epoch < EPOCHS && !HAS(running, me) && !HAS(registered, me) -> start(me) }
  od
}
