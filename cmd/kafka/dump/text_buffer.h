// TextBuffer concatenates strings and integers quickly, at a few hundred million pieces per second.
#pragma once
#include <charconv>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

namespace kz::cmd {

// Formats a boolean as Java does.
inline std::string_view bool_text(bool value) { return value ? "true" : "false"; }

// Not thread-safe. Keeps its memory when cleared.
class TextBuffer {
 public:
  // Appends strings and integers in order.
  template <class... Parts>
  void put(const Parts&... parts) {
    reserve((bound(parts) + ...));
    (write(parts), ...);
  }
  std::string_view text() const { return {data_.get(), size_}; }
  size_t size() const { return size_; }
  void clear() { size_ = 0; }
  void truncate(size_t size) { size_ = size; }

 private:
  static size_t bound(std::string_view s) { return s.size(); }
  template <std::integral T>
  static constexpr size_t bound(T) {
    return 20;
  }
  void write(std::string_view s) {
    if (!s.empty()) std::memcpy(data_.get() + size_, s.data(), s.size());
    size_ += s.size();
  }
  template <std::integral T>
  void write(T v) {
    static_assert(!std::same_as<T, bool> && !std::same_as<T, char>);
    char* at = data_.get() + size_;
    size_ += static_cast<size_t>(std::to_chars(at, at + 20, v).ptr - at);
  }
  void reserve(size_t more) {
    if (capacity_ - size_ >= more) return;
    const size_t capacity = capacity_ * 2 > size_ + more ? capacity_ * 2 : size_ + more + 4096;
    auto data = std::make_unique_for_overwrite<char[]>(capacity);
    if (size_ > 0) std::memcpy(data.get(), data_.get(), size_);
    data_ = std::move(data);
    capacity_ = capacity;
  }

  std::unique_ptr<char[]> data_;
  size_t size_ = 0;
  size_t capacity_ = 0;
};

}  // namespace kz::cmd
