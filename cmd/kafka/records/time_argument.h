// Parses the times that --since and --until take.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

namespace kz::cmd {

// Returns milliseconds since the epoch, or nullopt for invalid text. Accepts a time before now_ms ("90s", "1h30m", with
// the units ms, s, m, h, d and w), and an ISO 8601 date with an optional time, fraction and zone. The default zone is
// UTC, as in Apache's tools.
std::optional<int64_t> parse_time_argument(const std::string& text, int64_t now_ms);

}  // namespace kz::cmd
