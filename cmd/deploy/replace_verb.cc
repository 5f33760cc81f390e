#include "cmd/deploy/replace_verb.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "cmd/deploy/change_verbs.h"
#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/certificates.h"
#include "cmd/deploy/operations/ensemble.h"
#include "cmd/deploy/operations/remove_host.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/change_checks.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_edits.h"
#include "cmd/deploy/spec_file.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

class HostReplacement {
 public:
  explicit HostReplacement(const VerbCall& call)
      : call_(call), old_(call.arguments.at(0)), new_(destination_host(call.arguments.at(1))) {}

  Fallible<void> run() {
    KZ_TRY(options_, removal_options(call_));
    options_.applies_file = true;
    KZ_TRY(ClusterSpec spec, call_.load_valid_spec());
    // Only the last phase of an earlier run can be left.
    if (host_named(spec, old_) == nullptr && host_named(spec, new_) != nullptr && was_removed(spec))
      return apply(spec, {});
    KZ_RETURN_IF_ERROR(prepare(spec));
    options_.run.confirmed = true;
    // The replicas move first, because no broker can restart while the partitions lack one.
    KZ_TRY(spec, call_.load_valid_spec());
    const bool moves_replicas = host_named(spec, old_)->broker.has_value();
    if (!zookeeper_added_) spec = without_zookeeper(std::move(spec));
    if ((moves_replicas && !zookeeper_added_) || (host_named(spec, new_)->broker && !broker_running_))
      KZ_RETURN_IF_ERROR(apply(spec, {.only_host = new_}));
    if (moves_replicas) KZ_RETURN_IF_ERROR(remove(spec, Role::kBroker));
    KZ_TRY(spec, call_.load_valid_spec());
    if (host_named(spec, old_) != nullptr) {
      // The brokers restart only once, when the ensemble has its final members.
      if (!zookeeper_joined_) KZ_RETURN_IF_ERROR(apply(spec, {}, {Role::kZooKeeper}));
      KZ_RETURN_IF_ERROR(remove(spec, Role::kZooKeeper));
      KZ_TRY(spec, call_.load_valid_spec());
    }
    return apply(spec, {});
  }

 private:
  ClusterSpec without_zookeeper(ClusterSpec spec) const {
    std::ranges::find(spec.hosts, new_, &HostSpec::name)->zookeeper.reset();
    return spec;
  }

  bool was_removed(const ClusterSpec& spec) const {
    const Fallible<ClusterFacts> facts = gather_facts(*call_.connect(spec));
    return facts && std::ranges::count(removed_hosts(*facts), old_, &RemovedHost::name) > 0;
  }

  // Once the old host has been left out, it stays out of all later phases.
  Fallible<std::unique_ptr<Deployment>> connect(const ClusterSpec& spec) {
    std::unique_ptr<Deployment> deployment = call_.connect(spec);
    if (host_named(spec, old_) == nullptr) return deployment;
    if (old_failure_) deployment->leave_out(old_, *old_failure_);
    KZ_RETURN_IF_ERROR(lock_for_removal(*deployment, old_, options_.lock_owner));
    if (deployment->unreachable().contains(old_)) old_failure_ = deployment->unreachable().at(old_);
    options_.run.accept_quorum_loss = old_failure_ && deployment->host(old_).zookeeper;
    return deployment;
  }

  Fallible<void> apply(const ClusterSpec& spec, ApplyOptions options,
                       std::vector<Role> roles = {Role::kZooKeeper, Role::kBroker}) {
    KZ_TRY(const auto deployment, connect(spec));
    options.lock_owner = options_.lock_owner;
    options.new_host = new_;
    options.run = options_.run;
    options.run.role_order = std::move(roles);
    KZ_RETURN_IF_ERROR(apply_cluster(*deployment, options));
    return {};
  }

  Fallible<void> remove(const ClusterSpec& spec, Role role) {
    options_.role = role;
    KZ_TRY(const auto deployment, connect(spec));
    KZ_RETURN_IF_ERROR(remove_host(*deployment, options_));
    return remove_host_from_file(call_.spec_path(), old_, role);
  }

  // Higher than all ids in use, and than those of hosts that were removed while they were down.
  static int32_t unused_id(const ClusterSpec& spec, const ClusterFacts& facts, Role role) {
    int64_t highest = 0;
    for (const HostSpec* host : hosts_with(spec, role)) highest = std::max<int64_t>(highest, server_id(*host, role));
    for (const RemovedHost& removed : removed_hosts(facts)) {
      highest =
          std::max<int64_t>(highest, (role == Role::kBroker ? removed.broker_id : removed.zookeeper_id).value_or(0));
    }
    return static_cast<int32_t>(std::min<int64_t>(highest + 1, INT32_MAX));
  }

  // The phases ask no questions, so the one question must cover the other edits of the file that they carry out.
  Fallible<void> show_other_changes(const Deployment& deployment, ClusterFacts facts) const {
    ClusterSpec before = deployment.spec();
    const HostFacts& added = facts.hosts.at(new_);
    if (added.returned || (!added.zookeeper.current && !added.broker.current)) {
      std::erase_if(before.hosts, [this](const HostSpec& host) { return host.name == new_; });
      facts.hosts.erase(new_);
      for (auto& entry : facts.hosts) std::erase(entry.second.members, new_);
    }
    Plan plan = wanted_plan(before, facts, false);
    for (ServerChange& change : plan.changes) {
      std::erase_if(change.differences, [](const Difference& difference) {
        return difference.key.starts_with("server.") || difference.key == "zookeeper.connect";
      });
    }
    std::erase_if(plan.changes, [this](const ServerChange& change) {
      return change.server.host == old_ || change.server.host == new_ ||
             (change.differences.empty() && change.kind == ChangeKind::kRestart);
    });
    if (plan.changes.empty()) return {};
    call_.frontend.print("These changes are made too:\n" + plan_text(plan));
    const auto level = [](bool accepted) { return accepted ? Level::kWarning : Level::kProblem; };
    KZ_RETURN_IF_ERROR(reject_problems(
        call_.frontend, older_file_findings(before, facts, plan, level(options_.run.accept_older_file))));
    return reject_problems(call_.frontend,
                           security_loss_findings(before, facts, plan, level(options_.run.accept_insecure)));
  }

