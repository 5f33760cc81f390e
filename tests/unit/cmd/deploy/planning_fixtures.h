// Specs and facts for the tests of planning.
#pragma once
#include <doctest/doctest.h>

#include <fstream>
#include <sstream>
#include <string>

#include "cmd/deploy/planning/plan.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"

namespace kz::deploy::fixtures {

inline ClusterSpec parsed_spec(const std::string& text) {
  const auto spec = parse_spec(text, {"cluster.toml", "/work/demo", "/home/ana"});
  REQUIRE_MESSAGE(spec, (spec ? "" : spec.error().what()));
  return *spec;
}

// Hosts a, b and c, each with both roles. `tables` comes before the hosts, and `host_c` is appended to the last one.
inline std::string three_hosts(const std::string& tables = {}, const std::string& host_c = {}) {
  return "name = 'prod'\n" + tables +
         "\n[hosts.a]\nzookeeper-id = 1\nbroker-id = 1\n[hosts.b]\nzookeeper-id = 2\nbroker-id = 2\n"
         "[hosts.c]\nzookeeper-id = 3\nbroker-id = 3\n" +
         host_c;
}

// Healthy machines with systemd, on which nothing is installed. Host N has the address 10.0.0.N.
inline ClusterFacts bare_hosts(const ClusterSpec& spec) {
  constexpr int64_t kSpace = int64_t{100} << 30;
  const auto ip = [](size_t index) { return "10.0.0." + std::to_string(index + 1); };
  ClusterFacts facts;
  for (size_t i = 0; i < spec.hosts.size(); ++i) {
    const HostSpec& host = spec.hosts[i];
    HostFacts& machine = facts.hosts[host.name];
    machine.machine_id = "machine-" + host.name;
    machine.agent_user = "root";
    machine.root = machine.systemd = machine.install_dir_writable = true;
    machine.install_free_bytes = kSpace;
    machine.open_files_max = 524288;
    machine.local_addresses = {"127.0.0.1", ip(i)};
    for (size_t k = 0; k < spec.hosts.size(); ++k) {
      const std::string& address = spec.hosts[k].address;
      machine.resolved[address] = {is_loopback(address) ? "127.0.0.1" : ip(k)};
    }
    for (const Role role : kRoles) {
      if (!host.has(role)) continue;
      ServerFacts& server = role == Role::kBroker ? machine.broker : machine.zookeeper;
      for (const std::string& dir : data_dirs(host, role)) {
        server.dirs.push_back({.path = dir, .writable = true, .free_bytes = kSpace, .total_bytes = kSpace});
      }
      for (const ServerPort& port : server_ports(spec, host, role)) server.ports.push_back({.port = port.port});
    }
    facts.binaries[host.name] = {"/usr/bin/kz", "1111111111", "1.0", 20 << 20};
  }
  return facts;
}

// One line for each finding: "LEVEL WHERE: WHAT; REMEDY".
inline std::string finding_lines(const Findings& findings) {
  std::string out;
  for (const Finding& f : findings) {
    out += std::string(level_name(f.level)) + " " + f.where + ": " + f.message() + "; " + f.remedy() + "\n";
  }
  return out;
}

inline std::string file_content(const std::string& path) {
  std::stringstream out;
  out << std::ifstream(path).rdbuf();
  return out.str();
}

}  // namespace kz::deploy::fixtures

#define CHECK_CONTAINS_TEXT(text, part)                                                      \
  do {                                                                                       \
    const std::string whole_text = (text), wanted_part = (part);                             \
    CHECK_MESSAGE(whole_text.contains(wanted_part), wanted_part, " is not in ", whole_text); \
  } while (false)
