#include "cmd/ui/api/common/history.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace kz::cmd::ui {

void History::drop_sample(size_t index) {
  const auto offset = static_cast<std::ptrdiff_t>(index);
  times_.erase(times_.begin() + offset);
  for (auto& entry : series_) entry.second.erase(entry.second.begin() + offset);
}

void History::add(int64_t time_ms, const Values& values) {
  while (!times_.empty() && times_.back() >= time_ms) drop_sample(times_.size() - 1);
  if (times_.size() == samples_max_) drop_sample(0);
  times_.push_back(time_ms);

  // The existing series come first, so that they win a tie. A new one is allocated only if it is kept.
  std::vector<std::pair<std::optional<double>, const std::string*>> peaks;
  for (auto& [name, series] : series_) {
    series.push_back(values.contains(name) ? std::optional(values.at(name)) : std::nullopt);
    peaks.emplace_back(std::ranges::max(series), &name);
  }
  for (const auto& [name, value] : values) {
    if (!series_.contains(name)) peaks.emplace_back(value, &name);
  }
  std::ranges::stable_sort(peaks, std::greater(), [](const auto& peak) { return peak.first; });
  std::map<std::string, Series> kept;
  for (const auto& [peak, name] : peaks) {
    if (!peak || kept.size() == series_max_) break;
    Series& series = kept[*name];
    if (const auto found = series_.find(*name); found != series_.end()) {
      series = std::move(found->second);
    } else {
      series.reserve(samples_max_);
      series.resize(times_.size());
      series.back() = peak;
    }
  }
  series_ = std::move(kept);
}

std::vector<History::Point> History::points(const std::string& name) const {
  const auto found = series_.find(name);
  std::vector<Point> out;
  for (size_t i = 0; i < times_.size(); ++i)
    out.push_back({times_[i], found == series_.end() ? std::nullopt : found->second[i]});
  return out;
}

}  // namespace kz::cmd::ui
