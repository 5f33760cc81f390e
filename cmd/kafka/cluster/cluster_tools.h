// Tools for a cluster as a whole: kz cluster, kz metadata-quorum. Source of behaviour: ClusterTool.scala,
// MetadataQuorumCommand.java @ 3.4.0.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

extern const Command kClusterCommand;
extern const Command kMetadataQuorumCommand;

}  // namespace kz::cmd
