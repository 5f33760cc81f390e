// What a request names twice is answered twice, as by Kafka's broker: a few bytes more ask for another copy of
// something large. First mentions are free: they show what the broker holds anyway.
#pragma once
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "core/broker/request_context.h"

namespace kz::broker {

// Lives in a handler while that builds its answer.
class DuplicateEntryLimit {
 public:
  explicit DuplicateEntryLimit(RequestContext& context) : context_(context) {}

  // `part` of the response is about `name`. False: the connection has been closed, and the handler is to return.
  template <class Part>
  [[nodiscard]] bool allow(std::string name, const Part& part) {
    return named_.insert(std::move(name)).second || allow_copy(held_by(part));
  }

 private:
  bool allow_copy(size_t bytes);

  static size_t held_by(const std::string& text) { return text.size(); }
  static size_t held_by(const Slice& bytes) { return bytes.size(); }
  template <class T>
  static size_t held_by(const std::optional<T>& value) {
    return value ? held_by(*value) : 0;
  }
  template <class T>
  static size_t held_by(const std::vector<T>& values) {
    size_t bytes = 0;
    for (const T& value : values) bytes += sizeof(T) + held_by(value);
    return bytes;
  }
  template <class T>
  static size_t held_by(const T& value) {
    size_t bytes = 0;
    if constexpr (std::is_class_v<T>) T::fields([&](const auto& field, auto...) { bytes += held_by(field); }, value);
    return bytes;
  }

  RequestContext& context_;
  std::unordered_set<std::string> named_;
  size_t copied_bytes_ = 0;
};

}  // namespace kz::broker
