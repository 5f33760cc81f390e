// Prepares the secrets that kz configs stores: SCRAM passwords (see core/sasl/scram.h) and encrypted broker passwords
// (see core/broker/security/password_encoder.h). Source: ConfigCommand.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <string>

#include "cmd/tool/tool.h"

namespace kz::cmd {

// The value of a SCRAM mechanism in --add-config, such as "[iterations=8192,password=secret]".
struct ScramPassword {
  int32_t iterations = 4096;
  std::string password;
};
std::expected<ScramPassword, ToolError> read_scram_password(const std::string& mechanism, const std::string& text);

// Encrypts a password in the form that brokers store in ZooKeeper. `settings` has the password.encoder.* keys from the
// command line and must include password.encoder.secret. Fails if a setting is invalid.
std::expected<std::string, ToolError> encrypted_password(const std::string& password,
                                                         const std::map<std::string, std::string>& settings);

}  // namespace kz::cmd
