// kz reassign-partitions: files, plans and texts. Expected: ReassignPartitionsUnitTest.scala, ReassignPartitionsCommand
// @ 3.4.0.
#include <doctest/doctest.h>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/cluster/cluster_tools.h"
#include "cmd/kafka/partitions/reassign_partitions.h"

namespace kz::cmd {
namespace {

using admin::PartitionReplica;

std::expected<admin::ReassignmentSpec, ToolError> parse_plan(std::string text) {
  auto file = UserJson::parse("plan.json", std::move(text), {"some.Exception", "no JSON"});
  REQUIRE(file);
  return parse_reassignment_file(*file);
}

std::string plan_error(std::string text) {
  const auto file = parse_plan(std::move(text));
  REQUIRE(file);
  const auto done = admin::check_reassignment(*file);
  return done ? "" : done.error().message;
}

Parsed given_options(std::map<std::string, std::vector<std::string>, std::less<>> values) {
  Parsed p;
  p.values_ = std::move(values);
  return p;
}

TEST_CASE("reassignment files") {
  const std::string text =
      "{\"version\":1,\"partitions\":[{\"topic\":\"foo\",\"partition\":0,\"replicas\":[1,2],\"log_dirs\":[\"any\","
      "\"any\"]},"
      "{\"topic\":\"foo\",\"partition\":1,\"replicas\":[3],\"log_dirs\":[\"any\"]}]}";
  const auto file = parse_plan(text);
  REQUIRE(file);
  CHECK(file->log_dirs.empty());
  CHECK(reassignment_json(file->replicas()) == text);
  const auto moved = parse_plan(
      "{\"partitions\":[{\"topic\":\"a\",\"partition\":0,\"replicas\":[5,6],\"log_dirs\":[\"/d\",\"any\"]}]}");
  CHECK(moved->log_dirs == std::map<PartitionReplica, std::string>{{{5, {"a", 0}}, "/d"}});
  CHECK(parse_plan("{\"version\":3}").error().message == "Not supported version field value 3");
  CHECK(parse_plan("{\"partitions\":[{\"topic\":\"a\",\"partition\":0,\"replicas\":[5,6],\"log_dirs\":[\"/d\"]}]}")
            .error()
            .message.starts_with("Size of replicas list"));
}

TEST_CASE("--execute rejects empty and duplicate entries") {
  const auto plan = [](const std::string& parts) { return plan_error("{\"partitions\":[" + parts + "]}"); };
  const std::string foo = "{\"topic\":\"foo\",\"partition\":0,\"replicas\":[1]}";
  CHECK(plan(foo).empty());
  CHECK(plan("") == "Partition reassignment list cannot be empty");
  CHECK(plan(foo + "," + foo) == "Partition reassignment contains duplicate topic partitions: foo-0");
  CHECK(plan("{\"topic\":\"foo\",\"partition\":0,\"replicas\":[]}") == "Partition replica list cannot be empty");
  CHECK(plan("{\"topic\":\"foo\",\"partition\":0,\"replicas\":[1,1]}") ==
        "Partition replica lists may not contain duplicate entries: foo-0 contains multiple entries for 1");
}

TEST_CASE("throttles cover the source and destination replicas") {
  const std::map<TopicPartition, admin::Reassignment> running{{{"foo", 0}, {{1, 2, 3, 4}, {4}, {3}}}};
  const admin::PartitionMoves moves =
      admin::plan_moves(running, {{{"foo", 0}, {1, 2, 5}}, {{"bar", 1}, {2, 3}}}, {{{"bar", 1}, {1, 2}}});
  CHECK(leader_throttles(moves) == std::map<std::string, std::string>{{"bar", "1:1,1:2"}, {"foo", "0:1,0:2,0:3"}});
  CHECK(follower_throttles(moves) == std::map<std::string, std::string>{{"bar", "1:3"}, {"foo", "0:5"}});
  CHECK(moving_brokers(moves) == std::set<BrokerId>{1, 2, 3, 5});
}

TEST_CASE("replication factor changes are detected") {
  const std::map<TopicPartition, admin::Reassignment> running{{{"foo", 0}, {{1, 2, 3}, {3}, {1}}}};
  const ReplicaMap current{{{"foo", 0}, {1, 2, 3}}, {{"bar", 1}, {1, 2}}};
  const auto changes = [&](const ReplicaMap& proposed) {
    return admin::ReassignmentPlan{.proposed = proposed, .current = current, .in_progress = running}.factor_changes();
  };
  CHECK(changes({{{"foo", 0}, {4, 5}}, {{"bar", 1}, {2, 3}}, {{"new", 0}, {1}}}).empty());
  CHECK(changes({{{"foo", 0}, {4}}, {{"bar", 1}, {1, 2, 3}}}) ==
        "\nbar-1: The replication factor is changed from 2 to 3\nfoo-0: The replication factor is changed from 2 to 1");
}

TEST_CASE("a proposal keeps each topic's partitions and replicas") {
  Rng rng(1);
  const ReplicaMap current{{{"a", 0}, {0, 1}}, {{"a", 1}, {1, 0}}, {{"b", 0}, {0}}};
  const auto proposed = admin::propose_assignment({current, {{2, {}}, {3, {}}}}, rng);
  REQUIRE(proposed);
  CHECK(proposed->size() == 3);
  CHECK(proposed->at({"a", 0}).size() == 2);
  CHECK(proposed->at({"b", 0}).size() == 1);
  CHECK(admin::propose_assignment({current, {{2, {}}}}, rng).error().message ==
        "Replication factor: 2 larger than available brokers: 1.");
}

TEST_CASE("reassignment states use the wording of Apache's tool") {
  const TopicPartition tp{"foo", 0};
  CHECK(state_text(tp, {{1, 2}, {1, 2}, true}) == "Reassignment of partition foo-0 is completed.");
  CHECK(state_text(tp, {{1, 2, 3}, {3}, false}) == "Reassignment of partition foo-0 is still in progress.");
  CHECK(state_text(tp, {{1}, {1, 2}, true}) ==
        "There is no active reassignment of partition foo-0, but replica set is 1 rather than 1,2.");
  const PartitionReplica replica{3, tp};
  CHECK(state_text(replica, {"/b", "/b", ""}) == "Reassignment of replica foo-0-3 completed successfully.");
  CHECK(state_text(replica, {"/b", "/a", "/b"}) == "Reassignment of replica foo-0-3 is still in progress.");
  CHECK(state_text(replica, {"/b", "/a", "/c"}) ==
        "Partition foo-0 on broker 3 is being moved to log dir /c instead of /b.");
  CHECK(state_text(replica, {"/b", "/a", ""}) ==
        "Partition foo-0 on broker 3 is not being moved from log dir /a to /b.");
  CHECK(reassignment_text(tp, {{1, 2}, {2}, {1}}) == "foo-0: replicas: 1,2. adding: 2. removing: 1.");
}

TEST_CASE("--bootstrap-controller replaces --bootstrap-server") {
  const auto given = parse_command_line(kReassignPartitionsCommand, {"--bootstrap-controller", "c:1", "--list"});
  REQUIRE(given.errors.empty());
  CHECK(given.parsed.get("bootstrap-server") == "c:1");
  CHECK(!given.uses_context);
  CHECK(reassign_action(given.parsed).problem.empty());
  const std::vector<std::string> both{"--bootstrap-controller", "c:1", "--bootstrap-server", "b:1", "--list"};
  CHECK(parse_command_line(kReassignPartitionsCommand, both).errors.size() == 1);
  CHECK(parse_command_line(kMetadataQuorumCommand, {"--bootstrap-controller", "c:1", "describe", "--status"})
            .errors.empty());
}

TEST_CASE("options of an action") {
  const std::vector<std::string> any{"x"};
  CHECK(reassign_action(given_options({{"list", {}}, {"verify", {}}}))
            .problem.starts_with("Command must include exactly one"));
  CHECK(reassign_action(given_options({{"list", {}}})).problem == "Please specify --bootstrap-server");
  CHECK(reassign_action(given_options({{"execute", {}}, {"bootstrap-server", any}})).problem ==
        "Missing required argument \"[reassignment-json-file]\"");
  CHECK(reassign_action(given_options({{"list", {}}, {"bootstrap-server", any}, {"throttle", any}})).problem ==
        "Option \"[throttle]\" can't be used with action \"[list]\"");
  CHECK(reassign_action(given_options({{"list", {}}, {"bootstrap-server", any}})).problem.empty());
}

}  // namespace
}  // namespace kz::cmd
