// QuorumAuth runs SASL between servers. The exchange comes first on the quorum port, and after the initial
// message on the election port.
//   packet := int64 magic, int32 status, buffer token           status: 0 in progress, 1 success, -1 error
// The connecting server acts as the learner and starts: with an empty token for DIGEST-MD5, or with its ticket.
// Source: QuorumAuth, SaslQuorumAuthServer, SaslQuorumAuthLearner @ 3.8.0. Performs no I/O; not thread-safe.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "core/bytes/slab.h"
#include "core/sasl/gssapi.h"
#include "core/zk/protocol/digest_md5.h"

namespace kz::zab {

inline constexpr uint64_t kQuorumAuthMagic = -uint64_t{0xa0dbcafecafe1234};

class QuorumAuth {
 public:
  enum class State : uint8_t { kInProgress, kDone, kFailed };
  struct Step {
    State state = State::kInProgress;
    Slice out;                                // bytes to send, even after a failure
    std::string why;                          // the reason for kFailed
    std::optional<std::string> for_gssapi{};  // pass it to the GssapiExchange, and the result to on_gssapi_step()
    bool rejected = false;                    // kFailed: the server rejected this learner
  };

  // `users` must outlive the object. With `required`, a learner that does not authenticate is rejected.
  static QuorumAuth server(const zk::SaslUsers& users, bool required, std::string nonce);
  static QuorumAuth learner(std::string user, std::string password, std::string nonce);
  // Only principals with one of `hosts` may join.
  static QuorumAuth gssapi_server(std::vector<std::string> hosts, bool required);
  static QuorumAuth gssapi_learner();

  Step begin();  // does nothing on a server
  // Consumes the bytes of the exchange from the front of `in`.
  Step on_bytes(std::string& in);
  Step on_gssapi_step(sasl::GssapiStep step);

 private:
  Step on_token(int32_t status, std::string token);
  Step on_mechanism_step(zk::SaslStep step);

  bool is_server_ = false;
  std::vector<std::string> hosts_;
  bool waiting_ = false;    // for on_gssapi_step()
  bool sent_last_ = false;  // see GssapiStep::last
  int32_t status_ = 0;      // of the peer's last packet
  std::optional<zk::DigestMd5Server> server_;
  std::optional<zk::DigestMd5Client> client_;
  bool required_ = false;
  bool begun_ = false;
};

}  // namespace kz::zab
