// Collector applies the rules of the Prometheus JMX exporter to a server's MBeans.
// Source: JmxCollector, MatchedRuleToMetricSnapshotsConverter in prometheus/jmx_exporter @ 0.20.0 and 1.0.1.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "core/jmx/mbean.h"
#include "core/jmx/rules.h"

namespace kz::jmx {

// The major version of the exporter. Version 1 gives counters the suffix _total and removes it from other names. It
// also tells duplicate series apart by a label, where version 0 drops them.
enum class ExporterVersion : uint8_t { k0, k1 };

// Not thread-safe.
class Collector {
 public:
  static constexpr size_t kCacheBytesMax = 64 << 20;  // enough for 15,000 partitions
  Collector(Rules rules, ExporterVersion version, size_t cache_bytes_max = kCacheBytesMax)
      : rules_(std::move(rules)), version_(version), cache_bytes_max_(cache_bytes_max) {}

  // Returns the series in the Prometheus text format. What the rules gave for an attribute is kept until the next call,
  // within the limit of the cache.
  std::string scrape(const Source& source);
  size_t cached_attributes() const { return cache_.size(); }

 private:
  // What the rules give for one attribute.
  struct Series {
    bool selected = false;           // by the include and exclude lists
    bool has_value_text = false;     // the name, a label or the value is derived from `seen`
    bool in_scrape = false;          // the current scrape has the attribute
    const Rule* rule = nullptr;      // the first that matches
    Value seen;                      // the value in the last scrape
    std::string name, labels, help;  // without a name, there is no series
    std::optional<double> value;     // replaces the attribute's value
  };
  using Cache = std::unordered_map<std::string, Series>;  // by object name, a newline and the attribute
  struct Sample {
    const Cache::value_type* entry;
    double value;
  };

  void match(const ObjectName& mbean, std::string_view attribute, bool is_new, Series& series) const;
  void apply(const ObjectName& mbean, const std::string& attribute, const std::string& text, size_t value_at,
             Series& series) const;
  void write_family(std::string name, const std::vector<Sample>& samples, std::string& out) const;

  const Rules rules_;
  const ExporterVersion version_;
  const size_t cache_bytes_max_;
  Cache cache_;
};

// Returns the rules whose pattern matches no attribute of `source`.
std::vector<const Rule*> unmatched_rules(const Rules& rules, const Source& source);

}  // namespace kz::jmx
