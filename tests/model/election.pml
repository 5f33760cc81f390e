/*
 * A Promela model of restarts and elections for one partition (docs/internals/replication.md), for test_election.py.
 *
 * The properties compare kz with a ghost of the ISR that Apache Kafka would have after the same faults:
 *   Rule 1: If Apache has a leader, kz has one after at most one wait. A last leader that has lost nothing does not wait.
 *   Rule 2: Every ISR member has the committed records that Apache keeps.
 *   Rule 3: No replica that returns within the wait has an acknowledged record that the new leader lacks.
 *   Rule 4: A replica that has lost its disk leads only after an unclean election. If the whole ISR has lost its disks,
 *           a replica that has a log leads after at most one wait.
 * For the first three rules, a broker without a log counts as down until it gets one.
 * Where Apache's outcome depends on timing, its controller acts at the same moments as kz's, and sees the same order.
 * A BUG_ macro removes a rule of the protocol. A LIMIT_ macro admits a known exception. Each has a counterexample.
 *
 * A log is a set of records. Records are numbered in the order in which they are written, so a prefix is a subset, and
 * the greater number is the log with the higher last epoch and end offset. A dead broker that still has its session is
 * the same as a slow one, and an expired session is the same as a clean stop. The controller has no memory, so each of
 * its steps can be that of a new controller. The numbers of faults and of leader epochs are unbounded.
 *
 * Not modeled: retention, reassignment, deleted topics, a restore of ZooKeeper, requests in flight, the timeout of the
 * fence, and a leader that restarts unnoticed by Apache's controller and writes in the same epoch again.
 */
#ifndef BROKERS
#define BROKERS 3 /* 2 or 3 */
#endif
#ifndef RECORDS
#define RECORDS 2 /* the number of records that are ever written */
#endif
#ifndef APACHE
#define APACHE 0 /* the set of Apache's brokers; unless it is empty, either implementation can be the controller */
#endif
#ifndef BACKUPS
#define BACKUPS 0 /* 1 if broker 0 can be restored from a backup */
#endif
#ifndef DISKS
#define DISKS 0 /* the set of brokers that can lose their disks */
#endif
#define NONE 7
#define BIT(b) (1 << (b))
#define ALL (BIT(BROKERS) - 1)
#define HAS(set, b) (((set) & BIT(b)) != 0)
#define CONTAINS(set, subset) (((subset) & ~(set)) == 0)
#define EACH(b) for (b : 0 .. BROKERS - 1)
#define SELECT(set, condition) set = 0; EACH(b) { set = set | ((condition) -> BIT(b) : 0) }
#define me _pid
/* The first by registration or in the assignment. Each process stands for another order. */
#define FIRST(set) (HAS(set, me) -> me : (HAS(set, 0) -> 0 : (HAS(set, 1) -> 1 : 2)))
#define SUCCESSOR(set) (HAS(set, leader) -> leader : FIRST(set))
#define RANK(b) (HAS(APACHE, b) -> 1 : 2 * logs[b]) /* Apache's brokers cannot report, and beat only an empty log */
#define LEADS HAS(stayed, leader)
#define ALL_REPORTED ((up | bare) == ALL)
#define ISR_IS_LOST CONTAINS(bare, isr)

/* ZooKeeper. */
mtype = { not_begun, running, over };
mtype wait = not_begun;
byte leader = 0;
byte isr = ALL;
byte up = ALL;     /* is registered, and has a log */
byte bare;         /* is registered without a log */
byte stayed = ALL; /* the ISR members whose registration is older than the last write of the state */

/* The brokers. */
byte logs[BROKERS];
byte written;  /* all records */
byte recent;   /* the records of the last epoch that had a leader */
byte complete; /* has led in that epoch and lost nothing since, according to its memory or its clean shutdown marker */
byte missing;  /* has lost its disk, and has not created the log again */
byte backup;
bool backup_complete;

