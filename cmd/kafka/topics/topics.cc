#include "cmd/kafka/topics/topics.h"

#include <algorithm>
#include <span>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "core/client/zk/zk_client.h"

namespace kz::cmd {
namespace {

using client::Admin;

constexpr const char* kActions[] = {"create", "list", "alter", "describe", "delete"};

int print_error(Output& out, const ToolError& e) {
  out.line("Error while executing topic command : " + e.message);
  const int status = finish_output(out, 1);
  log::Logger("kafka.admin.TopicCommand$").error("{}\n{}", e.to_string(), e.trace);
  return status;
}

// "topic a", "3 topics (a, b, c)".
std::string counted(const std::vector<std::string>& topics) {
  if (topics.size() == 1) return "topic " + topics[0];
  return std::to_string(topics.size()) + " topics (" + joined(topics, ", ") + ")";
}

int value_error(const UsageError& e) {
  return is_of_client(e) ? report_value_error(e) : print_value_error(e, print_error);
}

// The API generation: each step is one admin call, in the order of the original.
class ApiTopics {
 public:
  ApiTopics(Tool& tool, const TopicOptions& options)
      : tool_(tool), session_(tool.session), o_(options), out_(tool.out), format_(tool.format) {}

  Done create() {
    const std::string& name = *o_.topic;
    if (name.find_first_of("._") != std::string::npos) {
      out_.line(
          "WARNING: Due to limitations in metric names, topics with a period ('.') or underscore ('_') could collide. "
          "To avoid issues it is best to use either, but not both.");
    }
    if (o_.replication_factor && (*o_.replication_factor > INT16_MAX || *o_.replication_factor < 1)) {
      return std::unexpected(illegal_argument("The replication factor must be between 1 and 32767 inclusive"));
    }
    if (o_.partitions && *o_.partitions < 1)
      return std::unexpected(illegal_argument("The partitions must be greater than 0"));
    client::NewTopic topic;
    topic.name = name;
    topic.partitions = o_.partitions.value_or(-1);
    topic.replication_factor = static_cast<int16_t>(o_.replication_factor.value_or(-1));
    topic.assignment = o_.assignment;
    topic.configs = o_.configs;
    topic.validate_only = dry_run();
    const auto result = session_.call(&Admin::create_topic, topic);
    if (result) {
      out_.line((dry_run() ? "Would create topic " : "Created topic ") + name + ".");
    } else if (!o_.if_not_exists || result.error().code != kafka::ErrorCode::kTopicAlreadyExists) {
      return std::unexpected(result.error());
    }
    return {};
  }

  Done list() {
    auto topics = names();
    if (!topics) return std::unexpected(topics.error());
    if (format_ != Format::kClassic) {
      list_rows(*topics);
      return {};
    }
    std::string text;
    for (const auto& t : *topics) text += (text.empty() ? "" : "\n") + t;
    out_.line(text);
    return {};
  }

  std::expected<int, ToolError> alter() {
    auto topics = existing_names();
    if (!topics) return std::unexpected(topics.error());
    if (topics->empty()) return 0;
    std::vector<client::NewPartitions> wanted;
    std::map<std::string, client::TopicInfo> infos;
    if (!o_.assignment.empty()) {
      auto described = session_.call(&Admin::describe_topics, *topics);
      if (!described) return std::unexpected(described.error());
      infos = std::move(*described);
    }
    for (const auto& name : *topics) {
      client::NewPartitions n{name, *o_.partitions, std::nullopt};
      if (!o_.assignment.empty()) {
        auto& added = n.assignment.emplace();
        const auto first = static_cast<int32_t>(infos[name].partitions.size());
        for (const auto& [index, brokers] : o_.assignment) {
          if (index >= first) added.push_back(brokers);
        }
      }
      wanted.push_back(std::move(n));
    }
    if (dry_run()) {
      if (const auto valid = session_.call(&Admin::validate_partitions, wanted); !valid) {
        return std::unexpected(valid.error());
      }
    }
    if (const auto status = tool_.confirm(growth_of(*topics, *o_.partitions))) return *status;
    const auto result = session_.call(&Admin::create_partitions, std::move(wanted));
    if (!result) return std::unexpected(result.error());
    return 0;
  }

  std::expected<int, ToolError> remove() {
    auto topics = existing_names();
    if (!topics) return std::unexpected(topics.error());
    if (topics->empty()) return 0;
    if (const auto status = tool_.confirm(deletion_of(*topics))) return *status;
    const auto result = session_.call(&Admin::delete_topics, *topics);
    if (!result) return std::unexpected(result.error());
    return 0;
  }

