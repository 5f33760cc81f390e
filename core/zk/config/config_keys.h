// The table of zoo.cfg keys. ZooConfig's members, the parser, `kz config explain` and the reference all derive from it.
// config_table.h defines the syntaxes and the traits.
// Source: QuorumPeerConfig, ZooKeeper Administrator's Guide @ 3.5 to 3.9.
#pragma once

// clang-format off
// X(type, member, default, "key", syntax, traits, "description"[, "the default in words"]): a member of ZooConfig
// OTHER("key", target or {}, syntax, traits, "description"[, "default"]): an alias, or a key without a member of its own
// IGNORED("key", syntax, notice, "description", "default"): a key that has no effect in kz
// A key that ends in '*' matches any suffix. The first row that matches applies.
#define KZ_ZOO_CONFIG_TABLE(X, OTHER, IGNORED) \
  X(int32_t, tick_time_ms, 3000, "tickTime", as_number(1), kStrict, "Basic time unit in milliseconds. Session timeouts, initLimit and syncLimit are based on it.") \
  X(std::string, data_dir, {}, "dataDir", kAsPath, kNoTraits, "Directory for snapshots and the myid file. It also holds the transaction logs unless dataLogDir is set.") \
  X(std::string, data_log_dir, {}, "dataLogDir", kAsPath, kNoTraits, "Directory for transaction logs. A dedicated disk reduces write latency.", "dataDir") \
  X(std::optional<uint16_t>, client_port, {}, "clientPort", kAsPort, kStrict, "Port for plaintext client connections.") \
  X(std::string, client_port_address, {}, "clientPortAddress", kAsHost, kNoTraits, "Bind address of clientPort.", "0.0.0.0") \
  X(std::optional<uint16_t>, secure_client_port, {}, "secureClientPort", kAsPort, kStrict | kFileOnly, "Port for TLS client connections. Apache ZooKeeper requires the Netty connection factory for it.") \
  X(std::string, secure_client_port_address, {}, "secureClientPortAddress", kAsHost, kFileOnly, "Bind address of secureClientPort.", "0.0.0.0") \
  X(int32_t, client_port_listen_backlog, -1, "clientPortListenBacklog", as_number(-1), kStrict, "Listen backlog of the client port; -1 means 50.") \
  X(uint16_t, observer_master_port, 0, "observerMasterPort", kAsPort, kEnsemble | kStrict, "Port on which a follower accepts connections from observers; 0 disables it.") \
  X(int32_t, init_limit, 0, "initLimit", as_number(1), kEnsemble | kStrict, "Time, in ticks, for a follower to connect to the leader and sync with it.", "required in an ensemble") \
  X(int32_t, sync_limit, 0, "syncLimit", as_number(1), kEnsemble | kStrict, "Time, in ticks, that the leader and a follower wait for each other before disconnecting.", "required in an ensemble") \
  X(int32_t, connect_to_learner_limit, 0, "connectToLearnerMasterLimit", as_number(0), kEnsemble | kStrict, "Time, in ticks, for a learner to connect to the leader or observer master; 0 uses initLimit.") \
  OTHER("electionAlg", {}, as_number(3, 3), kEnsemble | kStrict, "Leader election algorithm. Only 3 (fast leader election) is supported.", "3") \
  X(std::string, peer_type, "participant", "peerType", as_choice("participant|observer"), kEnsemble | kStrict, "Role of this server: participant or observer.") \
  X(int32_t, max_client_cnxns, 60, "maxClientCnxns", as_number(-INT32_MAX), kStrict, "Maximum number of connections from one IP address; 0 means unlimited.") \
  X(int32_t, max_cnxns, 0, "maxCnxns", as_number(-INT32_MAX), kNoTraits, "Maximum number of client connections in total; 0 means unlimited.") \
  X(int32_t, min_session_timeout_ms, -1, "minSessionTimeout", as_number(-1), kStrict, "Minimum session timeout that a client can negotiate, in milliseconds.", "2 ticks") \
  X(int32_t, max_session_timeout_ms, -1, "maxSessionTimeout", as_number(-1), kStrict, "Maximum session timeout that a client can negotiate, in milliseconds.", "20 ticks") \
  X(bool, local_sessions_enabled, false, "localSessionsEnabled", kAsBool, kEnsemble | kStrict, "Whether sessions are local to one server, so that creating one needs no quorum write.") \
  X(bool, local_sessions_upgrading_enabled, false, "localSessionsUpgradingEnabled", kAsBool, kEnsemble | kStrict, "Whether a local session becomes global when it creates an ephemeral znode.") \
  X(bool, sync_enabled, true, "syncEnabled", kAsBool, kEnsemble | kStrict, "Whether observers write transaction logs and snapshots to disk.") \
  OTHER("observer.syncEnabled", &ZooConfig::sync_enabled, kAsBool, kEnsemble, "System property form of syncEnabled.") \
  X(bool, quorum_listen_on_all_ips, false, "quorumListenOnAllIPs", kAsBool, kEnsemble | kStrict | kGrantsAccess | kFileOnly, "Whether the quorum and election ports listen on all addresses.") \
  X(bool, standalone_enabled, true, "standaloneEnabled", kAsBool, kStrict, "Whether a configuration with a single server runs in standalone mode.") \
  X(bool, reconfig_enabled, false, "reconfigEnabled", kAsBool, kEnsemble | kStrict | kGrantsAccess | kFileOnly, "Whether the ensemble's membership can be changed at run time.") \
  X(std::string, dynamic_config_file, {}, "dynamicConfigFile", kAsPath, kEnsemble, "File that contains the server.N lines for dynamic reconfiguration.") \
  X(int32_t, autopurge_snap_retain_count, 3, "autopurge.snapRetainCount", as_number(INT32_MIN), kStrict, "Number of snapshots that automatic purging keeps; at least 3.") \
  X(int32_t, autopurge_purge_interval_h, 0, "autopurge.purgeInterval", as_number(INT32_MIN), kStrict, "Hours between automatic purges of old snapshots and transaction logs; 0 disables them.") \
  X(std::vector<std::string>, four_letter_whitelist, {"srvr"}, "4lw.commands.whitelist", kAsList, kGrantsAccess, "Four-letter commands to enable, separated by commas, or * for all.") \
  X(int32_t, global_outstanding_limit, 1000, "globalOutstandingLimit", as_number(1), kNoTraits, "Number of queued requests at which the server stops reading from clients.") \
  X(int64_t, pre_alloc_size_kb, 65536, "preAllocSize", as_number(0), kNoTraits, "Size of the blocks in which transaction logs are preallocated, in kilobytes.") \
  X(int64_t, snap_count, 100000, "snapCount", as_number(1), kNoTraits, "Maximum number of transactions between snapshots. The actual number is randomized.") \
  X(int64_t, snap_size_limit_kb, 4194304, "snapSizeLimitInKb", as_number(INT64_MIN, INT64_MAX), kNoTraits, "Maximum size of the transactions between snapshots, in kilobytes.") \
  X(int64_t, txn_log_size_limit_kb, -1, "txnLogSizeLimitInKb", as_number(-1, INT64_MAX / 1024), kNoTraits, "Size in kilobytes at which the transaction log is rolled; -1 means no limit.") \
  X(int64_t, commit_log_count, 500, "commitLogCount", as_number(0), kEnsemble, "Number of committed proposals kept in memory for DIFF syncs.") \
  X(double, snapshot_size_factor, 0.33, "snapshotSizeFactor", kAsReal, kEnsemble, "Largest size of the transaction log, as a fraction of the snapshot size, that is used to sync a learner.") \
  X(bool, force_sync, true, "forceSync", kAsYesNo, kNoTraits, "Whether the transaction log is fsynced before a write is acknowledged.") \
  X(int64_t, fsync_warning_threshold_ms, 1000, "fsync.warningthresholdms", as_number(0, INT64_MAX), kNoTraits, "An fsync that takes longer than this many milliseconds is logged as a warning.") \
  X(int32_t, flush_delay_ms, 0, "flushDelay", as_number(0), kNoTraits, "Milliseconds to delay a flush of the transaction log in order to batch more writes.") \
  X(int32_t, max_write_queue_poll_ms, -1, "maxWriteQueuePollTime", as_number(0), kNoTraits, "Milliseconds to wait for another write before flushing, if flushDelay is set.", "flushDelay/3") \
  X(int32_t, max_batch_size, 1000, "maxBatchSize", as_number(0), kNoTraits, "Maximum number of transactions per flush; 0 means unlimited.") \
  X(bool, leader_serves, true, "leaderServes", kAsYesNo, kEnsemble, "Whether the leader accepts client connections.") \
  X(bool, skip_acl, false, "skipACL", kAsYesNo, kGrantsAccess, "Whether ACL checks are skipped, which gives every client full access.") \
  X(int32_t, cnx_timeout_ms, 5000, "cnxTimeout", as_number(1), kEnsemble, "Timeout for opening a leader election connection, in milliseconds.") \
  X(int32_t, quorum_cnxn_timeout_ms, -1, "quorumCnxnTimeoutMs", as_number(-1), kEnsemble | kStrict, "Read timeout of leader election connections, in milliseconds; -1 uses syncLimit.") \
  X(int32_t, election_port_bind_retry, 3, "electionPortBindRetry", as_number(0), kEnsemble, "Number of attempts to bind the election port; 0 means unlimited. At startup, it applies only if it is set.") \
  X(int32_t, fle_min_notification_ms, 200, "fastleader.minNotificationInterval", as_number(1), kEnsemble, "Initial interval for resending election notifications, in milliseconds.") \
  X(int32_t, fle_max_notification_ms, 60000, "fastleader.maxNotificationInterval", as_number(1), kEnsemble, "Maximum interval for resending election notifications, in milliseconds.") \
  X(int32_t, epoch_wait_max_ms, -1, "leader.maxTimeToWaitForEpoch", as_number(-1), kEnsemble, "Milliseconds that a new leader waits for a quorum to agree on its epoch before it steps down; -1 uses initLimit.") \
  X(int32_t, snapshot_syncs_max, 10, "leader.maxConcurrentSnapSyncs", as_number(1), kEnsemble, "Maximum number of concurrent SNAP syncs.") \
  X(int32_t, diff_syncs_max, 100, "leader.maxConcurrentDiffSyncs", as_number(1), kEnsemble, "Maximum number of concurrent DIFF syncs.") \
  OTHER("leader.maxConcurrentSnapshots", &ZooConfig::snapshot_syncs_max, as_number(1), kEnsemble, "Former name of leader.maxConcurrentSnapSyncs.") \
  IGNORED("leader.maxConcurrentSnapshotTimeout", as_number(0, INT64_MAX), "ignored: used only by 3.5; an observer over the limit is disconnected at once and retries", "Milliseconds to wait when the limit of concurrent SNAP syncs is reached.", "5000") \
  IGNORED("leader.ackLoggingFrequency", as_number(1), kTuning, "The leader measures the acknowledgment latency of one in this many proposals.", "1000") \
  IGNORED("leader.closeSocketAsync", kAsBool, kTuning, "Whether the leader closes learner sockets in the background.", "false") \
  IGNORED("learner.closeSocketAsync", kAsBool, kTuning, "Whether a learner closes its socket to the leader in the background.", "false") \
  IGNORED("learner.asyncSending", kAsBool, kTuning, "Whether a learner sends packets to the leader asynchronously.", "false") \
  X(int32_t, leader_connect_delay_ms, 20, "leaderConnectDelayDuringRetryMs", as_number(0), kEnsemble, "Delay between attempts to connect to the leader, in milliseconds. Apache ZooKeeper's default is 100.") \
  X(bool, force_snapshot_sync, false, "forceSnapshotSync", kAsBool, kEnsemble, "Whether the leader always uses a SNAP sync. Intended for testing.") \
  IGNORED("follower.skipLearnerRequestToNextProcessor", kAsBool, kTuning, "Whether requests from observers bypass a follower's commit processor.", "false") \
  IGNORED("forward_learner_requests_to_commit_processor_disabled", kAsBool, kTuning, "Whether requests from learners bypass the leader's commit processor.", "false") \
  X(int32_t, observer_reconnect_delay_ms, 0, "observer.reconnectDelayMs", as_number(0), kEnsemble, "Upper bound of the random delay before an observer reconnects to the leader, in milliseconds.") \
  X(int32_t, observer_election_delay_ms, 200, "observer.election.DelayMs", as_number(0), kEnsemble, "Upper bound of the random delay before a disconnected observer looks for the leader, in milliseconds.") \
  IGNORED("observerMaster.sizeLimit", as_number(0), kTuning, "Maximum size of the committed packets that an observer master keeps for its observers.", "32 MiB") \
  X(bool, extended_types_enabled, false, "extendedTypesEnabled", kAsBool, kNoTraits, "Whether TTL znodes are enabled.") \
  X(bool, emulate_353_ttl_nodes, false, "emulate353TTLNodes", kAsBool, kNoTraits, "Whether TTL znodes written by ZooKeeper 3.5.3 are recognized.") \
  X(int32_t, container_check_interval_ms, 60000, "znode.container.checkIntervalMs", as_number(1), kUnprefixed, "Interval between checks for empty container znodes and expired TTL znodes, in milliseconds.") \
  X(int32_t, container_max_per_minute, 10000, "znode.container.maxPerMinute", as_number(1), kUnprefixed, "Maximum number of container and TTL znodes deleted per minute.") \
  X(int64_t, container_max_never_used_ms, 0, "znode.container.maxNeverUsedIntervalMs", as_number(0, INT64_MAX), kUnprefixed, "Milliseconds after which a container znode that never had children is deleted; 0 means never.") \
  X(bool, enforce_quota, false, "enforceQuota", kAsBool, kNoTraits, "Whether writes that exceed a hard quota are rejected.") \
  X(bool, digest_enabled, true, "digest.enabled", kAsBool, kNoTraits, "Whether transactions and snapshots carry a digest of the data tree, to detect inconsistencies.") \
  X(bool, close_session_txn_enabled, true, "closeSessionTxn.enabled", kAsBool, kNoTraits, "Whether a closeSession transaction lists the ephemeral znodes that it deletes.") \
  X(std::string, snapshot_compression, {}, "snapshot.compression.method", as_choice("|gz|snappy"), kNoTraits, "Compression codec for snapshots.", "empty") \
  X(bool, snapshot_trust_empty, false, "snapshot.trust.empty", kAsBool, kNoTraits, "Whether the server starts with transaction logs but no snapshot, as after an upgrade from 3.4.") \
  X(bool, serialize_last_zxid, true, "serializeLastProcessedZxid.enabled", kAsBool, kNoTraits, "Whether a snapshot ends with its last zxid. The AdminServer's snapshot and restore commands require it.") \
  X(bool, db_autocreate, true, "db.autocreate", kAsBool, kEnsemble, "Whether a server with an empty data directory may vote in leader elections.") \
  X(bool, datadir_autocreate, true, "datadir.autocreate", kAsBool, kNoTraits, "Whether missing data directories are created at startup.") \
  IGNORED("watchManagerName", kAsClassName, kTuning, "Java class that manages watches.", "WatchManager") \
  IGNORED("watcherCleanThreadsNum", as_number(1), kTuning, "Number of threads that remove dead watchers in WatchManagerOptimized.", "2") \
  IGNORED("watcherCleanThreshold", as_number(1), kTuning, "Number of dead watchers that triggers a cleanup in WatchManagerOptimized.", "1000") \
  IGNORED("watcherCleanIntervalInSeconds", as_number(1), kTuning, "Maximum interval between cleanups of dead watchers in WatchManagerOptimized.", "600") \
  IGNORED("maxInProcessingDeadWatchers", as_number(-1), kTuning, "Maximum backlog of dead watchers in WatchManagerOptimized.", "-1") \
  IGNORED("bitHashCacheSize", as_number(0), kTuning, "Cache size of the watcher sets in WatchManagerOptimized.", "10") \
  IGNORED("maxResponseCacheSize", as_number(0), kTuning, "Number of serialized getData responses to cache.", "400") \
  IGNORED("maxGetChildrenResponseCacheSize", as_number(0), kTuning, "Number of serialized getChildren responses to cache.", "400") \
  OTHER("jute.maxbuffer", set_jute_max, as_number(1024, INT32_MAX / 2), kUnprefixed, "Maximum size of a request or response, in bytes. Use the same value on all clients and servers.", "1048575") \
  OTHER("jute.maxbuffer.extrasize", set_jute_extra, as_number(0, INT32_MAX / 2), kNoTraits, "Bytes allowed in addition to jute.maxbuffer when reading from disk or from other servers.", "jute.maxbuffer") \
  X(int64_t, large_request_max_bytes, 104857600, "largeRequestMaxBytes", as_number(1), kNoTraits, "Maximum total size of the large requests in flight, in bytes.") \
  X(int64_t, large_request_threshold, -1, "largeRequestThreshold", as_number(-1), kNoTraits, "Size in bytes above which a request is considered large; -1 disables the limit on large requests.") \
  X(int32_t, request_throttle_max_requests, 0, "request_throttle_max_requests", as_number(0), kNoTraits, "Number of requests in progress at which the request throttler stalls; 0 disables it.") \
  X(int32_t, request_throttle_stall_time_ms, 100, "request_throttle_stall_time", as_number(1), kNoTraits, "Milliseconds that the request throttler stalls before checking again.") \
  X(bool, request_throttle_drop_stale, true, "request_throttle_drop_stale", kAsBool, kNoTraits, "Whether the request throttler drops stale requests.") \
  X(bool, request_stale_latency_check, false, "request_stale_latency_check", kAsBool, kNoTraits, "Whether a request older than its session timeout is considered stale.") \
  X(bool, request_stale_connection_check, true, "request_stale_connection_check", kAsBool, kNoTraits, "Whether a request whose connection has closed is considered stale.") \
  IGNORED("request_throttler.shutdownTimeout", as_number(0), kTuning, "Milliseconds to wait for the request throttler to drain at shutdown.", "10000") \
  X(int32_t, throttled_op_wait_time_ms, 0, "throttled_op_wait_time", as_number(0), kNoTraits, "Requests that are queued for longer than this many milliseconds are rejected as throttled; 0 disables this.") \
  X(int32_t, throttle_tokens, 0, "connection_throttle_tokens", as_number(0), kNoTraits, "Size of the token bucket that limits new connections; 0 disables connection throttling.") \
  X(int32_t, throttle_fill_time_ms, 1, "connection_throttle_fill_time", as_number(1), kNoTraits, "Interval between refills of the connection token bucket, in milliseconds.") \
  X(int32_t, throttle_fill_count, 1, "connection_throttle_fill_count", as_number(1), kNoTraits, "Number of tokens added to the connection token bucket in each refill.") \
  X(int32_t, throttle_freeze_time_ms, -1, "connection_throttle_freeze_time", as_number(-1), kNoTraits, "Interval between updates of the connection drop probability, in milliseconds; -1 disables random drops.") \
  X(double, throttle_drop_increase, 0.02, "connection_throttle_drop_increase", kAsReal, kNoTraits, "Amount by which the connection drop probability increases when the token bucket is empty.") \
  X(double, throttle_drop_decrease, 0.002, "connection_throttle_drop_decrease", kAsReal, kNoTraits, "Amount by which the connection drop probability decreases.") \
  X(double, throttle_decrease_ratio, 0, "connection_throttle_decrease_ratio", kAsReal, kNoTraits, "The connection drop probability decreases when the token bucket is fuller than this fraction.") \
  X(bool, throttle_weight_enabled, false, "connection_throttle_weight_enabled", kAsBool, kNoTraits, "Whether the token cost of a connection depends on its session type.") \
  X(int32_t, throttle_global_weight, 3, "connection_throttle_global_session_weight", as_number(1), kNoTraits, "Token cost of a new global session.") \
  X(int32_t, throttle_local_weight, 1, "connection_throttle_local_session_weight", as_number(1), kNoTraits, "Token cost of a new local session.") \
  X(int32_t, throttle_renew_weight, 2, "connection_throttle_renew_session_weight", as_number(1), kNoTraits, "Token cost of reconnecting to an existing session.") \
  IGNORED("nio.numSelectorThreads", as_number(1), kTuning, "Number of NIO selector threads.", "sqrt(cores/2)") \
  IGNORED("nio.numWorkerThreads", as_number(0), kTuning, "Number of NIO worker threads.", "2*cores") \
  X(int32_t, session_less_timeout_ms, 10000, "nio.sessionlessCnxnTimeout", as_number(1), kNoTraits, "Milliseconds after which a connection without a session is closed.") \
  IGNORED("nio.directBufferBytes", as_number(0), kTuning, "Size of each NIO thread's direct buffer, in bytes.", "65536") \
  IGNORED("nio.shutdownTimeout", as_number(0), kTuning, "Milliseconds to wait for the NIO worker threads at shutdown.", "5000") \
  IGNORED("commitProcessor.numWorkerThreads", as_number(0), kTuning, "Number of commit processor worker threads.", "cores") \
  IGNORED("commitProcessor.maxReadBatchSize", as_number(-1), kTuning, "Maximum number of reads that the commit processor handles before it switches to commits.", "-1") \
  IGNORED("commitProcessor.maxCommitBatchSize", as_number(1), kTuning, "Maximum number of commits that the commit processor handles before it switches to reads.", "1") \
  IGNORED("commitProcessor.shutdownTimeout", as_number(0), kTuning, "Milliseconds to wait for the commit processor's threads at shutdown.", "5000") \
  IGNORED("serverCnxnFactory", kAsClassName, kOneConnectionFactory, "Java class that handles client connections, based on NIO or Netty.", "NIO") \
  IGNORED("netty.advancedFlowControl.enabled", kAsBool, kNoNetty, "Whether Netty uses stricter flow control to limit its direct memory.", "false") \
  X(int32_t, handshake_limit, -1, "netty.server.outstandingHandshake.limit", as_number(-1), kNoTraits, "Maximum number of concurrent TLS handshakes; -1 means unlimited.") \
  IGNORED("netty.server.earlyDropSecureConnectionHandshakes", kAsBool, kNoNetty, "Whether TLS connections are dropped before the handshake while the server is not serving.", "false") \
  X(bool, tcp_keep_alive, false, "tcpKeepAlive", kAsBool, kEnsemble, "Whether leader election connections use TCP keepalive.") \
  X(bool, client_tcp_keep_alive, false, "clientTcpKeepAlive", kAsBool, kNoTraits, "Whether client connections use TCP keepalive.") \
  X(bool, eager_acl_check, false, "enableEagerACLCheck", kAsBool, kEnsemble, "Whether a server checks the ACLs of a write before forwarding it to the leader.") \
  X(bool, read_only_mode_enabled, false, "readonlymode.enabled", kAsBool, kEnsemble | kUnprefixed, "Whether a server that has lost its quorum continues to serve read-only clients.") \
  X(bool, admin_enabled, true, "admin.enableServer", kAsBool, kStrict, "Whether the HTTP AdminServer is started.") \
  X(uint16_t, admin_port, 8080, "admin.serverPort", kAsPort, kNoTraits, "Port of the AdminServer.") \
  X(std::string, admin_address, "0.0.0.0", "admin.serverAddress", kAsHost, kNoTraits, "Bind address of the AdminServer. If not set, it follows the client port's.") \
  X(std::string, admin_command_url, "/commands", "admin.commandURL", kAsPath, kNoTraits, "URL prefix of the AdminServer's commands.") \
  X(int32_t, admin_idle_timeout_ms, 30000, "admin.idleTimeout", as_number(1), kNoTraits, "Milliseconds after which an idle AdminServer connection is closed.") \
  X(bool, admin_port_unification, false, "admin.portUnification", kAsBool, kStrict | kGrantsAccess, "Whether the AdminServer accepts both HTTP and HTTPS on its port.") \
  X(bool, admin_force_https, false, "admin.forceHttps", kAsBool, kStrict, "Whether the AdminServer accepts only HTTPS.") \
  X(bool, admin_need_client_auth, false, "admin.needClientAuth", kAsBool, kStrict, "Whether HTTPS clients of the AdminServer must present a certificate that ssl.quorum.trustStore trusts. Without admin.forceHttps, HTTP clients need none.") \
  X(bool, admin_snapshot_enabled, true, "admin.snapshot.enabled", kAsBool, kStrict, "Whether the AdminServer's snapshot command is enabled.") \
  X(bool, admin_restore_enabled, true, "admin.restore.enabled", kAsBool, kStrict, "Whether the AdminServer's restore command is enabled.") \
  X(int32_t, admin_rate_limit_interval_ms, 300000, "admin.rateLimiterIntervalInMS", as_number(0), kNoTraits, "Minimum milliseconds between two snapshot commands, and between two restore commands.") \
  IGNORED("admin.httpVersion", as_number(9, 30), kFixedHttpVersion, "HTTP version of the AdminServer; 11 means HTTP/1.1.", "11") \
  X(std::string, metrics_provider, "org.apache.zookeeper.metrics.impl.DefaultMetricsProvider", "metricsProvider.className", kAsClassName, kNoTraits, "Java class name of the metrics provider.") \
  X(std::string, metrics_http_host, "0.0.0.0", "metricsProvider.httpHost", kAsHost, kNoTraits, "Bind address of the Prometheus endpoint.") \
  X(uint16_t, metrics_http_port, 7000, "metricsProvider.httpPort", kAsPort, kStrict, "Port of the Prometheus endpoint.") \
  X(bool, metrics_export_process, true, "metricsProvider.exportJvmInfo", kAsBool, kNoTraits, "Whether the Prometheus endpoint includes the JVM's metrics, or in kz the process_* metrics.") \
  IGNORED("metricsProvider.*", kAsText, kOtherMetricsKey, "Other settings of the metrics provider.", "") \
  IGNORED("pathStats.*", kAsText, "ignored: paths are not sampled; read_per_namespace and write_per_namespace in mntr count by top-level node", "Settings for sampling the most frequently used paths, such as slotCapacity and sampleRate.", "false") \
  X(bool, audit_enabled, false, "audit.enable", kAsBool, kStrict, "Whether the audit log is enabled.") \
  IGNORED("audit.impl.class", kAsClassName, kNoAuditClass, "Java class that writes the audit log.", "Log4jAuditLogger/Slf4j") \
  OTHER("authProvider.*", {}, kAsClassName, kNoTraits, "Java class name of an additional authentication provider.", "") \
  X(bool, quorum_tls, false, "sslQuorum", kAsBool, kEnsemble | kStrict | kFileOnly, "Whether the quorum and election ports use TLS. With portUnification, they still accept plaintext.") \
  X(bool, quorum_port_unification, false, "portUnification", kAsBool, kEnsemble | kStrict | kGrantsAccess | kFileOnly, "Whether the quorum and election ports accept both plaintext and TLS.") \
  X(bool, client_port_unification, false, "client.portUnification", kAsBool, kStrict | kGrantsAccess, "Whether the client port accepts both plaintext and TLS.") \
  X(bool, client_cert_reload, false, "client.certReload", kAsBool, kNoTraits, "Whether the key store and trust store of the client ports are reloaded when their files change.") \
  X(bool, quorum_tls_reload, false, "sslQuorumReloadCertFiles", kAsBool, kEnsemble | kFileOnly, "Whether the quorum key store and trust store are reloaded when their files change.") \
  IGNORED("fips-mode", kAsBool, kNoFipsMode, "Whether the Java server avoids its own trust manager and DIGEST-MD5.", "true") \
  IGNORED("ssl.sslProvider", kAsText, "ignored: kz always uses OpenSSL", "TLS library that the Java server uses for client connections.", "JDK") \
  X(std::string, tls_auth_scheme, "x509", "ssl.authProvider", as_text("a scheme"), kNoTraits, "Authentication scheme that checks the certificates of clients.") \
  IGNORED("ssl.quorum.authProvider", as_text("a scheme"), kNoQuorumProvider, "Authentication scheme that checks the certificates of servers.", "x509") \
  IGNORED("IPAuthenticationProvider.usexforwardedfor", kAsBool, kNoAddressLogin, "Whether the AdminServer takes a client's address from the end of X-Forwarded-For.", "false") \
  X(std::string, x509_super_user, {}, "X509AuthenticationProvider.superUser", as_text("a distinguished name"), kGrantsAccess, "X.500 principal of a client certificate that has superuser access.") \
  X(std::string, super_digest, {}, "DigestAuthenticationProvider.superDigest", as_text("super:base64"), kGrantsAccess, "Digest of the superuser's credentials, as super:HASH.") \
  X(bool, digest_scheme_enabled, true, "DigestAuthenticationProvider.enabled", kAsBool, kStrict, "Whether the digest authentication scheme is enabled.") \
  X(std::string, digest_algorithm, "SHA1", "DigestAuthenticationProvider.digestAlg", as_text("a digest algorithm"), kNoTraits, "Hash algorithm of the digest authentication scheme.") \
  X(std::string, super_user, {}, "superUser", as_text("a user name"), kGrantsAccess, "Name of a SASL user that has superuser access.") \
  OTHER("superUser.*", {}, as_text("a user name"), kGrantsAccess, "Name of an additional SASL user that has superuser access.", "") \
  X(std::string, jaas_file, {}, "java.security.auth.login.config", kAsPath, kUnprefixed, "JAAS file with the user names and passwords for SASL.") \
  X(std::string, sasl_section, "Server", "sasl.serverconfig", as_text("a section of the JAAS file"), kNoTraits, "Section of the JAAS file that is used to authenticate clients.") \
  X(std::string, sasl_super_password, {}, "SASLAuthenticationProvider.superPassword", kAsText, kGrantsAccess, "Replaces the password of user_super in the JAAS file. The SASL user named super matches every sasl ACL entry.") \
  X(std::string, sasl_any_user, {}, "letAnySaslUserDoX", kAsText, kGrantsAccess, "A SASL id whose ACL entries apply to every client that has logged in with SASL. That id gains nothing.") \
  IGNORED("requireClientAuthScheme", kAsText, kNoRequiredScheme, "Appears in some guides but has no effect. Use sessionRequireClientSASLAuth.", "") \
  X(bool, session_require_sasl, false, "sessionRequireClientSASLAuth", kAsBool, kStrict, "Whether clients must authenticate with SASL. If true, it overrides enforce.auth.enabled and enforce.auth.schemes.") \
  X(bool, enforce_auth_enabled, false, "enforce.auth.enabled", kAsBool, kStrict, "Whether clients must authenticate with one of enforce.auth.schemes. The digest scheme accepts any password, and ip any client.") \
  X(std::vector<std::string>, enforce_auth_schemes, {}, "enforce.auth.schemes", kAsList, kStrict, "Authentication schemes that satisfy enforce.auth.enabled, separated by commas.") \
  X(std::vector<std::string>, ensemble_auth_names, {}, "ensembleAuthName", kAsList, kStrict, "Names of this ensemble. With EnsembleAuthenticationProvider, a client that sends another name is disconnected. A client that sends none is accepted.") \
  X(bool, sasl_failed_clients_allowed, false, "allowSaslFailedClients", kAsBool, kGrantsAccess, "Whether a client stays connected after its SASL authentication fails. Has no effect if SASL is required.") \
  X(bool, kerberos_remove_host, false, "kerberos.removeHostFromPrincipal", kAsLowerCaseBool, kGrantsAccess, "Whether the ACL id of a Kerberos client omits the host of its principal.") \
  X(bool, kerberos_remove_realm, false, "kerberos.removeRealmFromPrincipal", kAsLowerCaseBool, kGrantsAccess, "Whether the ACL id of a Kerberos client omits the realm of its principal.") \
  X(bool, kerberos_canonical_hosts, false, "kerberos.canonicalizeHostNames", kAsBool, kEnsemble, "Whether the servers' principals contain the canonical names of the hosts in the server.N lines.") \
  IGNORED("jaasLoginRenew", kAsText, kNotApacheKey, "Appears in some guides but has no effect.", "") \
  X(std::string, auth_to_local, "DEFAULT", "security.auth_to_local", as_text("rules, separated by spaces"), kGrantsAccess, "Rules that map a Kerberos principal to the first part of its ACL id.") \
  X(bool, quorum_sasl_enabled, false, "quorum.auth.enableSasl", kAsBool, kEnsemble | kStrict | kFileOnly, "Whether SASL is available between servers. Unauthenticated servers can still join unless quorum.auth.serverRequireSasl is true.") \
  X(bool, quorum_sasl_required_of_learners, false, "quorum.auth.serverRequireSasl", kAsBool, kEnsemble | kStrict | kFileOnly, "Whether this server rejects other servers that do not authenticate. Requires quorum.auth.enableSasl and quorum.auth.learnerRequireSasl.") \
  X(bool, quorum_sasl_used_as_learner, false, "quorum.auth.learnerRequireSasl", kAsBool, kEnsemble | kStrict | kFileOnly, "Whether this server authenticates when it connects to other servers. Requires quorum.auth.enableSasl.") \
  X(std::string, quorum_sasl_server_section, "QuorumServer", "quorum.auth.server.saslLoginContext", kAsText, kEnsemble | kFileOnly, "Section of the JAAS file that is used to authenticate other servers.") \
  X(std::string, quorum_sasl_learner_section, "QuorumLearner", "quorum.auth.learner.saslLoginContext", kAsText, kEnsemble | kFileOnly, "Section of the JAAS file with this server's own credentials.") \
  IGNORED("quorum.auth.server.loginContext", kAsText, kWrongLoginContextKey, "Appears in some guides but has no effect. Use quorum.auth.server.saslLoginContext.", "") \
  IGNORED("quorum.auth.learner.loginContext", kAsText, kWrongLoginContextKey, "Appears in some guides but has no effect. Use quorum.auth.learner.saslLoginContext.", "") \
  X(std::string, quorum_kerberos_service, "zkquorum/localhost", "quorum.auth.kerberos.servicePrincipal", as_text("NAME/HOST"), kEnsemble | kFileOnly, "Kerberos principal of the other servers. In NAME/_HOST, _HOST is the host of a server.N line.") \
  IGNORED("quorum.cnxn.threads.size", as_number(1), kTuning, "Maximum number of threads that set up leader election connections.", "20") \
  X(bool, multi_address_enabled, false, "multiAddress.enabled", kAsBool, kEnsemble, "Whether a server may have several addresses.") \
  X(int32_t, reachability_check_timeout_ms, 1000, "multiAddress.reachabilityCheckTimeoutMs", as_number(1), kEnsemble, "Timeout for checking that a server address is reachable, in milliseconds.") \
  X(bool, reachability_check_enabled, true, "multiAddress.reachabilityCheckEnabled", kAsBool, kEnsemble, "Whether server addresses are checked for reachability before connecting.") \
  X(std::string, oracle_path, {}, "oraclePath", kAsPath, kEnsemble, "File that decides which server may lead a two-server ensemble when the other has failed.") \
  IGNORED("jvm.pause.monitor", kAsBool, kNoJvm, "Whether the JVM pause monitor is enabled.", "false") \
  IGNORED("jvm.pause.info-threshold.ms", as_number(0), kNoJvm, "JVM pauses longer than this are logged at INFO level.", "1000") \
  IGNORED("jvm.pause.warn-threshold.ms", as_number(0), kNoJvm, "JVM pauses longer than this are logged at WARN level.", "10000") \
  IGNORED("jvm.pause.sleep.time.ms", as_number(0), kNoJvm, "Interval between the checks of the JVM pause monitor.", "500") \
  X(std::optional<int64_t>, initial_zxid, {}, "testingonly.initialZxid", as_number(0, INT64_MAX), kEnsemble, "Initial value of the zxid counter. Intended for testing.") \
  OTHER("server.*", {}, as_text("host:port:port[:participant|:observer][;[host:]port]"), kMembership, "A member of the ensemble, as HOST:QUORUM-PORT:ELECTION-PORT[:ROLE][;CLIENT-PORT].", "") \
  OTHER("group.*", {}, as_text("server ids separated by ':'"), kEnsemble | kMembership, "Ids of the servers in one group of a hierarchical quorum.", "") \
  OTHER("weight.*", {}, as_text("a number from 0"), kEnsemble | kMembership, "Voting weight of a server in a hierarchical quorum.", "1")

