// Explains why a Kafka configuration key has no effect in kz. Logged at startup and when such a key is altered.

#include "core/config/config_table.h"
#include "core/config/kraft_config.h"

namespace kz::config {
namespace {

constexpr std::string_view kKerberos = "kz gets a new Kerberos ticket when a login needs one";
constexpr std::string_view kTieredStorage = "there is no tiered storage";
constexpr std::string_view kOnlyKraft = "KRaft is not supported";
constexpr std::string_view kAnyCertificate = "a new certificate may always have other names than the old one";
constexpr std::string_view kJvm = "there is no JVM, so no Java classes and no JMX";
constexpr std::string_view kNoPurge = "there is no central purgatory to purge";
constexpr std::string_view kOpenSsl = "kz always uses OpenSSL";
constexpr std::string_view kFixedSampling = "the sampling of kz's metrics is not configurable";
constexpr std::string_view kProviderTimeout = "requests to the identity provider have a fixed timeout of ten seconds";

struct Reason {
  std::string_view prefix;
  std::string_view why;
};
// The first matching prefix applies. There is no default reason: a test requires one here for each unimplemented key.
constexpr Reason kReasons[] = {
    {"auto.include.jmx.reporter", kJvm},
    {"background.threads", "the number of kz's housekeeping threads is not configurable"},
    {"client.quota.callback.class", "kz cannot load Java classes, and enforces only the quotas of `kz configs`"},
    {"delete.records.purgatory.", kNoPurge},
    {"early.start.listeners", "all listeners start together"},
    {"fetch.purgatory.", kNoPurge},
    {"group.consumer.migration.policy", "only empty groups change their protocol"},
    {"group.consumer.", "single groups have no configuration; the broker's timeouts apply to all"},
    {"kafka.metrics.", kJvm},
    {"local.retention.", kTieredStorage},
    {"log.local.retention.", kTieredStorage},
    {"log.message.format.version", "batches are always written in format 2"},
    {"message.format.version", "batches are always written in format 2"},
    {"metric.reporters", kJvm},
    {"metrics.num.samples", kFixedSampling},
    {"metrics.recording.level", "kz's metrics have no recording levels"},
    {"metrics.sample.window.ms", kFixedSampling},
    {"producer.purgatory.", kNoPurge},
    {"queued.max.requests", "requests run on the network threads; there is no request queue"},
    {"remote.", kTieredStorage},
    {"sasl.kerberos.", kKerberos},
    {"sasl.login.refresh.", "only sasl.login.refresh.window.factor determines when a broker renews its token"},
    {"sasl.login.connect.timeout.ms", kProviderTimeout},
    {"sasl.login.read.timeout.ms", kProviderTimeout},
    {"security.providers", kJvm},
    {"ssl.keymanager.algorithm", kOpenSsl},
    {"ssl.provider", kOpenSsl},
    {"ssl.secure.random.implementation", kOpenSsl},
    {"ssl.trustmanager.algorithm", kOpenSsl},
    {"zookeeper.max.in.flight.requests", "requests to ZooKeeper are sent without an in-flight limit"},
    {"zookeeper.metadata.migration.enable", kOnlyKraft},
};

// The keys of KRaft's own configuration are in kraft_config.cc.
constexpr Reason kIdleKeys[] = {
    {"eligible.leader.replicas.enable", kOnlyKraft},
    {"log.initial.task.delay.ms", "it is an internal key for Apache's tests"},
    {"max.request.partition.size.limit", kOnlyKraft},
    {"remote.fetch.", kTieredStorage},
    {"remote.log.", kTieredStorage},
    {"rlmm.config.", kTieredStorage},
    {"rsm.config.", kTieredStorage},
    {"ssl.allow.dn.changes", kAnyCertificate},
    {"ssl.allow.san.changes", kAnyCertificate},
    {"telemetry.max.bytes", kOnlyKraft},
    {"unclean.leader.election.interval.ms", kOnlyKraft},
    {"unstable.", "it is an internal key for Apache's tests"},
    {"zookeeper.metadata.migration.min.batch.size", kOnlyKraft},
};

}  // namespace

std::string_view no_effect_reason(const ConfigKey& key) {
  if (key.implemented) return {};
  for (const Reason& r : kReasons) {
    if (key.name.starts_with(r.prefix)) return r.why;
  }
  return {};
}

std::string_view idle_key_reason(std::string_view name) {
  if (find_broker_key(name) != nullptr) return {};
  for (const Reason& r : kIdleKeys) {
    if (name.starts_with(r.prefix)) return r.why;
  }
  return is_kraft_key(name) ? "only brokers in KRaft mode use it" : "";
}

bool listener_limit_key(std::string_view key) {
  return key == "max.connections" || key == "max.connection.creation.rate";
}

}  // namespace kz::config
