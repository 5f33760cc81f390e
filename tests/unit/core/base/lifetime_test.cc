#include "core/base/lifetime.h"

#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <thread>

namespace kz {
namespace {

TEST_CASE("a token expires when its lifetime is destroyed") {
  std::optional<Lifetime> lifetime(std::in_place);
  const Lifetime::Token alive = lifetime->token();
  CHECK_FALSE(alive.expired());
  lifetime.reset();
  CHECK(alive.expired());
}

TEST_CASE("ending a lifetime expires earlier and later tokens") {
  Lifetime lifetime;
  const Lifetime::Token earlier = lifetime.token();
  lifetime.end();
  CHECK(earlier.expired());
  CHECK(lifetime.token().expired());
}

TEST_CASE("a token that was moved from is expired") {
  const Lifetime lifetime;
  Lifetime::Token source = lifetime.token();
  const Lifetime::Token target = std::move(source);
  CHECK(source.expired());
  CHECK_FALSE(target.expired());
}

TEST_CASE("a guarded callback runs only during the lifetime") {
  Lifetime lifetime;
  int sum = 0;
  const std::function<void(int)> add = lifetime.guard([&](int n) { sum += n; });
  add(1);
  add(2);
  lifetime.end();
  add(4);
  CHECK(sum == 3);
}

TEST_CASE("a guarded callback may have move-only captures and arguments") {
  Lifetime lifetime;
  std::unique_ptr<int> previous;
  std::move_only_function<void(std::unique_ptr<int>)> replace =
      lifetime.guard([&previous, held = std::make_unique<int>(1)](std::unique_ptr<int> next) mutable {
        previous = std::exchange(held, std::move(next));
      });
  replace(std::make_unique<int>(2));
  CHECK(*previous == 1);
  replace(nullptr);
  CHECK(*previous == 2);
}

TEST_CASE("another thread may create and check tokens while the lifetime ends") {
  Lifetime lifetime;
  std::thread observer([&] {
    while (!lifetime.token().expired()) std::this_thread::yield();
  });
  lifetime.end();
  observer.join();
}

}  // namespace
}  // namespace kz