/* What the properties need to know. */
byte apache_isr = ALL;
byte serving = ALL; /* the members of that ISR that have stayed up; Apache has a leader if there is one */
byte committed;
byte kept;          /* the committed records that Apache keeps */
byte acknowledged;  /* the committed records, except those that only a later leader committed */
bool overdue;       /* a whole wait has passed while Apache had a leader */

hidden byte a, b, best, bases, members, candidates, scratch;

inline write_state(new_isr) { isr = new_isr; stayed = isr & up }

inline elect(new_leader, new_isr) {
  leader = new_leader; write_state(new_isr);
  wait = not_begun; recent = 0; complete = 0; backup_complete = false; overdue = false
}

/* Removes from `records` those that a broker of the set lacks. */
inline intersect(records, set) { EACH(b) { records = records & (HAS(set, b) -> logs[b] : written) } }

/* The leader advances its high watermark. Apache's leader would have the same ISR. */
inline commit() {
  scratch = written; intersect(scratch, isr);
  committed = committed | scratch; kept = kept | scratch; apache_isr = isr; serving = stayed;
#ifndef LIMIT_INHERITED_RECORDS
  scratch = scratch & recent;
#endif
  acknowledged = acknowledged | scratch
}

/* Whether b has all committed records that a has. The last leader had them all, before its own. */
#if defined(BUG_LAST_EPOCH_NEVER_WINS)
#define EXTENDS(b, a) CONTAINS(logs[b], logs[a])
#elif defined(BUG_LAST_EPOCH_ALWAYS_WINS)
#define EXTENDS(b, a) (CONTAINS(logs[b], logs[a]) || (logs[b] & recent) != 0)
#else
#define EXTENDS(b, a) (CONTAINS(logs[b], logs[a]) || (logs[b] & recent) > (logs[a] & recent))
#endif

/* Adds the brokers that are up and whose logs are known to extend that of a broker of the set. */
inline add_extensions(set) {
  EACH(a) {
    SELECT(scratch, HAS(set & ~APACHE, a) && HAS(up, b) && (HAS(APACHE, b) -> logs[a] == 0 : EXTENDS(b, a)));
    set = set | scratch
  }
}

/* What Apache would do now. While kz waits, Apache's followers rejoin the ISR, but only those that lack nothing. */
inline ghost(by_apache, unclean) {
  members = ((apache_isr & up) == 0 && unclean -> up : apache_isr & up);
  if
  :: serving == 0 && members != 0 ->
    serving = (by_apache && (members & apache_isr) != 0 -> members : BIT(FIRST(members)));
    kept = kept & ((members & apache_isr) == 0 -> acknowledged : written); /* see LIMIT_INHERITED_RECORDS */
    intersect(kept, serving)
  :: else
  fi;
  if
#ifdef LIMIT_NO_REPLICATION_DURING_THE_WAIT
  :: leader == NONE && serving != 0 -> serving = up
#else
  :: leader == NONE && !by_apache -> add_extensions(serving)
#endif
  :: else
  fi;
#if defined(LIMIT_APACHE_WAITS_FOR_ONE_MEMBER) || defined(LIMIT_ELECTED_MEMBER_IS_NEEDED_AGAIN)
  apache_isr = BIT(FIRST(apache_isr)); /* of those that failed together; otherwise it is the first to return */
#endif
  apache_isr = (serving != 0 -> serving : (by_apache -> BIT(FIRST(apache_isr)) : apache_isr))
}

/* After a controller's step. From an election on, the ghost is an Apache cluster that elected the same leader. */
inline check_rule_2() {
  if
#ifdef LIMIT_ELECTED_MEMBER_IS_NEEDED_AGAIN
  :: leader != NONE && serving == 0 /* Apache still waits for its member, and will serve when that one returns */
  :: leader != NONE && serving != 0 ->
#else
  :: leader != NONE ->
#endif
    EACH(b) { assert(!HAS(isr, b) || CONTAINS(logs[b], kept)) } /* rule 2 */
    intersect(committed, isr);
    acknowledged = acknowledged & committed; kept = committed; serving = serving | isr; apache_isr = serving
  :: else
  fi
}

