#include "core/admin/config_preview.h"

#include <fmt/format.h>

#include "core/text/byte_size.h"
#include "core/text/duration.h"
#include "core/text/number.h"

namespace kz::admin {
namespace {

std::string quantity_text(const std::string& key, int64_t number) {
  if (key.ends_with(".bytes")) return format_byte_size(number);
  if (number < 1000) return fmt::format("{} ms", number);
  const std::string text = format_duration_ms(number);
  const size_t second_part = text.find_first_of("dhm") + 1;
  return second_part > 0 && text[second_part] == '0' ? text.substr(0, second_part) : text;  // "3d" for "3d0h"
}

}  // namespace

std::string readable_config_value(const std::string& key, const std::string& value) {
  const auto number = parse_integer<int64_t>(value);
  if (!number || (!key.ends_with(".ms") && !key.ends_with(".bytes"))) return value;
  if (*number == INT64_MAX || (*number == -1 && key.contains("retention"))) return "unlimited (" + value + ")";
  return *number < 0 ? value : fmt::format("{} ({})", quantity_text(key, *number), value);
}

std::optional<std::string> data_loss_warning(const std::string& key, const std::optional<std::string>& before,
                                             const std::string& after) {
  const std::string name = key.starts_with("log.") ? key.substr(4) : key;
  if (name == "cleanup.policy") {
    const auto adds = [&](const char* policy) {
      return after.contains(policy) && !before.value_or("").contains(policy);
    };
    if (adds("delete")) return "Records beyond the retention will be deleted, even if they are the last of their key.";
    if (adds("compact")) return "Compaction will delete all but the last record of each key.";
  }
  if (name != "retention.ms" && name != "retention.bytes") return std::nullopt;
  const int64_t old_limit = parse_integer<int64_t>(before.value_or("")).value_or(-1);
  const int64_t limit = parse_integer<int64_t>(after).value_or(-1);
  if (limit < 0 || (old_limit >= 0 && limit >= old_limit)) return std::nullopt;
  return name == "retention.ms"
             ? fmt::format("Records that are older than {} will be deleted, and cannot be recovered.",
                           quantity_text(key, limit))
             : fmt::format("Each partition will keep only its last {}. The rest cannot be recovered.",
                           quantity_text(key, limit));
}

}  // namespace kz::admin
