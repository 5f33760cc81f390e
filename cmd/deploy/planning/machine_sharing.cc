#include "cmd/deploy/planning/machine_sharing.h"

#include <fmt/format.h>

#include "cmd/deploy/planning/topology.h"

namespace kz::deploy {
namespace {

struct UsedDir {
  std::string path;
  std::string_view key;
};

std::vector<UsedDir> used_dirs(const HostSpec& host) {
  std::vector<UsedDir> out{{host.install_dir, "install-dir"}};
  for (const Role role : kRoles) {
    if (!host.has(role)) continue;
    for (const std::string& dir : data_dirs(host, role)) {
      out.push_back({dir, role == Role::kBroker ? "log-dirs" : "zookeeper-dir"});
    }
  }
  return out;
}

std::vector<ServerPort> used_ports(const ClusterSpec& spec, const HostSpec& host) {
  std::vector<ServerPort> out;
  for (const Role role : kRoles) {
    if (!host.has(role)) continue;
    const std::vector<ServerPort> ports = server_ports(spec, host, role);
    out.insert(out.end(), ports.begin(), ports.end());
  }
  return out;
}

}  // namespace

void check_shared_ports(const ClusterSpec& spec, const HostSpec& a, const HostSpec& b, Findings& out) {
  const std::vector<ServerPort> first = used_ports(spec, a), second = used_ports(spec, b);
  for (size_t i = 0; i < first.size(); ++i) {
    for (size_t k = &a == &b ? i + 1 : 0; k < second.size(); ++k) {
      if (first[i].port != second[k].port) continue;
      out.push_back(Finding::problem("port_shared", b.name,
                                     {{"key", second[k].key},
                                      {"port", second[k].port},
                                      {"other_key", first[i].key},
                                      {"other_host", a.name},
                                      {"same_host", &a == &b}}));
    }
  }
}

void check_shared_dirs(const HostSpec& a, const HostSpec& b, Findings& out) {
  const std::vector<UsedDir> first = used_dirs(a), second = used_dirs(b);
  for (size_t i = 0; i < first.size(); ++i) {
    for (size_t k = &a == &b ? i + 1 : 0; k < second.size(); ++k) {
      const UsedDir &x = first[i], &y = second[k];
      if (!is_within(x.path, y.path) && !is_within(y.path, x.path)) continue;
      if (&a == &b && x.key == "zookeeper-dir" && y.key == x.key) continue;  // dataLogDir may be inside dataDir
      out.push_back(Finding::problem(
          "directories_overlap", b.name,
          {{"key", y.key}, {"path", y.path}, {"other_key", x.key}, {"other_path", x.path}, {"other_host", a.name}}));
    }
  }
}

}  // namespace kz::deploy
