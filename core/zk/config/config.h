// ZooConfig holds the parsed and validated settings of zoo.cfg and of the -Dzookeeper.* flags in SERVER_JVMFLAGS and
// JVMFLAGS. config_keys.cc lists every key of ZooKeeper 3.5 to 3.9. Unknown keys are allowed, as in Apache, and only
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
#include "core/zk/config/quorum_config.h"
#include "core/zk/protocol/digest_md5.h"
#include "core/zk/protocol/jute.h"

namespace kz::zk {

struct ZooConfig {
  // Server.
  int32_t tick_time_ms = 3000;
  std::string data_dir;      // exactly as written in the file
  std::string data_log_dir;  // data_dir when not given
  std::optional<uint16_t> client_port;
  std::string client_port_address;  // empty: any
  std::optional<uint16_t> secure_client_port;
  std::string secure_client_port_address;
  bool client_port_unification = false;  // clientPort accepts both TLS and plaintext
  int32_t handshake_limit = -1;          // concurrent TLS handshakes; 0 or less: no limit
  int32_t client_port_listen_backlog = -1;
  int32_t max_client_cnxns = 60;        // per address; 0 = no limit
  int32_t max_cnxns = 0;                // in total; 0 = no limit
  int32_t min_session_timeout_ms = -1;  // -1 is replaced with 2 ticks
  int32_t max_session_timeout_ms = -1;  // -1 is replaced with 20 ticks
  bool local_sessions_enabled = false;
  bool local_sessions_upgrading_enabled = false;
  std::vector<std::string> four_letter_whitelist{"srvr"};  // "*" = all

  // Log and snapshots.
  int64_t pre_alloc_size_kb = 65536;
  int64_t snap_count = 100000;
  int64_t snap_size_limit_kb = 4194304;
  int64_t txn_log_size_limit_kb = -1;
  int64_t commit_log_count = 500;
  double snapshot_size_factor = 0.33;
  bool force_sync = true;
  int64_t fsync_warning_threshold_ms = 1000;
  int32_t flush_delay_ms = 0;            // 0: flush immediately
  int32_t max_write_queue_poll_ms = -1;  // -1 is replaced with a third of flushDelay
  int32_t max_batch_size = 1000;         // 0: no limit
  std::string snapshot_compression;      // "", "gz", "snappy"
  bool snapshot_trust_empty = false;
  bool serialize_last_zxid = true;
  bool db_autocreate = true;
  bool datadir_autocreate = true;
  int32_t autopurge_snap_retain_count = 3;
  int32_t autopurge_purge_interval_h = 0;

  // Request processing.
  int32_t global_outstanding_limit = 1000;
  int64_t outstanding_bytes_max = 0;  // request bytes; derived from the available memory, not a key; 0: no limit
  bool leader_serves = true;
  bool skip_acl = false;
  bool extended_types_enabled = false;
  bool emulate_353_ttl_nodes = false;
  int32_t container_check_interval_ms = 60000;
  int32_t container_max_per_minute = 10000;
  int64_t container_max_never_used_ms = 0;
  bool enforce_quota = false;
  bool digest_enabled = true;
  bool close_session_txn_enabled = true;
  bool read_only_mode_enabled = false;
  bool reconfig_enabled = false;
  bool standalone_enabled = true;
  JuteLimits jute;
  int64_t large_request_max_bytes = 104857600;
  int64_t large_request_threshold = -1;       // bytes; -1: no request is large
  int32_t request_throttle_max_requests = 0;  // 0: no throttling
  int32_t request_throttle_stall_time_ms = 100;
  bool request_throttle_drop_stale = true;
  bool request_stale_latency_check = false;
  bool request_stale_connection_check = true;
  int32_t throttled_op_wait_time_ms = 0;  // 0: no limit
  int32_t session_less_timeout_ms = 10000;
  bool client_tcp_keep_alive = false;

  // Authentication.
  std::string super_digest;
  bool digest_scheme_enabled = true;
  std::string digest_algorithm = "SHA1";
  std::string super_user;
  bool session_require_sasl = false;
  bool enforce_auth_enabled = false;
  std::vector<std::string> enforce_auth_schemes;
  std::vector<std::string> ensemble_auth_names;
  std::string x509_super_user;  // a certificate's subject
  bool eager_acl_check = false;
  // The schemes that have a provider: ip, digest and those added by authProvider.*.
  std::set<std::string, std::less<>> auth_schemes{"digest", "ip"};

