#include "cmd/deploy/change_verbs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/lifecycle.h"
#include "cmd/deploy/operations/remove_host.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/secure_verbs.h"
#include "cmd/deploy/spec_edits.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/byte_size.h"
#include "core/text/escape.h"

namespace kz::deploy {
namespace {

ApplyOptions apply_options(const VerbCall& call) { return {call.lock_owner(), call.run_options()}; }

// Accepts the same rates as `kz decommission`. Returns bytes per second, or 0 for no limit.
Fallible<int64_t> parse_drain_throttle(const std::string& rate) {
  if (rate == "none") return int64_t{0};
  if (const auto bytes = parse_byte_rate(rate)) return *bytes;
  return failure(fmt::format("invalid --throttle '{}'", rate),
                 "give the bytes per second, such as 500kB, 50MB or 1GiB, or none");
}

void print_apply_result(const VerbCall& call, const ClusterSpec& spec, const ApplyResult& result) {
  const std::string servers = bootstrap_servers(spec);
  const std::string options = shell_quote_for_display(servers) + client_file_option(call, spec);
  if (!result.empty_brokers.empty()) {
    const bool several = result.empty_brokers.size() > 1;
    call.frontend.print(
        fmt::format("{} {} no partitions yet. To spread them over all brokers, run:\n  kz rebalance -b {}",
                    several ? "Brokers" : "Broker",
                    fmt::format("{} {}", fmt::join(result.empty_brokers, ", "), several ? "have" : "has"), options));
  } else if (result.installed || (spec.cluster_id.empty() && !servers.empty())) {
    call.frontend.print(
        fmt::format("The cluster {0} is running. Clients connect with\n  bootstrap.servers={1}\n"
                    "To see its state, run:\n  kz status -b {2}",
                    spec.name, servers, options));
  } else {
    call.frontend.print(result.changed ? fmt::format("The cluster {} matches {}.", spec.name, call.spec_path())
                                       : "No changes.");
  }
}

Fallible<int> run_on_selection(const VerbCall& call, decltype(start_servers)& operation) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  KZ_RETURN_IF_ERROR(
      operation(*call.connect(std::move(spec)), call.lock_owner(), call.selection(), call.run_options()));
  return 0;
}

}  // namespace

Fallible<int> run_apply(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_valid_spec());
  const std::unique_ptr<Deployment> deployment = call.connect(spec);
  KZ_TRY(const ApplyResult result, apply_cluster(*deployment, apply_options(call)));
  if (spec.cluster_id.empty() && !result.cluster_id.empty()) {
    // The cluster works without the id in the file, which may be read-only.
    if (const Fallible<void> recorded = record_top_level_key(call.spec_path(), "cluster-id", result.cluster_id);
        !recorded) {
      call.frontend.print_findings({error_finding(Level::kWarning, "record_failed", "", recorded.error())});
    }
  }
  Fallible<void> all = deployment->require_all_hosts();
  if (all) print_apply_result(call, spec, result);
  KZ_RETURN_IF_ERROR(provide_client_access(call, *deployment));
  if (all) return 0;
  return failure(all.error().what() + "\nthe other hosts match the file",
                 fmt::format("run `{}` again when the host is back, or `{}`", call.command_line("apply"),
                             call.command_line("replace " + deployment->unreachable().begin()->first + " NEW-HOST")));
}

Fallible<int> run_rollback(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  KZ_TRY(const bool changed, roll_back_cluster(*call.connect(std::move(spec)), apply_options(call)));
  call.frontend.print(
      changed ? fmt::format("Rolled back. If the change is in {}, undo it there too, or the next `apply` repeats it.",
                            call.spec_path())
              : "Nothing to roll back.");
  return 0;
}

Fallible<int> run_start(const VerbCall& call) { return run_on_selection(call, start_servers); }

Fallible<int> run_stop(const VerbCall& call) { return run_on_selection(call, stop_servers); }

Fallible<int> run_restart(const VerbCall& call) { return run_on_selection(call, restart_servers); }

Fallible<RemoveOptions> removal_options(const VerbCall& call) {
  RemoveOptions options{.lock_owner = call.lock_owner(),
                        .host = call.arguments.front(),
                        .role = call.selection().role,
                        .disk_percent_max = call.options.number32("max-disk-usage"),
                        .run = call.run_options()};
  if (options.disk_percent_max < 1 || options.disk_percent_max > 100) {
    return failure(fmt::format("invalid --max-disk-usage {}", options.disk_percent_max), "use 1 to 100 percent");
  }
  if (call.options.has("throttle")) {
    KZ_TRY(options.throttle, parse_drain_throttle(call.options.get("throttle")));
  }
  return options;
}

Fallible<int> run_remove(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  KZ_TRY(const RemoveOptions options, removal_options(call));
  KZ_RETURN_IF_ERROR(call.require_host(spec, options.host));
  // A file that cannot be edited should fail now, and not after the replicas have moved.
  KZ_RETURN_IF_ERROR(without_host(read_text(call.spec_path()).value_or(""), options.host, options.role));
  const std::unique_ptr<Deployment> deployment = call.connect(spec);
  KZ_RETURN_IF_ERROR(remove_host(*deployment, options));
  KZ_RETURN_IF_ERROR(remove_host_from_file(call.spec_path(), options.host, options.role));
  const std::string removed = options.role ? server_text(spec, {options.host, *options.role}) : options.host;
  call.frontend.completed(fmt::format("Removed {} from {}", removed, call.spec_path()));
  return 0;
}

Fallible<int> run_destroy(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  const bool delete_data = call.options.has("data");
  KZ_RETURN_IF_ERROR(destroy_cluster(*call.connect(spec), call.lock_owner(), delete_data, call.run_options(),
                                     call.selection().except));
  // The next `apply` creates another cluster.
  for (const char* key : {"cluster-id", "ca-sha256", "deploy-id"}) {
    if (delete_data) KZ_RETURN_IF_ERROR(record_top_level_key(call.spec_path(), key, ""));
  }
  return 0;
}

}  // namespace kz::deploy
