// Runs tasks of one Client concurrently, so that their requests share the round trips.
#pragma once
#include <utility>
#include <vector>

#include "core/admin/client.h"

namespace kz::admin {
namespace detail {

template <class T, class Callback>
Task<void> deliver_result(Task<T> task, Callback deliver) {
  deliver(co_await task);
}

}  // namespace detail

// Returns the results in the order of the tasks. Destroying it cancels all of them.
template <class T>
Task<std::vector<T>> run_all(Client& client, std::vector<Task<T>> tasks) {
  std::vector<Future<T>> pending(tasks.size());
  std::vector<Task<void>> running;
  for (size_t i = 0; i < tasks.size(); ++i)
    running.emplace_back(detail::deliver_result(std::move(tasks[i]), pending[i].callback())).start();
  std::vector<T> results;
  for (Future<T>& result : pending) results.push_back(co_await result);
  co_await client.sleep(Duration::zero());  // the last task has resumed this one, and must end before it is destroyed
  co_return std::move(results);
}

}  // namespace kz::admin
