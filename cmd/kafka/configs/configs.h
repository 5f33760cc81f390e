// kz configs: configurations of topics, brokers and their loggers, quotas of users, clients and addresses, SCRAM
// credentials. Source of behaviour: ConfigCommand.scala @ 3.4.0; with --zookeeper also what 2.7.1 could do there.
#pragma once
#include <expected>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

extern const Command kConfigsCommand;

// The command line, read.
struct ConfigRequest {
  std::vector<std::string> types;  // "topics", "clients", "users", "brokers", "broker-loggers", "ips"
  std::vector<std::string> names;  // of the types, in their order; "" = the default of that type
  std::map<std::string, std::string> add;
  std::vector<std::string> remove;

  const std::string& type() const { return types[0]; }
  std::string name() const { return names.empty() ? "" : names[0]; }
};

std::span<const Option> configs_option_table();
// args: the command line itself, for the order of --entity-name and --entity-default. Warnings go to out.
std::expected<ConfigRequest, ToolError> read_config_request(const Parsed& parsed, const std::vector<std::string>& args,
                                                            Output& out);
// "k1=v1,k2=[a,b]". The error is that of require().
std::expected<std::map<std::string, std::string>, ToolError> read_added_configs(const std::string& text);

// Steps as run_tool's. Topics, brokers and their loggers:
std::expected<int, ToolError> describe_resource_configs(Tool& tool, const ConfigRequest& request);
std::expected<int, ToolError> alter_resource_configs(Tool& tool, const ConfigRequest& request);
// Users, clients and addresses:
std::expected<int, ToolError> describe_client_configs(Tool& tool, const ConfigRequest& request);
std::expected<int, ToolError> alter_client_configs(Tool& tool, const ConfigRequest& request);
// Through ZooKeeper; brokers that run are asked themselves instead.
std::expected<int, ToolError> configs_in_zookeeper(CommandContext& user, const ConfigRequest& request);

// "change topic t: retention.ms=1000 (now 500)", for --dry-run; secrets by their keys alone. now: what is set.
std::string planned_changes(const ConfigRequest& request, const std::map<std::string, std::string>& now);

bool is_scram_mechanism(const std::string& name);
// "producer_byte_rate" and the others of users and clients.
bool is_client_quota(const std::string& name);
ToolError invalid_configuration(std::string message);

}  // namespace kz::cmd
