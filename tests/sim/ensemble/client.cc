#include "tests/sim/ensemble/client.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/bytes/reader.h"

namespace kz::sim {
namespace {

constexpr size_t kPipelined = 6;
constexpr int kShared = 4;  // nodes that all clients write

zk::NullableBytes bytes_of(std::string_view text) { return Slice::copy_of(text); }

}  // namespace

SimClient::SimClient(World& world, Network& network, CommittedHistory& order, const EnsembleScenario& scenario,
                     Party party)
    : world_(world), network_(network), order_(order), scenario_(scenario), party_(party), rng_(world.rng()) {}

void SimClient::fail(const std::string& what) {
  order_.fail(fmt::format("client {} (session 0x{:x}): {}", party_, session_, what));
}

void SimClient::start() { connect(); }

void SimClient::stop() {
  stopping_ = true;
  open_ = false;
  link_.reset();
}

void SimClient::connect() {
  if (stopping_) return;
  const uint64_t attempt = ++attempt_;
  world_.after(std::chrono::microseconds{rng_.between(1000, 60000)}, [this, attempt] {
    if (attempt != attempt_ || stopping_) return;
    const Party server = rng_.between(1, scenario_.voters + scenario_.observers);
    link_ = std::make_unique<ClientLink>(
        network_, party_, Endpoint{server, 2181}, [this](const Slice& frame) { on_frame(frame); },
        [this] { disconnected(); });
    open_ = false;
    last_received_ = last_sent_ = world_.now;
    // A session created by a read-only server is not valid on other servers.
    if (!seen_writable_) session_ = 0;
    zk::ConnectRequest q;
    q.last_zxid_seen = last_zxid_;
    q.timeout_ms = kTimeoutMs;
    q.session_id = session_;
    q.password = session_ == 0 ? bytes_of(std::string(16, '\0')) : zk::NullableBytes(password_);
    q.read_only = scenario_.read_only_mode && rng_.chance(0.5);
    link_->send(encode_connect_request(q).sub(4).bytes());
    schedule_ping();
  });
}

// Sends pings while idle, and disconnects from an unresponsive server.
void SimClient::schedule_ping() {
  world_.after(ms(timeout_ms_ / 6), [this, attempt = attempt_] {
    if (attempt != attempt_ || !link_) return;
    if (world_.now - last_received_ > ms(timeout_ms_ * 2 / 3)) return disconnected();
    if (open_ && world_.now - last_sent_ > ms(timeout_ms_ / 3)) {
      last_sent_ = world_.now;
      send(zk::jute::encode(zk::RequestHeader{zk::kXidPing, static_cast<int32_t>(zk::OpCode::kPing)}));
    }
    schedule_ping();
  });
}

void SimClient::disconnected() {
  link_.reset();
  open_ = false;
  waiting_.clear();  // the outcome of these requests is unknown
  watches_all_ = false;
  quiet_.clear();
  connect();
}

void SimClient::on_frame(const Slice& frame) {
  if (order_.violation()) return;
  last_received_ = world_.now;
  if (!open_) return on_connected(frame);
  Reader r(frame);
  zk::ReplyHeader header;
  if (!zk::jute::read(r, header)) return fail("response without a header");
  if (header.xid == zk::kXidPing) return;
  if (header.xid == zk::kXidNotification) {
    zk::WatcherEvent event;
    if (!zk::jute::read(r, event)) return fail("malformed watch event");
    return on_event(event.path);
  }
  on_reply(r, header);
}

void SimClient::on_connected(const Slice& frame) {
  const auto response = zk::decode_connect_response(frame);
  if (!response) return fail("malformed connect response");
  const bool fresh = response->session_id != session_;
  if (response->timeout_ms <= 0) {
    // The session expired, and its watches and ephemeral node with it.
    world_.note(party_, fmt::format("EXPIRED 0x{:x}", session_));
    order_.expired(session_);
    session_ = 0;
    seen_writable_ = false;
    own_ = false;
    watched_.clear();
    return disconnected();
  }
  open_ = true;
  read_only_ = response->read_only.value_or(false);
  seen_writable_ |= !read_only_;
  timeout_ms_ = response->timeout_ms;
  if (fresh) {
    session_ = response->session_id;
    password_ = response->password ? *response->password : Slice();
    own_ = false;
    watched_.clear();
    ++sessions_;
    world_.note(party_, fmt::format("SESSION 0x{:x}", session_));
  } else if (!watched_.empty()) {
    zk::SetWatches again;
    again.relative_zxid = last_zxid_;
    for (const auto& [path, zxid] : watched_) again.data.push_back(path);
    waiting_.push_back({zk::kXidSetWatches, Kind::kSetWatches, "", false});
    send(zk::jute::encode(zk::RequestHeader{zk::kXidSetWatches, static_cast<int32_t>(zk::OpCode::kSetWatches)}, again));
  }
  if (!read_only_ && party_ % 2 == 0) {
    constexpr int32_t kPersistentRecursive = 1;
    send_request(Kind::kWatchAll, "/", zk::OpCode::kAddWatch, zk::AddWatchRequest{"/", kPersistentRecursive});
  }
  request();
}

void SimClient::on_event(const std::string& path) {
  ++events_;
  quiet_.erase(path);
  // A one-shot watch fires once; a later read must set it again.
  if (watched_.erase(path) == 0 && !watches_all_) fail("an event without a watch for " + path);
}

void SimClient::send_request(Kind kind, std::string path, zk::OpCode op, auto... body) {
  const int32_t xid = ++xid_;
  last_sent_ = world_.now;
  waiting_.push_back({xid, kind, std::move(path), false});
  send(zk::jute::encode(zk::RequestHeader{xid, static_cast<int32_t>(op)}, body...));
}

void SimClient::request() {
  const auto pause = std::chrono::duration_cast<std::chrono::microseconds>(scenario_.think).count();
  world_.after(std::chrono::microseconds{rng_.between(1, 2 * pause)}, [this, attempt = attempt_] {
    if (attempt != attempt_ || !open_ || stopping_) return;
    // Occasionally move the session and its watches to another server.
    if (rng_.chance(0.003)) return disconnected();
    if (waiting_.size() < kPipelined) {
      const std::string shared = fmt::format("/k{}", rng_.below(kShared));
      const auto value = bytes_of(fmt::format("{}.{}", party_, ++value_));
      switch (rng_.below(10)) {
        case 0:
          if (own_) {
            send_request(Kind::kExistsOwn, own_path(), zk::OpCode::kExists, zk::PathRequest{own_path(), false});
          } else {
            send_request(Kind::kCreateEphemeral, own_path(), zk::OpCode::kCreate,
                         zk::CreateRequest{own_path(), value, zk::open_acl(), 1});
          }
          break;
        case 1:
          send_request(Kind::kSequence, "/", zk::OpCode::kCreate,
                       zk::CreateRequest{fmt::format("/s{}-", party_), value, zk::open_acl(), 2});
          break;
        case 2:
          send_request(Kind::kDelete, shared, zk::OpCode::kDelete, zk::PathVersion{shared, -1});
          break;
        case 3:
          send_request(Kind::kSync, shared, zk::OpCode::kSync, zk::PathOnly{shared});
          waiting_.back().committed = order_.last();
          break;
        case 4:
          send_request(Kind::kCreateShared, shared, zk::OpCode::kCreate,
                       zk::CreateRequest{shared, value, zk::open_acl(), 0});
          break;
        case 5:
        case 6:
          send_request(Kind::kSet, shared, zk::OpCode::kSetData, zk::SetDataRequest{shared, value, -1});
          break;
        default:
          // Do not set a second watch on a path: the server would merge the two.
          if (!read_only_ && !watched_.contains(shared) && rng_.chance(0.5) &&
              std::ranges::none_of(waiting_, [&](const Request& q) { return q.watch && q.path == shared; })) {
            send_request(Kind::kGet, shared, zk::OpCode::kGetData, zk::PathRequest{shared, true});
            waiting_.back().watch = true;
          } else {
            send_request(Kind::kGet, shared, zk::OpCode::kGetData, zk::PathRequest{shared, false});
          }
      }
    }
    request();
  });
}

void SimClient::on_reply(Reader& r, const zk::ReplyHeader& header) {
  if (waiting_.empty() || waiting_.front().xid != header.xid)
    return fail(
        fmt::format("received xid {}, expected xid {}", header.xid, waiting_.empty() ? 0 : waiting_.front().xid));
  const Request q = std::move(waiting_.front());
  waiting_.pop_front();
  if (header.zxid > 0) {
    if (header.zxid < last_zxid_)
      return fail(fmt::format("response with zxid 0x{:x} after one with zxid 0x{:x}", header.zxid, last_zxid_));
    last_zxid_ = header.zxid;
  }
  const auto code = static_cast<zk::KeeperCode>(header.err);
  const bool ok = code == zk::KeeperCode::kOk;
  const bool reads = q.kind == Kind::kExistsOwn || q.kind == Kind::kGet || q.kind == Kind::kSetWatches;
  if (read_only_ && !reads) {
    if (code != zk::KeeperCode::kNotReadOnly) fail("a read-only server accepted a write");
    return;
  }
  switch (q.kind) {
    case Kind::kCreateEphemeral:
      if (ok) own_ = true;
      [[fallthrough]];
    case Kind::kCreateShared:
    case Kind::kSet:
    case Kind::kSequence:
    case Kind::kDelete:
    case Kind::kMulti:
      // Rejected writes are logged as transactions too.
      order_.acknowledged(session_, q.xid, header.zxid);
      if (ok) ++acknowledged_;
      if (ok && (q.kind == Kind::kSet || q.kind == Kind::kCreateShared)) seen_[q.path] = header.zxid;
      if (q.kind == Kind::kCreateEphemeral && code == zk::KeeperCode::kNodeExists) own_ = false;
      return;
    case Kind::kExistsOwn:
      ++reads_;
      if (own_ && !ok) fail("the ephemeral node of a live session is missing");
      return;
    case Kind::kGet: {
      ++reads_;
      // A read-only server may expose transactions that it logged but that were never committed.
      if (!ok || read_only_) return;
      zk::GetDataResponse data;
      if (!zk::jute::read(r, data)) return fail("malformed getData response");
      const Zxid mzxid = data.stat.mzxid;
      if (mzxid > header.zxid)
        return fail(fmt::format("{} has mzxid 0x{:x} in a response with zxid 0x{:x}", q.path, mzxid, header.zxid));
      if (mzxid < seen_[q.path])
        return fail(fmt::format("{} has mzxid 0x{:x} after 0x{:x}", q.path, mzxid, seen_[q.path]));
      seen_[q.path] = mzxid;
      if (const auto it = watched_.find(q.path); it != watched_.end() && it->second < mzxid)
        return fail(
            fmt::format("{} has mzxid 0x{:x}, but the watch set at 0x{:x} has not fired", q.path, mzxid, it->second));
      if (q.watch) watched_[q.path] = mzxid;
      if (!watches_all_) return;
      if (const auto it = quiet_.find(q.path); it != quiet_.end() && it->second != mzxid)
        return fail(fmt::format("{} has mzxid 0x{:x} after 0x{:x} without a watch event", q.path, mzxid, it->second));
      quiet_[q.path] = mzxid;
      return;
    }
    case Kind::kWatchAll:
      watches_all_ = ok;
      return;
    case Kind::kSync:
      if (ok && header.zxid < q.committed)
        fail(fmt::format("sync returned zxid 0x{:x}, but 0x{:x} was committed before it", header.zxid, q.committed));
      return;
    default:
      return;
  }
}

}  // namespace kz::sim
