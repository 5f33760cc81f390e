#include "cmd/environment/config_providers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>

#include "core/config/variables.h"
#include "core/text/java_regex.h"
#include "core/text/properties.h"
#include "core/text/text.h"
#include "core/text/utf8.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr const char* kProviderPackage = "org.apache.kafka.common.config.provider.";

struct ConfigProvider {
  Fallible<std::string> (ConfigProvider::*read)(const std::string& path, const std::string& key) const;
  std::string class_line;
  std::vector<std::string> allowed_paths;  // empty allows all paths
  std::string allowed_names;               // a regular expression; empty allows all names

  bool allows(const std::string& path) const {
    const auto is_below = [&](const std::string& top) {
      return (path + "/").starts_with(top.ends_with('/') ? top : top + "/");
    };
    return allowed_paths.empty() || (!(path + "/").contains("/../") && std::ranges::any_of(allowed_paths, is_below));
  }
  Fallible<std::string> from_file(const std::string& path, const std::string& key) const {
    if (!allows(path)) return failure("allowed.paths does not include " + path);
    KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(path), "cannot read " + path));
    const auto parsed = parse_properties(text);  // unlike Kafka's other properties files, this one is UTF-8
    if (!parsed) return failure(fmt::format("{}:{}: {}", path, parsed.error().detail, parsed.error().what));
    const auto values = to_map(*parsed);
    if (!values.contains(key)) return failure(path + " does not define " + key);
    if (valid_utf8(values.at(key)) != values.at(key))
      return failure(fmt::format("the value of {} in {} is not UTF-8", key, path), "save the file as UTF-8");
    return values.at(key);
  }
  Fallible<std::string> from_directory(const std::string& path, const std::string& key) const {
    const std::string file = path + "/" + key;
    if (!allows(file)) return failure("allowed.paths does not include " + file);
    KZ_TRY(const auto text, with_context(storage::posix_fs().read_file(file), "cannot read " + file));
    return text;
  }
  Fallible<std::string> from_environment(const std::string& path, const std::string& key) const {
    if (!path.empty()) return failure("EnvVarConfigProvider does not take a path", "remove " + path);
    const auto allowed = JavaRegex::compile(allowed_names.empty() ? ".*" : allowed_names);
    if (!allowed || !allowed->matches(key)) return failure("allowlist.pattern does not match " + key);
    const char* value = std::getenv(key.c_str());
    if (value == nullptr) return failure(key + " is not set in the environment");
    return value;
  }
  Fallible<std::string> from_unsupported_class(const std::string&, const std::string&) const {
    return failure(
        fmt::format("{}: kz cannot load Java classes; {}FileConfigProvider, "
                    "DirectoryConfigProvider and EnvVarConfigProvider are built in",
                    class_line, kProviderPackage));
  }
};
using ConfigProviders = std::map<std::string, ConfigProvider, std::less<>>;

ConfigProviders take_providers(std::map<std::string, std::string>& properties) {
  const auto take = [&](const std::string& key) {
    const auto given = properties.extract(key);
    return given ? std::string(trim(given.mapped())) : "";
  };
  const std::string package = kProviderPackage;
  ConfigProviders out;
  for (const std::string& name : comma_list(take("config.providers"))) {
    const std::string prefix = "config.providers." + name, java_class = take(prefix + ".class");
    ConfigProvider provider{&ConfigProvider::from_unsupported_class, prefix + ".class=" + java_class,
                            comma_list(take(prefix + ".param.allowed.paths")),
                            take(prefix + ".param.allowlist.pattern")};
    if (java_class == package + "FileConfigProvider") provider.read = &ConfigProvider::from_file;
    if (java_class == package + "DirectoryConfigProvider") provider.read = &ConfigProvider::from_directory;
    if (java_class == package + "EnvVarConfigProvider") provider.read = &ConfigProvider::from_environment;
    out.try_emplace(name, std::move(provider));
  }
  return out;
}

// What the providers have supplied for one configuration.
struct ProvidedSize {
  static constexpr size_t kValuesMax = 1000, kBytesMax = 16 << 20;
  size_t values = 0, bytes = 0;
};

Fallible<std::string> substitute_variables(std::string_view rest, const ConfigProviders& providers,
                                           ProvidedSize& provided) {
  std::string out;
  while (const auto variable = config::first_variable(rest)) {
    Fallible<std::string> value = std::string(variable->whole);
    if (const auto named = providers.find(variable->provider); named != providers.end()) {
      const ConfigProvider& provider = named->second;
      value = (provider.*provider.read)(std::string(variable->path), std::string(variable->key));
      if (value && (++provided.values > ProvidedSize::kValuesMax ||
                    (provided.bytes += value->size()) > ProvidedSize::kBytesMax)) {
        value = failure(fmt::format("the providers exceed the limit of {} values or {} MiB", ProvidedSize::kValuesMax,
                                    ProvidedSize::kBytesMax >> 20));
      }
    }
    if (!value) return failure(std::string(variable->whole), value.error());
    out.append(variable->before).append(*value);
    rest = variable->after;
  }
  return out.append(rest);
}

}  // namespace

Fallible<void> resolve_variables(std::map<std::string, std::string>& properties) {
  const auto providers = take_providers(properties);
  ProvidedSize provided;
  for (auto& [key, value] : properties) {
    KZ_TRY(value, with_context(substitute_variables(value, providers, provided), key));
  }
  return {};
}

}  // namespace kz::cmd
