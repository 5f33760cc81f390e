// Prints the offset table of `kafka-consumer-groups.sh --describe`. It can have 100,000 rows, so cells that repeat are
// formatted only once.
// Source: ConsumerGroupCommand.scala printOffsets @ 3.4.0.
#include <fmt/format.h>

#include <algorithm>

#include "cmd/kafka/groups/consumer_groups.h"
#include "cmd/tool/java_text.h"

namespace kz::cmd {
namespace {

constexpr size_t kOffsetColumn = 15;  // the minimum width of every column except PARTITION

void put_number_cell(std::string& line, const std::optional<int64_t>& value, size_t width) {
  const fmt::format_int digits(value.value_or(0));
  put_cell(line, value ? std::string_view(digits.data(), digits.size()) : "-", width);
}

}  // namespace

void print_offset_table(Output& out, const admin::GroupLag& g) {
  constexpr size_t kPartitionColumn = 10;
  size_t topic_width = kOffsetColumn, id_width = kOffsetColumn, host_width = kOffsetColumn;
  for (const admin::PartitionLag& p : g.partitions) {
    topic_width = std::max(topic_width, p.partition.topic.size());
    if (!p.member) continue;
    id_width = std::max(id_width, cell_width(g.description.members[*p.member].id));
    host_width = std::max(host_width, g.description.members[*p.member].host.size());
  }
  const auto leading_cells = [&](std::string_view group, std::string_view topic) {
    std::string cells;
    put_cell(cells, group, std::max(kOffsetColumn, cell_width(g.group)));
    put_cell(cells, topic, topic_width);
    return cells;
  };
  const auto trailing_cells = [&](std::string_view id, std::string_view host, std::string_view client) {
    std::string cells;
    put_cell(cells, id, id_width);
    put_cell(cells, host, host_width);
    return cells.append(client);
  };
  std::string line = "\n" + leading_cells("GROUP", "TOPIC");
  put_cell(line, "PARTITION", kPartitionColumn);
  for (const char* title : {"CURRENT-OFFSET", "LOG-END-OFFSET", "LAG"}) put_cell(line, title, kOffsetColumn);
  out.line(line + trailing_cells("CONSUMER-ID", "HOST", "CLIENT-ID"));
  std::string start, end;
  const admin::PartitionLag* previous = nullptr;
  for (const admin::PartitionLag& p : g.partitions) {
    if (previous == nullptr || previous->partition.topic != p.partition.topic)
      start = leading_cells(g.group, p.partition.topic);
    if (previous == nullptr || previous->member != p.member) {
      const admin::GroupMember* m = p.member ? &g.description.members[*p.member] : nullptr;
      end = m != nullptr ? trailing_cells(m->id, m->host, m->client_id) : trailing_cells("-", "-", "-");
    }
    previous = &p;
    line = start;
    put_number_cell(line, p.partition.partition, kPartitionColumn);
    for (const auto& number : {p.committed, p.end, p.lag()}) put_number_cell(line, number, kOffsetColumn);
    out.line(line += end);
  }
}

}  // namespace kz::cmd
