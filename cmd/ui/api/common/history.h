// History keeps the recent values of named series in bounded memory.
#pragma once
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kz::cmd::ui {

// All series are sampled together. Not thread-safe.
class History {
 public:
  using Values = std::map<std::string, double>;
  struct Point {
    int64_t time_ms;
    std::optional<double> value;  // nullopt is a gap
  };

  History(size_t samples_max, size_t series_max) : samples_max_(samples_max), series_max_(series_max) {}

  // Series that `values` lacks get a gap. Beyond series_max, those with the lowest peaks are dropped. If the clock has
  // been set back, the samples from `time_ms` on are dropped.
  void add(int64_t time_ms, const Values& values);
  // One point for each sample, oldest first. An unknown series has only gaps.
  std::vector<Point> points(const std::string& name) const;

 private:
  using Series = std::vector<std::optional<double>>;  // as long as times_

  void drop_sample(size_t index);

  const size_t samples_max_, series_max_;
  std::deque<int64_t> times_;
  std::map<std::string, Series> series_;
};

}  // namespace kz::cmd::ui
