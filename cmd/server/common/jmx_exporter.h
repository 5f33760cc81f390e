// JmxExporter takes the place of the Prometheus JMX exporter in a server that is started with that Java agent. It
// serves the agent's port with the rules of the agent's file, on a thread that does nothing else.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "cmd/environment/system_properties.h"
#include "core/base/failure.h"
#include "core/jmx/mbean.h"

namespace kz::server {

// How a server is started, and what it can export.
struct JvmLaunch {
  cmd::Launcher launcher;
  jmx::Source example_mbeans;  // one MBean of each kind that the server may have
  cmd::VariableLookup variable = cmd::process_variable;
};

// Thread rule: the thread that starts and stops the server.
class JmxExporter {
 public:
  // Returns the warnings or the error that start() would give, but opens no port.
  static Fallible<std::vector<std::string>> check(const JvmLaunch& launch);
  // Logs a warning about each agent, JMX port and rule that has no effect. Returns null if the JVM options do not
  // name the exporter.
  static Fallible<std::unique_ptr<JmxExporter>> start(const JvmLaunch& launch);
  ~JmxExporter();

  // The source is called on the exporter's thread, once for each scrape. Without one, a scrape has only the metrics of
  // the process. After this returns, the previous source is no longer used.
  void set_source(jmx::Source source);

 private:
  class Impl;
  explicit JmxExporter(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace kz::server
