// Finds the lines of a properties file that have no effect, because a later line sets the same key.
#pragma once
#include <fmt/format.h>

#include <map>
#include <string>
#include <vector>

#include "core/text/properties.h"

namespace kz {

// Returns a warning for each line whose value differs from the last one of its key. Omits the values, which may be
// secrets.
inline std::vector<std::string> overridden_lines(const std::string& file, const std::vector<Property>& properties) {
  std::map<std::string, const Property*> last;
  for (const Property& p : properties) last[p.key] = &p;

  std::vector<std::string> out;
  for (const Property& p : properties) {
    const Property& used = *last.at(p.key);
    if (used.value == p.value) continue;
    out.push_back(
        fmt::format("{}:{}: {} is ignored here, because line {} sets it again", file, p.line, p.key, used.line));
  }
  return out;
}

}  // namespace kz
