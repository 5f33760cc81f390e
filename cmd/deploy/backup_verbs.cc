#include "cmd/deploy/backup_verbs.h"

#include <fmt/format.h>

#include <utility>

#include "cmd/deploy/backup/restore.h"
#include "cmd/deploy/backup/take_backup.h"
#include "cmd/deploy/change_verbs.h"
#include "cmd/deploy/spec_file.h"
#include "core/base/result.h"
#include "core/text/join.h"

namespace kz::deploy {

Fallible<int> run_backup(const VerbCall& call) {
  const std::string& path = call.arguments.front();
  KZ_RETURN_IF_ERROR(check_backup_path(path));
  KZ_TRY(const std::string text, read_spec_text(call.spec_path()));
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  KZ_TRY(const Backup backup, take_backup(*call.connect(spec), call.lock_owner(), call.run_options().stall_timeout_ms));
  KZ_RETURN_IF_ERROR(write_backup(path, backup, text));
  call.frontend.print(fmt::format("Wrote {}. It has the cluster's metadata{}, but no records and no committed offsets.",
                                  path, spec.secure ? ", the key of its CA and its credentials" : ""));
  return 0;
}

Fallible<int> run_restore(const VerbCall& call) {
  const std::string& path = call.arguments.front();
  KZ_TRY(ClusterSpec spec, call.load_valid_spec());
  KZ_TRY(const Backup backup, read_backup(path));
  KZ_TRY(auto snapshot,
         with_context(MetadataSnapshot::parse(backup.snapshot, backup.zxid, spec.zookeeper_chroot), path));
  if (!spec.cluster_id.empty() && spec.cluster_id != snapshot.cluster_id()) {
    return failure(fmt::format("{} is a backup of the cluster {}, but {} has cluster-id = \"{}\"", path,
                               snapshot.cluster_id(), call.spec_path(), spec.cluster_id),
                   "check that the backup and the file belong together");
  }
  spec.cluster_id = snapshot.cluster_id();

  // A snapshot of 0.4.0 has the dynamic settings that it made from the file of that time. They would override today's
  // file, even if it no longer has their keys.
  const std::string copy = path + "/cluster.toml";
  const Fallible<std::string> text = read_spec_text(copy);
  // Its relative directories do not refer to the backup, whose name may have characters that they must not have.
  const Fallible<ClusterSpec> earlier =
      text ? parse_spec(*text, {copy, "/cluster", "/home"}) : std::unexpected(text.error());
  if (!earlier) return failure(earlier.error().what(), "repair the backup's file, or copy the closest version there");
  for (const HostSpec& host : earlier->hosts) {
    if (host.broker) snapshot.drop_overrides(host.broker->id, host.broker->settings);
  }

  KZ_RETURN_IF_ERROR(restore_backup(*call.connect(std::move(spec)), backup, std::move(snapshot), call.lock_owner(),
                                    call.run_options()));
  Fallible<int> applied = run_apply(call);
  if (!applied) {
    append_separated(applied.error().remedy, "\n",
                     fmt::format("the backup is restored, and `{}` continues from here", call.command_line("apply")));
  }
  return applied;
}

}  // namespace kz::deploy
