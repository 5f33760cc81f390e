// Roll: the changes of one role in a run, and the steps that both roles take in the same way.
#pragma once
#include <functional>
#include <map>
#include <string>

#include "cmd/deploy/operations/run_plan.h"

namespace kz::deploy {

// Used by run_plan(), on its thread.
class Roll {
 public:
  // Keeps `facts` up to date with each step. `has_restarted` is shared by the rolls of a run. The arguments must
  // outlive this object.
  Roll(Deployment& target, ClusterFacts& observed, const RunOptions& settings, Role servers, const Plan& plan,
       bool& has_restarted);

  Deployment& deployment;
  ClusterFacts& facts;
  const RunOptions& options;
  const Role role;

  // The hosts whose change is not finished yet, by what it requires, in the order of the spec.
  HostNames to_start() const;
  HostNames to_restart() const;
  const ServerChange& change(const std::string& host) const { return *pending_.at(host); }

  std::string name(const std::string& host) const { return server_text(deployment.spec(), {host, role}); }
  HostNames running() const;
  WaitOptions wait_options(bool interruptible, std::string remedy) const;

  // Runs the step of each host's change in parallel.
  Fallible<void> run_step(const HostNames& hosts, StepAction action);
  // Records that the changes are finished, and reports them as "VERB NAME, NAME in 1.2 s".
  void finish(const HostNames& hosts, const std::string& verb, int64_t started_ms);
  // Sleeps for RunOptions::pause_ms if this run has already restarted a server. Ctrl-C ends the pause.
  Fallible<void> pause();

  using AwaitRecovery = std::function<Fallible<void>()>;
  // Restarts a server and awaits its recovery. If that fails, this puts the server back and awaits that recovery.
  // Ignores Ctrl-C.
  Fallible<void> restart(const std::string& host, const AwaitRecovery& await_recovery);
  // Returns a server that has not recovered to its earlier release, running only if it was running before. A server
  // that the cluster needs stays as it is. Returns the whole failure.
  Failure put_back(const std::string& host, Failure cause, const AwaitRecovery& await_recovery = {});

  // Whether the process that `facts` has for the server has exited. Queries the host at most once per second.
  Fallible<bool> has_exited(const std::string& host);

 private:
  HostNames pending_hosts(const std::function<bool(ChangeKind)>& selects) const;
  Fallible<void> run_and_refresh(const std::map<std::string, BeginStep>& steps);
  bool changes_release(const std::string& host) const;

  std::map<std::string, const ServerChange*> pending_;
  std::map<std::string, std::string> earlier_release_;  // the id of `current` before the run; empty if there was none
  std::map<std::string, int64_t> checked_ms_;
  bool& has_restarted_;
};

}  // namespace kz::deploy
