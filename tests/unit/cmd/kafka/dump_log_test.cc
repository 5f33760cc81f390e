// Output of kafka-dump-log. Expected texts come from Apache's tool (tests/golden/kafka_dump), and for corrupt files
// from DumpLogSegments.scala @ 3.4.0.
#include <doctest/doctest.h>

#include <map>

#include "cmd/kafka/dump/dump_file.h"
#include "core/kafka/record/builder.h"
#include "core/kafka/record/legacy.h"
#include "core/kafka/storage_format/consumer_group_records.h"
#include "core/kafka/storage_format/group_records.h"
#include "core/kafka/storage_format/transaction_records.h"
#include "tests/fuzz/memory_fs.h"

namespace kz::cmd::dump_log_test {

namespace {

constexpr const char* kLogName = "/l/00000000000000000000.log";

struct Dumped {
  std::string out, err, thrown;
  DumpFindings findings;
};

Dumped dump(storage::FileSystem& fs, const std::string& file, const DumpOptions& options) {
  Dumped d;
  const auto done = dump_file(
      fs, file, options, [&](std::string_view text) { d.out += text; }, [&](std::string_view text) { d.err += text; },
      d.findings);
  if (!done) d.thrown = done.error().exception + ": " + done.error().message;
  return d;
}

DumpOptions everything() {
  DumpOptions o;
  o.batches = {.records = true, .contents = true};
  return o;
}

std::string batch(Offset base, std::vector<std::pair<std::string, std::optional<std::string>>> records,
                  kafka::Codec codec = kafka::Codec::kNone) {
  kafka::BatchBuilder builder({.codec = codec, .base_offset = base, .leader_epoch = 0});
  for (const auto& [key, value] : records) {
    builder.append(1000 + base, as_bytes(key), value ? std::optional(as_bytes(*value)) : std::nullopt);
  }
  return std::string(builder.finish().text());
}

std::string records_of(const std::string& out) {
  std::string lines;
  for (size_t at = 0; at < out.size();) {
    const size_t end = out.find('\n', at);
    if (out[at] == '|') lines += out.substr(at, end + 1 - at);
    at = end + 1;
  }
  return lines;
}

std::string big_endian(int32_t value) {
  std::string out;
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(value >> shift);
  return out;
}

}  // namespace

TEST_CASE("every file of a real broker is printed as Apache's tool prints it") {
  for (const char* partition : {"t-0", "x-0"}) {
    const auto expected =
        storage::posix_fs().read_file(std::string(KZ_SOURCE_DIR "/tests/golden/kafka_dump/") + partition + ".txt");
    REQUIRE(expected);
    std::string printed;
    for (size_t at = 0; (at = expected->find("Dumping ", at)) != std::string::npos; ++at) {
      const std::string file = expected->substr(at + 8, expected->find('\n', at) - at - 8);
      const Dumped d = dump(storage::posix_fs(), file, everything());
      printed += d.out;
      CHECK(d.err + d.thrown + d.findings.text() == "");
    }
    CHECK(printed == *expected);
  }
}

TEST_CASE("records of internal topics are decoded") {
  const auto text = [](const Slice& s) { return std::string(s.text()); };
  const std::string commit = text(encode_versioned(kafka::OffsetCommitKey{"g", "foo", 0}, 1));
  const std::string group = text(encode_versioned(kafka::GroupMetadataKey{"g"}, 2));
  const kafka::GroupMetadataValue members{.protocol_type = "mine",
                                          .generation = 3,
                                          .protocol = "p",
                                          .members = {{.member_id = "m", .assignment = Slice::copy_of("\x01\xab")}}};
  fuzz::MemoryFs groups(
      {{kLogName, batch(0, {{commit, text(encode_versioned(kafka::OffsetCommitValue{.offset = 5}, 3))},
                            {commit, std::nullopt},
                            {group, text(encode_versioned(members, 3))}})}});
  DumpOptions options = everything();
  options.batches.record_lines = false;
  options.decoder.kind = DecoderKind::kOffsets;
  const std::string key = R"(| key: {"type":"1","data":{"group":"g","topic":"foo","partition":0}} payload: )";
  const std::string printed = records_of(dump(groups, kLogName, options).out);
  CHECK(printed.starts_with(key + R"({"version":"3","data":{"offset":5,"leaderEpoch":-1,)"));
  CHECK(printed.contains(key + "<DELETE>\n"));
  CHECK(
      printed.contains(R"(| key: {"type":"2","data":{"group":"g"}} payload: {"version":"3","data":{"protocolType":)"));
  CHECK(printed.ends_with("\"subscription\":\"\",\"assignment\":\"Aas=\"}]}}\n"));

  const std::string id = text(encode_versioned(kafka::TransactionLogKey{"tx"}, 0));
  const kafka::TransactionLogValue ongoing{.producer_id = 7,
                                           .producer_epoch = 1,
                                           .transaction_timeout_ms = 60000,
                                           .transaction_status = 1,
                                           .transaction_partitions = {{{"foo", {0}}}},
                                           .transaction_last_update_timestamp_ms = 9};
  fuzz::MemoryFs transactions({{kLogName, batch(0, {{id, text(encode_versioned(ongoing, 0))}})}});
  options.decoder.kind = DecoderKind::kTransactions;
  CHECK(records_of(dump(transactions, kLogName, options).out) ==
        "| key: transaction_metadata::transactionalId=tx payload: producerId:7,producerEpoch:1,state=Ongoing,"
        "partitions=[foo-0],txnLastUpdateTimestamp=9,txnTimeoutMs=60000\n");
}

TEST_CASE("KRaft metadata records are printed as JSON, and undecodable ones as errors") {
  // Frame 1, PartitionChangeRecord (5) version 0: partition 1, a zero topic id, and a new leader in tag 1.
  std::string change("\x01\x05\x00\x00\x00\x00\x01", 7);
  change += std::string(16, '\0') + std::string("\x01\x01\x04\x00\x00\x00\x02", 7);
  fuzz::MemoryFs fs({{kLogName, batch(0, {{"", change}, {"", std::string("\x01\x63\x00", 3)}})}});
  DumpOptions options = everything();
  options.decoder.kind = DecoderKind::kClusterMetadata;
  options.batches.record_lines = false;
  CHECK(dump(fs, kLogName, options)
            .out.ends_with(" payload: {\"type\":\"PARTITION_CHANGE_RECORD\",\"version\":0,\"data\":{\"partitionId\":1,"
                           "\"topicId\":\"AAAAAAAAAAAAAAAAAAAAAA\",\"leader\":2}}\n"
                           " payload: Error at 1, skipping. "
                           "org.apache.kafka.common.errors.UnsupportedVersionException: Unknown metadata id "
                           "99\n"));
}

TEST_CASE("records of groups that use the consumer protocol") {
  DumpOptions options = everything();
  options.batches.record_lines = false;
  options.decoder.kind = DecoderKind::kOffsets;
  const std::string key(kafka::encode_versioned(kafka::ConsumerGroupMetadataKey{"g"}, 3).text());
  const std::string value(kafka::encode_versioned(kafka::ConsumerGroupMetadataValue{2, 7}, 0).text());
  fuzz::MemoryFs fs({{kLogName, batch(0, {{key, value}, {key, std::nullopt}})}});
  const std::string shown = R"(| key: {"type":"3","data":{"groupId":"g"}} payload: )";
  CHECK(records_of(dump(fs, kLogName, options).out) ==
        shown + R"({"version":"0","data":{"epoch":2,"metadataHash":7}})" + "\n" + shown + "<DELETE>\n");
}

// Records that Apache Kafka 4.4.0 wrote, and what its tool prints of them.
TEST_CASE("records of share groups and of tiered storage") {
  const auto bytes = [](std::string_view hex) {
    std::string out;
    for (size_t i = 0; i < hex.size(); i += 2) {
      out += static_cast<char>(std::stoi(std::string(hex.substr(i, 2)), nullptr, 16));
    }
    return out;
  };
  DumpOptions options = everything();
  options.batches.record_lines = false;
  options.decoder.kind = DecoderKind::kShareState;
  const std::string place = "0001670000000000000001000000000000000200000003";
  const std::string snapshot = bytes("0000" + place), update = bytes("0001" + place);
  fuzz::MemoryFs shares(
      {{kLogName, batch(0, {{snapshot, bytes("0000000000010000000200000003000000000000000400000000000000060000000000000"
                                             "00702000000000000000800000000000000090200010001000400000005")},
                            {update, bytes("00000000000100000003ffffffffffffffff0100")},
                            {snapshot, std::nullopt},
                            {bytes("000901"), "x"}})}});
  const std::string where = "\"data\":{\"groupId\":\"g\",\"topicId\":\"AAAAAAAAAAEAAAAAAAAAAg\",\"partition\":3}}";
  CHECK(
      records_of(dump(shares, kLogName, options).out) ==
      "| key: {\"type\":\"0\"," + where +
          " payload: {\"version\":\"0\",\"data\":{\"snapshotEpoch\":1,\"stateEpoch\":2,\"leaderEpoch\":3,"
          "\"startOffset\":4,\"deliveryCompleteCount\":5,\"createTimestamp\":6,\"writeTimestamp\":7,\"stateBatches\":["
          "{\"firstOffset\":8,\"lastOffset\":9,\"deliveryState\":2,\"deliveryCount\":1}]}}\n"
          "| key: {\"type\":\"1\"," +
          where +
          " payload: {\"version\":\"0\",\"data\":{\"snapshotEpoch\":1,\"leaderEpoch\":3,\"startOffset\":-1,"
          "\"stateBatches\":[]}}\n"
          "| key: {\"type\":\"0\"," +
          where +
          " payload: <DELETE>\n"
          "| key: Unknown record type 9 at offset 3, skipping.\n");

  options.decoder.kind = DecoderKind::kRemoteLog;
  const std::string segment = "02740000000000000001000000000000000200000003000000000000000005000000000000000600";
  const std::string id =
      "{remoteLogSegmentId=RemoteLogSegmentId{topicIdPartition=AAAAAAAAAAEAAAAAAAAAAg:t-3, "
      "id=AAAAAAAAAAUAAAAAAAAABg}, ";
  fuzz::MemoryFs remote(
      {{kLogName,
        batch(0, {{"", bytes("010000" + segment +
                             "000000000000000a00000000000000140000000100000000000003e800000000000007d003000000"
                             "00000000000000000a0000000002000000000000000f000000012c000001000101")},
                  {"", bytes("010100" + segment + "0000000100000000000008340301fe0100")},
                  {"", bytes("01020002740000000000000001000000000000000200000003000000000100000000000008980000")},
                  {"", bytes("09")}})}});
  const std::string out = dump(remote, kLogName, options).out;
  for (const std::string& line :
       {"RemoteLogSegmentMetadata" + id +
            "startOffset=10, endOffset=20, brokerId=1, maxTimestampMs=1000, eventTimestampMs=2000, "
            "segmentLeaderEpochs={0=10, 2=15}, segmentSizeInBytes=300, customMetadata=Optional.empty, "
            "state=COPY_SEGMENT_STARTED, txnIdxEmpty=true}",
        "RemoteLogSegmentMetadataUpdate" + id +
            "customMetadata=Optional[CustomMetadata{2 bytes}], state=COPY_SEGMENT_FINISHED, eventTimestampMs=2100, "
            "brokerId=1}",
        std::string("RemotePartitionDeleteMetadata{topicPartition=AAAAAAAAAAEAAAAAAAAAAg:t-3, "
                    "state=DELETE_PARTITION_MARKED, eventTimestampMs=2200, brokerId=1}"),
        std::string("Error at offset 3, skipping. Could not deserialize metadata record due to unknown frame version "
                    "9(only frame version 1 is supported)")}) {
    CAPTURE(line);
    CHECK(out.find(" payload: " + line + "\n") != std::string::npos);
  }
}

TEST_CASE("a large log is printed in order, and offset gaps are found across chunks") {
  std::string log;
  for (Offset base = 0; base < 600; base += 2) {
    log += batch(base, {{"k", std::string(10000, 'v')}, {"k", "w"}},
                 base % 4 == 0 ? kafka::Codec::kLz4 : kafka::Codec::kNone);
    if (base == 400) base += 10;
  }
  fuzz::MemoryFs fs({{kLogName, log}});
  DumpOptions options;
  options.batches.records = true;
  const Dumped d = dump(fs, kLogName, options);
  Offset expected = 0;
  size_t lines = 0;
  for (size_t at = 0; (at = d.out.find("\n| offset: ", at)) != std::string::npos; ++at, ++lines) {
    CHECK(d.out.substr(at + 11, d.out.find(' ', at + 11) - at - 11) == std::to_string(expected));
    expected += expected == 401 ? 11 : 1;
  }
  CHECK(lines == 590);
  CHECK(d.findings.text() == std::string("Non-consecutive offsets in ") + kLogName + "\n  401 is followed by 412\n");
}

TEST_CASE("dump-log can print JSON lines") {
  const std::string log = batch(5, {{"k", "a\"b"}, {"", std::nullopt}});
  const std::string index = "/l/00000000000000000000.index";
  fuzz::MemoryFs fs({{kLogName, log}, {index, big_endian(6) + big_endian(0)}});
  DumpOptions options = everything();
  options.batches.json = true;
  const std::string out = dump(fs, kLogName, options).out;
  const size_t crc = out.find(",\"crc\":");
  CHECK(
      out.substr(0, crc) ==
      std::string("{\"kind\":\"file\",\"name\":\"") + kLogName +
          "\"}\n{\"kind\":\"batch\",\"position\":0,\"size\":" + std::to_string(log.size()) +
          ",\"magic\":2,\"base_offset\":5,\"last_offset\":6,\"records\":2,\"codec\":\"none\",\"max_timestamp\":1005,"
          "\"log_append_time\":false,\"leader_epoch\":0,\"producer_id\":-1,\"producer_epoch\":-1,\"base_sequence\":-1,"
          "\"transactional\":false,\"control\":false");
  CHECK(out.substr(out.find('\n', crc) + 1) ==
        "{\"kind\":\"record\",\"offset\":5,\"timestamp\":1005,\"key_size\":1,\"value_size\":3,\"sequence\":-1,"
        "\"headers\":[],\"key\":\"k\",\"value\":\"a\\\"b\"}\n"
        "{\"kind\":\"record\",\"offset\":6,\"timestamp\":1005,\"key_size\":0,\"value_size\":-1,\"sequence\":-1,"
        "\"headers\":[],\"key\":\"\",\"value\":null}\n");
  CHECK(dump(fs, index, options).out.ends_with("\n{\"kind\":\"index_entry\",\"offset\":6,\"position\":0}\n"));
}

TEST_CASE("legacy messages are printed") {
  Buffer set;
  kafka::write_legacy(set, 1, 3, 77, false, as_bytes("k"), as_bytes("v"));
  fuzz::MemoryFs fs({{kLogName, std::string(as_text(set.bytes()))}});
  const std::string out = dump(fs, kLogName, everything()).out;
  const std::string crc = out.substr(out.find("crc: ") + 5, out.find(" isvalid") - out.find("crc: ") - 5);
  CHECK(out.substr(out.find("offset: 3")) ==
        "offset: 3 position: 0 CreateTime: 77 size: 36 magic: 1 compresscodec: none crc: " + crc +
            " isvalid: true\n| offset: 3 CreateTime: 77 keySize: 1 valueSize: 1 isValid: true crc: " + crc +
            "} key: k payload: v\n");
}

TEST_CASE("corruption ends the output at the same point as in Apache's tool") {
  const std::string good = batch(0, {{"k", "v"}});
  std::string broken = batch(1, {{"k", "v"}, {"l", "w"}});
  broken[61] = 'z';  // the first record's length
  const std::map<std::string, std::string> files{
      {"/l/00000000000000000000.log", good + good.substr(0, 40)},
      {"/l/00000000000000000001.log", good + std::string(100, '\0')},
      {"/l/00000000000000000002.log", good + broken},
      {"/l/00000000000000000003.log", ""},
  };
  fuzz::MemoryFs fs(files);
  const auto file = [&](int i) { return dump(fs, std::next(files.begin(), i)->first, everything()); };
  CHECK(file(0).out.ends_with("payload: v\nFound 40 invalid bytes at the end of 00000000000000000000.log\n"));
  CHECK(file(1).out.ends_with("payload: v\n"));
  CHECK(
      file(1).thrown ==
      "org.apache.kafka.common.errors.CorruptRecordException: Found record size 0 smaller than minimum record overhead "
      "(14) in file /l/00000000000000000001.log.");
  CHECK(file(2).out.ends_with("isvalid: false\n"));
  CHECK(file(2).thrown ==
        "org.apache.kafka.common.InvalidRecordException: Invalid record size: expected 61 bytes in record payload, but "
        "instead the buffer has only 17 remaining bytes.");
  CHECK(file(3).out == "Dumping /l/00000000000000000003.log\nLog starting offset: 3\n");
  CHECK(dump(fs, "/l/00000000000000000009.log", {}).thrown ==
        "java.nio.file.NoSuchFileException: /l/00000000000000000009.log");
  CHECK(dump(fs, "/l/leader-epoch-checkpoint", {}).thrown.starts_with("java.lang.StringIndexOutOfBoundsException"));
  CHECK(dump(fs, "/l/partition.metadata", {}).err == "Ignoring unknown file /l/partition.metadata\n");
}

TEST_CASE("index entries that do not match the log are reported") {
  const std::string first = batch(0, {{"k", "v"}}), second = batch(1, {{"k", "v"}, {"k", "v"}});
  const std::string index = "/l/00000000000000000000.index", times = "/l/00000000000000000000.timeindex";
  const auto position = static_cast<int32_t>(first.size());
  fuzz::MemoryFs fs(
      {{kLogName, first + second},
       {index, big_endian(1) + big_endian(position) + big_endian(2) + big_endian(0) + std::string(16, '\0')},
       {times, big_endian(0) + big_endian(1001) + big_endian(2) + big_endian(0) + big_endian(999) + big_endian(1)}});
  Dumped d = dump(fs, index, {});
  CHECK(d.out ==
        "Dumping " + index + "\noffset: 1 position: " + std::to_string(position) + "\noffset: 2 position: 0\n");
  CHECK(d.findings.text() ==
        "Mismatches in :" + index + "\n  Index offset: 2, log offset: 0\n  Index offset: 1, log offset: 2\n");
  d = dump(fs, times, {});
  CHECK(d.out == "Dumping " + times + "\ntimestamp: 1001 offset: 2\ntimestamp: 999 offset: 1\n");
  CHECK(d.findings.text() ==
        "The following indexed offsets are not found in the log.\nIndexed offset: 1, found log offset: 2\n");
  DumpOptions sanity;
  sanity.index_sanity_only = true;
  CHECK(dump(fs, index, sanity).out.ends_with(index + " passed sanity check.\n"));
  CHECK(dump(fs, times, sanity).thrown.starts_with("kafka.log.CorruptIndexException: Corrupt time index found"));
}

}  // namespace kz::cmd::dump_log_test
