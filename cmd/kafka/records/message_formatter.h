// The formatters that turn a record into console-consumer's output.
// Source: DefaultMessageFormatter in ConsoleConsumer.scala @ 3.4.0.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/kafka_client/client_config.h"
#include "core/client/consumer/record_reader.h"
#include "core/text/java_number.h"

namespace kz::cmd {

class MessageFormatter {
 public:
  virtual ~MessageFormatter() = default;
  // Appends the formatted record to `out`. After an error, `out` may end with a partial line.
  virtual std::expected<void, ToolError> write(const std::string& topic, int32_t partition,
                                               const client::ConsumedRecord& record, std::string& out) = 0;
};

// Creates the formatter with this Java class name and appends unrecognized property keys to `unknown`.
std::expected<std::unique_ptr<MessageFormatter>, ToolError> make_formatter(
    const std::string& class_name, const std::map<std::string, std::string>& properties,
    std::vector<std::string>& unknown);

}  // namespace kz::cmd
