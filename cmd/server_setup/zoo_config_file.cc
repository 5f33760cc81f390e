#include "cmd/server_setup/zoo_config_file.h"

#include <utility>

#include "cmd/checks/machine.h"
#include "cmd/cli/argument_advice.h"
#include "cmd/environment/config_file.h"
#include "cmd/server/zookeeper/zookeeper.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/overridden_lines.h"
#include "core/text/properties.h"
#include "core/text/property_escape.h"
#include "core/text/trailing_comment.h"
#include "core/zk/config/mistakes.h"
#include "core/zk/config/sasl_config.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

template <class T>
using ConfigResult = std::expected<T, zk::ConfigError>;

std::unexpected<zk::ConfigError> config_failure(std::string message) {
  return std::unexpected(zk::ConfigError{std::move(message)});
}

std::unexpected<zk::ConfigError> myid_failure(std::string message) {
  return std::unexpected(zk::ConfigError{.message = std::move(message), .bad_myid = true});
}

// Returns zoo.cfg as the UTF-8 text that parse_zoo_config() takes. Each setting keeps its line number.
ConfigResult<std::string> decoded_zoo_text(const std::string& file, std::string_view bytes) {
  const auto properties = decode_config_file(file, bytes);
  if (!properties) return config_failure(properties.error().text());
  std::string text;
  for (int line = 1; const Property& p : *properties) {
    text.append(static_cast<size_t>(p.line - std::exchange(line, p.line)), '\n');
    text += escape_property_syntax(p.key, true) + "=" + escape_property_syntax(p.value, false);
  }
  return text;
}

// Puts the probable mistakes in the file before `problem`, which may follow from them.
std::string with_causes(const zk::ConfigSource& source, std::string problem) {
  std::vector<std::string> lines = zk::config_mistakes(source.file, source.text);
  lines.push_back(std::move(problem));
  return join(lines, "\n");
}

ConfigResult<zk::ZooConfig> parse_static_file(const zk::ConfigSource& source) {
  auto config = zk::parse_zoo_config(source);
  const std::string directories = commented_directories(source.file, source.text);
  if (config && directories.empty()) return std::move(*config);
  if (config) return config_failure(directories);
  const std::string problem = with_causes(source, config.error().message);
  if (!directories.empty()) return config_failure(problem + "\n" + directories);
  return std::unexpected(zk::ConfigError{.message = problem, .unsupported = config.error().unsupported});
}

ConfigResult<zk::ZooConfig> parse_with_dynamic_file(zk::ConfigSource source, const std::string& path) {
  auto text = storage::posix_fs().read_file(path);
  if (!text) return config_failure(source.file + ": dynamicConfigFile=" + path + ": " + read_error_text(text.error()));
  source.dynamic_file = path;
  source.dynamic_text = std::move(*text);
  auto config = zk::parse_zoo_config(source);
  if (config) return std::move(*config);
  return std::unexpected(std::move(config.error()));
}

ConfigResult<void> read_server_jaas(const std::string& file, const zk::SystemProperties& properties,
                                    zk::ZooConfig& config) {
  if (config.jaas_file.empty()) {
    if (!config.quorum_sasl_enabled || !config.wants_quorum()) return {};
    return config_failure(file + ": quorum.auth.enableSasl is true but java.security.auth.login.config is not set");
  }
  const auto jaas = storage::posix_fs().read_file(config.jaas_file);
  if (!jaas)
    return config_failure("java.security.auth.login.config=" + config.jaas_file + ": " + read_error_text(jaas.error()));
  if (const auto applied = zk::apply_jaas(config, *jaas, properties); !applied)
    return config_failure(applied.error().text());
  return {};
}

// Checks the myid file, and this server's own server.N line against the rest of the configuration.
// Source: QuorumPeerConfig.setupClientPort and setupPeerType @ 3.8.0.
ConfigResult<void> check_ensemble_member(const std::string& file, zk::ZooConfig& config) {
  const auto id = server::read_myid(storage::posix_fs(), config.data_dir);
  if (!id) return myid_failure(id.error().text());
  if (!config.quorum.servers.contains(*id)) {
    return myid_failure(
        fmt::format("My id {} not in the peer list: the id comes from {}/myid, but {} has no server.{} line; write "
                    "the N of this server's server.N line to myid",
                    *id, config.data_dir, file, *id));
  }
  const zk::QuorumServer& self = config.quorum.servers.at(*id);
  const bool any = config.client_port_address.empty() || config.client_port_address == "0.0.0.0" ||
                   config.client_port_address == "::";
  if (self.client && config.client_port &&
      (*config.client_port != self.client->port || (!any && config.client_port_address != self.client->host))) {
    return config_failure(fmt::format(
        "{}: client address for this server (id = {}) in static config file is {} is different from client address "
        "found in dynamic file: {}",
        file, *id, host_port_text(any ? "0.0.0.0" : config.client_port_address, *config.client_port),
        self.client->text()));
  }
  if (self.observer != (config.peer_type == "observer")) {
    config.notices.push_back(
        fmt::format("Peer type from servers list ({}) doesn't match peerType ({}). Defaulting to servers list.",
                    self.observer ? "OBSERVER" : "PARTICIPANT", self.observer ? "PARTICIPANT" : "OBSERVER"));
  }
  if (!config.client_port && !config.secure_client_port && !self.client) {
    config.notices.push_back(file + ": clientPort is not set: this server accepts no client connections");
  }
  return {};
}

