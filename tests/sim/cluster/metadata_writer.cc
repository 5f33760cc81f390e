#include "tests/sim/cluster/metadata_writer.h"

#include <fmt/format.h>

#include "core/kafka/acl.h"
#include "core/kafka/config_resource.h"
#include "core/kafka/znode/paths.h"
#include "core/kafka/znode/payloads.h"

namespace kz::sim {

SimMetadataWriter::SimMetadataWriter(World& world, Network& network, Committed& committed,
                                     const ClusterScenario& scenario, Party party)
    : SimProtocolClient(world, network, scenario, party, "writer", kTopic), committed_(committed) {}

Task<> SimMetadataWriter::work() {
  while (!stopping_) {
    co_await pause();
    if (!job_) continue;
    co_await job_();
    job_ = nullptr;
  }
}

template <class Resp, class Req>
Task<> SimMetadataWriter::send_once(BrokerId via, Req request) {
  co_await send_request<Resp>(via, std::move(request));
}

void SimMetadataWriter::add_acl(BrokerId via) {
  const auto pattern = pick(rng_, {kafka::PatternType::kLiteral, kafka::PatternType::kPrefixed});
  const kafka::CreateAclsRequest request{{{.resource_type = static_cast<int8_t>(kafka::ResourceType::kTopic),
                                           .resource_name = "guarded",
                                           .resource_pattern_type = static_cast<int8_t>(pattern),
                                           .principal = fmt::format("User:{}", ++changes_),
                                           .host = "*",
                                           .operation = static_cast<int8_t>(kafka::AclOperation::kRead),
                                           .permission_type = static_cast<int8_t>(kafka::AclPermission::kDeny)}}};
  job_ = [this, via, request] { return send_once<kafka::CreateAclsResponse>(via, request); };
}

void SimMetadataWriter::raise_retention(BrokerId via) {
  const std::string retention_ms = std::to_string(LogConfig().retention_ms + ++changes_);
  const kafka::IncrementalAlterConfigsRequest request{
      {{kafka::config_resource::kTopic, kTopic, {{"retention.ms", 0, retention_ms}}}}, false};
  job_ = [this, via, request] { return send_once<kafka::IncrementalAlterConfigsResponse>(via, request); };
}

void SimMetadataWriter::use_up_producer_ids(BrokerId via) {
  job_ = [this, via] { return request_producer_ids(via); };
}

Task<> SimMetadataWriter::request_producer_ids(BrokerId via) {
  for (int64_t i = 0; i <= zkdata::kProducerIdBlockSize; ++i) {
    kafka::InitProducerIdRequest request;
    request.transactional_id.reset();
    const auto response = co_await send_request<kafka::InitProducerIdResponse>(via, std::move(request));
    if (!response || response->error_code != kafka::ErrorCode::kNone) co_return;
    if (!producer_ids_.insert(response->producer_id).second)
      committed_.fail(fmt::format("broker {} issues the producer id {} again", via, response->producer_id));
  }
}

void SimMetadataWriter::found_other_cluster() {
  job_ = [this] { return create_other_cluster(); };
}

// The other cluster is the busier one, so that only its id gives it away.
Task<> SimMetadataWriter::create_other_cluster() {
  connect_to_zookeeper();
  std::vector<client::ZkClient::Op> ops;
  const auto create = [&](const std::string& path, const std::string& data = "") {
    ops.push_back(client::ZkClient::Op::create(path, data, zk::open_acl()));
  };
  for (const char* path : {"/cluster", "/brokers", "/admin", "/config"}) create(path);
  create(zkpath::kClusterId, zkdata::encode_cluster_id("another"));
  for (const char* path : {zkpath::kBrokerIds, zkpath::kControllerEpoch, zkpath::kTopics, zkpath::kConfigChanges,
                           zkpath::kAclChanges, zkpath::kPrefixedAclChanges, zkpath::kProducerIdBlock}) {
    create(path);
    for (int i = 0; i < 100; ++i) ops.push_back(client::ZkClient::Op::set(path, ""));
  }

  Future<bool> created;
  zk_client_->multi(std::move(ops), [back = created.callback()](zk::KeeperCode code, const auto&) mutable {
    back(code == zk::KeeperCode::kOk);
  });
  if (!co_await created) committed_.fail("the other cluster cannot be created");
  co_await pause();  // the client must not be destroyed inside its own callback
  zk_client_.reset();
}

}  // namespace kz::sim
