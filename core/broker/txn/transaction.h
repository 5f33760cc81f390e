// One transactional id as a machine: which producer it belongs to, the transaction that is open, and how it ends.
// Source: TransactionMetadata.scala, TransactionCoordinator.scala @ 3.4.0; KIP-98, KIP-360 (a producer goes on after an
// error), KIP-588 (time-outs fence). A step counts when its record is in __transaction_state; until then the id is
// busy:
//   Empty, CompleteCommit, CompleteAbort -- first partition --> Ongoing -- EndTxn --> PrepareCommit, PrepareAbort
//   -- every partition has its marker --> CompleteCommit, CompleteAbort
// Guarded by its owner, the TransactionCoordinator; not thread-safe. Inputs are member functions with the time; what is
// to be done comes out in TxnEffects and is done when the machine is released: append, then markers, then calls.
#pragma once
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/broker/txn/producer.h"
#include "core/kafka/error.h"
#include "core/kafka/storage_format/transaction_records.h"
#include "core/ports/log.h"

namespace kz::broker {

// The numbers are those of the records. PrepareEpochFence, the eighth, is known to Kafka's memory alone.
enum class TxnState : int8_t {
  kEmpty = 0,
  kOngoing = 1,
  kPrepareCommit = 2,
  kPrepareAbort = 3,
  kCompleteCommit = 4,
  kCompleteAbort = 5,
  kDead = 6,
};
std::string_view txn_state_name(TxnState state);  // "PrepareCommit", as on the wire

struct TxnInit {
  int32_t timeout_ms = 0;
  std::optional<TxnProducer> expected{};  // what the producer has had so far
  int64_t new_id = -1;                    // a producer id that nobody has had: needs_new_id()
};

// What the leaders of the partitions are to write.
struct TxnEnd {
  TxnProducer producer;
  bool committed = false;
  std::vector<TopicPartition> partitions;
};

struct TxnEffects {
  std::optional<kafka::TransactionLogValue> append;  // to be answered by appended()
  std::optional<TxnEnd> end;                         // to be answered by marked()
  bool again = false;                                // append_again() is due in a while
  std::vector<std::move_only_function<void()>> calls;
};

class Transaction {
 public:
  using InitDone = std::move_only_function<void(kafka::ErrorCode, TxnProducer)>;
  using Done = std::move_only_function<void(kafka::ErrorCode)>;

  explicit Transaction(std::string id, Now now) : id_(std::move(id)) { facts_.updated_ms = now.wall_ms; }
  // As stored in the log. kMalformed: a state that no record has.
  static Result<Transaction> from_record(std::string id, const kafka::TransactionLogValue& value);
  // After from_record: a transaction whose end was decided goes on.
  void loaded(Now now, TxnEffects& out);

  // Whether init() is going to need a producer id.
  bool needs_new_id(const TxnInit& input) const;
  // A producer begins to work under this id: all before it are fenced, and their open transaction is aborted, which it
  // has to wait for (kConcurrentTransactions).
  void init(const TxnInit& input, Now now, InitDone done, TxnEffects& out);
  void add(TxnProducer producer, const std::vector<TopicPartition>& partitions, Now now, Done done, TxnEffects& out);
  void end(TxnProducer producer, bool commit, Now now, Done done, TxnEffects& out);
  // Aborts what is open for longer than its producer asked. False: there is nothing like that.
  bool abort_if_late(Now now, Done done, TxnEffects& out);

  // What became of the record that the last step asked for.
  void appended(kafka::ErrorCode error, Now now, TxnEffects& out);
  void append_again(TxnEffects& out);
  // These partitions have their marker, or are gone.
  void marked(const std::vector<TopicPartition>& partitions, Now now, TxnEffects& out);

  // Idle for so long that the id can be forgotten: true, and it is busy until expired().
  bool expire(Now now, int64_t after_ms);
  void expired(bool forgotten);
  // The broker no longer coordinates this id: whoever waits is told, and so is whoever comes.
  void unload(TxnEffects& out);

  const std::string& id() const { return id_; }
  TxnState state() const { return gone_ ? TxnState::kDead : facts_.state; }
  TxnProducer producer() const { return facts_.producer; }
  int32_t timeout_ms() const { return facts_.timeout_ms; }
  int64_t started_ms() const { return facts_.started_ms; }  // -1: nothing was ever open
  const std::set<TopicPartition>& partitions() const { return facts_.partitions; }

 private:
  struct Facts {
    TxnProducer producer{};
    TxnProducer last{};  // before the latest step, for a producer that did not hear of it; not in the records
    int32_t timeout_ms = 0;
    TxnState state = TxnState::kEmpty;
    std::set<TopicPartition> partitions{};
    int64_t started_ms = -1;
    int64_t updated_ms = -1;
  };
  bool busy() const { return next_ || expiring_ || ending(); }
  bool ending() const { return facts_.state == TxnState::kPrepareCommit || facts_.state == TxnState::kPrepareAbort; }
  bool fenced(const TxnProducer& expected) const;
  std::optional<Facts> next_epoch(const TxnInit& input, Now now) const;
  void fence_and_abort(Now now, Done done, TxnEffects& out);
  void go(Facts next, Done done, TxnEffects& out);
  void tell_leaders(Now now, TxnEffects& out);
  static kafka::TransactionLogValue record(const Facts& facts);

  std::string id_;
  Facts facts_;                // as the log has them
  std::optional<Facts> next_;  // being appended
  Done done_;                  // with next_
  bool fencing_ = false;       // next_ has an epoch that facts_ took over at once
  // The epoch was raised for a fence whose record failed: nobody has been given it, so that the next fence needs no
  // other.
  bool fence_failed_ = false;
  bool expiring_ = false;
  bool gone_ = false;
};

}  // namespace kz::broker
