#include "core/zk/config/dynamic_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/property_escape.h"

namespace kz::zk {
namespace {

// A line continues on the next one if it ends in an odd number of backslashes.
bool continued(std::string_view line) {
  size_t slashes = 0;
  while (slashes < line.size() && line[line.size() - 1 - slashes] == '\\') ++slashes;
  return slashes % 2 == 1;
}

bool is_dynamic_key(std::string_view key, bool erase_client_port) {
  for (const std::string_view prefix : {"server.", "group", "weight", "dynamicConfigFile", "peerType"}) {
    if (key.starts_with(prefix)) return true;
  }
  return erase_client_port && (key == "clientPort" || key == "clientPortAddress");
}

}  // namespace

std::string dynamic_config_name(const std::string& config_file, int64_t version) {
  return fmt::format("{}.dynamic.{:x}", config_file, static_cast<uint64_t>(version));
}

std::string next_config_name(const std::string& config_file) { return config_file + ".dynamic.next"; }

std::optional<int64_t> version_in_name(std::string_view file) {
  const size_t dot = file.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  return parse_integer<int64_t>(file.substr(dot + 1), 16);
}

std::string dynamic_config_text(const QuorumConfig& config, bool with_version) {
  std::vector<std::string> lines;
  const std::string text = config.text();
  for (size_t at = 0; at <= text.size();) {
    const size_t end = std::min(text.find('\n', at), text.size());
    std::string line = text.substr(at, end - at);
    if (!line.empty() && (with_version || !line.starts_with("version="))) lines.push_back(std::move(line));
    at = end + 1;
  }
  std::ranges::sort(lines);
  return join(lines, "\n");
}

std::string static_config_text(std::string_view text, const std::string& dynamic_file, bool erase_client_port) {
  std::string out;
  while (!text.empty()) {
    size_t end = 0;
    bool open = false;  // the last physical line asks for a continuation
    do {
      const size_t stop = std::min(text.find_first_of("\r\n", end), text.size());
      const std::string_view physical = text.substr(end, stop - end);
      const size_t first = physical.find_first_not_of(" \t\f");
      const bool comment = end == 0 && first != std::string_view::npos && (text[first] == '#' || text[first] == '!');
      open = !comment && continued(physical);
      end = std::min(stop + (text.substr(stop, 2) == "\r\n" ? 2 : 1), text.size());
    } while (open && end < text.size());
    const std::string_view line = text.substr(0, end);
    text.remove_prefix(end);
    const auto properties = parse_properties(line);
    if (properties && !properties->empty() && is_dynamic_key(properties->front().key, erase_client_port)) continue;
    out += line;
    if (!out.ends_with('\n') && !out.ends_with('\r')) out += '\n';
    // An empty line keeps the appended line from becoming the continuation. After '\r', a '\n' would not make one.
    if (open) out += out.back();
  }
  return out + "dynamicConfigFile=" + escape_property(dynamic_file, false) + "\n";
}

}  // namespace kz::zk
