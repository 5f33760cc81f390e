// QuotaTable: the configured limits of one quota type, by user and client id. The first one that is set, in this order,
// applies to a client:
//   users/<user>/clients/<id>       users/<user>/clients/<default>       users/<user>
//   users/<default>/clients/<id>    users/<default>/clients/<default>    users/<default>
//   clients/<id>                    clients/<default>
// Source: ClientQuotaManager.scala (DefaultQuotaCallback) @ 3.4.0; KIP-55. A value; not thread-safe.
#pragma once
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace kz::broker {

// The entity that a quota is configured for. nullopt means that the component is absent, and an empty name means
// <default>.
struct QuotaOwner {
  std::optional<std::string> user, client_id;
};

// A group of connections that share one quota: those with the same user, the same client id, or both.
struct QuotaShare {
  std::string user, client_id;  // empty if not part of the group's key
  double limit = 0;             // per second
};

class QuotaTable {
 public:
  // A `limit` of nullopt removes the quota.
  void set(const QuotaOwner& owner, std::optional<double> limit);
  // Returns nullopt if no quota applies. An empty client id does not match a <default> client id.
  std::optional<QuotaShare> find(std::string_view user, std::string_view client_id) const;
  bool empty() const { return users_.empty() && other_users_.empty() && clients_.empty(); }

 private:
  struct Clients {
    std::map<std::string, double, std::less<>> named;
    std::optional<double> others;
    bool empty() const { return named.empty() && !others; }
    std::optional<double> find(std::string_view client_id) const;
    void set(const std::string& client_id, std::optional<double> limit);
  };
  struct User {
    std::optional<double> whole;
    Clients clients;
    bool empty() const { return !whole && clients.empty(); }
  };
  std::map<std::string, User, std::less<>> users_;
  User other_users_;
  Clients clients_;
};

}  // namespace kz::broker
