// What --describe prints, and which topics a --topic expression selects. Source: TopicCommand.scala, TopicFilter.scala.
#include <algorithm>

#include "cmd/kafka/topics/topics.h"
#include "core/kafka/internal_topics.h"

namespace kz::cmd {
namespace {

std::string join(const BrokerIds& ids) {
  std::string out;
  for (BrokerId id : ids) out += (out.empty() ? "" : ",") + std::to_string(id);
  return out;
}

bool contains(const std::vector<BrokerId>& ids, BrokerId id) {
  return std::find(ids.begin(), ids.end(), id) != ids.end();
}

// A reassignment may have ended between the two answers; then it counts no more.
size_t replication_factor(const TopicView& topic, int32_t index, const client::PartitionInfo& p) {
  const auto move = topic.moves.find(index);
  if (move == topic.moves.end()) return p.replicas.size();
  const client::Reassignment& r = move->second;
  const bool running = std::any_of(p.replicas.begin(), p.replicas.end(),
                                   [&](BrokerId id) { return contains(r.adding, id) || contains(r.removing, id); });
  if (!running) return p.replicas.size();
  return static_cast<size_t>(
      std::count_if(r.replicas.begin(), r.replicas.end(), [&](BrokerId id) { return !contains(r.adding, id); }));
}

// Whether the chosen report, if any, shows the partition.
bool is_wanted(const TopicView& topic, int32_t index, const client::PartitionInfo& p, const TopicOptions& o,
               const std::set<BrokerId>& live) {
  if (!o.is_report()) return true;
  const auto isr = static_cast<int64_t>(p.isr.size());
  return (o.under_replicated && replication_factor(topic, index, p) > p.isr.size()) ||
         (o.unavailable && !live.contains(p.leader)) ||
         (o.under_min_isr && (p.leader < 0 || (topic.min_isr && isr < *topic.min_isr))) ||
         (o.at_min_isr && topic.min_isr && isr == *topic.min_isr);
}

constexpr Column kPartitionColumns[] = {
    {"topic"},
    {"partition"},
    {"leader", false, [](const boost::json::value& leader) { return leader.is_null() ? Tone::kBad : Tone::kPlain; }},
    {"replicas"},
    {"isr"},
    {"adding"},
    {"removing"},
    {"topic_id", true},
    {"configs", true}};

}  // namespace

void describe(Output& out, const TopicView& topic, const TopicOptions& o, const std::set<BrokerId>& live) {
  const std::string marked = topic.marked_for_deletion ? "\tMarkedForDeletion: true" : "";
  if (!o.is_report() && (!o.overrides || !topic.configs.empty()) && !topic.partitions.empty()) {
    const auto first = topic.partitions.begin();
    out.put("Topic: " + topic.name);
    if (!topic.id.is_zero()) out.put("\tTopicId: " + topic.id.to_string());
    out.put("\tPartitionCount: " + std::to_string(topic.partitions.size()));
    out.put("\tReplicationFactor: " + std::to_string(replication_factor(topic, first->first, first->second)));
    out.put("\tConfigs: ");
    for (size_t i = 0; i < topic.configs.size(); ++i) {
      out.put((i == 0 ? "" : ",") + topic.configs[i].first + "=" + topic.configs[i].second);
    }
    out.line(marked);
  }
  if (o.overrides) return;
  for (const auto& [index, p] : topic.partitions) {
    if (!is_wanted(topic, index, p, o, live)) continue;
    out.put("\tTopic: " + topic.name + "\tPartition: " + std::to_string(index) +
            "\tLeader: " + (p.leader < 0 ? "none" : std::to_string(p.leader)) + "\tReplicas: " + join(p.replicas) +
            "\tIsr: " + join(p.isr));
    if (const auto move = topic.moves.find(index); move != topic.moves.end()) {
      out.put("\tAdding Replicas: " + join(move->second.adding) +
              "\tRemoving Replicas: " + join(move->second.removing));
    }
    out.line(marked);
  }
}

Rows topic_rows(Format format) {
  static constexpr Column kColumns[] = {{"topic"}, {"partitions"}, {"replication_factor"}, {"topic_id", true}};
  return {format, kColumns};
}

Rows partition_rows(Format format) { return {format, kPartitionColumns}; }

void describe(Rows& rows, const TopicView& topic, const TopicOptions& o, const std::set<BrokerId>& live) {
  if (o.overrides && topic.configs.empty()) return;
  const std::map<std::string, std::string> configs(topic.configs.begin(), topic.configs.end());
  for (const auto& [index, p] : topic.partitions) {
    if (!is_wanted(topic, index, p, o, live)) continue;
    const auto found = topic.moves.find(index);
    const auto move = found == topic.moves.end() ? client::Reassignment{} : found->second;
    rows.add(topic.name, index, p.leader < 0 ? std::nullopt : std::optional(p.leader),
             std::vector<BrokerId>(p.replicas), std::vector<BrokerId>(p.isr), move.adding, move.removing,
             topic.id.to_string(), configs);
  }
}

std::expected<TopicFilter, ToolError> TopicFilter::parse(const std::optional<std::string>& expression) {
  TopicFilter filter;
  if (!expression) return filter;
  std::string text;
  for (char c : *expression) {
    if (c == ' ') continue;
    text += c == ',' ? '|' : c;
  }
  const auto quote = [](char c) { return c == '"' || c == '\''; };
  while (!text.empty() && quote(text.front())) text.erase(text.begin());
  while (!text.empty() && quote(text.back())) text.pop_back();
  filter.text_ = text;
  auto regex = JavaRegex::compile(text);
  if (!regex) {
    return std::unexpected(ToolError{"java.lang.RuntimeException", text + " is an invalid regex.", regex.error()});
  }
  filter.regex_ = std::move(*regex);
  return filter;
}

bool TopicFilter::allows(const std::string& topic, bool exclude_internal) const {
  if (exclude_internal && kafka::is_internal_topic(topic)) return false;
  if (!regex_) return true;
  return text_ == topic || regex_->matches(topic);
}

std::expected<std::vector<std::string>, ToolError> select_topics(const std::vector<std::string>& all,
                                                                 const TopicOptions& options) {
  const auto filter = TopicFilter::parse(options.topic);
  if (!filter) return std::unexpected(filter.error());
  std::vector<std::string> out;
  for (const auto& topic : all) {
    if (filter->allows(topic, options.exclude_internal)) out.push_back(topic);
  }
  std::sort(out.begin(), out.end());
  return out;
}

}  // namespace kz::cmd
