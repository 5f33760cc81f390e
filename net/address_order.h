// AddressOrder decides which addresses of a name one outgoing connection tries, and in which order.
//
// Connections stay in the family of the first address, because ACLs and firewalls often know a client only by its
// address in that family. They use the other family only if every address of the first one refuses the connection, or
// if this host has no route to them and has never reached the name there.
// Source: ClusterConnectionStates.java, ClientUtils.filterPreferredAddresses @ 3.9.1.
//
// Within a family, a connection begins after the address that has failed last. A server that accepts connections but
// cannot serve would otherwise hide all others. That state belongs to the process; an object is not thread-safe.
#pragma once
#include <string>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "net/socket.h"

namespace kz::net {

// The other family often has a firewall that drops packets, and must not delay the next attempt in the first one.
inline constexpr Duration kOtherFamilyConnectTimeout = ms(2000);

class AddressOrder {
 public:
  AddressOrder() = default;
  // `addresses` all have the same port, and are sorted by family, as resolve() returns them.
  AddressOrder(std::string host, std::vector<Address> addresses);

  bool empty() const { return addresses_.empty(); }
  // Moves to the next address to try. Returns false if none is left.
  bool advance();
  // Valid after advance() has returned true once.
  const Address& current() const { return addresses_[current_]; }
  Duration connect_timeout(Duration configured) const;

  // The TCP connection to the current address is established. If this returns false, close it and advance().
  bool accept_connection();
  // The attempt at the current address has failed.
  void failed(const Error& why);
  // Makes later connections begin after the current address, if there is one.
  void skip_current() const;

 private:
  bool in_other_family() const { return current_ >= first_family_size_; }

  std::string host_;
  std::vector<Address> addresses_;
  size_t first_family_size_ = 0;
  size_t current_ = 0;
  size_t next_ = 0;
  bool started_ = false;
  bool may_leave_family_ = true;
  bool has_repeated_ = false;
};

}  // namespace kz::net
