#include "cmd/kafka/common/left_out.h"

#include <fmt/format.h>
#include <unistd.h>

namespace kz::cmd {

void LeftOut::report(Tool& tool, const TopicPartition& tp, const admin::AdminError& error) {
  constexpr size_t kNamedMax = 20;
  if (!partitions_.insert(tp).second || partitions_.size() > kNamedMax + 1) return;
  tool.out.flush();
  if (partitions_.size() > kNamedMax)
    return hint("more partitions were left out; " + suggest({"kz", "topics", "describe", "--unavailable-partitions"}) +
                " lists them");
  fmt::print(stderr, "kz {}: left out {}: {}\n", tool.invocation.command->name, tp.text(), error.message);
  if (const std::string advice = error_hint(error); !advice.empty() && hints_.insert(advice).second) hint(advice);
}

void LeftOut::report(Tool& tool, const std::string& topic, const admin::RecordScan& scan) {
  for (const auto& [partition, error] : scan.left_out()) report(tool, {topic, partition}, error);
}

void LeftOut::report(Tool& tool, const admin::GroupLags& lags) {
  for (const auto& [tp, end] : lags.end_offsets()) {
    if (!end && end.error().details().stall) report(tool, tp, end.error());
  }
}

void LeftOut::report(Tool& tool, const char* what, BrokerId broker, const admin::AdminError& error) {
  brokers_.insert(broker);
  fmt::print(stderr, "kz {}: left out {} of broker {}: {}\n", tool.invocation.command->name, what, broker,
             tool.item_error(error));
}

void LeftOut::report(Tool& tool, const std::string& what, const std::string& why) {
  other_ = true;
  tool.out.flush();
  fmt::print(stderr, "kz {}: left out {}: {}\n", tool.invocation.command->name, what, why);
}

admin::AdminResult<std::vector<admin::ListedGroup>> LeftOut::list_groups(Tool& tool,
                                                                         admin::ListConsumerGroupsOptions options) {
  admin::BrokerErrors silent;
  if (tool.invocation.by_own_name()) options.left_out = &silent;
  auto groups = tool.session.run(admin::list_consumer_groups, std::move(options));
  for (const auto& [broker, error] : silent) report(tool, "the groups", broker, error);
  const bool terminal = tool.invocation.by_own_name() && isatty(STDOUT_FILENO) == 1 && !tool.options.has("watch");
  if (groups && groups->empty() && brokers_.empty() && terminal) fmt::print(stderr, "no consumer groups found\n");
  return groups;
}

}  // namespace kz::cmd
