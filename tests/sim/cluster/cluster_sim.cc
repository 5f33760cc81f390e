#include "tests/sim/cluster/cluster_sim.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/sim/cluster/final_logs.h"
#include "tests/sim/os/log_trace.h"

namespace kz::sim {
namespace {

constexpr Duration kProgressBound = ms(120000);  // after healing
constexpr Duration kFailoverBound = ms(20000);   // less than the timeouts of 30 s in with_host_losses()

EnsembleScenario ensemble_of(int voters) {
  EnsembleScenario s;
  s.voters = voters;
  s.snap_count = 1000;
  s.checks_acls = true;
  return s;
}

}  // namespace

ClusterSim::ClusterSim(uint64_t seed, ClusterScenario scenario)
    : scenario_(scenario),
      ensemble_(ensemble_of(scenario.zookeepers)),
      world_(seed),
      network_(world_),
      faults_(world_, network_, brokers_, zookeepers_, zk_, scenario_) {
  kz::planted_bugs = scenario_.bugs;
  for (ServerId id = 1; id <= scenario_.zookeepers; ++id)
    zookeepers_.push_back(std::make_unique<SimServer>(world_, network_, order_, ensemble_, id));
  for (BrokerId id = 0; id < scenario_.brokers; ++id) {
    brokers_[id] = std::make_unique<SimBroker>(world_, network_, committed_, scenario_, id);
    brokers_[id]->on_deletion = [this, id](const TopicPartition& tp, const std::string& directory) {
      check_deletion(*brokers_[id], tp, directory);
    };
    if (!scenario_.isr_races) continue;
    brokers_[id]->on_isr_proposal = [this](SimBroker& leader, const broker::IsrChange& isr_proposal) {
      faults_.on_isr_proposal(leader, isr_proposal);
    };
  }
  for (int i = 0; i < scenario_.producers; ++i)
    producers_.push_back(std::make_unique<SimProducer>(world_, network_, committed_, scenario_, kFirstClient + i));
  for (int i = 0; i < scenario_.transactors; ++i) {
    transactors_.push_back(
        std::make_unique<SimTransactor>(world_, network_, scenario_, kFirstClient + scenario_.producers + i,
                                        fmt::format("tx-{}", scenario_.shared_transactional_id ? 0 : i)));
  }
  for (int i = 0; i < scenario_.groups * kGroupMembers; ++i) {
    members_.push_back(std::make_unique<SimGroupMember>(world_, network_, committed_, group_offsets_, scenario_,
                                                        kFirstClient + scenario_.producers + scenario_.transactors + i,
                                                        fmt::format("group-{}", i / kGroupMembers)));
  }
  const Party first_consumer =
      kFirstClient + scenario_.producers + scenario_.transactors + scenario_.groups * kGroupMembers;
  for (int i = 0; i < scenario_.consumer_groups * kConsumers; ++i) {
    consumers_.push_back(std::make_unique<SimConsumer>(world_, network_, committed_, owners_, scenario_,
                                                       first_consumer + i, fmt::format("consumers-{}", i / kConsumers),
                                                       i % kConsumers));
  }
  admin_ = std::make_unique<SimAdmin>(world_, network_, committed_, scenario_,
                                      first_consumer + scenario_.consumer_groups * kConsumers);
  admin_->on_operation = [this] { faults_.accompany_operation(); };
  committed_.best_replica = [this](const TopicPartition& tp) {
    std::pair<BrokerId, Offset> best{-1, 0};
    for (const BrokerId id : zk_.replicas(tp)) {
      const Offset held = brokers_[id]->abandoned() ? 0 : brokers_[id]->held(tp);
      if (held > best.second) best = {id, held};
    }
    return best;
  };
  committed_.lossy_epoch = [this](const TopicPartition& tp) { return zk_.state(tp) ? zk_.state(tp)->lossy_epoch : -1; };
  const Party unaffected = kFirstClient + scenario_.clients();  // by network partitions
  if (scenario_.probes) probe_ = std::make_unique<SimProbe>(world_, network_, committed_, zk_, scenario_, unaffected);
  if (scenario_.edits_znodes) editor_ = std::make_unique<SimZnodeEditor>(world_, network_, scenario_, unaffected + 1);
  if (scenario_.zookeeper_replacements > 0)
    writer_ = std::make_unique<SimMetadataWriter>(world_, network_, committed_, scenario_, unaffected + 2);
  if (transactors_.empty()) return;
  reader_ = std::make_unique<SimReader>(world_, network_, scenario_, kFirstClient + scenario_.clients() - 1);
}

ClusterSim::~ClusterSim() {
  log::set_sink(nullptr);
  kz::planted_bugs = {};
}

void ClusterSim::on_trace(std::function<void(const std::string&)> line, bool logs) {
  world_.trace = std::move(line);
  if (logs) log::set_sink(log_to_trace);
}

size_t ClusterSim::moved() const {
  size_t n = 0;
  for (const auto& [id, broker] : brokers_) n += broker->moved();
  return n;
}

size_t ClusterSim::acknowledged() const {
  size_t n = 0;
  for (const auto& producer : producers_) n += producer->acknowledged();
  return n;
}

size_t ClusterSim::transactions() const {
  size_t n = 0;
  for (const auto& one : transactors_) {
    n += one->committed().size() + one->aborted().size() + static_cast<size_t>(one->position());
  }
  return n;
}

size_t ClusterSim::late_writes() const {
  size_t n = 0;
  for (const auto& one : transactors_) n += one->late_writes();
  return n;
}

bool ClusterSim::run_until(TimePoint end, const std::function<bool()>& done) {
  for (TimePoint next_test = world_.now; !violated();) {
    if (world_.now >= next_test) {
      if (done()) break;
      next_test = world_.now + ms(50);
    }
    if (world_.next() >= end) return false;
    world_.turn();
    if (!scenario_.edits_znodes) check_controllers();  // the edits forge controllers and their epochs
    if (std::exchange(followed_, order_.last()) == order_.last()) continue;
    if (const BrokerId id = zk_.controller(); id >= 0) controllers_[zk_.controller_epoch()] = id;
    const auto topic = zk_.topic(kTopic);
    committed_.set_topic_id(topic && !zk_.being_deleted(kTopic) ? std::optional(topic->topic_id) : std::nullopt);
  }
  return true;
}

// Metadata names only the controller's id, so this assumes the earliest of its epochs that is possible.
void ClusterSim::check_controllers() {
  for (const auto& [id, broker] : brokers_) {
    const BrokerId controller = broker->controller();
    int32_t& lowest = lowest_epoch_[id];
    if (controller < 0) {
      lowest = 0;
      continue;
    }
    const auto term = std::find_if(controllers_.lower_bound(lowest), controllers_.end(),
                                   [&](const auto& entry) { return entry.second == controller; });
    if (term == controllers_.end()) {
      return committed_.fail(
          fmt::format("broker {} follows the deposed controller {} after controller epoch {}", id, controller, lowest));
    }
    lowest = term->first;
  }
}

void ClusterSim::run_for(Duration time) {
  run_until(world_.now + time, [] { return false; });
}

void ClusterSim::supervise() {
  world_.after(ms(1000), [this] {
    for (auto& [id, broker] : brokers_) {
      if (!broker->up()) faults_.boot_later(id, ms(1));
    }
    faults_.boot_zookeepers();
    supervise();
  });
}

std::optional<std::string> ClusterSim::unsettled_log(const char* topic) const {
  for (int32_t p = 0; p < scenario_.partitions; ++p) {
    Offset end = -1;
    const std::vector<BrokerId> replicas = zk_.replicas({topic, p});
    if (replicas.empty()) return fmt::format("{}-{} does not exist", topic, p);
    for (const BrokerId id : replicas) {
      const auto partition = brokers_.at(id)->partition(p, topic);
      if (!partition) return fmt::format("broker {} does not host {}-{}", id, topic, p);
      const PartitionLog& log = partition->log();
      if (end < 0) end = log.log_end_offset();
      if (log.log_end_offset() == end && log.high_watermark() == end && log.last_stable_offset() == end) continue;
      return fmt::format("{}-{} on broker {}: log end {}, high watermark {}, last stable offset {}; expected {}", topic,
                         p, id, log.log_end_offset(), log.high_watermark(), log.last_stable_offset(), end);
    }
  }
  return std::nullopt;
}

std::optional<std::string> ClusterSim::unsettled_group() const {
  const auto partitions = static_cast<size_t>(scenario_.partitions);
  for (size_t first = 0; first < consumers_.size(); first += kConsumers) {
    std::multiset<int32_t> owned;
    bool settled = true;
    for (size_t i = first; i < first + kConsumers; ++i) {
      const std::set<int32_t> own = consumers_[i]->owned();
      owned.insert(own.begin(), own.end());
      settled = settled && consumers_[i]->epoch() == consumers_[first]->epoch() &&
                own.size() >= partitions / kConsumers && own.size() <= partitions / kConsumers + 1;
    }
    for (int32_t p = 0; p < scenario_.partitions; ++p) settled = settled && owned.count(p) == 1;
    if (!settled) return fmt::format("group {} did not converge within 120 s of healing", consumers_[first]->group());
  }
  return std::nullopt;
}

void ClusterSim::check_reader(const std::vector<TxnValues>& partitions) {
  const auto all_caught_up = [&] {
    if (reader_->failed()) return true;
    for (size_t p = 0; p < partitions.size(); ++p) {
      if (reader_->values(static_cast<int32_t>(p)).size() < partitions[p].size()) return false;
    }
    return true;
  };
  run_until(world_.now + kProgressBound, all_caught_up);
  if (reader_->failed()) return committed_.fail("the read_committed consumer failed: " + *reader_->failed());
  for (size_t p = 0; p < partitions.size(); ++p) {
    const TxnValues& given = reader_->values(static_cast<int32_t>(p));
    const auto [got, in_log] = std::ranges::mismatch(given, partitions[p]);
    if (got == given.end() && in_log == partitions[p].end()) continue;
    return committed_.fail(fmt::format("{}-{}: the log has {} but the read_committed consumer received {}", kTxnTopic,
                                       p, in_log == partitions[p].end() ? "nothing" : *in_log,
                                       got == given.end() ? "nothing" : *got));
  }
}

void ClusterSim::check_transactions() {
  std::map<std::string, int64_t> positions;  // by transactional id; producers may share one
  for (const auto& one : transactors_) {
    if (scenario_.copies) positions[one->id()] = std::max(positions[one->id()], one->position());
  }
  for (size_t id = 0; id < static_cast<size_t>(scenario_.replication_factor); ++id) {
    std::vector<TxnValues> partitions;
    for (int32_t p = 0; p < scenario_.partitions; ++p) {
      const SimBroker& broker = *brokers_[zk_.replicas({kTxnTopic, p}).at(id)];
      auto values = committed_values(broker.partition(p, kTxnTopic)->log(), broker.store());
      if (!values) return committed_.fail(fmt::format("broker {}: {}", broker.id(), values.error()));
      partitions.push_back(std::move(*values));
    }
    for (const auto& one : transactors_) {
      if (const auto violation = check_atomicity(partitions, one->committed(), one->aborted()))
        return committed_.fail(fmt::format("replica {}: {}", id, *violation));
    }
    for (const auto& [copier, position] : positions) {
      if (const auto violation = check_copies(partitions, copier, position))
        return committed_.fail(fmt::format("replica {}: {}", id, *violation));
    }
    if (id == 0) check_reader(partitions);
  }
}

// Replaces every disk, so that leaders must rebuild producer state from compacted logs. Then retries each producer's
// last batch.
void ClusterSim::check_repeats() {
  for (const auto& [id, broker] : brokers_) {
    faults_.replace_disk(id);
    if (!run_until(world_.now + kProgressBound, [&] { return faults_.all_caught_up() && equal_logs(kTopic); }))
      return committed_.fail(fmt::format("broker {} is not in sync 120 s after it got a new disk", id));
  }
  for (int32_t p = 0; p < scenario_.partitions; ++p) {
    const auto leader = std::ranges::find_if(
        brokers_, [&](const auto& entry) { return entry.second->partition(p)->state().is_leader; });
    const Offset end = leader->second->partition(p)->log().log_end_offset();
    for (const auto& [producer, batch] : last_batches(committed_.log({kTopic, p}))) {
      leader->second->repeat(p, batch);
      run_for(ms(100));
      if (leader->second->partition(p)->log().log_end_offset() != end) {
        return committed_.fail(fmt::format(
            "{}-{}: a retry of the last batch of producer {} was appended as a duplicate", kTopic, p, producer));
      }
    }
  }
}

void ClusterSim::check_logs(const TopicPartition& tp) {
  const StoredLog expected = committed_.log(tp);
  // A value that was given up may have caused the cleaner to remove an earlier one.
  const Offset from =
      std::max(committed_.deletable_below(tp), committed_.cleaner_removes_records(tp) ? committed_.last_loss(tp) : 0);
  const std::vector<BrokerId> replicas = zk_.replicas(tp);
  for (const BrokerId id : replicas) {
    const StoredLog log = brokers_[id]->contents(tp.partition);
    if (const auto wrong = check_retained(expected, log, from))
      return committed_.fail(fmt::format("{} on broker {}: {}", tp.text(), id, *wrong));
    if (id == replicas[0] && from == 0) compacted_ += expected.size() - log.size();
  }

  // With unique keys, only a duplicate raises `from`, and it must not excuse itself.
  if (const auto wrong = check_order(expected, scenario_.shared_keys ? from : committed_.deletable_below(tp)))
    return committed_.fail(fmt::format("{}: {}", tp.text(), *wrong));
  if (committed_.intact(tp) && !scenario_.shared_keys) check_exactly_once(tp);
}

void ClusterSim::check_exactly_once(const TopicPartition& tp) {
  std::map<std::string, int64_t> next;  // the next expected number, by producer
  for (const auto& [base, batch] : committed_.log(tp)) {
    each_record(as_bytes(batch), [&](const std::string&, Offset offset, const std::string& value) {
      const size_t at = value.find('-') + 1;
      const int64_t expected = next[value.substr(0, at)]++;
      if (value.substr(at) != std::to_string(expected))
        committed_.fail(fmt::format("{}: offset {} has {}, expected number {}", tp.text(), offset, value, expected));
    });
  }
  for (const auto& producer : producers_) {
    if (next[producer->mark()] != producer->sent_to(tp.partition)) {
      return committed_.fail(fmt::format("{}: found {} records of producer {}, expected {}", tp.text(),
                                         next[producer->mark()], producer->party(), producer->sent_to(tp.partition)));
    }
  }
}

std::optional<int32_t> ClusterSim::await_new_records(Duration limit) {
  const SimProducer& producer = *producers_.front();
  std::map<int32_t, int64_t> waiting;  // the number of records sent so far, by partition
  for (int32_t p = 0; p < scenario_.partitions; ++p) waiting[p] = producer.sent_to(p);
  run_until(world_.now + limit, [&] {
    std::erase_if(waiting, [&](const auto& entry) { return producer.acknowledged_by(entry.first) > entry.second; });
    return waiting.empty();
  });
  return waiting.empty() ? std::nullopt : std::optional(waiting.begin()->first);
}

void ClusterSim::check_host_loss() {
  if (!run_until(world_.now + kProgressBound, [this] { return faults_.all_caught_up(); }))
    return committed_.fail("not every replica is in sync 120 s after a host has returned");
  run_for(ms(world_.rng.between(0, pick(world_.rng, {200, 8000}))));
  faults_.unplug_host();
  for (int i = 0; i < 2; ++i) {  // the cluster must also stay available
    run_for(ms(world_.rng.between(100, 3000)));
    if (const auto stuck = await_new_records(kFailoverBound))
      return committed_.fail(fmt::format("{}-{} accepts no records for 20 s while one host is silent", kTopic, *stuck));
  }
  world_.note(0, "PARTITION over");
  network_.restore_links();
}

// The election happens in a calm cluster, so every replica that is not abandoned can report its log.
void ClusterSim::continue_without_abandoned() {
  const auto others_serve = [this] {
    return std::ranges::all_of(brokers_, [](const auto& b) { return b.second->serving() || b.second->abandoned(); });
  };
  if (!run_until(world_.now + kProgressBound, others_serve)) committed_.fail("a broker does not start after healing");
  run_for(ms(5000));
  // Apache's controller would have elected an ISR member that has its log.
  const auto is_overdue = [this](const TopicPartition& tp) {
    return scenario_.bounds_wait() && !zk_.being_deleted(tp.topic) &&
           std::ranges::any_of(zk_.state(tp)->isr, [&](BrokerId id) {
             const auto partition = brokers_[id]->serving() ? brokers_[id]->partition(tp.partition, tp.topic) : nullptr;
             return partition && !partition->log().offline() && committed_.is_current(tp.topic, partition->topic_id());
           });
  };
  if (!run_until(world_.now + kFailoverBound,
                 [&] { return std::ranges::none_of(faults_.leaderless_partitions(), is_overdue); }))
    committed_.fail("a partition stays offline after the wait, although an ISR member is running");
  for (const TopicPartition& tp : faults_.leaderless_partitions()) accept_loss(tp);
  run_until(world_.now + kProgressBound, [this] { return !admin_->busy(); });
  run_for(ms(2000));
  if (scenario_.decommissions) decommission_abandoned();
  for (const auto& [id, broker] : brokers_) broker->readmit();
}

// The brokers return without their replicas, and may have the only copy of the records that an election gave up.
void ClusterSim::decommission_abandoned() {
  std::vector<BrokerId> others;
  for (const auto& [id, broker] : brokers_) {
    if (!broker->abandoned()) others.push_back(id);
  }
  if (std::ssize(others) < scenario_.min_insync) return;
  for (int32_t p = 0; p < scenario_.partitions; ++p) admin_->assign(p, others);
  run_until(world_.now + kProgressBound, [this] { return !admin_->busy(); });
  run_for(ms(2000));
}

void ClusterSim::check_deletion(SimBroker& owner, const TopicPartition& tp, const std::string& directory) {
  world_.note(owner.party(), "DELETES " + directory);
  StoredLog only_here = read_stored_log(owner.disk(), directory);
  std::erase_if(only_here, [&](const auto& entry) {
    const auto& [offset, batch] = entry;
    if (kafka::BatchView(as_bytes(batch)).last_offset() < committed_.deletable_below(tp)) return true;
    // As in Apache Kafka, a running replica is deleted at once, although its successors may just have lost records.
    return !committed_.was_committed(tp, batch) || (owner.has_hosted(tp) && committed_.was_destroyed(tp, batch));
  });
  for (const auto& [id, broker] : brokers_) {
    for (const std::string& other : directories_with_records(broker->disk(), tp)) {
      if (only_here.empty()) return;
      if (id == owner.id() && (other + "/").starts_with(directory + "/")) continue;
      const StoredLog copy = read_stored_log(broker->disk(), other);
      std::erase_if(only_here, [&](const auto& entry) {
        const auto kept = copy.lower_bound(entry.first);
        if (kept == copy.end()) return false;
        return same_origin(kept->second, entry.second) ||
               (kept->first > entry.first && committed_.cleaner_removes_records(tp));
      });
    }
  }
  if (only_here.empty()) return;
  committed_.fail(fmt::format("broker {} deletes {}, which has the only copy of {} committed batches from offset {} on",
                              owner.id(), directory, only_here.size(), only_here.begin()->first));
}

void ClusterSim::accept_loss(const TopicPartition& tp) {
  for (const auto& [id, broker] : brokers_) broker->allow_empty_log(tp);
  admin_->elect_uncleanly(tp);
}

void ClusterSim::keep_repairing() {
  world_.after(ms(4000), [this] {
    faults_.repair();
    for (const TopicPartition& tp : faults_.lost_partitions()) accept_loss(tp);
    keep_repairing();
  });
}

void ClusterSim::recover() {
  admin_->set_active(false);
  if (probe_) probe_->stop();
  if (editor_) {
    editor_->stop();
    if (!run_until(world_.now + kProgressBound, [this] { return editor_->idle(); }))
      committed_.fail("the edits of znodes cannot be undone");
  }
  const bool abandons = scenario_.abandons && scenario_.may_lose_records();
  if (abandons) faults_.abandon_brokers();
  faults_.heal();
  const bool under_load = scenario_.round_trip > Duration{};
  if (under_load) network_.set_round_trip(scenario_.round_trip);
  if (abandons) continue_without_abandoned();
  keep_repairing();
  const size_t before = acknowledged();
  // The producers must run until they have created a deleted topic again.
  const auto progressed = [&] { return acknowledged() > before + 10 && !admin_->busy() && faults_.topic_exists(); };
  if (!run_until(world_.now + kProgressBound, progressed))
    committed_.fail("no acknowledged record within 120 s of healing");
  if (under_load) check_progress();
  for (auto& producer : producers_) producer->stop();
  for (auto& transactor : transactors_) transactor->stop();
  for (auto& member : members_) member->stop();
  for (auto& consumer : consumers_) consumer->stop();
  const bool quiet = run_until(world_.now + kProgressBound, [&] {
    return std::ranges::all_of(producers_, [](const auto& p) { return p->outstanding() == 0; }) &&
           std::ranges::all_of(transactors_, [](const auto& t) { return t->idle(); }) &&
           std::ranges::all_of(members_, [](const auto& m) { return m->idle(); }) && !admin_->busy() &&
           faults_.all_caught_up() && equal_logs(kTopic) && (transactors_.empty() || equal_logs(kTxnTopic)) &&
           !unsettled_group();
  });
  if (!quiet) report_unsettled();
}

void ClusterSim::report_unsettled() {
  for (const TopicPartition& tp : faults_.leaderless_partitions())
    committed_.fail(fmt::format("{} has no leader 120 s after healing", tp.text()));
  for (const auto& transactor : transactors_) {
    if (!transactor->idle())
      committed_.fail(
          fmt::format("a transaction of client {} did not complete within 120 s of healing", transactor->party()));
  }
  for (const auto& member : members_) {
    if (!member->idle())
      committed_.fail(
          fmt::format("client {} did not fetch its group's offsets within 120 s of healing", member->party()));
  }
  if (const auto group = unsettled_group()) committed_.fail(*group);
  for (const auto& producer : producers_) {
    if (producer->outstanding() > 0)
      committed_.fail(fmt::format("{} records of producer {} are unacknowledged 120 s after healing",
                                  producer->outstanding(), producer->party()));
  }
  if (!faults_.all_caught_up()) committed_.fail("not every replica is in sync 120 s after healing");
  const char* topic = equal_logs(kTopic) ? kTxnTopic : kTopic;
  committed_.fail("120 s after healing: " + unsettled_log(topic).value_or("the replicas did not converge"));
}

std::optional<std::string> ClusterSim::run() {
  for (const auto& [name, value] : scenario_.properties(0)) world_.note(0, fmt::format("SETTING {}={}", name, value));
  faults_.boot_zookeepers();
  for (auto& [id, broker] : brokers_) faults_.boot_later(id, ms(world_.rng.between(0, 1000)));
  supervise();
  run_for(scenario_.idle);
  for (auto& producer : producers_) producer->start();
  for (auto& transactor : transactors_) transactor->start();
  for (auto& member : members_) member->start();
  for (auto& consumer : consumers_) consumer->start();
  if (reader_) reader_->start();
  admin_->start();
  if (scenario_.overwrites) world_.after(ms(5000) + scenario_.duration / 3, [this] { producers_[0]->stop(); });
  for (int i = 0; i < scenario_.host_losses && !violated(); ++i) check_host_loss();
  if (writer_) check_zookeeper_replacements();
  faults_.start(ms(5000));
  if (scenario_.bad_sectors) faults_.spoil_sectors();
  if (scenario_.log_dirs > 1) faults_.move_replicas();
  run_for(ms(4000));
  admin_->set_active(true);
  if (probe_) probe_->start();
  if (editor_) editor_->start();
  run_for(ms(1000) + scenario_.duration);
  if (!violated()) recover();
  for (int32_t p = 0; p < scenario_.partitions && !violated(); ++p) check_logs({kTopic, p});
  if (!violated() && !transactors_.empty()) check_transactions();
  if (!violated() && scenario_.overwrites) check_repeats();
  const auto& violation = committed_.violation() ? committed_.violation() : order_.violation();
  if (violation) world_.note(0, "VIOLATION " + *violation);
  return violation;
}

}  // namespace kz::sim