  Done describe_all() {
    auto selected = o_.topic_id && !o_.topic_id->is_zero() ? by_id() : existing_names();
    if (!selected) return std::unexpected(selected.error());
    if (selected->empty()) {
      if (format_ != Format::kClassic) partition_rows(format_).print(out_);
      return {};
    }
    // The list has all that describing them would say.
    std::map<std::string, client::TopicInfo> infos;
    for (const auto& name : *selected) infos.insert(listed_.extract(name));
    listed_.clear();
    for (const auto& [name, info] : infos) {
      if (info.error != kafka::ErrorCode::kNone) return std::unexpected(client::AdminError::of(info.error));
    }
    auto views = views_with_configs(*selected);
    if (!views) return std::unexpected(views.error());
    const auto cluster = session_.call(&Admin::describe_cluster);
    if (!cluster) return std::unexpected(cluster.error());
    std::set<BrokerId> live;
    for (const auto& n : cluster->nodes) live.insert(n.id);
    const auto moves = session_.call(&Admin::list_reassignments);
    if (!moves) return std::unexpected(moves.error());
    for (const auto& [tp, move] : *moves) {
      if (const auto view = views->find(tp.topic); view != views->end()) view->second.moves[tp.partition] = move;
    }
    Rows rows = partition_rows(format_);
    rows.stream_to(out_);
    for (auto& [name, view] : *views) {
      TopicView topic = std::exchange(view, {});  // each goes as it is printed
      client::TopicInfo info = std::exchange(infos[name], {});
      topic.id = info.id;
      topic.partitions = std::move(info.partitions);
      if (format_ == Format::kClassic) {
        describe(out_, topic, o_, live);
      } else {
        describe(rows, topic, o_, live);
      }
    }
    if (format_ != Format::kClassic) rows.print(out_);
    return {};
  }

 private:
  void list_rows(const std::vector<std::string>& topics) {
    Rows rows = topic_rows(format_);
    for (const auto& name : topics) {
      const client::TopicInfo& info = listed_[name];
      const size_t replicas = info.partitions.empty() ? 0 : info.partitions.begin()->second.replicas.size();
      rows.add(name, info.partitions.size(), replicas, info.id.to_string());
    }
    rows.print(out_);
  }

  std::expected<std::vector<std::string>, ToolError> names() {
    auto all = session_.call(&Admin::list_topics);
    if (!all) return std::unexpected(all.error());
    listed_ = std::move(*all);
    std::vector<std::string> out;
    for (const auto& [name, info] : listed_) out.push_back(name);
    return select_topics(out, o_);
  }

  std::expected<std::vector<std::string>, ToolError> existing_names() {
    auto topics = names();
    if (topics && topics->empty() && o_.topic && !o_.if_exists) {
      return std::unexpected(illegal_argument("Topic '" + *o_.topic + "' does not exist as expected", kShowTopics));
    }
    return topics;
  }

  std::expected<std::vector<std::string>, ToolError> by_id() {
    if (o_.topic) {
      tool_.remark(
          "Only topic id will be used when both --topic and --topic-id are specified and topicId is not "
          "Uuid.ZERO_UUID");
    }
    auto listed = names();
    if (!listed && !listed_.empty()) listed = std::vector<std::string>{};
    if (!listed) return listed;
    for (const auto& [name, info] : listed_) {
      if (info.id == *o_.topic_id) return std::vector<std::string>{name};
    }
    if (o_.if_exists) return std::vector<std::string>{};
    return std::unexpected(illegal_argument("TopicId '" + o_.topic_id->to_string() + "' does not exist as expected",
                                            "`kz topics --list -o wide` shows the ids that there are"));
  }

  // Without their partitions. Of all settings that the brokers tell few are kept: so some topics at a time are asked
  // for.
  std::expected<std::map<std::string, TopicView>, ToolError> views_with_configs(
      const std::vector<std::string>& topics) {
    constexpr size_t kAtOnce = 100;
    std::map<std::string, TopicView> views;
    for (size_t from = 0; from < topics.size(); from += kAtOnce) {
      const std::span part = std::span(topics).subspan(from, std::min(kAtOnce, topics.size() - from));
      const auto configs = session_.call(&Admin::describe_topic_configs, std::vector(part.begin(), part.end()));
      if (!configs) return std::unexpected(configs.error());
      for (const std::string& name : part) {
        TopicView& v = views[name];
        v.name = name;
        const auto found = configs->find(name);
        if (found == configs->end()) continue;
        for (const auto& c : found->second) {
          if (c.name == "min.insync.replicas" && c.value) v.min_isr = std::strtoll(c.value->c_str(), nullptr, 10);
          if (!c.is_default) v.configs.emplace_back(c.name, c.value.value_or("null"));
        }
      }
    }
    return views;
  }

