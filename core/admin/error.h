// AdminError: the failure of an admin operation. Callers branch on `code` and `kafka_error`, never on the message.
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <algorithm>
#include <map>
#include "core/base/ids.h"
#include "core/base/topic_partition.h"
#include "core/client/kafka_client.h"
#include "core/kafka/error.h"

namespace kz::admin {

// The category of a failure. A code exists only if some caller reacts to it differently.
enum class AdminErrc : uint8_t {
  kRejected,         // a broker returned an error that fits none of the categories below
  kTimeout,          // on the client or on the broker; a change may still have been applied
  kUnsupportedApi,   // the broker lacks the API or the required version of it
  kAuthentication,   // the TLS handshake or the SASL login failed
  kAuthorization,    // the user lacks an ACL
  kNotFound,         // the topic, partition, group or other resource does not exist
  kInvalidArgument,  // the options are invalid; detected by the client
  kInvalidPattern,   // a regular expression does not compile
  kIllegalState,     // the state of the cluster does not allow the operation; detected by the client
};

// Additional information that only some errors have.
struct ErrorDetails {
  std::string api{};              // kUnsupportedApi: the name in ApiKeys.java, such as "LIST_OFFSETS"; may be empty
  std::string broker_release{};   // kUnsupportedApi: the broker's Kafka version; empty if unknown
  std::string pattern_problem{};  // kInvalidPattern: what is wrong with the expression
  std::optional<client::Rejection> rejection{};  // kAuthentication: the connection's report
  std::optional<TopicPartition> partition{};     // kNotFound: the missing partition, if known
  // For a change to several topics: those for which it failed, and those to which it was applied nevertheless.
  std::vector<std::string> failed_topics{};
  std::vector<std::string> changed_topics{};
  std::vector<BrokerId> offline_brokers{};  // the brokers that a change skipped because they are not registered
  std::vector<BrokerId> live_brokers{};     // the valid choices, if the options name an unknown broker
  std::optional<client::Stall> stall{};     // what the operation was waiting for when it gave up
};

// Not a Failure, because callers branch on Kafka's error code and on the details.
struct AdminError {
  AdminErrc code = AdminErrc::kRejected;
  // The broker's error code, or the closest equivalent for a failure that the client detected.
  kafka::ErrorCode kafka_error = kafka::ErrorCode::kUnknownServerError;
  // Where Java's admin client has a message for the failure, this is the same text, because scripts match it.
  std::string message{};
  std::shared_ptr<const AdminError> cause{};  // the underlying failure, if this error adds context to one
  bool blank_message = false;  // the broker sent an empty (not null) message; `message` holds the default text
  // Kept out of line because results for many partitions each have room for an AdminError. Read it through details().
  std::shared_ptr<const ErrorDetails> extra{};

  const ErrorDetails& details() const;
  void set_details(ErrorDetails value) { extra = std::make_shared<const ErrorDetails>(std::move(value)); }

  // Wraps a Kafka error code and derives the category from it. A null or empty message becomes the default text.
  static AdminError of(kafka::ErrorCode error, std::optional<std::string> text = std::nullopt);
  static AdminError invalid_argument(std::string text);
  static AdminError illegal_state(std::string text);
  // A config change that the client rejects: kInvalidArgument with the Kafka error INVALID_CONFIG.
  static AdminError invalid_config(std::string text);
  // request_name is the request's kName, such as "ListOffsetsRequest".
  static AdminError unsupported_api(std::string_view request_name, std::string broker_release);
  static AdminError authentication_failed(client::Rejection reason);
  // The call timed out before any attempt reached a broker.
  static AdminError no_broker_available(std::string_view call_name);
  static AdminError no_such_partition(const TopicPartition& tp);

  // Returns this error with its cause. `text` becomes the message, unless the client keeps those of Apache's client.
  AdminError explained(const client::KafkaClientConfig& client, client::Stall stall, std::string text) &&;
};

template <class T>
using AdminResult = std::expected<T, AdminError>;

using BrokerErrors = std::map<BrokerId, AdminError>;

// Removes the brokers that have timed out from `results`, a map from broker to AdminResult, and returns their errors.
// Removes none unless a broker has responded.
template <class Results>
BrokerErrors take_silent_brokers(Results& results) {
  BrokerErrors silent;
  if (std::ranges::none_of(results, [](const auto& entry) { return entry.second.has_value(); })) return silent;
  std::erase_if(results, [&silent](const auto& entry) {
    const auto& [broker, result] = entry;
    return !result && result.error().code == AdminErrc::kTimeout && silent.emplace(broker, result.error()).second;
  });
  return silent;
}

// Converts a response, or an entry of one, with the fields error_code and error_message.
template <class Entry>
std::unexpected<AdminError> error_of(const Entry& entry) {
  return std::unexpected(AdminError::of(entry.error_code, entry.error_message));
}

// Returns the error of the first entry that has one.
template <class Entries>
AdminResult<void> first_entry_error(const Entries& entries) {
  for (const auto& entry : entries) {
    if (entry.error_code != kafka::ErrorCode::kNone) return error_of(entry);
  }
  return {};
}

}  // namespace kz::admin
