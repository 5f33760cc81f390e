#include "cmd/cli/config_toml.h"

#include <fmt/format.h>
#include <toml++/toml.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <optional>
#include <string_view>

namespace kz::cmd {
namespace {

constexpr std::string_view kContextKeys[] = {"bootstrap-server", "zookeeper", "command-config"};

// Returns "" if the variable is not set.
std::string environment_value(const char* name) {
  const char* value = std::getenv(name);
  return value != nullptr ? value : "";
}

std::string config_path() {
  if (std::string named = environment_value("KZ_CONFIG"); !named.empty()) return named;
  if (const std::string xdg = environment_value("XDG_CONFIG_HOME"); !xdg.empty()) return xdg + "/kz/kz.toml";
  const std::string home = environment_value("HOME");
  return home.empty() ? home : home + "/.config/kz/kz.toml";
}

std::string at(const std::string& path, const toml::node& node) {
  return path + ":" + std::to_string(node.source().begin.line) + ": ";
}

// Converts a value to properties-file syntax, with commas between list items. Returns nullopt for dates and nested
// lists.
std::optional<std::string> text_of(const toml::node& node) {
  if (auto s = node.value_exact<std::string>()) return s;
  if (auto i = node.value_exact<int64_t>()) return std::to_string(*i);
  if (auto d = node.value_exact<double>()) return fmt::format("{}", *d);
  if (auto b = node.value_exact<bool>()) return *b ? "true" : "false";
  const toml::array* list = node.as_array();
  if (list == nullptr) return std::nullopt;
  std::string out;
  for (const toml::node& item : *list) {
    const auto text = item.is_array() ? std::nullopt : text_of(item);
    if (!text) return std::nullopt;
    out += (out.empty() ? "" : ",") + *text;
  }
  return out;
}

bool has_option(const Command& command, std::string_view name) {
  return std::any_of(command.options.begin(), command.options.end(),
                     [&](const Option& o) { return name == o.name || name == o.also; });
}

// TOML parses a.b = 1 as a nested table. Restores the dotted keys.
void flatten(const toml::table& table, const std::string& prefix,
             std::vector<std::pair<std::string, const toml::node*>>& out) {
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    if (const toml::table* inner = node.as_table(); inner != nullptr) {
      flatten(*inner, name + ".", out);
    } else {
      out.emplace_back(name, &node);
    }
  }
}

bool is_dev(const Command& command) { return std::string_view(command.name) == "dev"; }

// The error is a complete message, with the file name and line.
std::expected<toml::table, std::string> read_toml(const std::string& path) {
  try {
    return toml::parse_file(path);
  } catch (const toml::parse_error& error) {
    const std::string problem(error.description());
    // toml++ has no error codes. It reports an unquoted string as a malformed value of one of these types.
    const bool unquoted =
        std::ranges::any_of(std::array{"parsing value", "time", "date", "integer", "floating-point", "boolean"},
                            [&](const char* what) { return problem.find(what) != std::string::npos; });
    return std::unexpected(path + ":" + std::to_string(error.source().begin.line) + ": " + problem +
                           (unquoted ? "; strings must be quoted: \"localhost:9092\"" : ""));
  }
}

// Returns $KZ_CONTEXT, the file's `context` key, or the file's only context, in that order. Empty if there is none.
std::string chosen_context(const toml::table& root) {
  if (std::string chosen = environment_value("KZ_CONTEXT"); !chosen.empty()) return chosen;
  const toml::table* all = root["contexts"].as_table();
  const std::string only = all != nullptr && all->size() == 1 ? std::string(all->begin()->first.str()) : "";
  return root["context"].value_or(only);
}

std::string no_such_context(const std::string& path, const toml::table& root, const std::string& context) {
  std::string names;
  if (const toml::table* all = root["contexts"].as_table(); all != nullptr) {
    for (const auto& [name, node] : *all) names += (names.empty() ? "; available: " : ", ") + std::string(name.str());
  }
  return path + ": there is no [contexts." + context + "]" + names;
}

}  // namespace

