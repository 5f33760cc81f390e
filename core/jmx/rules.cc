#include "core/jmx/rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/result.h"
#include "core/jmx/yaml.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::jmx {
namespace {

using YamlKind = YamlNode::Kind;

constexpr size_t kRulesMax = 1000;

std::unexpected<Failure> invalid(const YamlNode& node, std::string_view why) {
  return failure(fmt::format("line {}: {}{}{}", node.line, node.key, node.key.empty() ? "" : ": ", why));
}

Fallible<void> require(const YamlNode& node, YamlKind kind) {
  if (node.kind == kind) return {};
  return invalid(node, kind == YamlKind::kMap    ? "expected a map"
                       : kind == YamlKind::kList ? "expected a list"
                                                 : "expected a string");
}

Fallible<std::string> string_in(const YamlNode& node) {
  KZ_RETURN_IF_ERROR(require(node, YamlKind::kScalar));
  return node.text;
}

Fallible<void> read_flag(const YamlNode& node, bool& flag) {
  const std::string text = lower(node.text);
  flag = text == "true" || text == "yes" || text == "on";
  return flag || text == "false" || text == "no" || text == "off" ? Fallible<void>()
                                                                  : invalid(node, "expected true or false");
}

Fallible<ObjectName> object_name_in(const YamlNode& node, const std::string& text) {
  if (auto name = ObjectName::parse(text)) return std::move(*name);
  return invalid(node, fmt::format("'{}' is not an object name, such as kafka.server:type=*,*", text));
}

Fallible<void> read_object_names(const YamlNode& list, std::vector<ObjectName>& out) {
  KZ_RETURN_IF_ERROR(require(list, YamlKind::kList));
  for (const YamlNode& item : list.items) {
    KZ_TRY(const std::string text, string_in(item));
    KZ_TRY(out.emplace_back(), object_name_in(item, text));
  }
  return {};
}

Fallible<void> read_attributes(const YamlNode& map, std::vector<Rules::Attributes>& out) {
  KZ_RETURN_IF_ERROR(require(map, YamlKind::kMap));
  for (const YamlNode& list : map.items) {
    KZ_RETURN_IF_ERROR(require(list, YamlKind::kList));
    KZ_TRY(out.emplace_back().mbean, object_name_in(list, list.key));
    for (const YamlNode& name : list.items) out.back().names.push_back(name.text);
  }
  return {};
}

Fallible<void> read_rule_key(const YamlNode& node, Rule& rule, Rules& rules) {
  if (node.key == "attrNameSnakeCase") return read_flag(node, rule.snake_case);
  if (node.key == "cache") return read_flag(node, rule.cache);
  if (node.key == "labels") {
    KZ_RETURN_IF_ERROR(require(node, YamlKind::kMap));
    for (const YamlNode& label : node.items) rule.labels[label.key] = label.kind == YamlKind::kScalar ? label.text : "";
  } else if (node.key == "pattern") {
    KZ_TRY(const std::string text, string_in(node));
    auto pattern = Pattern::compile(text);
    if (!pattern) return invalid(node, pattern.error().text());
    rule.pattern = std::move(*pattern);
  } else if (node.key == "name") {
    if (node.kind != YamlKind::kNull) rule.name = node.text;
  } else if (node.key == "help") {
    rule.help = node.text;
  } else if (node.key == "value") {
    rule.value = node.text;
  } else if (node.key == "type") {
    rule.type = node.text == "COUNTER" ? "counter" : node.text == "GAUGE" ? "gauge" : "untyped";
  } else if (const auto factor = parse_java_double(node.text); factor && node.key == "valueFactor") {
    rule.value_factor = *factor;
  } else {
    rules.ignored_keys.push_back(fmt::format("{} (line {})", node.key, node.line));
  }
  return {};
}

Fallible<void> read_rule(const YamlNode& map, Rule& rule, Rules& rules) {
  for (const YamlNode& node : map.items) KZ_RETURN_IF_ERROR(read_rule_key(node, rule, rules));
  if (!rule.name && (!rule.labels.empty() || !rule.help.empty()))
    return invalid(map, "a rule with help or labels needs a name");
  if (!rule.pattern && (rule.name || !rule.value.empty()))
    return invalid(map, "a rule with a name or a value needs a pattern");
  return {};
}

Fallible<void> read_rules(const YamlNode& list, Rules& out) {
  KZ_RETURN_IF_ERROR(require(list, YamlKind::kList));
  if (list.items.size() > kRulesMax) return invalid(list, fmt::format("more than {} rules", kRulesMax));
  out.rules.clear();
  for (const YamlNode& map : list.items) {
    KZ_RETURN_IF_ERROR(require(map, YamlKind::kMap));
    Rule rule{.line = map.line};
    // The exporter has patterns that kz lacks, and one metric is no reason to stop a server.
    if (const Fallible<void> read = read_rule(map, rule, out)) {
      out.rules.push_back(std::move(rule));
    } else {
      out.skipped_rules.push_back(read.error().text());
    }
  }
  return {};
}

// Only the keys that are known not to restrict access may be ignored.
Fallible<void> check_http_server(const YamlNode& map, Rules& out) {
  if (map.kind != YamlKind::kNull) KZ_RETURN_IF_ERROR(require(map, YamlKind::kMap));
  for (const YamlNode& node : map.items) {
    if (node.key != "threads" && node.key != "metrics") {
      return invalid(node,
                     "kz cannot protect this port with a password or TLS. Remove the key from httpServer, and put a "
                     "proxy in front of a loopback address");
    }
    out.ignored_keys.push_back("httpServer." + node.key);
  }
  return {};
}

Fallible<void> read_file_key(const YamlNode& node, const YamlNode& root, Rules& out) {
  const auto is = [&](std::string_view key, std::string_view older_key) {
    return node.key == key || (node.key == older_key && std::ranges::count(root.items, key, &YamlNode::key) == 0);
  };
  if (node.key == "rules") return read_rules(node, out);
  if (node.key == "lowercaseOutputName") return read_flag(node, out.lowercase_names);
  if (node.key == "lowercaseOutputLabelNames") return read_flag(node, out.lowercase_label_names);
  if (node.key == "inferCounterTypeFromName") return read_flag(node, out.infer_counters);
  if (is("includeObjectNames", "whitelistObjectNames")) return read_object_names(node, out.include.emplace());
  if (is("excludeObjectNames", "blacklistObjectNames")) return read_object_names(node, out.exclude);
  if (node.key == "includeObjectNameAttributes") return read_attributes(node, out.include_attributes);
  if (node.key == "excludeObjectNameAttributes") return read_attributes(node, out.exclude_attributes);
  if (node.key == "httpServer") return check_http_server(node, out);
  out.ignored_keys.push_back(node.key);
  return {};
}

}  // namespace

bool Rules::selects(const ObjectName& mbean, std::string_view attribute) const {
  const auto has_mbean = [&](const ObjectName& pattern) { return pattern.selects(mbean); };
  const auto has_attribute = [&](const Attributes& listed) {
    return std::ranges::count(listed.names, attribute) > 0 && has_mbean(listed.mbean);
  };
  return (!include || std::ranges::any_of(*include, has_mbean)) && std::ranges::none_of(exclude, has_mbean) &&
         (include_attributes.empty() || std::ranges::any_of(include_attributes, has_attribute)) &&
         std::ranges::none_of(exclude_attributes, has_attribute);
}

Fallible<Rules> parse_rules(std::string_view yaml) {
  KZ_TRY(const YamlNode root, parse_yaml(yaml));
  if (root.kind != YamlKind::kNull) KZ_RETURN_IF_ERROR(require(root, YamlKind::kMap));
  Rules out;
  out.rules.emplace_back();
  for (const YamlNode& node : root.items) KZ_RETURN_IF_ERROR(read_file_key(node, root, out));
  return out;
}

}  // namespace kz::jmx
