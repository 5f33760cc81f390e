#include "core/broker/security/token_store.h"

#include <algorithm>
#include <boost/json.hpp>

#include "core/base/saturating_add.h"
#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/uuid.h"
#include "core/kafka/znode/paths.h"
#include "core/text/json_fields.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr const char* kTokens = "/delegation_token/tokens";
// Any user can create a token with a long renewer list. A write above jute.maxbuffer would make ZooKeeper drop the
// broker's connection.
constexpr size_t kTokenBytesMax = 64 * 1024;

std::string token_path(const std::string& id) { return std::string(kTokens) + "/" + id; }

}  // namespace

std::string encode_token(const DelegationToken& token, int32_t protocol_version) {
  const bool requester = protocol_version >= 303;
  boost::json::object out;
  out["version"] = requester ? 3 : 1;
  out["owner"] = zkpath::sanitize(token.owner);
  if (requester) out["tokenRequester"] = zkpath::sanitize(token.requester);
  boost::json::array renewers;
  for (const std::string& renewer : token.renewers) renewers.push_back(boost::json::string(zkpath::sanitize(renewer)));
  out["renewers"] = std::move(renewers);
  out["issueTimestamp"] = token.issued_ms;
  out["maxTimestamp"] = token.max_ms;
  out["expiryTimestamp"] = token.expires_ms;
  out["tokenId"] = token.id;
  return boost::json::serialize(out);
}

Result<DelegationToken> decode_token(std::string_view text) {
  KZ_TRY(const boost::json::object object, parse_json_object(text, "delegation token"));
  DelegationToken out;
  out.id = json_text(object, "tokenId").value_or("");
  out.owner = zkpath::desanitize(json_text(object, "owner").value_or(""));
  out.requester = zkpath::desanitize(json_text(object, "tokenRequester").value_or(""));
  if (out.requester.empty()) out.requester = out.owner;
  out.issued_ms = json_number(object, "issueTimestamp").value_or(-1);
  out.max_ms = json_number(object, "maxTimestamp").value_or(-1);
  out.expires_ms = json_number(object, "expiryTimestamp").value_or(-1);
  const boost::json::value* renewers = json_member(object, "renewers");
  if (renewers != nullptr && renewers->is_array()) {
    for (const boost::json::value& renewer : renewers->as_array()) {
      if (const boost::json::string* name = renewer.if_string()) {
        out.renewers.push_back(zkpath::desanitize(std::string_view(name->data(), name->size())));
      }
    }
  }
  if (out.id.empty() || out.owner.find(':') == std::string::npos) return fail(Errc::kMalformed, "delegation token");
  return out;
}

TokenStore::Config TokenStore::config_of(const KafkaConfig& config) {
  return {config.delegation_token_secret_key ? *config.delegation_token_secret_key
                                             : config.delegation_token_master_key.value_or(""),
          config.delegation_token_max_lifetime_ms, config.delegation_token_expiry_time_ms,
          config.delegation_token_expiry_check_interval_ms, config.protocol_version};
}

TokenStore::TokenStore(Config config, ZkPort& zk, Executor& executor, Rng& rng, Credentials& credentials,
                       std::function<bool()> is_controller)
    : config_(std::move(config)),
      zk_(zk),
      executor_(executor),
      rng_(rng),
      credentials_(credentials),
      is_controller_(std::move(is_controller)),
      notifications_(zk, executor, std::string(zkpath::kTokenChanges) + "/token_change_",
                     [this] { schedule_reload(); }),
      queue_(executor) {
  zk_.add_listener(this);
}

TokenStore::~TokenStore() {
  executor_.cancel(check_timer_);
  zk_.remove_listener(this);
}

std::string TokenStore::hmac_of(const std::string& id) const {
  return sasl::hmac(sasl::ScramMechanism::kSha512, config_.secret, id);
}

void TokenStore::cache_token(DelegationToken token) {
  std::string hmac = hmac_of(token.id);
  credentials_.set_token(std::move(token), std::move(hmac));
}

void TokenStore::enqueue(TaskQueue::Job job) {
  executor_.post(lifetime_.guard([this, j = std::move(job)]() mutable { queue_.add(std::move(j)); }));
}

