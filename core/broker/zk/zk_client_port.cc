#include "core/broker/zk/zk_client_port.h"

#include <fmt/format.h>

#include "core/broker/zk/znode_acl.h"
#include "core/client/peer_hint.h"
#include "core/zk/protocol/jute.h"
#include "core/zk/protocol/proto.h"

namespace kz::broker {
namespace {

using client::ZkClient;

ZkCode to_code(zk::KeeperCode code) { return static_cast<ZkCode>(static_cast<int32_t>(code)); }

ZkStat to_stat(const zk::Stat& s) {
  return {s.czxid, s.mzxid, s.ctime, s.mtime, s.version, s.cversion, s.ephemeral_owner, s.num_children, s.pzxid};
}

ZkResult to_result(zk::KeeperCode code, std::string path, const ZkStat& stat = {}, std::string data = {},
                   std::vector<std::string> children = {}) {
  return {to_code(code), std::move(path), std::move(data), std::move(children), stat, {}};
}

}  // namespace

ZkClientPort::ZkClientPort(Config config, Connector& connector, Executor& executor, Rng& rng, NewSession on_new_session)
    : config_(std::move(config)),
      on_new_session_(std::move(on_new_session)),
      connector_(connector),
      executor_(executor),
      rng_(rng),
      log_("kafka.zookeeper.ZooKeeperClient", "ZooKeeperClient Kafka server"),
      client_(client_config(config_, LostRequests::kResend), connector, executor, rng) {
  client_.set_listener([this](client::ZkEvent event) { on_event(event); });
  // Each read sets its watch again, because ZooKeeper drops a watch silently if it fires while an ACL forbids reading.
  client_.set_default_watcher([this](const client::ZkWatchEvent& event) { fire(event); });
  client_.set_bad_peer(std::bind_front(&ZkClientPort::on_bad_peer, this));
  client_.set_server_check([this] { continuity_.check(std::bind_front(&ZkClientPort::on_server_checked, this)); });
}

ZkClientPort::~ZkClientPort() = default;

client::ZkClientConfig ZkClientPort::client_config(const Config& config, LostRequests lost_requests) {
  client::ZkClientConfig out;
  out.connect = config.connect;
  out.session_timeout_ms = config.session_timeout_ms;
  out.connection_timeout_ms = config.connection_timeout_ms;
  out.retry_lost = lost_requests == LostRequests::kResend;
  out.sasl = config.sasl;
  out.frame_max = config.frame_max;
  return out;
}

void ZkClientPort::start(std::move_only_function<void(Fallible<void>)> done) {
  started_ = std::move(done);
  start_timer_ = executor_.after(ms(config_.connection_timeout_ms), lifetime_.guard([this] {
    fail_start(
        "Timed out waiting for connection while in state: CONNECTING; `kz doctor server.properties` tests each address "
        "in zookeeper.connect");
  }));
  log_.info("Waiting until connected.");
  client_.start();
  refresh_continuity_later();
}

void ZkClientPort::take_over(const SavedSession& old, std::function<void()> done) {
  log_.info("Closing session 0x{:x} of the process that ran here before", static_cast<uint64_t>(old.id));
  predecessor_ = std::make_unique<ZkClient>(client_config(config_, LostRequests::kFail), connector_, executor_, rng_);
  predecessor_->end_session(old.id, old.password, [this, done = std::move(done)] {
    // The client must not be destroyed inside its own callback.
    executor_.post(lifetime_.guard([this, done] {
      if (!predecessor_) return;
      predecessor_.reset();
      done();
    }));
  });
}

void ZkClientPort::count_event(int64_t ZkSessionEvents::* event) {
  events_.with([event](ZkSessionEvents& counts) { ++(counts.*event); });
}

// Handles a change of the main session's connection. `first_` is set until start() has succeeded.
void ZkClientPort::on_event(client::ZkEvent event) {
  switch (event) {
    case client::ZkEvent::kConnected:
      count_event(&ZkSessionEvents::sync_connects);
      hints_.clear();
      continuity_.refresh();
      each_listener([](Listener& l) { l.on_connection_changed(true); });
      if (!first_) {
        log_.info("Reconnected to ZooKeeper at {} with {} session 0x{:x}", client_.server(),
                  client_.session_id() == known_session_ ? "the existing" : "the new",
                  static_cast<uint64_t>(client_.session_id()));
      }

      // A reconnection within the same session needs nothing more. A new session is saved, and either completes start()
      // or makes the listeners register again.
      if (client_.session_id() == known_session_) return;
      known_session_ = client_.session_id();
      on_new_session_({known_session_, client_.password()});
      log_.info("Connected.");
      if (first_) {
        ensure_path(client::parse_zk_connect(config_.connect)->chroot, [this] { ready(); });
      } else {
        each_listener([](Listener& l) { l.on_session_ready(); });
      }
      break;
    case client::ZkEvent::kAttemptFailed:
      break;
    case client::ZkEvent::kDisconnected:
      count_event(&ZkSessionEvents::disconnects);
      disconnected_at_ = executor_.clock();
      each_listener([](Listener& l) { l.on_connection_changed(false); });
      break;
    case client::ZkEvent::kExpired:
      if (closing_) return;
      count_event(&ZkSessionEvents::expirations);
      if (!first_) log_.info("Session expired.");
      replace_session();
      break;
    case client::ZkEvent::kAuthFailed:
      count_event(&ZkSessionEvents::auth_failures);
      log_.error("Auth failed, initialized={} connectionState={}", !first_, "AUTH_FAILED");
      if (first_) return fail_start("Auth failed either before or while waiting for connection");
      // The server's configuration may be corrected later. The client backs off while its sessions keep ending.
      if (!closing_) replace_session();
      break;
    case client::ZkEvent::kClosed:
      if (closed_) std::exchange(closed_, nullptr)();
      break;
  }
}

void ZkClientPort::replace_session() {
  if (!first_) each_listener([](Listener& l) { l.on_session_expired(); });
  executor_.post(lifetime_.guard([this] {
    if (!closing_) client_.start();
  }));
}

void ZkClientPort::on_bad_peer(const std::string& peer, Error reason, const std::string& first_bytes) {
  std::string line = client::zookeeper_peer_hint(peer, reason, first_bytes);
  if (line.empty() && reason.code == Errc::kDisconnected && !client_.connected()) {
    // Servers also close connections during each election, so a running broker is silent about it at first.
    if (known_session_ == 0) {
      line = client::no_session_hint(peer);
    } else if (executor_.clock() - disconnected_at_ >= ms(config_.session_timeout_ms)) {
      line = session_not_granted(peer).text();
    }
  }
  if (!line.empty() && hints_.insert(line).second) log_.warn("{}", line);
}

void ZkClientPort::on_server_checked(const Fallible<void>& checked) {
  if (checked) return client_.accept_server();

  const std::string line = fmt::format("Not using the server at {}. {}", client_.server(), checked.error());
  if (hints_.insert(line).second) log_.error("{}", line);
  client_.reject_server();
  each_listener([&](Listener& l) { l.on_wrong_zookeeper(checked.error()); });
}

// A broker that is not the controller hears nothing of most changes in ZooKeeper.
void ZkClientPort::refresh_continuity_later() {
  constexpr Duration kInterval = ms(5000);
  executor_.after(kInterval, lifetime_.guard([this] {
    if (closing_) return;
    if (client_.connected()) continuity_.refresh();
    refresh_continuity_later();
  }));
}

// The client prepends the chroot to every path, so these are raw requests. A znode that exists is never created,
// because ZooKeeper checks the permission on its parent first.
void ZkClientPort::ensure_path(std::string path, std::move_only_function<void()> done) {
  if (path.empty()) return done();

  const Slice exists = zk::jute::encode(zk::ExistsRequest{path, false});
  client_.raw(
      zk::OpCode::kExists, exists, [this, path, done = std::move(done)](zk::KeeperCode found, const Slice&) mutable {
        if (found == zk::KeeperCode::kOk || found == zk::KeeperCode::kNoAuth) return done();

        auto on_created = [this, path, done = std::move(done)](zk::KeeperCode code, const Slice&) mutable {
          if (code == zk::KeeperCode::kOk || code == zk::KeeperCode::kNodeExists) return done();
          fail_start(fmt::format("The chroot of zookeeper.connect cannot be created: {} for {}",
                                 zk::keeper_code_name(code), path));
        };
        ensure_path(path.substr(0, path.rfind('/')), [this, path, on_created = std::move(on_created)]() mutable {
          const zk::CreateRequest create{path, std::nullopt, znode_acl("/", config_.set_acl), 0};
          client_.raw(zk::OpCode::kCreate, zk::jute::encode(create), std::move(on_created));
        });
      });
}

void ZkClientPort::ready() {
  first_ = false;
  executor_.cancel(start_timer_);
  start_timer_ = 0;
  if (started_) std::exchange(started_, nullptr)({});
}

void ZkClientPort::fail_start(std::string reason) {
  executor_.cancel(start_timer_);
  start_timer_ = 0;
  if (started_) std::exchange(started_, nullptr)(failure(std::move(reason)));
}

void ZkClientPort::close(std::move_only_function<void()> done) {
  closing_ = true;
  closed_ = std::move(done);
  // Without a session, there is no need to wait for the server.
  if (known_session_ == 0) {
    client_.close(Duration{});
  } else {
    client_.close();
  }
}

void ZkClientPort::fire(const client::ZkWatchEvent& event) {
  ZkWatch what;
  switch (event.type) {
    case zk::EventType::kNodeCreated:
      what = ZkWatch::kCreated;
      break;
    case zk::EventType::kNodeDeleted:
      what = ZkWatch::kDeleted;
      break;
    case zk::EventType::kNodeDataChanged:
      what = ZkWatch::kDataChanged;
      break;
    case zk::EventType::kNodeChildrenChanged:
      what = ZkWatch::kChildrenChanged;
      break;
    default:
      return;
  }
  const std::string path = event.path;
  continuity_.on_watch(path);
  each_listener([&](Listener& l) { l.on_watch(what, path); });
}

ZkPort::Done ZkClientPort::timed(Done done) {
  return [this, started = executor_.clock(), inner = std::move(done)](auto&& result) mutable {
    request_timer_.record(executor_.clock() - started, executor_.clock());
    continuity_.on_response(result);
    inner(std::forward<decltype(result)>(result));
  };
}

void ZkClientPort::create(std::string path, std::string data, ZkMode mode, Done done) {
  if (data.empty() && mode == ZkMode::kPersistent) {
    // Kafka stores null in znodes without data, and some of its readers parse any non-null value.
    const auto where = client::parse_zk_connect(config_.connect);
    const std::string chroot = where ? where->chroot : std::string();
    const zk::CreateRequest body{chroot + path, std::nullopt, znode_acl(path, config_.set_acl), 0};
    client_.raw(zk::OpCode::kCreate, zk::jute::encode(body),
                [path, d = timed(std::move(done))](zk::KeeperCode code, const Slice&) mutable {
                  d(to_result(code, std::move(path)));
                });
    return;
  }

  std::vector<zk::Acl> acl = znode_acl(path, config_.set_acl);
  client_.create(std::move(path), std::move(data), std::move(acl), static_cast<int32_t>(mode),
                 [d = timed(std::move(done))](zk::KeeperCode code, std::string name) mutable {
                   d(to_result(code, std::move(name)));
                 });
}

void ZkClientPort::remove(std::string path, int32_t version, Done done) {
  client_.remove(path, version, [path, d = timed(std::move(done))](zk::KeeperCode code) mutable {
    d(to_result(code, std::move(path)));
  });
}

void ZkClientPort::get(std::string path, bool watch, Done done) {
  client_.get(path, client::ZkClient::Watch::by_default(watch),
              [path, d = timed(std::move(done))](zk::KeeperCode code, std::optional<std::string> data,
                                                 const zk::Stat& stat) mutable {
                d(to_result(code, std::move(path), to_stat(stat), std::move(data).value_or("")));
              });
}

void ZkClientPort::set(std::string path, std::string data, int32_t version, Done done) {
  auto finish = [path, d = timed(std::move(done))](zk::KeeperCode code, const zk::Stat& stat) mutable {
    d(to_result(code, std::move(path), to_stat(stat)));
  };
  client_.set(std::move(path), std::move(data), version, std::move(finish));
}

void ZkClientPort::exists(std::string path, bool watch, Done done) {
  client_.exists(path, client::ZkClient::Watch::by_default(watch),
                 [path, d = timed(std::move(done))](zk::KeeperCode code, const zk::Stat& stat) mutable {
                   d(to_result(code, std::move(path), to_stat(stat)));
                 });
}

void ZkClientPort::children(std::string path, bool watch, Done done) {
  client_.children(path, client::ZkClient::Watch::by_default(watch),
                   [path, d = timed(std::move(done))](zk::KeeperCode code, std::vector<std::string> names,
                                                      const zk::Stat& stat) mutable {
                     d(to_result(code, std::move(path), to_stat(stat), {}, std::move(names)));
                   });
}

void ZkClientPort::multi(std::vector<ZkOp> ops, Done done) {
  std::vector<ZkClient::Op> out;
  out.reserve(ops.size());
  for (ZkOp& op : ops) {
    switch (op.kind) {
      case ZkOp::Kind::kCreate: {
        // Unlike create(), this stores empty data and not null, so it does not suit an empty znode that Kafka parses.
        std::vector<zk::Acl> acl = znode_acl(op.path, config_.set_acl);
        out.push_back(ZkClient::Op::create(std::move(op.path), std::move(op.data), std::move(acl),
                                           static_cast<int32_t>(op.mode)));
        break;
      }
      case ZkOp::Kind::kDelete:
        out.push_back(ZkClient::Op::remove(std::move(op.path), op.version));
        break;
      case ZkOp::Kind::kSetData:
        out.push_back(ZkClient::Op::set(std::move(op.path), std::move(op.data), op.version));
        break;
      case ZkOp::Kind::kCheck:
        out.push_back(ZkClient::Op::check(std::move(op.path), op.version));
        break;
    }
  }

  client_.multi(std::move(out),
                [d = timed(std::move(done))](zk::KeeperCode code, std::vector<ZkClient::OpResult> results) mutable {
                  ZkResult r;
                  r.code = to_code(code);
                  for (ZkClient::OpResult& one : results) {
                    r.results.push_back({to_code(one.err), std::move(one.path), to_stat(one.stat)});
                  }
                  d(std::move(r));
                });
}

}  // namespace kz::broker