bool reads_config(const Command& command) {
  return is_dev(command) || has_option(command, "server") || has_option(command, "bootstrap-server") ||
         has_option(command, "zookeeper");
}

std::expected<std::map<std::string, std::string>, std::string> configured_defaults(
    const Command& command, bool (*is_client_property)(const std::string&)) {
  std::map<std::string, std::string> out;
  if (!reads_config(command)) return out;
  const bool dev = is_dev(command);
  const bool zk_cli = has_option(command, "server");
  const std::string path = config_path();
  if (path.empty() || access(path.c_str(), F_OK) != 0) {
    if (!environment_value("KZ_CONFIG").empty())
      return std::unexpected("KZ_CONFIG is set to " + path + ", which does not exist");
    if (const std::string context = environment_value("KZ_CONTEXT"); !context.empty() && !dev) {
      return std::unexpected("KZ_CONTEXT is set to '" + context + "', but there is no " +
                             (path.empty() ? "kz.toml" : path) + " with a [contexts." + context + "]");
    }
    return out;
  }
  const auto config = read_toml(path);
  if (!config) return std::unexpected(config.error());
  const toml::table& root = *config;
  if (dev) {
    if (const toml::table* table = root["dev"].as_table()) {
      for (const auto& [key, node] : *table) {
        const std::string name(key.str());
        const auto option = std::ranges::find(command.options, name, &Option::name);
        if (option == command.options.end())
          return std::unexpected(at(path, node) + "[dev] has no option '" + name + "'; `kz help dev` lists them");
        if (option->kind == ArgKind::kFlag ? !node.is_boolean() : option->kind == ArgKind::kInt && !node.is_integer())
          return std::unexpected(at(path, node) + name + " must be " +
                                 (option->kind == ArgKind::kFlag ? "true or false" : "a number"));
        if (node.value_exact<bool>() == false) continue;  // a flag is enabled by its presence
        const auto text = text_of(node);
        if (!text) return std::unexpected(at(path, node) + name + " must be a string or a number");
        out[name] = *text;
      }
    }
    return out;
  }
  const std::string context = chosen_context(root);
  if (context.empty()) return out;
  const toml::table* table = root["contexts"][context].as_table();
  if (table == nullptr) return std::unexpected(no_such_context(path, root, context));
  std::vector<std::pair<std::string, const toml::node*>> entries;
  flatten(*table, "", entries);
  for (auto& [name, node] : entries) {
    if (name == "bootstrap.servers") name = "bootstrap-server";  // accept the client property name too
    const auto text = text_of(*node);
    if (!text) return std::unexpected(at(path, *node) + name + " must be a string, a number or a list of them");
    if (is_client_property(name)) {
      if (has_option(command, "bootstrap-server")) out[name] = *text;
      continue;
    }
    if (std::find(std::begin(kContextKeys), std::end(kContextKeys), name) == std::end(kContextKeys)) {
      return std::unexpected(
          at(path, *node) + "'" + name +
          "' is not a valid key; expected bootstrap-server, zookeeper, command-config or a Kafka client property");
    }
    if (has_option(command, name)) out[name] = *text;
    if (zk_cli && name == "zookeeper") out["server"] = *text;
  }
  return out;
}

std::vector<std::string> configured_servers(std::string_view key) {
  std::vector<std::string> out;
  const auto config = read_toml(config_path());
  const toml::table* all = config ? (*config)["contexts"].as_table() : nullptr;
  if (all == nullptr) return out;
  for (const auto& [name, context] : *all) {
    const toml::table* table = context.as_table();
    const toml::node* servers = table == nullptr ? nullptr : table->get(key);
    if (servers == nullptr) continue;
    if (auto text = text_of(*servers)) out.push_back(std::move(*text));
  }
  return out;
}

}  // namespace kz::cmd