void TokenStore::start(std::move_only_function<void(ZkCode)> done) {
  started_ = true;
  queue_.add([this, d = std::move(done)]() mutable { return load(std::move(d)); });
  remove_expired();
}

void TokenStore::on_watch(ZkWatch what, const std::string& path) {
  if (started_ && what == ZkWatch::kChildrenChanged && path == zkpath::kTokenChanges)
    queue_.add([this] { return process_notifications(); });
}

void TokenStore::schedule_reload() {
  if (started_) queue_.add([this] { return load(nullptr); });
}

Task<> TokenStore::load(std::move_only_function<void(ZkCode)> done) {
  // A reload (no `done`) goes on after a failure. The znodes usually exist, and a revocation must not wait for them.
  for (const char* path : {"/delegation_token", kTokens, zkpath::kTokenChanges}) {
    const ZkResult created = co_await zk_send(zk_, ZkRequest::create(path));
    if (created.ok() || created.code == ZkCode::kNodeExists || !done) continue;
    done(created.code);
    co_return;
  }

  Task<std::vector<std::string>> reading = notifications_.read();
  co_await reading;
  ZkResult names = co_await zk_send(zk_, ZkRequest::children(kTokens));
  if (read_failed(names) && !done) notifications_.on_read_failure(names);

  // Drop cached tokens whose znodes were deleted while no watch was set.
  std::ranges::sort(names.children);
  for (const auto& known : credentials_.tokens()) {
    if (names.ok() && !std::ranges::binary_search(names.children, known.token.id))
      credentials_.remove_token(known.token.id);
  }

  Task<> tokens = reload(names.children);
  co_await tokens;
  if (done) done(names.code);
}

Task<> TokenStore::process_notifications() {
  Task<std::vector<std::string>> reading = notifications_.read();
  std::vector<std::string> ids = co_await reading;
  Task<> tokens = reload(std::move(ids));
  co_await tokens;
}

Task<> TokenStore::reload(std::vector<std::string> ids) {
  // Deriving a new token's SCRAM credentials takes milliseconds on the thread that keeps the session alive. The round
  // trip between two batches lets that thread do its other work.
  constexpr size_t kBatchTokens = 100;
  for (size_t first = 0; first < ids.size(); first += kBatchTokens) {
    std::vector<ZkRequest> reads;
    const size_t end = std::min(first + kBatchTokens, ids.size());
    for (size_t i = first; i < end; ++i) reads.push_back(ZkRequest::get(token_path(ids[i])));
    const std::vector<ZkResult> nodes = co_await zk_send(zk_, std::move(reads));
    for (size_t i = first; i < end; ++i) {
      const ZkResult& node = nodes[i - first];
      if (node.code == ZkCode::kNoNode) credentials_.remove_token(ids[i]);
      if (read_failed(node)) notifications_.on_read_failure(node);
      if (!node.ok()) continue;
      if (auto token = decode_token(node.data)) {
        cache_token(std::move(*token));
      } else {
        log_.error("The delegation token {} cannot be read", ids[i]);
      }
    }
  }
}

Task<bool> TokenStore::store(DelegationToken token) {
  const std::string path = token_path(token.id), json = encode_token(token, config_.protocol_version);
  if (json.size() > kTokenBytesMax) co_return false;
  zk_.create(path, json, ZkMode::kPersistent, [](const ZkResult&) {});  // a failure shows up in the next write
  Future<ZkResult> writing = notifications_.write(ZkOp::set(path, json), token.id);
  const ZkResult written = co_await writing;
  if (!written.ok()) co_return false;
  cache_token(std::move(token));
  co_return true;
}

Task<bool> TokenStore::remove(std::string id) {
  Future<ZkResult> removing = notifications_.write(ZkOp::remove(token_path(id)), id);
  ZkResult removed = co_await removing;
  if (removed.code == ZkCode::kNoNode) {  // perhaps deleted manually; other brokers may still cache it
    Future<ZkResult> notifying = notifications_.write(std::nullopt, id);
    removed = co_await notifying;
  }
  if (!removed.ok()) co_return false;
  credentials_.remove_token(id);
  co_return true;
}

