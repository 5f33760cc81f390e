// The option table of kz topics and its validation. Source: TopicCommandOptions.checkArgs() @ 3.9.1.
#include <algorithm>
#include <sstream>

#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/topic_config.h"
#include "cmd/kafka/topics/topics.h"
#include "core/base/failure.h"
#include "core/config/config_table.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr Option kTopicsOptions[] = {
    {.name = "alter",
     .help = "Increase the partition count of topics. With --zookeeper, also change their configuration."},
    {.name = "at-min-isr-partitions",
     .help = "With --describe: show only partitions whose ISR size equals min.insync.replicas.",
     .of_sub = "describe"},
    kBootstrapServerOption.for_verbs(kEveryVerb),
    kCommandConfigOption.for_verbs(kEveryVerb),
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "String: name=value",
     .help = "A configuration override for the new topic; repeatable. With --alter and --zookeeper, it is set on "
             "existing topics.",
     .repeatable = true,
     .of_sub = "create",
     .own_short_name = 'c'},
    {.name = "create", .help = "Create a topic."},
    {.name = "delete", .help = "Delete topics."},
    {.name = "delete-config",
     .kind = ArgKind::kString,
     .metavar = "String: name",
     .help = "A configuration override to remove. Requires --alter and --zookeeper.",
     .repeatable = true,
     .own_metavar = "KEY"},
    {.name = "describe", .help = "Show topics and their partitions."},
    {.name = "disable-rack-aware", .help = "With --zookeeper: ignore racks when assigning replicas."},
    kDryRunOption.for_verbs("create|alter|delete"),
    {.name = "exclude-internal",
     .help = "Exclude internal topics from --list and --describe.",
     .of_sub = "list|describe"},
    {.name = "force", .help = "Same as --yes."},
    {.name = "if-exists",
     .help = "With --alter, --delete and --describe: do not fail if the topic does not exist.",
     .of_sub = "describe|alter|delete"},
    {.name = "if-not-exists", .help = "With --create: do not fail if the topic already exists.", .of_sub = "create"},
    {.name = "list", .help = "List topic names."},
    kOutputOption.for_verbs("list|describe"),
    {.name = "partition-size-limit-per-response",
     .kind = ArgKind::kInt,
     .metavar = "Integer: maximum partition size per response",
     .help = "Ignored. All partitions are fetched in one request."},
    {.name = "partitions",
     .kind = ArgKind::kInt,
     .metavar = "Integer: # of partitions",
     .help = "The partition count of the new topic (default: the broker's num.partitions), or the new total with "
             "--alter. Adding partitions changes which partition a key maps to.",
     .of_sub = "create|alter",
     .own_short_name = 'p'},
    {.name = "replica-assignment",
     .kind = ArgKind::kString,
     .metavar = "String: broker_id_for_part1_replica1 : broker_id_for_part1_replica2 , "
                "broker_id_for_part2_replica1 : broker_id_for_part2_replica2 , ...",
     .help = "Manual replica assignment. For example, 0:1,1:2 puts partition 0 on brokers 0 and 1.",
     .of_sub = "create|alter"},
    {.name = "replication-factor",
     .kind = ArgKind::kInt,
     .metavar = "Integer: replication factor",
     .help = "The replication factor of the new topic (default: the broker's default.replication.factor).",
     .of_sub = "create",
     .own_short_name = 'r'},
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "String: topic",
     .help = "The topic name. Except with --create, it is a regular expression that must match the whole name; "
             "escape special characters with a backslash."},
    {.name = "topic-id",
     .kind = ArgKind::kString,
     .metavar = "String: topic-id",
     .help = "The id of the topic to describe.",
     .of_sub = "describe"},
    {.name = "topics-with-overrides",
     .help = "With --describe: show only topics with configuration overrides.",
     .of_sub = "describe"},
    {.name = "unavailable-partitions",
     .help = "With --describe: show only partitions without a live leader.",
     .of_sub = "describe"},
    {.name = "under-min-isr-partitions",
     .help = "With --describe: show only partitions with fewer in-sync replicas than min.insync.replicas.",
     .of_sub = "describe"},
    {.name = "under-replicated-partitions",
     .help = "With --describe: show only partitions with replicas outside the ISR.",
     .of_sub = "describe"},
    kWatchOption.for_verbs("list|describe"),
    kYesOption.for_verbs("alter|delete"),
    {.name = "zookeeper",
     .kind = ArgKind::kString,
     .metavar = "String: hosts",
     .help = "Read and write ZooKeeper directly instead of connecting to brokers.",
     .deprecated = "--bootstrap-server"},
};

