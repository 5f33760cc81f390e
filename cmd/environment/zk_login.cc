#include "cmd/environment/zk_login.h"

#include <cstring>

#include "cmd/environment/system_properties.h"
#include "core/text/text.h"
#include "storage/fs.h"

namespace kz::cmd {

std::expected<zk::JaasFile, std::string> load_jaas_file(const zk::SystemProperties& properties) {
  const auto named = properties.find(kJaasFileProperty);
  if (named == properties.end() || named->second.empty()) return zk::JaasFile{};
  const std::string& path = named->second;
  const auto text = storage::posix_fs().read_file(path);
  if (!text) {
    return std::unexpected(
        path + ": " +
        (text.error().detail != 0 ? std::strerror(static_cast<int>(text.error().detail)) : "cannot be read"));
  }
  auto file = zk::parse_jaas(*text, properties);
  if (!file) return std::unexpected(path + ": " + file.error());
  return file;
}

std::expected<std::optional<zk::SaslLogin>, std::string> zk_client_login(const zk::SystemProperties& properties) {
  const auto value = [&](const char* name) {
    const auto it = properties.find(name);
    return it == properties.end() ? std::string() : it->second;
  };
  const std::string path = value(kJaasFileProperty), section = value("zookeeper.sasl.clientconfig");
  if (path.empty() || equals_ignore_case(value("zookeeper.sasl.client"), "false")) return std::nullopt;
  KZ_TRY(const zk::JaasFile file, load_jaas_file(properties));
  auto login = zk::jaas_login(file, section.empty() ? "Client" : section);
  if (!login) return std::unexpected(path + ": " + login.error());
  // A file with only other sections, such as a broker's KafkaServer, is valid.
  if (!*login && !section.empty()) {
    return std::unexpected(path + ": there is no section '" + section + "' (zookeeper.sasl.clientconfig)");
  }
  return login;
}

}  // namespace kz::cmd
