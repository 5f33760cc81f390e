// Derives findings from ZooFileFacts, without I/O. See zoo_file.h.
#include "cmd/checks/cluster_checks.h"
#include "cmd/doctor/zoo_file.h"
#include "core/base/failure.h"
#include "core/zk/config/mistakes.h"

namespace kz::cmd {
namespace {

void check_data_dirs(const ZooFileFacts& facts, Findings& out) {
  for (const DirectoryFacts& dir : facts.dirs) check_directory(dir, facts.file, "dataDir", out);
  if (facts.config.autopurge_purge_interval_h == 0) {
    out.push_back(Finding::note("autopurge_off", facts.file));
  }
}

std::set<ServerId> reachable_voters(const ZooFileFacts& facts) {
  std::set<ServerId> out;
  if (facts.id) out.insert(*facts.id);
  for (const auto& [id, address] : facts.others) {
    if (address.reached() && facts.config.quorum.is_voter(id)) out.insert(id);
  }
  return out;
}

void check_members(const ZooFileFacts& facts, Findings& out) {
  const auto& quorum = facts.config.quorum;
  if (facts.id && !facts.own_address_is_local) {
    out.push_back(Finding::problem("myid_of_other_host", facts.file, {{"id", *facts.id}}));
  }
  if (const auto valid = facts.id ? zk::check_client_port(facts.config, *facts.id) : Fallible<void>(); !valid)
    out.push_back(error_finding(Level::kProblem, "client_port_invalid", facts.file, valid.error()));
  if (facts.loopback_name) out.push_back(*facts.loopback_name);
  const std::set<ServerId> reachable = reachable_voters(facts);
  const bool has_quorum = facts.offline || quorum.is_quorum(reachable);
  for (const auto& [id, address] : facts.others) {
    if (address.reached()) continue;
    Finding finding = unreachable_finding(address, "that server");
    finding.where = "server." + std::to_string(id) + " " + finding.where;
    if (has_quorum) finding.level = Level::kWarning;
    out.push_back(std::move(finding));
  }
  if (!has_quorum) {
    out.push_back(Finding::problem("voters_unreachable", facts.file,
                                   {{"reachable", reachable.size()}, {"voters", quorum.voters().size()}}));
  }
  check_ensemble_size(quorum.voters().size(), facts.file, out);
}

}  // namespace

Findings zoo_file_findings(const ZooFileFacts& facts) {
  Findings out;
  for (const std::string& notice : facts.config.notices)
    out.push_back(error_finding(Level::kNote, "config_notice", facts.file, {notice}));
  for (const std::string& mistake : zk::config_mistakes(facts.file, facts.config.source_text))
    out.push_back(error_finding(Level::kWarning, "config_warning", "", {mistake}));
  check_data_dirs(facts, out);
  if (facts.config.wants_quorum()) check_members(facts, out);
  add_start_findings(facts.start, facts.file, "server", facts.running, out);
  out.insert(out.end(), facts.kerberos.begin(), facts.kerberos.end());
  if (facts.quorum_port_taken && facts.start.errors.empty()) {
    out.push_back(Finding::problem(
        "quorum_port_in_use", facts.file,
        {{"port", *facts.quorum_port_taken}, {"filter", "sport = :" + std::to_string(*facts.quorum_port_taken)}}));
  }
  if (!facts.running) return out;
  out.push_back(Finding::note("zookeeper_running", facts.file));
  if (facts.service == PeerService::kZooKeeperNoQuorum && facts.config.quorum.is_quorum(reachable_voters(facts))) {
    out.push_back(Finding::problem("server_without_quorum", facts.file, {{"voters_reachable", true}}));
  } else if (facts.service == PeerService::kUnidentified) {
    out.push_back(Finding::problem("client_port_silent", facts.file));
  }
  return out;
}

}  // namespace kz::cmd
