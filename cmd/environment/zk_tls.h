// Reads a ZooKeeper client's connection settings: the maximum response size (jute.maxbuffer) and TLS
// (zookeeper.client.secure, zookeeper.ssl.*, and Kafka's names for them).
// Source: ZKClientConfig, ClientX509Util @ 3.8.0; KafkaConfig.ZkSslConfigToSystemPropertyMap @ 3.4.0.
#pragma once
#include <map>
#include <string>

#include "core/base/failure.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

using ZkProperties = std::map<std::string, std::string>;

// Returns jute.maxbuffer in bytes, or `default_bytes` if it is not set. An invalid value is ignored with a hint on
// stderr.
size_t zk_frame_max(const ZkProperties& properties, size_t default_bytes);
// Copies the ZooKeeper TLS settings of a server.properties or -zk-tls-config-file, translating the keys to ZooKeeper's
// names.
void add_kafka_properties(const std::map<std::string, std::string>& kafka, ZkProperties& properties);
// Reads a -zk-tls-config-file and passes it to add_kafka_properties. The error is one line.
Fallible<void> add_kafka_tls_file(const std::string& file, ZkProperties& properties);
// The result has no TLS context if TLS is disabled. The error is one line that names the property.
Fallible<net::TlsConfig> zk_client_tls(const ZkProperties& properties);

}  // namespace kz::cmd
