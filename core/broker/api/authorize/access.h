// Access: authorization checks for the sender of one request. Without an authorizer, every check passes. It refers to
// the request's context, so it must not be kept beyond the current call.
#pragma once
#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>
#include <vector>

#include "core/broker/security/authorizer.h"

namespace kz::broker {

class Broker;
class RequestContext;

class Access {
 public:
  using Operation = kafka::AclOperation;
  using Audit = Authorizer::Audit;

  Access(Broker& broker, RequestContext& context);

  Broker& broker;
  RequestContext& context;

  bool topic(Operation operation, std::string_view name, Audit audit = Audit::kRequired, size_t references = 1) const {
    return may(operation, kafka::ResourceType::kTopic, name, audit, references);
  }
  bool group(Operation operation, std::string_view name, Audit audit = Audit::kRequired) const {
    return may(operation, kafka::ResourceType::kGroup, name, audit);
  }
  bool transactional_id(Operation operation, std::string_view name, Audit audit = Audit::kRequired) const {
    return may(operation, kafka::ResourceType::kTransactionalId, name, audit);
  }
  bool cluster(Operation operation, Audit audit = Audit::kRequired) const {
    return may(operation, kafka::ResourceType::kCluster, kafka::kClusterName, audit);
  }
  bool may(Operation operation, kafka::ResourceType type, std::string_view name, Audit audit = Audit::kRequired,
           size_t references = 1) const {
    return authorizer_ == nullptr || authorizer_->allows(caller(), operation, type, name, audit, references);
  }
  bool some_topic(Operation operation) const {
    return authorizer_ == nullptr || authorizer_->allows_some(caller(), operation, kafka::ResourceType::kTopic);
  }
  // The authorized_operations bit field of the protocol. Requires an authorizer.
  int32_t allowed_operations(kafka::ResourceType type, std::string_view name) const {
    return authorizer_->allowed_operations(caller(), type, name);
  }

 private:
  Authorizer::Caller caller() const;
  const Authorizer* const authorizer_;
};

// Removes the elements for which `may` returns false and returns them. Both lists keep their order.
template <class T, class May>
std::vector<T> extract_denied(std::vector<T>& list, May may) {
  const auto denied = std::stable_partition(list.begin(), list.end(), may);
  std::vector<T> out(std::make_move_iterator(denied), std::make_move_iterator(list.end()));
  list.erase(denied, list.end());
  return out;
}

}  // namespace kz::broker
