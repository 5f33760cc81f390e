// Fuzzes the framing of SASL GSSAPI on both sides, and the rules that map principals. The input is a list of lines:
// the tokens of an exchange, a principal followed by rules, and a krb5.conf.
#include <ranges>

#include "core/base/check.h"
#include "core/sasl/gssapi.h"
#include "core/sasl/kerberos_rules.h"
#include "core/sasl/krb5_conf.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

namespace {

using namespace kz::sasl;

// A ticket ends in 'T', or in 'M' to ask for mutual authentication. A signed message starts with 'S'.
class FakeContext final : public GssContext {
 public:
  Token establish(std::string_view token) override {
    KZ_ASSERT(!established_);
    if (token.ends_with('!')) return kz::failure("invalid ticket");
    established_ = token.ends_with('T') || token.ends_with('M');
    return token.ends_with('T') ? "" : "reply";
  }
  bool established() const override { return established_; }
  KerberosPeer client() const override {
    KZ_ASSERT(established_);
    return {"alice@R", "R", ""};
  }
  Token wrap(std::string_view message) override {
    KZ_ASSERT(established_);
    return "S" + std::string(message);
  }
  Token unwrap(std::string_view token) override {
    KZ_ASSERT(established_);
    return token.starts_with('S') ? Token(token.substr(1)) : kz::failure("invalid signature");
  }

 private:
  bool established_ = false;
};

// Returns the number of tokens that completed the exchange, or 0.
size_t run_exchange(GssapiMechanism&& mechanism, const std::vector<std::string>& tokens) {
  size_t completed = 0;
  bool ended = false;
  for (size_t i = 0; i < tokens.size(); ++i) {
    const GssapiStep step = mechanism.step(tokens[i]);
    KZ_ASSERT((step.kind == Step::Kind::kFailed) == !step.why.empty());
    KZ_ASSERT(!ended || step.kind == Step::Kind::kFailed);
    ended = step.kind != Step::Kind::kContinue;
    if (step.kind == Step::Kind::kDone) completed = i + 1;
  }
  return completed;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  std::vector<std::string> lines;
  for (const auto line : std::views::split(std::string_view(reinterpret_cast<const char*>(data), size), '\n'))
    lines.emplace_back(line.begin(), line.end());
  if (lines.empty()) return 0;
  (void)krb5_conf_advice({reinterpret_cast<const char*>(data), size});

  if (const size_t steps = run_exchange(GssapiServer(std::make_unique<FakeContext>()), lines)) {
    KZ_ASSERT(steps == (lines[0].ends_with('T') ? 2 : 3));
    KZ_ASSERT(lines[steps - 1].starts_with("S\1"));
  }
  if (const size_t steps = run_exchange(GssapiClient(std::make_unique<FakeContext>()), lines))
    KZ_ASSERT(lines[steps - 1].empty() && lines[steps - 2].starts_with('S'));

  if (const auto rules = KerberosRules::parse({lines.begin() + 1, lines.end()})) {
    const auto user = rules->short_name(lines[0], "R");
    KZ_ASSERT(!user || (!user->empty() && user->find_first_of("/@") == std::string::npos));
  }
  return 0;
}
