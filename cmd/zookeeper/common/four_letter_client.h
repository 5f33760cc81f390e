// Asks a server one four-letter word, as FourLetterWordMain does: connect, send, read to the end.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "net/tls/tls_handshake.h"

namespace kz::cmd {

// Blocks for at most timeout_ms in all. host: a name or an address; each of its addresses is tried.
Result<std::string> ask_four_letter_word(const std::string& host, uint16_t port, const std::string& word,
                                         const net::TlsConfig& tls = {}, int timeout_ms = 5000);

// Whether this response to `srvr` or `stat` comes from a server that is not part of a quorum.
inline bool lacks_quorum(std::string_view response) { return response.contains("not currently serving requests"); }
inline constexpr std::string_view kNoQuorumAdvice =
    "more than half of the ensemble must run and reach each other: start the other servers; `kz doctor zoo.cfg` on a "
    "ZooKeeper host shows which are missing";

}  // namespace kz::cmd
