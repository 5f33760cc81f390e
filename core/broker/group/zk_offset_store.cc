#include "core/broker/group/zk_offset_store.h"

#include <algorithm>
#include <set>

#include "core/broker/zk/zk_batch.h"
#include "core/kafka/znode/paths.h"
#include "core/text/number.h"
#include "core/zk/protocol/path.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

// The controller and the broker's registration use the same ZooKeeper session, so only a few offsets are sent at a
// time.
constexpr size_t kOffsetsInFlightMax = 64;
// Limits the queue, which would otherwise grow while ZooKeeper is down: a client that reconnects leaves its previous
// request there.
constexpr size_t kQueuedOffsetBytesMax = size_t{16} << 20;
// Each slash in a group id costs one more znode.
constexpr ptrdiff_t kGroupSlashesMax = 16;

bool valid_in_znode_path(const std::string& group) {
  return std::ranges::count(group, '/') <= kGroupSlashesMax && zk::path_valid(zkpath::consumer_offsets(group));
}

}  // namespace

struct ZkOffsetStore::Request {
  bool commit = false;
  std::string group;
  std::vector<Entry> entries;
  Done done;

  size_t bytes() const {
    constexpr size_t kOverhead = 1024;  // the request's context and response
    size_t sum = kOverhead + group.size();
    for (const Entry& entry : entries) sum += sizeof entry + entry.tp.topic.size();
    return sum;
  }
  void reject(ErrorCode error) {
    for (Entry& entry : entries) entry.error = error;
    done(std::move(entries));
  }
};

void ZkOffsetStore::commit(std::string group, std::vector<Entry> entries, Done done) {
  submit({true, std::move(group), std::move(entries), std::move(done)});
}

void ZkOffsetStore::fetch(std::string group, std::vector<Entry> entries, Done done) {
  submit({false, std::move(group), std::move(entries), std::move(done)});
}

void ZkOffsetStore::submit(Request request) {
  if (request.entries.empty() || !valid_in_znode_path(request.group)) {
    return request.reject(ErrorCode::kUnknownServerError);
  }
  if (queued_bytes_ > kQueuedOffsetBytesMax) return request.reject(ErrorCode::kRequestTimedOut);
  queued_bytes_ += request.bytes();
  executor_.post(lifetime_.guard([this, posted = std::move(request)]() mutable {
    queue_.add([this, queued = std::move(posted)]() mutable { return process(std::move(queued)); });
  }));
}

Task<> ZkOffsetStore::process(Request request) {
  for (std::span<Entry> remaining = request.entries; !remaining.empty();) {
    const std::span<Entry> part = remaining.first(std::min(remaining.size(), kOffsetsInFlightMax));
    remaining = remaining.subspan(part.size());
    Task<> step = request.commit ? write(request.group, part) : read(request.group, part);
    co_await step;
  }
  queued_bytes_ -= request.bytes();
  request.done(std::move(request.entries));
}

Task<> ZkOffsetStore::write(const std::string& group, std::span<Entry> entries) {
  std::vector<ZkRequest> updates;
  for (const Entry& entry : entries) {
    updates.push_back(ZkRequest::set(zkpath::consumer_offset(group, entry.tp), std::to_string(entry.offset)));
  }
  std::vector<ZkResult> results = co_await zk_send(zk_, updates);

  // Create the znodes for first commits. The session preserves request order, so parents are created before children.
  std::vector<ZkRequest> creations;
  std::set<std::string> parents;
  std::vector<size_t> missing;
  for (size_t i = 0; i < entries.size(); ++i) {
    if (results[i].code != ZkCode::kNoNode) continue;
    missing.push_back(i);
    const std::string& path = updates[i].path;
    for (size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
      if (parents.insert(path.substr(0, slash)).second) creations.push_back(ZkRequest::create(path.substr(0, slash)));
    }
  }
  for (const size_t i : missing) creations.push_back(ZkRequest::create(updates[i].path, updates[i].data));
  const std::vector<ZkResult> created = co_await zk_send(zk_, std::move(creations));
  for (size_t k = 0; k < missing.size(); ++k) {
    const size_t i = missing[k];
    results[i] = created[parents.size() + k];
    // Another writer created the znode in between, or the session repeated this create after a connection loss.
    if (results[i].code == ZkCode::kNodeExists) results[i] = co_await zk_send(zk_, updates[i]);
  }

  for (size_t i = 0; i < entries.size(); ++i) {
    if (results[i].ok()) continue;
    entries[i].error = ErrorCode::kUnknownServerError;
    log_.warn("Cannot commit an offset to {:.500}: ZooKeeper returned {}", updates[i].path,
              zk_code_name(results[i].code));
  }
}

Task<> ZkOffsetStore::read(const std::string& group, std::span<Entry> entries) {
  std::vector<ZkRequest> reads;
  for (const Entry& entry : entries) reads.push_back(ZkRequest::get(zkpath::consumer_offset(group, entry.tp)));
  const std::vector<ZkResult> nodes = co_await zk_send(zk_, std::move(reads));
  for (size_t i = 0; i < entries.size(); ++i) {
    const ZkResult& node = nodes[i];
    const auto offset = parse_integer<Offset>(node.data);
    if (node.code == ZkCode::kNoNode) {
      entries[i].error = ErrorCode::kUnknownTopicOrPartition;
    } else if (node.ok() && offset) {
      entries[i].offset = *offset;
    } else {
      entries[i].error = ErrorCode::kUnknownServerError;
      log_.warn("Cannot read the offset in {:.500}: {}", node.path,
                node.ok() ? "it is not a number" : zk_code_name(node.code));
    }
  }
}

}  // namespace kz::broker
