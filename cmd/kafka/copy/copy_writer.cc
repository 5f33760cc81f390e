#include "cmd/kafka/copy/copy_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <thread>

#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/end_signal.h"
#include "cmd/process/wall_clock.h"
#include "core/admin/browse/record_scan.h"
#include "core/admin/browse/topic_offsets.h"
#include "core/base/backoff.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr size_t kCopyRunsPerRecord = 5000;
constexpr size_t kCopyRequestBytesMax = size_t{64} << 20;  // the topic's max.message.bytes should decide
constexpr ExponentialBackoff kCopyStatePolls{ms(1), ms(100)};
constexpr int kCopyStatePollsBeforeHint = 25;

std::unexpected<ToolError> copy_write_error(const std::string& exception_and_message, ToolError error) {
  const auto is = [&](const char* name) { return exception_and_message.contains(name); };
  if (is("ProducerFenced") || is("InvalidProducerEpoch")) {
    error = message_only_error("another run of this copy has taken over, or its transaction has timed out",
                               "if no other run is active, the same command continues the copy");
  } else if (is("AuthorizationException")) {
    error.hint = destination_permissions_hint();
  } else if (is("RecordTooLarge")) {
    error.hint = "raise the topic's max.message.bytes; the same command then continues the copy";
  } else if (is("InvalidRecord")) {
    error.hint = is("without key") ? "copy to a topic without cleanup.policy=compact" : "";
  }
  return std::unexpected(at_destination(std::move(error)));
}

}  // namespace

CopyWriter::~CopyWriter() {
  if (in_transaction_) (void)sink_->end_transaction(false);
}

Done CopyWriter::open(kafka::Codec codec) {
  ClientConfig& config = cluster_.producer;
  const bool has_codec = config.has("compression.type");
  config.set("acks", "all");
  config.set("enable.idempotence", "true");
  config.set_default("max.request.size", std::to_string(kCopyRequestBytesMax));
  config.set_default("client.id", "kz-copy");
  KZ_RETURN_IF_ERROR(config.check());
  KZ_TRY(ProducerSetup setup, producer_setup(config));
  setup.kafka.target = cluster_.target;
  setup.kafka.allow_auto_topic_creation = false;
  setup.kafka.bootstrap_responded = true;
  setup.producer.transactional_id = kCopyTransactionPrefix + job_;
  if (!has_codec) setup.producer.codec = codec;
  sink_ = std::make_unique<RecordSink>(config, std::move(setup), topic_.name,
                                       [this](const client::Delivery& delivery) { on_delivery(delivery); });
  sink_->fill_batches(large_batch_bytes(topic_.config, topic_.info.partitions.size()));

  put_state("claim", {});
  KZ_RETURN_IF_ERROR(end_transaction());
  const Done read = read_state("", [this](std::string_view key, int32_t partition, std::vector<int64_t> numbers) {
    lacks_runs_ = lacks_runs_ || key == "no-runs";
    if (key == "written" && numbers.size() == 1) earlier_records_ = numbers.front();
    if (key == "times" && numbers.size() == 2) times_ = numbers;
    if (key.starts_with("position/") && numbers.size() == 1) positions_[partition] = numbers.front();
  });
  return read.and_then([this] { return check_progress(); }).transform_error(at_destination);
}

Done CopyWriter::check_progress() {
  if (times_.empty() && !positions_.empty()) {
    return std::unexpected(message_only_error(
        fmt::format("the oldest records of {} were deleted, so the copy's progress is incomplete", kCopyStateTopic),
        "copy to a new topic"));
  }
  // Without topic ids, a destination that is created again has the same job, whose progress would skip its records.
  if (!topic_.info.id.is_zero()) return {};
  KZ_TRY(const admin::OffsetsByPartition ends, log_ends_of(*cluster_.session, topic_, admin::offset_spec::kLatest));
  if (std::ranges::fold_left(ends | std::views::values, Offset{0}, std::plus()) >= earlier_records_) return {};
  return std::unexpected(message_only_error(
      topic_.name + " was created again after a copy, and its brokers have no topic ids", "copy to a new name"));
}

