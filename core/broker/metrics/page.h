// BrokerPage: the text of a broker's /metrics, piece by piece. Names are those that dashboards know: of Kafka's own
// metrics as the sample rules of Prometheus' JMX exporter make them (kafka-2_0_0.yml), and of kafka_exporter. What
// kafka_exporter tells of a whole cluster is on one broker's page each: on the controller's what concerns all, on the
// leader's what concerns a partition, on the coordinator's what concerns a group.
// Owned by whoever sends it; not thread-safe.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/metrics/figures.h"
#include "core/broker/metrics/peer_ends.h"

namespace kz::broker {

class BrokerPage {
 public:
  // ends: of partitions that other brokers lead; may come while the page is being written.
  BrokerPage(BrokerFigures figures, std::shared_ptr<const RemoteLogEndOffsets> ends);
  BrokerPage(const BrokerPage&) = delete;  // its families refer to its figures
  BrokerPage& operator=(const BrokerPage&) = delete;

  enum class Next : uint8_t { kMore, kLast, kLater };
  // Appends the next piece, some 64 KB. kLater: nothing, for the answers of other brokers are not there yet.
  Next write(std::string& out);

 private:
  struct Family {
    const char* name;
    const char* type;
    const char* help;
    // Gives line() what there is to say of the thing of that index, which may be nothing. False: there is none.
    std::function<bool(size_t index)> say;
  };
  struct Request {
    std::string label;
    RequestFigures figures;
  };
  struct Committed {
    std::string labels;
    Offset offset = 0;
    std::optional<Offset> lag;  // nothing: the partition's leader has not answered
  };
  struct GroupTopic {
    std::string labels;
    Offset offsets = 0, lag = 0;
  };

  template <class Number>
  void line(std::string_view labels, Number value, std::string_view suffix = {});
  template <class Number>
  void add(const char* name, const char* type, const char* help, Number value);
  template <class Things, class F>
  void add_each(const char* name, const char* type, const char* help, const Things& things, F say);
  void add_broker();
  void add_replicas();
  void add_controller();
  void add_traffic();
  void add_requests();
  void add_quotas();
  void add_partitions();
  void add_cluster();
  void add_coordinator();
  void add_groups();

  const BrokerFigures figures_;
  const std::shared_ptr<const RemoteLogEndOffsets> ends_;
  std::vector<Request> requests_;
  std::vector<Committed> committed_;
  std::vector<GroupTopic> group_topics_;
  std::vector<Family> families_;
  size_t family_ = 0, index_ = 0;
  bool has_head_ = false, has_groups_ = false;
  std::string* out_ = nullptr;  // while write() runs
};

}  // namespace kz::broker
