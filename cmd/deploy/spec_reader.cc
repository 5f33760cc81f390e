#include "cmd/deploy/spec_reader.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <set>
#include <tuple>
#include <utility>

#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_settings.h"
#include "cmd/deploy/spec_syntax.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr std::string_view kTopLevelKeys[] = {
    "name", "deploy-id", "cluster-id", "ca-sha256", "kz",   "secure", "certificate-days", "zookeeper-chroot",
    "ssh",  "defaults",  "zookeeper",  "kafka",     "hosts"};
constexpr std::string_view kSshTableKeys[] = {"user", "port", "options", "sudo"};
constexpr std::string_view kMachineKeys[] = {"address", "ssh",         "local",         "user",
                                             "service", "install-dir", "all-interfaces"};
// These identify one host, so [defaults] cannot have them.
constexpr std::string_view kIdentityKeys[] = {"ssh", "broker-id", "zookeeper-id"};

std::vector<std::string> joined_names(std::initializer_list<KeyNames> lists) {
  std::vector<std::string> out;
  for (const KeyNames list : lists) out.insert(out.end(), list.begin(), list.end());
  return out;
}

std::vector<std::string> all_host_keys() { return joined_names({kMachineKeys, kBrokerHostKeys, kZooKeeperHostKeys}); }

// Converts a value to the syntax of a properties file. Returns nullopt for dates, tables and nested lists.
std::optional<std::string> property_value(const toml::node& node) {
  if (auto text = node.value_exact<std::string>()) return text;
  if (const auto number = node.value_exact<int64_t>()) return std::to_string(*number);
  if (const auto flag = node.value_exact<bool>()) return *flag ? "true" : "false";
  if (const auto real = node.value_exact<double>()) return fmt::format("{}", *real);
  if (!node.is_array()) return std::nullopt;
  std::vector<std::string> items;
  for (const toml::node& item : *node.as_array()) {
    auto text = item.is_array() ? std::nullopt : property_value(item);
    if (!text) return std::nullopt;
    items.push_back(std::move(*text));
  }
  return join(items, ",");
}

Fallible<void> check_single_line(std::string_view text) {
  const bool control = std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 0x7f; });
  if (control) return failure("must not contain control characters");
  return {};
}

Fallible<void> check_account_name(std::string_view user) {
  if (user.empty()) return {};
  return check_name(user);
}

