// TopicAdmin: the interface through which Metadata and FindCoordinator auto-create topics. AdminManager implements it.
// Source: AutoTopicCreationManager.scala @ 3.4.0.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "core/kafka/error.h"

namespace kz::broker {

class TopicAdmin {
 public:
  // Receives one code per topic, in request order. kNone means that the call created the topic or found that it exists.
  // A topic whose creation another call has started gets kUnknownTopicOrPartition, on which clients retry.
  using Done = std::move_only_function<void(std::vector<kafka::ErrorCode>)>;
  virtual ~TopicAdmin() = default;
  // Creates topics with the broker's defaults and does not wait for their leaders. Internal topics use their own
  // settings. Callable from any thread. `done` may be called on any thread, possibly before this function returns.
  virtual void auto_create(std::vector<std::string> topics, Done done) = 0;
};

}  // namespace kz::broker
