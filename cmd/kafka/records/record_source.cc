#include "cmd/kafka/records/record_source.h"

#include <algorithm>
#include <utility>

namespace kz::cmd {

RecordSource::RecordSource(net::ConnectorOptions connector, client::KafkaClientConfig client,
                           const client::ConsumerConfig& consumer, const Start& start, bool report_rebalances)
    : report_rebalances_(report_rebalances),
      poll_records_max_(consumer.max_poll_records),
      session_(std::move(connector), std::move(client), [this](PeerProblem problem) {
        std::lock_guard lock(mutex_);
        if (problem.rejection) failure_ = {problem.rejection->exception, problem.rejection->message};
        wrong_peer_ = std::move(problem);
        arrived_.notify_one();
      }) {
  runtime().on_reactor([&] {
    consumer_ = std::make_unique<client::Consumer>(session_.kafka(), consumer);
    consumer_->set_chunk_listener([this](client::FetchedChunk chunk) {
      const uint64_t generation = consumer_->generation(chunk.tp);
      std::lock_guard lock(mutex_);
      chunks_.push_back({std::move(chunk), generation});
      arrived_.notify_one();
    });
    consumer_->set_failure_listener([this](const client::ConsumerFailure& f) {
      std::lock_guard lock(mutex_);
      failure_ = f;
      arrived_.notify_one();
    });
    const bool cooperative = std::ranges::all_of(consumer.group.strategies,
                                                 [](auto s) { return s == client::Strategy::kCooperativeSticky; });
    consumer_->set_revocation_listener([this, cooperative](const auto& partitions, std::function<void()> then) {
      // As in Java, only the eager protocol reports an empty revocation.
      if (cooperative && partitions.empty()) return then();
      on_revocation(partitions, std::move(then));
    });
    if (report_rebalances) consumer_->set_assignment_listener(std::bind_front(&RecordSource::on_assignment, this));
    start(*consumer_, session_.kafka());
  });
}

RecordSource::~RecordSource() {
  runtime().on_reactor([&] { consumer_.reset(); });
}

void RecordSource::stop(const std::function<void(const GroupChange&)>& on_change) {
  runtime().executor().post([this] {
    consumer_->close([this] {
      std::lock_guard lock(mutex_);
      closed_ = true;
      close_error_ = consumer_->close_error();
      arrived_.notify_one();
    });
  });
  std::unique_lock lock(mutex_);
  while (!closed_ || !changes_.empty()) {
    if (!changes_.empty()) {
      lock.unlock();
      on_change ? on_change(take_change()) : skip_change();
      lock.lock();
      continue;
    }
    arrived_.wait(lock);
  }
  lock.unlock();
  runtime().on_reactor([&] { consumer_.reset(); });
}

Fallible<void> RecordSource::last_commit() const {
  if (close_error_ == kafka::ErrorCode::kNone) return {};
  return failure("The offset commit failed with " + std::string(kafka::error_name(close_error_)) +
                 ". The group will get the records since its last commit again.");
}

RecordSource::PollStatus RecordSource::next(client::FetchedChunk& chunk, client::ConsumerFailure& failure,
                                            int64_t wait_ms) {
  std::unique_lock lock(mutex_);
  arrived_.wait_for(lock, std::chrono::milliseconds(wait_ms),
                    [&] { return !changes_.empty() || !chunks_.empty() || failure_ || !wrong_peer_.hint.empty(); });
  if (!changes_.empty()) {
    if (report_rebalances_) return PollStatus::kGroupChange;
    lock.unlock();
    skip_change();
    return PollStatus::kNothing;
  }
  if (!chunks_.empty()) {
    chunk = std::move(chunks_.front().chunk);
    taken_generation_[chunk.tp] = chunks_.front().generation;
    chunks_.pop_front();
    return PollStatus::kChunk;
  }
  if (!wrong_peer_.hint.empty()) return PollStatus::kWrongPeer;
  if (!failure_) return PollStatus::kNothing;
  failure = *failure_;
  return PollStatus::kFailure;
}

Fallible<void> RecordSource::read(client::FetchedChunk chunk, client::RecordReader& reader, const Sink& sink) {
  Offset taken = chunk.from;  // the sink has taken the records before this offset
  int32_t polled = 0;
  bool stopped = false;
  bool interrupted = false;

  const auto end_poll = [&](size_t bytes) {
    const bool written = sink.flush();
    release(chunk.tp, bytes, written && taken > chunk.from ? taken : -1);
    if (written && sink.released) sink.released();
    stopped = stopped || !written;
    polled = 0;
  };
  const auto intact = reader.read(chunk, [&](const client::ConsumedRecord& record) {
    if (record.offset >= chunk.next) return false;
    if (polled == poll_records_max_) {
      if (!stopped) end_poll(0);
      interrupted = !stopped && has_change();
      if (stopped || interrupted) return false;
    }
    ++polled;
    if (!sink.write(record)) stopped = true;
    if (!stopped) taken = record.offset + 1;
    return true;
  });

  if (interrupted) {
    chunk.from = taken;
    const uint64_t generation = taken_generation_[chunk.tp];
    std::lock_guard lock(mutex_);
    chunks_.push_front({std::move(chunk), generation});
    return {};
  }
  if (intact && !stopped) taken = chunk.next;  // includes transaction markers and aborted records at the end
  end_poll(chunk.records.size());
  return intact;
}

// Reports the partitions that are new. With the eager protocol, those are all.
void RecordSource::on_assignment(const std::vector<TopicPartition>& partitions) {
  std::vector<TopicPartition> added;
  for (const TopicPartition& tp : partitions) {
    if (assigned_.insert(tp).second) added.push_back(tp);
  }
  queue_change(false, std::move(added));
}

void RecordSource::on_revocation(const std::vector<TopicPartition>& partitions, std::function<void()> then) {
  for (const TopicPartition& tp : partitions) assigned_.erase(tp);
  resume_.push_back(std::move(then));
  queue_change(true, partitions);
}

void RecordSource::queue_change(bool revoked, std::vector<TopicPartition> partitions) {
  std::lock_guard lock(mutex_);
  changes_.push_back({revoked, std::move(partitions)});
  arrived_.notify_one();
}

bool RecordSource::has_change() {
  std::lock_guard lock(mutex_);
  return !changes_.empty();
}

RecordSource::GroupChange RecordSource::take_change() {
  std::lock_guard lock(mutex_);
  GroupChange out = std::move(changes_.front());
  changes_.pop_front();
  if (!out.revoked) return out;

  const std::set<TopicPartition> revoked(out.partitions.begin(), out.partitions.end());
  std::erase_if(chunks_, [&](const QueuedChunk& queued) {
    if (!revoked.contains(queued.chunk.tp)) return false;
    release(queued.chunk.tp, queued.chunk.records.size(), -1);
    return true;
  });
  return out;
}

void RecordSource::skip_change() {
  if (take_change().revoked) resume_rebalance();
}

void RecordSource::resume_rebalance() {
  runtime().executor().post([this] {
    const std::function<void()> then = std::move(resume_.front());
    resume_.pop_front();
    then();
  });
}

bool RecordSource::empty() {
  std::lock_guard lock(mutex_);
  return chunks_.empty() && changes_.empty();
}

PeerProblem RecordSource::wrong_peer() {
  std::lock_guard lock(mutex_);
  return wrong_peer_;
}

std::map<BrokerId, client::NodeTraffic> RecordSource::traffic() {
  std::map<BrokerId, client::NodeTraffic> out;
  runtime().on_reactor([&] { out = session_.kafka().connections().traffic(); });
  return out;
}

void RecordSource::release(const TopicPartition& tp, size_t bytes, Offset up_to) {
  runtime().executor().post([this, tp, bytes, up_to, generation = taken_generation_[tp]] {
    if (consumer_) consumer_->release(tp, bytes, consumer_->generation(tp) == generation ? up_to : -1);
  });
}

}  // namespace kz::cmd
