// ObjectName: the name of an MBean, or a pattern for such names. Source: javax.management.ObjectName (OpenJDK 17).
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kz::jmx {

struct ObjectName {
  std::string domain;
  std::vector<std::pair<std::string, std::string>> keys;  // in the order written; a quoted value keeps its quotes
  bool any_other_keys = false;                            // the pattern has * in its list of keys

  // Parses "domain:key=value,...". Returns nullopt if the text is malformed.
  static std::optional<ObjectName> parse(std::string_view text);
  // Whether this pattern selects `name`. The domain and the values may have the wildcards * and ?.
  bool selects(const ObjectName& name) const;
};

}  // namespace kz::jmx
