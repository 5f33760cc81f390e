#include "core/jmx/collector.h"

#include <algorithm>
#include <map>
#include <unordered_set>

#include "core/text/java_number.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/prometheus.h"
#include "core/text/text.h"

namespace kz::jmx {
namespace {

std::string snake_case(std::string_view name) {
  std::string out;
  bool at_boundary = true;
  for (const char c : name) {
    const bool is_upper = c >= 'A' && c <= 'Z';
    if (is_upper && !at_boundary) out += '_';
    out += c;
    at_boundary = is_upper || c == '_';
  }
  return lower(out);
}

// Replaces each run of underscores and invalid characters with one underscore.
std::string safe_name(std::string_view name, bool lowercase) {
  std::string out;
  for (const char c : name) {
    const bool is_digit = c >= '0' && c <= '9';
    const bool is_valid = is_digit || c == ':' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if ((is_digit && out.empty()) || (!is_valid && !out.ends_with('_'))) out += '_';
    if (is_valid) out += c;
  }
  return lowercase ? lower(out) : out;
}

// Source: PrometheusNaming.sanitizeMetricName in prometheus/client_java @ 1.2.
void remove_reserved_suffixes(std::string& name) {
  for (size_t before = 0; std::exchange(before, name.size()) != name.size();) {
    for (const std::string_view suffix : {"_total", "_created", "_bucket", "_info"}) {
      if (name.size() > suffix.size() && name.ends_with(suffix)) name.resize(name.size() - suffix.size());
    }
  }
}

std::string java_text(const Value& value) {
  if (const auto* number = std::get_if<int64_t>(&value)) return std::to_string(*number);
  if (const auto* number = std::get_if<double>(&value)) return java_double(*number);
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? "true" : "false";
  return std::get<std::string>(value);
}

std::optional<double> number_of(const Value& value, double factor) {
  if (const auto* number = std::get_if<int64_t>(&value)) return static_cast<double>(*number) * factor;
  if (const auto* number = std::get_if<double>(&value)) return *number * factor;
  if (const auto* flag = std::get_if<bool>(&value)) return *flag ? 1 : 0;
  return std::nullopt;
}

// Label names, unlike metric names, have no colons.
std::string safe_label_name(std::string name, bool lowercase) {
  std::ranges::replace(name, ':', '_');
  return safe_name(name, lowercase);
}

// Object names contain client ids. A long one would slow down every scrape, and brackets could imitate another MBean.
bool is_safe_to_match(std::string_view object_name) {
  constexpr size_t kObjectNameBytesMax = 512;
  return object_name.size() <= kObjectNameBytesMax && object_name.find_first_of("<>") == std::string_view::npos;
}

std::string mbean_text(const ObjectName& mbean) {
  return mbean.domain + "<" + join(mbean.keys, ", ", key_equals_value) + "><>";
}

// The text that patterns are matched against: "domain<key=value, key=value><>attribute: value".
class MatchText {
 public:
  MatchText(const ObjectName& mbean, std::string_view attribute, const Value& value)
      : mbean_(mbean_text(mbean)), attribute_(attribute), value_(java_text(value)) {}

  std::string attribute(const Rule& rule) const { return rule.snake_case ? snake_case(attribute_) : attribute_; }
  const std::string& text(const Rule& rule) {
    std::string& known = texts_[rule.snake_case][rule.cache];
    if (known.empty()) known = mbean_ + attribute(rule) + ": " + (rule.cache ? "<cache>" : value_);
    return known;
  }
  // Where the value starts in text(). If the rule does not see it, the position is beyond the end.
  size_t value_at(const Rule& rule) { return rule.cache ? std::string::npos : text(rule).size() - value_.size(); }
  bool is_matched_by(const Rule& rule) { return !rule.pattern || rule.pattern->matches(text(rule)); }

