// The configuration of the tools' clients: files given by --command-config, --producer.config..., single properties,
// and what the options say. Keys and types are AdminClientConfig, ProducerConfig and ConsumerConfig @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/client/kafka_client.h"
#include "core/client/sasl_login.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

enum class ClientKind : uint8_t { kAdmin = 1, kProducer = 2, kConsumer = 4 };

// A Java exception that ends a tool before it did anything.
struct JavaException {
  std::string exception;  // full class name
  std::string message;
  std::string cause;  // "Caused by: ..." without the prefix, or empty
  std::string hint;
};
// `Exception in thread "main" CLASS: MESSAGE`, the cause, one hint line; on stderr. Returns the exit status 1.
int report(const JavaException& e);
// The same for tools that print the trace themselves: without `Exception in thread "main" `.
int report_trace(const JavaException& e);

// Options such as --property KEY=VALUE, given more than once.
std::map<std::string, std::string> key_values(const std::vector<std::string>& items);

// A key of any of the three clients.
bool is_client_property(const std::string& key);
// What the context of kz.toml has for every client of this process; files and options go before it. Called before a
// tool runs, by whoever read its command line. configured: also other things, which are passed over.
void set_client_defaults(const std::map<std::string, std::string>& configured);

class ClientConfig {
 public:
  explicit ClientConfig(ClientKind kind);
  // Assignments of a .properties file; earlier ones are replaced.
  std::expected<void, JavaException> load(const std::string& path);
  void set(const std::string& key, std::string value) { values_[key] = std::move(value); }
  void set_default(const std::string& key, std::string value) { values_.emplace(key, std::move(value)); }
  bool has(const std::string& key) const { return values_.contains(key); }
  // Removes a key that is the tool's and not the client's; "" when it is absent.
  std::string take(const std::string& key) {
    auto node = values_.extract(key);
    return node.empty() ? std::string() : std::move(node.mapped());
  }
  // Checks every value against its type and range; warns of keys that nobody knows and of those that have no effect
  // here. Refuses what would not be secured as asked.
  std::expected<void, JavaException> check() const;

  // After check(): the value or the default. The key is one of the client's.
  std::string text(const std::string& key) const;
  int64_t number(const std::string& key) const;
  int32_t number32(const std::string& key) const { return static_cast<int32_t>(number(key)); }
  bool boolean(const std::string& key) const { return text(key) == "true"; }
  std::vector<std::string> list(const std::string& key) const;
  const std::map<std::string, std::string>& values() const { return values_; }

  // bootstrap.servers parsed and resolved, or Java's ConfigException (its class and text alone).
  std::expected<std::vector<client::HostPort>, JavaException> bootstrap() const;
  // Keys and certificates of security.protocol=SSL and SASL_SSL; plain otherwise.
  std::expected<net::TlsConfig, std::string> tls() const;
  // The part that all clients share.
  client::KafkaClientConfig client_config(std::vector<client::HostPort> bootstrap) const;

 private:
  std::string log_prefix() const;
  // Of security.protocol=SASL_PLAINTEXT and SASL_SSL; null otherwise.
  std::expected<std::optional<client::SaslAccount>, std::string> sasl() const;

  ClientKind kind_;
  std::map<std::string, std::string> values_;
};

}  // namespace kz::cmd