// Visits the job's committed records whose keys continue with `prefix`.
Done CopyWriter::read_state(const std::string& prefix, const Visit& visit) {
  AdminSession& session = *cluster_.session;
  const auto end_of_state = [&](bool read_committed) {
    return session.run(admin::require_offsets,
                       {{{kCopyStateTopic, 0}}, admin::offset_spec::kLatest, {}, read_committed});
  };
  // An open transaction of another job hides the records behind it.
  KZ_TRY(const admin::OffsetsByPartition end, end_of_state(false));
  for (int polls = 0;; ++polls) {
    KZ_TRY(const admin::OffsetsByPartition stable, end_of_state(true));
    if (stable.at(0) >= end.at(0)) break;
    if (end_signal() != 0) return std::unexpected(message_only_error("interrupted"));
    if (polls == kCopyStatePollsBeforeHint) hint("waiting for the transaction of another copy to end or to expire");
    std::this_thread::sleep_for(kCopyStatePolls.delay(polls));
  }

  admin::ScanOptions options{.selection = {.topic = kCopyStateTopic, .partitions = {0}}};
  KZ_TRY(options.selection.filter,
         admin::RecordFilter::compile({{.field = admin::RecordCondition::Field::kKey, .text = job_ + "/" + prefix}}));
  KZ_TRY(const auto scan, session.run(admin::RecordScan::open, options));
  while (!scan->done()) {
    KZ_TRY(const std::vector<admin::Record> records, session.run([&](admin::Client&) { return scan->next({}); }));
    for (const admin::Record& record : records) {
      const std::string_view key = std::string_view(*record.key).substr(job_.size() + 1);
      auto numbers = decode_copy_numbers(record.value.value_or(""));
      if (!numbers) {
        return std::unexpected(message_only_error(
            fmt::format("the copy's progress at offset {} of {} is invalid", record.offset, kCopyStateTopic),
            "copy to a new topic"));
      }
      std::string_view rest = key.substr(key.find('/') + 1);
      visit(key, take_integer<int32_t>(rest).value_or(-1), std::move(*numbers));
    }
  }
  // A new leader's end may be behind for a moment.
  if (scan->cursor().offsets.at(0) >= end.at(0)) return {};
  return std::unexpected(
      message_only_error("the copy's progress could not be read to its end", "run the command again"));
}

Done CopyWriter::for_each_run(const std::function<void(int32_t, const CopiedRun&)>& visit) {
  return read_state("runs/", [&](std::string_view, int32_t partition, const std::vector<int64_t>& numbers) {
    for (const CopiedRun& run : runs_of_numbers(numbers)) visit(partition, run);
  });
}

void CopyWriter::put_state(const std::string& key, std::span<const int64_t> numbers) {
  const std::string name = job_ + "/" + key, value = encode_copy_numbers(numbers);
  const client::ProducerRecord record{kCopyStateTopic, 0, as_bytes(name), as_bytes(value), {}, wall_ms()};
  in_transaction_ = true;
  sink_->send({&record, 1});
}

void CopyWriter::on_delivery(const client::Delivery& delivery) {
  if (!keeps_runs_ || !delivery.ok() || delivery.topic != topic_.name) return;
  lacks_offsets_ = lacks_offsets_ || delivery.base_offset < 0;
  std::vector<CopiedRun>& runs = runs_[delivery.partition];
  for (Offset next = delivery.base_offset; const client::DeliveredRecord& record : delivery.records)
    add_to_runs(runs, static_cast<Offset>(record.token), next++);
}

Done CopyWriter::check_sink() {
  auto failed = sink_->failure();
  return failed ? copy_write_error(failed->error.to_string(), failed->error) : Done();
}

Done CopyWriter::send(std::span<const client::ProducerRecord> records) {
  if (records.empty()) return {};
  in_transaction_ = true;
  sent_records_ += std::ssize(records);
  sink_->send(records);
  return check_sink();
}

Done CopyWriter::end_transaction() {
  sink_->flush();
  KZ_RETURN_IF_ERROR(check_sink());
  in_transaction_ = false;  // a commit that has not been confirmed must not be followed by an abort
  const Fallible<void> ended = sink_->end_transaction(true);
  return ended ? Done() : copy_write_error(ended.error().text(), message_only_error(ended.error().text()));
}

Done CopyWriter::commit(const admin::OffsetsByPartition& positions) {
  if (positions == positions_) return {};
  sink_->flush();
  KZ_RETURN_IF_ERROR(check_sink());
  KZ_TRY(const admin::Topics current, cluster_.session->run(admin::find_topics, {topic_.name}));
  for (const auto& [name, topic] : current) {
    if (topic.id.is_zero() || topic.id == topic_.info.id) continue;
    return std::unexpected(message_only_error("the destination " + name + " was deleted and created again",
                                              "the same command copies everything to the new topic"));
  }
  if (lacks_offsets_) {
    return std::unexpected(message_only_error("the destination has not reported the offsets of a repeated batch",
                                              "the same command continues the copy"));
  }
  if (positions_.empty()) put_state("times", times_);
  for (const auto& [partition, runs] : std::exchange(runs_, {})) {
    for (const auto part : std::span(runs) | std::views::chunk(kCopyRunsPerRecord))
      put_state(fmt::format("runs/{}/{}", partition, part.front().source), numbers_of_runs(part));
  }
  if (!keeps_runs_ && !std::exchange(lacks_runs_, true)) put_state("no-runs", {});
  if (const int64_t count = earlier_records_ + sent_records_; sent_records_ > committed_records_)
    put_state("written", {&count, 1});
  for (const auto& [partition, offset] : positions) {
    const auto known = positions_.find(partition);
    if (known == positions_.end() || known->second != offset)
      put_state(fmt::format("position/{}", partition), {&offset, 1});
  }
  KZ_RETURN_IF_ERROR(end_transaction());
  positions_ = positions;
  committed_records_ = sent_records_;
  return {};
}

}  // namespace kz::cmd
