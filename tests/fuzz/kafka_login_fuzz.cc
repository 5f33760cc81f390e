// Fuzzes Kafka's SASL messages on the server and client sides: PLAIN, SCRAM, OAUTHBEARER, signed tokens and key sets.
// No input may authenticate. The first byte selects the mechanism.
#include "core/base/check.h"
#include "core/sasl/jwt.h"
#include "core/sasl/oauth.h"
#include "core/sasl/plain.h"
#include "core/sasl/scram.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz::sasl;

constexpr auto kMechanism = ScramMechanism::kSha256;

void check_scram_server(const std::string& text) {
  static const ScramCredential credential =
      make_scram_credential(kMechanism, salted_password(kMechanism, "secret", "salt", 4096), "salt", 4096);
  ScramServer server(
      kMechanism, [](const std::string&, bool, Identity&) { return std::optional(credential); }, "nonce");
  // A line feed separates the two client messages.
  const size_t end = std::min(text.find('\n'), text.size());
  if (server.step(text.substr(0, end)).kind != Step::Kind::kContinue) return;
  KZ_ASSERT(server.step(text.substr(std::min(end + 1, text.size()))).kind == Step::Kind::kFailed);
}

void check_scram_client(const std::string& text) {
  ScramClient client(kMechanism, "alice", "secret", false, "nonce");
  (void)client.step({});
  // Most other iteration counts would only slow the fuzzer down.
  if (text.find(",i=4096") == std::string::npos) return;
  if (client.step(text).kind == Step::Kind::kContinue) KZ_ASSERT(client.step(text).kind == Step::Kind::kFailed);
}

void check_oauth(const std::string& text) {
  OauthServer server([](std::string_view token) { return check_token(token, KeySet(), {}, 0); });
  if (server.step(text).kind == Step::Kind::kContinue) KZ_ASSERT(server.step("\x01").kind == Step::Kind::kFailed);
  const size_t end = text.find('\n');
  if (end == std::string::npos) return;
  if (const auto keys = KeySet::parse(text.substr(0, end))) (void)check_token(text.substr(end + 1), *keys, {}, 0);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size < 1) return 0;
  const std::string text(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0]) {
    case 'p': {
      PlainServer server([](const std::string&, std::string_view) { return kz::failure("wrong"); });
      KZ_ASSERT(server.step(text).kind == Step::Kind::kFailed);
      break;
    }
    case 's':
      check_scram_server(text);
      break;
    case 'c':
      check_scram_client(text);
      break;
    case 'o':
      check_oauth(text);
      break;
    default:
      break;
  }
  return 0;
}
