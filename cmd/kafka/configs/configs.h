// kz configs: describes and changes the configs of topics, brokers and broker loggers, client quotas and SCRAM
// credentials. Source: ConfigCommand.scala @ 3.9.1; --zookeeper also supports the operations of 2.7.1.
#pragma once
#include <expected>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/tool/tool.h"

namespace kz::cmd {

extern const Command kConfigsCommand;

// The entity and the changes that the command line specifies.
struct ConfigRequest {
  std::vector<std::string> types;  // "topics", "clients", "users", "brokers", "broker-loggers", "ips"
  std::vector<std::string> names;  // names[i] belongs to types[i]; "" selects the default entity
  std::map<std::string, std::string> add;
  std::vector<std::string> remove;

  const std::string& type() const { return types[0]; }
  std::string name() const { return names.empty() ? "" : names[0]; }
};

std::span<const Option> configs_option_table();
// `args` is the raw command line, which gives the order of --entity-name and --entity-default. Prints warnings to
// `out`.
std::expected<ConfigRequest, ToolError> read_config_request(const Parsed& parsed, const std::vector<std::string>& args,
                                                            Output& out);
// Parses the value of --add-config, such as "k1=v1,k2=[a,b]".
std::expected<std::map<std::string, std::string>, ToolError> read_added_configs(const std::string& text);

// These functions return the exit status. For topics, brokers, broker loggers, client metrics and groups:
std::expected<int, ToolError> describe_resource_configs(Tool& tool, const ConfigRequest& request);
std::expected<int, ToolError> alter_resource_configs(Tool& tool, const ConfigRequest& request);
// For users, clients and IP addresses:
std::expected<int, ToolError> describe_client_configs(Tool& tool, const ConfigRequest& request);
std::expected<int, ToolError> alter_client_configs(Tool& tool, const ConfigRequest& request);
// For --zookeeper. The configs of a running broker cannot be changed this way, except for replication throttles.
std::expected<int, ToolError> configs_in_zookeeper(CommandContext& context, const ConfigRequest& request);

// Describes the change for a dry run or a question, as in "change topic t: retention.ms=1000 (currently 500)". Omits
// secret values, and keys that have their new value already. `inherited` has what applies to the other keys.
std::string planned_changes(const ConfigRequest& request, const std::map<std::string, std::string>& current,
                            const std::map<std::string, std::string>& inherited = {});

bool is_scram_mechanism(const std::string& name);
// Whether `name` is a quota of users and client ids, such as "producer_byte_rate".
bool is_client_quota(const std::string& name);

}  // namespace kz::cmd
