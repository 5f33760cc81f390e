#include "cmd/server_setup/broker_setup.h"

#include <fmt/ranges.h>
#include <unistd.h>

#include "cmd/cli/argument_advice.h"
#include "cmd/environment/config_file.h"
#include "cmd/environment/config_providers.h"
#include "cmd/environment/system_properties.h"
#include "cmd/environment/zk_login.h"
#include "cmd/environment/zk_tls.h"
#include "cmd/process/container_user.h"
#include "cmd/server/kafka/broker_config.h"
#include "core/base/error_text.h"
#include "core/broker/zk/zk_reads.h"
#include "core/config/environment.h"
#include "core/text/overridden_lines.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

std::vector<std::string> process_environment() {
  std::vector<std::string> all;
  for (char** variable = environ; *variable != nullptr; ++variable) all.emplace_back(*variable);
  return all;
}

// The variables that apply over the file. `kz container` has already merged them into a file that it generated.
std::vector<std::string> environment_over(const std::string& file) {
  const auto text = storage::posix_fs().read_file(file);
  return text && text->starts_with(config::kVariablesAppliedLine) ? std::vector<std::string>() : process_environment();
}

// Loads the JAAS file and the broker's SASL and TLS settings for ZooKeeper, from its configuration and the system
// properties.
Fallible<void> read_logins(server::BrokerOptions& options, bool embedded_zookeeper) {
  KZ_TRY(ZkProperties zookeeper, load_system_properties(Launcher::kKafkaServer));
  KZ_TRY(options.jaas, load_jaas_file(zookeeper));
  if (embedded_zookeeper) return {};
  KZ_TRY(options.zookeeper_login, zk_client_login(zookeeper));
  options.zookeeper_frame_max = zk_frame_max(zookeeper, broker::kZkResponseBytesMax);
  add_kafka_properties({options.properties.values.begin(), options.properties.values.end()}, zookeeper);
  KZ_TRY(options.zookeeper_tls, zk_client_tls(zookeeper));
  return {};
}

// `written` holds the file.
Fallible<void> check_variables_agree(const std::vector<std::string>& environment, config::ServerProperties written,
                                     const config::ConfigMap& overrides) {
  written.add("--override", overrides);
  // The file may refer to the variable itself, as in ${env:KAFKA_BROKER_ID}. The caller reports an invalid reference.
  config::ConfigMap resolved = written.values;
  resolved.merge(config::config_from_environment(environment));
  if (!resolve_variables(resolved)) resolved.clear();
  std::erase_if(resolved, [&](const auto& entry) { return !written.values.contains(entry.first); });
  const std::vector<std::string> lines = config::contradicting_variables(environment, written, resolved);
  if (lines.empty()) return {};
  return failure(fmt::format(
      "the environment contradicts the configuration:\n  {}\nUnset these variables to keep the configuration, or write "
      "their values into the file. To let variables override the file, run the command as `kz kafka-server-start` or "
      "`kz storage`",
      fmt::join(lines, "\n  ")));
}

// Merges the file, the environment and --override. Sets `warnings` to the file's lines that later ones override.
Fallible<config::ServerProperties> merge_sources(const std::string& file, const config::ConfigMap& overrides,
                                                 VariableRule rule, std::vector<std::string>& warnings) {
  config::ServerProperties out;
  if (!file.empty()) {
    const auto text = storage::posix_fs().read_file(file);
    if (!text) return failure(file + ": " + error_text(text.error()) + unreadable_file_advice(file));
    KZ_TRY(const auto properties, decode_config_file(file, *text));
    out.add(file, properties);
    warnings = overridden_lines(file, properties);
  }
  const std::vector<std::string> environment = environment_over(file);
  if (rule == VariableRule::kMustAgree && !file.empty())
    KZ_RETURN_IF_ERROR(check_variables_agree(environment, out, overrides));
  out.add("environment", config::config_from_environment(environment));
  out.add("--override", overrides);
  KZ_RETURN_IF_ERROR(resolve_variables(out.values));
  return out;
}

}  // namespace

config::ConfigMap container_variables() { return config::config_from_environment(process_environment()); }

VariableRule variable_rule(const Invocation& invocation) {
  const bool by_script_name = !invocation.by_own_name() || invocation.script_name() == invocation.called_path;
  return by_script_name && !storage::posix_fs().exists(kImageMark) ? VariableRule::kMustAgree : VariableRule::kOverride;
}

Fallible<config::ServerProperties> read_server_properties(const std::string& file, const config::ConfigMap& overrides,
                                                          VariableRule rule) {
  std::vector<std::string> warnings;
  return merge_sources(file, overrides, rule, warnings);
}

std::expected<BrokerSetup, std::vector<config::ConfigProblem>> read_broker_setup(const std::string& file,
                                                                                 const config::ConfigMap& overrides,
                                                                                 VariableRule rule) {
  const auto reject = [](const std::string& message) {
    return std::unexpected(std::vector{config::ConfigProblem{"", 0, "", "", message}});
  };
  BrokerSetup out;
  auto properties = merge_sources(file, overrides, rule, out.overridden);
  if (!properties) return reject("kafka-server-start: " + properties.error().text());
  out.environment = environment_over(file);
  if (const auto ignored = config::ignored_variables(out.environment); !ignored) return reject(ignored.error().text());
  if (config::is_kraft_config(properties->values)) {
    auto node = config::translate_kraft_config(*properties);
    if (!node) return std::unexpected(std::vector{std::move(node.error())});
    out.kraft = std::move(*node);
  }
  out.options.properties = out.kraft ? out.kraft->broker : std::move(*properties);
  KZ_TRY(out.loaded, server::validate_broker_config(out.options.properties, storage::posix_fs()));
  if (auto ok = read_logins(out.options, out.kraft.has_value()); !ok) return reject(ok.error().text());
  return out;
}

}  // namespace kz::cmd
