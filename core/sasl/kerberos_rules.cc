#include "core/sasl/kerberos_rules.h"

#include <fmt/format.h>

#include "core/base/result.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/text/unicode.h"

namespace kz::sasl {
namespace {

constexpr const char* kRuleSyntax = "expected DEFAULT or RULE:[N:FORMAT](PATTERN)s/FROM/TO/";
constexpr size_t kComponentsMax = 2;

bool consume_prefix(std::string_view& text, std::string_view prefix) {
  const bool found = text.starts_with(prefix);
  if (found) text.remove_prefix(prefix.size());
  return found;
}

// Consumes the text through the next `end`, and returns the part before it. The rules have no escapes.
Fallible<std::string> consume_through(std::string_view& text, char end) {
  const size_t at = text.find(end);
  if (at == std::string_view::npos) return failure(kRuleSyntax);
  std::string part(text.substr(0, at));
  text.remove_prefix(at + 1);
  return part;
}

// Replaces each $N with parts[N]. Returns nullopt if there is no such part.
std::optional<std::string> format_parts(std::string_view format, const std::vector<std::string>& parts) {
  std::string out;
  while (!format.empty()) {
    if (!consume_prefix(format, "$")) {
      out += format.front();
      format.remove_prefix(1);
      continue;
    }
    const std::string_view digits = format.substr(0, format.find_first_not_of("0123456789"));
    const auto index = parse_integer<uint32_t>(digits);
    if (!index || *index >= parts.size()) return std::nullopt;
    out += parts[*index];
    format.remove_prefix(digits.size());
  }
  return out;
}

}  // namespace

std::optional<KerberosName> KerberosName::parse(std::string_view principal) {
  KerberosName out;
  for (const auto& [separator, part] : {std::pair('@', &out.realm), std::pair('/', &out.host)}) {
    const size_t at = principal.rfind(separator);
    if (at == std::string_view::npos) continue;
    *part = principal.substr(at + 1);
    if (part->empty()) return std::nullopt;
    principal = principal.substr(0, at);
  }
  out.service = principal;
  if (out.service.empty() || (out.service + out.host + out.realm).find_first_of("/@\\") != std::string::npos)
    return std::nullopt;
  return out;
}

Fallible<KerberosRules::Rule> KerberosRules::parse_rule(std::string_view& text) {
  Rule rule;
  if (consume_prefix(text, "DEFAULT")) return rule;
  if (!consume_prefix(text, "RULE:[")) return failure(kRuleSyntax);
  KZ_TRY(const std::string count, consume_through(text, ':'));
  rule.components = parse_integer<uint32_t>(count);
  if (!rule.components) return failure(kRuleSyntax);
  KZ_TRY(rule.format, consume_through(text, ']'));
  // Java finds this error only when the rule is applied, and then rejects the principal.
  if (*rule.components <= kComponentsMax && !format_parts(rule.format, std::vector<std::string>(*rule.components + 1)))
    return failure(fmt::format("the format may only refer to $0 to ${}", *rule.components));
  if (consume_prefix(text, "(")) {
    KZ_TRY(const std::string pattern, consume_through(text, ')'));
    KZ_TRY(rule.pattern, JavaRegex::compile(pattern));
  }
  if (consume_prefix(text, "s/")) {
    KZ_TRY(const std::string from, consume_through(text, '/'));
    KZ_TRY(rule.from, JavaRegex::compile(from));
    KZ_TRY(rule.to, consume_through(text, '/'));
    rule.repeat = consume_prefix(text, "g");
  }
  consume_prefix(text, "/");
  rule.letter_case = consume_prefix(text, "L") ? 'L' : consume_prefix(text, "U") ? 'U' : '\0';
  return rule;
}

Fallible<KerberosRules> KerberosRules::parse(const std::vector<std::string>& items) {
  KerberosRules out;
  for (const std::string& item : items) {
    for (std::string_view text = trim(item); !text.empty(); text = trim(text)) {
      KZ_TRY(auto rule, with_context(parse_rule(text), fmt::format("'{}' is not a valid rule", item)));
      out.rules_.push_back(std::move(rule));
    }
  }
  return out;
}

std::optional<std::string> KerberosRules::apply(const Rule& rule, const std::vector<std::string>& parts,
                                                std::string_view default_realm) {
  if (!rule.components) return parts[0] == default_realm ? std::optional(parts[1]) : std::nullopt;
  if (*rule.components != parts.size() - 1) return std::nullopt;
  std::optional<std::string> name = format_parts(rule.format, parts);
  if (!name || (rule.pattern && !rule.pattern->matches(*name))) return std::nullopt;
  if (rule.from) name = rule.from->substitute(*name, rule.to, rule.repeat).value_or("");
  if (rule.letter_case == 'L') return to_lower_case(*name);
  return rule.letter_case == 'U' ? to_upper_case(*name) : name;
}

Fallible<std::string> KerberosRules::short_name(std::string_view principal, std::string_view default_realm,
                                                bool may_keep) const {
  const auto name = KerberosName::parse(principal);
  if (!name || name->realm.empty())
    return failure(fmt::format("the principal {} does not have the form NAME[/HOST]@REALM", principal));
  std::vector<std::string> parts{name->realm, name->service};
  if (!name->host.empty()) parts.push_back(name->host);
  for (const Rule& rule : rules_) {
    auto user = apply(rule, parts, default_realm);
    if (!user) continue;
    if (may_keep && user == principal) return std::move(*user);
    if (!user->empty() && user->find_first_of("/@") == std::string::npos) return std::move(*user);
    return failure(fmt::format("a rule maps the principal {} to '{}', which is not a simple name", principal, *user));
  }
  return failure(fmt::format("no rule maps the principal {} to a user", principal));
}

}  // namespace kz::sasl
