// CopyWriter writes the records of a copy, and its progress in the same transactions (copy_state.h).
// Its methods block; call them on the tool's thread. It is of no further use after a failure.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cmd/kafka/copy/copy_destination.h"
#include "cmd/kafka/copy/copy_state.h"
#include "cmd/kafka/records/record_sink.h"
#include "core/admin/browse/cursor.h"

namespace kz::cmd {

class CopyWriter {
 public:
  // With `keeps_runs`, a record's partition must be that of its source.
  CopyWriter(DestinationCluster& cluster, const CopiedTopic& topic, std::string job, bool keeps_runs)
      : cluster_(cluster), topic_(topic), job_(std::move(job)), keeps_runs_(keeps_runs) {}
  // Aborts an open transaction, which would hold up the destination's readers until it expires.
  ~CopyWriter();

  // Takes the job over from any other run, and reads its progress. The client's properties may replace `codec`.
  Done open(kafka::Codec codec);
  const admin::OffsetsByPartition& positions() const { return positions_; }
  // JOB/times. Empty until a run has committed its positions.
  const std::vector<int64_t>& times() const { return times_; }
  void set_times(std::vector<int64_t> times) { times_ = std::move(times); }

  // The token of a record is its offset in the source.
  Done send(std::span<const client::ProducerRecord> records);
  // Commits what was sent, together with the source's offsets behind it.
  Done commit(const admin::OffsetsByPartition& positions);
  int64_t committed_records() const { return committed_records_; }

  // Whether a run of the job has copied without keeping the runs of offsets.
  bool lacks_runs() const { return lacks_runs_; }
  Done for_each_run(const std::function<void(int32_t partition, const CopiedRun&)>& visit);

 private:
  using Visit = std::function<void(std::string_view key, int32_t partition, std::vector<int64_t> numbers)>;
  Done read_state(const std::string& prefix, const Visit& visit);
  void put_state(const std::string& key, std::span<const int64_t> numbers);
  void on_delivery(const client::Delivery& delivery);
  Done check_progress();
  Done end_transaction();
  Done check_sink();

  DestinationCluster& cluster_;
  const CopiedTopic& topic_;
  const std::string job_;
  const bool keeps_runs_;
  admin::OffsetsByPartition positions_;
  std::vector<int64_t> times_;
  int64_t sent_records_ = 0, committed_records_ = 0, earlier_records_ = 0;
  bool in_transaction_ = false, lacks_runs_ = false;
  // These two belong to the sink's reactor while records are in flight.
  std::map<int32_t, std::vector<CopiedRun>> runs_;
  bool lacks_offsets_ = false;
  std::unique_ptr<RecordSink> sink_;
};

}  // namespace kz::cmd
