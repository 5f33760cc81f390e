// Fuzzes the mapping of container variables in all roles. Each line is a variable, or a file or a mount (MemoryHost).
// The generated files must read back exactly, so that no value can add a key.
#include "cmd/container/mapping/mapping.h"
#include "cmd/container/mapping/topic_file.h"
#include "core/base/check.h"
#include "core/text/properties.h"
#include "core/text/utf8.h"
#include "tests/unit/cmd/memory_host.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::cmd::container;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)parse_topic_file(text);
  MemoryHost host;
  std::vector<std::string> environment;
  for (const std::string& line : split_list(text, "\n")) {
    if (!host.add(line)) environment.push_back(line);
  }
  for (const Role role : {Role::kKafka, Role::kAll}) {
    const Plan plan = map_container(role, environment, host);
    for (const auto& server : {plan.broker, plan.zookeeper, plan.console}) {
      if (!server) continue;
      for (const Settings& settings : {server->config, server->launch}) {
        const std::string file = properties_text(settings);
        const auto properties = kz::parse_properties(file);
        KZ_ASSERT(properties && properties->size() == settings.size());
        (void)describe_settings(settings);
        if (std::string repaired; kz::repair_utf8(file, repaired)) continue;  // it is read as ISO-8859-1
        for (const kz::Property& p : *properties) KZ_ASSERT(settings.at(p.key).value == p.value);
      }
    }
  }
  return 0;
}
