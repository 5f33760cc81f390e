#include "core/admin/config_preview.h"

#include <fmt/format.h>
#include <algorithm>

#include "core/text/byte_size.h"
#include "core/text/duration.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::admin {
namespace {

// The limits of what a log keeps. A negative value is no limit.
constexpr struct RetentionLimit {
  std::string_view topic_key, broker_key;
  const char* policy;  // the cleanup.policy that enforces it
  const char* effect;
} kRetentionLimits[] = {{"retention.ms", "log.retention.ms", "delete",
                         "Records that are older than {} will be deleted, and cannot be recovered."},
                        {"retention.bytes", "log.retention.bytes", "delete",
                         "Each partition will keep only its last {}. The rest cannot be recovered."},
                        {"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", "compact",
                         "Compaction will delete the earlier records of a key once they are {} old."},
                        {"delete.retention.ms", "log.cleaner.delete.retention.ms", "compact",
                         "Tombstones will be deleted after {}, so a slower consumer misses them."}};

std::string quantity_text(const std::string& key, int64_t number) {
  if (key.ends_with(".bytes")) return format_byte_size(number);
  if (number < 1000) return fmt::format("{} ms", number);
  const std::string text = format_duration_ms(number);
  const size_t second_part = text.find_first_of("dhm") + 1;
  return second_part > 0 && text[second_part] == '0' ? text.substr(0, second_part) : text;  // "3d" for "3d0h"
}

std::optional<std::string> value_in(const std::map<std::string, std::string>& values, const std::string& key) {
  return values.contains(key) ? std::optional(values.at(key)) : std::nullopt;
}

// nullopt if it is unknown.
std::optional<std::string> value_before(const ConfigChangePlan& plan, const std::string& key) {
  return value_in(plan.current.contains(key) ? plan.current : plan.inherited, key);
}

std::optional<std::string> value_after(const ConfigChangePlan& plan, const std::string& key) {
  const auto change = std::ranges::find(plan.changes, key, &ConfigChanges::value_type::first);
  if (change == plan.changes.end()) return value_before(plan, key);
  return change->second ? change->second : value_in(plan.inherited, key);
}

// Returns "" if the change of this key deletes nothing. A value that is unknown counts as the worst.
std::string data_loss_warning(const ConfigChangePlan& plan, const std::string& key) {
  const auto before = value_before(plan, key), after = value_after(plan, key);
  const std::string restored = "The default of " + key + " applies again, and may delete records that are kept today.";
  if (key == "remote.storage.enable" && before == "true" && after != "true")
    return "The records in the remote tier will be deleted.";
  if (key == "cleanup.policy" || key == "log.cleanup.policy") {
    if (!after) return restored;
    const auto adds = [&](const char* policy) {
      return after->contains(policy) && !before.value_or("").contains(policy);
    };
    if (adds("delete")) return "Records beyond the retention will be deleted, even if they are the last of their key.";
    if (adds("compact")) return "Compaction will delete all but the last record of each key.";
  }
  for (const RetentionLimit& each : kRetentionLimits) {
    if (key != (plan.resource_type == kafka::config_resource::kTopic ? each.topic_key : each.broker_key)) continue;
    if (!value_after(plan, "cleanup.policy").value_or(each.policy).contains(each.policy)) continue;
    if (!after) return restored;
    const int64_t old_limit = parse_integer<int64_t>(trim(before.value_or(""))).value_or(-1);
    const int64_t limit = parse_java_integer<int64_t>(trim(*after)).value_or(-1);
    if (limit >= 0 && (old_limit < 0 || limit < old_limit))
      return fmt::format(fmt::runtime(each.effect), quantity_text(key, limit));
  }
  return "";
}

}  // namespace

std::string readable_config_value(const std::string& key, const std::string& value) {
  const auto number = parse_integer<int64_t>(value);
  if (!number || (!key.ends_with(".ms") && !key.ends_with(".bytes"))) return value;
  if (*number == INT64_MAX || (*number == -1 && key.contains("retention"))) return "unlimited (" + value + ")";
  return *number < 0 ? value : fmt::format("{} ({})", quantity_text(key, *number), value);
}

std::vector<std::string> data_loss_warnings(const ConfigChangePlan& plan) {
  std::vector<std::string> out;
  for (const auto& change : plan.changes) out.push_back(data_loss_warning(plan, change.first));
  std::erase(out, "");
  return out;
}

std::vector<std::string> data_loss_warnings(int8_t resource_type, const std::map<std::string, std::string>& before,
                                            const std::map<std::string, std::string>& after) {
  ConfigChangePlan plan{resource_type, "", ConfigChanges(after.begin(), after.end()), before, {}};
  for (const auto& old : before) {
    if (!after.contains(old.first)) plan.changes.emplace_back(old.first, std::nullopt);
  }
  return data_loss_warnings(plan);
}

}  // namespace kz::admin
