// Sends a four-letter word to a ZooKeeper server and reads the whole response, like FourLetterWordMain.
#pragma once
#include <cstdint>
#include <string>

#include "core/admin/zookeeper_health.h"
#include "core/base/result.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

// Blocks for at most `timeout_ms` in total. `host` is a name or an address; each address that it resolves to is tried.
Result<std::string> send_four_letter_word(const std::string& host, uint16_t port, const std::string& word,
                                          const net::TlsConfig& tls = {}, int timeout_ms = 5000);

// Sends `srvr`. Blocks like send_four_letter_word().
admin::ZooKeeperHealth query_zookeeper(const std::string& host, uint16_t port, const net::TlsConfig& tls,
                                       int timeout_ms);

}  // namespace kz::cmd
