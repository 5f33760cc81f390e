#include "cmd/deploy/spec_edits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <set>
#include <sstream>
#include <vector>

#include "cmd/deploy/planning/spec_rules.h"
#include "cmd/deploy/spec_syntax.h"
#include "core/text/escape.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// The lines of a text, each with its line ending.
std::vector<std::string> spec_lines(std::string_view text) {
  std::vector<std::string> out;
  while (!text.empty()) {
    const size_t length = std::min(text.find('\n'), text.size() - 1) + 1;
    out.emplace_back(text.substr(0, length));
    text.remove_prefix(length);
  }
  return out;
}

// Collects the zero-based numbers of the lines that define a node.
void collect_lines(const toml::node& node, std::set<size_t>& out) {
  const toml::table* table = node.as_table();
  const bool spread = table != nullptr && !table->is_inline();
  const size_t first = node.source().begin.line, last = spread ? first : node.source().end.line;
  for (size_t line = first; line <= last; ++line) out.insert(line - 1);
  if (!spread) return;
  for (const auto& [key, child] : *table) collect_lines(child, out);
}

// A removed table takes along the comments above its header, the comments between its keys, and a blank line before it.
std::string without_lines(const std::vector<std::string>& lines, std::set<size_t> removed) {
  const auto starts = [&](size_t line, char c) { return trim(lines[line]).starts_with(c); };
  for (size_t line : std::set(removed)) {
    if (line >= lines.size()) continue;
    const bool header = starts(line, '[');
    while (line > 0 && starts(line - 1, '#')) removed.insert(--line);
    if (header && line > 0 && trim(lines[line - 1]).empty()) removed.insert(line - 1);
  }
  std::string out;
  for (size_t line = 0; line < lines.size(); ++line) {
    if (!removed.contains(line)) out += lines[line];
  }
  return out;
}

// Editing by lines fails if, for example, one line defines several hosts. The result is therefore parsed again.
Fallible<std::string> verified_edit(std::string text, const toml::table& expected, const std::string& by_hand) {
  const auto actual = parse_toml(text, "");
  if (actual && *actual == expected) return text;
  return failure("cannot edit cluster.toml, because of its layout", by_hand);
}

}  // namespace

Fallible<std::string> with_top_level_key(std::string_view text, const std::string& key, const std::string& value) {
  if (!std::ranges::all_of(comma_list(value),
                           [](const std::string& item) { return check_cluster_id_text(item).has_value(); })) {
    return failure(fmt::format("invalid {} {}", key, escape_controls(value)));
  }
  KZ_TRY(toml::table root, parse_toml(text, "cluster.toml"));
  const toml::node* old_value = root.get(key);
  if (root[key].value_or(std::string()) == value) return std::string(text);
  std::vector<std::string> lines = spec_lines(text);
  const std::string assignment = fmt::format("{} = \"{}\"", key, value);
  const std::string ending = text.contains("\r\n") ? "\r\n" : "\n";
  const std::string line = value.empty() ? "" : assignment + ending;
  if (old_value != nullptr) {
    lines.at(old_value->source().begin.line - 1) = line;
  } else if (const toml::node* name = root.get("name"); name != nullptr && name->is_string()) {
    std::string& name_line = lines.at(std::min<size_t>(name->source().end.line, lines.size()) - 1);
    name_line += (name_line.ends_with('\n') ? "" : ending) + line;
  }
  root.erase(key);
  if (!value.empty()) root.insert(key, value);
  return verified_edit(without_lines(lines, {}), root,
                       value.empty() ? "delete " + key + " from it" : "write " + assignment + " at its top");
}

Fallible<std::string> with_host_like(std::string_view text, const std::string& model, const std::string& destination,
                                     int32_t broker_id, int32_t zookeeper_id) {
  if (const auto valid = check_destination(destination); !valid) {
    return failure(fmt::format("the host '{}' {}", destination, valid.error()));
  }
  KZ_TRY(toml::table root, parse_toml(text, "cluster.toml"));
  const toml::table* original = root["hosts"][model].as_table();
  if (original == nullptr) return failure("cluster.toml has no host " + model);
  const std::string name = destination_host(destination);
  toml::table table = *original;
  const std::string old_destination = table["ssh"].value_or(std::string());
  for (const char* key : {"ssh", "address"}) table.erase(key);
  const std::string login = old_destination.substr(0, old_destination.rfind('@') + 1);
  if (destination != name || !login.empty()) table.insert("ssh", destination != name ? destination : login + name);
  if (table.contains("broker-id")) table.insert_or_assign("broker-id", broker_id);
  if (table.contains("zookeeper-id")) table.insert_or_assign("zookeeper-id", zookeeper_id);
  table.is_inline(false);
  std::ostringstream added;
  added << toml::toml_formatter(toml::table{{"hosts", toml::table{{name, table}}}}, toml::format_flags::none);
  root["hosts"].as_table()->insert(name, std::move(table));
  return verified_edit(fmt::format("{}{}\n{}\n", text, text.ends_with('\n') ? "" : "\n", trim(added.view())), root,
                       "add [hosts." + name + "] to it, with ids of its own");
}

Fallible<std::string> without_host(std::string_view text, const std::string& host, std::optional<Role> role) {
  KZ_TRY(toml::table root, parse_toml(text, "cluster.toml"));
  toml::table* table = root["hosts"][host].as_table();
  if (table == nullptr) return std::string(text);
  std::set<size_t> removed;
  std::string by_hand = "delete [hosts." + host + "] from it";
  if (role && table->contains(*role == Role::kBroker ? "zookeeper-id" : "broker-id")) {
    by_hand = fmt::format("delete {} from [hosts.{}]", fmt::join(host_keys_of(*role), ", "), host);
    for (const std::string_view key : host_keys_of(*role)) {
      if (table->contains(key)) collect_lines(*table->get(key), removed);
      table->erase(key);
    }
  } else {
    collect_lines(*table, removed);
    root["hosts"].as_table()->erase(host);
  }
  return verified_edit(without_lines(spec_lines(text), std::move(removed)), root, by_hand);
}

}  // namespace kz::deploy
