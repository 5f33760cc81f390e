// What the properties of a ZooKeeper client say: how long an answer may be (jute.maxbuffer), and how it speaks TLS
// (zookeeper.client.secure and zookeeper.ssl.*, and Kafka's names for the same ones). Source: ZKClientConfig,
// ClientX509Util @ 3.8.0; KafkaConfig.ZkSslConfigToSystemPropertyMap @ 3.4.0.
#pragma once
#include <expected>
#include <map>
#include <string>

#include "net/tls/tls_handshake.h"

namespace kz::cmd {

using ZkProperties = std::map<std::string, std::string>;

// jute.maxbuffer: the largest answer. One that is no number is told by a hint, and the usual one stays.
size_t zk_frame_max(const ZkProperties& properties, size_t usual);
// Those of a server.properties or a -zk-tls-config-file that concern TLS to ZooKeeper, by ZooKeeper's names.
void add_kafka_properties(const std::map<std::string, std::string>& kafka, ZkProperties& properties);
// The file of -zk-tls-config-file. The error is one line.
std::expected<void, std::string> add_kafka_tls_file(const std::string& file, ZkProperties& properties);
// No context: TLS is not asked for. The error is one line that names the property.
std::expected<net::TlsConfig, std::string> zk_client_tls(const ZkProperties& properties);

}  // namespace kz::cmd
