#include "cmd/deploy/file_verbs.h"

#include <fmt/format.h>

#include <filesystem>
#include <iterator>

#include "cmd/deploy/planning/initial_spec.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

constexpr int64_t kLocalHostsMax = 99;

std::string normal_absolute_path(const std::string& path) {
  return std::filesystem::path(storage::absolute_path(path)).lexically_normal().string();
}

}  // namespace

Fallible<int> run_init(const VerbCall& call) {
  const cmd::Parsed& options = call.options;
  InitOptions init{.name = options.get("name"),
                   .hosts = call.arguments,
                   .secure = options.has("secure"),
                   .port_offset = options.number32("port-offset")};
  if (options.has("local") == !init.hosts.empty()) {
    return failure("name either the hosts or --local",
                   "for example `kz deploy init host1 host2 host3` or `kz deploy init --local 3`");
  }
  if (options.has("local")) {
    const int64_t count = options.number("local");
    if (count < 1 || count > kLocalHostsMax)
      return failure(fmt::format("--local {} is not between 1 and {}", count, kLocalHostsMax));
    init.hosts.assign(static_cast<size_t>(count), "localhost");
  }
  const std::string beside_file = storage::parent_directory(call.spec_path()) + "/" + init.name + "-cluster";
  init.local_dir = normal_absolute_path(options.maybe("data-dir").value_or(beside_file));
  KZ_TRY(const ClusterSpec spec, initial_spec(init));
  for (const char* option : {"data-dir", "port-offset"}) {
    if (!options.has(option) || is_local(spec.hosts.front())) continue;
    return failure(fmt::format("--{} applies only to a cluster on this machine", option),
                   "set the directories and ports of other hosts in the file");
  }
  KZ_RETURN_IF_ERROR(write_spec_file(call.spec_path(), spec));
  call.frontend.print(fmt::format("Wrote {}: {} and {}.\nReview it, then run `{}`.", call.spec_path(),
                                  count_text(std::ssize(hosts_with(spec, Role::kBroker)), "broker"),
                                  count_text(std::ssize(hosts_with(spec, Role::kZooKeeper)), "ZooKeeper server"),
                                  call.command_line("apply")));
  return 0;
}

Fallible<int> run_render(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_valid_spec());
  const auto files = rendered_files(spec);
  for (const auto& [relative, contents] : files) {
    const std::string path = call.arguments.front() + "/" + relative;
    KZ_RETURN_IF_ERROR(make_directory(normal_absolute_path(storage::parent_directory(path))));
    // The configuration may contain passwords.
    const bool is_config =
        relative.ends_with(config_file_name(Role::kBroker)) || relative.ends_with(config_file_name(Role::kZooKeeper));
    KZ_RETURN_IF_ERROR(write_text(path, contents, {.permissions = is_config ? mode_t{0600} : mode_t{0644}}));
    call.frontend.print(path);
  }
  const auto is_undecided = [](const HostSpec& host) {
    return !host.all_interfaces.has_value() && !is_loopback(host.address);
  };
  if (std::ranges::any_of(spec.hosts, is_undecided)) {
    call.frontend.print_findings({Finding::note("rendered_for_all_interfaces", "")});
  }
  if (spec.secure) {
    call.frontend.print_findings({Finding::warning("rendered_without_certificates", "")});
  }
  return 0;
}

}  // namespace kz::deploy
