// Fuzzes the JMX exporter's rules file and its option. The cache must not change what a scrape returns.
#include "core/base/check.h"
#include "core/jmx/agent_option.h"
#include "core/jmx/collector.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::jmx;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  parse_agent_option(text);
  const auto rules = parse_rules(text);
  if (!rules) {
    KZ_ASSERT(rules.error().text().starts_with("line "));
    return 0;
  }
  const Source source = [&](const Sink& sink) {
    sink("kafka.server:type=BrokerTopicMetrics,name=BytesInPerSec,topic=a", "Count", int64_t{7});
    sink("kafka.server:type=Produce,client-id=" + key_value(text.substr(0, 8)), "byte-rate", 0.5);
    sink("org.apache.ZooKeeperService:name0=Server", "State", std::string("leading"));
    sink("org.apache.ZooKeeperService:name0=Server", "Leader", true);
  };
  unmatched_rules(*rules, source);
  Collector collector(*rules, size % 2 == 0 ? ExporterVersion::k0 : ExporterVersion::k1);
  const std::string first = collector.scrape(source);
  KZ_ASSERT(collector.scrape(source) == first);
  return 0;
}
