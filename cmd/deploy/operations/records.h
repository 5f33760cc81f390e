// Writes the records of the hosts (model/host_record.h). The hosts must be locked, and `facts` is kept up to date.
#pragma once
#include <functional>
#include <vector>

#include "cmd/deploy/operations/deployment.h"
#include "cmd/deploy/planning/plan.h"

namespace kz::deploy {

// Gives each connected host without a record the cluster's id. If neither a host nor a data directory has it, it
// first saves a new id in cluster.toml: an id that is already there may have been copied from the file of another
// cluster.
Fallible<void> claim_hosts(Deployment& deployment, ClusterFacts& facts);

// Writes the owner files that the installed servers and the plan's staged releases lack.
Fallible<void> claim_data_dirs(const Deployment& deployment, const ClusterFacts& facts, const Plan& plan);

// Edits the list of members on each of the hosts, without touching their data directories. Does not update `facts`.
Fallible<void> edit_members(const Deployment& deployment, const ClusterFacts& facts, const HostNames& hosts,
                            const std::function<void(HostNames&)>& edit);

// Records that the spec has been applied.
Fallible<void> record_apply(const Deployment& deployment, ClusterFacts& facts);

// Records, on the hosts of `remaining` that have a record, that the cluster is now that spec.
Fallible<void> record_removal(const Deployment& deployment, const ClusterSpec& remaining, const RemovedHost& removed,
                              ClusterFacts& facts);

}  // namespace kz::deploy
