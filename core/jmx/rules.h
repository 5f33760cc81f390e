// The configuration file of the Prometheus JMX exporter. Its rules turn the attributes of MBeans into series.
// Source: JmxCollector.loadConfig, ObjectNameAttributeFilter in prometheus/jmx_exporter @ 0.20.0 and 1.5.0.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/jmx/object_name.h"
#include "core/jmx/pattern.h"

namespace kz::jmx {

struct Rule {
  size_t line = 0;
  std::optional<Pattern> pattern{};   // if absent, the rule matches everything
  std::optional<std::string> name{};  // if absent, the series has the default name and labels
  std::string help{}, value{};        // may be empty
  std::map<std::string, std::string> labels{};
  double value_factor = 1;
  std::string_view type = "untyped";  // or "counter" or "gauge"
  bool snake_case = false;            // attrNameSnakeCase
  bool cache = false;                 // the pattern sees "<cache>" instead of the value
};

struct Rules {
  struct Attributes {
    ObjectName mbean;
    std::vector<std::string> names;
  };
  std::vector<Rule> rules;  // the first one that matches applies
  bool lowercase_names = false, lowercase_label_names = false;
  bool infer_counters = false;                     // a name that ends in _total is a counter
  std::optional<std::vector<ObjectName>> include;  // if absent, all MBeans
  std::vector<ObjectName> exclude;
  std::vector<Attributes> include_attributes;  // if empty, all attributes
  std::vector<Attributes> exclude_attributes;
  std::vector<std::string> ignored_keys;   // the keys of the file that have no effect in kz
  std::vector<std::string> skipped_rules;  // the line and the reason of each rule that kz cannot apply

  // Whether the lists above let the attribute pass.
  bool selects(const ObjectName& mbean, std::string_view attribute) const;
};

// The error starts with "line N: ". A file that asks for authentication or TLS is an error.
Fallible<Rules> parse_rules(std::string_view yaml);

}  // namespace kz::jmx
