#include "cmd/checks/known_errors.h"

#include <algorithm>

#include "core/kafka/error.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

struct KnownError {
  std::string_view has;   // '|'-separated alternatives; the line must contain one of them
  std::string_view also;  // the line must also contain this text; may be empty
  Level level;
  std::string_view code;          // of the finding
  bool survives_restart = false;  // a later successful start does not show that it is solved
};

// The first entry that matches a line applies. core/findings has the causes and remedies.
// Sources of the texts: NetworkClient.java, AdminUtils.scala, KafkaZkClient.scala,
// BrokerMetadataCheckpoint.scala, KafkaServer.scala, DefaultAutoTopicCreationManager.scala @ 2.7.1 and 3.4.0;
// QuorumCnxManager.java, QuorumPeerConfig.java, FileTxnLog.java @ 3.8.0.
constexpr KnownError kKnownErrors[] = {
    {"Bootstrap broker ", ":2181 (id: -", Level::kProblem, "log_zookeeper_as_bootstrap"},
    {"Bootstrap broker ", " disconnected", Level::kProblem, "log_bootstrap_disconnected"},
    {"larger than available brokers|InvalidReplicationFactor|INVALID_REPLICATION_FACTOR", "", Level::kProblem,
     "log_factor_too_large"},
    {"Number of alive brokers ", "offsets topic", Level::kProblem, "log_offsets_topic_blocked"},
    {"oordinatorNotAvailable|COORDINATOR_NOT_AVAILABLE|oordinator is not available", "", Level::kWarning,
     "log_no_coordinator"},
    {"o route host|o route to host|NoRouteToHost", "", Level::kProblem, "log_no_route"},
    {"Cannot open channel to ", " at election address", Level::kWarning, "log_election_port_closed"},
    {"OutOfMemoryError: Map failed", "", Level::kProblem, "log_map_failed"},
    {"OutOfMemoryError: Java heap space", "", Level::kProblem, "log_heap_exhausted"},
    {"Invalid receive (size = |InvalidReceiveException", "", Level::kProblem, "log_invalid_request_size"},
    // Connections between brokers. These must precede the two entries for clients, which match the same lines.
    {"targetBrokerId=", "could not be established", Level::kWarning, "log_peer_unreachable"},
    {"replicaId=", "could not be established", Level::kWarning, "log_peer_unreachable"},
    {"to the controller] ", "could not be established", Level::kWarning, "log_peer_unreachable"},
    {"BrokerToControllerChannelManager", "could not be established", Level::kWarning, "log_peer_unreachable"},
    {"Connection to node -", "could not be established", Level::kProblem, "log_bootstrap_unreachable"},
    {"Connection to node ", "could not be established", Level::kProblem, "log_advertised_unreachable"},
    {"/brokers/ids/", "already", Level::kProblem, "log_broker_id_in_use"},
    {"NodeExistsException: KeeperErrorCode = NodeExists for /", "", Level::kNote, "log_znode_exists"},
    // a broker logs this right after the /brokers/ids/ error
    {"NodeExistsException", "", Level::kProblem, "log_broker_id_in_use"},
    {"doesn't match stored clusterId|InconsistentClusterId", "", Level::kProblem, "log_other_cluster_id"},
    {"doesn't match stored broker|InconsistentBrokerId", "", Level::kProblem, "log_other_broker_id"},
    {"in advertised listeners are already registered by broker ", "", Level::kProblem, "log_address_shared"},
    {"BrokerMetadata is not consistent across log.dirs", "", Level::kProblem, "log_log_dirs_mixed"},
    {"zookeeper is not a recognized option", "", Level::kProblem, "log_zookeeper_option"},
    {"kafka-preferred-replica-election", "not found", Level::kProblem, "log_script_removed"},
    {"Could not find or load main class kafka.", "", Level::kProblem, "log_class_missing"},
    {"is not a recognized option", "", Level::kProblem, "log_option_unknown"},
    {"Possible data loss: the leader does not have", "", Level::kProblem, "log_leader_lacks_records", true},
    {"Recovery removes valid batches", "", Level::kProblem, "log_recovery_removed_records", true},
    {"Skipping recovery for all logs", "", Level::kNote, "log_clean_shutdown"},
    {"Attempting recovery for all logs|Recovering unflushed segment", "", Level::kWarning, "log_unclean_shutdown"},
    {"probe failed|probe errored|ealth check exceeded timeout", "", Level::kWarning, "log_probe_failed"},
    {"OOMKilled", "", Level::kProblem, "log_memory_limit"},
    {"Exited (137)|exit code 137|exited with code 137", "", Level::kProblem, "log_killed"},
    {"Exit Code:", "137", Level::kProblem, "log_killed"},
    {"insufficient memory for the Java Runtime|Cannot allocate memory", "", Level::kProblem, "log_out_of_memory"},
    {"Timed out waiting for a node assignment|Call(callName=", "", Level::kProblem, "log_no_response"},
    {"not present in metadata after", "", Level::kProblem, "log_metadata_timeout"},
    {"LEADER_NOT_AVAILABLE|LeaderNotAvailable", "", Level::kWarning, "log_no_leader"},
    {"No space left on device|no space left on device", "", Level::kProblem, "log_disk_full"},
    {"Too many open files", "", Level::kProblem, "log_file_descriptor_limit"},
    {"Address already in use", "", Level::kProblem, "log_port_in_use"},
    {"myid file is missing", "", Level::kProblem, "log_myid_missing"},
    {"not in the peer list", "", Level::kProblem, "log_myid_unlisted"},
    {"Unreasonable length", "", Level::kProblem, "log_jute_maxbuffer"},
    {"not currently serving requests", "", Level::kProblem, "log_no_quorum"},
    {"Error contacting service. It is probably not running", "", Level::kProblem, "log_zookeeper_silent"},
    {"UnknownHostException", "", Level::kProblem, "log_unknown_host"},
    // Errors that clients receive.
    {"NOT_ENOUGH_REPLICAS|NotEnoughReplicas", "", Level::kProblem, "log_not_enough_replicas"},
    {"NOT_LEADER|NotLeader", "", Level::kNote, "log_leader_moved"},
    {"UNKNOWN_TOPIC_OR_PARTITION|UnknownTopicOrPartition", "", Level::kWarning, "log_unknown_partition"},
    {"MESSAGE_TOO_LARGE|RecordTooLarge", "", Level::kProblem, "log_record_too_large"},
    {"OFFSET_OUT_OF_RANGE|OffsetOutOfRange", "", Level::kWarning, "log_offset_out_of_range"},
    {"CommitFailedException", "", Level::kWarning, "log_commit_failed"},
    {"PRODUCER_FENCED|ProducerFenced|INVALID_PRODUCER_EPOCH|InvalidProducerEpoch", "", Level::kProblem,
     "log_producer_fenced"},
    {"AUTHORIZATION_FAILED|AuthorizationException", "", Level::kProblem, "log_not_authorized"},
    {"PKIX path building failed|unable to find valid certification path|self-signed certificate|unable to get local "
     "issuer",
     "", Level::kProblem, "log_untrusted_certificate"},
    {"No subject alternative|No name matching", "", Level::kProblem, "log_certificate_name"},
    {"SSL handshake failed|SslAuthenticationException|SSLHandshakeException", "", Level::kProblem, "log_tls_handshake"},
    // Kerberos, in the words of Java and of MIT's library.
    {"Clock skew too great|Ticket not yet valid", "", Level::kProblem, "log_kerberos_clock"},
    {"not found in Kerberos database", "Server", Level::kProblem, "log_kerberos_server_unknown"},
    {"not found in Kerberos database", "Client", Level::kProblem, "log_kerberos_client_unknown"},
    {"only RC4 keys|KDC has no support for encryption type|Cannot find key of appropriate type", "", Level::kProblem,
     "log_kerberos_encryption_type"},
    {"Specified version of key is not available|keytab is likely out of date|Checksum failed|"
     "cannot decrypt ticket|Preauthentication failed|Pre-authentication information was invalid",
     "", Level::kProblem, "log_kerberos_key_outdated"},
    {"not found in keytab", "", Level::kProblem, "log_kerberos_other_principal"},
    {"cannot read the keytab|Unable to obtain password from user|the client is being asked for a password", "",
     Level::kProblem, "log_kerberos_keytab"},
    {"its tickets have expired|Failed to find any Kerberos tgt|No credentials cache found", "", Level::kProblem,
     "log_kerberos_no_ticket"},
    {"no rule maps the principal|No rules apply to", "", Level::kProblem, "log_kerberos_no_rule"},
    {"with SASL mechanism GSSAPI|rejected the Kerberos login", "", Level::kProblem, "log_kerberos_rejected"},
    {"Cannot contact any KDC|Cannot find KDC|Cannot locate KDC|Still waiting for a Kerberos ticket", "",
     Level::kProblem, "log_kerberos_no_kdc"},
    {"SaslAuthenticationException|SASL_AUTHENTICATION_FAILED|Authentication failed", "", Level::kProblem,
     "log_authentication_failed"},
    {"terminated during authentication", "", Level::kProblem, "log_closed_in_authentication"},
    // Errors of brokers that fail to start or lose their ZooKeeper connection.
    {"Timed out waiting for connection while in state|ZooKeeperClientTimeout", "", Level::kProblem,
     "log_zookeeper_timeout"},
    {"Failed to acquire lock on file .lock", "", Level::kProblem, "log_log_dir_locked"},
    {"SessionExpiredException|= Session expired", "", Level::kWarning, "log_session_expired"},
    {"ConnectionLossException|= ConnectionLoss", "", Level::kProblem, "log_connection_loss"},
    {"NoAuthException|= NoAuth", "", Level::kProblem, "log_znode_acl"},
    {"Unable to load database on disk", "", Level::kProblem, "log_database_unreadable"},
    {"SecurityDisabledException|SECURITY_DISABLED|No Authorizer is configured", "", Level::kProblem,
     "log_no_authorizer"},
    {"Missing required option|Missing required argument", "", Level::kProblem, "log_option_missing"},
    {"UnsupportedClassVersionError", "", Level::kProblem, "log_java_too_old"},
    // Group protocols. These must precede the general entry for UNSUPPORTED_VERSION. The first four are in kz's log.
    {"] INFO ", "The consumer group protocol is not available", Level::kNote, "log_consumer_protocol_stopped"},
    {"is not kz, or does not offer the protocol", "", Level::kProblem, "log_consumer_protocol_mixed"},
    {"inter.broker.protocol.version is below 3.5", "", Level::kProblem, "log_consumer_protocol_version"},
    {"group.coordinator.rebalance.protocols does not include consumer", "", Level::kProblem,
     "log_consumer_protocol_disabled"},
    {"does not support the new CONSUMER group protocol|does not support CONSUMER_GROUP_HEARTBEAT|"
     "ConsumerGroupHeartbeatRequest not supported|Fatal consumer error: Broker: API version not supported|"
     "ConsumerGroupHeartbeat fatal error: Broker: API version not supported",
     "", Level::kProblem, "log_no_consumer_protocol"},
    {"does not support the share group protocol|ShareGroupHeartbeatRequest not supported|does not support SHARE_|"
     "_SHARE_GROUP_OFFSETS",
     "", Level::kProblem, "log_no_share_groups"},
    {"does not support the STREAMS group protocol|does not support STREAMS_GROUP_", "", Level::kProblem,
     "log_no_streams_groups"},
    {"Cannot upgrade classic group |ConsumerGroupHeartbeat fatal error: Broker: The group id does not exist", "",
     Level::kProblem, "log_classic_members"},
    {"INCONSISTENT_GROUP_PROTOCOL|InconsistentGroupProtocolException|Inconsistent group protocol", "", Level::kProblem,
     "log_group_protocol_differs"},
    {"UNRELEASED_INSTANCE_ID|UnreleasedInstanceIdException|instance ID is still used by another member", "",
     Level::kProblem, "log_instance_id_in_use"},
    {"UNSUPPORTED_VERSION|UnsupportedVersionException", "", Level::kProblem, "log_unsupported_version"},
    {"Connection refused", "", Level::kProblem, "log_connection_refused"},
};

