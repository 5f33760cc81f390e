// What is asked of the coordinators of consumer groups: many groups in one request a broker, all brokers at once.
// Brokers before 3.0 are asked for one group's offsets after the other's. Source: CoordinatorStrategy.java,
// DescribeConsumerGroupsHandler.java, ListConsumerGroupOffsetsHandler.java, DeleteConsumerGroupsHandler.java @ 3.4.0;
// KIP-699, KIP-709. Groups of Kafka 4 (KIP-848) as ListGroups and ConsumerGroupDescribe @ 4.4.0 tell of them.
#pragma once
#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "cmd/kafka/common/tool.h"
#include "core/base/topic_partition.h"

namespace kz::cmd {

struct ListedGroup {
  std::string id;
  std::string state;     // "" where the broker does not tell (before 2.6)
  std::string type;      // "classic", "consumer", "share", "streams"; "" likewise (before 3.7)
  std::string protocol;  // "consumer"; "" for groups that only commit offsets
  BrokerId coordinator = -1;

  std::string type_name() const;  // as the original's tools write it: "Classic"
};

struct GroupMember {
  std::string id;
  std::string instance_id;  // of a static member
  std::string client_id;
  std::string host;                        // "/10.0.0.1"
  std::vector<TopicPartition> assignment;  // sorted
};

struct GroupDescription {
  std::string state;  // "Stable"; "Dead" for a group that does not exist
  std::string assignor;
  client::ClusterNode coordinator;
  std::vector<GroupMember> members;
};

// Without the partitions that have none; sorted.
using CommittedOffsets = std::vector<std::pair<TopicPartition, int64_t>>;

// Each group has an answer or an error of its own.
template <class Value>
using ByGroup = std::map<std::string, admin::AdminResult<Value>>;

// Of one thread; remembers who coordinates what.
class GroupRequests {
 public:
  GroupRequests(AdminSession& session, std::chrono::milliseconds timeout) : session_(session), timeout_(timeout) {}

  // The consumer groups of all brokers, by name. states: only groups in one of them; none = all.
  std::expected<std::vector<ListedGroup>, ToolError> list(const std::vector<std::string>& states = {});
  // The names alone, to ask more about them.
  std::expected<std::vector<std::string>, ToolError> names();
  // Groups of every kind, with their types where brokers know them.
  std::expected<std::vector<ListedGroup>, ToolError> list_all();
  // Consumer groups of these types, "classic" and "consumer"; none = both. Brokers that know no types have classic ones
  // alone.
  std::expected<std::vector<ListedGroup>, ToolError> list_typed(const std::vector<std::string>& types);
  ByGroup<GroupDescription> describe(const std::vector<std::string>& groups);
  ByGroup<CommittedOffsets> committed(const std::vector<std::string>& groups);
  // Groups without members alone can be deleted.
  ByGroup<bool> remove(const std::vector<std::string>& groups);

 private:
  // add(request, group) puts one more into a broker's request; read(response, tell) calls tell(group, code, value) for
  // each one in the answer.
  template <class Value, class Req, class Resp, class Add, class Read>
  ByGroup<Value> ask(const char* name, int16_t min_version, std::vector<std::string> open, Add add, Read read);
  admin::AdminResult<CommittedOffsets> committed_of(const std::string& group);
  // Groups of the newer protocol are dead to those who ask for the older one.
  void describe_newer(ByGroup<GroupDescription>& described);
  template <class Req, class Resp, class Make>
  std::expected<std::vector<ListedGroup>, ToolError> list_by(int16_t min_version, Make make);

  AdminSession& session_;
  std::chrono::milliseconds timeout_;
  std::map<std::string, BrokerId> coordinators_;
};

}  // namespace kz::cmd