/* `best` is about to lead. Only kz's replicas can be compared. */
inline check_rule_3(unclean) {
  members = (wait == over || unclean || (up & APACHE) != 0 -> up : ALL) & (logs[best] == 0 -> ALL : ~APACHE);
#ifndef LIMIT_FIRST_MEMBER_HAS_DIVERGED
  SELECT(scratch, HAS(serving, b) && (CONTAINS(committed, logs[b]) || CONTAINS(logs[b], committed)));
  EACH(b) { members = members & (scratch == 0 && (isr & up) != 0 && (logs[b] & recent) == 0 -> ~BIT(b) : ALL) }
#endif
  SELECT(scratch, HAS(members, b) && !CONTAINS(logs[best], logs[b] & acknowledged));
  assert(scratch == 0 || HAS(APACHE, best)) /* rule 3 */
}

/* Selects the logs that have everything that Apache would keep, and the best one. `members` may lead in Apache. */
inline compare_logs() {
  bases = BIT(FIRST(members));
  if
#ifdef BUG_ONE_BASE
  :: wait != not_begun && stayed != 0 -> bases = BIT(FIRST(stayed))
#else
  :: wait != not_begun && stayed != 0 -> bases = stayed
#endif
#if defined(BUG_UNCLEAN_ELECTION_IGNORES_APACHE)
  :: (members & isr) == 0 && (members & ~APACHE) != 0 -> bases = members & ~APACHE
#elif !defined(BUG_UNCLEAN_ELECTION_HAS_ONE_BASE)
  :: (members & isr) == 0 && (bases & APACHE) == 0 -> bases = members & ~APACHE
#endif
  :: else
  fi;
  candidates = bases; add_extensions(candidates);
#if defined(BUG_DIVERGING_LOG_WINS)
  candidates = up;
#elif defined(BUG_EMPTY_LOG_BEATS_APACHE)
  candidates = candidates & (bases | ~APACHE);
#endif
#ifndef BUG_IGNORE_MARKER
  candidates = ((complete & up) != 0 -> complete : candidates);
#endif
  best = FIRST(candidates);
  EACH(b) { best = (HAS(candidates, b) && RANK(b) > RANK(best) -> b : best) }
}

inline elect_or_wait(unclean) {
#ifdef BUG_RESTART_EXTENDS_THE_WAIT
  wait = (stayed == 0 && wait == over -> running : wait);
#endif
  if
#if defined(BUG_NO_WAIT)
  :: true ->
#elif defined(BUG_ENDLESS_WAIT)
  :: HAS(complete, best) || up == ALL || unclean ->
#elif defined(BUG_IGNORE_MARKER)
  :: up == ALL || unclean || wait == over ->
#else
  :: HAS(complete, best) || ALL_REPORTED || unclean || wait == over || (isr & up & APACHE) != 0 ->
#endif
    check_rule_3(unclean);
    SELECT(members, b == best || (HAS(up & ~APACHE, b) && !HAS(APACHE, best) && logs[b] == logs[best]));
    serving = serving & members; /* see LIMIT_NO_REPLICATION_DURING_THE_WAIT */
#ifdef BUG_BEST_IS_THE_SOLE_MEMBER
    members = BIT(best);
#endif
    elect(best, members)
  :: else ->
#if defined(BUG_WAIT_ONLY_GROWS_THE_ISR)
    candidates = candidates | (wait == not_begun -> 0 : isr);
#elif defined(BUG_WAIT_KEEPS_ONLY_THE_BEST)
    candidates = BIT(best);
#elif defined(BUG_WAIT_KEEPS_ONLY_THE_FIRST)
    candidates = bases;
#endif
#ifndef BUG_SUBSTITUTES_JOIN_THE_ISR
    candidates = (ISR_IS_LOST -> isr : candidates);
#endif
    write_state(candidates);
    wait = (wait == not_begun -> running : wait)
  fi
}

