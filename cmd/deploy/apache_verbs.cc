#include "cmd/deploy/apache_verbs.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "cmd/deploy/operations/adopt.h"
#include "cmd/deploy/operations/migrate.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/spec_settings.h"
#include "cmd/deploy/transport/connect.h"
#include "core/base/result.h"
#include "core/text/host_port.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

MigrationOptions migration_options(const VerbCall& call) {
  return {call.lock_owner(), call.selection(), call.run_options()};
}

// Returns [USER@]HOST of the first entry in a list of [USER@]HOST[:PORT].
std::string bootstrap_destination(const std::string& servers) {
  const std::string first = servers.substr(0, servers.find(','));
  const size_t host = first.rfind('@') + 1;
  const auto address = parse_host_port(first.substr(host));
  return address ? first.substr(0, host) + address->host : first;
}

Fallible<int> run_migration_check(const VerbCall& call, Deployment& deployment) {
  KZ_TRY(const cmd::Findings findings, find_migration_obstacles(deployment, migration_options(call)));
  const bool possible = std::ranges::count(findings, cmd::Level::kProblem, &cmd::Finding::level) == 0;
  if (call.format != cmd::Format::kClassic) {
    cmd::print_document(call.out, call.format, findings_json(findings));
  } else {
    call.frontend.print_findings(findings);
    if (possible)
      call.frontend.print(
          fmt::format("No problems found. To replace the servers, run `{}`.", call.command_line("migrate")));
  }
  return possible ? 0 : 1;
}

Fallible<void> save_finished_spec(const VerbCall& call, const ClusterSpec& spec, bool dry_run) {
  const std::string path = call.spec_path();
  // The brokers and ZooKeeper can be finished in two runs, and only the first copy has the operator's comments.
  std::string earlier = path + ".before-finish";
  for (int number = 2; storage::posix_fs().exists(earlier); ++number)
    earlier = fmt::format("{}.before-finish-{}", path, number);
  KZ_TRY(const ClusterSpec readable, parse_spec_of_file(path, spec_text(spec)));
  if (dry_run) return reject_only_problems(call.frontend, check_spec(readable));
  KZ_TRY(const std::string text, read_spec_text(path));
  KZ_RETURN_IF_ERROR(with_context(storage::posix_fs().write_private(earlier, text), "cannot write " + earlier));
  KZ_RETURN_IF_ERROR(write_spec_file(path, spec, true));
  call.frontend.print(
      fmt::format("{} now has the settings of Apache's files, which are no longer read. Its earlier text is in {}.",
                  path, earlier));
  return {};
}

}  // namespace

Fallible<int> run_adopt(const VerbCall& call) {
  AdoptOptions options{.name = call.options.get("name"),
                       .destinations = call.arguments,
                       .discover = call.options.has("bootstrap-server")};
  if (options.discover == !options.destinations.empty()) {
    return failure(
        "name either all hosts or --bootstrap-server",
        "for example `kz deploy adopt host1 host2 host3` or `kz deploy adopt --bootstrap-server host1:9092`");
  }
  if (options.discover) options.destinations = {bootstrap_destination(call.options.get("bootstrap-server"))};
  const std::string directory = storage::parent_directory(storage::absolute_path(call.spec_path()));
  options.local_dir = absolute_from(directory, options.name + "-cluster");

  KZ_TRY(const ClusterSpec spec, adopt(options, Transport{connect_agent, select_binary}, call.frontend));
  if (const auto readable = parse_spec(spec_text(spec)); !readable) {
    return failure("cluster.toml cannot describe this cluster:\n" + readable.error().what());
  }
  KZ_RETURN_IF_ERROR(write_spec_file(call.spec_path(), spec));
  call.frontend.print(
      fmt::format("Wrote {}: {} and {} of Apache. Nothing was changed on the hosts.\n"
                  "To see whether kz can replace them, run `{}`.",
                  call.spec_path(), count_text(std::ssize(hosts_with(spec, Role::kBroker)), "broker"),
                  count_text(std::ssize(hosts_with(spec, Role::kZooKeeper)), "ZooKeeper server"),
                  call.command_line("migrate --check")));
  return 0;
}

Fallible<int> run_migrate(const VerbCall& call) {
  const cmd::Parsed& options = call.options;
  if (options.has("output") && !options.has("check")) return failure("--output applies only with --check");
  for (const char* other : {"check", "host", "except", "role"}) {
    if (options.has("finish") && options.has(other))
      return failure(fmt::format("--finish cannot be combined with --{}", other));
  }
  KZ_TRY(ClusterSpec spec, call.load_valid_spec());
  const std::unique_ptr<Deployment> deployment = call.connect(std::move(spec));
  if (options.has("check")) return run_migration_check(call, *deployment);
  const SaveSpec save = [&call](const ClusterSpec& next, bool dry_run) {
    return save_finished_spec(call, next, dry_run);
  };
  KZ_RETURN_IF_ERROR(options.has("finish") ? finish_migration(*deployment, migration_options(call), check_setting, save)
                                           : migrate(*deployment, migration_options(call)));
  return 0;
}

Fallible<int> run_return_to_apache(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  KZ_RETURN_IF_ERROR(return_to_apache(*call.connect(std::move(spec)), migration_options(call)));
  return 0;
}

}  // namespace kz::deploy
