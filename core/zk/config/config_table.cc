#include "core/zk/config/config_table.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/text/join.h"

namespace kz::zk {
namespace {
namespace key_table {

using enum ConfigKey::Trait;

constexpr ValueSyntax as_number(int64_t min, int64_t max = INT32_MAX) { return {ValueKind::kNumber, "", min, max}; }
constexpr ValueSyntax as_text(const char* allowed) { return {ValueKind::kText, allowed}; }
constexpr ValueSyntax as_choice(const char* choices) { return {ValueKind::kChoice, choices}; }
constexpr ValueSyntax kAsBool{ValueKind::kBool, "true or false"};
constexpr ValueSyntax kAsLowerCaseBool{ValueKind::kLowerCaseBool, "true or false, in lower case"};
constexpr ValueSyntax kAsYesNo{ValueKind::kYesNo, "yes or no"};
constexpr ValueSyntax kAsReal{ValueKind::kReal, "a decimal number"};
constexpr ValueSyntax kAsList{ValueKind::kList, "a list separated by commas"};
constexpr ValueSyntax kAsHost{ValueKind::kName, "a host"};
constexpr ValueSyntax kAsClassName{ValueKind::kName, "a class name"};
constexpr ValueSyntax kAsPort = as_number(0, UINT16_MAX), kAsPath = as_text("a path"), kAsText = as_text("text");

void set_jute_max(ZooConfig& c, int64_t value) { c.jute.max_buffer = value; }
void set_jute_extra(ZooConfig& c, int64_t value) { c.jute.extra_size = value; }

// For the keys that Apache's wiki on quorum SASL documents but Apache's server does not read.
constexpr const char* kWrongLoginContextKey =
    "ignored, as in Apache ZooKeeper: the key is quorum.auth.server.saslLoginContext, or "
    "quorum.auth.learner.saslLoginContext";
constexpr const char* kNoFipsMode =
    "ignored: kz has no FIPS mode; it verifies host names as ssl.hostnameVerification says, and allows DIGEST-MD5";
constexpr const char* kNoRequiredScheme =
    "ignored, as in Apache ZooKeeper: clients without a login can still connect; to reject them, set "
    "sessionRequireClientSASLAuth=true";
constexpr const char* kNotApacheKey = "ignored, as in Apache ZooKeeper, which has no such key";
constexpr const char* kOneConnectionFactory = "ignored: kz has one network implementation, which also supports TLS";
constexpr const char* kNoAuditClass = "ignored: kz cannot load Java classes, and writes audit events only to its log";
constexpr const char* kOtherMetricsKey =
    "ignored: kz reads only className, httpHost, httpPort and exportJvmInfo, and serves metrics without TLS";
constexpr const char* kFixedHttpVersion = "ignored: the admin server always uses HTTP/1.1";
constexpr const char* kNoAddressLogin = "ignored: the admin server does not authorize a client by its address";
constexpr const char* kNoQuorumProvider = "ignored: the trust store and the host name alone identify a server";
constexpr const char* kNoNetty = "ignored: kz does not use Netty";
constexpr const char* kNoJvm = "ignored: there is no JVM whose pauses could be measured";
// Only for keys that size or select the threads, queues, caches and sampling of Apache's server.
constexpr const char* kTuning = "ignored: it tunes the Java implementation";

#define KZ_MEMBER_ROW(type, member, default_value, name, ...) {name, &ZooConfig::member, __VA_ARGS__},
#define KZ_OTHER_ROW(...) {__VA_ARGS__},
#define KZ_IGNORED_ROW(name, syntax, notice, ...) {name, {}, syntax, kNoTraits, __VA_ARGS__, notice},
#define KZ_TLS_ROWS(name, default_value, allowed, description)                               \
  {"ssl." name, {}, as_text(allowed), kNoTraits, "Client TLS: " description, default_value}, \
      {"ssl.quorum." name, {}, as_text(allowed), kNoTraits, "Quorum TLS: " description, default_value},
constexpr ConfigKey kRows[] = {KZ_ZOO_CONFIG_TABLE(KZ_MEMBER_ROW, KZ_OTHER_ROW, KZ_IGNORED_ROW)
                                   KZ_ZOO_TLS_TABLE(KZ_TLS_ROWS)};
#undef KZ_MEMBER_ROW
#undef KZ_OTHER_ROW
#undef KZ_IGNORED_ROW
#undef KZ_TLS_ROWS

}  // namespace key_table
}  // namespace

std::string ConfigKey::allowed_text() const {
  if (syntax.kind == ValueKind::kNumber)
    return syntax.min == syntax.max ? std::to_string(syntax.min) : fmt::format("{} to {}", syntax.min, syntax.max);
  std::string text = syntax.allowed;
  if (syntax.kind != ValueKind::kChoice) return text;
  if (text.starts_with('|')) text.insert(0, "empty");
  for (const char* separator = " or "; text.contains('|'); separator = ", ")
    text.replace(text.rfind('|'), 1, separator);
  return text;
}

std::string ConfigKey::default_text() const {
  if (stated_default != nullptr) return stated_default;
  static const ZooConfig kDefaults;
  if (syntax.kind == ValueKind::kYesNo) return kDefaults.*std::get<bool ZooConfig::*>(target) ? "yes" : "no";
  return std::visit(
      []<class Member>(Member member) -> std::string {
        if constexpr (std::is_same_v<Member, std::vector<std::string> ZooConfig::*>) {
          return join(kDefaults.*member, ",");
        } else if constexpr (!std::is_member_pointer_v<Member>) {
          return "";
        } else if constexpr (requires { (kDefaults.*member).has_value(); }) {
          return kDefaults.*member ? fmt::to_string(*(kDefaults.*member)) : "";
        } else {
          return fmt::to_string(kDefaults.*member);
        }
      },
      target);
}

std::span<const ConfigKey> config_keys() { return key_table::kRows; }

const ConfigKey* find_config_key(std::string_view name) {
  const auto found = std::ranges::find_if(key_table::kRows, [name](const ConfigKey& key) {
    return key.name.ends_with('*') ? name.starts_with(key.name.substr(0, key.name.size() - 1)) : name == key.name;
  });
  return found == std::end(key_table::kRows) ? nullptr : found;
}

std::vector<std::string> config_key_names() {
  std::vector<std::string> names;
  for (const ConfigKey& key : key_table::kRows) {
    if (!key.name.ends_with('*')) names.emplace_back(key.name);
  }
  return names;
}

}  // namespace kz::zk
