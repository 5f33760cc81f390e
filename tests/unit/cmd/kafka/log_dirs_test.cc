// The JSON output of kz log-dirs.
#include "cmd/kafka/cluster/log_dirs.h"

#include <doctest/doctest.h>

#include "tests/unit/cmd/printed.h"

namespace kz::cmd {
namespace {

TEST_CASE("log directories are printed as one JSON line, as in Apache's tool") {
  admin::BrokerLogDirs brokers;
  auto& good = brokers[1]->emplace_back();
  good.path = "/data/\"a\"";
  good.topics.push_back({"orders", {{0, 100, 0, false}, {1, 7, 3, true}}});
  good.topics.push_back({"other", {{0, 1, 0, false}}});
  auto& bad = brokers[1]->emplace_back();
  bad.path = "/gone";
  bad.error = kafka::ErrorCode::kKafkaStorageError;
  brokers[2];
  CHECK(printed([&](Output& out) { print_log_dirs_json(out, brokers, {"orders"}); }) ==
        "{\"brokers\":[{\"broker\":1,\"logDirs\":[{"
        "\"partitions\":[{\"partition\":\"orders-0\",\"size\":100,\"offsetLag\":0,\"isFuture\":false},"
        "{\"partition\":\"orders-1\",\"size\":7,\"offsetLag\":3,\"isFuture\":true}],"
        "\"error\":null,\"logDir\":\"/data/\\\"a\\\"\"},"
        "{\"partitions\":[],\"error\":\"org.apache.kafka.common.errors.KafkaStorageException\",\"logDir\":\"/gone\"}]},"
        "{\"broker\":2,\"logDirs\":[]}],\"version\":1}\n");
}

}  // namespace
}  // namespace kz::cmd
