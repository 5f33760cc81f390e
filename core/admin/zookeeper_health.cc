#include "core/admin/zookeeper_health.h"

#include <ranges>

namespace kz::admin {

ZooKeeperHealth parse_srvr(std::string_view response) {
  if (response.contains("not currently serving requests")) return {.mode = std::string(kNoQuorumMode)};
  ZooKeeperHealth out;
  for (const auto part : std::views::split(response, '\n')) {
    const std::string line(part.begin(), part.end());
    const size_t colon = line.find(": ");
    if (colon != std::string::npos) out.statistics[line.substr(0, colon)] = line.substr(colon + 2);
  }
  out.mode = out.statistics["Mode"];
  if (out.mode.empty()) return {.error = "The server did not report its state in response to srvr"};
  return out;
}

}  // namespace kz::admin
