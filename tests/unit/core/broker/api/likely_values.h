// Field values for random requests that get past a handler's initial validation: existing names and boundary values.
#pragma once
#include <limits>

#include "core/config/config_table.h"
#include "core/kafka/record/builder.h"
#include "tests/unit/core/kafka/random_message.h"

namespace kz::broker::test {

// Assumes broker 7, topic t, group g and transactional id tx.
class LikelyValues {
 public:
  explicit LikelyValues(Rng& rng) : rng_(rng) {}

  kafka::Uuid topic_id;
  std::string member_id;
  int64_t producer_id = 0, broker_epoch = 0;

  bool operator()(kafka::test::FieldPlace place, kafka::schema::Kind kind, std::byte* at) {
    using Of = kafka::schema::Kind;
    if (rng_.chance(0.04)) return false;
    switch (kind) {
      case Of::kInt8:
        return put(at, number<int8_t>(place.name));
      case Of::kInt16:
        return put(at, number<int16_t>(place.name));
      case Of::kInt32:
        return put(at, number<int32_t>(place.name));
      case Of::kInt64:
        return put(at, number<int64_t>(place.name));
      case Of::kDouble:
        return put(at, one_of<double>({0, 1, 1000, 1e-300, 1e18, 1e300, std::numeric_limits<double>::infinity(),
                                       std::numeric_limits<double>::quiet_NaN()}));
      case Of::kUuid:
        return put(at, one_of({topic_id, topic_id, kafka::Uuid{}}));
      case Of::kString:
        return put(at, std::string(word(place)));
      case Of::kBrokerIds:
        return put(at, one_of<BrokerIds>({{7}, {7, 8}, {8}, {7, 7}}));
      case Of::kBytes:
        return place.name == "Records" && put(at, batch());
      default:
        return false;
    }
  }

 private:
  template <class T>
  static bool put(std::byte* at, T value) {
    kafka::schema::value_at<T>(at) = std::move(value);
    return true;
  }
  template <class T>
  T one_of(std::initializer_list<T> all) {
    return all.begin()[rng_.below(all.size())];
  }
  template <class T>
  T number(std::string_view name) {
    constexpr T kMost = std::numeric_limits<T>::max();
    return rng_.chance(0.2) ? one_of<T>({-kMost - 1, -3, -2, -1, 0, 1, 8, kMost - 1, kMost})
                            : static_cast<T>(usual(name));
  }
  int64_t usual(std::string_view name) {
    if (name == "BrokerEpoch") return broker_epoch;
    if (name.starts_with("ProducerId")) return producer_id;
    if (name == "ProducerEpoch" || name == "SessionId") return 0;
    if (name == "GenerationId" || name == "ControllerEpoch" || name == "ReplicationFactor") return 1;
    if (name == "ReplicaId") return one_of({-1, -1, 8});
    if (name.ends_with("Id") || name.ends_with("Ids") || name.ends_with("Isr") || name.ends_with("Replicas") ||
        name == "Leader")
      return one_of({7, 7, 7, 8});
    if (name.ends_with("Ms") || name.ends_with("Bytes") || name == "Iterations") return 10'000;
    if (name.starts_with("ResourceType")) return one_of({2, 4});
    if (name.contains("Pattern") || name == "Operation" || name == "PermissionType" || name == "Count") return 3;
    return one_of({-1, 0, 0, 0, 1, 1, 2});
  }
  std::string_view word(kafka::test::FieldPlace place) {
    const auto [name, within] = place;
    if (rng_.chance(0.05)) return one_of({"", ".", "..", "/", "a/b", "*", "<default>", "%", "\"", "\xff\n"});
    if (rng_.chance(0.03)) return longest_;
    if (name == "GroupInstanceId") return "instance";
    if (name.starts_with("Group") || name == "groupId") return one_of({"g", "g", "other"});
    if (name == "MemberId") return one_of<std::string_view>({member_id, member_id, ""});
    if (name.starts_with("TransactionalId")) return "tx";
    if (name == "ProtocolType") return "consumer";
    if (name == "ProtocolName" || within == "Protocols") return "range";
    if (name == "EntityType") return one_of({"user", "client-id", "ip"});
    if (name == "EntityName") return one_of({"test", "ANONYMOUS", "127.0.0.1"});
    if (within == "Ops")
      return one_of({"producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate",
                     "connection_creation_rate"});
    if (name.ends_with("PrincipalType")) return "User";
    if (name.starts_with("Principal")) return "User:ANONYMOUS";
    if (name.starts_with("Host")) return "*";
    if (name == "Listener") return "PLAINTEXT";
    if (name == "Path") return one_of({"/data", "/bad"});
    if (name == "ResourceName") return one_of({"t", "t", "7", ""});
    if (name == "Value") return one_of({"-1", "0", "1", "2147483647", "9223372036854775807", "true", "compact", "NaN"});
    if (within == "Configs" || name == "ConfigurationKeys") {
      const auto keys = rng_.chance(0.5) ? config::topic_config_keys() : config::broker_config_keys();
      return keys[rng_.below(keys.size())].name;
    }
    return one_of({"t", "t", "t", "t", "t", "u", "v", "__consumer_offsets", "__transaction_state"});
  }
  Slice batch() {
    kafka::BatchBuilder builder;
    if (rng_.chance(0.5)) {
      builder.options() = {.producer_id = number<int64_t>("ProducerId"),
                           .producer_epoch = number<int16_t>("ProducerEpoch"),
                           .base_sequence = number<int32_t>("Sequence"),
                           .transactional = rng_.chance(0.5)};
    }
    builder.append(number<int64_t>("Timestamp"), as_bytes(member_id), as_bytes(member_id));
    return builder.finish();
  }

  Rng& rng_;
  const std::string longest_ = std::string(kafka::kStringBytesMax, 'x');
};

}  // namespace kz::broker::test