/* Apache's controller and an unclean election treat a missing log as an empty one. */
inline create_logs(set) { up = up | set; missing = missing & ~(set); bare = bare & ~(set) }

inline kz_controller(unclean) {
#ifdef BUG_IGNORE_REGISTRATION_ORDER
  stayed = (leader != NONE -> isr & up : stayed);
#endif
  if
#ifdef BUG_SHRINK_DEAD_ISR
  :: leader != NONE && stayed == 0 -> leader = NONE; isr = BIT(FIRST(isr))
#else
  :: leader != NONE && stayed == 0 -> leader = NONE
#endif
  :: leader != NONE && stayed != 0 && stayed != isr -> best = SUCCESSOR(stayed); elect(best, stayed)
  :: else
  fi;
  assert(leader == NONE || CONTAINS(logs[leader], committed)); /* rule 3 */
  ghost(false, unclean);
#ifdef BUG_NO_SUBSTITUTES
  members = ((isr & up) == 0 && unclean -> up : isr & up);
#else
  members = ((isr & up) == 0 && (unclean || ISR_IS_LOST) -> up : isr & up);
#endif
#ifdef BUG_MISSING_LOG_IS_A_VETO
  EACH(b) { members = members & (logs[b] == 0 && written != 0 -> ~BIT(b) : ALL) }
#endif
  if
  :: leader == NONE && members != 0 -> compare_logs(); elect_or_wait(unclean)
  :: else
  fi;
  assert(leader != NONE || serving == 0 || !(overdue || unclean || ALL_REPORTED)); /* rule 1 */
  assert(leader != NONE || (complete & up & isr) == 0); /* rule 1 */
  assert(leader != NONE || !ISR_IS_LOST || up == 0 || !(wait == over || ALL_REPORTED)); /* rule 4 */
  assert(!HAS(missing & up, leader)) /* rule 4 */
}

/* Apache's controller does not see that a broker has restarted. It keeps the last member, and drops the deadline. */
inline apache_controller(unclean) {
  ghost(true, unclean);
  members = ((isr & up) == 0 && unclean && up != 0 -> BIT(FIRST(up)) : isr & up);
  if
  :: members == 0 -> leader = NONE; isr = BIT(FIRST(isr)); wait = not_begun; overdue = false
  :: members != 0 && (stayed != isr || leader == NONE) -> best = SUCCESSOR(members); elect(best, members)
  :: else
  fi;
  assert(leader != NONE || serving == 0) /* rule 1 */
}

inline stop() {
  up = up & ~BIT(me); stayed = stayed & up; serving = serving & up
}

/* A broker cannot notice this. Apache loses the records that none of its ISR members has any more. */
inline lose(new_log) {
  logs[me] = new_log;
#ifndef BUG_MARKER_HAS_NO_END_OFFSET
  complete = complete & ~BIT(me);
#endif
  scratch = 0;
  EACH(b) { scratch = scratch | (HAS(apache_isr, b) -> logs[b] : 0) }
  kept = kept & scratch
}

