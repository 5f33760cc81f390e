// The add-controller and remove-controller subcommands of kz metadata-quorum.
// Source: MetadataQuorumCommand.java @ 4.4.0; KIP-853.
#pragma once
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "cmd/tool/tool.h"
#include "core/kafka/endpoint.h"

namespace kz::cmd {

// The settings of a controller that is to join the quorum.
struct NewVoter {
  BrokerId id = -1;
  std::string directory;  // the metadata log directory
  std::vector<kafka::Endpoint> endpoints;
};
// Extracts these settings from the controller's configuration file.
std::expected<NewVoter, ToolError> read_new_voter(const std::map<std::string, std::string>& properties);

// The Steps of the two subcommands.
std::expected<int, ToolError> add_controller(Tool& tool);
std::expected<int, ToolError> remove_controller(Tool& tool);

}  // namespace kz::cmd
