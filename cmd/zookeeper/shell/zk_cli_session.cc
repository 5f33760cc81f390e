#include "cmd/zookeeper/shell/zk_cli_session.h"

#include <functional>

#include "cmd/cli/command.h"

namespace kz::cmd {
namespace {

using zk::KeeperCode;
using zk::OpCode;

const char* event_name(zk::EventType type) {
  switch (type) {
    case zk::EventType::kNodeCreated:
      return "NodeCreated";
    case zk::EventType::kNodeDeleted:
      return "NodeDeleted";
    case zk::EventType::kNodeDataChanged:
      return "NodeDataChanged";
    case zk::EventType::kNodeChildrenChanged:
      return "NodeChildrenChanged";
    case zk::EventType::kDataWatchRemoved:
      return "DataWatchRemoved";
    case zk::EventType::kChildWatchRemoved:
      return "ChildWatchRemoved";
    case zk::EventType::kPersistentWatchRemoved:
      return "PersistentWatchRemoved";
    case zk::EventType::kNone:
      break;
  }
  return "None";
}

}  // namespace

CliSession::CliSession(ToolRuntime& runtime, ZkConsole& console, client::ZkClientConfig config, bool print_zxids)
    : console_(console),
      config_(std::move(config)),
      print_zxids_(print_zxids),
      zookeeper_(runtime, {.on_event = std::bind_front(&CliSession::on_event, this),
                           .on_watch = std::bind_front(&CliSession::on_watch, this),
                           .on_hint = hint}) {
  connect(std::string(config_.connect));
}

bool CliSession::connect(const std::string& where) {
  close(true);  // also if the address is invalid, because the next commands are not meant for the previous server
  const auto parsed = client::parse_zk_connect(where);
  if (!parsed) return false;
  config_.connect = where;
  chroot_ = parsed->chroot;
  auth_failed_ = false;
  expired_ = false;
  zookeeper_.open(config_);
  return true;
}

bool CliSession::wait_for_connection(int32_t timeout_ms) {
  return zookeeper_.wait_for({client::ZkEvent::kConnected}, ms(timeout_ms)).has_value();
}

void CliSession::close(bool print_event) {
  const bool was_alive = alive();
  zookeeper_.close();
  if (print_event && was_alive) event_lines("Closed", "None", "null");
}

std::string CliSession::state() {
  if (!zookeeper_.is_open() || expired_) return "CLOSED";
  if (auth_failed_) return "AUTH_FAILED";
  return zookeeper_.wait<const char*>([](client::ZkClient& zk, auto done) {
    done(zk.read_only() ? "CONNECTEDREADONLY" : zk.connected() ? "CONNECTED" : "CONNECTING");
  });
}

bool CliSession::alive() { return zookeeper_.is_open() && !expired_ && !auth_failed_; }

bool CliSession::connected() {
  return alive() && zookeeper_.wait<bool>([](client::ZkClient& zk, auto done) { done(zk.connected()); });
}

CliSession::Reply CliSession::raw(OpCode op, Slice body, client::ZkClient::WatchOn watch) {
  return zookeeper_.wait<Reply>([&](client::ZkClient& zk, auto done) {
    zk.raw(
        op, std::move(body), [done](KeeperCode c, const Slice& reply) { done(Reply{c, reply.detach()}); },
        std::move(watch));
  });
}

std::string CliSession::with_chroot(const std::string& path) {
  if (chroot_.empty()) return path;
  return path == "/" ? chroot_ : chroot_ + path;
}

std::string CliSession::without_chroot(const std::string& path) const {
  if (chroot_.empty() || !path.starts_with(chroot_)) return path;
  return path.size() == chroot_.size() ? "/" : path.substr(chroot_.size());
}

void CliSession::on_event(const client::ZkClient& client, client::ZkEvent e) {
  switch (e) {
    case client::ZkEvent::kConnected:
      event_lines(client.read_only() ? "ConnectedReadOnly" : "SyncConnected", "None", "null");
      if (config_.sasl) event_lines("SaslAuthenticated", "None", "null");
      break;
    case client::ZkEvent::kDisconnected:
      event_lines("Disconnected", "None", "null");
      break;
    case client::ZkEvent::kExpired:
      expired_ = true;
      event_lines("Expired", "None", "null");
      break;
    case client::ZkEvent::kAuthFailed:
      auth_failed_ = true;
      event_lines("AuthFailed", "None", "null");
      break;
    case client::ZkEvent::kClosed:
    case client::ZkEvent::kAttemptFailed:
      break;
  }
}

void CliSession::on_watch(const client::ZkClient& client, const client::ZkWatchEvent& e) {
  event_lines(client.connected() ? "SyncConnected" : "Disconnected", event_name(e.type), e.path, e.zxid);
}

void CliSession::event_lines(const std::string& state, const std::string& type, const std::string& path, int64_t zxid) {
  if (!print_watches_) return;
  const std::string end = print_zxids_ ? " zxid: " + std::to_string(zxid) + "\n" : "\n";
  console_.event("\nWATCHER::\n\nWatchedEvent state:" + state + " type:" + type + " path:" + path + end);
}

}  // namespace kz::cmd
