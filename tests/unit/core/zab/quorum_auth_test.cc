// Tests quorum SASL authentication between a server and a learner: fragmented packets, wrong passwords and learners
// without SASL.
#include "core/zab/quorum_auth.h"

#include <doctest/doctest.h>

#include "core/bytes/reader.h"

using namespace kz;
using zab::QuorumAuth;
using State = zab::QuorumAuth::State;

namespace {

const zk::SaslUsers kUsers{{"peer", "secret"}};

// Runs the exchange in chunks of `piece` bytes. Returns the final states of the server and the learner.
std::pair<State, State> exchange(const char* password, size_t piece, const std::string& trailing = {}) {
  QuorumAuth server = QuorumAuth::server(kUsers, true, "nonce");
  QuorumAuth learner = QuorumAuth::learner("peer", password, "cnonce");
  State at_server = State::kInProgress, at_learner = State::kInProgress;
  std::string to_server(learner.begin().out.text()), to_learner, server_in, learner_in;
  for (int round = 0; round < 2000 && (at_server == State::kInProgress || at_learner == State::kInProgress); ++round) {
    if (at_server == State::kInProgress && !to_server.empty()) {
      server_in += to_server.substr(0, piece);
      to_server.erase(0, piece);
      const auto step = server.on_bytes(server_in);
      to_learner += step.out.text();
      at_server = step.state;
    }
    if (at_learner == State::kInProgress && !to_learner.empty()) {
      learner_in += to_learner.substr(0, piece);
      to_learner.erase(0, piece);
      const auto step = learner.on_bytes(learner_in);
      to_server += step.out.text();
      at_learner = step.state;
      if (at_learner == State::kDone) to_server += trailing;
    }
  }
  if (!trailing.empty()) CHECK(server_in + to_server == trailing);
  return {at_server, at_learner};
}

}  // namespace

TEST_CASE("the magic number is Java's -0xa0dbcafecafe1234L") {
  const Slice first = QuorumAuth::learner("u", "p", "n").begin().out;
  Reader r(first);
  CHECK(r.i64() == 0x5f24350135'01edccLL);
  CHECK(r.i32() == 0);
  CHECK(r.i32() == 0);
  CHECK(r.remaining() == 0);
}

TEST_CASE("quorum authentication works with any chunk size and preserves the bytes that follow") {
  for (const size_t piece : {1, 7, 16, 1000}) {
    CAPTURE(piece);
    CHECK(exchange("secret", piece) == std::pair(State::kDone, State::kDone));
    CHECK(exchange("wrong", piece) == std::pair(State::kFailed, State::kFailed));
  }
  CHECK(exchange("secret", 1000, "the first packet") == std::pair(State::kDone, State::kDone));
}

TEST_CASE("with Kerberos, only the principal of a member's host may join") {
  const auto verdict = [](const char* principal, const char* authorization_id) {
    QuorumAuth server = QuorumAuth::gssapi_server({"zk1.example", "ZK2.example"}, true);
    return server.on_gssapi_step({sasl::Step::done(), {principal, "R", authorization_id}}).state;
  };
  CHECK(verdict("zookeeper/zk1.example@R", "zookeeper/zk1.example@R") == State::kDone);
  CHECK(verdict("zookeeper/zk2.example@R", "") == State::kDone);
  CHECK(verdict("zookeeper/zk1.example@R", "zookeeper/zk2.example@R") == State::kFailed);
  CHECK(verdict("eve@R", "zookeeper/zk1.example@R") == State::kFailed);
  for (const char* other : {"eve@R", "eve@zk1.example", "zk1.example@R", "zookeeper/zk3.example@R", "a/zk1.example/b@R",
                            "eve\\/zk1.example@R"}) {
    CAPTURE(other);
    CHECK(verdict(other, other) == State::kFailed);
  }
}

TEST_CASE("a peer cannot make a server buffer data while the Kerberos library runs") {
  QuorumAuth server = QuorumAuth::gssapi_server({}, true);
  const std::string packet(QuorumAuth::learner("u", "p", "n").begin().out.text());
  std::string in = packet + packet;
  CHECK(server.on_bytes(in).for_gssapi.has_value());
  CHECK_FALSE(server.on_bytes(in).for_gssapi.has_value());
  in.resize(sasl::kGssapiTokenBytesMax + 1);
  CHECK(server.on_bytes(in).state == State::kFailed);
}

TEST_CASE("a learner without SASL is accepted only if SASL is not required") {
  std::string in = "not the magic number";
  CHECK(QuorumAuth::server(kUsers, false, "n").on_bytes(in).state == State::kDone);
  CHECK(in == "not the magic number");
  CHECK(QuorumAuth::server(kUsers, true, "n").on_bytes(in).state == State::kFailed);
  std::string few = "1234567";
  CHECK(QuorumAuth::server(kUsers, true, "n").on_bytes(few).state == State::kInProgress);
  // A server without SASL sends something that is not an authentication packet.
  CHECK(QuorumAuth::learner("peer", "secret", "n").on_bytes(in).state == State::kFailed);
  // A token of an impossible length.
  QuorumAuth server = QuorumAuth::server(kUsers, true, "n");
  std::string huge(QuorumAuth::learner("u", "p", "n").begin().out.text());
  huge.replace(12, 4, "\x7f\xff\xff\xff", 4);
  CHECK(server.on_bytes(huge).state == State::kFailed);
}
