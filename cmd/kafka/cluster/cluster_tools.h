// kz cluster and kz metadata-quorum: tools for the nodes of a cluster and for the KRaft controller quorum.
// Source: ClusterTool.java, MetadataQuorumCommand.java @ 3.9.1.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kClusterCommand;
extern const Command kMetadataQuorumCommand;

}  // namespace kz::cmd
