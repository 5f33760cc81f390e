// Result<T>: the return type of operations with expected failures (malformed input, I/O errors, rejected requests).
// Errors neither allocate nor throw. An error that a person will read is a Failure (core/base/failure.h).
#pragma once
#include <cstdint>
#include <expected>
#include <utility>

#include "core/base/errc.h"

namespace kz {

// An error code, a static string that names the subject, and one numeric detail (a file position, errno or count).
// Errors compare equal if their codes do.
struct Error {
  Errc code = Errc::kInternal;
  const char* what = "";
  int64_t detail = 0;
  friend bool operator==(const Error& a, const Error& b) { return a.code == b.code; }
};

template <class T>
using Result = std::expected<T, Error>;
using Status = Result<void>;

[[nodiscard]] inline std::unexpected<Error> fail(Errc code, const char* what = "", int64_t detail = 0) {
  return std::unexpected(Error{code, what, detail});
}

}  // namespace kz

#define KZ_CONCAT_(a, b) a##b
#define KZ_CONCAT(a, b) KZ_CONCAT_(a, b)
// KZ_TRY(auto x, expr): assigns the value of a std::expected to x, or returns its error from the enclosing function.
#define KZ_TRY(decl, ...)                                                                                     \
  auto KZ_CONCAT(kz_try_, __LINE__) = (__VA_ARGS__);                                                          \
  if (!KZ_CONCAT(kz_try_, __LINE__)) return std::unexpected(std::move(KZ_CONCAT(kz_try_, __LINE__).error())); \
  decl = std::move(*KZ_CONCAT(kz_try_, __LINE__))
// KZ_RETURN_IF_ERROR(expr): returns the error of a failed std::expected from the enclosing function.
#define KZ_RETURN_IF_ERROR(...)                                                                              \
  do {                                                                                                       \
    if (auto kz_status_ = (__VA_ARGS__); !kz_status_) return std::unexpected(std::move(kz_status_.error())); \
  } while (false)
// The same in a coroutine: KZ_CO_TRY(auto x, co_await task).
#define KZ_CO_TRY(decl, ...)                                                                                     \
  auto KZ_CONCAT(kz_try_, __LINE__) = __VA_ARGS__;                                                               \
  if (!KZ_CONCAT(kz_try_, __LINE__)) co_return std::unexpected(std::move(KZ_CONCAT(kz_try_, __LINE__).error())); \
  decl = std::move(*KZ_CONCAT(kz_try_, __LINE__))
#define KZ_CO_RETURN_IF_ERROR(...)                                             \
  do {                                                                         \
    auto kz_status_ = __VA_ARGS__;                                             \
    if (!kz_status_) co_return std::unexpected(std::move(kz_status_.error())); \
  } while (false)
