// How Java exception messages are simplified when a tool runs as `kz COMMAND`.
#include "cmd/kafka_client/plain_error.h"

#include <doctest/doctest.h>

namespace kz::cmd {
namespace {

TEST_CASE("exception class names are stripped from messages") {
  const std::string execution = "java.util.concurrent.ExecutionException";
  const std::string unknown = "org.apache.kafka.common.errors.UnknownTopicOrPartitionException";
  CHECK(plain_error(unknown, "Topic foo not found.") == "Topic foo not found.");
  CHECK(plain_error(execution, unknown + ": Topic foo not found.") == "Topic foo not found.");
  CHECK(plain_error("", "Invalid node id -1: must be non-negative.") == "Invalid node id -1: must be non-negative.");
  CHECK(plain_error("java.lang.NumberFormatException", "For input string: \"x\"") == "For input string: \"x\"");
}

TEST_CASE("the exception class is spelled out if the message alone is unclear") {
  const std::string unknown = "org.apache.kafka.common.errors.UnknownTopicOrPartitionException";
  CHECK(plain_error(unknown, "") == "unknown topic or partition");
  CHECK(plain_error("java.util.concurrent.ExecutionException", unknown + ": ") == "unknown topic or partition");
  CHECK(plain_error("java.lang.ClassNotFoundException", "x.Y") == "class not found: x.Y");
  CHECK(plain_error("", "word") == "word");
  CHECK(plain_error(unknown + ": all in one", "") == "all in one");
}

TEST_CASE("a plain error shows the error that an exception wraps") {
  const ToolError reason = message_only_error("no such thing");
  CHECK(plain_error(execution_exception(reason)) == "no such thing");
  CHECK(plain_error(client_creation_failed("Failed to construct kafka consumer", reason)) == "no such thing");
  CHECK(plain_error(caused_by(illegal_argument("bad value"), reason)) == "bad value");
}

}  // namespace
}  // namespace kz::cmd
