#include "tests/sim/cluster/broker.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/kafka/internal_topics.h"

namespace kz::sim {

SimBroker::SimBroker(World& world, Network& network, Committed& committed, const ClusterScenario& scenario, BrokerId id)
    : world_(world), network_(network), committed_(committed), scenario_(scenario), id_(id), disk_(world.rng()) {
  disk_.on_path_change([this](const std::string& from, const std::string& to) { before_path_change(from, to); });
}

SimBroker::~SimBroker() {
  if (up()) end(false);
}

void SimBroker::boot() {
  note("BOOT");
  disk_.begin();
  prepare_disk();
  network_.power_on(party());
  process_ = std::make_shared<Process>(world_, network_, party());
  process_->after_step = [this] { after_step(); };
  if (scenario_.cleaner_bytes_per_second > 0) {
    process_->run_cleaner_step = [this](World::Work step) {
      const int64_t before = disk_.bytes_read();
      step();
      return ms((disk_.bytes_read() - before) * 1000 / scenario_.cleaner_bytes_per_second);
    };
  }
  process_->step([this] { start(); });
}

void SimBroker::start() {
  home_ = std::make_unique<net::Reactor>("home");
  server::BrokerOptions options;
  config::ConfigMap properties = scenario_.properties(id_);
  if (std::exchange(starts_wrongly_, false)) prepare_wrong_start(properties);
  options.properties.add("server.properties", properties);
  // A recovery thread pool would consume random numbers and change the runs of known seeds.
  options.properties.add("simulator", config::ConfigMap{{"num.recovery.threads.per.data.dir", "1"}});
  options.seed = world_.rng();
  options.cores = id_ % 2 == 0 ? 2 : 4;  // one fetcher thread, or two
  disk_.set_cache_miss_chance(0.02);
  options.on_fatal = [this](const std::string& why) { ended_ = "FAILED " + why; };
  broker_ = std::make_unique<server::BrokerServer>(disk_, std::move(options));
  broker_->start(*home_, [this](const Fallible<void>& started) {
    serving_ = started.has_value();
    if (serving_) {
      note("SERVING");
      if (correct_start_ && !has_failed_directory())
        committed_.fail(fmt::format("broker {} has started on a directory that it must not use", id_));
    } else {
      ended_ = "FAILED " + started.error().text();
      has_duplicates_ = started.error().text().starts_with("Duplicate log directories");
    }
  });
}

void SimBroker::after_step() {
  if (broker_ && broker_->broker() && !committed_.violation()) {
    const SimDisk::Inspection inspection(disk_);
    if (serving_ || !broker_->broker()->replicas().all().empty()) check_recovery();
    check_failed_writes();
    if (serving() && world_.now >= next_settings_check_) check_settings();
    for (const auto& partition : broker_->broker()->replicas().all()) {
      const std::string& topic = partition->topic_partition().topic;
      if (topic == kTopic || topic == kTxnTopic || topic == kafka::kOffsetsTopic) check(*partition);
    }
  }
  if (disk_.powered_off()) {
    note("POWER OFF in the middle of a write");
    end(true);
  } else if (ended_) {
    note(*ended_);
    end(false);
  }
}

// A log that has missed a change keeps the old value, and this check is too slow for every step.
void SimBroker::check_settings() {
  next_settings_check_ = world_.now + ms(500);
  const LogConfig reported = broker_->broker()->configs().log_config(kTopic);
  for (const auto& log : store().all()) {
    const TopicPartition& tp = log->topic_partition();
    if (tp.topic != kTopic) continue;
    for (const auto& copy : {log, store().future_of(tp).log}) {
      if (!copy || copy->offline() || copy->config() == reported) continue;
      committed_.fail(fmt::format("{}: the {} log of broker {} has other settings than that broker reports", tp.text(),
                                  copy == log ? "current" : "future", id_));
    }
  }
}

void SimBroker::check_role(broker::Partition& partition, const broker::Partition::State& state, Seen& seen) {
  const TopicPartition& tp = partition.topic_partition();
  const PartitionLog& log = partition.log();
  const broker::MetadataImagePtr image = broker_->broker()->image();
  const broker::PartitionInfo* advertised = image->partition(tp.topic, tp.partition);
  // A deposed controller may have read a newer state than its successor, whose request arrives later.
  if (std::exchange(seen.advertised_by, image->controller_id()) != image->controller_id()) seen.advertised = -1;
  if (advertised != nullptr && committed_.topic_deletions() == 0) {
    if (advertised->leader_epoch < seen.advertised) {
      return committed_.fail(fmt::format("{}: broker {} reports leader epoch {} to clients after epoch {}", tp.text(),
                                         id_, advertised->leader_epoch, seen.advertised));
    }
    seen.advertised = advertised->leader_epoch;
  }
  // The lost log may be that of a deleted topic.
  const bool may_be_empty = scenario_.elects_uncleanly() || committed_.topic_deletions() > 0;
  if (emptied_.erase(tp) > 0 && state.is_leader && !may_be_empty)
    return committed_.fail(fmt::format("{}: broker {} leads although it has lost its log", tp.text(), id_));
  if (state.leader_epoch != seen.epoch) {
    LeaderEpoch& known = epochs_[{tp, seen.topic_id.to_string()}];
    if (state.leader_epoch < known) {
      return committed_.fail(
          fmt::format("{}: broker {} goes back from leader epoch {} to {}", tp.text(), id_, known, state.leader_epoch));
    }
    known = seen.epoch = state.leader_epoch;
    seen.checked = 0;  // verify the whole log again
  }
  if (state.is_leader && seen.led != state.leader_epoch) {
    seen.led = state.leader_epoch;
    const Offset end = log.log_end_offset();
    note(fmt::format("LEADS {} epoch {} from {}", tp.text(), state.leader_epoch, end));
    const StoredLog batches = stored(tp);
    const Offset has = std::min(end, std::max(committed_.held(tp, batches), log.log_start_offset()));
    const LeaderEpoch last = batches.empty() ? -1 : kafka::BatchView(as_bytes(batches.rbegin()->second)).leader_epoch();
    committed_.leads(id_, tp, state.leader_epoch, {.held = has, .last_epoch = last, .end = end});
  }
  const auto isr_proposal = partition.pending_isr_change({tp, {}, state.leader_epoch, state.partition_epoch, {}});
  if (std::exchange(seen.isr_change_pending, isr_proposal.has_value()) != isr_proposal.has_value() && isr_proposal &&
      on_isr_proposal)
    on_isr_proposal(*this, *isr_proposal);
}

void SimBroker::check(broker::Partition& partition) {
  const TopicPartition& tp = partition.topic_partition();
  const broker::Partition::State state = partition.state();
  PartitionLog& log = partition.log();
  Seen& seen = seen_[tp];
  if (seen.partition.lock().get() != &partition) seen = {partition.weak_from_this(), log.topic_id()};
  seen.offline = log.offline();
  if (seen.loaded_high_watermark < 0) {
    seen.loaded_high_watermark = log.high_watermark();
    seen.led_at_stop = last_led_.try_emplace(tp, -1).first->second;
  }
  const Offset start = log.log_start_offset(), end = log.log_end_offset();
  const Offset upper = std::min(log.high_watermark(), end);
  if (!committed_.is_current(tp.topic, seen.topic_id)) {
    if (!state.is_leader) return;
    seen.checked =
        read_batches(log, std::max(seen.checked, start), upper, [&](Bytes batch) { committed_.exposes(tp, batch); });
    return;
  }
  if (scenario_.log_dirs > 1) {
    std::string directory = store().directory_of(tp);
    if (!seen.directory.empty() && directory != seen.directory) ++moved_;
    seen.directory = std::move(directory);
  }
  if (scenario_.has_retention() && start <= committed_.highest_end(tp)) committed_.allow_deletion(tp, start);
  if (start > committed_.deletable_below(tp) && !committed_.cleaner_removes_records(tp))
    return committed_.fail(fmt::format("{}: broker {} deleted the records below {}", tp.text(), id_, start));
  check_role(partition, state, seen);
  // If an epoch was compacted away before the leader copied its log, a follower that lags in that epoch truncates to
  // the start of the epoch. A truncation into a gap, as after an unclean election, goes back to the start of the gap.
  const bool lags_in_cleaned_log =
      committed_.cleaner_removes_records(tp) && !state.is_leader &&
      (seen.high_watermark < committed_.end(tp) || seen.high_watermark >= committed_.first_loss(tp));
  // A log restarts at the base offset of the batch that contains the leader's log start offset.
  const bool was_deleted = seen.high_watermark <= committed_.deletable_below(tp);
  if (end < std::min(seen.high_watermark, committed_.first_loss(tp)) && !lags_in_cleaned_log && !was_deleted) {
    return committed_.fail(fmt::format("{}: broker {} truncated its log to {}, below its high watermark {}", tp.text(),
                                       id_, end, seen.high_watermark));
  }
  seen.high_watermark = std::clamp(seen.high_watermark, upper, end);
  const auto visit = [&](Bytes batch) {
    // A leader can still commit records in the step that stops it, after which nothing is left to inspect.
    const kafka::BatchView view(batch);
    const bool at_stop = view.last_offset() < seen.loaded_high_watermark && view.base_offset() >= committed_.end(tp);
    committed_.holds(id_, state.is_leader ? state.leader_epoch : at_stop ? seen.led_at_stop : -1, tp, batch);
  };
  seen.checked = read_batches(log, std::max(std::min(seen.checked, end), start), upper, visit);
  last_led_[tp] = state.is_leader ? state.leader_epoch : -1;
}

Offset SimBroker::read_batches(PartitionLog& log, Offset from, Offset upper, const std::function<void(Bytes)>& visit) {
  const auto offer = [&](Bytes batch) {
    const Offset last = kafka::BatchView(batch).last_offset();
    if (last < from || last >= upper) return;
    visit(batch);
    from = last + 1;
  };
  for (Offset before = -1; before < from && from < upper;) {  // a read does not cross segments
    before = from;
    if (log.offline()) {
      for (const auto& [offset, batch] : stored(log.topic_partition())) offer(as_bytes(batch));
      break;
    }
    const auto read = log.read(from, INT32_MAX, upper, ReadLimit::kAtLeastOneBatch);
    const auto bytes = read ? store().load(read->records) : std::unexpected(read.error());
    if (!bytes) {
      committed_.fail(fmt::format("{}: broker {} cannot read offset {}: {}", log.topic_partition().text(), id_, from,
                                  bytes.error().what));
      break;
    }
    kafka::BatchIterator batches(bytes->bytes());
    while (const auto batch = batches.next()) offer(*batch);
  }
  return from;
}

std::shared_ptr<broker::Partition> SimBroker::partition(int32_t number, std::string_view topic) const {
  return broker_ && broker_->broker() ? broker_->broker()->replicas().find(topic, number) : nullptr;
}

BrokerId SimBroker::controller() const {
  return broker_ && broker_->broker() ? broker_->broker()->image()->controller_id() : -1;
}

StoredLog SimBroker::contents(int32_t number) {
  PartitionLog& log = partition(number)->log();
  StoredLog out;
  read_batches(log, log.log_start_offset(), log.log_end_offset(),
               [&](Bytes batch) { out[kafka::BatchView(batch).base_offset()] = as_text(batch); });
  return out;
}

void SimBroker::stop() {
  if (!serving()) return kill();
  note("STOP");
  stopping_ = true;
  process_->step([this] { broker_->stop(*home_, server::BrokerServer::End::kClean, [this] { ended_ = "STOPPED"; }); });
}

void SimBroker::kill() {
  note("KILL");
  end(false);
}

void SimBroker::kill_with_watchdog() {
  if (!serving() || paused()) return kill();
  note("KILL with watchdog");
  stopping_ = true;
  process_->step([this] { broker_->stop(*home_, server::BrokerServer::End::kKilled, [this] { ended_ = "DEAD"; }); });
}

void SimBroker::repeat(int32_t partition, const std::string& batch) {
  note(fmt::format("REPEATED {}-{}", kTopic, partition));
  process_->step([this, partition, batch] {
    std::vector<broker::AppendEntry> entries;
    entries.push_back({kTopic, partition, Slice::copy_of(batch)});
    broker::AppendOptions options;
    options.acks = 1;
    broker_->broker()->replicas().append(*home_, options, std::move(entries), home_->now(),
                                         [](const std::vector<broker::AppendOutcome>&) {});
  });
}

void SimBroker::power_off() {
  note("POWER OFF");
  end(true);
}

void SimBroker::end(bool power) {
  if (power) network_.power_off(party());
  disk_.end();
  const auto process = std::exchange(process_, nullptr);
  process->after_step = nullptr;
  process->end([this] {
    broker_.reset();
    home_.reset();
  });
  if (correct_start_) std::exchange(correct_start_, nullptr)();
  if (power) lose_unsynced_data();
  ended_.reset();
  serving_ = stopping_ = disk_has_hung_ = false;
  seen_.clear();
}

void SimBroker::move(int32_t partition) {
  if (!serving()) return;
  process_->step([this, partition] {
    broker::Broker& broker = *broker_->broker();
    const TopicPartition tp{kTopic, partition};
    const auto directories = broker.replicas().store().directories();
    const auto now =
        std::ranges::find(directories, broker.replicas().store().directory_of(tp), &LogStore::DirInfo::path);
    if (now == directories.end()) return;
    const std::string& next = (now + 1 == directories.end() ? directories.front() : *(now + 1)).path;
    note(fmt::format("MOVE {}-{} to {}", tp.topic, tp.partition, next));
    broker_->log_dir_moves()->alter({{tp, next}}, [](const std::vector<kafka::ErrorCode>&) {});
  });
}

void SimBroker::hang_disk(Duration time) {
  note(fmt::format("DISK HANGS for {} ms", time / ms(1)));
  disk_has_hung_ = true;
  process_->disk_hangs_until = std::max(process_->disk_hangs_until, world_.now + time);
}

void SimBroker::pause() {
  note("PAUSE");
  process_->pause();
}

void SimBroker::resume() {
  if (!paused()) return;
  note("RESUME");
  process_->resume();
}

}  // namespace kz::sim
