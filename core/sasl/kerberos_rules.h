// Kerberos principals, and the rules that map them to user names (auth_to_local). The first rule with a result applies.
//   rule := "DEFAULT" | "RULE:[" components ":" format "]" ["(" pattern ")"] ["s/" from "/" to "/" ["g"]] ["/"] ["L" |
//   "U"]
// Source: KerberosName, KerberosShortNamer, KerberosRule (Kafka 3.9.1); KerberosName (ZooKeeper 3.9.5). Pure.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/text/java_regex.h"

namespace kz::sasl {

// SERVICE[/HOST][@REALM]
struct KerberosName {
  std::string service, host, realm;
  // Returns nullopt for an empty part, for further parts and for escapes, which could make two names look alike.
  static std::optional<KerberosName> parse(std::string_view principal);
};

class KerberosRules {
 public:
  // Each item holds rules that are separated by white space. The error is one line that quotes the invalid rule.
  static Fallible<KerberosRules> parse(const std::vector<std::string>& items);
  // Returns the user name, which is not empty and has no / or @. With `may_keep`, it may also be the whole principal.
  // The error says why there is none.
  Fallible<std::string> short_name(std::string_view principal, std::string_view default_realm,
                                   bool may_keep = false) const;

 private:
  struct Rule {
    std::optional<size_t> components;  // nullopt for DEFAULT
    std::string format;
    std::optional<JavaRegex> pattern, from;
    std::string to;
    bool repeat = false;
    char letter_case = 0;  // 'L' or 'U'
  };
  // Consumes one rule from the front of `text`.
  static Fallible<Rule> parse_rule(std::string_view& text);
  // `parts` holds the realm, followed by the components.
  static std::optional<std::string> apply(const Rule& rule, const std::vector<std::string>& parts,
                                          std::string_view default_realm);

  std::vector<Rule> rules_;
};

}  // namespace kz::sasl
