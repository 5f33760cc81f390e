#include "cmd/zookeeper/zk_login.h"

#include <cstdlib>
#include <cstring>

#include "cmd/command.h"
#include "core/base/text.h"
#include "core/zk/jvm_flags.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

std::expected<zk::JaasFile, std::string> read_jaas(const std::string& path) {
  const auto text = storage::posix_fs().read_file(path);
  if (!text) {
    return std::unexpected(
        path + ": " +
        (text.error().detail != 0 ? std::strerror(static_cast<int>(text.error().detail)) : "cannot be read"));
  }
  auto file = zk::parse_jaas(*text);
  if (!file) return std::unexpected(path + ": " + file.error());
  return file;
}

}  // namespace

std::expected<zk::JaasFile, std::string> jaas_file_of(const char* variable) {
  const char* flags = std::getenv(variable);
  std::string path;
  for (const auto& [key, value] : zk::jvm_properties(flags != nullptr ? flags : "")) {
    if (key == "java.security.auth.login.config") path = value;
  }
  return path.empty() ? zk::JaasFile{} : read_jaas(path);
}

std::optional<zk::SaslLogin> zk_client_login(const std::string& jvm_flags, std::string& problem) {
  std::string path, section = "Client";
  bool named = false, enabled = true;
  for (const auto& [key, value] : zk::jvm_properties(jvm_flags)) {
    if (key == "java.security.auth.login.config") path = value;
    if (key == "zookeeper.sasl.clientconfig") {
      section = value;
      named = true;
    }
    if (key == "zookeeper.sasl.client") enabled = !equals_ignore_case(value, "false");
  }
  if (path.empty() || !enabled) return std::nullopt;
  const auto file = read_jaas(path);
  if (!file) {
    problem = file.error();
    return std::nullopt;
  }
  auto login = zk::jaas_login(*file, section);
  if (!login) {
    problem = path + ": " + login.error();
    return std::nullopt;
  }
  // A file with other sections only (a broker's KafkaServer) is no mistake.
  if (!*login && named) problem = path + ": there is no section '" + section + "' (zookeeper.sasl.clientconfig)";
  return *login;
}

std::optional<zk::SaslLogin> zk_client_login_of(std::initializer_list<const char*> variables, const std::string& more) {
  std::string flags, problem;
  for (const char* name : variables) {
    if (const char* value = std::getenv(name)) (flags += value) += ' ';
  }
  auto login = zk_client_login(flags + more, problem);
  if (!problem.empty()) hint("no SASL for ZooKeeper: " + problem);
  return login;
}

}  // namespace kz::cmd
