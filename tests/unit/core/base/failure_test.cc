#include "core/base/failure.h"

#include <doctest/doctest.h>

#include <cerrno>
#include <memory>

namespace kz {
namespace {

TEST_CASE("the text of a failure has only the parts that are set") {
  CHECK(Failure{.message = "m"}.text() == "m");
  CHECK(Failure{.message = "m", .cause = "c"}.text() == "m: c");
  CHECK(Failure{.message = "m", .remedy = "r"}.text() == "m; r");
  const Failure full{.message = "m {}", .cause = "c", .remedy = "r"};
  CHECK(full.what() == "m {}: c");
  CHECK(fmt::format("[{}]", full) == "[m {}: c; r]");
}

TEST_CASE("a failure adds the subject to an Error and keeps its code") {
  CHECK(failure("a.log", Error{Errc::kIo, "write", EROFS}, "remount it").error() ==
        Failure{"a.log", "Read-only file system", "remount it", Errc::kIo});
}

TEST_CASE("context keeps the code and the remedy of a failure") {
  const Fallible<void> inner = failure("a.jks", Error{Errc::kNotFound}, "create it");
  const Fallible<void> outer = with_context(inner, "listener SSL");
  REQUIRE_FALSE(outer);
  CHECK(outer.error() == Failure{"listener SSL", "a.jks: not found", "create it", Errc::kNotFound});
  CHECK(with_context(Status(), "listener SSL"));
}

TEST_CASE("appended text follows the cause and precedes the remedy") {
  Failure plain{.message = "m"};
  Failure full{.message = "m", .cause = "c", .remedy = "r"};
  plain.append("!");
  full.append("!");
  CHECK(plain.text() == "m!");
  CHECK(full.text() == "m: c!; r");
}

TEST_CASE("KZ_TRY yields a move-only value or returns the failure") {
  const auto unwrap = [](Result<std::unique_ptr<int>> result) -> Fallible<int> {
    KZ_TRY(const auto number, with_context(std::move(result), "myid"));
    return *number;
  };
  CHECK(unwrap(std::make_unique<int>(7)).value_or(0) == 7);
  const Fallible<int> failed = unwrap(fail(Errc::kMalformed));
  REQUIRE_FALSE(failed);
  CHECK(failed.error().text() == "myid: malformed input");
}

}  // namespace
}  // namespace kz
