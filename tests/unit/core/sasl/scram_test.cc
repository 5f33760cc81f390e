// Tests SCRAM and PLAIN: the example from RFC 7677, our client against our server, and rejected logins.
// Source of the messages: ScramSaslServer, PlainSaslServer @ 3.4.0.
#include "core/sasl/scram.h"

#include <doctest/doctest.h>

#include "core/bytes/base64.h"
#include "core/sasl/plain.h"

namespace kz::sasl {
namespace {

using Kind = Step::Kind;

ScramCredential credential(ScramMechanism mechanism, const std::string& password, std::string salt = "salt") {
  return make_scram_credential(mechanism, salted_password(mechanism, password, salt, 4096), salt, 4096);
}

TEST_CASE("a SCRAM client limits the iterations that a server can request") {
  const auto respond = [](const std::string& iterations) {
    ScramClient client(ScramMechanism::kSha256, "alice", "secret", false, "n");
    (void)client.step("");
    return client.step("r=n,s=c2FsdA==,i=" + iterations);
  };
  CHECK(respond("16385").kind == Kind::kContinue);
  CHECK(respond("1000001").why.contains("1000001 is more than the maximum 1000000"));
}

TEST_CASE("the server reproduces the example from RFC 7677") {
  const std::string salt = *from_base64("W22ZaJ0SNY7soEsUEjb6gQ==");
  ScramServer server(
      ScramMechanism::kSha256,
      [&](const std::string&, bool, Identity&) { return credential(ScramMechanism::kSha256, "pencil", salt); },
      "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0");
  CHECK(server.step("n,,n=user,r=rOprNGfwEbeRWgbNEkqO").token ==
        "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096");
  const Step end = server.step(
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");
  CHECK(end.kind == Kind::kDone);
  CHECK(end.token == "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  CHECK(server.identity().user == "user");
  CHECK(encode_scram_credential(credential(ScramMechanism::kSha256, "pencil", salt)) ==
        "salt=W22ZaJ0SNY7soEsUEjb6gQ==,stored_key=WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=,"
        "server_key=wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=,iterations=4096");
}

TEST_CASE("the repeated client nonce of librdkafka 2.0 is accepted, but a wrong server nonce is not") {
  const auto mechanism = ScramMechanism::kSha256;
  const ScramCredential known = credential(mechanism, "secret");
  const auto log_in = [&](const std::string& nonces) {
    ScramServer server(mechanism, [&](const std::string&, bool, Identity&) { return known; }, "server");
    const std::string first = "n=alice,r=client", response = server.step("n,," + first).token;
    const std::string last = "c=biws,r=" + nonces;
    std::string proof = hmac(mechanism, salted_password(mechanism, "secret", "salt", 4096), "Client Key");
    const std::string signature = hmac(mechanism, known.stored_key, first + "," + response + "," + last);
    for (size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
    return server.step(last + ",p=" + to_base64(proof)).kind;
  };
  CHECK(log_in("clientserver") == Kind::kDone);
  CHECK(log_in("clientclientserver") == Kind::kDone);
  CHECK(log_in("client") == Kind::kFailed);
  CHECK(log_in("clientserver2") == Kind::kFailed);
}

struct Login {
  Step::Kind kind;
  std::string why;
};
// Runs one exchange between our client and our server.
Login log_in(ScramMechanism mechanism, const std::string& user, const std::string& password,
             const std::string& stored_for, bool token = false) {
  ScramServer server(
      mechanism,
      [&](const std::string& name, bool by_token, Identity& identity) -> std::optional<ScramCredential> {
        if (name != stored_for || by_token != token) return std::nullopt;
        if (by_token) identity = {"owner", true, 5};
        return credential(mechanism, "secret");
      },
      "server");
  ScramClient client(mechanism, user, password, token, "client");
  std::string message;
  while (true) {
    const Step ours = client.step(message);
    if (ours.kind != Kind::kContinue) return {ours.kind, ours.why};
    const Step theirs = server.step(ours.token);
    if (theirs.kind == Kind::kFailed) return {theirs.kind, theirs.why};
    message = theirs.token;
  }
}

TEST_CASE("the client authenticates to the server, and a failure has a specific reason") {
  for (const ScramMechanism mechanism : kScramMechanisms) {
    CHECK(log_in(mechanism, "a,b=c", "secret", "a,b=c").kind == Kind::kDone);
    CHECK(log_in(mechanism, "id", "secret", "id", true).kind == Kind::kDone);
    CHECK(log_in(mechanism, "alice", "wrong", "alice").why == "the password of alice is wrong");
  }
  CHECK(log_in(ScramMechanism::kSha512, "bob", "secret", "alice").why == "user bob has no SCRAM-SHA-512 credentials");
  CHECK(log_in(ScramMechanism::kSha512, "id", "secret", "other", true).why == "there is no delegation token id");
}

TEST_CASE("stored credentials are written as Kafka writes them") {
  const ScramCredential made = credential(ScramMechanism::kSha512, "x");
  const std::string text = encode_scram_credential(made);
  CHECK(text.starts_with("salt=c2FsdA==,stored_key="));
  CHECK(text.ends_with(",iterations=4096"));
  CHECK(decode_scram_credential(text) == made);
  for (const char* bad : {"", "salt=?", "salt=c2FsdA==", "salt=c2FsdA==,stored_key=,server_key=,iterations=4096"}) {
    CHECK_FALSE(decode_scram_credential(bad));
  }
}

TEST_CASE("a malformed message fails the exchange") {
  for (const char* first :
       {"", "n", "n,,", "p=tls-unique,,n=a,r=b", "n,,n=a", "n,,n==41,r=b", "n,a=b,n=a,r=b", "y,,x"}) {
    CAPTURE(first);
    ScramServer server(
        ScramMechanism::kSha256, [](const auto&, bool, Identity&) { return credential(ScramMechanism::kSha256, "x"); },
        "n");
    CHECK(server.step(first).kind == Kind::kFailed);
    CHECK(server.step("n,,n=a,r=b").kind == Kind::kFailed);
  }
}

TEST_CASE("PLAIN: valid credentials are accepted, and failures use Kafka's messages") {
  const auto verify = [](const std::string& user, std::string_view password) {
    return user == "alice" && password == "secret" ? Fallible<void>() : failure("no");
  };
  const auto say = [&](std::string_view message) { return PlainServer(verify).step(message); };
  using namespace std::string_view_literals;
  CHECK(say("\0alice\0secret"sv).kind == Kind::kDone);
  CHECK(say("alice\0alice\0secret"sv).kind == Kind::kDone);
  CHECK(say("\0alice\0wrong"sv).client_message == "Authentication failed: Invalid username or password");
  CHECK(say("bob\0alice\0secret"sv).client_message ==
        "Authentication failed: Client requested an authorization id that is different from username");
  CHECK(say("\0\0secret"sv).client_message == "Authentication failed: username not specified");
  CHECK(say("\0alice\0"sv).client_message == "Authentication failed: password not specified");
  CHECK(say("alice"sv).client_message == "Invalid SASL/PLAIN response: expected 3 tokens, got 1");
  CHECK(PlainClient("alice", "secret").step("").token == "\0alice\0secret"sv);
}

}  // namespace
}  // namespace kz::sasl
