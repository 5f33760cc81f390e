#include "net/local_connector.h"

#include "net/connection.h"
#include "net/socket.h"

namespace kz::net {

class LocalConnector::LocalConnection final : public Connection {
 public:
  LocalConnection(LocalConnector& owner, int fd, ConnId conn, ConnectionOptions options, ConnectionHandler& handler)
      : Connection(owner.reactor_, fd, conn, options),
        owner_(owner),
        owner_alive_(owner.lifetime_.token()),
        handler_(handler) {}

 private:
  void on_frame(Slice frame) override { handler_.on_frame(id(), std::move(frame)); }
  void on_buffers_changed() override {
    if (!closed() && bytes_to_send() == 0) handler_.on_drained(id());
  }
  void on_closed(Error why, std::string first_bytes) override {
    const auto self = shared_from_this();
    if (owner_alive_.expired() || owner_.open_.erase(id()) == 0) return;
    if (why.code == Errc::kIo) why.code = Errc::kDisconnected;
    handler_.on_closed(id(), why, std::move(first_bytes));
  }

  LocalConnector& owner_;
  Lifetime::Token owner_alive_;
  ConnectionHandler& handler_;
};

LocalConnector::~LocalConnector() {
  for (const auto& [conn, connection] : open_) {
    if (connection) connection->close();
  }
}

ConnId LocalConnector::open(const std::string&, uint16_t, ConnectionHandler& handler, size_t frame_max) {
  const ConnId conn = next_conn_id();
  open_.emplace(conn, nullptr);
  // The caller must have the id before its handler is called.
  reactor_.post(lifetime_.guard([this, conn, &handler, frame_max] {
    if (open_.contains(conn)) establish(conn, handler, frame_max);
  }));
  return conn;
}

void LocalConnector::establish(ConnId conn, ConnectionHandler& handler, size_t frame_max) {
  const Result<int> fd = dial_();
  if (!fd) {
    open_.erase(conn);
    return handler.on_closed(conn, {Errc::kUnreachable, fd.error().what, fd.error().detail}, {});
  }
  ConnectionOptions options;
  options.frame_max = frame_max;
  const auto connection = std::make_shared<LocalConnection>(*this, *fd, conn, options, handler);
  open_[conn] = connection;
  connection->start();
  handler.on_connected(conn);
}

void LocalConnector::send(ConnId conn, Chain body) {
  if (const auto it = open_.find(conn); it != open_.end() && it->second) it->second->send_frame(std::move(body));
}

void LocalConnector::close(ConnId conn) {
  if (const auto entry = open_.extract(conn); entry && entry.mapped()) entry.mapped()->close();
}

}  // namespace kz::net
