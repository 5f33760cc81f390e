#include "core/admin/browse/record_page.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

namespace kz::admin {
namespace {

// A backward scan crosses a compaction gap with windows that grow in each round, and each page starts with small ones.
// Pages that end sooner could take millions of requests for one gap.
constexpr int kPageRoundsMin = 16;

Direction opposite(Direction direction) {
  return direction == Direction::kForward ? Direction::kBackward : Direction::kForward;
}

}  // namespace

Task<AdminResult<RecordPage>> read_page(Client& client, PageOptions options) {
  // A previous page is read against the order and then reversed.
  const Direction direction = options.cursor ? options.cursor->direction : options.order;
  const bool filtered = !options.selection.filter.accepts_all() || options.selection.predicate;
  ScanOptions scan_options{.selection = std::move(options.selection),
                           .direction = direction,
                           .start = options.start,
                           .skip_unavailable = options.skip_unavailable};
  if (options.cursor) scan_options.start = LogPosition::at(options.cursor->offsets);
  KZ_CO_TRY(const auto scan, co_await RecordScan::open(client, std::move(scan_options)));

  RecordPage page;
  RecordLimits left{std::max<size_t>(options.limits.records, 1), std::max<size_t>(options.limits.bytes, 1)};
  for (int round = 0; !scan->done(); ++round) {
    // A full page reads on until it knows that a next page has a record, unless that could be a long search.
    const bool full = left.records == 0 || left.bytes == 0;
    if (full && (filtered || scan->has_buffered_records())) break;
    const ScanProgress progress = scan->progress();
    const bool advanced = round >= kPageRoundsMin && progress.offsets_done > 0;
    if (filtered && advanced && progress.bytes_scanned >= options.scanned_bytes_max) break;
    KZ_CO_TRY(std::vector<Record> records, co_await scan->next(left));
    for (Record& record : records) {
      --left.records;
      left.bytes -= std::min(left.bytes, record.bytes());
      page.records.push_back(std::move(record));
    }
  }

  const Cursor onward = scan->cursor(), back{opposite(direction), scan->start_offsets()};
  if (!scan->done()) page.next = onward;
  if (scan->started_inside_log()) page.previous = back;
  page.newer = direction == Direction::kForward ? onward : back;
  page.progress = scan->progress();
  if (direction != options.order) {
    std::ranges::reverse(page.records);
    std::swap(page.next, page.previous);
  }
  co_return std::move(page);
}

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const RecordPage& page) {
  const auto text = [](const std::optional<Cursor>& cursor) {
    return cursor ? boost::json::value(cursor->text()) : boost::json::value();
  };
  json = boost::json::object{{"records", boost::json::value_from(page.records)},
                             {"next", text(page.next)},
                             {"previous", text(page.previous)},
                             {"newer", page.newer.text()},
                             {"progress", boost::json::value_from(page.progress)}};
}

}  // namespace kz::admin
