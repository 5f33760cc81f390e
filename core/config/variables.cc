#include "core/config/variables.h"

namespace kz::config {

std::optional<ConfigVariable> first_variable(std::string_view value) {
  constexpr size_t kNone = std::string_view::npos;
  for (size_t end = 0;;) {
    const size_t begin = value.find("${", end);
    end = value.find('}', begin);
    if (end == kNone) return std::nullopt;
    const std::string_view inner = value.substr(begin + 2, end - begin - 2);
    const size_t first = inner.find(':');
    if (first == kNone) continue;
    const size_t second = inner.find(':', first + 1);
    return ConfigVariable{.before = value.substr(0, begin),
                          .whole = value.substr(begin, end + 1 - begin),
                          .after = value.substr(end + 1),
                          .provider = inner.substr(0, first),
                          .path = second == kNone ? "" : inner.substr(first + 1, second - first - 1),
                          .key = inner.substr((second == kNone ? first : second) + 1)};
  }
}

}  // namespace kz::config
