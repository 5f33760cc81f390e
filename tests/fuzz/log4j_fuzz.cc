// Fuzzes log4j.properties. Whatever the file says, every logger must have a route.
#include "cmd/environment/log4j.h"
#include "core/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::cmd;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const LoggingServer server : {LoggingServer::kBroker, LoggingServer::kZooKeeper}) {
    ServerLog log;
    apply_log4j("log4j.properties", text, {{"dir", "/logs"}}, server, log);
    KZ_ASSERT(log.log4j || !log.warnings.empty());
    if (log.log4j) KZ_ASSERT(log.log4j->appenders.contains(kz::log::kRootLogger));
  }
  return 0;
}
