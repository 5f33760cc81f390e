// Secrets as an administrator gives them to brokers: passwords for SCRAM (core/sasl/scram.h makes the credentials) and
// encrypted ones (core/broker/security/password_encoder.h). Source: ConfigCommand.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <map>
#include <string>

#include "cmd/kafka/common/tool.h"

namespace kz::cmd {

// What --add-config says of one mechanism: "[iterations=8192,password=secret]".
struct ScramPassword {
  int32_t iterations = 4096;
  std::string password;
};
std::expected<ScramPassword, ToolError> read_scram_password(const std::string& mechanism, const std::string& text);

std::string scram_salt();  // new each time

// A password as brokers store it, to be read with the same secret. settings: the password.encoder.* keys that were
// given; the error names one that is missing or cannot be used.
std::expected<std::string, ToolError> encrypted_password(const std::string& password,
                                                         const std::map<std::string, std::string>& settings);

}  // namespace kz::cmd