// Parses "0:1,1:2", which assigns brokers 0 and 1 to partition 0, and brokers 1 and 2 to partition 1.
std::expected<std::map<int32_t, std::vector<int32_t>>, ToolError> parse_assignment(const std::string& text) {
  std::map<int32_t, std::vector<int32_t>> out;
  std::stringstream parts(text);
  std::string part;
  while (std::getline(parts, part, ',')) {
    std::vector<int32_t> brokers;
    std::stringstream ids(part);
    std::string id;
    while (std::getline(ids, id, ':')) {
      id = trim(id);
      const auto broker = parse_java_integer<BrokerId>(id);
      if (!broker) {
        return std::unexpected(ToolError{"java.lang.NumberFormatException", "For input string: \"" + id + "\"",
                                         "separate the brokers of a partition with ':' and partitions with ','"});
      }
      if (std::find(brokers.begin(), brokers.end(), *broker) != brokers.end()) {
        return std::unexpected(admin_command_failed("Partition replica lists may not contain duplicate entries: " +
                                                    std::to_string(*broker)));
      }
      brokers.push_back(*broker);
    }
    const auto index = static_cast<int32_t>(out.size());
    if (!out.empty() && out[0].size() != brokers.size()) {
      return std::unexpected(admin_operation("Partition " + std::to_string(index) +
                                             " has different replication factor: [" + join(brokers, ", ") + "]"));
    }
    out[index] = std::move(brokers);
  }
  return out;
}

// Parses "key=value" items and validates them as LogConfig does on the client side. With broker_validates, keys and
// values that depend on the Kafka version are left for the broker to check.
std::expected<std::vector<std::pair<std::string, std::string>>, ToolError> parse_configs(
    const std::vector<std::string>& items, bool broker_validates, Output& out) {
  std::vector<std::pair<std::string, std::string>> configs;
  config::ConfigMap map;
  for (const std::string& item : items) {
    const size_t eq = item.find('=');
    // Java splits at every '=' and requires exactly two parts. It drops an empty last part.
    if (eq == std::string::npos || item.find('=', eq + 1) != std::string::npos || trim(item.substr(eq + 1)).empty()) {
      return std::unexpected(illegal_argument(
          "requirement failed: Invalid topic config: all configs to be added must be in the format \"key=val\"."));
    }
    configs.emplace_back(trim(item.substr(0, eq)), trim(item.substr(eq + 1)));
    map[configs.back().first] = configs.back().second;
  }
  config::ConfigMap checked = map;
  if (broker_validates) {
    std::erase_if(checked, [](const auto& entry) {
      // kz's table also rejects tiered storage, which the broker may have.
      const config::ConfigKey* key = config::find_topic_key(entry.first);
      return key == nullptr || key->constraint.kind == config::Constraint::Kind::kVersion ||
             key->name.starts_with("remote.");
    });
  }
  KZ_RETURN_IF_ERROR(check_topic_config(checked));
  warn_of_message_format(out, map);
  return configs;
}

}  // namespace

std::span<const Option> topic_option_table() { return kTopicsOptions; }

