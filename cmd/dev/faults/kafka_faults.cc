#include "cmd/dev/faults/kafka_faults.h"

#include <unistd.h>

#include "core/broker/group/coordinator.h"
#include "core/broker/txn/coordinator.h"
#include "core/kafka/api.h"
#include "core/kafka/rejection/rejection.h"

namespace kz::dev {
namespace {

// Passes every call on. The subclasses intercept some.
class ForwardingReply : public Reply {
 public:
  explicit ForwardingReply(std::shared_ptr<Reply> reply) : reply_(std::move(reply)) {}

  void allow_pipelining() override { reply_->allow_pipelining(); }
  void park(size_t bytes) override { reply_->park(bytes); }
  void throttle(Duration time) override { reply_->throttle(time); }
  void send(Chain body) override { reply_->send(std::move(body)); }
  void send_last(Chain body) override { reply_->send_last(std::move(body)); }
  void send_no_response() override { reply_->send_no_response(); }
  void close() override { reply_->close(); }

 protected:
  const std::shared_ptr<Reply> reply_;
};

// Adds the outcome to the request log before the client can see it.
class LoggedReply final : public ForwardingReply {
 public:
  LoggedReply(std::shared_ptr<Reply> reply, RequestLog& log, kafka::RequestHeader header, int64_t id)
      : ForwardingReply(std::move(reply)), log_(log), header_(std::move(header)), id_(id) {}
  // The broker abandons a waiting request when its connection closes.
  ~LoggedReply() override { record(nullptr); }

  void send(Chain body) override {
    record(&body);
    reply_->send(std::move(body));
  }
  void send_last(Chain body) override {
    record(&body);
    reply_->send_last(std::move(body));
  }
  void send_no_response() override {
    record(nullptr);
    reply_->send_no_response();
  }
  void close() override {
    record(nullptr);
    reply_->close();
  }

 private:
  void record(const Chain* response) {
    using enum LoggedRequest::Response;
    if (std::exchange(recorded_, true)) return;
    if (response == nullptr) return log_.set_response(header_.api_key, id_, kNone, kafka::ErrorCode::kNone);
    log_.set_response(header_.api_key, id_, kSent, first_error_in(*response, header_));
  }

  RequestLog& log_;
  const kafka::RequestHeader header_;
  const int64_t id_;
  bool recorded_ = false;
};

// Drops the broker's response, delays it, or adds errors to it.
class FaultyReply final : public ForwardingReply {
 public:
  FaultyReply(const IncomingRequest& request, FaultRule rule, RuleSet::Hit hit,
              std::optional<kafka::Rejection> rejection)
      : ForwardingReply(request.reply),
        reactor_(*request.reactor),
        rule_(std::move(rule)),
        hit_(std::move(hit)),
        rejection_(std::move(rejection)) {
    if (rule_.delay_ms) hit_.reset();  // a test waits for this hit in order to act during the delay
  }

  void allow_pipelining() override {}  // the connection's later requests wait for this one
  void send(Chain body) override {
    if (rule_.delay_ms) return delay([reply = reply_, body] { reply->send(body); });
    if (rule_.drop_response) return close();
    const auto bytes = read_into_memory(body);
    if (!bytes) return close();
    auto response = rejection_->respond(*bytes);
    hit_.reset();
    response ? reply_->send(std::move(*response)) : close();
  }
  void send_last(Chain body) override {
    rule_.delay_ms ? delay([reply = reply_, body] { reply->send_last(body); }) : close();
  }
  // With acks=0, closing the connection is the only way to signal an error.
  void send_no_response() override {
    rule_.delay_ms ? delay([reply = reply_] { reply->send_no_response(); }) : close();
  }
  void close() override {
    hit_.reset();
    reply_->close();
  }

 private:
  void delay(const std::function<void()>& work) {
    reactor_.post([&reactor = reactor_, time = ms(*rule_.delay_ms), work] { reactor.after(time, work); });
  }

  Executor& reactor_;
  const FaultRule rule_;
  RuleSet::Hit hit_;
  const std::optional<kafka::Rejection> rejection_;
};

// Discards the response if `takes_over` returns true.
class RevocableReply final : public ForwardingReply {
 public:
  RevocableReply(std::shared_ptr<Reply> reply, std::function<bool()> takes_over)
      : ForwardingReply(std::move(reply)), takes_over_(std::move(takes_over)) {}

  void send(Chain body) override {
    if (!takes_over_()) reply_->send(std::move(body));
  }

