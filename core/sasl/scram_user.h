// Parses the argument of `kafka-storage format --add-scram`:
//   argument := mechanism "=[" field {"," field} "]"
//   field    := ("name" | "password" | "iterations" | "salt" | "saltedpassword") "=" (text | '"' text '"')
// salt and saltedpassword are in base64. Source: ScramParser.java @ 4.4.0; KIP-900. A pure function.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/sasl/scram.h"

namespace kz::sasl {

struct ScramUser {
  std::string name;
  ScramMechanism mechanism = ScramMechanism::kSha256;
  ScramCredential credential;
};

// `random_salt` is used if the argument has no salt. The error is a message for the user and contains no password.
Fallible<ScramUser> parse_scram_user(std::string_view argument, std::string random_salt);

}  // namespace kz::sasl
