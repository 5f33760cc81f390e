// Descriptions of the Kafka client keys, for `kz config explain`.
// Types and ranges are in client_keys.h. A test checks that every key has an entry.
#pragma once
#include <span>

namespace kz::cmd {

struct ClientKeyMeaning {
  const char* key;
  const char* meaning;
};
std::span<const ClientKeyMeaning> client_key_meanings();

}  // namespace kz::cmd