bool has_any(std::string_view line, std::string_view texts) {
  while (!texts.empty()) {
    const size_t end = std::min(texts.find('|'), texts.size());
    if (line.find(texts.substr(0, end)) != std::string_view::npos) return true;
    texts.remove_prefix(std::min(end + 1, texts.size()));
  }
  return false;
}

const KnownError* known_error_of(std::string_view line) {
  for (const KnownError& e : kKnownErrors) {
    if (has_any(line, e.has) && line.find(e.also) != std::string_view::npos) return &e;
  }
  return nullptr;
}

// Finds a Kafka protocol error by its name or its Java exception. The longest match wins.
Findings protocol_error_in(std::string_view text) {
  constexpr int kCodes = 130;
  kafka::ErrorCode found = kafka::ErrorCode::kNone;
  size_t length = 0;
  for (int i = -1; i < kCodes; ++i) {
    const auto code = static_cast<kafka::ErrorCode>(i);
    if (code == kafka::ErrorCode::kNone) continue;
    std::string_view exception = kafka::error_exception(code);
    exception.remove_prefix(exception.rfind('.') + 1);
    for (const std::string_view name : {kafka::error_name(code), exception}) {
      if (name.size() <= length || text.find(name) == std::string_view::npos) continue;
      found = code;
      length = name.size();
    }
  }
  if (length == 0) return {};
  std::string_view message = kafka::error_message(found);
  if (message.ends_with('.')) message.remove_suffix(1);
  const bool retriable = kafka::error_retriable(found);
  return {Finding::of(retriable ? Level::kWarning : Level::kProblem, "protocol_error", "",
                      {{"error", kafka::error_name(found)}, {"message", message}, {"retriable", retriable}})};
}

}  // namespace

