#include "cmd/deploy/agent/dispatch.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cctype>
#include <exception>
#include <filesystem>
#include <utility>

#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/channel.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

Fallible<boost::json::value> call_handler(const Handlers& handlers, AgentSession& session, std::string_view line) {
  const std::optional<boost::json::value> message = parse_message(line);
  const boost::json::object* fields = message ? message->if_object() : nullptr;
  if (fields == nullptr || !fields->contains("body") || !fields->contains("op") || !fields->at("op").is_string()) {
    return failure("a request to the agent must be a JSON object with \"op\" and \"body\"");
  }
  const std::string name(fields->at("op").get_string());
  const Handlers::Entry* entry = handlers.find(name);
  if (entry == nullptr) {
    return failure(fmt::format("the agent (kz " KZ_VERSION ") does not know the request '{}'", name),
                   "use binaries of the same version of kz for all processors");
  }
  if (session.host.name.empty() && name != OpenSession::kName) {
    return failure(fmt::format("the request '{}' must follow '{}'", name, OpenSession::kName));
  }
  if (entry->access == Access::kChange && !session.locked) {
    return failure(fmt::format("the request '{}' needs the host's lock", name));
  }
  try {
    return entry->function(session, fields->at("body"));
  } catch (const std::exception& error) {
    return failure(fmt::format("the request '{}' failed: {}", name, error.what()));
  }
}

// The agent creates and deletes files below these directories, often as root.
Fallible<void> check_managed_directory(const std::string& path) {
  const std::filesystem::path normal = std::filesystem::path(path).lexically_normal();
  if (normal.is_absolute() && normal.has_relative_path() && !path.contains('\0')) return {};
  return failure(fmt::format("the directory '{}' must be an absolute path other than /", path));
}

}  // namespace

std::string dispatch_request(const Handlers& handlers, AgentSession& session, std::string_view line) {
  Fallible<boost::json::value> result = call_handler(handlers, session, line);
  boost::json::object response;
  if (result) {
    response["body"] = std::move(*result);
  } else {
    response["failure"] = boost::json::value_from(result.error());
  }
  return boost::json::serialize(response);
}

Fallible<Done> open_session(AgentSession& session, const OpenSession& request) {
  const HostSpec* host = host_named(request.cluster, request.host);
  if (host == nullptr) return failure(fmt::format("the cluster has no host '{}'", request.host));
  for (const std::string* name : {&request.cluster.name, &host->name}) {
    if (!is_plain_name(*name)) return failure(fmt::format("the name '{}' cannot be part of a file name", *name));
  }
  KZ_RETURN_IF_ERROR(check_managed_directory(host->install_dir));
  for (const Role role : kRoles) {
    if (!host->has(role)) continue;
    for (const std::string& directory : data_dirs(*host, role)) KZ_RETURN_IF_ERROR(check_managed_directory(directory));
  }
  if (session.locked && host->install_dir != session.host.install_dir) {
    return failure("the install directory cannot change while the host is locked");
  }
  session.cluster = request.cluster;
  session.host = *host;
  return Done{};
}

bool is_plain_name(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-:").contains(c);
  };
  return !text.empty() && text != "." && text != ".." && std::ranges::all_of(text, is_plain);
}

}  // namespace kz::deploy
