#include "cmd/kafka/cluster/quorum_voters.h"

#include "cmd/kafka_client/properties_file.h"
#include "cmd/tool/java_text.h"
#include "core/admin/cluster.h"
#include "core/admin/quorum.h"
#include "core/config/parse_endpoint.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

constexpr const char* kCheckConfigFile = " Is this a valid controller configuration file?";

std::unexpected<ToolError> voter_error(std::string message) {
  return std::unexpected(message_only_error(std::move(message)));
}

std::string value_of(const std::map<std::string, std::string>& properties, const char* key) {
  const auto found = properties.find(key);
  return found == properties.end() ? "" : found->second;
}

std::expected<kafka::Uuid, ToolError> directory_id(const std::string& directory) {
  const auto meta = read_properties_file(directory + "/meta.properties");
  if (!meta) return voter_error("Unable to read meta.properties from " + directory);
  const auto id = kafka::Uuid::parse(value_of(*meta, "directory.id"));
  if (!id) return voter_error("No directory id found in " + directory);
  return *id;
}

std::expected<std::string, ToolError> cluster_id(AdminSession& session) {
  KZ_TRY(const auto cluster, or_execution_exception(session.run(admin::describe_cluster)));
  return cluster.id;
}

}  // namespace

std::expected<NewVoter, ToolError> read_new_voter(const std::map<std::string, std::string>& properties) {
  NewVoter out;
  if (!properties.contains("node.id"))
    return voter_error(std::string("node.id not found in configuration file.") + kCheckConfigFile);
  const std::string id_text = value_of(properties, "node.id");
  const auto id = java_int(id_text);
  if (!id) return voter_error("node.id is not a number in configuration file: " + id_text);
  out.id = *id;
  if (out.id < 0) return voter_error(std::string("node.id was negative in configuration file.") + kCheckConfigFile);
  if (value_of(properties, "process.roles").find("controller") == std::string::npos) {
    return voter_error(std::string("process.roles did not contain 'controller' in configuration file.") +
                       kCheckConfigFile);
  }
  out.directory = value_of(properties, "metadata.log.dir");
  if (out.directory.empty()) {
    const std::string dirs = value_of(properties, "log.dirs");
    out.directory = trim(std::string_view(dirs).substr(0, dirs.find(',')));
  }
  if (out.directory.empty())
    return voter_error(std::string("Neither metadata.log.dir nor log.dirs were found.") + kCheckConfigFile);
  std::map<std::string, kafka::Endpoint> listeners;
  for (const char* key : {"listeners", "advertised.listeners"}) {
    for (const std::string& item : comma_list(value_of(properties, key))) {
      auto endpoint = config::parse_endpoint(item);
      if (!endpoint) return voter_error(endpoint.error().text());
      if (endpoint->host.empty()) endpoint->host = "localhost";
      listeners[endpoint->listener] = *endpoint;
    }
  }
  if (!properties.contains("controller.listener.names")) {
    return voter_error(std::string("controller.listener.names was not found.") + kCheckConfigFile);
  }
  for (const std::string& name : java_split(value_of(properties, "controller.listener.names"))) {
    const auto found = listeners.find(upper(trim(name)));
    if (found == listeners.end()) {
      return voter_error("Cannot find information about controller listener name: " + std::string(trim(name)));
    }
    out.endpoints.push_back(found->second);
  }
  return out;
}

std::expected<int, ToolError> add_controller(Tool& tool) {
  const std::string file = tool.options.get("command-config");
  const auto properties = read_properties_file(file);
  if (!properties) return voter_error("Properties file " + file + " cannot be read.");
  KZ_TRY(const auto voter, read_new_voter(*properties));
  KZ_TRY(const auto directory, directory_id(voter.directory));
  std::vector<std::string> endpoints;
  for (const auto& e : voter.endpoints) {
    endpoints.push_back(e.listener + "://" + host_port_text(e.host, e.port));
  }
  const bool dry_run = tool.options.has("dry-run");
  if (!dry_run) {
    KZ_TRY(const auto cluster, cluster_id(tool.session));
    KZ_RETURN_IF_ERROR(
        or_execution_exception(tool.session.run(admin::add_voter, {cluster, voter.id, directory, voter.endpoints})));
  }
  tool.out.line(std::string(dry_run ? "DRY RUN of adding" : "Added") + " controller " + std::to_string(voter.id) +
                " with directory id " + directory.to_string() + " and endpoints: " + join(endpoints, ", "));
  return 0;
}

std::expected<int, ToolError> remove_controller(Tool& tool) {
  const auto id = tool.options.number32("controller-id");
  if (id < 0) return voter_error("Invalid negative --controller-id: " + std::to_string(id));
  const std::string text = tool.options.get("controller-directory-id");
  const auto directory = kafka::Uuid::parse(text);
  if (!directory) {
    return voter_error("Failed to parse --controller-directory-id: " + text +
                       " is not a 22-character id; use the value of directory.id in meta.properties");
  }
  const std::string name = "KRaft controller " + std::to_string(id);
  const std::string what = name + " with directory id " + directory->to_string();
  const bool unregister = tool.options.has("unregister");
  if (tool.options.has("dry-run")) {
    tool.out.line("DRY RUN of removing " + what);
    if (unregister) tool.out.line("DRY RUN of unregistering " + name);
    return 0;
  }
  if (const auto status = tool.confirm("remove " + what + (unregister ? " and unregister it" : ""))) return *status;
  KZ_TRY(const auto cluster, cluster_id(tool.session));
  const auto removed = tool.session.run(admin::remove_voter, {cluster, id, *directory});
  const std::string unregister_advice =
      ". To unregister the controller from the cluster, run `kafka-cluster.sh "
      "unregister-controller --id " +
      std::to_string(id) + "`.";
  if (!removed) {
    if (!unregister) return std::unexpected(execution_exception(removed.error()));
    const std::string reason = removed.error().blank_message ? "" : removed.error().message;
    return voter_error("Failed to remove KRaft voter " + std::to_string(id) + ": " + reason + unregister_advice);
  }
  tool.out.line("Removed " + what);
  if (!unregister) return 0;
  if (const auto done = tool.session.run(admin::unregister_controller, id); !done) {
    return voter_error("Failed to unregister controller " + std::to_string(id) + ": " + done.error().message +
                       unregister_advice);
  }
  tool.out.line("Unregistered " + name);
  return 0;
}

}  // namespace kz::cmd