  // Returns the text of cluster.toml with a table for the new host.
  Fallible<std::string> text_with_new_host(const ClusterSpec& spec, const ClusterFacts& facts) const {
    KZ_TRY(std::string text, read_spec_text(call_.spec_path()));
    if (host_named(spec, new_) != nullptr) return text;
    const HostSpec& model = *host_named(spec, old_);
    if (const auto key = key_with_own_address(model); key || is_local(model)) {
      return failure(fmt::format("{} cannot have the {} of {}", new_, key.value_or("ports"), old_),
                     fmt::format("add [hosts.{}] to the file, with ids of its own", new_));
    }
    return with_host_like(text, old_, call_.arguments.at(1), unused_id(spec, facts, Role::kBroker),
                          unused_id(spec, facts, Role::kZooKeeper));
  }

  Fallible<void> check_hosts_allow(Deployment& deployment, const ClusterFacts& facts) const {
    KZ_RETURN_IF_ERROR(require_other_hosts(deployment, old_));
    if (facts.hosts.contains(old_)) KZ_RETURN_IF_ERROR(check_keeps_authority(deployment, old_));
    const HostSpec& old_host = deployment.host(old_);
    for (const Role role : kRoles) {
      if (!old_host.has(role) || deployment.host(new_).has(role)) continue;
      return failure(fmt::format("{} has no {}-id, so it cannot replace {}", new_, role_name(role), old_),
                     "add the key to its table, or use `kz deploy remove`");
    }

    // The phases would find these problems only after the replicas have moved.
    const Targets targets = wanted_releases(deployment.spec(), facts);
    Findings findings = leaving_host_findings(deployment.spec(), facts, options_);
    check_zookeeper_addresses(deployment.spec(), facts, targets, old_, findings);
    return reject_only_problems(call_.frontend, findings);
  }

  // Checks, asks, and adds the new host to the file.
  Fallible<void> prepare(const ClusterSpec& listed) {
    KZ_RETURN_IF_ERROR(call_.require_host(listed, old_));
    if (old_ == new_) {
      return failure(old_ + " cannot replace itself",
                     "if the machine was installed again, run `kz deploy apply --new-disk " + old_ + "`");
    }
    KZ_TRY(ClusterFacts facts, gather_facts(*call_.connect(listed)));
    KZ_TRY(const std::string text, text_with_new_host(listed, facts));
    KZ_TRY(const ClusterSpec spec, parse_spec_of_file(call_.spec_path(), text));
    KZ_RETURN_IF_ERROR(reject_only_problems(call_.frontend, check_spec(spec)));
    KZ_TRY(const auto deployment, connect(spec));
    KZ_TRY(facts, gather_facts(*deployment));
    KZ_RETURN_IF_ERROR(select_binaries(*deployment, facts));
    KZ_RETURN_IF_ERROR(check_hosts_allow(*deployment, facts));
    const HostFacts& added = facts.hosts.at(new_);
    broker_running_ = added.broker.running();
    if (deployment->host(new_).zookeeper && !added.returned) {
      HostNames members = deployment->reachable(Role::kZooKeeper);
      std::erase(members, old_);
      const auto lists_new = [&](const std::string& name) {
        return server_membership(facts, name).servers.contains(deployment->host(new_).zookeeper->id);
      };
      zookeeper_added_ = added.zookeeper.current || std::ranges::any_of(members, lists_new);
      zookeeper_joined_ = std::ranges::all_of(members, lists_new);
    }
    KZ_RETURN_IF_ERROR(show_other_changes(*deployment, facts));

    if (added.returned) call_.frontend.print("The earlier servers of " + new_ + " are uninstalled; their data stays.");
    const HostSpec& old_host = deployment->host(old_);
    for (const Role role : {Role::kBroker, Role::kZooKeeper}) {
      if (!old_host.has(role)) continue;
      call_.frontend.print(
          fmt::format("{} takes the place of {}", server_text(spec, {new_, role}), server_text(spec, {old_, role})));
    }
    if (old_host.zookeeper) call_.frontend.print("All other servers restart, one at a time.");
    if (options_.run.accept_quorum_loss) {
      call_.frontend.print(
          "ZooKeeper may lack a quorum for a moment during each of its restarts. The brokers keep serving.");
    }
    KZ_RETURN_IF_ERROR(call_.frontend.confirm(fmt::format("Replace {} with {}?", old_, new_), ""));
    return host_named(listed, new_) != nullptr ? Fallible<void>() : replace_spec_text(call_.spec_path(), text);
  }

  const VerbCall& call_;
  const std::string old_, new_;
  RemoveOptions options_;
  std::optional<Failure> old_failure_;  // why the old host is left out
  // What an earlier run has done on the new host.
  bool broker_running_ = false;
  bool zookeeper_added_ = false;  // some server lists it as a member
  bool zookeeper_joined_ = false;
};

}  // namespace

Fallible<int> run_replace(const VerbCall& call) {
  KZ_RETURN_IF_ERROR(HostReplacement(call).run());
  call.frontend.completed(
      fmt::format("Replaced {} with {} in {}", call.arguments.at(0), call.arguments.at(1), call.spec_path()));
  return 0;
}

}  // namespace kz::deploy
