// kz broker-api-versions: which requests in which versions each broker takes. Source of behaviour:
// BrokerApiVersionsCommand.scala, NodeApiVersions.java @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool.h"
#include "core/kafka/message/api_versions.h"

namespace kz::cmd {

extern const Command kBrokerApiVersionsCommand;

// Whose client prints: what it knows of requests, and calls a node.
enum class ClientRelease : uint8_t { k34, k44 };

// A request as a client knows it.
struct KnownApi {
  int16_t key = 0;
  const char* name = "";
  int16_t max_version = 0;
  bool kraft = false;  // only told of where it is supported
};

// "(\n\tProduce(0): 0 to 9 [usable: 9],...\n)".
std::string api_versions_text(const std::vector<kafka::ApiVersionsResponse::ApiVersion>& apis,
                              ClientRelease release = ClientRelease::k34);

// The steps of this tool, and of 4.4's `kafka-cluster.sh api-versions`.
std::expected<int, ToolError> show_api_versions(Tool& tool, ClientRelease release);

}  // namespace kz::cmd
