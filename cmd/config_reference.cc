#include "cmd/config_reference.h"

#include <fmt/format.h>

#include <initializer_list>
#include <string_view>

#include "core/config/config_table.h"
#include "core/text/text.h"
#include "core/zk/config/config_table.h"

namespace kz::cmd {
namespace {

std::string markdown_row(std::initializer_list<std::string_view> cells) {
  std::string out = "|";
  for (const std::string_view cell : cells) {
    out += ' ';
    bool in_code = false;
    for (const char c : cell) {
      if (c == '`') in_code = !in_code;
      if (c == '|' || (!in_code && (c == '<' || c == '*'))) out += '\\';
      out += c == '\n' ? ' ' : c;
    }
    out += " |";
  }
  return out + "\n";
}

std::string markdown_section(std::string_view title, std::string_view introduction) {
  return fmt::format("## {}\n\n{}\n\n", title, introduction) +
         markdown_row({"Key", "Type", "Default", "Dynamic", "Honored by kz", "Description"}) +
         "|---|---|---|---|---|---|\n";
}

std::string markdown_code(std::string_view text) { return text.empty() ? "" : fmt::format("`{}`", text); }

const char* update_mode(config::ConfigDynamic dynamic) {
  switch (dynamic) {
    case config::ConfigDynamic::kReadOnly:
      return "no";
    case config::ConfigDynamic::kPerBroker:
      return "per-broker";
    case config::ConfigDynamic::kClusterWide:
      return "cluster-wide";
    case config::ConfigDynamic::kDynamicOnly:
      return "dynamic only";
  }
  return "";
}

std::string kafka_key_row(const config::ConfigKey& key, std::string_view dynamic) {
  return markdown_row({markdown_code(key.name), lower(config::config_type_name(key.type)),
                       key.default_value == nullptr ? "" : markdown_code(key.default_value), dynamic,
                       key.implemented ? "yes" : fmt::format("no ({})", config::no_effect_reason(key)),
                       key.documentation});
}

std::string zookeeper_key_row(const zk::ConfigKey& key) {
  return markdown_row({markdown_code(key.name), key.allowed_text(), key.default_text(),
                       key.has(zk::ConfigKey::kMembership) ? "with `reconfig`" : "no",
                       key.ignored.empty() ? "yes" : key.ignored, key.description});
}

}  // namespace

std::string markdown_config_keys() {
  std::string out =
      markdown_section("Broker configuration",
                       "Set these keys in server.properties. Change dynamic keys at run time with `kz configs`.");
  for (const auto& key : config::broker_config_keys()) out += kafka_key_row(key, update_mode(key.dynamic));
  out += "\n" + markdown_section("Topic configuration",
                                 "Set these keys with `kz topics --create --config` or `kz configs --alter --topic`.");
  for (const auto& key : config::topic_config_keys()) out += kafka_key_row(key, "yes");
  out += "\n" +
         markdown_section("ZooKeeper configuration", "Set these keys in zoo.cfg. A trailing `*` matches any suffix.");
  for (const auto& key : zk::config_keys()) out += zookeeper_key_row(key);
  return out;
}

}  // namespace kz::cmd
