#include "cmd/container/mapping/keytabs.h"

#include <algorithm>

#include "core/text/text.h"
#include "core/zk/config/jaas.h"

namespace kz::cmd::container {
namespace {

// The first byte of the file. Source: MIT Kerberos, "Keytab file format".
constexpr char kKeytabMagic = 5;

// Changes `jaas`, the text that `entry` is from, to name the copy of the entry's keytab if it needs one.
void refer_to_keytab_copy(Mapper& mapper, const zk::JaasEntry& entry, const std::string& source, std::string& jaas) {
  const auto login = sasl::kerberos_login(entry.options);
  if (entry.module != sasl::kKerberosLoginModule || !login || !login->use_keytab) return;
  const std::string& path = login->keytab;
  if (!mapper.host.is_only_for_root(path)) return;
  const auto keys = mapper.host.read(path);
  // A server may be able to edit its JAAS configuration, and must not obtain other secrets that way.
  if (!keys || !keys->starts_with(kKeytabMagic)) {
    return mapper.reject(
        "{}: cannot use the keytab {}: {}", source, path,
        keys ? "it is not a keytab" : keys.error() + ". Give it to that user, or mount it in /run/secrets");
  }
  std::string name = path;
  std::ranges::replace(name, '/', '-');
  const std::string copy = mapper.host.generated_path("kz-keytab" + name);
  for (const char quote : {'"', '\''}) {
    for (size_t at = 0; (at = jaas.find(path + quote, at)) != std::string::npos; at += copy.size())
      jaas.replace(at, path.size(), copy);
  }
  if (!jaas.contains(copy))
    return mapper.reject("{}: only root can read {}. Write this path without ${{...}}", source, path);
  if (mapper.plan.files.emplace(copy, *keys).second)
    mapper.plan.notes.push_back(fmt::format("Only root can read {}, so new keys in it need a restart", path));
}

// A JAAS file may also have the sections of tools and of the other server.
bool is_section_of(Role role, const std::string& name) {
  if (role == Role::kKafka) return name.ends_with("KafkaServer") || name == "Client";
  return !name.ends_with("KafkaServer") && !name.ends_with("Client");
}

}  // namespace

void copy_root_keytabs(Mapper& mapper, Role role, ServerPlan& server) {
  for (auto& [key, setting] : server.config) {
    if (!key.ends_with(".sasl.jaas.config")) continue;
    if (const auto entry = zk::parse_jaas_config(setting.value))
      refer_to_keytab_copy(mapper, *entry, setting.source, setting.value);
  }
  // In the order of precedence that the server has. It also reports a JAAS file that it cannot read or parse.
  auto flags = mapper.system_properties({"KAFKA_OPTS", "EXTRA_ARGS"});
  flags.merge(zk::jvm_properties(zk::split_jvm_options(value_of(server.launch, kJvmFlags), zk::OptionSyntax::kQuoted)));
  flags.merge(mapper.system_properties({"JAVA_TOOL_OPTIONS"}));
  const std::string path = flags["java.security.auth.login.config"];
  const std::string original = mapper.host.read(path).value_or("");
  std::string text = original;
  for (const auto& [section, entries] : zk::parse_jaas(original, flags).value_or(zk::JaasFile())) {
    if (!is_section_of(role, section)) continue;
    for (const zk::JaasEntry& entry : entries) refer_to_keytab_copy(mapper, entry, path, text);
  }
  if (text == original) return;
  const std::string copy =
      mapper.host.generated_path(role == Role::kKafka ? "kz-kafka-copy.jaas" : "kz-zookeeper-copy.jaas");
  mapper.plan.files[copy] = text;
  server.launch[kJaasCopy] = {copy, path};
}

}  // namespace kz::cmd::container
