// The output that kz reassign-partitions prints with both --bootstrap-server and --zookeeper.
// Source: ReassignPartitionsCommand.scala @ 3.4.0.
#include "cmd/kafka/partitions/reassign_partitions.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

std::string plural(std::string_view word, size_t count) { return std::string(word) + (count == 1 ? " " : "s "); }

}  // namespace

void put_current_assignment(Output& out, const ReplicaMap& current) {
  out.line("Current partition replica assignment\n\n" + reassignment_json(current) +
           "\n\nSave this to use as the --reassignment-json-file option during rollback");
}

void put_generated(Output& out, const ReplicaMap& current, const ReplicaMap& proposed) {
  out.line("Current partition replica assignment\n" + reassignment_json(current) + "\n");
  out.line("Proposed partition reassignment configuration\n" + reassignment_json(proposed));
}

void put_started(Output& out, const ReplicaMap& partitions) {
  out.line("Successfully started " + plural("partition reassignment", partitions.size()) + "for " +
           join(partitions, ",", &ReplicaMap::value_type::first));
}

void put_throttle(Output& out, int64_t bytes_per_second) {
  out.line("The inter-broker throttle limit was set to " + std::to_string(bytes_per_second) + " B/s");
}

void put_cleared_brokers(Output& out, const std::set<BrokerId>& brokers) {
  out.line("Clearing broker-level throttles on " + plural("broker", brokers.size()) + join(brokers, ","));
}

void put_cleared_topics(Output& out, const std::set<std::string>& topics) {
  out.line("Clearing topic-level throttles on " + plural("topic", topics.size()) + join(topics, ","));
}

}  // namespace kz::cmd
