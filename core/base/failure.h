// Failure: the error type for everything that a person will read. Parsers and the data path use Error
// (core/base/result.h), which never allocates. KZ_TRY and its relatives propagate both.
#pragma once
#include <fmt/format.h>

#include <expected>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/result.h"

namespace kz {

// Callers branch on the code, never on the texts. fmt formats a Failure as its text().
struct Failure {
  std::string message{};  // what failed, and with which value
  std::string cause{};    // why; may be empty
  std::string remedy{};   // what to do about it; may be empty
  Errc code = Errc::kOther;

  // Returns "MESSAGE: CAUSE", for callers that show the remedy separately.
  std::string what() const;
  // Returns "MESSAGE: CAUSE; REMEDY".
  std::string text() const;
  // Adds `more` to the end of what().
  void append(std::string_view more);

  friend bool operator==(const Failure&, const Failure&) = default;
};

template <class T>
using Fallible = std::expected<T, Failure>;

// A failure without an underlying error.
[[nodiscard]] std::unexpected<Failure> failure(std::string message, std::string remedy = {}, Errc code = Errc::kOther);
// Adds the subject, such as a file or an action on it, to an underlying error. Keeps that error's code and remedy.
[[nodiscard]] std::unexpected<Failure> failure(std::string subject, const Error& cause, std::string remedy = {});
[[nodiscard]] std::unexpected<Failure> failure(std::string subject, const Failure& cause);

// Adds the subject to the error of a Result or a Fallible:
//   KZ_TRY(const auto text, with_context(fs.read_file(path), "cannot read " + path));
template <class T, class E>
[[nodiscard]] Fallible<T> with_context(std::expected<T, E> result, std::string_view subject) {
  if (!result) return failure(std::string(subject), result.error());
  if constexpr (std::is_void_v<T>) {
    return {};
  } else {
    return std::move(*result);
  }
}

}  // namespace kz

template <>
struct fmt::formatter<kz::Failure> : fmt::formatter<fmt::string_view> {
  auto format(const kz::Failure& value, fmt::format_context& context) const {
    return fmt::formatter<fmt::string_view>::format(value.text(), context);
  }
};
