// What the keys of Kafka's clients and of zoo.cfg mean, for `kz config explain`. Their types and ranges are in
// client_keys.h and core/zk/config/config_keys.cc; a test compares the names.
#pragma once
#include <span>

namespace kz::cmd {

struct ClientKeyMeaning {
  const char* key;
  const char* meaning;
};
std::span<const ClientKeyMeaning> client_key_meanings();

struct ZooKeyMeaning {
  const char* key;  // a trailing '*' stands for any ending
  const char* default_value;
  const char* meaning;
};
std::span<const ZooKeyMeaning> zoo_key_meanings();

// What the families ssl.* and ssl.quorum.* consist of, without that beginning: "keyStore.location".
struct ZooTlsKey {
  const char* ending;
  const char* default_value;
  const char* allowed;
  const char* meaning;
};
std::span<const ZooTlsKey> zoo_tls_keys();

}  // namespace kz::cmd
