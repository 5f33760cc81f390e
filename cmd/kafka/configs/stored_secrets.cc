#include "cmd/kafka/configs/stored_secrets.h"

#include <algorithm>

#include "cmd/process/random_bytes.h"
#include "cmd/tool/java_text.h"
#include "core/broker/security/password_encoder.h"
#include "core/config/config_table.h"
#include "core/sasl/scram.h"

namespace kz::cmd {

std::expected<ScramPassword, ToolError> read_scram_password(const std::string& mechanism, const std::string& text) {
  constexpr std::string_view kIterations = "iterations=", kPassword = "password=";
  ScramPassword out;
  std::string_view rest = text;
  if (rest.starts_with(kIterations)) {
    const size_t comma = std::min(rest.find(','), rest.size());
    const auto given = java_int(std::string(rest.substr(kIterations.size(), comma - kIterations.size())));
    rest.remove_prefix(given ? std::min(comma + 1, rest.size()) : 0);
    if (given && *given != -1) out.iterations = *given;
  }
  if (!rest.starts_with(kPassword)) {
    std::string constant = mechanism;  // becomes the name of Java's enum constant
    std::ranges::replace(constant, '-', '_');
    return std::unexpected(
        illegal_argument("Invalid credential property " + constant + "=" + text,
                         "for example --add-config '" + mechanism + "=[iterations=8192,password=secret]'"));
  }
  if (out.iterations < sasl::kScramIterationsMin) {
    return std::unexpected(illegal_argument("Iterations " + std::to_string(out.iterations) +
                                            " is less than the minimum " + std::to_string(sasl::kScramIterationsMin) +
                                            " required for " + mechanism));
  }
  out.password = rest.substr(kPassword.size());
  return out;
}

std::expected<std::string, ToolError> encrypted_password(const std::string& password,
                                                         const std::map<std::string, std::string>& settings) {
  const auto setting = [&](const char* name) {
    const std::string key = "password.encoder." + std::string(name);
    const auto given = settings.find(key);
    const auto* definition = config::find_broker_key(key);
    return given != settings.end() ? given->second : std::string(definition->default_value);
  };
  KZ_TRY(const auto key_bits, java_int(setting("key.length")));
  KZ_TRY(const auto iterations, java_int(setting("iterations")));
  broker::PasswordEncoding encoding;
  if (const auto given = settings.find("password.encoder.keyfactory.algorithm"); given != settings.end()) {
    encoding.key_factory = given->second;
  }
  encoding.cipher = setting("cipher.algorithm");
  encoding.key_bits = key_bits;
  encoding.iterations = iterations;
  const auto encoder = broker::PasswordEncoder::make(settings.at("password.encoder.secret"), encoding);
  if (!encoder) return std::unexpected(illegal_argument(encoder.error().text()));
  return encoder->encode(password, server::random_bytes);
}

}  // namespace kz::cmd
