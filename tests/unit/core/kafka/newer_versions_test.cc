// Tests the message versions that Kafka added after 3.4.0 for the tools. Those after 3.9.1 have no golden files. The
// expected bytes are written by hand from the message definitions of Kafka 4.4.0.
#include <doctest/doctest.h>

#include "core/kafka/message/api_versions.h"
#include "core/kafka/message/describe_cluster.h"
#include "core/kafka/message/list_groups.h"
#include "core/kafka/message/list_offsets.h"

namespace kz::kafka {
namespace {

template <class M>
void check_wire_bytes(const M& message, int16_t version, const std::string& expected) {
  INFO(std::string(M::kName), " v", version);
  CHECK(std::string(encode_body(message, version).text()) == expected);
  const Slice bytes = Slice::copy_of(expected);
  Reader reader(bytes);
  const auto back = decode_body<M>(reader, version);
  REQUIRE(back);
  CHECK(reader.at_end());
  CHECK(to_json(*back, version) == to_json(message, version));
}

TEST_CASE("ApiVersions v4 has the layout of v3") {
  const ApiVersionsRequest request{.client_software_name = "k", .client_software_version = "1"};
  check_wire_bytes(request, 4, {2, 'k', 2, '1', 0});
}

TEST_CASE("DescribeCluster has the endpoint type from v1 and fenced brokers from v2") {
  DescribeClusterRequest request{.endpoint_type = DescribeClusterRequest::kControllers};
  CHECK_FALSE(check(request, 0));
  check_wire_bytes(request, 1, {0, 2, 0});
  request.include_fenced_brokers = true;
  check_wire_bytes(request, 2, {0, 2, 1, 0});

  const DescribeClusterResponse response{.endpoint_type = 2,
                                         .cluster_id = "c",
                                         .controller_id = 7,
                                         .brokers = {{7, "h", 9, std::nullopt, true}},
                                         .cluster_authorized_operations = 5};
  const std::string before{0, 0, 0, 0, 0, 0, 0, 2, 2, 'c', 0, 0, 0, 7, 2, 0, 0, 0, 7, 2, 'h', 0, 0, 0, 9, 0};
  const std::string after{0, 0, 0, 0, 5, 0};
  check_wire_bytes(response, 1, before + after);
  check_wire_bytes(response, 2, before + '\1' + after);
}

TEST_CASE("ListOffsets has a timeout from v10") {
  const ListOffsetsRequest request{.replica_id = 3, .isolation_level = 1, .timeout_ms = 100};
  check_wire_bytes(request, 8, {0, 0, 0, 3, 1, 1, 0});
  check_wire_bytes(request, 9, {0, 0, 0, 3, 1, 1, 0});
  check_wire_bytes(request, 10, {0, 0, 0, 3, 1, 1, 0, 0, 0, 100, 0});
  check_wire_bytes(request, 11, {0, 0, 0, 3, 1, 1, 0, 0, 0, 100, 0});
}

TEST_CASE("ListGroups has group types from v5") {
  const ListGroupsRequest request{.states_filter = {"s"}, .types_filter = {"t"}};
  check_wire_bytes(request, 5, {2, 2, 's', 2, 2, 't', 0});
  const ListGroupsResponse response{.groups = {{"g", "p", "s", "t"}}};
  check_wire_bytes(response, 5, {0, 0, 0, 0, 0, 0, 2, 2, 'g', 2, 'p', 2, 's', 2, 't', 0, 0});
}

}  // namespace
}  // namespace kz::kafka
