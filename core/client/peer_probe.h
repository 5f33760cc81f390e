// PeerProbe identifies the service on a port that did not respond like a Kafka broker. It tries the ZooKeeper protocol
// and then HTTP. The result is used only for hints in error messages. Not thread-safe; use it on one executor.
#pragma once
#include <functional>
#include <string>

#include "core/base/executor.h"
#include "core/client/peer_hint.h"
#include "core/ports/net.h"

namespace kz::client {

class PeerProbe final : private ConnectionHandler {
 public:
  PeerProbe(Connector& connector, Executor& executor) : connector_(connector), executor_(executor) {}
  ~PeerProbe() override;
  // Calls `done` once, within four seconds. The call is ignored if a probe is already running.
  void identify(const std::string& host, uint16_t port, std::function<void(PeerKind)> done);

 private:
  enum class Stage : uint8_t { kZooKeeper, kClosingSession, kHttp };
  void on_connected(ConnId conn) override;
  void on_frame(ConnId conn, Slice frame) override;
  void on_closed(ConnId conn, Error why, std::string first_bytes) override;
  void open(Stage stage);
  void next();
  void finish(PeerKind kind);

  Connector& connector_;
  Executor& executor_;
  std::string host_;
  uint16_t port_ = 0;
  Stage stage_ = Stage::kZooKeeper;
  ConnId conn_ = 0;
  bool reached_ = false;  // the connection was established
  TimerId timer_ = 0;
  std::function<void(PeerKind)> done_;
};

}  // namespace kz::client
