// kz features: feature levels and their releases. Expected values: MetadataVersion.java, FeatureCommand.scala @ 3.4.0.
#include "cmd/kafka/cluster/features.h"

#include <doctest/doctest.h>

#include "cmd/kafka/cluster/quorum_voters.h"

namespace kz::cmd {
namespace {

using admin::feature_level_text;
using admin::metadata_level;

std::string updates(const char* command, std::map<std::string, std::vector<std::string>, std::less<>> values) {
  Parsed p;
  p.values_ = std::move(values);
  p.words_ = {command};
  const auto found = read_feature_updates(p);
  if (!found) return found.error().message;
  std::string out;
  for (const auto& [name, level] : *found) out += name + "=" + std::to_string(level) + " ";
  return out;
}

TEST_CASE("metadata levels") {
  CHECK(feature_level_text("metadata.version", 1) == "3.0-IV1");
  CHECK(feature_level_text("metadata.version", 8) == "3.4-IV0");
  CHECK(feature_level_text("metadata.version", 99) == "UNKNOWN [99]");
  CHECK(feature_level_text("metadata.version", 0) == "UNKNOWN [0]");
  CHECK(feature_level_text("group.version", 1) == "1");
  CHECK(metadata_level("3.3-IV2") == 6);
  CHECK(metadata_level("3.3") == 7);
  CHECK(metadata_level("3.3.2") == 7);
  CHECK(metadata_level("4.0-IV3") == 25);
  CHECK(metadata_level("1.0") == 0);
}

TEST_CASE("feature dependencies are listed") {
  const auto needs = [](const char* feature, int16_t level) {
    const auto found = feature_dependencies(feature, level);
    return found ? *found : found.error().message;
  };
  CHECK(needs("metadata.version", 33) == "metadata.version=33 (4.4-IV2) has no dependencies.");
  CHECK(needs("metadata.version", 99) == "Unknown metadata.version 99");
  CHECK(needs("eligible.leader.replicas.version", 1) ==
        "eligible.leader.replicas.version=1 requires:\n    metadata.version=23 (4.0-IV1)");
  CHECK(needs("share.version", 2) == "share.version=2 has no dependencies.");
  CHECK(needs("share.version", 3) == "No feature:share.version with feature level 3");
  CHECK(needs("a", 1) == "Unknown feature: a");
}

TEST_CASE("a new voter is read from its controller properties") {
  std::map<std::string, std::string> properties{{"node.id", "4"},
                                                {"process.roles", "controller"},
                                                {"log.dirs", "/a, /b"},
                                                {"listeners", "PLAINTEXT://:9092,CONTROLLER://[::1]:9093"},
                                                {"controller.listener.names", "CONTROLLER"}};
  const auto voter = read_new_voter(properties);
  REQUIRE(voter);
  CHECK(voter->id == 4);
  CHECK(voter->directory == "/a");
  CHECK(voter->endpoints == std::vector<kafka::Endpoint>{{"CONTROLLER", "", "::1", 9093}});
  properties["controller.listener.names"] = "OTHER";
  CHECK(read_new_voter(properties).error().message == "Cannot find information about controller listener name: OTHER");
  properties["process.roles"] = "broker";
  CHECK(read_new_voter(properties).error().message ==
        "process.roles did not contain 'controller' in configuration file. Is this a valid controller configuration "
        "file?");
}

TEST_CASE("feature options are parsed into updates") {
  CHECK(updates("upgrade", {{"metadata", {"3.4"}}, {"feature", {"a = 2"}}}) == "a=2 metadata.version=8 ");
  CHECK(updates("upgrade", {{"release-version", {"4.0"}}}) ==
        "eligible.leader.replicas.version=0 group.version=1 kraft.version=1 metadata.version=25 share.version=0 "
        "streams.version=0 transaction.version=2 ");
  CHECK(updates("upgrade", {{"release-version", {"4.0"}}, {"feature", {"a=1"}}}) ==
        "Can not specify `release-version` with other feature flags.");
  CHECK(updates("disable", {{"feature", {"a", "b"}}}) == "a=0 b=0 ");
  CHECK(updates("upgrade", {{"feature", {"a"}}}) == "Can't parse feature=level string a: equals sign not found.");
  CHECK(updates("upgrade", {{"feature", {"a=x"}}}) ==
        "Can't parse feature=level string a=x: unable to parse x as a short.");
  CHECK(updates("upgrade", {{"feature", {"a=1", "a=2"}}}) == "Feature a was specified more than once.");
  CHECK(updates("upgrade", {{"metadata", {"1.0"}}})
            .starts_with("Unsupported metadata.version 1.0. Supported metadata.version are 3.3-IV0, "));
}

}  // namespace
}  // namespace kz::cmd
