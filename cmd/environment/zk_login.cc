#include "cmd/environment/zk_login.h"

#include <fmt/format.h>

#include "cmd/environment/config_file.h"
#include "cmd/environment/system_properties.h"
#include "core/text/text.h"
#include "core/zk/config/mistakes.h"
#include "net/kerberos/kerberos.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

std::string property_or(const zk::SystemProperties& properties, const char* name, const char* fallback) {
  const auto it = properties.find(name);
  return it == properties.end() ? fallback : it->second;
}

// Source: SaslServerPrincipal, SecurityUtils.createSaslClient @ 3.9.5.
Fallible<sasl::KerberosService> zookeeper_kerberos_service(const zk::SystemProperties& properties) {
  constexpr const char* kPrincipal = "zookeeper.server.principal";
  sasl::KerberosService service{
      .name = property_or(properties, "zookeeper.sasl.client.username", "zookeeper"),
      .canonical_host =
          equals_ignore_case(property_or(properties, "zookeeper.sasl.client.canonicalize.hostname", "true"), "true")};
  if (properties.contains(kPrincipal)) {
    KZ_TRY(service, sasl::zookeeper_service(kPrincipal, properties.at(kPrincipal)));
  }
  if (service.realm.empty()) service.realm = property_or(properties, "zookeeper.server.realm", "");
  return service;
}

}  // namespace

Fallible<zk::JaasFile> load_jaas_file(const zk::SystemProperties& properties) {
  const auto named = properties.find(kJaasFileProperty);
  if (named == properties.end() || named->second.empty()) return zk::JaasFile{};
  const std::string& path = named->second;
  const auto text = storage::posix_fs().read_file(path);
  if (!text) return failure(path + ": " + read_error_text(text.error()));
  KZ_TRY(auto file, with_context(zk::parse_jaas(*text, properties), path));
  if (const std::string advice = zk::jaas_file_advice(*text); !advice.empty()) hint_once(path + ": " + advice);
  return file;
}

Fallible<std::optional<zk::SaslLogin>> zk_client_login(const zk::SystemProperties& properties) {
  const auto value = [&](const char* name) { return property_or(properties, name, ""); };
  const std::string path = value(kJaasFileProperty), section = value("zookeeper.sasl.clientconfig");
  if (path.empty() || !equals_ignore_case(property_or(properties, "zookeeper.sasl.client", "true"), "true"))
    return std::nullopt;
  KZ_TRY(const zk::JaasFile file, load_jaas_file(properties));
  const std::string name = section.empty() ? "Client" : section;
  KZ_TRY(const auto kerberos, with_context(zk::jaas_kerberos(file, name), path));
  if (kerberos) {
    if (const auto usable = net::check_kerberos_client(*kerberos); !usable)
      return failure(fmt::format("{}: section {}", path, name), usable.error());
    KZ_TRY(sasl::KerberosService service, zookeeper_kerberos_service(properties));
    return zk::SaslLogin{"", "", net::kerberos_initiator({*kerberos, std::move(service)})};
  }
  auto login = zk::jaas_login(file, name);
  if (!login) return failure(path, login.error());
  // A file with only other sections, such as a broker's KafkaServer, is valid.
  if (!*login && !section.empty()) {
    return failure(path + ": there is no section '" + section + "' (zookeeper.sasl.clientconfig)");
  }
  return login;
}

}  // namespace kz::cmd
