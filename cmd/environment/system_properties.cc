#include "cmd/environment/system_properties.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "cmd/environment/allowed_urls.h"
#include "cmd/environment/http_service.h"
#include "cmd/environment/issuer_keys.h"
#include "core/text/properties.h"
#include "core/text/text.h"

#include "net/ip_stack.h"
#include "net/kerberos/kerberos.h"
#include "net/tls/tls.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

using zk::OptionSyntax;
using zk::SystemProperties;

// In the order in which the script puts them on the command line.
std::vector<const char*> script_variables(Launcher launcher) {
  if (launcher == Launcher::kZooKeeperServer) return {"SERVER_JVMFLAGS", "JVMFLAGS"};
  if (launcher == Launcher::kZooKeeperTool) return {"CLIENT_JVMFLAGS", "JVMFLAGS"};
  std::vector<const char*> names{"KAFKA_HEAP_OPTS", "KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_GC_LOG_OPTS",
                                 "KAFKA_JMX_OPTS",  "KAFKA_LOG4J_OPTS",           "KAFKA_OPTS"};
  if (launcher == Launcher::kKafkaServer) names.push_back("EXTRA_ARGS");
  return names;
}

// Splits one variable into options and expands the option files that it references.
Fallible<std::vector<std::string>> options_in(const char* name, const std::string& value, OptionSyntax syntax) {
  constexpr std::string_view kOptionsFile = "-XX:VMOptionsFile=";
  std::vector<std::string> out;
  for (std::string& option : zk::split_jvm_options(value, syntax)) {
    const bool argument_file = option.starts_with('@');
    if (!argument_file && !option.starts_with(kOptionsFile)) {
      out.push_back(std::move(option));
      continue;
    }
    const auto text = storage::posix_fs().read_file(option.substr(argument_file ? 1 : kOptionsFile.size()));
    if (!text) return failure(fmt::format("{}: {}", name, option), text.error());
    std::ranges::move(zk::split_jvm_options(*text, argument_file ? OptionSyntax::kArgumentFile : OptionSyntax::kQuoted),
                      std::back_inserter(out));
  }
  return out;
}

// The standard JVM properties that JAAS files commonly reference.
SystemProperties standard_properties() {
  SystemProperties out{{"file.separator", "/"}, {"path.separator", ":"}, {"java.io.tmpdir", "/tmp"}};
  std::error_code ignored;
  out["user.dir"] = std::filesystem::current_path(ignored);
  if (const passwd* user = ::getpwuid(::geteuid())) {
    out["user.name"] = user->pw_name;
    out["user.home"] = user->pw_dir;
  }
  return out;
}

// Java accepts a path or a URL here, optionally preceded by a second '='.
Fallible<std::string> path_in(const SystemProperties& properties, const std::string& name) {
  const std::string& value = properties.at(name);
  constexpr size_t kPathBytesMax = 4096;
  auto path =
      zk::expand_properties(std::string_view(value).substr(value.starts_with('=') ? 1 : 0), properties, kPathBytesMax);
  if (path && path->size() > kPathBytesMax)
    return failure(fmt::format("-D{}: the path has more than {} bytes", name, kPathBytesMax));
  if (!path) return failure(fmt::format("-D{}={}: the system property {} is not set", name, value, path.error()));
  return server::file_of_url(*path).value_or(*path);
}

Fallible<void> resolve_jaas_file(SystemProperties& properties) {
  if (properties.contains(kJaasFileProperty)) {
    KZ_TRY(properties[kJaasFileProperty], path_in(properties, kJaasFileProperty));
  } else if (const auto home = properties.find("user.home"); home != properties.end()) {
    const std::string path = home->second + "/.java.login.config";
    if (storage::posix_fs().exists(path)) properties[kJaasFileProperty] = path;
  }
  return {};
}

Fallible<void> reject_jvm_restrictions(const SystemProperties& properties) {
  const auto manager = properties.find("java.security.manager");
  if (manager != properties.end() && manager->second != "allow" && manager->second != "disallow") {
    return failure("-Djava.security.manager: kz cannot apply a Java security policy", "remove the option");
  }
  if (!properties.contains("java.security.properties")) return {};
  KZ_TRY(const std::string path, path_in(properties, "java.security.properties"));
  const auto text = storage::posix_fs().read_file(path);
  if (!text && text.error().code == Errc::kNotFound) return {};  // the JDK ignores it too
  const auto overrides = text ? parse_properties(*text) : std::unexpected(text.error());
  if (!overrides) return failure(fmt::format("-Djava.security.properties={}", path), overrides.error());
  for (const Property& p : *overrides) {
    // Other properties, such as the DNS cache settings, do not affect authentication.
    for (const char* prefix : {"jdk.tls.", "jdk.certpath.", "jdk.disabled.", "jdk.sasl.", "jdk.security.", "login.",
                               "ocsp.", "policy.", "security.provider.", "ssl."}) {
      if (!p.key.starts_with(prefix)) continue;
      return failure(fmt::format("{}:{}: kz cannot apply the Java security property {}", path, p.line, p.key),
                     "remove it, or remove -Djava.security.properties");
    }
  }
  return {};
}

}  // namespace

std::string process_variable(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::vector<const char*> jvm_option_variables(Launcher launcher) {
  std::vector<const char*> names = script_variables(launcher);
  names.insert(names.begin(), {kJvmVariables[0], kJvmVariables[1]});
  names.push_back(kJvmVariables[2]);
  return names;
}

Fallible<std::vector<std::string>> load_jvm_options(Launcher launcher, const VariableLookup& variable) {
  std::vector<std::string> options;
  for (const char* name : jvm_option_variables(launcher)) {
    const bool of_jvm = std::ranges::find(kJvmVariables, std::string_view(name)) != std::end(kJvmVariables);
    KZ_TRY(auto more, options_in(name, variable(name), of_jvm ? OptionSyntax::kQuoted : OptionSyntax::kShellWords));
    std::ranges::move(more, std::back_inserter(options));
  }
  return options;
}

Fallible<SystemProperties> load_system_properties(Launcher launcher, const VariableLookup& variable) {
  KZ_TRY(const std::vector<std::string> options, load_jvm_options(launcher, variable));
  SystemProperties properties = zk::jvm_properties(options);
  properties.merge(standard_properties());
  KZ_RETURN_IF_ERROR(resolve_jaas_file(properties));
  KZ_RETURN_IF_ERROR(reject_jvm_restrictions(properties));
  restrict_oauth_urls(properties);
  server::set_service_proxies(properties);
  net::configure_kerberos(properties);
  const auto ipv4_only = properties.find("java.net.preferIPv4Stack");
  net::prefer_ipv4_stack = ipv4_only != properties.end() && equals_ignore_case(ipv4_only->second, "true");
  net::TlsContext::set_jvm_defaults(tls::read_jvm_defaults(properties));
  return properties;
}

}  // namespace kz::cmd
