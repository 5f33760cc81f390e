// Replaces the servers of an adopted cluster with kz, and brings Apache's back. Both are rolling restarts on the same
// data, and both continue where an interrupted run has stopped.
#pragma once
#include <functional>
#include <string>

#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/run_plan.h"
#include "cmd/deploy/planning/apache_release.h"

namespace kz::deploy {

struct MigrationOptions {
  std::string lock_owner{};
  ServerFilter selection{};
  RunOptions run{};
};

// Returns what kz cannot honor as problems, and what is lost as warnings. Changes nothing.
Fallible<cmd::Findings> find_migration_obstacles(Deployment& deployment, const MigrationOptions& options);

// Fails if find_migration_obstacles() reports a problem, other than a running broker that does not respond. Otherwise
// replaces the brokers, and then the ZooKeeper servers after copying their data. A broker that cannot store and return
// a record is put back. After the cluster's first broker, it asks whether to go on.
Fallible<void> migrate(Deployment& deployment, const MigrationOptions& options);

// Raises inter.broker.protocol.version to the highest that kz supports, and moves the settings to the spec; see
// finished_migration(). Apache's servers cannot return afterwards. `save` gets the new spec before any change with
// `dry_run` set, and again at the end.
using SaveSpec = std::function<Fallible<void>(const ClusterSpec& spec, bool dry_run)>;
Fallible<void> finish_migration(Deployment& deployment, const MigrationOptions& options, SettingCheck is_valid,
                                const SaveSpec& save);

// Brings Apache's servers back, whatever has changed since the migration.
Fallible<void> return_to_apache(Deployment& deployment, const MigrationOptions& options);

}  // namespace kz::deploy
