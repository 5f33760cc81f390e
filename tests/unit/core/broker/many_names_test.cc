// Requests with enough entries to overflow the stack or exhaust memory in a naive handler.
#include "core/kafka/storage_format/transaction_records.h"
#include "tests/unit/core/broker/member_node.h"

using namespace kz;
using namespace kz::broker;
using namespace kz::broker::test;

TEST_CASE("a request with 50,000 invalid entries gets an error for each" * doctest::test_suite("slow")) {
  constexpr size_t kNames = 50'000;
  Node n;
  n.find_host = [](const std::string&, std::move_only_function<void(bool)> done) { done(false); };
  kafka::CreateTopicsRequest create;
  create.timeout_ms = 1000;
  kafka::IncrementalAlterConfigsRequest alter;
  kafka::AlterClientQuotasRequest quotas;
  kafka::DescribeUserScramCredentialsRequest describe;
  describe.users.emplace();
  for (size_t i = 0; i < kNames; ++i) {
    const std::string name = "not a name " + std::to_string(i);
    auto& topic = create.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = 1;
    auto& resource = alter.resources.emplace_back();
    resource.resource_type = 2;
    resource.resource_name = name;
    quotas.entries.emplace_back().entity.push_back({"ip", name});
    describe.users->emplace_back().name = name;
  }
  const auto created = n.call<kafka::CreateTopicsResponse>(create);
  REQUIRE(created.topics.size() == kNames);
  CHECK(created.topics.back().error_code == ErrorCode::kInvalidTopicException);
  const auto altered = n.call<kafka::IncrementalAlterConfigsResponse>(alter);
  REQUIRE(altered.responses.size() == kNames);
  CHECK(altered.responses.back().error_code == ErrorCode::kUnknownTopicOrPartition);
  const auto limited = n.call<kafka::AlterClientQuotasResponse>(quotas);
  REQUIRE(limited.entries.size() == kNames);
  CHECK(limited.entries.back().error_code == ErrorCode::kInvalidRequest);
  const auto described = n.call<kafka::DescribeUserScramCredentialsResponse>(describe);
  REQUIRE(described.results.size() == kNames);
  CHECK(described.results.back().error_code == ErrorCode::kResourceNotFound);
}

namespace {
template <class Request>
bool closes_connection(Node& n, const Request& request, int16_t version = served_max_version<Request>()) {
  const auto outcome = n.data.send(request, version);
  n.data.reactor.run();
  REQUIRE(!outcome->pending());
  return outcome->closed;
}
}  // namespace

TEST_CASE("a request is rejected if copying its names for each entry would exhaust memory") {
  Node n;
  kafka::OffsetFetchRequest fetch;
  fetch.topics->push_back({std::string(249, 'x'), std::vector<int32_t>(10'000)});
  CHECK(!closes_connection(n, fetch, 7));
  fetch.topics->at(0).name.resize(kafka::kStringBytesMax, 'x');
  CHECK(closes_connection(n, fetch, 7));
  fetch.topics->at(0) = {"", std::vector<int32_t>(2'100'000)};
  CHECK(closes_connection(n, fetch, 7));
}

TEST_CASE("the decoding limit applies to stored records, but not to responses or replica lists") {
  const auto readable = []<class M>(const M& message) {
    return kafka::decode_versioned<M>(kafka::encode_versioned(message, M::kMaxVersion)).has_value();
  };
  const std::string name(kafka::kStringBytesMax, 'x');
  const std::vector<int32_t> numbers(10'000);
  kafka::TransactionLogValue stored;
  stored.transaction_partitions->push_back({name, numbers});
  CHECK(!readable(stored));
  kafka::DescribeTransactionsResponse response;
  response.transaction_states.emplace_back().topics.push_back({name, numbers});
  CHECK(readable(response));
  kafka::UpdateMetadataRequest update;
  update.topic_states.emplace_back(name).partition_states.emplace_back().replicas = numbers;
  CHECK(readable(update));
}

TEST_CASE("the number of duplicate entries in a request is limited" * doctest::test_suite("slow")) {
  Node n;
  const kafka::Uuid id = n.create("t").topic_id;
  for (const size_t times : {size_t{2}, size_t{20'000}}) {
    const bool excessive = times > 2;
    CHECK(closes_connection(n, kafka::DescribeGroupsRequest{.groups = {times, "g"}}) == excessive);
    CHECK(closes_connection(n, kafka::DescribeTransactionsRequest{.transactional_ids = {times, "tx"}}) == excessive);
    kafka::OffsetFetchRequest offsets;
    offsets.groups.resize(times, {"g", std::nullopt});
    CHECK(closes_connection(n, offsets) == excessive);
    kafka::DescribeProducersRequest producers;
    producers.topics.push_back({"t", std::vector<int32_t>(times)});
    CHECK(closes_connection(n, producers) == excessive);
    kafka::ListOffsetsRequest segments;
    segments.topics.emplace_back("t").partitions.resize(times);
    CHECK(closes_connection(n, segments, 0) == excessive);
    kafka::MetadataRequest metadata;
    metadata.topics.emplace().resize(times, {.topic_id = id});
    CHECK(n.call<kafka::MetadataResponse>(metadata).topics.size() == 1);
  }
  // Entries with large responses weigh more, and different spellings of a broker id are duplicates.
  kafka::DescribeConfigsRequest configs;
  for (size_t zeros = 0; zeros < 1000; ++zeros) configs.resources.push_back({4, std::string(zeros, '0') + "7", {}});
  CHECK(closes_connection(n, configs));
  configs.resources.resize(2);
  CHECK(n.call<kafka::DescribeConfigsResponse>(configs).results.size() == 2);
}

TEST_CASE("large responses without duplicates share a budget while they are built") {
  Node n;
  kafka::DescribeGroupsRequest groups;
  for (int i = 0; i < 80; ++i) groups.groups.push_back(std::to_string(i) + std::string(30'000, 'g'));
  MemoryBudget& budget = n.data.broker->resources().responses();
  CHECK(!closes_connection(n, groups));
  CHECK(budget.used() == 0);

  const MemoryBudget::Reservation others = budget.reserve(budget.limit());
  CHECK(closes_connection(n, groups));
  groups.groups.resize(60);  // below MemoryBudget::kMediumBytes
  CHECK(!closes_connection(n, groups));
}
