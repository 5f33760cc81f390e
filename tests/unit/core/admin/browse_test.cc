// Paging, scanning, filtering and lag against a fake broker, and the JSON form of a record.
#include <doctest/doctest.h>

#include <boost/json.hpp>
#include <cstddef>
#include <memory>

#include "core/admin/browse/produce_records.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/admin/record_lag.h"
#include "core/kafka/message/describe_groups.h"
#include "core/kafka/message/offset_fetch.h"
#include "core/kafka/message/produce.h"
#include "tests/unit/core/admin/browse_fixture.h"

namespace kz::admin {
namespace {

using fixture::BrowseFixture;
using fixture::FakeLog;
using SeenOffsets = std::map<int32_t, std::vector<Offset>>;

// Has gaps within and between batches and at the end, transactions, large records and timestamps in any order.
FakeLog random_log(Rng& rng) {
  FakeLog log;
  for (uint64_t batches = rng.below(14); batches > 0; --batches) {
    if (rng.below(4) == 0) log.end += static_cast<Offset>(rng.below(rng.below(2) == 0 ? 200 : 1'000'000'000));
    std::vector<FakeLog::Entry> records;
    Offset offset = -1;
    for (uint64_t count = 1 + rng.below(6); count > 0; --count) {
      offset += 1 + static_cast<Offset>(rng.below(3));
      const size_t size = rng.below(12) == 0 ? rng.below(90'000) : rng.below(20);
      records.push_back(
          {offset, static_cast<int64_t>(rng.below(50)), (rng.below(3) == 0 ? "hit" : "") + std::string(size, '.')});
    }
    if (const uint64_t kind = rng.below(4); kind < 2) {
      log.append_transaction(std::move(records), kind == 0);
    } else {
      log.append(std::move(records), {.codec = kind == 2 ? kafka::Codec::kLz4 : kafka::Codec::kNone});
    }
  }
  if (rng.below(4) == 0) log.end += 5;
  if (rng.below(3) == 0 && !log.entries.empty()) log.start = log.entries[rng.below(log.entries.size())].offset;
  return log;
}

RecordSelection random_selection(Rng& rng) {
  RecordSelection selection{.topic = "t", .read_committed = rng.below(2) == 0};
  const uint64_t kind = rng.below(4);
  if (kind == 0) selection.filter = *RecordFilter::compile({{.text = "hit"}});
  if (kind == 1) {
    selection.predicate = [&rng](const Record& record) {
      return rng.below(3) == 0 ? std::nullopt : std::optional(record.value->starts_with("hit"));
    };
  }
  return selection;
}

SeenOffsets expected_offsets(const BrowseFixture& f, const RecordSelection& selection, Direction order) {
  SeenOffsets expected;
  for (size_t p = 0; p < f.logs.size(); ++p) {
    for (const FakeLog::Entry& e : f.logs[p].entries) {
      if (e.offset < f.logs[p].start || (e.aborted && selection.read_committed)) continue;
      if ((selection.filter.accepts_all() && !selection.predicate) || e.value.starts_with("hit"))
        expected[static_cast<int32_t>(p)].push_back(e.offset);
    }
  }
  for (auto& [partition, offsets] : expected) {
    if (order == Direction::kBackward) std::ranges::reverse(offsets);
  }
  return expected;
}

SeenOffsets offsets_of(const std::vector<Record>& records) {
  SeenOffsets seen;
  for (const Record& record : records) seen[record.partition].push_back(record.offset);
  return seen;
}

// Starts with one page, follows `previous` and `next` to both ends, and returns all records in page order.
std::vector<Record> all_pages(BrowseFixture& f, PageOptions options, RecordPage& last) {
  const auto read = [&](const std::optional<Cursor>& cursor) {
    if (cursor) options.cursor = Cursor::parse(cursor->text()).value();
    auto page = f.run(read_page(*f.admin, options));
    REQUIRE(page.has_value());
    REQUIRE(page->records.size() <= options.limits.records);
    return std::move(*page);
  };
  last = read(std::nullopt);
  std::vector<Record> records = last.records;
  for (RecordPage page = last; page.previous;) {
    page = read(page.previous);
    records.insert(records.begin(), page.records.begin(), page.records.end());
  }
  while (last.next) {
    last = read(last.next);
    records.insert(records.end(), last.records.begin(), last.records.end());
  }
  return records;
}

std::vector<Record> drain(BrowseFixture& f, RecordScan& scan, size_t count = SIZE_MAX) {
  std::vector<Record> all;
  while (!scan.done() && all.size() < count) {
    const auto records = f.run(scan.next({.records = std::min<size_t>(3, count - all.size())}));
    REQUIRE(records.has_value());
    all.insert(all.end(), records->begin(), records->end());
  }
  return all;
}

void append_plain(FakeLog& log, int count, size_t size = 1, int64_t first_ms = 0, int64_t step_ms = 1) {
  for (int i = 0; i < count; ++i) log.append({{0, first_ms + i * step_ms, std::string(size, 'x')}});
}

TEST_CASE("paging in both directions returns each record exactly once") {
  for (uint64_t seed = 0; seed < 40; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    BrowseFixture f(1 + static_cast<int32_t>(rng.below(3)));
    for (FakeLog& log : f.logs) log = random_log(rng);
    PageOptions options{.selection = random_selection(rng), .order = static_cast<Direction>(rng.below(2))};
    options.limits = {1 + rng.below(12), rng.below(3) == 0 ? size_t{1000} : size_t{1} << 20};
    if (rng.below(4) == 0) options.scanned_bytes_max = 100;
    if (const uint64_t kind = rng.below(3); kind > 0) {
      options.start = kind == 1 ? LogPosition::time(45) : LogPosition::offset(static_cast<Offset>(rng.below(60)));
    }
    const SeenOffsets expected = expected_offsets(f, options.selection, options.order);
    RecordPage last;
    REQUIRE(offsets_of(all_pages(f, options, last)) == expected);
    if (!last.previous) continue;
    options.cursor = last.previous;  // and all the way back from the last page
    REQUIRE(offsets_of(all_pages(f, options, last)) == expected);
  }
}

TEST_CASE("a scan with any buffer size returns each record exactly once, also when it is resumed") {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    BrowseFixture f(1 + static_cast<int32_t>(rng.below(4)));
    for (FakeLog& log : f.logs) log = random_log(rng);
    ScanOptions options{.selection = random_selection(rng), .direction = static_cast<Direction>(rng.below(2))};
    options.buffer_bytes = size_t{1} << rng.below(20);
    const auto first = f.run(RecordScan::open(*f.admin, options)).value();
    std::vector<Record> records = drain(f, *first, rng.below(40));
    options.start = LogPosition::at(first->cursor().offsets);
    const auto second = f.run(RecordScan::open(*f.admin, options)).value();
    for (Record& record : drain(f, *second)) records.push_back(std::move(record));
    REQUIRE(offsets_of(records) == expected_offsets(f, options.selection, options.direction));
    CHECK(second->progress().offsets_done == second->progress().offsets_total);
  }
}

TEST_CASE("a range of times or offsets may begin and end within a batch") {
  for (uint64_t seed = 0; seed < 100; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    BrowseFixture f(1 + static_cast<int32_t>(rng.below(3)));
    for (FakeLog& log : f.logs) log = random_log(rng);
    const int64_t since = rng.below(10), until = 40 + rng.below(12), start = rng.below(10), stop = rng.below(80);
    ScanOptions options{.selection = {.topic = "t", .read_committed = false},
                        .start = LogPosition::offset(start),
                        .stop = LogPosition::offset(stop)};
    options.selection.filter = *RecordFilter::compile({}, {since, until});
    SeenOffsets expected;
    for (int32_t p = 0; p < std::ssize(f.logs); ++p) {
      for (const FakeLog::Entry& e : f.logs[p].entries) {
        if (e.offset >= std::max(start, f.logs[p].start) && e.offset < stop && e.timestamp_ms >= since &&
            e.timestamp_ms < until)
          expected[p].push_back(e.offset);
      }
    }
    const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
    REQUIRE(offsets_of(drain(f, *scan)) == expected);
  }
}

TEST_CASE("a page ends a long search early and returns a cursor that continues it") {
  BrowseFixture f(1);
  for (int i = 0; i < 22; ++i) f.logs[0].append({{0, 0, std::string(1 << 20, 'x')}}, {.codec = kafka::Codec::kZstd});
  f.fetch_batches_max = 1;
  PageOptions options{.selection = {.topic = "t"}, .order = Direction::kForward, .scanned_bytes_max = 20 << 20};
  options.selection.filter = *RecordFilter::compile({{.field = RecordCondition::Field::kKey, .text = "rare"}});
  const auto page = f.run(read_page(*f.admin, options)).value();
  CHECK((page.records.empty() && page.next == Cursor{Direction::kForward, {{0, 20}}}));
}

TEST_CASE("partitions are merged by timestamp") {
  BrowseFixture f(2);
  append_plain(f.logs[0], 100, 1000, 0, 2);
  append_plain(f.logs[1], 100, 10, 1, 2);
  const auto page = f.run(read_page(*f.admin, {.selection = {.topic = "t"}, .limits = {.records = 190}})).value();
  REQUIRE(page.records.size() == 190);
  for (size_t i = 0; i < 190; ++i) CHECK(page.records[i].timestamp_ms == 199 - static_cast<int64_t>(i));
}

TEST_CASE("the partitions of a merge are refilled together") {
  constexpr int kPartitions = 50, kRecords = 6000;
  constexpr size_t kBufferBytes = 1 << 20;  // about a seventh of the records
  size_t batch_records = 4;
  uint64_t busy_percent = 0;  // the extra share of partition 0
  SUBCASE("records with random keys") {}
  SUBCASE("batches that are larger than a partition's buffer") { batch_records = 30; }
  SUBCASE("one busy partition") { busy_percent = 50; }
  BrowseFixture f(kPartitions);
  Rng rng(1);
  std::vector<std::vector<FakeLog::Entry>> batches(kPartitions);
  for (int64_t time = 0; time < kRecords; ++time) {
    const size_t p = rng.below(100) < busy_percent ? 0 : rng.below(kPartitions);
    batches[p].push_back({std::ssize(batches[p]), time, std::string(1000, 'x')});
    if (batches[p].size() == batch_records) f.logs[p].append(std::exchange(batches[p], {}));
  }
  for (const Direction direction : {Direction::kForward, Direction::kBackward}) {
    const ScanOptions options{.selection = {.topic = "t"}, .direction = direction, .buffer_bytes = kBufferBytes};
    const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
    f.fetches = 0;
    std::vector<Record> records = drain(f, *scan);
    CHECK(f.fetches <= 60);
    CHECK(offsets_of(records) == expected_offsets(f, options.selection, direction));
    if (direction == Direction::kBackward) std::ranges::reverse(records);
    CHECK(std::ranges::is_sorted(records, {}, &Record::timestamp_ms));
  }
}

TEST_CASE("a scan fetches a batch once, although its records exceed the partition's buffer") {
  for (const kafka::Codec codec : {kafka::Codec::kNone, kafka::Codec::kZstd}) {
    BrowseFixture f(20);
    size_t stored_bytes = 0;
    for (FakeLog& log : f.logs) {
      for (int64_t batch = 0; batch < 4; ++batch) {
        std::vector<FakeLog::Entry> records;
        for (int64_t i = 0; i < 300; ++i) records.push_back({i, 300 * batch + i, "x"});
        log.append(std::move(records), {.codec = codec});
        stored_bytes += log.batches.back().size();
      }
    }
    const ScanOptions options{.selection = {.topic = "t"}, .buffer_bytes = 20 << 14};
    const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
    std::vector<ScannedRecord> all;
    std::vector<ScannedRecords> results;
    while (!scan->done())
      std::ranges::copy(results.emplace_back(f.run(scan->next_views({})).value()).records, std::back_inserter(all));
    CHECK(all.size() == 20 * 1200);
    CHECK(std::ranges::all_of(all, [](const ScannedRecord& record) { return as_text(record.value) == "x"; }));
    CHECK(std::ranges::is_sorted(all, {}, &ScannedRecord::timestamp_ms));
    CHECK(f.fetched_bytes == stored_bytes);
  }
}

TEST_CASE("a long scan fetches ahead, decodes partitions side by side, and fetches each batch once") {
  for (uint64_t seed = 0; seed < 4; ++seed) {
    CAPTURE(seed);
    Rng rng(seed);
    BrowseFixture f(3);
    size_t stored_bytes = 0;
    for (FakeLog& log : f.logs) {
      for (int64_t batch = 0; batch < 40; ++batch) {
        std::string value(40'000, '.');
        for (char& c : value) c = static_cast<char>(rng.below(256));
        // With an odd seed, the merge reads one partition after the other.
        log.append({{0, seed % 2 == 0 ? batch : 0, std::move(value)}}, {.codec = kafka::Codec::kLz4});
        stored_bytes += log.batches.back().size();
      }
    }
    f.brokers.cluster.topics[0].topic_id = {1, 1};  // without it, a pause repeats a batch
    f.fetch_batches_max = 2;
    int running = 0, most_running = 0, fetches_while_decoding = 0;
    ScanOptions options{.selection = {.topic = "t", .workers = 2}};
    options.selection.run_slice = [&](std::function<void()> slice) -> Task<void> {
      most_running = std::max(most_running, ++running);
      const int fetches = f.fetches;
      co_await f.admin->sleep(ms(50));
      fetches_while_decoding += f.fetches - fetches;
      slice();
      --running;
    };
    const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
    std::vector<Record> all;
    while (!scan->done()) std::ranges::move(f.run(scan->next({}), ms(1000)).value(), std::back_inserter(all));
    CHECK(offsets_of(all) == expected_offsets(f, options.selection, options.direction));
    CHECK(f.fetched_bytes < stored_bytes * 11 / 10);  // a response may end with a part of a batch
    CHECK(most_running == 2);
    CHECK(fetches_while_decoding > 5);
  }
}

TEST_CASE("an empty topic needs no fetch, and a missing topic or partition is an error") {
  BrowseFixture f(3);
  const auto page = f.run(read_page(*f.admin, {.selection = {.topic = "t"}})).value();
  CHECK((page.records.empty() && !page.next && !page.previous && f.fetches == 0));
  CHECK(f.run(read_page(*f.admin, {.selection = {.topic = "u"}})).error().code == AdminErrc::kNotFound);
  CHECK(f.run(read_page(*f.admin, {.selection = {"t", {3}}})).error().code == AdminErrc::kNotFound);
}

TEST_CASE("a scan skips what retention deletes while it runs") {
  for (const Direction direction : {Direction::kForward, Direction::kBackward}) {
    BrowseFixture f(1);
    append_plain(f.logs[0], 100);
    const ScanOptions options{.selection = {.topic = "t"}, .direction = direction};
    const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
    f.logs[0].start = 70;
    CHECK(offsets_of(drain(f, *scan)) == expected_offsets(f, options.selection, direction));
    CHECK(scan->progress().offsets_expired == 70);
  }
}

TEST_CASE("a scan that yields within a fetch still recognizes the end of an aborted transaction") {
  BrowseFixture f(1);
  f.logs[0].append_transaction({{0, 0, "aborted"}}, false);
  f.logs[0].append({{0, 0, std::string(5 << 20, 'x')}}, {.codec = kafka::Codec::kZstd});
  f.logs[0].append_transaction({{0, 0, "committed"}}, true);
  const auto scan = f.run(RecordScan::open(*f.admin, {.selection = {.topic = "t"}, .buffer_bytes = 8 << 20})).value();
  CHECK(offsets_of(drain(f, *scan)) == SeenOffsets{{0, {2, 3}}});
}

TEST_CASE("a slice that outlives its call loses no record") {
  BrowseFixture f(1);
  append_plain(f.logs[0], 3);
  std::function<void()> abandoned;
  ScanOptions options{.selection = {.topic = "t"}};
  options.selection.run_slice = [&](std::function<void()> slice) {
    if (abandoned) slice();
    const Duration delay = abandoned ? Duration::zero() : ms(60'000);
    if (!abandoned) abandoned = std::move(slice);
    return f.admin->sleep(delay);
  };
  auto scan = f.run(RecordScan::open(*f.admin, std::move(options))).value();
  auto call = scan->next({});
  call.start();
  f.executor.advance(ms(1000));
  call.reset();
  REQUIRE(abandoned);
  CHECK(offsets_of(drain(f, *scan)) == SeenOffsets{{0, {0, 1, 2}}});
  scan.reset();
  abandoned();
}

TEST_CASE("aborted batches are not decompressed") {
  FakeLog log;
  log.append(
      {{0, 0, std::string(1000, 'x')}},
      {.codec = kafka::Codec::kZstd, .producer_id = 7, .producer_epoch = 0, .base_sequence = 0, .transactional = true});
  client::RecordReader reader(true, 100);
  const auto on_record = [](const client::ConsumedRecord&) { return true; };
  CHECK_FALSE(reader.read({{"t", 0}, log.batches[0], 0, 1, true, {}}, on_record));
  CHECK(reader.read({{"t", 0}, log.batches[0], 0, 1, true, {{7, 0}}}, on_record));
}

TEST_CASE("a following scan survives a leader change and a canceled call") {
  BrowseFixture f(2);
  const auto scan = f.run(RecordScan::open(*f.admin, {.selection = {.topic = "t"}, .follow = true})).value();
  CHECK(f.run(scan->next({}), ms(300))->empty());
  append_plain(f.logs[1], 2);
  f.fetch_error = kafka::ErrorCode::kNotLeaderOrFollower;
  CHECK(f.run(scan->next({}), ms(500))->empty());
  f.fetch_error = kafka::ErrorCode::kNone;
  scan->next({}).start();
  CHECK(offsets_of(*f.run(scan->next({}), ms(500))) == SeenOffsets{{1, {0, 1}}});
  f.fetch_error = kafka::ErrorCode::kTopicAuthorizationFailed;
  CHECK(f.run(scan->next({}), ms(500)).error().message == "the user lacks the Read permission on topic 't'");
}

TEST_CASE("a scan never continues at an offset that names another record") {
  BrowseFixture f(1);
  auto& topic = f.brokers.cluster.topics[0];
  topic.topic_id = {1, 1};
  append_plain(f.logs[0], 10);
  ScanOptions options{.selection = {.topic = "t"}, .follow = true};
  SUBCASE("from the beginning") {}
  SUBCASE("from the end") { options.start = LogPosition::end(); }
  const auto scan = f.run(RecordScan::open(*f.admin, options)).value();
  const auto next_records = [&] {
    AdminResult<std::vector<Record>> records;
    for (int i = 0; i < 5 && records && records->empty(); ++i) records = f.run(scan->next({}), ms(500));
    return records;
  };
  CHECK(next_records().value().size() == (options.start ? 0 : 10));

  // A clean election.
  ++topic.partitions[0].leader_epoch;
  f.logs[0].epoch_start = 10;
  append_plain(f.logs[0], 2);
  CHECK(offsets_of(next_records().value()) == SeenOffsets{{0, {10, 11}}});

  // An unclean election, after which the log grows beyond the scan's position.
  ++topic.partitions[0].leader_epoch;
  f.logs[0].epoch_start = 5;
  append_plain(f.logs[0], 2);
  const auto truncated = next_records();
  REQUIRE_FALSE(truncated);
  CHECK(truncated.error().message.contains("t-0: a new leader has truncated the log from offset 12 to 5"));
}

TEST_CASE("a scan does not continue in a topic that has been created again") {
  BrowseFixture f(1);
  f.brokers.cluster.topics[0].topic_id = {1, 1};
  append_plain(f.logs[0], 3);
  const auto scan = f.run(RecordScan::open(*f.admin, {.selection = {.topic = "t"}, .follow = true})).value();
  CHECK(f.run(scan->next({}))->size() == 3);
  f.brokers.cluster.topics[0].topic_id = {2, 2};
  f.logs[0] = {};
  append_plain(f.logs[0], 5);
  CHECK(f.run(scan->next({}), ms(500)).value().empty());
  const auto records = f.run(scan->next({}), ms(500));
  REQUIRE_FALSE(records);
  CHECK(records.error().message.starts_with("topic 't' was deleted and created again"));
}

// Makes broker 1 the leader of partition 0. It never becomes ready.
void lead_from_dead_broker(BrowseFixture& f, bool hangs) {
  f.brokers.cluster.brokers.push_back({1, "dead", 1001, std::nullopt});
  f.brokers.cluster.topics[0].partitions[0].leader_id = 1;
  (hangs ? f.connector.silent : f.connector.refuse) = [](const std::string& host, uint16_t) { return host == "dead"; };
}

TEST_CASE("a scan waits only once for the partitions that go offline together") {
  BrowseFixture f(6);
  for (FakeLog& log : f.logs) append_plain(log, 2);
  f.admin->set_timeout(1000);
  const auto scan = f.run(RecordScan::open(*f.admin, {.selection = {.topic = "t"}, .skip_unavailable = true})).value();
  for (auto& partition : f.brokers.cluster.topics[0].partitions) {
    ++partition.leader_epoch;
    if (partition.partition_index == 0) continue;
    partition.leader_id = -1;
    partition.offline_replicas = partition.isr_nodes;
  }
  size_t records = 0;
  for (int i = 0; i < 20 && !scan->done(); ++i) records += f.run(scan->next({}), ms(100)).value().size();
  CHECK((scan->done() && records == 2 && scan->left_out().size() == 5));
}

TEST_CASE("an offset lookup follows a failover, and then leaves the dead leader alone") {
  for (const bool hangs : {false, true}) {
    BrowseFixture f(2);
    append_plain(f.logs[0], 3);
    lead_from_dead_broker(f, hangs);
    f.executor.after(ms(2000), [&f] { f.brokers.cluster.topics[0].partitions[0].leader_id = 0; });
    const auto ends = f.run(list_offsets(*f.admin, {{{"t", 0}, {"t", 1}}}), ms(4000));
    CHECK((ends.at({"t", 0}) == 3 && ends.at({"t", 1}) == 0));
    const int lookups = f.brokers.metadata_requests;
    f.executor.advance(ms(10'000));
    CHECK(f.brokers.metadata_requests == lookups);
  }
}

TEST_CASE("a scan that opens during a failover does not fetch from the hung leader") {
  BrowseFixture f(1);
  append_plain(f.logs[0], 3);
  lead_from_dead_broker(f, true);
  f.executor.after(ms(2000), [&f] { f.brokers.cluster.topics[0].partitions[0].leader_id = 0; });
  CHECK(f.run(read_page(*f.admin, {.selection = {.topic = "t"}}), ms(5000))->records.size() == 3);
}

TEST_CASE("an offset lookup without a leader ends at the API timeout") {
  for (const BrokerId leader : {1, -1}) {
    BrowseFixture f(2);
    lead_from_dead_broker(f, false);
    f.executor.after(ms(1000), [&f, leader] { f.brokers.cluster.topics[0].partitions[0].leader_id = leader; });
    f.admin->set_timeout(3000);
    const auto ends = f.run(list_offsets(*f.admin, {{{"t", 0}, {"t", 1}}}), ms(3200));
    CHECK((!ends.at({"t", 0}) && ends.at({"t", 1}) == 0));
  }
}

TEST_CASE("an offset lookup ends when the client's calls are aborted") {
  BrowseFixture f(1);
  lead_from_dead_broker(f, true);
  f.executor.after(ms(100), [&f] { f.admin->calls().abort_calls(client::Rejection{"Exception", "wrong password"}); });
  CHECK(f.run(list_offsets(*f.admin, {{{"t", 0}}}), ms(1000)).at({"t", 0}).error().code == AdminErrc::kAuthentication);
}

TEST_CASE("a request that waits for its connection may outlive the admin client") {
  BrowseFixture f(1);
  f.connector.silent = [](const std::string&, uint16_t) { return true; };
  alignas(AdminCalls) std::byte storage[sizeof(AdminCalls)];
  AdminCalls* calls = new (storage) AdminCalls(*f.kafka_client, 1000);
  calls->fetch_nodes("listNodes", [](const auto&) { FAIL("the call was canceled"); });
  f.executor.settle();
  std::destroy_at(calls);
  std::ranges::fill(storage, std::byte{0xff});
  f.connector.conn(f.connector.last()).handler->on_connected(f.connector.last());
  f.executor.settle();
  CHECK(f.brokers.metadata_requests == 1);
}

TEST_CASE("filters match bytes, fold case and do not backtrack") {
  using enum RecordCondition::Match;
  const auto accepts = [](RecordCondition::Match match, std::string text, bool ignore_case, std::string_view value) {
    const auto filter = RecordFilter::compile({{RecordCondition::Field::kValue, match, std::move(text), ignore_case}});
    return filter.value().accepts({.has_value = true, .key = {}, .value = as_bytes(value)});
  };
  CHECK(accepts(kContains, "\xff", false, "a\xffz"));
  CHECK(accepts(kContains, "ÄR.", true, "\xff bär."));
  CHECK(!accepts(kContains, "ÄR.", true, "bärs"));
  CHECK(!accepts(kEquals, "a", true, "AB"));
  CHECK(!accepts(kRegex, "(a+)+$", false, std::string(100'000, 'a') + "!"));
  CHECK(RecordFilter::compile({{.match = kRegex, .text = "("}}).error().code == AdminErrc::kInvalidPattern);
}

TEST_CASE("a search finds its text at any position of a field") {
  Rng rng(1);
  const auto letters = [&](size_t count, std::string_view alphabet) {
    std::string text(count, ' ');
    for (char& c : text) c = alphabet[rng.below(alphabet.size())];
    return text;
  };
  for (int i = 0; i < 3000; ++i) {
    const std::string text = letters(rng.below(i % 2 == 0 ? 5 : 80), "ab\xff");
    std::string value = letters(rng.below(300), i % 3 == 0 ? "ab\xff" : "cd");
    if (rng.below(2) == 0) value.insert(rng.below(value.size() + 1), text);
    const RecordFilter filter = RecordFilter::compile({{.text = text}}).value();
    REQUIRE(filter.accepts({.has_value = true, .key = {}, .value = as_bytes(value)}) == value.contains(text));
  }
}

TEST_CASE("the JSON form of a record is lossless") {
  const Record record{"t",
                      1,
                      INT64_MAX,
                      INT64_MAX,
                      client::ConsumedRecord::Time::kCreate,
                      "",
                      std::nullopt,
                      {{"h", "\xff"}, {"h", std::nullopt}, {"\xc0", std::string(1, '\0')}}};
  const std::string text = boost::json::serialize(boost::json::value_from(record));
  CHECK(text == R"({"topic":"t","partition":1,"offset":9223372036854775807,"timestamp":9223372036854775807,)"
                R"("timestamp_type":"create","key":"","value":null,"headers":[{"key":"h","value":{"base64":"/w=="}},)"
                R"({"key":"h","value":null},{"key":{"base64":"wA=="},"value":"\u0000"}]})");
  CHECK((parse_record(text).value() == NewRecord{1, INT64_MAX, "", std::nullopt, record.headers}));
  for (const char* bad : {"", "[]", "{}", R"({"value":1})", R"({"value":"","vaule":""})", R"({"value":{"base64":"?"}})",
                          R"({"value":"","partition":-1})", R"({"value":"","headers":[{"key":null,"value":""}]})"}) {
    CHECK_MESSAGE(!parse_record(bad), bad);
  }
}

TEST_CASE("a cursor has a compact text form") {
  const Cursor cursor{Direction::kBackward, {{0, 35}, {1, 0}, {40, INT64_MAX}}};
  CHECK(cursor.text() == "bz.0.14_1y2p0ij32e8e7");
  CHECK((Cursor::parse(cursor.text()).value() == cursor));
  for (const char* bad : {"", "x1", "f.", "f-1", "f1.0_1", "f1_", "f1y2p0ij32e8e8", "fzzzzzzz_1"}) {
    CHECK_MESSAGE(!Cursor::parse(bad), bad);
  }
}

// Each group has committed the offset in its name for partition 0.
std::vector<GroupRecordLag> lags_at(BrowseFixture& f, const std::vector<Offset>& commits) {
  f.brokers.on<kafka::DescribeGroupsRequest, kafka::DescribeGroupsResponse>([](const auto& request, int16_t) {
    kafka::DescribeGroupsResponse response;
    for (const auto& id : request.groups) {
      response.groups.emplace_back().group_id = id;
      response.groups.back().group_state = "Empty";
    }
    return response;
  });
  f.brokers.on<kafka::OffsetFetchRequest, kafka::OffsetFetchResponse>([](const auto& request, int16_t) {
    kafka::OffsetFetchResponse response;
    for (const auto& group : request.groups) {
      response.groups.emplace_back().group_id = group.group_id;
      topic_entry(response.groups.back().topics, "t").partitions.emplace_back().committed_offset =
          std::stoll(group.group_id);
    }
    return response;
  });
  LagOptions options{.with_partitions = true};
  for (const Offset offset : commits) options.groups.emplace(std::to_string(offset), 0);
  return f.run(measure_lag(*f.admin, std::move(options))).value();
}

TEST_CASE("the lag counts records, not offsets") {
  BrowseFixture f(2);
  FakeLog& log = f.logs[0];
  log.start = 3;
  log.end = 5000;
  log.append_transaction({{0, f.executor.now().wall_ms - 60'000, "a"}, {9, 0, "b"}}, true);
  log.append_transaction({{0, 0, "c"}}, false);
  const GroupRecordLag behind = lags_at(f, {0}).at(0);
  CHECK((behind.lag.records == 2 && !behind.lag.estimated && behind.lag.time_ms == 60'000));
  CHECK(behind.partitions.at(0).next_record == 5000);
  CHECK((behind.uncommitted_count == 1 && !behind.partitions.at(1).committed && behind.partitions.at(1).end == 0));
  for (const GroupRecordLag& group : lags_at(f, {5010, 5013, 9999})) {
    CHECK((group.lag.records == 0 && !group.lag.estimated && group.lag.time_ms == 0));
  }
  f.fetch_error = kafka::ErrorCode::kTopicAuthorizationFailed;
  const RecordLag denied = lags_at(f, {5010}).at(0).lag;
  CHECK((denied.records == 3 && denied.estimated && !denied.time_ms));
}

TEST_CASE("a partition without a commit counts from its start, and an offset beyond the end does not reduce that") {
  BrowseFixture f(2);
  f.logs[1].append({{0, 0, "a"}, {1, 0, "b"}});
  const GroupRecordLag group = lags_at(f, {INT64_MAX}).at(0);
  CHECK((group.lag.records == 2 && group.lag.estimated && group.partitions.at(1).next_record == 0));
}

TEST_CASE("the requests for the lag of many groups are bounded") {
  BrowseFixture f(1);
  f.logs[0].end = 5000;
  f.logs[0].append({{0, 0, "a"}, {2000, 0, "b"}});
  std::vector<Offset> commits;
  for (Offset offset = 0; offset < 400; ++offset) commits.push_back(offset);
  for (const GroupRecordLag& group : lags_at(f, commits)) CHECK((group.lag.estimated && group.lag.records >= 2001));
  CHECK(f.fetches <= 200);
}

TEST_CASE("a record is sent again if its leader does not know the partition yet") {
  BrowseFixture f(1);
  int attempts = 0;
  f.brokers.on<kafka::ProduceRequest, kafka::ProduceResponse>([&attempts](const auto&, int16_t) {
    kafka::ProduceResponse response;
    auto& partition = topic_entry(response.responses, "t").partition_responses.emplace_back();
    partition.base_offset = 7;
    if (++attempts < 3) partition.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
    return response;
  });
  ProduceOptions options;
  options.topic = "t";
  options.records.emplace_back();
  options.targets.emplace_back();
  const auto produced = f.run(produce_records(*f.admin, std::move(options)), ms(1000));
  REQUIRE(produced);
  CHECK(attempts == 3);
  CHECK((produced->at(0).offset == 7 && !produced->at(0).maybe_duplicated));
}

TEST_CASE("a broker gets a moment to learn of a new topic") {
  BrowseFixture f(2);
  f.brokers.cluster.brokers.push_back({1, "b1", 1000, std::nullopt});
  TimePoint known_from;
  f.brokers.edit_metadata = [&](ConnId, kafka::MetadataResponse& response) {
    if (f.executor.now().mono >= known_from) return;
    for (auto& topic : response.topics) {
      topic.error_code = kafka::ErrorCode::kUnknownTopicOrPartition;
      topic.partitions.clear();
    }
  };
  known_from = f.executor.now().mono + ms(100);
  CHECK(f.run(await_topic(*f.admin, "t", {1}), ms(1000)));

  known_from = f.executor.now().mono + ms(60'000);
  const auto missing = f.run(await_topic(*f.admin, "t", {1}), ms(1000));
  REQUIRE_FALSE(missing);
  CHECK(missing.error().message == "topic 't' does not exist");
}

TEST_CASE("waiting for the metadata of a topic includes the slowest broker") {
  BrowseFixture f(2);
  f.brokers.cluster.brokers.push_back({1, "b1", 1000, std::nullopt});
  bool lagging = true, done = false;
  f.brokers.edit_metadata = [&](ConnId conn, kafka::MetadataResponse& response) {
    if (!lagging || !f.connector.peer(conn).starts_with("b1/")) return;
    for (auto& topic : response.topics) topic.partitions.pop_back();
  };
  const auto wait = [](Client& admin_client, bool& finished) -> Task<void> {
    std::vector<std::string> names(1, "t");
    co_await await_topic_metadata(admin_client, std::move(names), 2);
    finished = true;
  };
  Task<void> task = wait(*f.admin, done);
  task.start();
  f.executor.advance(ms(1000));
  CHECK(!done);
  lagging = false;
  f.executor.advance(ms(100));
  CHECK(done);
}

}  // namespace
}  // namespace kz::admin
