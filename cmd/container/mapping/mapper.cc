#include "cmd/container/mapping/mapper.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>

#include "core/config/properties_encoding.h"
#include "core/text/text.h"
#include "core/zk/config/jvm_flags.h"

namespace kz::cmd::container {
namespace {

std::string jaas_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\' || c == '\n' || c == '\r') out += '\\';
    out += c == '\n' ? 'n' : c == '\r' ? 'r' : c;
  }
  return out + '"';
}

// Without quotes, a name such as alice@example.com would be a syntax error, and others would add options.
std::string jaas_option_name(const std::string& name) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '-' || c == '.'; };
  return std::ranges::all_of(name, is_plain) ? name : jaas_string(name);
}

void warn_overridden(Mapper& mapper, const Setting& winner, const Setting& loser) {
  if (winner.value != loser.value) mapper.warn("{} overrides {}", winner.source, loser.source);
}

}  // namespace

Mapper::Mapper(std::span<const std::string> environment, const Host& container) : host(container) {
  for (const std::string& entry : environment) {
    const size_t equals = entry.find('=');
    if (equals == std::string::npos) continue;
    all_.emplace(entry.substr(0, equals), entry.substr(equals + 1));
    unread_.insert(entry.substr(0, equals));
  }
}

std::string Mapper::peek(const std::string& name) const {
  const auto it = all_.find(name);
  return it == all_.end() ? "" : it->second;
}

std::vector<std::string> Mapper::unread() const { return {unread_.begin(), unread_.end()}; }

std::optional<Setting> Mapper::take_even_if_empty(const std::string& name) {
  known_.insert(name);
  std::optional<Setting> plain;
  if (unread_.erase(name) != 0) plain = Setting{peek(name), name};
  const std::string file_variable = name + "_FILE";
  if (unread_.erase(file_variable) == 0 || peek(file_variable).empty()) return plain;
  const Setting from_file{read(peek(file_variable), file_variable).value_or(""), file_variable};
  if (plain) warn_overridden(*this, from_file, *plain);
  return from_file;
}

std::optional<Setting> Mapper::take(Names names) {
  std::optional<Setting> first;
  for (const std::string_view name : names) {
    const auto setting = take_even_if_empty(std::string(name));
    if (!setting) continue;
    if (setting->value.empty()) {
      dismiss(setting->source, "the value is empty");
    } else if (first) {
      warn_overridden(*this, *first, *setting);
    } else {
      first = setting;
    }
  }
  return first;
}

static bool means_no(std::string_view value) { return value == "no" || value == "false" || value == "0"; }

bool Mapper::is_off(const std::string& name) const { return means_no(lower(trim(peek(name)))); }

std::optional<bool> Mapper::take_flag(Names names) {
  const auto setting = take(names);
  if (!setting) return std::nullopt;
  const std::string value = lower(trim(setting->value));
  if (value == "yes" || value == "true" || value == "1") return true;
  if (means_no(value)) return false;
  reject("{}={}: expected yes or no", setting->source, setting->value);
  return std::nullopt;
}

void Mapper::dismiss(const std::string& name, std::string_view reason) {
  unread_.erase(name);
  dismissed_[std::string(reason)].push_back(name);
}

void Mapper::substitute(std::string_view placeholder, std::string_view value) {
  for (const std::string& name : unread_) {
    std::string& text = all_.at(name);
    for (size_t at = 0; (at = text.find(placeholder, at)) != std::string::npos; at += value.size()) {
      text.replace(at, placeholder.size(), value);
    }
  }
}

std::optional<std::string> Mapper::read(const std::string& path, const std::string& source) {
  auto text = host.read(path);
  if (!text) {
    reject("{}: cannot read {}: {}. Mount the file and make it readable for the container's user", source, path,
           text.error());
    return std::nullopt;
  }
  text->erase(text->find_last_not_of("\r\n") + 1);
  return std::move(*text);
}

std::string Mapper::load_first(Names paths, Settings& into) {
  std::string loaded;
  for (const std::string_view candidate : paths) {
    const std::string path(candidate);
    if (!host.exists(path)) continue;
    if (!loaded.empty()) {
      warn("Ignoring {}, because {} is also mounted", path, loaded);
      continue;
    }
    loaded = path;
    const auto decoded = config::decode_properties(
        path, read(path, "configuration file").value_or(""),
        [this](const std::string& named) { return host.exists(named) ? std::optional(named) : std::nullopt; });
    if (!decoded) {
      reject("{}", decoded.error());
      continue;
    }
    for (const std::string& warning : decoded->warnings) warn("{}", warning);
    for (const Property& p : decoded->properties) {
      into[p.key] = {p.value, fmt::format("{}:{}", path, p.line)};
    }
  }
  return loaded;
}

void Mapper::assign(Settings& settings, const std::string& key, Setting setting) {
  if (const auto it = settings.find(key); it != settings.end() && all_.contains(it->second.source)) {
    warn_overridden(*this, setting, it->second);
  }
  settings[key] = std::move(setting);
}

