#include "core/sasl/scram_user.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <optional>

#include "core/base/result.h"
#include "core/bytes/base64.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::sasl {
namespace {

using ScramUserFields = std::map<std::string, std::string>;

Fallible<ScramUserFields> scram_user_fields(std::string_view list) {
  constexpr std::string_view kNames[] = {"name", "password", "iterations", "salt", "saltedpassword"};
  ScramUserFields out;
  for (const std::string& field : comma_list(list)) {
    const size_t equals = field.find('=');
    const std::string name = field.substr(0, equals);
    if (equals == std::string::npos || std::ranges::count(kNames, name) == 0) {
      return failure(
          "add-scram has an unknown field (allowed: name, password, iterations, salt and "
          "saltedpassword, each as FIELD=VALUE; a value cannot contain a comma)");
    }
    const std::string value = field.substr(equals + 1);
    const bool quoted = value.size() >= 2 && value.front() == '"' && value.back() == '"';
    out[name] = quoted ? value.substr(1, value.size() - 2) : value;
  }
  return out;
}

Fallible<int32_t> scram_user_iterations(const ScramUserFields& fields) {
  const auto given = fields.find("iterations");
  if (given == fields.end()) return kScramIterationsMin;
  const std::string& text = given->second;
  if (const auto count = parse_integer_in<int32_t>(text, kScramIterationsMin, kScramIterationsMax)) return *count;
  return failure(fmt::format("The 'iterations' value of add-scram must be between {} and {}, but is {}",
                             kScramIterationsMin, kScramIterationsMax, text));
}

}  // namespace

Fallible<ScramUser> parse_scram_user(std::string_view argument, std::string random_salt) {
  const size_t open = argument.find("=[");
  const auto mechanism = scram_mechanism(argument.substr(0, open));
  if (open == std::string_view::npos || !argument.ends_with(']') || !mechanism) {
    return failure(
        "add-scram must have the form SCRAM-SHA-256=[name=USER,password=SECRET], or the same with "
        "SCRAM-SHA-512");
  }
  KZ_TRY(ScramUserFields fields, scram_user_fields(argument.substr(open + 2, argument.size() - open - 3)));
  KZ_TRY(const int32_t iterations, scram_user_iterations(fields));
  const std::string name = fields["name"], password = fields["password"];
  if (name.empty()) return failure("You must supply 'name' to add-scram");
  const bool presalted = fields.contains("saltedpassword");
  if (password.empty() != presalted) {
    return failure("You must supply one of 'password' or 'saltedpassword' to add-scram");
  }
  if (presalted && !fields.contains("salt")) {
    return failure("You must supply 'salt' with 'saltedpassword' to add-scram");
  }
  std::optional<std::string> salt = std::move(random_salt);
  if (fields.contains("salt")) salt = from_base64(fields["salt"]);
  if (!salt || salt->empty()) return failure("The 'salt' value of add-scram must be in base64");
  std::optional<std::string> salted = from_base64(fields["saltedpassword"]);
  if (!presalted) salted = salted_password(*mechanism, password, *salt, iterations);
  if (!salted || salted->empty()) return failure("The 'saltedpassword' value of add-scram must be in base64");
  return ScramUser{name, *mechanism, make_scram_credential(*mechanism, *salted, *salt, iterations)};
}

}  // namespace kz::sasl