// The keys that exist under both "ssl." and "ssl.quorum.". core/tls/settings.cc parses their values.
// X("key without the prefix", "default", "allowed values", "description")
#define KZ_ZOO_TLS_TABLE(X) \
  X("keyStore.location", "none", "a path", "File with the private key and its certificate chain.") \
  X("keyStore.password", "none", "text", "Password of the key store.") \
  X("keyStore.passwordPath", "none", "a path", "File with the password of the key store (since ZooKeeper 3.8).") \
  X("keyStore.type", "from the file extension", "JKS, PKCS12 or PEM", "Format of the key store.") \
  X("trustStore.location", "none", "a path", "File with the certificates of the trusted certificate authorities. A client port needs it to verify certificates. Elsewhere, kz falls back to -Djavax.net.ssl.trustStore and then to the system's CAs.") \
  X("trustStore.password", "none", "text", "Password of the trust store.") \
  X("trustStore.passwordPath", "none", "a path", "File with the password of the trust store (since ZooKeeper 3.8).") \
  X("trustStore.type", "from the file extension", "JKS, PKCS12 or PEM", "Format of the trust store.") \
  X("protocol", "TLS", "TLS, TLSv1.2 or TLSv1.3", "TLS version to use if enabledProtocols is not set. TLS enables both versions.") \
  X("enabledProtocols", "the value of protocol", "a comma-separated list", "TLS versions to enable.") \
  X("ciphersuites", "suites with forward secrecy", "a comma-separated list", "Cipher suites to enable.") \
  X("clientAuth", "need", "none, want or need", "Whether the connecting peer must present a certificate.") \
  X("hostnameVerification", "true", "true or false", "Whether a server's certificate must match its host name. For the connecting peer, see clientHostnameVerification.") \
  X("clientHostnameVerification", "true for ssl.quorum, otherwise false", "true or false", "Whether the certificate of a connecting peer must match its host name too. Has no effect if hostnameVerification is false.") \
  X("allowReverseDnsLookup", "true when ssl.quorum accepts a connection, otherwise false", "true or false", "Whether host name verification accepts the reverse DNS name of the peer's address.") \
  X("handshakeDetectionTimeoutMillis", "5000", "milliseconds", "How long a port that accepts both plaintext and TLS waits for the first bytes.") \
  X("crl", "false", "true or false", "Whether certificate revocation lists are checked. kz does not support this and fails to start if it is true.") \
  X("ocsp", "false", "true or false", "Whether revocation is checked with OCSP. kz does not support this and fails to start if it is true.") \
  X("context.supplier.class", "none", "a class name", "Java class that creates the TLS context. kz does not support this and fails to start if it is set.")
// clang-format on
