// ZooConfig holds the parsed and validated settings of zoo.cfg and of the -Dzookeeper.* flags in SERVER_JVMFLAGS and
// JVMFLAGS. config_keys.h lists every key of ZooKeeper 3.5 to 3.9. Unknown keys are allowed, as in Apache, and only
// produce a notice. Source: QuorumPeerConfig @ 3.8.0. Immutable after parsing.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"
#include "core/sasl/kerberos_login.h"
#include "core/sasl/kerberos_rules.h"
#include "core/zk/config/config_keys.h"
#include "core/zk/config/quorum_config.h"
#include "core/zk/protocol/digest_md5.h"
#include "core/zk/protocol/jute.h"

namespace kz::zk {

struct ZooConfig {
  // One member for each X row of config_keys.h. Parsing replaces the defaults that depend on other keys.
#define KZ_ZOO_MEMBER(type, member, default_value, ...) type member = default_value;
#define KZ_ZOO_NO_MEMBER(...)
  KZ_ZOO_CONFIG_TABLE(KZ_ZOO_MEMBER, KZ_ZOO_NO_MEMBER, KZ_ZOO_NO_MEMBER)
#undef KZ_ZOO_MEMBER
#undef KZ_ZOO_NO_MEMBER

  JuteLimits jute;
  QuorumConfig quorum;  // server, group and weight lines; empty in standalone mode
  // The schemes that have a provider: ip, digest and those added by authProvider.*.
  std::set<std::string, std::less<>> auth_schemes{"digest", "ip"};
  std::set<std::string> sasl_super_users;  // superUser, superUser.*
  sasl::KerberosRules kerberos_rules;      // parsed from auth_to_local

  // The users and logins of the JAAS file, which the caller reads after parsing (apply_jaas in sasl_config.h).
  std::optional<SaslUsers> sasl_users;  // null: no DIGEST-MD5
  SaslUsers quorum_sasl_users;
  std::string quorum_sasl_user, quorum_sasl_password;
  std::optional<sasl::KerberosLogin> sasl_kerberos, quorum_kerberos_server;  // null: no GSSAPI
  std::optional<sasl::KerberosClient> quorum_kerberos_learner;

  // Set by the caller.
  int64_t outstanding_bytes_max = 0;  // request bytes; derived from the available memory; 0: no limit
  std::string process_user;           // the OS user, for the audit log

  std::string source_text;  // the content of zoo.cfg
  // All assignments by key (without "zookeeper."), and the notices to log at startup.
  std::map<std::string, std::string> values;
  std::vector<std::string> notices;

  // How long to wait for one address of a server before also trying the next. 0: wait until it fails.
  int32_t address_stagger_ms() const {
    return multi_address_enabled && reachability_check_enabled ? reachability_check_timeout_ms : 0;
  }

  // Returns true if the server runs in an ensemble: there are several voters, or one with standaloneEnabled=false.
  bool wants_quorum() const;
};

// `message` has one line per problem, such as "zoo.cfg:7: tickTime=abc: not a number (allowed: 1 to 2147483647)".
// Not a Failure, because callers branch on the flags.
struct ConfigError {
  std::string message;
  bool unsupported = false;  // the configuration is valid for Apache but needs a feature that kz lacks
  bool whole_file = false;   // each line is valid on its own, but keys are missing or contradict each other
  bool bad_myid = false;     // the myid file is missing or does not match a server line; set by load_zoo_config()
};

struct ConfigSource {
  std::string file;          // the file name, for messages; if it is empty, they have no location
  std::string text;          // the file's content
  std::string jvm_flags;     // -D options, quoted as in JAVA_TOOL_OPTIONS
  std::string dynamic_file;  // name and content of dynamicConfigFile, which the caller reads after a first parse
  std::string dynamic_text;
};
std::expected<ZooConfig, ConfigError> parse_zoo_config(const ConfigSource& source);

}  // namespace kz::zk