  // SASL, for clients and between servers. The users and logins come from the JAAS file, which the caller reads after
  // parsing (apply_jaas in sasl_config.h).
  std::string jaas_file;
  std::string sasl_section = "Server";
  std::optional<SaslUsers> sasl_users;     // null: no DIGEST-MD5
  std::set<std::string> sasl_super_users;  // superUser, superUser.*
  std::string sasl_super_password;         // overrides the JAAS password of the user "super"
  std::string sasl_any_user;               // letAnySaslUserDoX
  bool sasl_failed_clients_allowed = false;
  bool quorum_sasl_enabled = false;
  bool quorum_sasl_required_of_learners = false;  // serverRequireSasl
  bool quorum_sasl_used_as_learner = false;       // learnerRequireSasl
  std::string quorum_sasl_server_section = "QuorumServer";
  std::string quorum_sasl_learner_section = "QuorumLearner";
  SaslUsers quorum_sasl_users;
  std::string quorum_sasl_user, quorum_sasl_password;
  std::optional<sasl::KerberosLogin> sasl_kerberos, quorum_kerberos_server;  // null: no GSSAPI
  std::optional<sasl::KerberosClient> quorum_kerberos_learner;
  std::string quorum_kerberos_service = "zkquorum/localhost";
  std::string auth_to_local = "DEFAULT";
  sasl::KerberosRules kerberos_rules;  // parsed from auth_to_local
  bool kerberos_remove_host = false, kerberos_remove_realm = false;
  bool kerberos_canonical_hosts = false;  // the servers' principals name the canonical hosts of the server.N lines

  // TLS between servers. The ssl.quorum.* settings are in `values`.
  bool quorum_tls = false;               // sslQuorum
  bool quorum_port_unification = false;  // the quorum and election ports accept both TLS and plaintext
  bool quorum_tls_reload = false;        // sslQuorumReloadCertFiles

  // Connection throttle (token bucket, 3.6).
  int32_t throttle_tokens = 0;
  int32_t throttle_fill_time_ms = 1;
  int32_t throttle_fill_count = 1;
  int32_t throttle_freeze_time_ms = -1;  // -1: no drop probability
  double throttle_drop_increase = 0.02;
  double throttle_drop_decrease = 0.002;
  double throttle_decrease_ratio = 0;
  bool throttle_weight_enabled = false;
  int32_t throttle_global_weight = 3;
  int32_t throttle_local_weight = 1;
  int32_t throttle_renew_weight = 2;

  // Ensemble.
  int32_t init_limit = 0;
  int32_t sync_limit = 0;
  int32_t connect_to_learner_limit = 0;  // ticks; 0: use the built-in timeout
  int32_t leader_connect_delay_ms = 20;  // between attempts
  int32_t epoch_wait_max_ms = -1;        // maxTimeToWaitForEpoch; -1: initLimit
  int32_t snapshot_syncs_max = 10;       // limits on concurrent observer syncs
  int32_t diff_syncs_max = 100;
  std::string oracle_path;                // for two-server ensembles: "1" in this file lets this server continue alone
  std::string peer_type = "participant";  // lower case
  bool quorum_listen_on_all_ips = false;
  bool sync_enabled = true;  // an observer keeps a log and takes snapshots
  std::string dynamic_config_file;
  int32_t cnx_timeout_ms = 5000;
  int32_t quorum_cnxn_timeout_ms = -1;  // -1: syncLimit
  bool tcp_keep_alive = false;
  int32_t fle_min_notification_ms = 200;
  int32_t fle_max_notification_ms = 60000;
  int32_t election_port_bind_retry = 3;     // 0: retry forever; applies at startup only if set explicitly
  uint16_t observer_master_port = 0;        // 0: followers do not serve observers
  int32_t observer_reconnect_delay_ms = 0;  // upper bounds of random delays
  int32_t observer_election_delay_ms = 200;
  bool multi_address_enabled = false;
  bool reachability_check_enabled = true;  // try the next address of a server after the timeout below
  int32_t reachability_check_timeout_ms = 1000;
  bool force_snapshot_sync = false;
  QuorumConfig quorum;  // server, group and weight lines; empty in standalone mode
  std::optional<int64_t> initial_zxid;

  // Admin server, metrics.
  bool admin_enabled = true;
  uint16_t admin_port = 8080;
  std::string admin_address = "0.0.0.0";
  std::string admin_command_url = "/commands";
  int32_t admin_idle_timeout_ms = 30000;
  bool admin_port_unification = false;  // HTTP and HTTPS
  bool admin_force_https = false;
  bool admin_need_client_auth = false;
  bool admin_snapshot_enabled = true;
  bool admin_restore_enabled = true;
  int32_t admin_rate_limit_interval_ms = 300000;  // between two snapshot commands, and between two restore commands
  std::string metrics_provider = "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider";
  std::string metrics_http_host = "0.0.0.0";
  uint16_t metrics_http_port = 7000;
  bool metrics_export_process = true;  // exportJvmInfo; exports the process_* metrics

  bool audit_enabled = false;
  std::string process_user;  // the OS user, for the audit log; set by the caller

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

// Describes a key, for `--help` and tests: its usual spelling, its allowed values, and whether it has an effect.
struct ConfigKey {
  std::string_view name;  // "tickTime"; ends in '*' for families (server.*, ssl.*)
  std::string_view allowed;
  bool honored;
  std::string_view ignored;  // "ignored: <reason>" if the key has no effect in kz; otherwise empty
};
std::vector<ConfigKey> config_keys();

}  // namespace kz::zk
