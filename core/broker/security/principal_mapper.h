// PrincipalMapper: maps the distinguished name of a client certificate to a user name, according to
// ssl.principal.mapping.rules. The first matching rule applies:
//   rules := rule {"," rule}     rule := "DEFAULT" | "RULE:" pattern "/" replacement "/" ["L" | "U"]
// Source: SslPrincipalMapper.java @ 3.4.0; KIP-371. Immutable.
#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::broker {

class PrincipalMapper {
 public:
  static Fallible<PrincipalMapper> parse(std::string_view rules);
  // Returns nullopt if no rule matches.
  std::optional<std::string> map(const std::string& certificate_name) const;

 private:
  struct Rules;
  explicit PrincipalMapper(std::shared_ptr<const Rules> rules) : rules_(std::move(rules)) {}
  std::shared_ptr<const Rules> rules_;
};

}  // namespace kz::broker
