// Tests coroutine tasks: steps run in order, and a task destroyed while suspended never resumes and leaks nothing.
#include "core/base/task.h"

#include <doctest/doctest.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

using namespace kz;

namespace {

// A fake asynchronous service. complete_all() completes the pending requests.
struct FakeService {
  std::vector<std::move_only_function<void(std::string)>> pending;
  Future<std::string> request() {
    Future<std::string> future;
    pending.push_back(future.callback());
    return future;
  }
  void complete_all(const std::string& text) {
    for (auto& one : std::exchange(pending, {})) one(text);
  }
};

Task<std::string> twice(FakeService& service, std::vector<std::string>& results) {
  const std::string first = co_await service.request();
  results.push_back(first);
  const std::string second = co_await service.request();
  co_return first + second;
}

Task<> outer(FakeService& service, std::vector<std::string>& results, std::shared_ptr<int> held) {
  for (int i = 0; i < 2; ++i) results.push_back(co_await twice(service, results));
  *held = 1;
}

}  // namespace

TEST_CASE("steps run in order, each when its result is available") {
  FakeService service;
  std::vector<std::string> results;
  const auto held = std::make_shared<int>(0);
  Task<> task = outer(service, results, held);
  CHECK(service.pending.empty());
  task.start();
  for (const char* text : {"a", "b", "c", "d"}) service.complete_all(text);
  CHECK(results == std::vector<std::string>{"a", "ab", "c", "cd"});
  CHECK(*held == 1);
}

TEST_CASE("a task destroyed while suspended releases its state and does not resume") {
  FakeService service;
  std::vector<std::string> results;
  const auto held = std::make_shared<int>(0);
  Task<> task = outer(service, results, held);
  task.start();
  service.complete_all("a");
  CHECK(held.use_count() == 2);
  task.reset();
  CHECK(held.use_count() == 1);
  service.complete_all("b");
  CHECK(results == std::vector<std::string>{"a"});
}

TEST_CASE("awaiting an available result does not suspend") {
  Future<int> future;
  future.callback()(7);
  int got = 0;
  const auto step = [](Future<int>& from, int& to) -> Task<> { to = co_await from; };
  Task<> task = step(future, got);
  task.start();
  CHECK(got == 7);
}