  bool dry_run() const { return tool_.options.has("dry-run"); }

  Tool& tool_;
  AdminSession& session_;
  const TopicOptions& o_;
  Output& out_;
  Format format_;
  std::map<std::string, client::TopicInfo> listed_;
};

std::expected<int, ToolError> api_steps(Tool& tool, const std::string& action) {
  const auto options = read_topic_options(tool.options, tool.out, /*broker_validates=*/true);
  if (!options) return std::unexpected(options.error());
  ApiTopics topics(tool, *options);
  if (action == "alter") return topics.alter();
  if (action == "delete") return topics.remove();
  return status_of(action == "create" ? topics.create() : action == "list" ? topics.list() : topics.describe_all());
}

int run_zk(const Invocation& invocation, const Parsed& parsed, const std::string& connect, const std::string& action) {
  Output out;
  if (auto where = client::parse_zk_connect(connect); !where) {
    return throw_usage_error(invocation, {"A HostProvider may not be empty!", "java.lang.IllegalArgumentException",
                                          "--zookeeper takes host:port[,host:port...][/chroot]"});
  }
  const auto options = read_topic_options(parsed, out);
  CommandContext user{invocation, parsed, out, format_of(parsed.get("output"))};
  const auto done = options ? run_topics_zk(connect, action, *options, user) : std::unexpected(options.error());
  if (done) return finish_output(out, *done);
  return end_with_error(invocation, out, user.format, done.error(), print_error);
}

int run_topics(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation, "Create, delete, describe, or change a topic.");
  }
  std::string action;
  for (const char* name : kActions) {
    if (!parsed.has(name)) continue;
    if (!action.empty()) action = "?";
    if (action.empty()) action = name;
  }
  if (action.empty() || action == "?") {
    return usage_and_die(invocation,
                         "Command must include exactly one action: --list, --describe, --create, --alter or --delete");
  }
  if (parsed.has("bootstrap-server") && parsed.has("zookeeper")) {
    return throw_usage_error(invocation, {"Only one of --bootstrap-server or --zookeeper must be specified",
                                          "java.lang.IllegalArgumentException", ""});
  }
  const std::string brokers = parsed.has("zookeeper") ? "" : parsed.get("bootstrap-server");
  const std::string connect = brokers.empty() ? parsed.get("zookeeper") : "";
  if (brokers.empty() && connect.empty()) {
    return throw_usage_error(invocation, {"--bootstrap-server must be specified", "java.lang.IllegalArgumentException",
                                          "for example --bootstrap-server localhost:9092"});
  }
  if (std::string problem = topic_usage_problem(parsed, brokers.empty()); !problem.empty()) {
    const bool configs = parsed.has("alter") && parsed.has("config");
    return usage_and_die(invocation, problem,
                         configs ? "`kz configs --alter --topic NAME --add-config KEY=VALUE` does that" : "");
  }
  Parsed options = parsed;
  if (parsed.has("force")) options.values_["yes"];
  if (brokers.empty()) return run_zk(invocation, options, connect, action);
  return run_tool(invocation, options, brokers, [&](Tool& tool) { return api_steps(tool, action); }, print_error);
}

}  // namespace

std::string deletion_of(const std::vector<std::string>& topics) {
  return "delete " + counted(topics) + " with all records";
}

std::string growth_of(const std::vector<std::string>& topics, int32_t partitions) {
  return "give " + counted(topics) + " " + std::to_string(partitions) + " partitions, which cannot be taken back";
}

const Command kTopicsCommand{
    .name = "topics",
    .aliases = {"kafka-topics", "kafka-topics.sh", "kafka.admin.TopicCommand", "org.apache.kafka.tools.TopicCommand"},
    .summary = "Create, list, describe, alter and delete topics",
    .synopsis = "--bootstrap-server HOSTS (--create | --list | --describe | --alter | --delete) [--topic NAME] ...",
    .description =
        "Asks the brokers named by --bootstrap-server, or acts on the znodes named by --zookeeper as Kafka 2.x did. "
        "Prints what Apache's kafka-topics.sh prints; status 1 after any error.",
    .options = topic_option_table(),
    .grammar = Grammar::kJoptUncaught,
    .run = run_topics,
    .value_error = value_error,
    .examples =
        "kz topics --create --topic orders --partitions 6\n"
        "kz topics --describe --topic orders -o table\n"
        "kz topics --describe --under-replicated-partitions --watch\n"
        "kz topics --delete --topic orders\n"};

}  // namespace kz::cmd
