// QuorumAuth runs SASL DIGEST-MD5 between servers. The exchange comes first on the quorum port, and after the initial
// message on the election port.
//   packet := int64 magic, int32 status, buffer token           status: 0 in progress, 1 success, -1 error
// The connecting server acts as the learner and starts with an empty token.
// Source: QuorumAuth, SaslQuorumAuthServer, SaslQuorumAuthLearner @ 3.8.0. Performs no I/O; not thread-safe.
#pragma once
#include <optional>
#include <string>

#include "core/bytes/slab.h"
#include "core/zk/protocol/digest_md5.h"

namespace kz::zab {

inline constexpr uint64_t kQuorumAuthMagic = -uint64_t{0xa0dbcafecafe1234};

class QuorumAuth {
 public:
  enum class State : uint8_t { kInProgress, kDone, kFailed };
  struct Step {
    State state = State::kInProgress;
    Slice out;        // bytes to send, even after a failure
    std::string why;  // the reason for kFailed
  };

  // `users` must outlive the object. With `required`, a learner that does not authenticate is rejected.
  static QuorumAuth server(const zk::SaslUsers& users, bool required, std::string nonce);
  static QuorumAuth learner(std::string user, std::string password, std::string nonce);

  Slice begin() const;  // the learner's first packet; empty on a server
  // Consumes the bytes of the exchange from the front of `in`.
  Step on_bytes(std::string& in);

 private:
  Step on_token(int32_t status, const std::optional<std::string>& token);

  std::optional<zk::DigestMd5Server> server_;
  std::optional<zk::DigestMd5Client> client_;
  bool required_ = false;
  bool begun_ = false;
};

}  // namespace kz::zab
