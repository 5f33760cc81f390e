// Fuzzes zoo.cfg, JVM flags and quorum configurations. An accepted quorum configuration must round-trip. Rewriting
// zoo.cfg for a dynamic configuration file must keep all keys except the membership keys.
#include "core/base/check.h"
#include "core/text/properties.h"
#include "core/zk/config/config.h"
#include "core/zk/config/dynamic_config.h"
#include "core/zk/config/mistakes.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::zk;
  const std::string text(reinterpret_cast<const char*>(data), size);
  const auto config = parse_zoo_config({"zoo.cfg", text, text, "dynamic", text});
  if (!config) KZ_ASSERT(!config.error().message.empty());
  config_mistakes("zoo.cfg", text);
  if (const auto before = kz::parse_properties(text)) {
    const auto after = kz::parse_properties(static_config_text(text, "/d", true));
    KZ_ASSERT(after.has_value() && !after->empty() && after->back().value == "/d");
    size_t kept = 0;
    for (const kz::Property& p : *before) {
      const auto named = [&p](const char* prefix) { return p.key.starts_with(prefix); };
      const bool gone = named("server.") || named("group") || named("weight") || named("dynamicConfigFile") ||
                        named("peerType") || p.key == "clientPort" || p.key == "clientPortAddress";
      if (gone) continue;
      KZ_ASSERT(kept < after->size() && (*after)[kept].key == p.key && (*after)[kept].value == p.value);
      ++kept;
    }
    KZ_ASSERT(kept + 1 == after->size());
  }
  const auto quorum = parse_quorum_config(text);
  if (quorum && !quorum->empty()) {
    const auto again = parse_quorum_config(quorum->text());
    KZ_ASSERT(again.has_value() && again->text() == quorum->text());
  }
  return 0;
}
