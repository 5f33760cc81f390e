// Moves all replicas off a broker in the background, while the agent keeps serving requests.
#pragma once
#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <mutex>

#include "cmd/deploy/model/cluster_requests.h"
#include "cmd/kafka_client/client_session.h"

namespace kz::deploy {

// See PlanDrain.
Fallible<DrainStatus> plan_drain(cmd::AdminSession& kafka, const PlanDrain& request);

// Used by the agent's main thread.
class Drain {
 public:
  Drain(std::unique_ptr<cmd::AdminSession> kafka, const BeginDrain& request);
  // Cancels the drain and waits until the earlier throttles are restored.
  ~Drain() { cancel(); }

  void cancel() { canceled_ = true; }
  // See AwaitDrain.
  Fallible<DrainStatus> await(std::chrono::milliseconds timeout);

 private:
  Fallible<void> run(const BeginDrain& request);

  std::unique_ptr<cmd::AdminSession> kafka_;
  std::atomic<bool> canceled_ = false;
  std::mutex mutex_;
  DrainStatus status_;                         // guarded by mutex_
  std::shared_future<Fallible<void>> result_;  // last, because its destructor waits for the thread that uses the others
};

}  // namespace kz::deploy