Fallible<void> check_topic_usage(const Parsed& p, bool zookeeper) {
  OptionRules rules(p);
  const auto only_with = [&](std::string_view option, const OptionNames& actions) {
    for (const char* action : {"alter", "create", "describe", "list", "delete"}) {
      if (std::ranges::count(actions, action) == 0) rules.exclude(option, {action});
    }
  };
  rules.reject_if(p.has("describe") && p.has("if-exists") && !p.has("topic") && !p.has("topic-id"),
                  "--topic or --topic-id is required to describe a topic");
  if (!p.has("list") && !p.has("describe")) rules.require({"topic"});
  if (p.has("create") && zookeeper && p.get("replica-assignment").empty())
    rules.require({"partitions", "replication-factor"});
  if (p.has("alter") && !zookeeper) {
    rules.reject_if(p.has("config"),
                    "Option combination \"[bootstrap-server],[config]\" can't be used with option \"[alter]\" (the "
                    "kafka-configs CLI supports altering topic configs with a --bootstrap-server option)");
    rules.require({"partitions"});
  }
  if (p.has("alter") && !p.get("replica-assignment").empty()) rules.require({"partitions"});
  only_with("config", {"alter", "create"});
  only_with("delete-config", {"alter"});
  if (!zookeeper) rules.exclude("delete-config", {"bootstrap-server"});
  only_with("partitions", {"alter", "create"});
  only_with("replication-factor", {"create"});
  only_with("replica-assignment", {"create", "alter"});
  if (p.has("create")) rules.exclude("replica-assignment", {"partitions", "replication-factor"});
  const OptionNames reports{"under-replicated-partitions", "under-min-isr-partitions", "at-min-isr-partitions",
                            "unavailable-partitions", "topics-with-overrides"};
  for (const std::string_view report : reports) {
    only_with(report, {"describe"});
    rules.exclude(report, {"topics-with-overrides"});
    if (report.ends_with("min-isr-partitions")) rules.exclude(report, {"zookeeper"});
  }
  only_with("output", {"list", "describe"});
  only_with("watch", {"list", "describe"});
  rules.exclude("watch", {"zookeeper"});
  rules.exclude("dry-run", {"list", "describe"});
  only_with("if-exists", {"alter", "delete", "describe"});
  only_with("if-not-exists", {"create"});
  rules.exclude("topic-id", {"alter", "delete"});  // they select by name only
  only_with("exclude-internal", {"list", "describe"});
  return rules.result();
}

std::expected<TopicOptions, ToolError> read_topic_options(const Parsed& p, Output& out, bool broker_validates) {
  TopicOptions o;
  o.topic = p.maybe("topic");
  if (const auto id = p.maybe("topic-id")) {
    o.topic_id = kafka::Uuid::parse(*id);
    if (!o.topic_id) {
      constexpr size_t kIdLongest = 24;
      return std::unexpected(
          illegal_argument(id->size() > kIdLongest
                               ? "Input string with prefix `" + id->substr(0, kIdLongest) +
                                     "` is too long to be decoded as a base64 UUID"
                               : "Input string `" + *id + "` decoded as " + std::to_string(id->size() * 6 / 8) +
                                     " bytes, which is not equal to the expected 16 bytes of a base64-encoded UUID"));
    }
  }
  if (p.has("partitions")) o.partitions = p.number32("partitions");
  if (p.has("replication-factor")) o.replication_factor = p.number32("replication-factor");
  if (const std::string text = p.get("replica-assignment"); !text.empty()) {
    KZ_TRY(o.assignment, parse_assignment(text));
  }
  KZ_TRY(o.configs, parse_configs(p.all("config"), broker_validates, out));
  for (const std::string& name : p.all("delete-config")) {
    o.delete_configs.emplace_back(trim(name));
    if (config::find_topic_key(o.delete_configs.back()) == nullptr) {
      return std::unexpected(invalid_configuration("Unknown topic config name: " + o.delete_configs.back()));
    }
  }
  o.if_exists = p.has("if-exists");
  o.if_not_exists = p.has("if-not-exists");
  o.exclude_internal = p.has("exclude-internal");
  o.rack_aware = !p.has("disable-rack-aware");
  o.zookeeper = p.has("zookeeper");
  o.problems.under_replicated = p.has("under-replicated-partitions");
  o.problems.unavailable = p.has("unavailable-partitions");
  o.problems.under_min_isr = p.has("under-min-isr-partitions");
  o.problems.at_min_isr = p.has("at-min-isr-partitions");
  o.overrides = p.has("topics-with-overrides");
  return o;
}

}  // namespace kz::cmd
