#include "core/zk/config/config.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <set>
#include <utility>

#include "core/base/failure.h"
#include "core/text/copy_mistakes.h"
#include "core/text/join.h"
#include "core/text/latin1.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/text/trailing_comment.h"
#include "core/zk/config/boolean_properties.h"
#include "core/zk/config/config_table.h"
#include "core/zk/config/dynamic_config.h"
#include "core/zk/config/jvm_flags.h"
#include "core/zk/config/mistakes.h"
#include "core/zk/config/sasl_config.h"

namespace kz::zk {
namespace {

// An assignment and its origin, which starts each message about it: "zoo.cfg:7: ", a JVM flag, or nothing.
struct Assignment {
  std::string key;
  std::string value;
  std::string where;
};

// Whether an invalid value stops the start. Otherwise it causes a warning.
bool needs_valid_value(const ConfigKey& row) {
  return row.has(ConfigKey::kStrict) || row.syntax.kind == ValueKind::kText || row.syntax.kind == ValueKind::kName;
}

std::string invalid_value(const Assignment& a, std::string_view why, const ConfigKey& row) {
  return fmt::format("{}{}={}: {} (allowed: {})", a.where, a.key, a.value, why, row.allowed_text());
}

template <class T>
void store(ZooConfig& config, const ConfigKey& row, const T& value) {
  std::visit(
      [&](auto target) {
        using Target = decltype(target);
        if constexpr (std::is_same_v<T, int64_t>) {
          if constexpr (std::is_same_v<Target, void (*)(ZooConfig&, int64_t)>) {
            target(config, value);
          } else if constexpr (std::is_same_v<Target, std::optional<uint16_t> ZooConfig::*>) {
            config.*target = value == 0 ? std::nullopt : std::optional(static_cast<uint16_t>(value));
          } else if constexpr (std::is_same_v<Target, std::optional<int64_t> ZooConfig::*> ||
                               std::is_same_v<Target, int64_t ZooConfig::*>) {
            config.*target = value;
          } else if constexpr (std::is_same_v<Target, int32_t ZooConfig::*>) {
            config.*target = static_cast<int32_t>(value);
          } else if constexpr (std::is_same_v<Target, uint16_t ZooConfig::*>) {
            config.*target = static_cast<uint16_t>(value);
          }
        } else if constexpr (std::is_same_v<Target, T ZooConfig::*>) {
          config.*target = value;
        }
      },
      row.target);
}

// Parses and stores the value.
Fallible<void> apply(ZooConfig& config, const ConfigKey& row, const Assignment& a) {
  const std::string_view value = a.value;
  switch (row.syntax.kind) {
    case ValueKind::kBool:
    case ValueKind::kLowerCaseBool: {
      const std::string text = row.syntax.kind == ValueKind::kBool ? lower(value) : a.value;
      if (text != "true" && lower(text) != "false") {
        if (needs_valid_value(row)) return failure(invalid_value(a, "not a boolean", row));
        // Like Java's Boolean.parseBoolean. The default may be true: db.autocreate=no must not create a database.
        config.notices.push_back(invalid_value(a, "not a boolean", row) + "; using false");
      }
      store(config, row, text == "true");
      return {};
    }
    case ValueKind::kYesNo: {
      const std::string text = lower(value);
      if (text != "yes" && text != "no" && text != "true" && text != "false")
        return failure(invalid_value(a, "not yes or no", row));
      // Apache recognizes only lowercase yes and no: it still syncs with forceSync=false and checks ACLs with
      // skipACL=true. Keep the default too, so that a migration does not silently turn off these protections.
      const bool known = value == "yes" || value == "no";
      const bool on = (known ? a.value : row.default_text()) == "yes";
      if (!known) {
        config.notices.push_back(
            fmt::format("{}{}={}: only yes and no are recognized; using {}", a.where, a.key, value, on ? "yes" : "no"));
      }
      store(config, row, on);
      return {};
    }
    case ValueKind::kNumber: {
      const auto number = parse_decimal_or_hex<int64_t>(value);  // as in -Djute.maxbuffer=0x400000
      if (!number) return failure(invalid_value(a, "not a number", row));
      // Apache accepts any int for a size, such as jute.maxbuffer.
      if (row.syntax.max > UINT16_MAX && *number > row.syntax.max && *number <= INT32_MAX) {
        config.notices.push_back(fmt::format("{}; using {}", invalid_value(a, "out of range", row), row.syntax.max));
        store(config, row, row.syntax.max);
        return {};
      }
      if (*number < row.syntax.min || *number > row.syntax.max) return failure(invalid_value(a, "out of range", row));
      store(config, row, *number);
      return {};
    }
    case ValueKind::kReal: {
      const auto number = parse_double(value);
      if (!number) return failure(invalid_value(a, "not a number", row));
      store(config, row, *number);
      return {};
    }
    case ValueKind::kChoice: {
      const std::string text = lower(value);
      const std::string choices = "|" + std::string(row.syntax.allowed) + "|";
      if (text.find('|') != std::string::npos || choices.find("|" + text + "|") == std::string::npos) {
        return failure(invalid_value(a, "not one of the choices", row));
      }
      store(config, row, text);
      return {};
    }
    case ValueKind::kList:
      store(config, row, comma_list(value));
      return {};
    case ValueKind::kText:
    case ValueKind::kName:
      store(config, row, a.value);
      return {};
  }
  return {};
}

void note(ZooConfig& config, const ConfigKey& row, const Assignment& a, bool quorum) {
  // The sample configuration sets these for standalone servers too, so they get no notice.
  if (!quorum && (a.key == "initLimit" || a.key == "syncLimit")) return;
  const std::string_view why = row.has(ConfigKey::kEnsemble) && !quorum
                                   ? "ignored: applies only to an ensemble, and this server is standalone"
                                   : row.ignored;
  if (!why.empty()) config.notices.push_back(fmt::format("{}{}: {}", a.where, a.key, why));
  if (const std::string warning = misread_boolean(a.key, a.value); !warning.empty())
    config.notices.push_back(a.where + warning);
}

std::vector<Assignment> jvm_assignments(std::string_view flags) {
  std::vector<Assignment> out;
  for (const auto& [key, value] : jvm_properties(split_jvm_options(flags, OptionSyntax::kQuoted))) {
    out.push_back({key, value, "JVM flag -D" + key + ": "});
  }
  return out;
}

// Strips the "zookeeper." prefix, which gives the name used in zoo.cfg and in the key table.
std::string canonical(std::string_view key) {
  constexpr std::string_view kPrefix = "zookeeper.";
  return std::string(key.starts_with(kPrefix) ? key.substr(kPrefix.size()) : key);
}

// Whether the assignment allows more than the key's default does, or changes a client's identity.
bool grants_access(const std::string& key, const std::string& value) {
  const ConfigKey* row = find_config_key(key);
  if (row == nullptr) return false;
  if (!row->has(ConfigKey::kGrantsAccess))
    return (key.ends_with(".clientAuth") && value != "need") ||
           (key.ends_with("ostnameVerification") && value != "true");
  if (row->syntax.kind == ValueKind::kText || row->syntax.kind == ValueKind::kList) return true;
  return value == (row->syntax.kind == ValueKind::kYesNo ? "yes" : "true");
}

// Apache requires the "zookeeper." prefix in a -D flag, and no prefix in zoo.cfg. kz also accepts the other spellings,
// unless they would grant access or override a spelling that Apache reads.
void drop_misspelled_grants(std::vector<Assignment>& flags, std::vector<Assignment>& file,
                            std::vector<std::string>& notices) {
  const auto ignore = [&](const Assignment& a, const std::string& spelling) {
    notices.push_back(fmt::format("{}{}: ignored, as in Apache ZooKeeper; write {}", a.where, a.key, spelling));
    return true;
  };
  std::erase_if(flags, [&](const Assignment& a) {
    const std::string key = canonical(a.key);
    if (!grants_access(key, lower(a.value))) return false;
    if (find_config_key(key)->has(ConfigKey::kFileOnly)) return ignore(a, key + " in zoo.cfg");
    return key == a.key && ignore(a, "-Dzookeeper." + key);
  });
  std::set<std::string> effective;
  for (const Assignment& a : flags) effective.insert(a.key);
  for (const Assignment& a : file) effective.insert("zookeeper." + a.key);
  std::erase_if(file, [&](const Assignment& a) {
    const std::string key = canonical(a.key);
    return key != a.key && (effective.contains(a.key) || grants_access(key, lower(a.value))) && ignore(a, key);
  });
}

std::expected<std::vector<Assignment>, ConfigError> file_assignments(const std::string& name, std::string_view text) {
  const auto where = [&](int64_t line) { return name.empty() ? "" : fmt::format("{}:{}: ", name, line); };
  const auto properties = parse_properties(text);
  if (!properties) return std::unexpected(ConfigError{where(properties.error().detail) + properties.error().what});
  std::vector<Assignment> out;
  for (const Property& p : last_assignments(*properties)) {
    out.push_back({std::string(trim(p.key)), std::string(trim(p.value)), where(p.line)});
  }
  return out;
}

bool quorum_key(std::string_view key) {
  const ConfigKey* row = find_config_key(key);
  return row != nullptr && row->has(ConfigKey::kMembership);
}

// Stores one assignment.
Fallible<void> store_assignment(ZooConfig& config, const Assignment& a) {
  const std::string key = canonical(a.key);
  const auto member = add_quorum_property(config.quorum, key, a.value);
  if (!member) return failure(fmt::format("{}{}={}", a.where, a.key, a.value), member.error());
  const ConfigKey* row = find_config_key(key);
  const bool validated = !*member && row && row->ignored.empty();
  const auto applied = validated ? apply(config, *row, a) : Fallible<void>();
  if (applied) {
    config.values[key] = a.value;
  } else if (needs_valid_value(*row)) {
    return applied;
  } else {
    config.notices.push_back(applied.error().text() + "; ignored");
  }
  return {};
}

// Stores one assignment. A trailing comment is stripped and reported in `problems` if the key needs a valid value.
// Otherwise, and in a free-text value, it is kept as in Apache and causes at most a notice.
void store_checking_comment(ZooConfig& config, Assignment a, std::vector<std::string>& problems) {
  const ConfigKey* row = find_config_key(canonical(a.key));
  const auto comment = find_trailing_comment(a.value);
  if (comment && row && row->ignored.empty()) {
    const bool free_text = row->syntax.kind == ValueKind::kText && !quorum_key(a.key);
    if (!free_text && needs_valid_value(*row)) {
      problems.push_back(fmt::format("{}{}={}: {}", a.where, a.key, as_in_editor(a.value), kTrailingCommentMessage));
      a.value = std::string(comment->value);
    } else if (comment->after_space) {  // omit the value, which may be a password
      config.notices.push_back(fmt::format("{}{}: {}", a.where, a.key, kTrailingCommentMessage));
    }
  }
  if (const auto done = store_assignment(config, a); !done) problems.push_back(done.error().text());
}

Fallible<void> check(ZooConfig& c) {
  if (c.data_dir.empty()) return failure("dataDir is not set", "add a line such as dataDir=/var/lib/zookeeper");
  for (const std::string& dir : {c.data_dir, c.data_log_dir}) {
    // With a relative path, a server started from another directory would find no data.
    if (dir.empty() || dir.starts_with('/') || dir.starts_with("./")) continue;
    c.notices.push_back(dir + " is relative. Prepend ./ to indicate that you're sure!");
  }
  if (c.data_log_dir.empty()) c.data_log_dir = c.data_dir;
  if (!c.client_port && !c.client_port_address.empty())
    return failure("clientPortAddress is set but clientPort is not set");
  if (!c.secure_client_port && !c.secure_client_port_address.empty()) {
    return failure("secureClientPortAddress is set but secureClientPort is not set");
  }
  // Multiply in 64 bits, because tickTime may be large.
  const auto ticks = [&](int64_t n) { return static_cast<int32_t>(std::min<int64_t>(n * c.tick_time_ms, INT32_MAX)); };
  if (c.min_session_timeout_ms == -1) c.min_session_timeout_ms = ticks(2);
  if (c.max_session_timeout_ms == -1) c.max_session_timeout_ms = ticks(20);
  if (c.min_session_timeout_ms > c.max_session_timeout_ms) {
    return failure(fmt::format("minSessionTimeout ({}) must not be larger than maxSessionTimeout ({})",
                               c.min_session_timeout_ms, c.max_session_timeout_ms));
  }
  if (c.max_write_queue_poll_ms == -1) c.max_write_queue_poll_ms = c.flush_delay_ms / 3;
  if (c.autopurge_snap_retain_count < 3) {
    c.notices.push_back(
        fmt::format("Invalid autopurge.snapRetainCount: {}. Defaulting to 3", c.autopurge_snap_retain_count));
    c.autopurge_snap_retain_count = 3;
  }
  if (c.admin_need_client_auth && !c.admin_force_https) {
    c.notices.push_back(
        "admin.needClientAuth applies only to HTTPS, and the admin server accepts HTTP (admin.forceHttps)");
  }
  if (c.snap_count < 2) {
    c.notices.push_back("SnapCount should be 2 or more. Now, snapCount is reset to 2");
    c.snap_count = 2;
  }
  if (c.large_request_threshold == 0) {
    c.notices.push_back("Invalid large request threshold 0. It should be -1 or positive. Setting to -1");
    c.large_request_threshold = -1;
  }
  if (!c.values.contains("jute.maxbuffer.extrasize")) c.jute.extra_size = std::max<int64_t>(c.jute.max_buffer, 1024);
  // zkServer.sh status needs srvr.
  auto& words = c.four_letter_whitelist;
  if (std::find(words.begin(), words.end(), "srvr") == words.end()) words.push_back("srvr");
  return {};
}

Fallible<void> check_server_lines(const ZooConfig& c) {
  if (const auto valid = c.quorum.check_conflicts(); !valid)
    return failure(valid.error().text(), "servers on one host need different ports, such as 2888:3888 and 2889:3889");
  for (const auto& [id, server] : c.quorum.servers) {
    if (server.addresses.size() > 1 && !c.multi_address_enabled) {
      return failure(
          fmt::format("Multiple address feature is disabled, but multiple addresses were specified for sid {}", id));
    }
  }
  return check_quorum_config(c.quorum);
}

Fallible<void> check_ensemble(ZooConfig& c) {
  const size_t voters = c.quorum.voters().size();
  const size_t observers = c.quorum.observers().size();
  if (voters == 0) {
    if (observers > 0) return failure("Observers w/o participants is an invalid configuration");
    if (!c.standalone_enabled) return failure("standaloneEnabled = false then number of participants should be >0");
    return {};
  }
  if (voters == 1 && c.standalone_enabled) {
    if (observers > 0) return failure("Observers w/o quorum is an invalid configuration");
    c.notices.push_back("Invalid configuration, only one server specified (ignoring)");
    return {};
  }
  if (c.init_limit == 0) return failure("initLimit is not set", "add initLimit=10");
  if (c.sync_limit == 0) return failure("syncLimit is not set", "add syncLimit=5");
  return {};
}

}  // namespace

std::vector<std::string> config_mistakes(const std::string& file, std::string_view text) {
  const std::vector<std::string> names = config_key_names();
  std::vector<std::string> out;
  std::map<std::string, int> lines;
  for (const Property& p : parse_properties(text).value_or(std::vector<Property>())) {
    std::string advice = property_advice(p.key, p.value);
    if (advice.empty() && find_config_key(canonical(p.key)) == nullptr) {
      const size_t id = p.key.find_first_of("0123456789");
      std::string meant = similar_key(p.key, names);
      if (id != std::string::npos && !similar_key(p.key.substr(0, id), {"server."}).empty())
        meant = "server." + p.key.substr(id);
      if (!meant.empty()) advice = fmt::format("{} is ignored; did you mean {}?", p.key, meant);
    }
    if (const int earlier = std::exchange(lines[p.key], p.line); earlier > 0 && p.key.starts_with("server.")) {
      if (advice.empty()) advice = fmt::format("{} replaces line {}; give each server its own number", p.key, earlier);
    }
    if (!advice.empty()) out.push_back(fmt::format("{}:{}: {}", file, p.line, advice));
  }
  if (!lines.contains("dataDir") && (lines.contains("zookeeper.connect") || lines.contains("log.dirs"))) {
    return {file + " configures a Kafka broker; start it with kafka-server-start.sh, and give ZooKeeper zoo.cfg or " +
            "zookeeper.properties"};
  }
  return out;
}

Fallible<void> check_client_port(const ZooConfig& config, ServerId id) {
  const QuorumServer& self = config.quorum.servers.at(id);
  const HostPort client = self.client.value_or(HostPort{config.client_port_address, config.client_port.value_or(0)});
  const auto wildcard = [](const std::string& host) { return host.empty() || host == "0.0.0.0" || host == "::"; };
  for (const auto& [quorum, election] : self.addresses) {
    if (!wildcard(client.host) && !wildcard(quorum.host) && client.host != quorum.host) continue;
    if (client.port != quorum.port && client.port != election.port) continue;
    return failure(fmt::format(
        "port {} is both the client port and the {} port of server.{}; the server.N lines need two other ports on all "
        "servers, such as {}:2888:3888",
        client.port, client.port == quorum.port ? "quorum" : "election", id, quorum.host));
  }
  return {};
}

bool ZooConfig::wants_quorum() const {
  const size_t voters = quorum.voters().size();
  return voters > 1 || (voters == 1 && !standalone_enabled);
}

std::expected<ZooConfig, ConfigError> parse_zoo_config(const ConfigSource& source) {
  ZooConfig config;
  auto from_file = file_assignments(source.file, source.text);
  config.source_text = source.text;
  if (!from_file) return std::unexpected(from_file.error());
  // zoo.cfg overrides the JVM flags, because Apache sets its keys as system properties after JVM startup.
  std::vector<Assignment> all = jvm_assignments(source.jvm_flags);
  // Use only the flags that are in the key table or start with "zookeeper.".
  std::erase_if(
      all, [](const Assignment& a) { return !a.key.starts_with("zookeeper.") && find_config_key(a.key) == nullptr; });
  // No flag adds a member. A client's -Dzookeeper.server.principal may be among the flags.
  std::erase_if(all, [](const Assignment& a) { return quorum_key(canonical(a.key)); });
  drop_misspelled_grants(all, *from_file, config.notices);
  std::move(from_file->begin(), from_file->end(), std::back_inserter(all));
  const bool dynamic =
      std::any_of(all.begin(), all.end(), [](const Assignment& a) { return a.key == "dynamicConfigFile"; });
  if (dynamic) {
    for (const Assignment& a : all) {
      if (!quorum_key(a.key)) continue;
      return std::unexpected(
          ConfigError{fmt::format("{}parameter: {} must be in a separate dynamic config file", a.where, a.key)});
    }
    KZ_TRY(auto members, file_assignments(source.dynamic_file, source.dynamic_text));
    for (Assignment& a : members) {
      if (a.key == "version") {
        return std::unexpected(ConfigError{a.where + "dynamic file shouldn't have version inside"});
      }
      if (quorum_key(a.key)) {
        all.push_back(std::move(a));
      } else {
        return std::unexpected(ConfigError{
            fmt::format("{}{}: only server, group and weight lines may be in a dynamic file", a.where, a.key)});
      }
    }
  }

  std::vector<std::string> problems;
  for (const Assignment& a : all) store_checking_comment(config, a, problems);
  if (!problems.empty()) return std::unexpected(ConfigError{join(problems, "\n")});
  if (dynamic) config.quorum.version = version_in_name(source.dynamic_file).value_or(0);
  // The servers cannot be checked until the caller has read the dynamic file.
  const bool unread = dynamic && source.dynamic_file.empty();
  const auto error = [&](const std::string& problem, bool unsupported) {
    const std::string where = source.file.empty() ? "" : source.file + ": ";
    return std::unexpected(ConfigError{.message = where + problem, .unsupported = unsupported, .whole_file = true});
  };
  if (const auto valid = check(config); !valid) return error(valid.error().text(), false);
  if (const auto valid = check_auth_providers(config); !valid) return error(valid.error().text(), true);
  for (const Fallible<void>& valid :
       {resolve_auth(config), check_server_lines(config), unread ? Fallible<void>() : check_ensemble(config)}) {
    if (!valid) return error(valid.error().text(), false);
  }
  const bool quorum = config.wants_quorum();
  for (const Assignment& a : all) {
    const std::string key = canonical(a.key);
    if (const ConfigKey* row = find_config_key(key)) {
      note(config, *row, a, quorum);
    } else if (key != "version" && is_ascii(key)) {  // config_mistakes() reports the others without quoting them
      config.notices.push_back(fmt::format("{}{}: unknown key, ignored", a.where, a.key));
    }
  }
  // Remove duplicate notices.
  std::vector<std::string> distinct;
  for (std::string& notice : config.notices) {
    if (std::find(distinct.begin(), distinct.end(), notice) == distinct.end()) distinct.push_back(std::move(notice));
  }
  config.notices = std::move(distinct);
  return config;
}

}  // namespace kz::zk