// A standalone server may also have its client port in its server.N line. Container images generate zoo.cfg that way.
ConfigResult<void> find_standalone_port(const zk::ConfigSource& source, zk::ZooConfig& config) {
  const auto& lines = config.quorum.servers;
  if (!config.client_port && lines.size() == 1 && lines.begin()->second.client) {
    const HostPort& client = *lines.begin()->second.client;
    config.client_port = client.port;
    if (client.host != "0.0.0.0") config.client_port_address = client.host;
  }
  if (!config.client_port && config.secure_client_port.value_or(0) == 0) {
    return config_failure(with_causes(source, source.file + ": clientPort is not set; add clientPort=2181"));
  }
  return {};
}

// Returns the reason why this machine cannot listen on the election address of server `id`, if there is one.
std::optional<std::string> election_address_mistake(const zk::ZooConfig& config, ServerId id) {
  const HostPort& election = config.quorum.servers.at(id).addresses.front().election;
  if (ip_addresses(election.host).empty()) {
    return election.host + " does not resolve; add it to /etc/hosts on each server, or write its IP address";
  }
  if (!config.quorum_listen_on_all_ips && !is_own_address(election.host)) {
    return fmt::format(
        "{}/myid makes this machine server.{}, which is another host; write the N of this machine's "
        "server.N line there, or correct the line",
        config.data_dir, id);
  }
  if (is_port_taken(election.host, election.port)) {
    return fmt::format(
        "the election port {} of server.{} is in use; if another server has the same myid, write this "
        "server's own number to {}/myid",
        election.port, id, config.data_dir);
  }
  return std::nullopt;
}

}  // namespace

std::string commented_directories(const std::string& file, std::string_view text) {
  std::string out;
  for (const Property& p : last_assignments(parse_properties(text).value_or(std::vector<Property>()))) {
    if ((p.key != "dataDir" && p.key != "dataLogDir") || !find_trailing_comment(p.value)) continue;
    if (storage::posix_fs().exists(std::string(trim(p.value)))) continue;
    append_separated(out, "\n",
                     fmt::format("{}:{}: {}={}: {}", file, p.line, p.key, p.value, kTrailingCommentInPathMessage));
  }
  return out;
}

std::expected<zk::ZooConfig, zk::ConfigError> load_zoo_config(const std::string& file,
                                                              const zk::SystemProperties& properties) {
  auto text = storage::posix_fs().read_file(file);
  if (!text) {
    return config_failure("Error processing " + file + ": " + read_error_text(text.error()) +
                          unreadable_file_advice(file));
  }
  zk::ConfigSource source;
  source.file = file;
  KZ_TRY(source.text, decoded_zoo_text(file, *text));
  source.jvm_flags = zk::to_jvm_flags(properties);
  KZ_TRY(zk::ZooConfig config, parse_static_file(source));
  if (!config.dynamic_config_file.empty()) {
    KZ_TRY(config, parse_with_dynamic_file(source, config.dynamic_config_file));
  }
  config.source_text = std::move(*text);
  KZ_RETURN_IF_ERROR(read_server_jaas(file, properties, config));
  KZ_RETURN_IF_ERROR(config.wants_quorum() ? check_ensemble_member(file, config)
                                           : find_standalone_port(source, config));
  return config;
}

std::vector<std::string> note_zoo_mistakes(const std::string& file, zk::ZooConfig& config) {
  std::vector<std::string> out = zk::config_mistakes(file, config.source_text);
  const std::string jaas = config.jaas_file.empty() ? "" : storage::posix_fs().read_file(config.jaas_file).value_or("");
  if (const std::string advice = zk::jaas_file_advice(jaas); !advice.empty())
    out.push_back(config.jaas_file + ": " + advice);
  if ((config.sasl_users || config.sasl_kerberos) && !config.auth_schemes.contains("sasl")) {
    out.push_back(file +
                  ": clients can log in with SASL, but no authProvider enables sasl ACLs, so a broker with "
                  "zookeeper.set.acl=true cannot start; add "
                  "authProvider.sasl=org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
  }
  const auto id = server::read_myid(storage::posix_fs(), config.data_dir);
  if (id && config.wants_quorum()) {
    const auto add = [&](const std::string& text) { out.push_back(file + ": " + text); };
    if (const auto valid = zk::check_client_port(config, *id); !valid) add(valid.error().text());
    if (const auto name = loopback_member_finding(config, *id, file)) add(name->message() + "; " + name->remedy());
    if (const auto mistake = election_address_mistake(config, *id)) add(*mistake);
  }
  config.notices.insert(config.notices.end(), out.begin(), out.end());

  // Appending a line to override a sample's value is common, so these are not returned as mistakes.
  auto lines = parse_properties(config.source_text).value_or(std::vector<Property>());
  std::erase_if(lines, [](const Property& p) { return p.key.starts_with("server."); });  // see config_mistakes()
  for (std::string& notice : overridden_lines(file, lines)) config.notices.push_back(std::move(notice));
  return out;
}

}  // namespace kz::cmd
