#include "cmd/dev/faults/kafka_faults.h"

#include <unistd.h>

#include "core/kafka/api.h"
#include "core/kafka/rejection/rejection.h"

namespace kz::dev {
namespace {

// Fetched records are ranges of segment files.
Result<Slice> read_into_memory(const Chain& chain) {
  Slice out = Slice::allocate(chain.size());
  std::byte* next = out.mutable_bytes().data();
  for (const Chain::Piece& piece : chain.pieces()) {
    if (const auto* file = std::get_if<FileSlice>(&piece)) {
      if (::pread(file->fd, next, static_cast<size_t>(file->size), file->position) != file->size)
        return fail(Errc::kIo, "pread");
      next += file->size;
    } else {
      next = std::ranges::copy(std::get<Slice>(piece).bytes(), next).out;
    }
  }
  return out;
}

// Drops the broker's response, delays it, or adds errors to it. The connection's later requests wait for it.
class FaultyReply final : public Reply {
 public:
  FaultyReply(const IncomingRequest& request, FaultRule rule, std::optional<kafka::Rejection> rejection)
      : reply_(request.reply), reactor_(*request.reactor), rule_(std::move(rule)), rejection_(std::move(rejection)) {}

  void park(size_t bytes) override { reply_->park(bytes); }
  void throttle(Duration time) override { reply_->throttle(time); }
  void send(Chain body) override {
    if (rule_.delay_ms) return delay([reply = reply_, body] { reply->send(body); });
    if (rule_.drop_response) return close();
    const auto bytes = read_into_memory(body);
    if (!bytes) return close();
    auto response = rejection_->respond(*bytes);
    response ? reply_->send(std::move(*response)) : close();
  }
  void send_last(Chain body) override {
    rule_.delay_ms ? delay([reply = reply_, body] { reply->send_last(body); }) : close();
  }
  // With acks=0, closing the connection is the only way to signal an error.
  void send_no_response() override {
    rule_.delay_ms ? delay([reply = reply_] { reply->send_no_response(); }) : close();
  }
  void close() override { reply_->close(); }

 private:
  void delay(const std::function<void()>& work) {
    reactor_.post([&reactor = reactor_, time = ms(*rule_.delay_ms), work] { reactor.after(time, work); });
  }

  const std::shared_ptr<Reply> reply_;
  Executor& reactor_;
  const FaultRule rule_;
  const std::optional<kafka::Rejection> rejection_;
};

kafka::ItemFilter filter_of(const FaultRule& rule, const broker::MetadataImagePtr& image) {
  return [rule, image](const kafka::RequestItem& item) {
    const broker::TopicInfo* const by_id = item.topic.empty() ? image->topic(item.topic_id) : nullptr;
    return (!rule.topic || *rule.topic == (by_id != nullptr ? std::string_view(by_id->name) : item.topic)) &&
           (!rule.partition || rule.partition == item.partition) && (!rule.group || *rule.group == item.group);
  };
}

// The broker rejects a malformed header.
kafka::RequestHeader header_of(const Slice& frame) {
  Reader reader(frame);
  return kafka::decode_request_header(reader).value_or(kafka::RequestHeader());
}

class FaultySession final : public ClientSession {
 public:
  FaultySession(std::shared_ptr<ClientSession> session, HostPort remote, RuleSet& rules, const Host& host,
                const broker::Broker& broker)
      : session_(std::move(session)), remote_(std::move(remote)), rules_(rules), host_(host), broker_(broker) {}

  void on_request(IncomingRequest request) override {
    // The console must show the cluster, and not the outdated view of an isolated broker.
    if (host_.reach() != Host::Reach::kEveryone && header_of(request.frame).client_id == kOwnClientId)
      return request.reply->close();
    const int16_t key = Reader(request.frame).i16();
    for (const FaultRule& rule : rules_.active(false, key)) {
      if (!matches_sender(rule, header_of(request.frame))) continue;
      std::optional<kafka::Rejection> rejection;
      if (rule.error || rule.topic || rule.partition || rule.group) {
        if (kafka::ApiKey{key} == kafka::ApiKey::kFetch) {
          if (auto response = kafka::end_fetch_session(request.frame)) return request.reply->send(std::move(*response));
        }
        rejection = kafka::reject_items(request.frame, static_cast<kafka::ErrorCode>(rule.error_code),
                                        filter_of(rule, broker_.image()));
        if (!rejection) continue;
      }
      if (!rules_.hit(rule.id)) continue;
      request.reply = std::make_shared<FaultyReply>(request, rule, rejection);
      if (rule.error && !rejection->remainder) return request.reply->send({});
      if (rule.error) request.frame = *rejection->remainder;
      break;
    }
    session_->on_request(std::move(request));
  }
  bool may_overlap(Bytes frame) const override { return session_->may_overlap(frame); }
  size_t frame_max(size_t configured) const override { return session_->frame_max(configured); }
  TrafficClass traffic_class() const override { return session_->traffic_class(); }
  size_t retained_bytes() const override { return session_->retained_bytes(); }
  std::string describe() const override { return session_->describe(); }
  void on_hung_up() override { session_->on_hung_up(); }
  void on_closed() override { session_->on_closed(); }

 private:
  bool matches_sender(const FaultRule& rule, const kafka::RequestHeader& header) const {
    using enum kafka::ApiKey;
    if (rule.broker && rule.broker != broker_.id()) return false;
    // The host does not recognize a broker that connects through address translation.
    if (host_.is_server(remote_) || traffic_class() == TrafficClass::kInterBroker) return false;
    const kafka::ApiKey api{header.api_key};
    const bool is_login = api == kApiVersions || api == kSaslHandshake || api == kSaslAuthenticate;
    if (traffic_class() == TrafficClass::kUnauthenticated && !is_login) return false;
    return rule.client_id ? rule.client_id == header.client_id.value_or("") : header.client_id != kOwnClientId;
  }

  const std::shared_ptr<ClientSession> session_;
  const HostPort remote_;
  RuleSet& rules_;
  const Host& host_;
  const broker::Broker& broker_;
};

}  // namespace

std::shared_ptr<ClientSession> with_faults(std::shared_ptr<ClientSession> session, HostPort remote, RuleSet& rules,
                                           const Host& host, const broker::Broker& broker) {
  return std::make_shared<FaultySession>(std::move(session), std::move(remote), rules, host, broker);
}

}  // namespace kz::dev
