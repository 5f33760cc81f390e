#include "core/broker/zk/zk_batch.h"

#include <memory>
#include <utility>

namespace kz::broker {
namespace {

struct Gather {
  std::vector<ZkResult> results;
  size_t missing = 0;
  ZkAllDone done;
};

struct Walk {
  ZkPort* zk = nullptr;
  std::vector<std::string> found;
  size_t next = 0;  // found[next..] are still to be listed
  std::move_only_function<void(ZkCode, std::vector<std::string>)> done;
};

void walk_on(const std::shared_ptr<Walk>& walk) {
  if (walk->next == walk->found.size()) {
    walk->done(ZkCode::kOk, std::move(walk->found));
    return;
  }
  std::vector<ZkRequest> level;
  const size_t from = walk->next;
  for (; walk->next < walk->found.size(); ++walk->next) level.push_back(ZkRequest::children(walk->found[walk->next]));
  zk_all(*walk->zk, std::move(level), [walk, from](std::vector<ZkResult> results) {
    for (size_t i = 0; i < results.size(); ++i) {
      if (results[i].code == ZkCode::kNoNode) continue;
      if (!results[i].ok()) {
        walk->done(results[i].code, {});
        return;
      }
      const std::string parent = walk->found[from + i];
      for (const std::string& child : results[i].children) walk->found.push_back(parent + "/" + child);
    }
    walk_on(walk);
  });
}

}  // namespace

ZkRequest ZkRequest::create(std::string path, std::string data, ZkMode mode) {
  return {.kind = Kind::kCreate, .path = std::move(path), .data = std::move(data), .mode = mode};
}
ZkRequest ZkRequest::remove(std::string path, int32_t version) {
  return {.kind = Kind::kRemove, .path = std::move(path), .version = version};
}
ZkRequest ZkRequest::get(std::string path, bool watch) {
  return {.kind = Kind::kGet, .path = std::move(path), .watch = watch};
}
ZkRequest ZkRequest::set(std::string path, std::string data, int32_t version) {
  return {.kind = Kind::kSet, .path = std::move(path), .data = std::move(data), .version = version};
}
ZkRequest ZkRequest::exists(std::string path, bool watch) {
  return {.kind = Kind::kExists, .path = std::move(path), .watch = watch};
}
ZkRequest ZkRequest::children(std::string path, bool watch) {
  return {.kind = Kind::kChildren, .path = std::move(path), .watch = watch};
}
ZkRequest ZkRequest::multi(std::vector<ZkOp> ops) { return {.kind = Kind::kMulti, .ops = std::move(ops)}; }

void zk_all(ZkPort& zk, std::vector<ZkRequest> requests, ZkAllDone done) {
  if (requests.empty()) {
    done({});
    return;
  }
  auto gather = std::make_shared<Gather>();
  gather->results.resize(requests.size());
  gather->missing = requests.size();
  gather->done = std::move(done);
  for (size_t i = 0; i < requests.size(); ++i) {
    ZkRequest& request = requests[i];
    auto one = [gather, i](ZkResult result) {
      gather->results[i] = std::move(result);
      if (--gather->missing > 0) return;
      auto run = std::move(gather->done);
      run(std::move(gather->results));
    };
    switch (request.kind) {
      case ZkRequest::Kind::kCreate:
        zk.create(std::move(request.path), std::move(request.data), request.mode, std::move(one));
        break;
      case ZkRequest::Kind::kRemove:
        zk.remove(std::move(request.path), request.version, std::move(one));
        break;
      case ZkRequest::Kind::kGet:
        zk.get(std::move(request.path), request.watch, std::move(one));
        break;
      case ZkRequest::Kind::kSet:
        zk.set(std::move(request.path), std::move(request.data), request.version, std::move(one));
        break;
      case ZkRequest::Kind::kExists:
        zk.exists(std::move(request.path), request.watch, std::move(one));
        break;
      case ZkRequest::Kind::kChildren:
        zk.children(std::move(request.path), request.watch, std::move(one));
        break;
      case ZkRequest::Kind::kMulti:
        zk.multi(std::move(request.ops), std::move(one));
        break;
    }
  }
}

Future<std::vector<ZkResult>> zk_send(ZkPort& zk, std::vector<ZkRequest> requests) {
  Future<std::vector<ZkResult>> future;
  zk_all(zk, std::move(requests), future.callback());
  return future;
}

Future<ZkResult> zk_send(ZkPort& zk, ZkRequest request) {
  Future<ZkResult> future;
  std::vector<ZkRequest> one;
  one.push_back(std::move(request));
  zk_all(zk, std::move(one),
         [back = future.callback()](std::vector<ZkResult> results) mutable { back(std::move(results[0])); });
  return future;
}

void zk_list_recursive(ZkPort& zk, std::string path,
                       std::move_only_function<void(ZkCode, std::vector<std::string>)> done) {
  auto walk = std::make_shared<Walk>();
  walk->zk = &zk;
  walk->done = std::move(done);
  zk.exists(path, false, [walk, path](const ZkResult& result) {
    if (result.ok()) walk->found.push_back(path);
    if (!result.ok() && result.code != ZkCode::kNoNode) {
      walk->done(result.code, {});
      return;
    }
    walk_on(walk);
  });
}

}  // namespace kz::broker
