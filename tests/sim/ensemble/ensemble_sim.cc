#include "tests/sim/ensemble/ensemble_sim.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/ensemble/server_view.h"
#include "tests/sim/os/log_trace.h"

namespace kz::sim {
namespace {

constexpr Duration kBound = ms(60000);  // for progress after healing

}  // namespace

EnsembleSim::EnsembleSim(uint64_t seed, EnsembleScenario scenario)
    : scenario_(std::move(scenario)), world_(seed), network_(world_), operator_(world_, network_, order_, scenario_) {
  kz::planted_bugs = scenario_.bugs;
  for (ServerId id = 1; id <= scenario_.voters + scenario_.observers; ++id)
    servers_[id] = std::make_unique<SimServer>(world_, network_, order_, scenario_, id);
  for (int i = 0; i < scenario_.clients; ++i)
    clients_.push_back(std::make_unique<SimClient>(world_, network_, order_, scenario_, kFirstClient + i));
  faults_ = std::make_unique<Faults>(world_, network_, servers_, scenario_);
  order_.closing = [this](SessionId session) { return may_be_closing(session); };
}

EnsembleSim::~EnsembleSim() {
  kz::planted_bugs = {};
  log::set_sink(nullptr);
}

void EnsembleSim::on_trace(std::function<void(const std::string&)> line, bool logs) {
  world_.trace = std::move(line);
  if (!logs) return;
  log::set_sink(log_to_trace);
  order_.note = [this](const std::string& what) { world_.note(0, what); };
}

size_t EnsembleSim::total(size_t (SimClient::*count)() const) const {
  size_t n = 0;
  for (const auto& client : clients_) n += (*client.*count)();
  return n;
}

bool EnsembleSim::run_until(TimePoint end, const std::function<bool()>& done) {
  while (!order_.violation() && !done()) {
    if (world_.next() >= end) return false;
    world_.turn();
  }
  return true;
}

// A server that accepted a higher epoch than the current leader's must wait for the next leader, as in ZooKeeper.
bool EnsembleSim::has_converged(const SimServer& server) const {
  if (!server.up()) return false;
  if (server.serving()) return server.last() >= order_.last();
  return std::ranges::any_of(servers_, [&](const auto& s) {
    return s.second->leads() &&
           s.second->view().peer().durable().accepted_epoch < server.view().peer().durable().accepted_epoch;
  });
}

// A leader reports a session as expired as soon as it proposes closeSession. After a leader change, we cannot tell
// whether that happened.
bool EnsembleSim::may_be_closing(SessionId session) const {
  return std::ranges::none_of(servers_, [&](const auto& s) {
    return s.second->leads() && !s.second->view().sessions().closing(session) && s.second->led_for() > ms(10000);
  });
}

void EnsembleSim::supervise() {
  world_.after(ms(1000), [this] {
    for (auto& [id, server] : servers_) {
      if (!server->up() && world_.rng.chance(0.2)) faults_->boot_later(id, ms(1));
    }
    supervise();
  });
}

void EnsembleSim::check_end() {
  const zk::Database& model = order_.model();
  if (!model.tree.sessions_with_ephemerals().empty()) return order_.fail("ephemeral nodes outlived their sessions");
  for (const auto& [id, server] : servers_) {
    if (!server->serving()) continue;
    const zk::Database& database = server->view().database();
    if (database.tree.digest() != model.tree.digest() || database.tree.node_count() != model.tree.node_count())
      return order_.fail(fmt::format("the tree of server {} differs", id));
    if (database.tree.digest() != database.tree.recompute_digest())
      return order_.fail(fmt::format("the incremental digest of server {} does not match its tree", id));
    if (database.sessions != model.sessions)
      return order_.fail(
          fmt::format("server {} has {} sessions, expected {}", id, database.sessions.size(), model.sessions.size()));
  }
}

std::optional<std::string> EnsembleSim::run() {
  for (auto& [id, server] : servers_) faults_->boot_later(id, ms(world_.rng.between(0, 500)));
  for (auto& client : clients_) client->start();
  if (scenario_.reconfig) operator_.start();
  faults_->start(ms(1500));
  supervise();
  run_until(world_.now + scenario_.duration, [] { return false; });
  if (!order_.violation()) {
    faults_->heal();
    operator_.stop();
    const size_t before = acknowledged();
    if (!run_until(world_.now + kBound, [&] { return acknowledged() > before + clients_.size(); }))
      order_.fail("no acknowledged write within 60 s of healing");
  }
  // Stop the clients. Their sessions must expire, and every server must end with the same tree.
  for (auto& client : clients_) client->stop();
  const bool quiet = run_until(world_.now + kBound, [&] {
    return order_.model().sessions.empty() &&
           std::ranges::all_of(servers_, [&](const auto& s) { return has_converged(*s.second); });
  });
  if (!quiet) {
    for (const auto& [id, server] : servers_) {
      if (!has_converged(*server))
        order_.fail(fmt::format("server {} is at zxid 0x{:x} instead of 0x{:x} 60 s after healing{}", id,
                                server->last(), order_.last(), server->serving() ? "" : " and does not serve"));
    }
    order_.fail(
        fmt::format("{} sessions have not expired 60 s after their clients stopped", order_.model().sessions.size()));
  }
  if (!order_.violation()) check_end();
  if (order_.violation()) world_.note(0, "VIOLATION " + *order_.violation());
  return order_.violation();
}

}  // namespace kz::sim
