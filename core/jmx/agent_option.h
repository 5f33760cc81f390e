// The JVM option that starts the Prometheus JMX exporter: -javaagent:JAR=[HOST:]PORT:FILE.
// Source: JavaAgent.parseConfig in prometheus/jmx_exporter @ 0.20.0.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "core/text/host_port.h"

namespace kz::jmx {

// For messages about a JMX port.
inline constexpr std::string_view kSidecarRemedy =
    "if a JMX exporter reads that port, remove the exporter and give the server its port and rules with "
    "-javaagent:jmx_prometheus_javaagent-VERSION.jar=PORT:FILE";

inline constexpr std::string_view kJavaAgent = "-javaagent:";

struct AgentOption {
  std::string jar;
  HostPort address;  // the host is 0.0.0.0 if the option has none
  std::string file;  // the rules
  std::string text() const;
};

// Whether the text has a word by which the exporter's jar is known. Installations often rename the file.
bool names_exporter(std::string_view text);
// Returns nullopt for any other option, including other agents and an exporter without a port.
std::optional<AgentOption> parse_agent_option(std::string_view option);

}  // namespace kz::jmx
