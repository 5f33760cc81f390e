// kz metadata-quorum add-controller and remove-controller. Source of behaviour: MetadataQuorumCommand.java @ 4.4.0;
// KIP-853.
#pragma once
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/config/endpoint.h"

namespace kz::cmd {

// A controller as its own properties tell of it.
struct NewVoter {
  BrokerId id = -1;
  std::string directory;  // of the metadata
  std::vector<config::Endpoint> endpoints;
};
std::expected<NewVoter, ToolError> read_new_voter(const std::map<std::string, std::string>& properties);

// Steps as run_tool's.
std::expected<int, ToolError> add_controller(Tool& tool);
std::expected<int, ToolError> remove_controller(Tool& tool);

// Takes a controller off the list of those registered; the error is the answer's.
admin::AdminResult<void> unregister_controller(AdminSession& session, BrokerId id);

}  // namespace kz::cmd