Findings known_errors_in(std::string_view text, const std::string& name) {
  struct Seen {
    const KnownError* error;
    size_t line;
    size_t count;
    size_t last;
  };
  std::vector<Seen> seen;
  size_t number = 0;
  size_t started = 0;  // the line number of the last successful broker start
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size());
    const std::string_view line = text.substr(0, end);
    ++number;
    if (const KnownError* error = known_error_of(line); error != nullptr) {
      auto before = std::find_if(seen.begin(), seen.end(), [&](const Seen& s) { return s.error->code == error->code; });
      if (before == seen.end()) before = seen.insert(before, {error, number, 0, 0});
      ++before->count;
      before->last = number;
    } else if (line.find("started (kafka.server.KafkaServer)") != std::string_view::npos) {
      started = number;
    }
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  Findings out;
  for (const Seen& s : seen) {
    std::string where = name.empty() ? "" : name + ":" + std::to_string(s.line);
    if (s.count > 1) {
      append_separated(where, " and ", std::to_string(s.count - 1) + (s.count == 2 ? " more line" : " more lines"));
    }
    const bool past = s.last < started && !s.error->survives_restart;
    if (past) append_separated(where, "; ", "the broker has since started successfully");
    out.push_back(Finding::of(past ? Level::kNote : s.error->level, std::string(s.error->code), std::move(where)));
  }
  return out;
}

Findings explain_message(std::string_view text) {
  Findings out = known_errors_in(text, "");
  if (out.empty()) out = protocol_error_in(text);
  if (out.empty()) {
    out.push_back(Finding::note("message_unknown", ""));
  }
  return out;
}

bool names_error(std::string_view word) {
  if (word.find('/') != std::string_view::npos) return false;
  while (word.ends_with(':') || word.ends_with('.')) word.remove_suffix(1);
  const bool code = word.find('_') != std::string_view::npos &&
                    std::all_of(word.begin(), word.end(), [](char c) { return c == '_' || (c >= 'A' && c <= 'Z'); });
  return code || word.ends_with("Exception") || word.ends_with("Error") || word == "OOMKilled";
}

}  // namespace kz::cmd
