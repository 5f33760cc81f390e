#include "core/base/log.h"

#include <algorithm>
#include <map>
#include <optional>

#include "core/base/guarded.h"
#include "core/base/log_levels.h"

namespace kz::log {
namespace {
std::atomic<Sink> g_sink{nullptr};
std::atomic<bool> g_by_name{false};  // true if any logger has an explicit level

struct Levels {
  Level root = Level::kInfo;
  std::map<std::string, Level, std::less<>> explicit_levels;

  Level of(std::string_view name) const {
    while (true) {
      if (const auto it = explicit_levels.find(name); it != explicit_levels.end()) return it->second;
      const size_t dot = name.rfind('.');
      if (dot == std::string_view::npos) return root;
      name = name.substr(0, dot);
    }
  }
  void publish() const {
    Level lowest = root;
    for (const auto& [name, level] : explicit_levels) lowest = std::min(lowest, level);
    g_by_name.store(!explicit_levels.empty(), std::memory_order_relaxed);
    g_level.store(lowest, std::memory_order_relaxed);
  }
};

Guarded<Levels> g_levels;
}  // namespace

std::atomic<Level> g_level{Level::kInfo};

void set_sink(Sink sink) { g_sink.store(sink, std::memory_order_release); }
void set_level(Level level) { set_logger_level(kRootLogger, level); }

std::string_view level_name(Level level) {
  constexpr std::string_view kNames[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL", "OFF"};
  return kNames[static_cast<size_t>(level)];
}

Level logger_level(std::string_view name) {
  return g_levels.with([name](const Levels& l) { return l.of(name); });
}

void set_logger_level(std::string_view name, std::optional<Level> level) {
  g_levels.with([&](Levels& l) {
    if (name == kRootLogger) {
      l.root = level.value_or(Level::kInfo);
    } else if (level) {
      l.explicit_levels.insert_or_assign(std::string(name), *level);
    } else if (const auto it = l.explicit_levels.find(name); it != l.explicit_levels.end()) {
      l.explicit_levels.erase(it);
    }
    l.publish();
  });
}

void write(const Line& line) {
  if (Sink sink = g_sink.load(std::memory_order_acquire)) sink(line);
}

void Logger::format(Level level, fmt::string_view f, fmt::format_args a) const {
  if (g_by_name.load(std::memory_order_relaxed) && level < logger_level(logger_)) return;
  fmt::memory_buffer buffer;
  fmt::vformat_to(fmt::appender(buffer), f, a);
  write({level, component_, logger_, {buffer.data(), buffer.size()}});
}

}  // namespace kz::log