 private:
  const std::function<bool()> takes_over_;
};

// Some errors tell the client about the state of a coordinator, and the client relies on that. For example, after
// UNKNOWN_MEMBER_ID it joins under a new id, and a coordinator that still had the old one would wait for it.
// This puts the coordinator into the state that the error describes.
void make_error_true(kafka::ErrorCode error, const RequestSummary& request, const broker::Services& services,
                     ClientTraffic& traffic, const broker::Caller& caller) {
  using enum kafka::ErrorCode;
  const std::string reason = fmt::format("kz dev injected {}", kafka::error_name(error));

  if (error == kUnknownMemberId || error == kFencedMemberEpoch || error == kFencedInstanceId) {
    std::vector<kafka::ErrorCode> ignored;
    services.groups->leave(request.group, {{request.member_id, std::nullopt, reason}}, caller, ignored);
  }

  if (error == kRebalanceInProgress || error == kIllegalGeneration) {
    broker::GroupMetadataManager& groups = services.groups->metadata();
    const auto slot = groups.find(request.group, broker::EmptyGroupId::kRejected).value_or(nullptr);
    if (!slot) return;
    groups.step(slot, caller, [&](broker::Group& group, broker::GroupEffects& out) {
      if (!group.members().empty()) group.maybe_prepare_rebalance(caller.now, out, reason);
    });
  }

  // A fenced producer cannot abort its transaction, which would block consumers. The receiver of a Produce request is
  // not always the transaction's coordinator.
  if ((error == kProducerFenced || error == kInvalidProducerEpoch) && !request.transactional_id.empty()) {
    fence_producer(request.transactional_id, services, *caller.executor);
    traffic.fencers.with([&](const auto& fencers) {
      for (const auto& [id, fence] : fencers) {
        if (id != services.broker.id()) fence(request.transactional_id);
      }
    });
  }
}

kafka::ItemFilter filter_of(const FaultRule& rule, const broker::MetadataImagePtr& image) {
  return [rule, image](const kafka::RequestItem& item) {
    const broker::TopicInfo* const by_id = item.topic.empty() ? image->topic(item.topic_id) : nullptr;
    return (!rule.topic || *rule.topic == (by_id != nullptr ? std::string_view(by_id->name) : item.topic)) &&
           (!rule.partition || rule.partition == item.partition) && (!rule.group || *rule.group == item.group);
  };
}

bool matches_sender(const FaultRule& rule, const kafka::RequestHeader& header, BrokerId receiver) {
  if (rule.broker && rule.broker != receiver) return false;
  return rule.client_id ? rule.client_id == header.client_id.value_or("") : header.client_id != kOwnClientId;
}

class FaultySession final : public ClientSession, public std::enable_shared_from_this<FaultySession> {
 public:
  FaultySession(std::shared_ptr<ClientSession> session, HostPort remote, ClientTraffic& traffic, const Host& host,
                const broker::Services& services)
      : session_(std::move(session)), remote_(std::move(remote)), traffic_(traffic), host_(host), services_(services) {}

  void on_request(IncomingRequest request) override {
    Reader body(request.frame);
    const auto header = kafka::decode_request_header(body);
    if (!header || !is_from_client(*header)) return session_->on_request(std::move(request));

    // The console must show the cluster, and not the outdated view of an isolated broker.
    const bool own = header->client_id == kOwnClientId;
    if (own && host_.reach() != Host::Reach::kEveryone) return request.reply->close();

    const broker::Broker& broker = services_.broker;
    RequestSummary summary = summarize_request(*header, body, *broker.image());
    traffic_.positions.on_request(this, summary, body, broker, request.now.mono);
    if (header->api_key == kafka::FetchRequest::kApiKey) {
      for (const std::string& topic : traffic_.positions.fetched_topics(this)) summary.topics.push_back(topic);
      std::ranges::sort(summary.topics);
      summary.topics.erase(std::ranges::unique(summary.topics).begin(), summary.topics.end());
    }

    int64_t log_id = 0;
    if (!own) {
      log_id = traffic_.requests.add({.time_ms = request.now.wall_ms, .broker = broker.id(), .summary = summary});
      request.reply = std::make_shared<LoggedReply>(request.reply, traffic_.requests, *header, log_id);
    }
    apply_rules(std::move(request), summary, log_id, 0);
  }
  bool may_overlap(Bytes frame) const override { return session_->may_overlap(frame); }
  size_t frame_max(size_t configured) const override { return session_->frame_max(configured); }
  TrafficClass traffic_class() const override { return session_->traffic_class(); }
  size_t retained_bytes() const override { return session_->retained_bytes(); }
  std::string describe() const override { return session_->describe(); }
  void on_hung_up() override { session_->on_hung_up(); }
  void on_closed() override {
    closed_ = true;
    traffic_.positions.on_closed(this);
    session_->on_closed();
  }

