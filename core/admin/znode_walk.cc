#include "core/admin/znode_walk.h"

#include <algorithm>
#include <ranges>

namespace kz::admin {

// Returns those of the next `ahead_` known znodes that have no listing yet.
std::deque<std::string> ZnodeWalk::next_unrequested() const {
  std::deque<std::string> wanted;
  std::vector<std::string> stack(unlisted_.end() - std::min(unlisted_.size(), ahead_), unlisted_.end());
  for (size_t left = ahead_; left > 0 && !stack.empty(); --left) {
    std::string path = std::move(stack.back());
    stack.pop_back();
    const auto listing = listed_.find(path);
    if (listing == listed_.end()) {
      wanted.push_back(std::move(path));
    } else if (listing->second) {
      for (const std::string& name : listing->second->names | std::views::take(left) | std::views::reverse)
        stack.push_back(child_path(path, name));
    }
  }
  return wanted;
}

Task<bool> ZnodeWalk::read_ahead(client::ZkClient& zookeeper) {
  constexpr size_t kInFlightMax = 1000;  // a server's default globalOutstandingLimit
  std::deque<std::string> wanted = next_unrequested();
  std::deque<std::pair<std::string, Future<ZnodeResult<ZnodeChildren>>>> in_flight;
  for (size_t requests = wanted.size(); !wanted.empty() || !in_flight.empty(); in_flight.pop_front()) {
    for (; !wanted.empty() && in_flight.size() < kInFlightMax; wanted.pop_front())
      in_flight.emplace_back(wanted.front(), request_znode_children(zookeeper, wanted.front(), watch_));
    auto& [path, response] = in_flight.front();
    ZnodeResult<ZnodeChildren>& children = listed_[path] = co_await response;
    const zk::KeeperCode code = znode_code(children);
    // After a lost connection, each further request would wait for another attempt.
    if (!children && code != zk::KeeperCode::kNoNode && code != zk::KeeperCode::kNoAuth) {
      requests = ahead_;
      wanted.clear();
    }
    if (!children) continue;
    std::ranges::sort(children->names);
    for (const std::string& name : children->names | std::views::take(ahead_ - requests)) {
      wanted.push_back(child_path(path, name));
      ++requests;
    }
  }
  co_return ready();
}

ZnodeWalk::Listing ZnodeWalk::take() {
  Listing next{std::move(unlisted_.back())};
  unlisted_.pop_back();
  next.children = std::move(listed_.extract(next.path).mapped());
  if (!next.children) return next;
  for (const std::string& name : next.children->names | std::views::reverse)
    unlisted_.push_back(child_path(next.path, name));
  return next;
}

}  // namespace kz::admin
