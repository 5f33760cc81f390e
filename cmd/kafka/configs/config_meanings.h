// Descriptions of the Kafka client keys and the zoo.cfg keys, for `kz config explain` and the configuration reference.
// Types and ranges are in client_keys.h and core/zk/config/config_keys.cc. A test checks that every key has an entry.
#pragma once
#include <span>

namespace kz::cmd {

struct ClientKeyMeaning {
  const char* key;
  const char* meaning;
};
std::span<const ClientKeyMeaning> client_key_meanings();

struct ZooKeyMeaning {
  const char* key;  // a trailing '*' matches any suffix
  const char* default_value;
  const char* meaning;
};
std::span<const ZooKeyMeaning> zoo_key_meanings();

// A key of the ssl.* and ssl.quorum.* families, without that prefix. An example is "keyStore.location".
struct ZooTlsKey {
  const char* suffix;
  const char* default_value;
  const char* allowed;
  const char* meaning;
};
std::span<const ZooTlsKey> zoo_tls_keys();

}  // namespace kz::cmd