 private:
  bool is_from_client(const kafka::RequestHeader& header) const {
    using enum kafka::ApiKey;
    // The host does not recognize a broker that connects through address translation.
    if (host_.is_server(remote_) || traffic_class() == TrafficClass::kInterBroker) return false;
    const kafka::ApiKey api{header.api_key};
    const bool is_login = api == kApiVersions || api == kSaslHandshake || api == kSaslAuthenticate;
    return is_login || traffic_class() != TrafficClass::kUnauthenticated;
  }

  // Applies the oldest rule that matches, and passes what remains of the request to the broker. The request has
  // already met the rules up to the id `seen`.
  void apply_rules(IncomingRequest request, const RequestSummary& summary, int64_t log_id, int64_t seen) {
    const kafka::RequestHeader& header = summary.header;
    const bool is_fetch = header.api_key == kafka::FetchRequest::kApiKey;
    const int64_t newest_rule = traffic_.rules.last_id();

    for (const FaultRule& rule : traffic_.rules.active(false, header.api_key)) {
      if (rule.id <= seen || !matches_sender(rule, header, services_.broker.id())) continue;
      if (is_fetch) {
        if (auto response = kafka::end_fetch_session(request.frame)) return request.reply->send(std::move(*response));
      }
      const auto error = static_cast<kafka::ErrorCode>(rule.error_code);
      std::optional<kafka::Rejection> rejection;
      if (rule.error || rule.topic || rule.partition || rule.group) {
        rejection = kafka::reject_items(request.frame, error, filter_of(rule, services_.broker.image()));
        if (!rejection) continue;
      }
      RuleSet::Hit hit = traffic_.rules.claim(rule.id);
      if (!hit) continue;

      traffic_.requests.set_fault(header.api_key, log_id, rule.id);
      traffic_.positions.on_fault(summary);
      if (rule.drop_response) traffic_.positions.on_dropped(this);
      make_error_true(error, summary, services_, traffic_, {request.now, request.reactor});
      if (is_fetch && error == kafka::ErrorCode::kOffsetOutOfRange) {
        const kafka::ItemFilter selects = filter_of(rule, services_.broker.image());
        traffic_.positions.forget(
            this, [&](const TopicPartition& p) { return selects({.topic = p.topic, .partition = p.partition}); });
      }
      request.reply = std::make_shared<FaultyReply>(request, rule, std::move(hit), rejection);
      if (rule.error && !rejection->remainder) return request.reply->send({});
      if (rule.error) request.frame = *rejection->remainder;
      // Such a fetch either does not wait or delivers nothing, so later rules need not reach it.
      if (!rule.delay_ms) return session_->on_request(std::move(request));
      break;
    }

    if (is_fetch) {
      const auto takes_over = [weak = weak_from_this(), request, summary, log_id, newest_rule] {
        const auto self = weak.lock();
        return self && self->repeat_for_newer_rule(request, summary, log_id, newest_rule);
      };
      request.reply = std::make_shared<RevocableReply>(request.reply, takes_over);
    }
    session_->on_request(std::move(request));
  }

  // A consumer that has caught up always has a fetch waiting in the broker. If a rule was added during that wait, the
  // response may have records that were written after the rule. A fetch changes nothing, so it can simply start again.
  bool repeat_for_newer_rule(IncomingRequest request, const RequestSummary& summary, int64_t log_id, int64_t seen) {
    const auto is_newer = [&](const FaultRule& rule) {
      return rule.id > seen && matches_sender(rule, summary.header, services_.broker.id());
    };
    if (std::ranges::none_of(traffic_.rules.active(false, summary.header.api_key), is_newer)) return false;
    request.reactor->post([self = shared_from_this(), request, summary, log_id, seen]() mutable {
      request.now = request.reactor->now();
      if (!self->closed_) self->apply_rules(std::move(request), summary, log_id, seen);
    });
    return true;
  }

  const std::shared_ptr<ClientSession> session_;
  const HostPort remote_;
  ClientTraffic& traffic_;
  const Host& host_;
  const broker::Services& services_;
  bool closed_ = false;
};

}  // namespace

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

void fence_producer(const std::string& transactional_id, const broker::Services& services, Executor& reactor) {
  // The coordinator also waits this long for the replication of the new epoch.
  const int32_t timeout_ms = services.broker.config().transaction_max_timeout_ms;
  services.transactions->init(transactional_id, {.timeout_ms = timeout_ms}, {reactor.now(), &reactor},
                              [](kafka::ErrorCode, broker::TxnProducer) {});
}

std::shared_ptr<ClientSession> with_faults(std::shared_ptr<ClientSession> session, HostPort remote,
                                           ClientTraffic& traffic, const Host& host, const broker::Services& services) {
  return std::make_shared<FaultySession>(std::move(session), std::move(remote), traffic, host, services);
}

}  // namespace kz::dev
