#include "tests/sim/ensemble/faults.h"

#include <fmt/format.h>

#include <algorithm>

namespace kz::sim {

const std::vector<Faults::Fault> Faults::kFaults = {
    {10, &Faults::rack_without_power},
    {20, &Faults::crash},
    {5, &Faults::restart},
    {12, &Faults::pause},
    {20, &Faults::partition},
    {20, &Faults::break_connection},
    {4, &Faults::disk_error},
    {4, &Faults::disk_full},
    {4, &Faults::disk_dead},
    {10, &Faults::power_cut_in_write},
};

Faults::Faults(World& world, Network& network, SimServers& servers, const EnsembleScenario& scenario)
    : world_(world), network_(network), servers_(servers), scenario_(scenario) {
  if (!scenario.churn) return;
  for (auto& [id, server] : servers_) server->on_epoch_chosen = [this](ServerId leader) { crash_new_leader(leader); };
}

void Faults::start(Duration begin) {
  world_.after(begin, [this] {
    if (over_) return;
    inject();
    const double share = 0.2 + 1.6 * static_cast<double>(world_.rng.below(1000)) / 1000;
    start(std::chrono::microseconds{static_cast<int64_t>(1e6 / scenario_.fault_per_second * share)});
  });
}

void Faults::inject() {
  SimServer& server = *servers_[world_.rng.between(1, std::ssize(servers_))];
  if (scenario_.churn && world_.rng.chance(0.6)) return leader_without_power(server);
  int all = 0;
  for (const Fault& fault : kFaults) all += fault.weight;
  auto drawn = static_cast<int>(world_.rng.below(static_cast<uint64_t>(all)));
  for (const Fault& fault : kFaults) {
    if ((drawn -= fault.weight) < 0) return (this->*fault.inject)(server);
  }
}

void Faults::boot_later(ServerId id, Duration delay) {
  world_.after(delay, [this, id] {
    if (!servers_[id]->up()) servers_[id]->boot();
  });
}

// Several servers lose their unsynced writes at the same time.
void Faults::rack_without_power(SimServer&) {
  world_.note(0, "RACK POWER FAILURE");
  for (auto& [id, server] : servers_) {
    if (!server->up() || !world_.rng.chance(0.8)) continue;
    // Often keep the leader down for longer, so that the others must recover the committed data without it.
    const bool late = server->has_leader_role() && world_.rng.chance(0.6);
    server->power_off();
    boot_later(id, ms(late ? 8000 : world_.rng.between(1, 500)));
  }
}

void Faults::leader_without_power(SimServer&) {
  for (auto& [id, server] : servers_) {
    if (!server->up() || !server->has_leader_role()) continue;
    server->power_off();
    return boot_later(id, ms(world_.rng.between(50, 500)));
  }
}

void Faults::crash(SimServer& server) {
  if (!server.up()) return;
  if (world_.rng.chance(0.5)) {
    server.kill();
  } else {
    server.power_off();
  }
  boot_later(server.id(), ms(world_.rng.between(1, 6000)));
}

void Faults::restart(SimServer& server) {
  if (!server.up() || server.paused()) return;
  server.stop();
  boot_later(server.id(), ms(world_.rng.between(1, 2000)));
}

void Faults::pause(SimServer& server) {
  if (!server.up() || server.paused()) return;
  server.pause();
  world_.after(ms(world_.rng.between(10, 6000)), [this, id = server.id()] { servers_[id]->resume(); });
}

void Faults::partition(SimServer&) {
  std::vector<Party> all;
  for (const auto& [id, server] : servers_) all.push_back(id);
  for (Party i = 0; i < scenario_.clients; ++i) all.push_back(kFirstClient + i);
  std::set<Party> side;
  for (const Party p : all) {
    if (world_.rng.chance(0.5)) side.insert(p);
  }
  const bool one_way = world_.rng.chance(0.3);
  world_.note(0, fmt::format("PARTITION {} parties{}", side.size(), one_way ? " one way" : ""));
  for (const Party a : side) {
    for (const Party b : all) {
      if (side.contains(b)) continue;
      network_.cut(a, b);
      if (!one_way) network_.cut(b, a);
    }
  }
  world_.after(ms(world_.rng.between(100, 5000)), [this] {
    world_.note(0, "PARTITION over");
    network_.restore_links();
  });
}

void Faults::break_connection(SimServer&) {
  if (network_.reset_one()) world_.note(0, "CONNECTION RESET");
}

void Faults::disk_error(SimServer& server) {
  world_.note(server.id(), "DISK error");
  server.disk().fail_nth_operation(world_.rng.between(1, 40));
}

void Faults::disk_full(SimServer& server) {
  world_.note(server.id(), "DISK full");
  server.disk().set_capacity(server.disk().used_bytes() + world_.rng.between(0, 4000));
  repair_disk_later(server);
}

void Faults::disk_dead(SimServer& server) {
  world_.note(server.id(), "DISK failing");
  server.disk().fail_paths("version-2");
  repair_disk_later(server);
}

void Faults::repair_disk_later(SimServer& server) {
  world_.after(ms(world_.rng.between(200, 4000)), [this, id = server.id()] {
    world_.note(id, "DISK recovered");
    servers_[id]->disk().set_capacity(INT64_MAX);
    servers_[id]->disk().fail_paths("");
  });
}

void Faults::power_cut_in_write(SimServer& server) {
  if (!server.up()) return;
  server.disk().cut_power_at(world_.rng.between(1, 60));
}

void Faults::crash_new_leader(ServerId leader) {
  if (over_ || !world_.rng.chance(0.6)) return;
  world_.note(leader, "LEADER WILL CRASH");
  const double share = world_.rng.chance(0.6) ? 1 : 0.6;
  for (const auto& [id, server] : servers_) {
    if (id != leader && world_.rng.chance(share)) network_.cut(leader, id);
  }
  world_.after(ms(world_.rng.between(8, 40)), [this, leader] {
    if (!servers_[leader]->up()) return;
    servers_[leader]->power_off();
    boot_later(leader, ms(world_.rng.between(50, world_.rng.chance(0.5) ? 300 : 5000)));
  });
  world_.after(ms(50), [this] { network_.restore_links(); });
}

void Faults::heal() {
  world_.note(0, "HEAL");
  over_ = true;
  network_.restore_links();
  // Often add a power failure, so that lagging servers take part in the final election.
  const bool powered_off = world_.rng.chance(0.6);
  for (auto& [id, server] : servers_) {
    server->disk().set_capacity(INT64_MAX);
    server->disk().fail_paths("");
    server->disk().fail_nth_operation(0);
    server->disk().cut_power_at(0);
    server->resume();
    if (powered_off && server->up()) server->power_off();
  }
  for (auto& [id, server] : servers_) {
    if (!server->up()) server->boot();
  }
}

}  // namespace kz::sim