 private:
  const std::string mbean_, attribute_, value_;
  std::string texts_[2][2];
};

}  // namespace

// Called for a new attribute, and when its value has changed. Testing a pattern is much cheaper than capturing its
// groups, so the groups are captured again only if another rule matches or the result contains the value.
void Collector::match(const ObjectName& mbean, std::string_view attribute, bool is_new, Series& series) const {
  MatchText subject(mbean, attribute, series.seen);
  const auto first = std::ranges::find_if(rules_.rules, [&](const Rule& rule) {
    const bool known = !is_new && rule.cache && (series.rule == nullptr || &rule <= series.rule);
    return known ? &rule == series.rule : subject.is_matched_by(rule);
  });
  const Rule* const rule = first == rules_.rules.end() ? nullptr : &*first;
  if (std::exchange(series.rule, rule) == rule && !series.has_value_text) return;
  series.name.clear();
  if (rule != nullptr) apply(mbean, subject.attribute(*rule), subject.text(*rule), subject.value_at(*rule), series);
}

void Collector::apply(const ObjectName& mbean, const std::string& attribute, const std::string& text, size_t value_at,
                      Series& series) const {
  const Rule& rule = *series.rule;
  std::optional<Groups> groups;
  if (rule.name || !rule.value.empty()) groups.emplace(*rule.pattern, text);
  std::string name;
  std::map<std::string, std::string> labels;
  if (rule.name) {
    name = groups->expand(*rule.name);
    for (const auto& [key, replacement] : rule.labels) {
      const std::string label = safe_label_name(groups->expand(key), rules_.lowercase_label_names);
      if (std::string value = groups->expand(replacement); !label.empty() && !value.empty()) labels[label] = value;
    }
  } else {
    name = mbean.domain + "_" + mbean.keys.at(0).second + "_" + attribute;
    for (size_t i = 1; i < mbean.keys.size(); ++i) {
      labels[safe_label_name(mbean.keys[i].first, rules_.lowercase_label_names)] = mbean.keys[i].second;
    }
  }
  series.help = rule.help.empty() ? "" : groups->expand(rule.help);
  series.value = rule.value.empty() ? std::nullopt : parse_java_double(groups->expand(rule.value));
  series.has_value_text = groups && groups->used_end() >= value_at;
  if (!rule.value.empty() && !series.value) return;
  series.name = safe_name(name, rules_.lowercase_names);
  series.labels = join(labels, ",", [](const auto& label) { return prometheus::label(label.first, label.second); });
}

void Collector::write_family(std::string name, const std::vector<Sample>& samples, std::string& out) const {
  const auto type_of = [this](const Sample& sample) {
    const Series& series = sample.entry->second;
    return rules_.infer_counters && series.name.ends_with("_total") ? std::string_view("counter") : series.rule->type;
  };
  std::string_view type = type_of(samples.front());
  std::unordered_set<std::string_view> seen;
  bool add_object_name = false;
  if (version_ == ExporterVersion::k1) {
    for (const Sample& sample : samples) {
      if (type_of(sample) != type) type = "untyped";
      add_object_name = add_object_name || !seen.insert(sample.entry->second.labels).second;
    }
    if (type == "counter") name += "_total";
  }
  const auto& [first_key, first] = *samples.front().entry;
  std::string help = first.help.empty() ? first_key : first.help;
  std::ranges::replace(help, '\n', ' ');
  std::ranges::replace(help, '"', '\'');  // a help text has no escape for it
  prometheus::head(out, name, type, prometheus::escaped(help));
  for (const auto& [entry, value] : samples) {
    const auto& [key, series] = *entry;
    if (add_object_name) {
      const size_t newline = key.find('\n');
      const std::string attribute = key.substr(newline + 1);
      std::string labels = series.labels;
      append_separated(
          labels, ",",
          prometheus::label("_objectname", mbean_text(*ObjectName::parse(key.substr(0, newline))) +
                                               (series.rule->snake_case ? snake_case(attribute) : attribute)));
      prometheus::sample(out, name, labels, value);
    } else if (version_ == ExporterVersion::k1 || seen.insert(series.labels).second) {
      prometheus::sample(out, name, series.labels, value);
    }
  }
}

std::string Collector::scrape(const Source& source) {
  std::map<std::string, std::vector<Sample>> families;
  std::string key, family;
  source([&](const std::string& object_name, std::string_view attribute, const Value& value) {
    if (!is_safe_to_match(object_name)) return;
    key.assign(object_name).append("\n").append(attribute);
    const auto [entry, is_new] = cache_.try_emplace(key);
    Series& series = entry->second;
    if (std::exchange(series.in_scrape, true)) return;
    if (is_new || (series.selected && series.seen != value)) {
      const std::optional<ObjectName> mbean = ObjectName::parse(object_name);
      if (is_new) series.selected = mbean && rules_.selects(*mbean, attribute);
      series.seen = value;
      if (series.selected) match(*mbean, attribute, is_new, series);
    }
    if (series.name.empty()) return;
    const auto number = number_of(series.value ? Value(*series.value) : value, series.rule->value_factor);
    family = series.name;
    if (version_ == ExporterVersion::k1) remove_reserved_suffixes(family);
    if (number) families[family].push_back({&*entry, *number});
  });
  std::string out;
  for (const auto& [name, samples] : families) write_family(name, samples, out);

  size_t bytes = 0;
  for (auto entry = cache_.begin(); entry != cache_.end();) {
    auto& [name, series] = *entry;
    const bool exists = std::exchange(series.in_scrape, false);
    if (exists) bytes += sizeof *entry + name.size() + series.name.size() + series.labels.size() + series.help.size();
    entry = exists && bytes <= cache_bytes_max_ ? std::next(entry) : cache_.erase(entry);
  }
  return out;
}

std::vector<const Rule*> unmatched_rules(const Rules& rules, const Source& source) {
  std::vector<const Rule*> out;
  for (const Rule& rule : rules.rules) out.push_back(&rule);
  source([&](const std::string& object_name, std::string_view attribute, const Value& value) {
    if (out.empty()) return;
    MatchText subject(ObjectName::parse(object_name).value(), attribute, value);
    std::erase_if(out, [&](const Rule* rule) { return subject.is_matched_by(*rule); });
  });
  return out;
}

}  // namespace kz::jmx
