#include "core/broker/quota/client_quotas.h"

#include <algorithm>
#include <cmath>

#include "core/kafka/znode/paths.h"
#include "core/text/number.h"

namespace kz::broker {

namespace {

constexpr std::string_view kClientsOfUser = "/clients/";

SampleWindow quota_window(int32_t samples, int32_t seconds) {
  return {.samples = samples, .length = std::chrono::seconds(seconds)};
}

std::optional<double> quota_in(const ConfigMap& config, const char* key) {
  const auto given = config.find(key);
  if (given == config.end()) return std::nullopt;
  const auto value = parse_double(given->second);
  // Kafka never throttles with a negative limit.
  return value && *value >= 0 ? value : std::nullopt;
}

std::string owner_name(std::string_view znode) {
  return znode == zkpath::kDefaultEntity ? std::string() : zkpath::desanitize(znode);
}

}  // namespace

ClientQuotas::ClientQuotas(const KafkaConfig& config, size_t account_bytes_max)
    : rates_{Rates(quota_window(config.quota_window_num, config.quota_window_size_seconds), account_bytes_max),
             Rates(quota_window(config.quota_window_num, config.quota_window_size_seconds), account_bytes_max),
             Rates(quota_window(config.quota_window_num, config.quota_window_size_seconds), account_bytes_max)},
      mutations_(quota_window(config.controller_quota_window_num, config.controller_quota_window_size_seconds),
                 account_bytes_max) {}

bool ClientQuotas::admits_an_address() const {
  return address_rates_.with([](const auto& rates) {
    return std::ranges::any_of(rates, [](const auto& rate) { return !rate.first.empty() && rate.second > 0; });
  });
}

std::map<std::string, int32_t> ClientQuotas::address_rates() const {
  auto rates = address_rates_.with([](const auto& all) { return all; });
  if (rates.contains("") && rates.at("") <= 0 && !admits_an_address()) rates.erase("");
  return rates;
}

void ClientQuotas::set(const std::string& type, const std::string& entity, const ConfigMap& config) {
  if (type == "ips") {
    const auto rate = quota_in(config, "connection_creation_rate");
    address_rates_.with([&](auto& rates) {
      rates.erase(owner_name(entity));
      if (rate) rates[owner_name(entity)] = static_cast<int32_t>(std::min<double>(*rate, INT32_MAX));
    });
    return;
  }

  // The entity is "<user>" or "<user>/clients/<client id>" under users, and "<client id>" under clients.
  QuotaOwner owner;
  if (type == "users") {
    const size_t slash = entity.find(kClientsOfUser);
    owner.user = owner_name(std::string_view(entity).substr(0, slash));
    if (slash != std::string::npos) {
      owner.client_id = owner_name(std::string_view(entity).substr(slash + kClientsOfUser.size()));
    }
  } else {
    owner.client_id = owner_name(entity);
  }

  manager(QuotaKind::kProduce).set(owner, quota_in(config, "producer_byte_rate"));
  manager(QuotaKind::kFetch).set(owner, quota_in(config, "consumer_byte_rate"));
  manager(QuotaKind::kRequest).set(owner, quota_in(config, "request_percentage"));
  mutations_.set(owner, quota_in(config, "controller_mutation_rate"));
}

int32_t ClientQuotas::use(QuotaKind kind, const QuotaClient& client, double amount, TimePoint now) {
  Rates& rates = manager(kind);
  if (!rates.any()) return 0;
  const int32_t wait_ms = rates.with(client, now, 0, [&](SampledRate& used, double limit) {
    used.record(rates.window(), amount, now);
    return used.wait_ms(rates.window(), limit, now);
  });
  // As in Kafka, the throttle time of the request quota is capped at one sample length.
  return kind == QuotaKind::kRequest ? std::min(wait_ms, static_cast<int32_t>(rates.window().length_ms())) : wait_ms;
}

int64_t ClientQuotas::fetch_bytes_max(const QuotaClient& client) const {
  const Rates& rates = manager(QuotaKind::kFetch);
  if (!rates.any()) return INT64_MAX;
  const auto limit = rates.limit(client);
  if (!limit) return INT64_MAX;
  const SampleWindow& window = rates.window();
  const double most = *limit * static_cast<double>(window.whole_ms() - window.length_ms()) / 1000;
  return most >= static_cast<double>(INT64_MAX) ? INT64_MAX : std::llround(std::floor(most));
}

ClientQuotas::Fetched ClientQuotas::fetch(const QuotaClient& client, double bytes, TimePoint now) {
  const int32_t wait_ms = use(QuotaKind::kFetch, client, bytes, now);
  if (wait_ms == 0) return {};

  // The client is over its quota, so the response is withheld and its bytes are taken back.
  const int32_t without_ms = use(QuotaKind::kFetch, client, -bytes, now);
  if (without_ms > 0 || bytes <= static_cast<double>(fetch_bytes_max(client))) return {wait_ms, false};

  // This response alone exceeds the quota of a whole window, so waiting would never help. It is delivered and charged
  // after all.
  use(QuotaKind::kFetch, client, bytes, now);
  return {wait_ms, true};
}

ClientQuotas::Mutation ClientQuotas::mutate(const QuotaClient& client, int32_t partitions, bool strict, TimePoint now) {
  if (!mutations_.any()) return {};
  const SampleWindow& window = mutations_.window();
  return mutations_.with(client, now, Mutation{}, [&](TokenBucket& left, double limit) -> Mutation {
    if (strict) {
      if (const int32_t wait_ms = left.wait_ms(window, limit, now); wait_ms > 0) return {wait_ms, false};
    }
    left.take(window, partitions, limit, now);
    return {strict ? 0 : left.wait_ms(window, limit, now), true};
  });
}

void ClientQuotas::record_throttle(QuotaKind kind, const QuotaClient& client, int32_t wait_ms, TimePoint now) {
  if (kind == QuotaKind::kMutation) return mutations_.record_throttle(client, wait_ms, now);
  manager(kind).record_throttle(client, wait_ms, now);
}

std::vector<ClientQuotas::Usage> ClientQuotas::usage(TimePoint now) {
  std::vector<Usage> out;
  for (const QuotaKind kind : {QuotaKind::kProduce, QuotaKind::kFetch, QuotaKind::kRequest}) {
    Rates& rates = manager(kind);
    rates.each(now, [&](const QuotaShare& share, SampledRate& used, double wait_ms) {
      out.push_back({kind, share.user, share.client_id, used.rate(rates.window(), now), wait_ms});
    });
  }
  const SampleWindow& window = mutations_.window();
  mutations_.each(now, [&](const QuotaShare& share, TokenBucket& left, double wait_ms) {
    out.push_back({QuotaKind::kMutation, share.user, share.client_id, left.rate(window, now), wait_ms,
                   left.tokens(window, share.limit, now)});
  });
  return out;
}

}  // namespace kz::broker
