#include "core/jmx/agent_option.h"

#include <fmt/format.h>

#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::jmx {

std::string AgentOption::text() const { return fmt::format("{}{}={}:{}", kJavaAgent, jar, address.text(), file); }

bool names_exporter(std::string_view text) {
  const std::string words = lower(text);
  return words.contains("prometheus") || words.contains("exporter");
}

std::optional<AgentOption> parse_agent_option(std::string_view option) {
  const size_t equals = option.find('=');
  if (!option.starts_with(kJavaAgent) || equals == option.npos) return std::nullopt;
  AgentOption out{std::string(option.substr(kJavaAgent.size(), equals - kJavaAgent.size())), {"0.0.0.0"}, {}};
  // The isolator agent has a list of jars as its argument.
  if (!names_exporter(out.jar) || out.jar.contains("isolator")) return std::nullopt;
  const std::string_view argument = option.substr(equals + 1);
  const size_t host_end = argument.starts_with('[') ? argument.find(']') : 0;
  for (size_t end = argument.find(':', host_end); end != argument.npos; end = argument.find(':', end + 1)) {
    const HostPortParts parts = split_host_port(argument.substr(0, end));
    const auto port = parse_integer<uint16_t>(parts.port.value_or(parts.host));
    if (!port || end + 1 == argument.size()) continue;
    if (parts.port) out.address.host = parts.host;
    out.address.port = *port;
    out.file = argument.substr(end + 1);
    return out;
  }
  return std::nullopt;
}

}  // namespace kz::jmx