Fallible<void> check_fingerprints(std::string_view list) {
  const auto is_digest = [](const std::string& item) {
    return item.size() == 64 && item.find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  if (std::ranges::all_of(comma_list(list), is_digest)) return {};
  return failure("must be 64 hex digits for each CA, separated by commas");
}

Fallible<void> check_chroot(std::string_view path) {
  const bool valid =
      path.empty() || (check_directory_path("/chroot" + std::string(path), false).has_value() &&
                       path.starts_with('/') && !path.ends_with('/') && !path.contains("//") && !path.contains("/."));
  if (valid) return {};
  return failure("must be a ZooKeeper path such as \"/kafka\"");
}

// A key of the file with its value. `node` is null if the key is absent.
struct SpecEntry {
  std::string key;
  const toml::node* node = nullptr;
};

SpecEntry entry_in(const toml::table* table, std::string_view key) {
  return {std::string(key), table == nullptr ? nullptr : table->get(key)};
}

// Converts the parsed TOML and collects all errors. A read() leaves its target unchanged if the key is absent or
// invalid.
class SpecReader {
 public:
  SpecReader(const toml::table& root, const SpecOrigin& origin) : root_(root), origin_(origin) {}

  Fallible<ClusterSpec> read_spec() {
    read_top_level();
    read_ssh();
    read_defaults();
    read_hosts();
    if (errors_.empty()) return std::move(spec_);
    std::vector<std::string> lines;
    lines.reserve(errors_.size());
    for (const auto& [line, message] : errors_) lines.push_back(fmt::format("{}:{}: {}", origin_.file, line, message));
    return failure(join(lines, "\n"));
  }

 private:
  using Rule = Fallible<void> (*)(std::string_view);

  void reject(const toml::node& node, const std::string& message) {
    std::string line = escape_controls(message);
    std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    errors_.emplace(std::max<uint32_t>(node.source().begin.line, 1), std::move(line));
  }

  // Returns whether the value is valid, which an empty `rule` indicates.
  bool accept(const SpecEntry& entry, const std::string& value, const Fallible<void>& valid) {
    if (!valid) reject(*entry.node, fmt::format("{} {}, but is \"{}\"", entry.key, valid.error(), value));
    return valid.has_value();
  }

  const toml::table* table_of(const SpecEntry& entry) {
    if (entry.node != nullptr && !entry.node->is_table()) reject(*entry.node, entry.key + " must be a table");
    return entry.node == nullptr ? nullptr : entry.node->as_table();
  }

  void reject_unknown_keys(const toml::table* table, const std::string& place, const std::vector<std::string>& names) {
    if (table == nullptr) return;
    for (const auto& [key, node] : *table) {
      const std::string name(key.str());
      if (std::ranges::find(names, name) != names.end()) continue;
      std::string hint = spelling_hint(name, names);
      if (std::ranges::find(kTopLevelKeys, name) != std::end(kTopLevelKeys)) {
        hint = "; it belongs at the top of the file, before the first table";
      } else if (hint.empty() && node.is_table() && place.starts_with("[hosts.")) {
        hint = "; a host name with dots needs quotes, and a server's own key starts with kafka. or zookeeper.";
      } else if (hint.empty()) {
        hint = fmt::format("; the keys are {}", fmt::join(names, ", "));
      }
      reject(node, fmt::format("unknown key '{}' in {}{}", name, place, hint));
    }
  }

  void read(const SpecEntry& entry, bool& out) {
    if (entry.node == nullptr) return;
    if (!entry.node->is_boolean()) reject(*entry.node, entry.key + " must be true or false, without quotes");
    out = entry.node->value_exact<bool>().value_or(out);
  }

  template <class Integer>
  void read(const SpecEntry& entry, Integer& out, int64_t low, int64_t high) {
    if (entry.node == nullptr) return;
    const auto number = entry.node->value_exact<int64_t>();
    if (number && *number >= low && *number <= high) {
      out = static_cast<Integer>(*number);
    } else {
      reject(*entry.node, fmt::format("{} must be an integer from {} to {}{}", entry.key, low, high,
                                      number ? fmt::format(", but is {}", *number) : ", without quotes"));
    }
  }

  void read_port(const SpecEntry& entry, uint16_t& out) { read(entry, out, 1, UINT16_MAX); }

  // Returns whether it has set `out`.
  bool read(const SpecEntry& entry, std::string& out, Rule rule) {
    if (entry.node == nullptr) return false;
    auto text = entry.node->value_exact<std::string>();
    if (!text) reject(*entry.node, entry.key + " must be a string in quotes");
    if (!text || !accept(entry, *text, rule(*text))) return false;
    out = std::move(*text);
    return true;
  }

  // A single string counts as a list of one.
  static std::vector<SpecEntry> items_of(const SpecEntry& entry) {
    if (entry.node == nullptr) return {};
    if (!entry.node->is_array()) return {entry};
    std::vector<SpecEntry> out;
    for (const toml::node& item : *entry.node->as_array()) out.push_back({entry.key, &item});
    return out;
  }

  // Resolves "~/" and relative paths on the operator's machine.
  std::string normalized(const std::string& path, bool local) const {
    std::filesystem::path full = path;
    if (local && path.starts_with("~/") && !origin_.home.empty()) {
      full = origin_.home + path.substr(1);
    } else if (local && !path.empty() && !path.starts_with('~')) {
      full = origin_.directory / full;
    }
    std::string out = full.lexically_normal().string();
    while (out.starts_with("//")) out.erase(0, 1);
    if (out.size() > 1 && out.ends_with('/')) out.pop_back();
    return out;
  }

  void read_dir(const SpecEntry& entry, std::string& out, bool local) {
    std::string path;
    if (!read(entry, path, check_single_line)) return;
    path = normalized(path, local);
    const bool holds_spec = local && (is_within(origin_.directory, path) || is_within(origin_.home, path));
    if (accept(entry, path,
               holds_spec ? failure("must be a directory that only this cluster uses")
                          : check_directory_path(path, local))) {
      out = std::move(path);
    }
  }

  // TOML reads a.b = 1 as a nested table. This restores the dotted keys.
  void flatten(const toml::table* table, const std::string& prefix, std::vector<SpecEntry>& out) {
    if (table == nullptr) return;
    for (const auto& [key, node] : *table) {
      std::string name = prefix + std::string(key.str());
      if (node.is_table() && !node.as_table()->empty()) {
        flatten(node.as_table(), name + ".", out);
      } else {
        out.push_back({std::move(name), &node});
      }
    }
  }

  // Calls check(entry, value) for each key. It may change the value, and returns a Fallible<void>.
  template <class Check>
  void read_map(const SpecEntry& table, Settings& out, Check check) {
    std::vector<SpecEntry> entries;
    flatten(table_of(table), "", entries);
    std::set<std::string> seen;
    for (const SpecEntry& entry : entries) {
      std::optional<std::string> value = property_value(*entry.node);
      if (!value) {
        reject(*entry.node, entry.key + " must be a string, a number, true, false or a list of them");
      } else if (!seen.insert(entry.key).second) {
        reject(*entry.node, entry.key + " is set twice");
      } else if (value->contains('\0') || !check_single_line(entry.key)) {
        reject(*entry.node, entry.key + " must not contain control characters");
      } else if (const Fallible<void> valid = check(entry, *value); !valid) {
        reject(*entry.node, valid.error().text());
      } else {
        out[entry.key] = std::move(*value);
      }
    }
  }

  void read_settings(const SpecEntry& table, Role role, Settings& out) {
    read_map(table, out, [&](const SpecEntry& entry, std::string& value) -> Fallible<void> {
      // It is a data directory like zookeeper-dir.
      if (role == Role::kZooKeeper && entry.key == "dataLogDir") {
        value = normalized(value, false);
        if (const auto valid = check_directory_path(value, false); !valid)
          return failure("dataLogDir " + valid.error().text());
      }
      return check_setting(role, entry.key, value);
    });
  }

  void read_binaries() {
    const SpecEntry kz = entry_in(&root_, "kz");
    std::string path;
    if (kz.node == nullptr || !kz.node->is_table()) {
      if (read(kz, path, check_single_line) && path != "self") spec_.binaries[""] = normalized(path, true);
      return;
    }
    for (const auto& [processor, node] : *kz.node->as_table()) {
      const SpecEntry entry{"kz." + std::string(processor.str()), &node};
      if (!check_name(processor.str())) reject(node, "the keys of kz must be processors, as `uname -m` prints them");
      if (read(entry, path, check_single_line)) spec_.binaries[std::string(processor.str())] = normalized(path, true);
    }
  }

  void read_top_level() {
    reject_unknown_keys(&root_, "the top level", joined_names({kTopLevelKeys}));
    if (!root_.contains("name"))
      reject(root_, "the cluster needs a name, such as name = \"prod\", before the first table");
    read(entry_in(&root_, "name"), spec_.name, check_name);
    read(entry_in(&root_, "cluster-id"), spec_.cluster_id, check_cluster_id_text);
    read(entry_in(&root_, "deploy-id"), spec_.deploy_id, check_name);
    if (std::string list; read(entry_in(&root_, "ca-sha256"), list, check_fingerprints)) {
      spec_.ca_fingerprints = comma_list(list);
    }
    read(entry_in(&root_, "secure"), spec_.secure);
    read(entry_in(&root_, "certificate-days"), spec_.certificate_days, 1, 3650);
    read(entry_in(&root_, "zookeeper-chroot"), spec_.zookeeper_chroot, check_chroot);
    read_binaries();
    read_settings(entry_in(&root_, "kafka"), Role::kBroker, kafka_);
    read_settings(entry_in(&root_, "zookeeper"), Role::kZooKeeper, zookeeper_);
  }

  void read_ssh() {
    const toml::table* table = table_of(entry_in(&root_, "ssh"));
    reject_unknown_keys(table, "[ssh]", joined_names({kSshTableKeys}));
    read(entry_in(table, "user"), ssh_user_, check_name);
    uint16_t port = 0;
    read_port(entry_in(table, "port"), port);
    if (port != 0) ssh_.options = {"-p", std::to_string(port)};
    for (const SpecEntry& item : items_of(entry_in(table, "options"))) {
      read(item, ssh_.options.emplace_back(), check_single_line);
    }
    if (const SpecEntry sudo = entry_in(table, "sudo"); sudo.node != nullptr) read(sudo, ssh_.sudo.emplace());
  }

  void read_defaults() {
    defaults_ = table_of(entry_in(&root_, "defaults"));
    reject_unknown_keys(defaults_, "[defaults]", all_host_keys());
    for (const std::string_view key : kIdentityKeys) {
      const SpecEntry entry = entry_in(defaults_, key);
      if (entry.node != nullptr) reject(*entry.node, entry.key + " belongs in a host's table, not in [defaults]");
    }
    read_settings(entry_in(defaults_, "kafka"), Role::kBroker, kafka_);
    read_settings(entry_in(defaults_, "zookeeper"), Role::kZooKeeper, zookeeper_);
  }

  SpecEntry host_entry(const toml::table& table, std::string_view key) const {
    return entry_in(table.contains(key) ? &table : defaults_, key);
  }

  void read_machine(const toml::table& table, HostSpec& host) {
    bool local = false;
    read(host_entry(table, "local"), local);
    if (local) {
      if (table.contains("ssh")) reject(*table.get("ssh"), "ssh has no effect on a host with local = true");
      host.address = "localhost";
      host.service = ServiceManager::kNone;
    } else {
      host.ssh = ssh_;
      std::string& destination = host.ssh.destination = host.name;
      if (!read(entry_in(&table, "ssh"), destination, check_destination) && check_name(host.name)) {
        accept({"a host name without the key ssh", &table}, host.name, check_destination(host.name));
      }
      host.address = destination_host(destination);
      if (!ssh_user_.empty() && !destination.contains('@')) destination = ssh_user_ + "@" + destination;
      host.user = kDefaultUser;
    }
    read(host_entry(table, "address"), host.address, check_host_address);
    if (const SpecEntry all = host_entry(table, "all-interfaces"); all.node != nullptr) {
      read(all, host.all_interfaces.emplace());
      if (*host.all_interfaces && is_loopback(host.address))
        reject(*all.node, "all-interfaces = true needs an address other than " + host.address);
    }
    read(host_entry(table, "user"), host.user, check_account_name);
    const Rule service_rule = [](std::string_view value) -> Fallible<void> {
      if (value == "auto" || value == "systemd" || value == "none") return {};
      return failure(R"(must be "auto", "systemd" or "none")");
    };
    if (std::string service; read(host_entry(table, "service"), service, service_rule)) {
      host.service = service == "auto"   ? ServiceManager::kAuto
                     : service == "none" ? ServiceManager::kNone
                                         : ServiceManager::kSystemd;
    }
  }

  BrokerSpec read_broker(const toml::table& table, bool local, const std::string& default_dir) {
    BrokerSpec out{.log_dirs = {default_dir}, .settings = kafka_};
    read(entry_in(&table, "broker-id"), out.id, 0, INT32_MAX);
    read_port(host_entry(table, "port"), out.port);
    read_port(host_entry(table, "internal-port"), out.internal_port);
    read(host_entry(table, "rack"), out.rack, check_single_line);
    if (const SpecEntry dirs = host_entry(table, "log-dirs"); dirs.node != nullptr) {
      out.log_dirs.clear();
      for (const SpecEntry& item : items_of(dirs)) read_dir(item, out.log_dirs.emplace_back(default_dir), local);
      if (out.log_dirs.empty()) reject(*dirs.node, "log-dirs needs at least one directory");
    }
    read_settings(entry_in(&table, "kafka"), Role::kBroker, out.settings);
    return out;
  }

  ZooKeeperSpec read_zookeeper(const toml::table& table, bool local, const std::string& default_dir) {
    ZooKeeperSpec out{.data_dir = default_dir, .settings = zookeeper_};
    read(entry_in(&table, "zookeeper-id"), out.id, 0, 255);  // a session id starts with the server's id in one byte
    read(host_entry(table, "observer"), out.observer);
    read_port(host_entry(table, "zookeeper-port"), out.client_port);
    read_port(host_entry(table, "quorum-port"), out.quorum_port);
    read_port(host_entry(table, "election-port"), out.election_port);
    read_dir(host_entry(table, "zookeeper-dir"), out.data_dir, local);
    read_settings(entry_in(&table, "zookeeper"), Role::kZooKeeper, out.settings);
    return out;
  }

  HostSpec read_host(const std::string& name, const toml::table& table) {
    const std::string place = "[hosts." + name + "]";
    const size_t errors_before = errors_.size();
    accept({"a host's name", &table}, name, check_name(name));
    reject_unknown_keys(&table, place, all_host_keys());
    const bool misspelled = errors_.size() > errors_before;
    HostSpec host{.name = name};
    read_machine(table, host);
    const bool local = is_local(host);
    const LocalDirs dirs = local ? local_dirs(normalized(spec_.name + "-data", true), name)
                                 : LocalDirs{default_install_dir(spec_.name), kDefaultLogDir, kDefaultZooKeeperDir};
    host.install_dir = dirs.install;
    read_dir(host_entry(table, "install-dir"), host.install_dir, local);
    if (table.contains("broker-id")) host.broker = read_broker(table, local, dirs.kafka);
    if (table.contains("zookeeper-id")) host.zookeeper = read_zookeeper(table, local, dirs.zookeeper);
    if (misspelled) return host;  // the remaining errors would only be consequences
    if (!host.broker && !host.zookeeper) reject(table, place + " needs a broker-id, a zookeeper-id or both");
    std::vector<std::string> used{host.install_dir};
    for (const Role role : kRoles) {
      if (host.has(role)) std::ranges::copy(data_dirs(host, role), std::back_inserter(used));
      for (const std::string_view key : host_keys_of(role)) {
        if (host.has(role) || !table.contains(key)) continue;
        reject(*table.get(key), fmt::format("{} has no effect, because {} has no {}-id", key, place, role_name(role)));
      }
    }
    // The defaults of a local host contain the directory of the file.
    for (const std::string& dir : used)
      if (errors_.empty()) accept({"a directory of " + place, &table}, dir, check_directory_path(dir, local));
    return host;
  }

  void read_hosts() {
    std::vector<SpecEntry> entries;
    if (const toml::table* hosts = table_of(entry_in(&root_, "hosts"))) {
      for (const auto& [name, node] : *hosts) entries.push_back({std::string(name.str()), &node});
    }
    if (entries.empty() && errors_.empty()) reject(root_, "the cluster needs at least one [hosts.NAME] table");
    std::ranges::sort(entries, {}, [](const SpecEntry& entry) {
      return std::tuple(entry.node->source().begin.line, entry.node->source().begin.column);
    });
    for (const SpecEntry& entry : entries) {
      if (const toml::table* table = table_of({"hosts." + entry.key, entry.node})) {
        spec_.hosts.push_back(read_host(entry.key, *table));
      }
    }
  }

  const toml::table& root_;
  const SpecOrigin& origin_;
  const toml::table* defaults_ = nullptr;
  std::string ssh_user_;
  SshSpec ssh_;
  Settings kafka_, zookeeper_;
  ClusterSpec spec_;
  std::set<std::pair<uint32_t, std::string>> errors_;  // by line; an error in [defaults] is found once for each host
};

}  // namespace

Fallible<ClusterSpec> parse_spec(std::string_view text, const SpecOrigin& origin) {
  KZ_TRY(const toml::table root, parse_toml(text, origin.file));
  return SpecReader(root, origin).read_spec();
}

std::vector<std::string> spec_keys() {
  std::vector<std::string> out = joined_names({kTopLevelKeys});
  for (const std::string_view key : kSshTableKeys) out.push_back(fmt::format("ssh.{}", key));
  for (const std::string& key : all_host_keys()) out.push_back("hosts.NAME." + key);
  return out;
}

}  // namespace kz::deploy
