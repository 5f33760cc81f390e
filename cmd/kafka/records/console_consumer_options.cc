// The option table of kz console-consumer and the validation of its command line.

#include "cmd/kafka/records/console_consumer.h"
#include "cmd/kafka/records/shared_options.h"
#include "core/base/failure.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

// A century, which is no limit in practice and does not overflow in nanoseconds.
constexpr int64_t kTimeoutMaxMs = int64_t{100} * 365 * 24 * 3600 * 1000;

constexpr Option kConsumerOptions[] = {
    kRequiredServerOption,
    {.name = "consumer-property",
     .kind = ArgKind::kString,
     .metavar = "String: consumer_prop",
     .help = "A consumer property, as key=value.",
     .repeatable = true,
     .also = "command-property"},
    {.name = "consumer.config",
     .kind = ArgKind::kString,
     .metavar = "String: config file",
     .help = "Consumer properties file. --consumer-property overrides it.",
     .also = "command-config"},
    {.name = "enable-systest-events", .help = "Print shutdown_complete on exit, for system tests."},
    {.name = "formatter",
     .kind = ArgKind::kString,
     .metavar = "String: class",
     .help =
         "The formatter class: kafka.tools.DefaultMessageFormatter, LoggingMessageFormatter or NoOpMessageFormatter.",
     .default_value = "kafka.tools.DefaultMessageFormatter"},
    {.name = "formatter-config",
     .kind = ArgKind::kString,
     .metavar = "String: config file",
     .help = "Formatter properties file. --property overrides it."},
    {.name = "from-beginning",
     .help = "Start at the earliest offset in partitions for which the group has no committed offset."},
    {.name = "group",
     .kind = ArgKind::kString,
     .metavar = "String: consumer group id",
     .help = "The consumer group to join."},
    {.name = "include",
     .kind = ArgKind::kString,
     .metavar = "String: Java regex (String)",
     .help = "Consume all topics whose names fully match this regular expression."},
    {.name = "isolation-level",
     .kind = ArgKind::kString,
     .help = "read_uncommitted returns all records. read_committed excludes records of open and aborted transactions.",
     .default_value = "read_uncommitted"},
    {.name = "key-deserializer",
     .kind = ArgKind::kString,
     .metavar = "String: deserializer for key",
     .help = "The key deserializer: a class in org.apache.kafka.common.serialization."},
    {.name = "max-messages",
     .kind = ArgKind::kInt,
     .metavar = "Integer: num_messages",
     .help = "Exit after this many records."},
    {.name = "offset",
     .kind = ArgKind::kString,
     .metavar = "String: consume offset",
     .help = "With --partition: the offset to start at, or earliest or latest.",
     .default_value = "latest"},
    {.name = "partition",
     .kind = ArgKind::kInt,
     .metavar = "Integer: partition",
     .help = "Consume only this partition. Starts at the log end unless --offset or --from-beginning is given."},
    {.name = "property",
     .kind = ArgKind::kString,
     .metavar = "String: prop",
     .help = "A formatter property, as key=value: print.timestamp, print.key, print.offset, print.partition, "
             "print.headers (false), print.value (true), key.separator=TAB, line.separator=NEWLINE, "
             "headers.separator=',', null.literal=null, key.deserializer, value.deserializer, headers.deserializer.",
     .repeatable = true,
     .also = "formatter-property"},
    {.name = "skip-message-on-error", .help = "Skip records that cannot be formatted instead of exiting."},
    {.name = "timeout-ms",
     .kind = ArgKind::kLong,
     .metavar = "Long: timeout_ms",
     .help = "Exit if no record arrives for this many milliseconds.",
     .unit = Unit::kMilliseconds},
    {.name = "topic", .kind = ArgKind::kString, .metavar = "String: topic", .help = "The topic to consume."},
    {.name = "value-deserializer",
     .kind = ArgKind::kString,
     .metavar = "String: deserializer for values",
     .help = "The value deserializer: a class in org.apache.kafka.common.serialization."},
    kWhitelistOption,
};

}  // namespace

std::span<const Option> console_consumer_options() { return kConsumerOptions; }

Fallible<void> read_consume_plan(const Parsed& parsed, ConsumePlan& plan) {
  plan.topic = parsed.maybe("topic");
  plan.include = parsed.has("include") ? parsed.maybe("include") : parsed.maybe("whitelist");
  if (plan.topic.has_value() == plan.include.has_value()) {
    return failure(std::string("Exactly one of --include/--topic is required. ") +
                   (parsed.has("whitelist")
                        ? "--whitelist is DEPRECATED use --include instead; ignored if --include specified."
                        : ""));
  }
  const bool beginning = parsed.has("from-beginning");
  if (parsed.has("partition")) {
    if (!plan.topic) return failure("The topic is required when partition is specified.");
    if (beginning && parsed.has("offset"))
      return failure("Options from-beginning and offset cannot be specified together.");
    plan.partition = parsed.number32("partition");
  } else if (parsed.has("offset")) {
    return failure("The partition is required when offset is specified.");
  }
  plan.start = beginning ? -2 : -1;
  if (parsed.has("offset")) {
    const std::string given = parsed.get("offset");
    const std::string text = lower(given);
    if (text == "earliest" || text == "latest") {
      plan.start = text == "earliest" ? -2 : -1;
    } else {
      plan.start = parse_integer<int64_t>(text).value_or(-1);
      if (plan.start < 0) {
        return failure("The provided offset value '" + text +
                       "' is incorrect. Valid values are 'earliest', 'latest', or a non-negative long.");
      }
    }
  }
  if (parsed.get("bootstrap-server").empty()) return failure("Missing required argument \"[bootstrap-server]\"");
  if (parsed.has("max-messages")) plan.max_messages = parsed.number("max-messages");
  if (parsed.has("timeout-ms")) plan.timeout_ms = std::min(parsed.number("timeout-ms"), kTimeoutMaxMs);
  plan.skip_on_error = parsed.has("skip-message-on-error");
  plan.systest = parsed.has("enable-systest-events");
  return {};
}

}  // namespace kz::cmd
