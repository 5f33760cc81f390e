#include "cmd/deploy/verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <functional>
#include <iterator>
#include <utility>

#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/system/account.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

HostNames host_option(const cmd::Parsed& options, const char* name) {
  HostNames hosts;
  for (const std::string& value : options.all(name)) std::ranges::move(comma_list(value), std::back_inserter(hosts));
  return hosts;
}

}  // namespace

Fallible<void> VerbCall::require_host(const ClusterSpec& spec, const std::string& name) const {
  if (host_named(spec, name) != nullptr) return {};
  HostNames names;
  for (const HostSpec& host : spec.hosts) names.push_back(host.name);
  return failure(fmt::format("{} has no host {}", spec_path(), name),
                 fmt::format("its hosts are {}", fmt::join(names, ", ")));
}

Fallible<ClusterSpec> VerbCall::load_spec() const {
  KZ_TRY(ClusterSpec spec, read_spec_file(spec_path()));
  const ServerFilter selected = selection();
  // An unset variable in `--host "$HOST"` must not select all hosts.
  if (options.has("host") && selected.hosts.empty()) return failure("--host names no host");
  for (const std::string& name : selected.hosts) KZ_RETURN_IF_ERROR(require_host(spec, name));
  for (const std::string& name : selected.except) KZ_RETURN_IF_ERROR(require_host(spec, name));
  for (const std::string& name : host_option(options, "new-disk")) KZ_RETURN_IF_ERROR(require_host(spec, name));
  if (!spec.hosts.empty() && selected.servers(spec).empty()) return failure("the options select no server");
  return spec;
}

Fallible<ClusterSpec> VerbCall::load_valid_spec() const {
  KZ_TRY(ClusterSpec spec, load_spec());
  KZ_RETURN_IF_ERROR(reject_only_problems(frontend, check_spec(spec)));
  return spec;
}

std::unique_ptr<Deployment> VerbCall::connect(ClusterSpec spec) const {
  Transport functions = transport;
  functions.save = std::bind_front(record_top_level_key, spec_path());
  auto deployment = std::make_unique<Deployment>(std::move(spec), std::move(functions), frontend);
  deployment->new_disks = host_option(options, "new-disk");
  return deployment;
}

std::string VerbCall::command_line(const std::string& other_verb) const {
  return "kz deploy " + other_verb + (options.has("file") ? " -f " + shell_quote_for_display(spec_path()) : "");
}

std::string VerbCall::lock_owner() const {
  std::array<char, 256> machine{};
  (void)::gethostname(machine.data(), machine.size() - 1);
  const Fallible<Account> account = find_account("");
  return fmt::format("{}@{}: kz deploy {}", account ? account->name : std::to_string(::getuid()), machine.data(), verb);
}

RunOptions VerbCall::run_options() const {
  return {.accept_outage = options.has("accept-outage"),
          .kill = options.has("kill"),
          .pause_ms = options.number("pause") * 1000,
          .stall_timeout_ms = options.number("timeout") * 1000,
          .accept_older_file = options.has("accept-older-file"),
          .accept_insecure = options.has("accept-insecure"),
          .overwrite_edits = options.has("overwrite-edits"),
          .restored = verb == "restore"};
}

ServerFilter VerbCall::selection() const {
  ServerFilter selected{.hosts = host_option(options, "host"), .except = host_option(options, "except")};
  for (const Role role : kRoles) {
    if (options.maybe("role") == role_name(role)) selected.role = role;
  }
  return selected;
}

}  // namespace kz::deploy
