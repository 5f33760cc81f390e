#include "tests/sim/cluster/planted_bugs.h"

namespace kz::sim {
namespace {

void add_transactions(ClusterScenario& s) {
  s.producers = 1;
  s.partitions = 2;
  s.transactors = 2;
  s.shared_transactional_id = true;
}

// Each seed count is chosen from the bug's detection rate, so that all seeds miss it with a probability of about 0.1%.
constexpr ClusterBug kClusterBugs[] = {
    {"truncate-to-high-watermark", 80, [](ClusterScenario& s) { s.bugs.truncate_to_high_watermark = true; }},
    {"commit-before-isr", 40, [](ClusterScenario& s) { s.bugs.commit_before_isr = true; }},
    {"accept-stale-controller", 70,
     [](ClusterScenario& s) {
       s.fault_per_second = 2;
       s.duration = ms(30000);
       s.think = ms(300);
       s.cut_links = true;  // holds a controller's requests back until it has a successor
       s.bugs.accept_stale_controller = true;
     }},
    {"append-after-resigning", 30, [](ClusterScenario& s) { s.bugs.append_after_resigning = true; }},
    {"ignore-isr-version", 100,
     [](ClusterScenario& s) {
       s.bugs.ignore_isr_version = true;
       s.disturb_isr();
     }},
    {"commit-with-recorded-isr", 100,
     [](ClusterScenario& s) {
       s.bugs.commit_with_recorded_isr = true;
       s.disturb_isr();
     }},
    {"forget-fence", 30,
     [](ClusterScenario& s) {
       add_transactions(s);
       s.bugs.forget_fence = true;
     }},
    {"expose-undecided", 3,
     [](ClusterScenario& s) {
       add_transactions(s);
       s.bugs.expose_undecided = true;
     }},
    {"skip-marker", 3,
     [](ClusterScenario& s) {
       add_transactions(s);
       s.bugs.skip_marker = true;
     }},
    {"skip-verification", 4,
     [](ClusterScenario& s) {
       add_transactions(s);
       s.shared_transactional_id = false;
       s.bugs.skip_verification = true;
     }},
    {"forget-producers", 5,
     [](ClusterScenario& s) {
       s.overwrite();
       s.bugs.forget_producers = true;
     }},
    {"load-to-high-watermark", 20,
     [](ClusterScenario& s) {
       s.groups = 3;
       s.bugs.load_to_high_watermark = true;
     }},
    {"assign-unreleased", 3,
     [](ClusterScenario& s) {
       s.add_consumer_groups();
       s.bugs.assign_unreleased = true;
     }},
    {"skip-restart-fence", 30,
     [](ClusterScenario& s) {
       s.lossy_restarts = true;
       s.bugs.skip_restart_fence = true;
     }},
    {"keep-torn-batch", 30,
     [](ClusterScenario& s) {
       s.replication_factor = s.min_insync = 1;
       s.disk_fault_share = 0.7;
       s.bugs.keep_torn_batch = true;
     }},
    {"follower-skips-flush", 10,
     [](ClusterScenario& s) {
       s.flush_messages = 1;
       s.outage_share = s.power_cut_chance = 1;
       s.bugs.follower_skips_flush = true;
     }},
    {"judge-gaps-by-policy", 30,
     [](ClusterScenario& s) {
       s.compact = s.shared_keys = true;
       s.segment_bytes = 1000;
       s.replication_factor = 2;
       s.operations = {AdminOperation::kChangePolicy, AdminOperation::kReassign};
       s.bugs.judge_gaps_by_policy = true;
     }},
    {"overlook-lost-logs", 20,
     [](ClusterScenario& s) {
       s.replication_factor = s.min_insync = 1;
       s.outage_share = s.disk_swap_chance = 0.7;
       s.bugs.overlook_lost_logs = true;
     }},
    {"elect-without-comparing", 20,
     [](ClusterScenario& s) {
       s.outage_share = s.power_cut_chance = 0.7;
       s.bugs.elect_without_comparing = true;
     }},
};

}  // namespace

std::span<const ClusterBug> cluster_bugs() { return kClusterBugs; }

}  // namespace kz::sim
