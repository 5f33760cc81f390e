// What a simulated run is made of. Drawn from its seed, or set by a test.
#pragma once
#include <cstdint>
#include <string>

#include "core/base/planted_bugs.h"
#include "core/zab/quorum_peer.h"

namespace kz::sim {

struct EnsembleScenario {
  int voters = 3;
  int observers = 0;
  int clients = 4;
  Duration duration = ms(15000);
  double fault_per_second = 0.7;
  Duration think = ms(20);  // of a client between requests, on average
  // Leaders that die between the phases, after a part of the others heard of their epoch.
  bool churn = false;

  // ---- zoo.cfg ----
  int tick_ms = 200;
  int init_limit = 10;
  int sync_limit = 5;
  int snap_count = 60;
  int commit_log_count = 100;
  double snapshot_size_factor = 3;  // trees are small here
  size_t value_bytes = 0;           // of a client's data, at most
  bool observer_masters = false;
  bool local_sessions = false;
  bool read_only_mode = false;
  bool groups = false;    // three groups; weights with or without them
  bool weights = false;   // drawn; some are 0
  bool reconfig = false;  // members are added, removed, promoted and demoted
  std::string limits;     // further lines: tiny limits and rare switches

  PlantedBugs bugs;

  static EnsembleScenario drawn(uint64_t seed);
  // members: not those of the beginning; joiner: comes to them.
  std::string zoo_cfg(const zk::QuorumConfig* members = nullptr, ServerId joiner = 0) const;
};

}  // namespace kz::sim
