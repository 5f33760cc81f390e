#include "core/zk/config/config_keys.h"

namespace kz::zk {
namespace {

using enum ValueKind;
using enum KeyUse;
using Z = ZooConfig;
constexpr int64_t kInt = std::numeric_limits<int32_t>::max();
constexpr int64_t kLong = std::numeric_limits<int64_t>::max();
constexpr int64_t kPort = 65535;

void set_jute_max(ZooConfig& c, int64_t value) {
  // jute.maxbuffer.extrasize defaults to this value (see check() in config.cc).
  c.jute.max_buffer = value;
}
void set_jute_extra(ZooConfig& c, int64_t value) { c.jute.extra_size = value; }

// For the keys that Apache's wiki on quorum SASL documents but Apache's server does not read.
constexpr const char* kWrongLoginContextKey =
    "ignored, as in Apache ZooKeeper: the key is quorum.auth.server.saslLoginContext, or "
    "quorum.auth.learner.saslLoginContext";
constexpr const char* kNoFipsMode =
    "ignored: kz has no FIPS mode; it verifies host names as ssl.hostnameVerification says, and allows DIGEST-MD5";
constexpr const char* kNoRequiredScheme =
    "ignored, as in Apache ZooKeeper: clients without a login can still connect; to reject them, set "
    "sessionRequireClientSASLAuth=true";
constexpr const char* kNotApacheKey = "ignored, as in Apache ZooKeeper, which has no such key";
constexpr const char* kOneConnectionFactory = "ignored: kz has one network implementation, which also supports TLS";
constexpr const char* kNoAuditClass = "ignored: kz cannot load Java classes, and writes audit events only to its log";
constexpr const char* kOtherMetricsKey =
    "ignored: kz reads only className, httpHost, httpPort and exportJvmInfo, and serves metrics without TLS";
constexpr const char* kFixedHttpVersion = "ignored: the admin server always uses HTTP/1.1";
constexpr const char* kNoAddressLogin = "ignored: the admin server does not authorize a client by its address";
constexpr const char* kNoNetty = "ignored: kz does not use Netty";
constexpr const char* kNoJvm = "ignored: there is no JVM whose pauses could be measured";
// Only for keys that size or select the threads, queues, caches and sampling of Apache's server.
constexpr const char* kTuning = "ignored: it tunes the Java implementation";

constexpr KeyRow ignored(const char* why, KeyRow row) {
  row.why = why;
  return row;
}

const KeyRow kTable[] = {
    {"tickTime", kNumber, kHonored, &Z::tick_time_ms, 1, kInt},
    {"dataDir", kText, kHonored, &Z::data_dir, 0, 0, "a path"},
    {"dataLogDir", kText, kHonored, &Z::data_log_dir, 0, 0, "a path"},
    {"clientPort", kNumber, kHonored, &Z::client_port, 0, kPort},
    {"clientPortAddress", kText, kHonored, &Z::client_port_address, 0, 0, kAllowedHost},
    {"secureClientPort", kNumber, kHonored, &Z::secure_client_port, 0, kPort},
    {"secureClientPortAddress", kText, kHonored, &Z::secure_client_port_address, 0, 0, kAllowedHost},
    {"clientPortListenBacklog", kNumber, kHonored, &Z::client_port_listen_backlog, -1, kInt},
    {"observerMasterPort", kNumber, kEnsemble, &Z::observer_master_port, 0, kPort},
    {"initLimit", kNumber, kEnsemble, &Z::init_limit, 1, kInt},
    {"syncLimit", kNumber, kEnsemble, &Z::sync_limit, 1, kInt},
    {"connectToLearnerMasterLimit", kNumber, kEnsemble, &Z::connect_to_learner_limit, 0, kInt},
    {"electionAlg", kNumber, kEnsemble, {}, 3, 3},
    {"peerType", kChoice, kEnsemble, &Z::peer_type, 0, 0, "participant|observer"},
    {"maxClientCnxns", kNumber, kHonored, &Z::max_client_cnxns, -kInt, kInt},
    {"maxCnxns", kNumber, kHonored, &Z::max_cnxns, -kInt, kInt},
    {"minSessionTimeout", kNumber, kHonored, &Z::min_session_timeout_ms, -1, kInt},
    {"maxSessionTimeout", kNumber, kHonored, &Z::max_session_timeout_ms, -1, kInt},
    {"localSessionsEnabled", kBool, kEnsemble, &Z::local_sessions_enabled},
    {"localSessionsUpgradingEnabled", kBool, kEnsemble, &Z::local_sessions_upgrading_enabled},
    {"syncEnabled", kBool, kEnsemble, &Z::sync_enabled},
    {"observer.syncEnabled", kBool, kEnsemble, &Z::sync_enabled},
    {"quorumListenOnAllIPs", kBool, kEnsemble, &Z::quorum_listen_on_all_ips},
    {"standaloneEnabled", kBool, kHonored, &Z::standalone_enabled},
    {"reconfigEnabled", kBool, kEnsemble, &Z::reconfig_enabled},
    {"dynamicConfigFile", kText, kEnsemble, &Z::dynamic_config_file, 0, 0, "a path"},
    {"autopurge.snapRetainCount", kNumber, kHonored, &Z::autopurge_snap_retain_count},
    {"autopurge.purgeInterval", kNumber, kHonored, &Z::autopurge_purge_interval_h},
    {"4lw.commands.whitelist", kList, kHonored, &Z::four_letter_whitelist},
    {"globalOutstandingLimit", kNumber, kHonored, &Z::global_outstanding_limit, 1, kInt},
    {"preAllocSize", kNumber, kHonored, &Z::pre_alloc_size_kb, 0, kInt},
    {"snapCount", kNumber, kHonored, &Z::snap_count, 1, kInt},
    {"snapSizeLimitInKb", kNumber, kHonored, &Z::snap_size_limit_kb, std::numeric_limits<int64_t>::min(), kLong},
    {"txnLogSizeLimitInKb", kNumber, kHonored, &Z::txn_log_size_limit_kb, -1, kLong / 1024},
    {"commitLogCount", kNumber, kEnsemble, &Z::commit_log_count, 0, kInt},
    {"snapshotSizeFactor", kReal, kEnsemble, &Z::snapshot_size_factor},
    {"forceSync", kYesNo, kHonored, &Z::force_sync},
    {"fsync.warningthresholdms", kNumber, kHonored, &Z::fsync_warning_threshold_ms, 0, kLong},
    {"flushDelay", kNumber, kHonored, &Z::flush_delay_ms, 0, kInt},
    {"maxWriteQueuePollTime", kNumber, kHonored, &Z::max_write_queue_poll_ms, 0, kInt},
    {"maxBatchSize", kNumber, kHonored, &Z::max_batch_size, 0, kInt},
    {"leaderServes", kYesNo, kEnsemble, &Z::leader_serves},
    {"skipACL", kYesNo, kHonored, &Z::skip_acl},
    {"cnxTimeout", kNumber, kEnsemble, &Z::cnx_timeout_ms, 1, kInt},
    {"quorumCnxnTimeoutMs", kNumber, kEnsemble, &Z::quorum_cnxn_timeout_ms, -1, kInt},
    {"electionPortBindRetry", kNumber, kEnsemble, &Z::election_port_bind_retry, 0, kInt},
    {"fastleader.minNotificationInterval", kNumber, kEnsemble, &Z::fle_min_notification_ms, 1, kInt},
    {"fastleader.maxNotificationInterval", kNumber, kEnsemble, &Z::fle_max_notification_ms, 1, kInt},
    {"leader.maxTimeToWaitForEpoch", kNumber, kEnsemble, &Z::epoch_wait_max_ms, -1, kInt},
    {"leader.maxConcurrentSnapSyncs", kNumber, kEnsemble, &Z::snapshot_syncs_max, 1, kInt},
    {"leader.maxConcurrentDiffSyncs", kNumber, kEnsemble, &Z::diff_syncs_max, 1, kInt},
    {"leader.maxConcurrentSnapshots", kNumber, kEnsemble, &Z::snapshot_syncs_max, 1, kInt},  // its name in 3.5
    {"leader.maxConcurrentSnapshotTimeout",
     kNumber,
     kJava,
     {},
     0,
     kLong,
     "",
     "ignored: used only by 3.5; an observer over the limit is disconnected at once and retries"},
    ignored(kTuning, {"leader.ackLoggingFrequency", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"leader.closeSocketAsync", kBool, kJava}),
    ignored(kTuning, {"learner.closeSocketAsync", kBool, kJava}),
    ignored(kTuning, {"learner.asyncSending", kBool, kJava}),
    {"leaderConnectDelayDuringRetryMs", kNumber, kEnsemble, &Z::leader_connect_delay_ms, 0, kInt},
    {"forceSnapshotSync", kBool, kEnsemble, &Z::force_snapshot_sync},
    ignored(kTuning, {"follower.skipLearnerRequestToNextProcessor", kBool, kJava}),
    ignored(kTuning, {"forward_learner_requests_to_commit_processor_disabled", kBool, kJava}),
    {"observer.reconnectDelayMs", kNumber, kEnsemble, &Z::observer_reconnect_delay_ms, 0, kInt},
    {"observer.election.DelayMs", kNumber, kEnsemble, &Z::observer_election_delay_ms, 0, kInt},
    ignored(kTuning, {"observerMaster.sizeLimit", kNumber, kJava, {}, 0, kInt}),
    {"extendedTypesEnabled", kBool, kHonored, &Z::extended_types_enabled},
    {"emulate353TTLNodes", kBool, kHonored, &Z::emulate_353_ttl_nodes},
    {"znode.container.checkIntervalMs", kNumber, kHonored, &Z::container_check_interval_ms, 1, kInt},
    {"znode.container.maxPerMinute", kNumber, kHonored, &Z::container_max_per_minute, 1, kInt},
    {"znode.container.maxNeverUsedIntervalMs", kNumber, kHonored, &Z::container_max_never_used_ms, 0, kLong},
    {"enforceQuota", kBool, kHonored, &Z::enforce_quota},
    {"digest.enabled", kBool, kHonored, &Z::digest_enabled},
    {"closeSessionTxn.enabled", kBool, kHonored, &Z::close_session_txn_enabled},
    {"snapshot.compression.method", kChoice, kHonored, &Z::snapshot_compression, 0, 0, "|gz|snappy"},
    {"snapshot.trust.empty", kBool, kHonored, &Z::snapshot_trust_empty},
    {"serializeLastProcessedZxid.enabled", kBool, kHonored, &Z::serialize_last_zxid},
    {"db.autocreate", kBool, kEnsemble, &Z::db_autocreate},
    {"datadir.autocreate", kBool, kHonored, &Z::datadir_autocreate},
    ignored(kTuning, {"watchManagerName", kText, kJava, {}, 0, 0, kAllowedClassName}),
    ignored(kTuning, {"watcherCleanThreadsNum", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"watcherCleanThreshold", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"watcherCleanIntervalInSeconds", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"maxInProcessingDeadWatchers", kNumber, kJava, {}, -1, kInt}),
    ignored(kTuning, {"bitHashCacheSize", kNumber, kJava, {}, 0, kInt}),
    ignored(kTuning, {"maxResponseCacheSize", kNumber, kJava, {}, 0, kInt}),
    ignored(kTuning, {"maxGetChildrenResponseCacheSize", kNumber, kJava, {}, 0, kInt}),
    {"jute.maxbuffer", kNumber, kHonored, set_jute_max, 1024, kInt / 2},
    {"jute.maxbuffer.extrasize", kNumber, kHonored, set_jute_extra, 0, kInt / 2},
    {"largeRequestMaxBytes", kNumber, kHonored, &Z::large_request_max_bytes, 1, kInt},
    {"largeRequestThreshold", kNumber, kHonored, &Z::large_request_threshold, -1, kInt},
    {"request_throttle_max_requests", kNumber, kHonored, &Z::request_throttle_max_requests, 0, kInt},
    {"request_throttle_stall_time", kNumber, kHonored, &Z::request_throttle_stall_time_ms, 1, kInt},
    {"request_throttle_drop_stale", kBool, kHonored, &Z::request_throttle_drop_stale},
    {"request_stale_latency_check", kBool, kHonored, &Z::request_stale_latency_check},
    {"request_stale_connection_check", kBool, kHonored, &Z::request_stale_connection_check},
    ignored(kTuning, {"request_throttler.shutdownTimeout", kNumber, kJava, {}, 0, kInt}),
    {"throttled_op_wait_time", kNumber, kHonored, &Z::throttled_op_wait_time_ms, 0, kInt},
    {"connection_throttle_tokens", kNumber, kHonored, &Z::throttle_tokens, 0, kInt},
    {"connection_throttle_fill_time", kNumber, kHonored, &Z::throttle_fill_time_ms, 1, kInt},
    {"connection_throttle_fill_count", kNumber, kHonored, &Z::throttle_fill_count, 1, kInt},
    {"connection_throttle_freeze_time", kNumber, kHonored, &Z::throttle_freeze_time_ms, -1, kInt},
    {"connection_throttle_drop_increase", kReal, kHonored, &Z::throttle_drop_increase},
    {"connection_throttle_drop_decrease", kReal, kHonored, &Z::throttle_drop_decrease},
    {"connection_throttle_decrease_ratio", kReal, kHonored, &Z::throttle_decrease_ratio},
    {"connection_throttle_weight_enabled", kBool, kHonored, &Z::throttle_weight_enabled},
    {"connection_throttle_global_session_weight", kNumber, kHonored, &Z::throttle_global_weight, 1, kInt},
    {"connection_throttle_local_session_weight", kNumber, kHonored, &Z::throttle_local_weight, 1, kInt},
    {"connection_throttle_renew_session_weight", kNumber, kHonored, &Z::throttle_renew_weight, 1, kInt},
    ignored(kTuning, {"nio.numSelectorThreads", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"nio.numWorkerThreads", kNumber, kJava, {}, 0, kInt}),
    {"nio.sessionlessCnxnTimeout", kNumber, kHonored, &Z::session_less_timeout_ms, 1, kInt},
    ignored(kTuning, {"nio.directBufferBytes", kNumber, kJava, {}, 0, kInt}),
    ignored(kTuning, {"nio.shutdownTimeout", kNumber, kJava, {}, 0, kInt}),
    ignored(kTuning, {"commitProcessor.numWorkerThreads", kNumber, kJava, {}, 0, kInt}),
    ignored(kTuning, {"commitProcessor.maxReadBatchSize", kNumber, kJava, {}, -1, kInt}),
    ignored(kTuning, {"commitProcessor.maxCommitBatchSize", kNumber, kJava, {}, 1, kInt}),
    ignored(kTuning, {"commitProcessor.shutdownTimeout", kNumber, kJava, {}, 0, kInt}),
    ignored(kOneConnectionFactory, {"serverCnxnFactory", kText, kJava, {}, 0, 0, kAllowedClassName}),
    ignored(kNoNetty, {"netty.advancedFlowControl.enabled", kBool, kJava}),
    {"netty.server.outstandingHandshake.limit", kNumber, kHonored, &Z::handshake_limit, -1, kInt},
    ignored(kNoNetty, {"netty.server.earlyDropSecureConnectionHandshakes", kBool, kJava}),
    {"tcpKeepAlive", kBool, kEnsemble, &Z::tcp_keep_alive},
    {"clientTcpKeepAlive", kBool, kHonored, &Z::client_tcp_keep_alive},
    {"enableEagerACLCheck", kBool, kEnsemble, &Z::eager_acl_check},
    {"readonlymode.enabled", kBool, kEnsemble, &Z::read_only_mode_enabled},
    {"admin.enableServer", kBool, kHonored, &Z::admin_enabled},
    {"admin.serverPort", kNumber, kHonored, &Z::admin_port, 0, kPort},
    {"admin.serverAddress", kText, kHonored, &Z::admin_address, 0, 0, kAllowedHost},
    {"admin.commandURL", kText, kHonored, &Z::admin_command_url, 0, 0, "a path"},
    {"admin.idleTimeout", kNumber, kHonored, &Z::admin_idle_timeout_ms, 1, kInt},
    {"admin.portUnification", kBool, kHonored, &Z::admin_port_unification},
    {"admin.forceHttps", kBool, kHonored, &Z::admin_force_https},
    {"admin.needClientAuth", kBool, kHonored, &Z::admin_need_client_auth},
    {"admin.snapshot.enabled", kBool, kHonored, &Z::admin_snapshot_enabled},
    {"admin.restore.enabled", kBool, kHonored, &Z::admin_restore_enabled},
    {"admin.rateLimiterIntervalInMS", kNumber, kHonored, &Z::admin_rate_limit_interval_ms, 0, kInt},
    ignored(kFixedHttpVersion, {"admin.httpVersion", kNumber, kJava, {}, 9, 30}),
    {"metricsProvider.className", kText, kHonored, &Z::metrics_provider, 0, 0, kAllowedClassName},
    {"metricsProvider.httpHost", kText, kHonored, &Z::metrics_http_host, 0, 0, kAllowedHost},
    {"metricsProvider.httpPort", kNumber, kHonored, &Z::metrics_http_port, 0, kPort},
    {"metricsProvider.exportJvmInfo", kBool, kHonored, &Z::metrics_export_process},
    ignored(kOtherMetricsKey, {"metricsProvider.*", kText, kJava, {}, 0, 0, "text"}),
    {"pathStats.*",
     kText,
     kJava,
     {},
     0,
     0,
     "text",
     "ignored: paths are not sampled; read_per_namespace and write_per_namespace in mntr count by top-level node"},
    {"audit.enable", kBool, kHonored, &Z::audit_enabled},
    ignored(kNoAuditClass, {"audit.impl.class", kText, kJava, {}, 0, 0, kAllowedClassName}),
    {"authProvider.*", kText, kHonored, {}, 0, 0, kAllowedClassName},
    {"sslQuorum", kBool, kEnsemble, &Z::quorum_tls},
    {"portUnification", kBool, kEnsemble, &Z::quorum_port_unification},
    {"client.portUnification", kBool, kHonored, &Z::client_port_unification},
    {"client.certReload", kBool, kHonored},  // since ZooKeeper 3.9.0; cmd/server/zookeeper/client_service.cc reads it
    {"sslQuorumReloadCertFiles", kBool, kEnsemble, &Z::quorum_tls_reload},
    {"fips-mode", kBool, kJava, {}, 0, 0, "", kNoFipsMode},
    {"ssl.sslProvider", kText, kJava, {}, 0, 0, "text", "ignored: kz always uses OpenSSL"},
    {"ssl.quorum.*", kText, kHonored, {}, 0, 0, "text"},  // core/tls/settings.cc reads them
    {"ssl.*", kText, kHonored, {}, 0, 0, "text"},         // core/tls/settings.cc reads them
    {"IPAuthenticationProvider.usexforwardedfor", kBool, kJava, {}, 0, 0, "", kNoAddressLogin},
    {"X509AuthenticationProvider.superUser", kText, kHonored, &Z::x509_super_user, 0, 0, "a distinguished name"},
    {"DigestAuthenticationProvider.superDigest", kText, kHonored, &Z::super_digest, 0, 0, "super:base64"},
    {"DigestAuthenticationProvider.enabled", kBool, kHonored, &Z::digest_scheme_enabled},
    {"DigestAuthenticationProvider.digestAlg", kText, kHonored, &Z::digest_algorithm, 0, 0, "a digest algorithm"},
    {"superUser", kText, kHonored, &Z::super_user, 0, 0, "a user name"},
    {"superUser.*", kText, kHonored, {}, 0, 0, "a user name"},
    {"java.security.auth.login.config", kText, kHonored, &Z::jaas_file, 0, 0, "a path"},
    {"sasl.serverconfig", kText, kHonored, &Z::sasl_section, 0, 0, "a section of the JAAS file"},
    {"SASLAuthenticationProvider.superPassword", kText, kHonored, &Z::sasl_super_password, 0, 0, "text"},
    {"letAnySaslUserDoX", kText, kHonored, &Z::sasl_any_user, 0, 0, "text"},
    ignored(kNoRequiredScheme, {"requireClientAuthScheme", kText, kJava, {}, 0, 0, "text"}),
    {"sessionRequireClientSASLAuth", kBool, kHonored, &Z::session_require_sasl},
    {"enforce.auth.enabled", kBool, kHonored, &Z::enforce_auth_enabled},
    {"enforce.auth.schemes", kList, kHonored, &Z::enforce_auth_schemes},
    {"ensembleAuthName", kList, kHonored, &Z::ensemble_auth_names},
    {"allowSaslFailedClients", kBool, kHonored, &Z::sasl_failed_clients_allowed},
    {"kerberos.removeHostFromPrincipal", kLowerCaseBool, kHonored, &Z::kerberos_remove_host},
    {"kerberos.removeRealmFromPrincipal", kLowerCaseBool, kHonored, &Z::kerberos_remove_realm},
    {"kerberos.canonicalizeHostNames", kBool, kEnsemble, &Z::kerberos_canonical_hosts},
    ignored(kNotApacheKey, {"jaasLoginRenew", kText, kJava, {}, 0, 0, "text"}),
    {"security.auth_to_local", kText, kHonored, &Z::auth_to_local, 0, 0, "rules, separated by spaces"},
    {"quorum.auth.enableSasl", kBool, kEnsemble, &Z::quorum_sasl_enabled},
    {"quorum.auth.serverRequireSasl", kBool, kEnsemble, &Z::quorum_sasl_required_of_learners},
    {"quorum.auth.learnerRequireSasl", kBool, kEnsemble, &Z::quorum_sasl_used_as_learner},
    {"quorum.auth.server.saslLoginContext", kText, kEnsemble, &Z::quorum_sasl_server_section, 0, 0, "text"},
    {"quorum.auth.learner.saslLoginContext", kText, kEnsemble, &Z::quorum_sasl_learner_section, 0, 0, "text"},
    {"quorum.auth.server.loginContext", kText, kJava, {}, 0, 0, "text", kWrongLoginContextKey},
    {"quorum.auth.learner.loginContext", kText, kJava, {}, 0, 0, "text", kWrongLoginContextKey},
    {"quorum.auth.kerberos.servicePrincipal", kText, kEnsemble, &Z::quorum_kerberos_service, 0, 0, "NAME/HOST"},
    ignored(kTuning, {"quorum.cnxn.threads.size", kNumber, kJava, {}, 1, kInt}),
    {"multiAddress.enabled", kBool, kEnsemble, &Z::multi_address_enabled},
    {"multiAddress.reachabilityCheckTimeoutMs", kNumber, kEnsemble, &Z::reachability_check_timeout_ms, 1, kInt},
    {"multiAddress.reachabilityCheckEnabled", kBool, kEnsemble, &Z::reachability_check_enabled},
    {"oraclePath", kText, kEnsemble, &Z::oracle_path, 0, 0, "a path"},
    ignored(kNoJvm, {"jvm.pause.monitor", kBool, kJava}),
    ignored(kNoJvm, {"jvm.pause.info-threshold.ms", kNumber, kJava, {}, 0, kInt}),
    ignored(kNoJvm, {"jvm.pause.warn-threshold.ms", kNumber, kJava, {}, 0, kInt}),
    ignored(kNoJvm, {"jvm.pause.sleep.time.ms", kNumber, kJava, {}, 0, kInt}),
    {"testingonly.initialZxid", kNumber, kEnsemble, &Z::initial_zxid, 0, kLong},
    {"server.*", kText, kHonored, {}, 0, 0, "host:port:port[:participant|:observer][;[host:]port]"},
    {"group.*", kText, kEnsemble, {}, 0, 0, "server ids separated by ':'"},
    {"weight.*", kText, kEnsemble, {}, 0, 0, "a number from 0"},
};

}  // namespace

std::span<const KeyRow> key_table() { return kTable; }

std::string allowed_text(const KeyRow& row) {
  switch (row.kind) {
    case kBool:
      return "true or false";
    case kLowerCaseBool:
      return "true or false, in lower case";
    case kYesNo:
      return "yes or no";
    case kNumber:
      return row.min == row.max ? std::to_string(row.min) : std::to_string(row.min) + " to " + std::to_string(row.max);
    case kReal:
      return "a decimal number";
    case kList:
      return "a list separated by commas";
    case kText:
      return row.choices;
    case kChoice: {
      std::string text;
      std::string_view left = row.choices;
      for (;;) {
        const size_t bar = left.find('|');
        const std::string_view one = left.substr(0, bar);
        text += one.empty() ? "empty" : std::string(one);
        if (bar == std::string_view::npos) return text;
        left.remove_prefix(bar + 1);
        text += left.find('|') == std::string_view::npos ? " or " : ", ";
      }
    }
  }
  return {};
}

std::vector<ConfigKey> config_keys() {
  std::vector<ConfigKey> keys;
  static const std::vector<std::string> kAllowed = [] {
    std::vector<std::string> texts;
    for (const KeyRow& row : kTable) texts.push_back(allowed_text(row));
    return texts;
  }();
  for (size_t i = 0; i < kAllowed.size(); ++i) {
    const KeyRow& row = kTable[i];
    keys.push_back({row.name, kAllowed[i], row.use == kHonored, row.use == kJava ? row.why : ""});
  }
  return keys;
}

}  // namespace kz::zk