bool Mapper::check_replaceable(const std::string& file, const Settings& mounted, const std::string& key,
                               const Setting& variable) {
  // For keys such as skipACL and super.users, any value may be the stricter one.
  const bool conflicts =
      mounted.contains(key) && std::ranges::any_of(split_list("acl super 4lw admin.enable reconfig", " "),
                                                   [&](const std::string& part) { return lower(key).contains(part); });
  if (!conflicts && protection_of(key, variable.value) == Protection::kNone) return true;
  if (mounted.contains(key) && equals_ignore_case(trim(mounted.at(key).value), trim(variable.value))) return true;
  reject("{} has no effect, because {} is mounted. Set {} in that file, and remove the variable", variable.source, file,
         key);
  return false;
}

std::map<std::string, std::string> Mapper::system_properties(Names names) const {
  std::string options;
  for (const std::string_view name : names) options += peek(std::string(name)) + " ";
  return zk::jvm_properties(zk::split_jvm_options(options, zk::OptionSyntax::kShellWords));
}

Plan Mapper::finish() && {
  for (const auto& [reason, names] : dismissed_) {
    plan.notes.push_back(fmt::format("No effect ({}): {}", reason, fmt::join(names, ", ")));
  }
  return std::move(plan);
}

std::string value_of(const Settings& settings, const std::string& key) {
  const auto it = settings.find(key);
  return it == settings.end() ? "" : it->second.value;
}

void set_default(Settings& settings, const std::string& key, std::string value, std::string source) {
  settings.emplace(key, Setting{std::move(value), std::move(source)});
}

Protection protection_of(std::string_view name, std::string_view value) {
  const std::vector<std::string> words = split_list(lower(name), "._-");
  const auto has = [&](std::string_view beginnings) {
    return std::ranges::any_of(split_list(beginnings, " "), [&](const std::string& beginning) {
      return std::ranges::any_of(words, [&](const std::string& word) { return word.starts_with(beginning); });
    });
  };
  const std::string text = lower(trim(value));
  const auto is = [&](std::string_view values) { return std::ranges::count(split_list(values, " "), text) != 0; };
  if (text.empty() || is("no false none off 0") || has("allow debug")) return Protection::kNone;
  const bool is_switch = is("yes true on 1 required need") && has("ssl tls sasl secur") && !has("verif");
  const bool is_protocol = (has("protocol") || text.contains("://")) &&
                           (text.contains("ssl") || text.contains("sasl") || (text.contains("tls") && has("secur")));
  if (is_switch || is_protocol || has("auth acl secure sessionrequire")) return Protection::kEnables;
  // Without its trust store, a server trusts the system's CAs.
  const bool is_trust = has("truststore") && !has("passw credentials type");
  const bool narrows = is_trust || (has("enabled") && has("mechanisms")) ||
                       has("jwks jaas cipher protocols principal audience issuer callback crl ocsp verif");
  return narrows ? Protection::kNarrows : Protection::kNone;
}

void reject_ignored_file(Mapper& mapper, const std::string& path, std::string_view remedy) {
  if (mapper.host.exists(path))
    mapper.reject("kz does not apply {}, which may hold security settings. {}", path, remedy);
}

void reject_unused_users(Mapper& mapper, const std::string& problem, const std::string& confirmation) {
  if (mapper.take_flag({confirmation}).value_or(false)) return mapper.warn("{}", problem);
  mapper.reject("{}. To admit clients without a login, remove the variable or set {}=yes", problem, confirmation);
}

std::vector<Login> take_logins(Mapper& mapper, const std::string& users, const std::string& passwords) {
  // Old releases of Bitnami's images have the names in the singular.
  const auto take_list = [&](const std::string& name) {
    const auto list = mapper.take({name, std::string_view(name).substr(0, name.size() - 1)});
    return split_list(list ? list->value : "", ",; \t\n");
  };
  const std::vector<std::string> names = take_list(users), secrets = take_list(passwords);
  if (names.size() != secrets.size()) {
    mapper.reject("{} has {} entries, but {} has {}. Give one password per user; there are no default ones", users,
                  names.size(), passwords, secrets.size());
    return {};
  }
  std::vector<Login> out;
  for (size_t i = 0; i < names.size(); ++i) out.emplace_back(names[i], secrets[i]);
  return out;
}

std::optional<Login> take_login(Mapper& mapper, const std::string& user, const std::string& password) {
  const auto name = mapper.take({user}), secret = mapper.take({password});
  if (name && secret) return Login(name->value, secret->value);
  if (name || secret) mapper.reject("{} and {}: set both or neither; there are no default ones", user, password);
  return std::nullopt;
}

std::string jaas_module(std::string_view module, const std::optional<Login>& own, const std::vector<Login>& users) {
  std::string out = std::string(module) + " required";
  if (own) out += " username=" + jaas_string(own->first) + " password=" + jaas_string(own->second);
  for (const auto& [name, password] : users)
    out += " " + jaas_option_name("user_" + name) + "=" + jaas_string(password);
  return out + ";";
}

}  // namespace kz::cmd::container