active [BROKERS] proctype Broker() {
  do
  /* LeaderAndIsr; a write; a fetch, which truncates and copies one record; changes of the ISR; a preferred election. */
  :: d_step { LEADS && HAS(bare & ~isr, me) -> create_logs(BIT(me)) }
  :: d_step { LEADS && leader == me && !HAS(APACHE, me) -> complete = BIT(me) }
  :: d_step {
      LEADS && leader == me && written < BIT(RECORDS) - 1 ->
      logs[me] = logs[me] | (written + 1); recent = recent | (written + 1); written = 2 * written + 1; commit()
    }
  :: d_step {
      LEADS && HAS(up, me) && logs[me] != logs[leader] ->
      scratch = logs[leader] & ~logs[me]; logs[me] = (logs[me] & logs[leader]) | (scratch & -scratch); commit()
    }
  :: d_step { LEADS && HAS(up & ~isr, me) && logs[me] == logs[leader] -> write_state(isr | BIT(me)); commit() }
  :: d_step { LEADS && HAS(isr, me) && leader != me -> write_state(isr & ~BIT(me)); commit() }
  :: d_step { LEADS && stayed == isr && HAS(isr, me) && leader != me -> elect(me, isr) }

  /* A controller acts, with or without an unclean election. It can be a broker that has no replica. */
  :: d_step { kz_controller(false); check_rule_2() }
  :: d_step { create_logs(bare); kz_controller(true); check_rule_2() }
  :: d_step { APACHE != 0 -> create_logs(bare); apache_controller(false); check_rule_2() }
  :: d_step { APACHE != 0 -> create_logs(bare); apache_controller(true); check_rule_2() }
  :: d_step { wait == running -> wait = over; overdue = serving != 0 }

  /* A clean stop; a crash; the loss of the last record; the loss of the disk; a backup; its restore. */
  :: d_step { HAS(bare, me) -> bare = bare & ~BIT(me) }
  :: d_step { HAS(up, me) -> stop() }
  :: d_step { HAS(up, me) -> complete = complete & ~BIT(me); stop() }
  :: d_step {
      !HAS(up, me) && logs[me] != 0 ->
      for (b : 0 .. RECORDS - 1) { a = (HAS(logs[me], b) -> b : a) }
      lose(logs[me] & ~BIT(a))
    }
  :: d_step { HAS(DISKS & ~up & ~missing, me) -> lose(0); missing = missing | BIT(me) }
  :: d_step { HAS(BACKUPS & ~up, me) -> backup = logs[me]; backup_complete = HAS(complete, me) }
  :: d_step {
      HAS(BACKUPS & ~up, me) -> lose(backup);
#ifdef BUG_MARKER_HAS_NO_EPOCH
      complete = BIT(me)
#else
      complete = complete | (backup_complete -> BIT(me) : 0)
#endif
    }
#if defined(BUG_FOLLOWERS_ARE_COMPLETE)
  :: d_step { LEADS && HAS(stayed, me) -> complete = BIT(me) }
#elif defined(BUG_ISR_SHRINKS_TO_SILENT_MEMBERS)
  /* The other members fail unnoticed, and then this one is killed. Apache sees that order. Without the bug, the
   * controller changes nothing until all their sessions have ended, which is the same as crashes in a row. */
  :: d_step {
      LEADS && stayed == isr && HAS(isr, me) && isr != BIT(me) ->
      up = up & ~isr; members = isr & ~BIT(me); best = SUCCESSOR(members); elect(best, members);
      apache_isr = BIT(me); serving = 0
    }
#elif defined(LIMIT_FAST_FAILOVER)
  /* All brokers are killed, this one last. Apache's sessions expire together. */
  :: d_step { LEADS && stayed == isr && HAS(isr, me) -> elect(me, BIT(me)); up = 0; stayed = 0; serving = 0 }
#elif defined(LIMIT_OUTDATED_REPORT)
  /* The best replica reports, and is back with an empty disk before the controller writes the state and fails. */
  :: d_step {
      leader == NONE && wait == not_begun && up == ALL && HAS(isr, me) ->
      kz_controller(false); logs[leader] = (leader == me -> logs[me] : 0); check_rule_2()
    }
#endif

  /* The fence lets a broker register. Apache's brokers have none, but start more slowly than a controller acts.
   * The real fence also waits for other brokers, but two that start together can both pass it. */
  :: d_step {
#if defined(BUG_NO_FENCE)
      !HAS(up, me) ->
#elif defined(BUG_NO_FENCE_DURING_THE_WAIT)
      !HAS(up, me) && !(HAS(isr, me) && stayed != 0 && leader != NONE) ->
#else
      !HAS(up, me) && !(HAS(isr, me) && stayed != 0 && (leader != NONE || wait != not_begun)) ->
#endif
#ifdef BUG_LOST_LOG_IS_EMPTY
      up = up | BIT(me)
#else
      bare = bare | (missing & BIT(me)); up = up | (BIT(me) & ~missing)
#endif
    }
  od
}
