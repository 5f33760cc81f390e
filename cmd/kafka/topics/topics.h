// kz topics: create, list, describe, alter and delete topics. Source of behaviour: TopicCommand.scala @ 3.4.0, 2.7.1.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/terminal/output.h"
#include "core/admin/admin.h"
#include "core/config/config_table.h"
#include "core/text/java_regex.h"

namespace kz::cmd {

extern const Command kTopicsCommand;

// The command line, checked.
struct TopicOptions {
  std::optional<std::string> topic;
  std::optional<kafka::Uuid> topic_id;
  std::optional<int32_t> partitions;
  std::optional<int32_t> replication_factor;
  std::map<int32_t, std::vector<int32_t>> assignment;
  std::vector<std::pair<std::string, std::string>> configs;
  std::vector<std::string> delete_configs;
  bool if_exists = false;
  bool if_not_exists = false;
  bool exclude_internal = false;
  bool rack_aware = true;
  bool under_replicated = false, unavailable = false, under_min_isr = false, at_min_isr = false, overrides = false;

  // Partitions of one kind alone are asked for.
  bool is_report() const { return under_replicated || unavailable || under_min_isr || at_min_isr; }
};

std::span<const Option> topic_option_table();
// The message of a usage error, or empty.
std::string topic_usage_problem(const Parsed& parsed, bool zookeeper);
// Parses and checks the values; warnings of the original go to out. broker_validates: the request goes to a broker,
// which may know configuration keys that kz does not.
std::expected<TopicOptions, ToolError> read_topic_options(const Parsed& parsed, Output& out,
                                                          bool broker_validates = false);
// Runs config::validate_topic_config and returns its error as the exception that Kafka throws.
std::expected<void, ToolError> check_topic_config(const config::ConfigMap& overrides,
                                                  const config::ConfigMap& stored = {});

// A topic as --describe shows it, from either source.
struct TopicView {
  std::string name;
  kafka::Uuid id;
  client::Partitions partitions;
  std::map<int32_t, client::Reassignment> moves;             // of partitions that are being reassigned
  std::vector<std::pair<std::string, std::string>> configs;  // not default
  std::optional<int64_t> min_isr;                            // none: not known (--zookeeper)
  bool marked_for_deletion = false;
};
void describe(Output& out, const TopicView& topic, const TopicOptions& options, const std::set<BrokerId>& live);
// The same partitions for --output: a row each.
Rows partition_rows(Format format);
void describe(Rows& rows, const TopicView& topic, const TopicOptions& options, const std::set<BrokerId>& live);
// For --list with --output: name, partitions, replication factor, id.
Rows topic_rows(Format format);

// Actions for CommandContext::confirm.
std::string deletion_of(const std::vector<std::string>& topics);
std::string growth_of(const std::vector<std::string>& topics, int32_t partitions);

// --topic as a filter: a regular expression that must match the whole name; "a,b" is "a|b". Error: the exception.
class TopicFilter {
 public:
  static std::expected<TopicFilter, ToolError> parse(const std::optional<std::string>& expression);
  bool allows(const std::string& topic, bool exclude_internal) const;

 private:
  std::string text_;
  std::optional<JavaRegex> regex_;
};
std::expected<std::vector<std::string>, ToolError> select_topics(const std::vector<std::string>& all,
                                                                 const TopicOptions& options);

// The --zookeeper generation (topics_zk.cc). action: "list", "create"...
std::expected<int, ToolError> run_topics_zk(const std::string& connect, const std::string& action,
                                            const TopicOptions& options, CommandContext& user);

}  // namespace kz::cmd
