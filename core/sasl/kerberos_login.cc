#include "core/sasl/kerberos_login.h"

#include <fmt/format.h>

#include "core/base/result.h"
#include "core/sasl/kerberos_rules.h"
#include "core/text/text.h"

namespace kz::sasl {
namespace {

std::string module_option(const std::map<std::string, std::string>& options, const char* name) {
  const auto it = options.find(name);
  return it == options.end() ? "" : it->second;
}

std::string without_file_prefix(const std::string& path) {
  constexpr std::string_view kPrefix = "file:";
  return lower(path).starts_with(kPrefix) ? path.substr(kPrefix.size()) : path;
}

}  // namespace

Fallible<KerberosLogin> kerberos_login(const std::map<std::string, std::string>& options) {
  const auto is_true = [&](const char* name) { return equals_ignore_case(module_option(options, name), "true"); };
  KerberosLogin out{.principal = module_option(options, "principal"),
                    .use_keytab = is_true("useKeyTab"),
                    .keytab = without_file_prefix(module_option(options, "keyTab")),
                    .use_cache = is_true("useTicketCache"),
                    .cache = without_file_prefix(module_option(options, "ticketCache"))};
  if (!out.use_keytab && !out.use_cache) {
    return failure(
        "Krb5LoginModule has no credentials: add useKeyTab=true keyTab=\"FILE\" principal=\"NAME\", or "
        "useTicketCache=true for the ticket of kinit");
  }
  if (out.principal.empty() && !out.use_cache)
    return failure("Krb5LoginModule has useKeyTab=true but no principal: add principal=\"NAME@REALM\"");
  if (out.principal.empty()) out.use_keytab = false;  // Java would ask for the name
  return out;
}

Fallible<KerberosClient> kafka_kerberos_client(const std::map<std::string, std::string>& options,
                                               const std::string& configured) {
  KZ_TRY(KerberosLogin login, kerberos_login(options));
  const std::string own = module_option(options, "serviceName");
  if (own.empty() && configured.empty()) {
    return failure(
        "No serviceName defined in either JAAS or Kafka config: set sasl.kerberos.service.name to the first part of "
        "the brokers' principal, usually kafka");
  }
  if (!own.empty() && !configured.empty() && own != configured) {
    return failure(fmt::format("sasl.kerberos.service.name={} conflicts with serviceName={} in the JAAS configuration",
                               configured, own),
                   "remove one of them");
  }
  return KerberosClient{std::move(login), {own.empty() ? configured : own}};
}

Fallible<KerberosService> zookeeper_service(std::string_view key, std::string_view principal) {
  const auto name = KerberosName::parse(principal);
  if (!name || name->host.empty())
    return failure(fmt::format("{}={}: expected a service principal such as zookeeper/HOST", key, principal));
  return KerberosService{name->service, name->host == "_HOST" ? "" : name->host, name->realm};
}

}  // namespace kz::sasl
