#include "cmd/schemas/schema_store.h"

#include <algorithm>
#include <utility>

#include "cmd/process/user_logger.h"
#include "cmd/process/wait_policy.h"
#include "core/admin/browse/record_scan.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/base/failure.h"
#include "core/record_schema/exact_json.h"
#include "core/text/byte_size.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/url_encoding.h"

namespace kz::cmd {
namespace {

constexpr size_t kKnownBytesMax = size_t{256} << 20;
constexpr size_t kSchemaRecordBytesMax = size_t{4} << 20;
// An id may come to mean another schema, because a registry can be reset.
constexpr Duration kKnownLifetime = ms(10'000), kRebuildInterval = ms(300'000);
constexpr size_t kRegistryResponseBytesMax = size_t{8} << 20;

std::unexpected<Failure> schema_failure(std::string reason, Errc code = Errc::kNotFound) {
  return failure(std::move(reason), "", code);
}

std::unexpected<Failure> not_in_topic() { return schema_failure("not found in the topic _schemas"); }

Fallible<std::vector<schema::Json>> parse_list(std::string_view body) {
  auto json = schema::Json::parse(body);
  if (json && json->is(schema::Json::Kind::kArray)) return std::move(json->items);
  return schema_failure("invalid response of the registry: expected a JSON array", Errc::kRejected);
}

// Like Confluent's clients, retries three times. A request that has timed out is not repeated.
net::HttpClient::Retries registry_retries(const SchemaRegistry& registry, Duration timeout) {
  return {.count_max = 3,
          .backoff = {.initial = ms(250), .max = ms(1000)},
          .window = timeout,
          .asked_window = 7 * timeout,  // the first attempt counts too
          .on_retry = [&registry](const Failure& error, Duration delay) {
            if (delay >= kReportStallAfter) user_logger().warn("{}; retrying", registry.failure_text(error));
          }};
}

}  // namespace

Task<Fallible<std::string>> SchemaStore::request(std::string path) {
  // Escaping does not keep a server from resolving such a segment.
  if (path.contains("/./") || path.contains("/../")) co_return schema_failure("a registry has no such subject");
  const std::vector<SchemaRegistry>& registries = options_.registries;
  // Each of several URLs is tried once before any of them is retried.
  struct Attempt {
    size_t index = 0;
    bool retries = false;
  };
  const bool patient = !failing_;
  std::vector<Attempt> attempts;
  for (size_t i = 0; i < registries.size(); ++i) {
    attempts.push_back({(preferred_ + i) % registries.size(), patient && registries.size() == 1});
  }

  std::map<size_t, std::string> reasons;
  auto kind = Errc::kUnavailable;
  bool temporary = false;
  for (size_t i = 0; i < attempts.size(); ++i) {
    const Attempt attempt = attempts[i];
    const SchemaRegistry& registry = registries[attempt.index];
    Future<Fallible<std::string>> response;
    net::HttpClient::Request get = registry.request(path);
    get.timeout = options_.timeout;
    get.body_max = kRegistryResponseBytesMax;
    if (attempt.retries) get.retries = registry_retries(registry, options_.timeout);
    const TimePoint timed_out = reactor_.now().mono + options_.timeout;
    const net::HttpClient http(reactor_, std::move(get), response.callback());
    auto body = co_await response;
    if (body || body.error().code == Errc::kNotFound) {
      preferred_ = attempt.index;
      failing_ = false;
      if (body) co_return std::move(*body);
      co_return schema_failure(registry.failure_text(body.error()));
    }

    if (!SchemaRegistry::is_outage(body.error())) kind = Errc::kRejected;
    reasons[attempt.index] = registry.failure_text(body.error());
    temporary = temporary || http.failed_temporarily();
    if (http.failed_temporarily() && patient && !attempt.retries && reactor_.now().mono < timed_out) {
      attempts.push_back({attempt.index, true});
    }
  }
  failing_ = temporary;
  std::string text;
  for (const auto& reason : reasons) append_separated(text, "; ", reason.second);
  co_return schema_failure(std::move(text), kind);
}

// The response for an id or a GUID need not name the subject. The context of its references
// then takes another request, which registries without contexts may not know.
Task<Fallible<std::string>> SchemaStore::request_context(schema::SchemaKey key) {
  const bool is_id = key.kind == schema::SchemaKey::Kind::kId;
  const std::string path =
      key.registry_path() + (is_id ? "/subjects?deleted=true&subject=" + url_encode(key.name) : "/ids");
  const auto body = co_await request(path);
  if (!body && (body.error().code == Errc::kUnavailable || failing_)) co_return std::unexpected(body.error());
  const auto items = parse_list(body.value_or(""));
  if (!items || items->empty()) co_return std::string();
  if (is_id) co_return items->front().text;
  const std::string context(items->front().text_of("context"));
  co_return context.size() > 1 ? ":" + context + ":" : std::string();
}

Task<admin::AdminResult<std::shared_ptr<SchemaStore::Known>>> SchemaStore::apply_new_records() {
  const std::string topic(schema::kSchemasTopic);
  KZ_CO_TRY(const admin::Topics metadata, co_await admin::require_topic(client_, topic, {}));
  std::shared_ptr<Known> known = known_;
  const Offset resumed = known->next_offset;
  admin::ScanOptions options{.selection = {.topic = topic,
                                           .partitions = {0},
                                           .record_bytes_max = kSchemaRecordBytesMax,
                                           .skip_oversized = true,
                                           .run_slice = options_.run_slice},
                             .start = admin::LogPosition::offset(resumed)};
  KZ_CO_TRY(auto scan, co_await admin::RecordScan::open(client_, options));
  // The scan starts elsewhere if the log was truncated, or if records that were not read have been deleted.
  if (scan->start_offsets().at(0) != resumed || known->topic_id != metadata.at(topic).id ||
      reactor_.now().mono >= known->rebuild) {
    options.start.reset();
    KZ_CO_TRY(scan, co_await admin::RecordScan::open(client_, options));
    known = known_ = std::make_shared<Known>(Known{.rebuild = reactor_.now().mono + kRebuildInterval,
                                                   .topic_id = metadata.at(topic).id,
                                                   .next_offset = scan->start_offsets().at(0)});
  }
  const admin::RecordLimits limits;
  while (!scan->done()) {
    if (known->bytes > kKnownBytesMax)
      co_return std::unexpected(
          admin::AdminError::illegal_state("its schemas take more than " + format_byte_size(kKnownBytesMax)));
    KZ_CO_TRY(auto records, co_await scan->next(limits));
    const auto changes = std::make_shared<std::map<Offset, schema::SubjectChange>>();
    const std::function<void()> parse = [changes, records = std::move(records)] {
      for (const admin::Record& r : records)
        changes->emplace(r.offset, schema::SubjectChange::parse(r.offset, r.key.value_or(""), r.value));
    };
    if (options_.run_slice) {
      co_await options_.run_slice(parse);
    } else {
      parse();
    }
    for (auto& [offset, change] : *changes) {
      if (offset < known->next_offset) continue;  // another task has applied it
      known->bytes += change.bytes();
      known->catalog.apply(std::move(change));
    }
    known->next_offset = std::max(known->next_offset, scan->cursor().offsets.at(0));
  }
  co_return known;
}

Task<Fallible<std::shared_ptr<SchemaStore::Known>>> SchemaStore::read_topic() {
  const auto known = co_await apply_new_records();
  if (known) co_return *known;
  if (known.error().code == admin::AdminErrc::kNotFound)
    co_return schema_failure("there is no topic _schemas; " + options_.remedy, Errc::kInvalidArgument);
  co_return schema_failure("cannot read the topic _schemas: " + known.error().message + "; " + options_.remedy,
                           Errc::kUnavailable);
}

Task<Fallible<schema::RegisteredSchema>> SchemaStore::get(schema::SchemaKey key) {
  const bool is_latest = key == schema::SchemaKey::version(key.name, schema::SchemaKey::kLatest);
  const auto kept = [&] { return is_latest ? nullptr : known_->catalog.find(key); };
  if (kept() != nullptr && reactor_.now().mono < known_->expiry[key]) co_return *kept();
  Fallible<schema::RegisteredSchema> fetched;
  if (reactor_.now().mono < outage_end_) {
    fetched = std::unexpected(outage_);
  } else {
    fetched = co_await fetch(key);
    if (fetched) known_->expiry[key] = reactor_.now().mono + kKnownLifetime;
    if (!fetched && fetched.error().code == Errc::kUnavailable) {
      outage_ = fetched.error();
      outage_end_ = reactor_.now().mono + kKnownLifetime;
    }
  }
  // Records stay readable during an outage.
  if (!fetched && schema_may_exist(fetched.error()) && kept() != nullptr) co_return *kept();
  co_return std::move(fetched);
}

Task<Fallible<schema::RegisteredSchema>> SchemaStore::fetch(schema::SchemaKey key) {
  if (options_.registries.empty()) {
    KZ_CO_TRY(const auto known, co_await read_topic());
    const schema::RegisteredSchema* found = known->catalog.find(key);
    if (found == nullptr) co_return not_in_topic();
    co_return *found;
  }
  std::string path = key.registry_path();
  if (key.kind == schema::SchemaKey::Kind::kId && !key.name.empty()) path += "?subject=" + url_encode(key.name);
  KZ_CO_TRY(const std::string body, co_await request(path));
  auto parsed = schema::RegisteredSchema::from_response(key, body);
  if (!parsed) co_return schema_failure(parsed.error().text());
  if (parsed->subject.empty() && !parsed->references.empty()) {
    KZ_CO_TRY(std::string subject, co_await request_context(key));
    parsed->set_subject(std::move(subject));
  }
  if (known_->bytes > kKnownBytesMax) known_ = std::make_shared<Known>();
  if (known_->catalog.find(key) == nullptr) known_->bytes += parsed->bytes();
  known_->catalog.add(key, *parsed);
  co_return std::move(*parsed);
}

Task<Fallible<std::vector<std::string>>> SchemaStore::subjects() {
  std::vector<std::string> names;
  if (options_.registries.empty()) {
    KZ_CO_TRY(const auto known, co_await read_topic());
    for (const auto& subject : known->catalog.subjects()) names.push_back(subject.first);
    co_return std::move(names);
  }
  KZ_CO_TRY(const std::string body, co_await request("/subjects"));
  KZ_CO_TRY(const auto items, parse_list(body));
  for (const schema::Json& item : items) names.push_back(item.text);
  std::ranges::sort(names);
  co_return std::move(names);
}

Task<Fallible<std::vector<int32_t>>> SchemaStore::versions(std::string subject) {
  std::vector<int32_t> numbers;
  if (options_.registries.empty()) {
    KZ_CO_TRY(const auto known, co_await read_topic());
    const auto found = known->catalog.subjects().find(subject);
    if (found == known->catalog.subjects().end()) co_return not_in_topic();
    for (const auto& version : found->second) numbers.push_back(version.first);
    co_return std::move(numbers);
  }
  KZ_CO_TRY(const std::string body, co_await request("/subjects/" + url_encode(subject) + "/versions"));
  KZ_CO_TRY(const auto items, parse_list(body));
  for (const schema::Json& item : items) {
    if (const auto number = parse_integer_in<int32_t>(item.text, 1)) numbers.push_back(*number);
  }
  if (numbers.empty()) co_return schema_failure("the registry lists no version");
  std::ranges::sort(numbers);
  co_return std::move(numbers);
}

}  // namespace kz::cmd