void TokenStore::create(std::string owner, std::string requester, std::vector<std::string> renewers,
                        int64_t lifetime_ms, CreateDone done) {
  DelegationToken token;
  token.owner = std::move(owner);
  token.requester = std::move(requester);
  token.renewers = std::move(renewers);
  token.max_ms = lifetime_ms;
  enqueue(
      [this, t = std::move(token), d = std::move(done)]() mutable { return do_create(std::move(t), std::move(d)); });
}

Task<> TokenStore::do_create(DelegationToken token, CreateDone done) {
  const int64_t now = executor_.now().wall_ms;
  const int64_t lifetime =
      token.max_ms <= 0 ? config_.lifetime_max_ms : std::min(token.max_ms, config_.lifetime_max_ms);
  token.id = kafka::Uuid::random(rng_).to_string();
  token.issued_ms = now;
  token.max_ms = saturating_add(now, lifetime);
  token.expires_ms = std::min(token.max_ms, saturating_add(now, config_.expiry_ms));

  Task<bool> storing = store(token);
  const bool stored = co_await storing;
  if (stored) log_.info("Created a delegation token: {} for owner: {}", token.id, token.owner);
  std::string hmac = hmac_of(token.id);
  Credentials::TokenWithSecret out{std::move(token), std::move(hmac)};
  done(stored ? ErrorCode::kNone : ErrorCode::kUnknownServerError, std::move(out));
}

void TokenStore::change(bool renew, std::string principal, std::string hmac, int64_t period_ms, ChangeDone done) {
  enqueue([this, renew, p = std::move(principal), h = std::move(hmac), period_ms, d = std::move(done)]() mutable {
    return do_change(renew, std::move(p), std::move(h), period_ms, std::move(d));
  });
}

Task<> TokenStore::do_change(bool renew, std::string principal, std::string hmac, int64_t period_ms, ChangeDone done) {
  const int64_t now = executor_.now().wall_ms;
  std::optional<DelegationToken> token = credentials_.token_of(hmac);
  const bool at_once = !renew && period_ms < 0;  // also removes a token that has already expired (KAFKA-13771)

  ErrorCode problem = ErrorCode::kNone;
  if (!token) {
    problem = ErrorCode::kDelegationTokenNotFound;
  } else if (token->owner != principal && std::ranges::find(token->renewers, principal) == token->renewers.end()) {
    problem = ErrorCode::kDelegationTokenOwnerMismatch;
  } else if (!at_once && std::min(token->max_ms, token->expires_ms) < now) {
    problem = ErrorCode::kDelegationTokenExpired;
  }
  if (problem != ErrorCode::kNone) {
    done(problem, -1);
    co_return;
  }

  const int64_t period = renew && period_ms < 0 ? config_.expiry_ms : period_ms;
  token->expires_ms = at_once ? now : std::min(token->max_ms, saturating_add(now, period));
  const int64_t expires = token->expires_ms;
  Task<bool> changing = at_once ? remove(token->id) : store(*token);
  const bool changed = co_await changing;
  if (changed) {
    const char* what = renew ? "Delegation token renewed" : at_once ? "Token expired" : "Updated expiry time";
    log_.info("{} for token: {} for owner: {}", what, token->id, token->owner);
  }
  done(changed ? ErrorCode::kNone : ErrorCode::kUnknownServerError, changed ? expires : -1);
}

void TokenStore::remove_expired() {
  check_timer_ = executor_.after(ms(config_.check_ms), [this] { remove_expired(); });
  if (!is_controller_()) return;
  const int64_t now = executor_.now().wall_ms;
  for (const auto& known : credentials_.tokens()) {
    if (std::min(known.token.max_ms, known.token.expires_ms) >= now) continue;
    log_.info("Delegation token expired for token: {} for owner: {}", known.token.id, known.token.owner);
    queue_.add([this, id = known.token.id]() -> Task<> {
      // Pass the id by value, because the coroutine outlives this closure.
      return [](TokenStore* self, std::string expired_id) -> Task<> {
        Task<bool> removing = self->remove(std::move(expired_id));
        co_await removing;
      }(this, id);
    });
  }
}

}  // namespace kz::broker
