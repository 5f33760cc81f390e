// ConfigPasswords: encrypts and decrypts the passwords in a broker's dynamic configuration (/config/brokers/<id>).
// Source: DynamicBrokerConfig.scala (toPersistentProps, fromPersistentProps, maybeReEncodePasswords) @ 3.4.0; KIP-226.
// Immutable and thread-safe.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "core/base/failure.h"
#include "core/broker/config_types.h"
#include "core/broker/security/password_encoder.h"
#include "core/config/kafka_config.h"

namespace kz::broker {

class ConfigPasswords {
 public:
  // Reads password.encoder.*. Without a secret, no password can be stored.
  static Fallible<ConfigPasswords> make(const KafkaConfig& config);

  struct Opened {
    ConfigMap config;                     // with decrypted passwords
    std::vector<std::string> unreadable;  // keys that could not be decrypted; omitted from `config`
    bool old_secret = false;              // some are still encrypted with password.encoder.old.secret
  };
  Opened open(const ConfigMap& stored) const;
  // Encrypts the passwords in `config`. An unchanged password keeps its ciphertext from `stored` if that uses the
  // current secret. Returns nullopt if there is a password but no secret is configured.
  std::optional<ConfigMap> close(ConfigMap config, const ConfigMap& stored, const RandomBytes& random) const;

 private:
  std::optional<PasswordEncoder> encoder_, old_;
};

// Masks secret values, for logging.
ConfigMap without_passwords(ConfigMap config);

}  // namespace kz::broker
