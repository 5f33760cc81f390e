// The destination of `kz copy`: its cluster and its topics. All functions block.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cmd/tool/tool.h"
#include "core/admin/browse/cursor.h"
#include "core/admin/configs.h"
#include "core/admin/topics.h"

namespace kz::cmd {

// One end of a copy.
struct CopiedTopic {
  std::string cluster_id{}, name{};
  size_t brokers = 0;
  client::TopicInfo info{};
  std::vector<admin::ConfigEntry> config{};

  std::string setting(std::string_view key) const;
};

struct DestinationCluster {
  CommandWords target;  // selects it in a suggested command
  std::unique_ptr<AdminSession> session{};
  ClientConfig producer{ClientKind::kProducer};
};

// Replaces a timeout with its cause, such as a listener that requires a login.
ToolError with_peer_problem(AdminSession& session, ToolError error);

// Replaces the process's default client properties, so that the source's credentials do not reach another cluster.
std::expected<DestinationCluster, ToolError> open_destination(const Parsed& options);

std::expected<CopiedTopic, ToolError> describe_copied_topic(AdminSession& session, const std::string& name);
// The topic that is created for a copy of `source`.
admin::NewTopic topic_like(const CopiedTopic& source, const std::string& name, size_t brokers);
// Creates the topic and that of the progress if they are missing. Fails if the topic does not suit the copy.
std::expected<CopiedTopic, ToolError> prepare_destination(AdminSession& session, const Parsed& options,
                                                          const CopiedTopic& source, const std::string& name);

// `end` is offset_spec::kEarliest or kLatest.
admin::AdminResult<admin::OffsetsByPartition> log_ends_of(AdminSession& session, const CopiedTopic& topic, int64_t end);

std::string destination_permissions_hint();
// Says in the message that the error is the destination's.
ToolError at_destination(ToolError error);

}  // namespace kz::cmd
