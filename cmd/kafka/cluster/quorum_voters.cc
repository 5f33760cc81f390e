#include "cmd/kafka/cluster/quorum_voters.h"

#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/properties_file.h"
#include "core/admin/cluster.h"
#include "core/kafka/kraft/raft_voters.h"
#include "core/kafka/kraft/unregister_controller.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

constexpr const char* kValid = " Is this a valid controller configuration file?";

std::unexpected<ToolError> refuse(std::string message) { return std::unexpected(ToolError("", std::move(message))); }

std::string value_of(const std::map<std::string, std::string>& properties, const char* key) {
  const auto found = properties.find(key);
  return found == properties.end() ? "" : found->second;
}

// "CONTROLLER://host:9093,..." by name.
void read_listeners(const std::string& text, std::map<std::string, config::Endpoint>& out) {
  for (const std::string& item : java_split(text)) {
    const std::string_view listener = trim(item);
    const size_t scheme = listener.find("://"), colon = listener.rfind(':');
    if (scheme == std::string_view::npos || colon <= scheme + 2) continue;
    config::Endpoint e{std::string(listener.substr(0, scheme)), "", "", 0};
    std::string_view host = listener.substr(scheme + 3, colon - scheme - 3);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    e.host = host.empty() ? "localhost" : host;
    e.port = java_int(std::string(listener.substr(colon + 1))).value_or(0);
    out[lower(e.listener)] = std::move(e);
  }
}

std::expected<kafka::Uuid, ToolError> directory_id(const std::string& directory) {
  const auto meta = read_properties_file(directory + "/meta.properties");
  if (!meta) return refuse("Unable to read meta.properties from " + directory);
  const auto id = kafka::Uuid::parse(value_of(*meta, "directory.id"));
  if (!id) return refuse("No directory id found in " + directory);
  return *id;
}

std::expected<std::string, ToolError> cluster_id(AdminSession& session) {
  const auto cluster = session.run(admin::describe_cluster);
  if (!cluster) return std::unexpected(execution_exception(cluster.error()));
  return cluster->id;
}

template <class Response>
Done done_with(const admin::AdminResult<admin::TypedResponse<Response>>& answer) {
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code == ErrorCode::kNone) return {};
  return std::unexpected(
      execution_exception(admin::AdminError::of(answer->body.error_code, answer->body.error_message)));
}

}  // namespace

std::expected<NewVoter, ToolError> read_new_voter(const std::map<std::string, std::string>& properties) {
  NewVoter out;
  if (!properties.contains("node.id")) return refuse(std::string("node.id not found in configuration file.") + kValid);
  out.id = java_int(value_of(properties, "node.id")).value_or(-1);
  if (out.id < 0) return refuse(std::string("node.id was negative in configuration file.") + kValid);
  if (value_of(properties, "process.roles").find("controller") == std::string::npos) {
    return refuse(std::string("process.roles did not contain 'controller' in configuration file.") + kValid);
  }
  out.directory = value_of(properties, "metadata.log.dir");
  if (out.directory.empty()) {
    const std::string dirs = value_of(properties, "log.dirs");
    out.directory = trim(std::string_view(dirs).substr(0, dirs.find(',')));
  }
  if (out.directory.empty()) return refuse(std::string("Neither metadata.log.dir nor log.dirs were found.") + kValid);
  std::map<std::string, config::Endpoint> listeners;
  read_listeners(value_of(properties, "listeners"), listeners);
  read_listeners(value_of(properties, "advertised.listeners"), listeners);
  if (!properties.contains("controller.listener.names")) {
    return refuse(std::string("controller.listener.names was not found.") + kValid);
  }
  for (const std::string& name : java_split(value_of(properties, "controller.listener.names"))) {
    const auto found = listeners.find(lower(trim(name)));
    if (found == listeners.end()) {
      return refuse("Cannot find information about controller listener name: " + std::string(trim(name)));
    }
    out.endpoints.push_back(found->second);
  }
  return out;
}

std::expected<int, ToolError> add_controller(Tool& tool) {
  const std::string file = tool.options.get("command-config");
  const auto properties = read_properties_file(file);
  if (!properties) return refuse("Properties file " + file + " cannot be read.");
  const auto voter = read_new_voter(*properties);
  if (!voter) return std::unexpected(voter.error());
  const auto directory = directory_id(voter->directory);
  if (!directory) return std::unexpected(directory.error());
  std::vector<std::string> endpoints;
  for (const auto& e : voter->endpoints) {
    const std::string host = e.host.find(':') == std::string::npos ? e.host : "[" + e.host + "]";
    endpoints.push_back(e.listener + "://" + host + ":" + std::to_string(e.port));
  }
  const bool dry_run = tool.options.has("dry-run");
  if (!dry_run) {
    const auto cluster = cluster_id(tool.session);
    if (!cluster) return std::unexpected(cluster.error());
    using Request = kafka::AddRaftVoterRequest;
    const auto answer =
        tool.session.ask<Request, kafka::AddRaftVoterResponse>("addRaftVoter", admin::Route::any(), 0, [&](int16_t) {
          Request request{.cluster_id = *cluster, .voter_id = voter->id, .voter_directory_id = *directory};
          for (const auto& e : voter->endpoints) {
            request.listeners.push_back({e.listener, e.host, static_cast<int16_t>(e.port)});
          }
          return request;
        });
    if (const Done done = done_with(answer); !done) return std::unexpected(done.error());
  }
  tool.out.line(std::string(dry_run ? "DRY RUN of adding" : "Added") + " controller " + std::to_string(voter->id) +
                " with directory id " + directory->to_string() + " and endpoints: " + joined(endpoints, ", "));
  return 0;
}

std::expected<int, ToolError> remove_controller(Tool& tool) {
  const auto id = static_cast<BrokerId>(tool.options.number("controller-id"));
  if (id < 0) return refuse("Invalid negative --controller-id: " + std::to_string(id));
  const std::string text = tool.options.get("controller-directory-id");
  const auto directory = kafka::Uuid::parse(text);
  if (!directory) {
    return refuse("Failed to parse --controller-directory-id: " + text +
                  " is not one of 22 characters, as meta.properties has it in directory.id");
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
  const auto cluster = cluster_id(tool.session);
  if (!cluster) return std::unexpected(cluster.error());
  using Request = kafka::RemoveRaftVoterRequest;
  const auto answer = tool.session.ask<Request, kafka::RemoveRaftVoterResponse>(
      "removeRaftVoter", admin::Route::any(), 0,
      [&](int16_t) { return Request{.cluster_id = *cluster, .voter_id = id, .voter_directory_id = *directory}; });
  const std::string how_later =
      ". To unregister the controller from the cluster, run `kafka-cluster.sh "
      "unregister-controller --id " +
      std::to_string(id) + "`.";
  if (const Done done = done_with(answer); !done) {
    if (!unregister) return std::unexpected(done.error());
    const std::string why =
        answer ? answer->body.error_message.value_or(std::string(kafka::error_message(answer->body.error_code)))
               : answer.error().message;
    return refuse("Failed to remove KRaft voter " + std::to_string(id) + ": " + why + how_later);
  }
  tool.out.line("Removed " + what);
  if (!unregister) return 0;
  if (const auto done = unregister_controller(tool.session, id); !done) {
    return refuse("Failed to unregister controller " + std::to_string(id) + ": " + done.error().message + how_later);
  }
  tool.out.line("Unregistered " + name);
  return 0;
}

admin::AdminResult<void> unregister_controller(AdminSession& session, BrokerId id) {
  const auto answer = session.ask<kafka::UnregisterControllerRequest, kafka::UnregisterControllerResponse>(
      "unregisterController", admin::Route::any(), 0, [&](int16_t) { return kafka::UnregisterControllerRequest{id}; });
  if (!answer) return std::unexpected(answer.error());
  if (answer->body.error_code == ErrorCode::kNone) return {};
  return std::unexpected(admin::AdminError::of(answer->body.error_code, answer->body.error_message));
}

}  // namespace kz::cmd
