#include "net/address_order.h"

#include <algorithm>
#include <cerrno>
#include <map>
#include <span>
#include <tuple>
#include <utility>

#include "core/base/guarded.h"
#include "net/lookup.h"

namespace kz::net {
namespace {

// What earlier connections have found at the addresses of one name, port and family.
struct FamilyHistory {
  std::string failed_last;  // an IP address
  bool reached = false;
};

using FamilyHistories = std::map<std::tuple<std::string, uint16_t, int>, FamilyHistory>;

// Never destroyed, because reactors may outlive main().
Guarded<FamilyHistories>& family_histories() {
  static auto* const all = new Guarded<FamilyHistories>;
  return *all;
}

template <class F>
auto with_family_history(const std::string& host, const Address& address, F use) {
  return family_histories().with([&](FamilyHistories& all) {
    if (all.size() > kKnownNamesMax) all.clear();
    return use(all[{host, address.port(), address.storage.ss_family}]);
  });
}

void begin_after_failed_address(const std::string& host, std::span<Address> family) {
  if (family.size() < 2) return;
  const std::string ip = with_family_history(host, family.front(), [](FamilyHistory& h) { return h.failed_last; });
  const auto failed = std::ranges::find(family, ip, &Address::ip);
  if (failed != family.end()) std::ranges::rotate(family, failed + 1);
}

bool lacks_route(const Error& why) {
  return why.detail == ENETUNREACH || why.detail == EADDRNOTAVAIL || why.detail == EAFNOSUPPORT;
}

}  // namespace

AddressOrder::AddressOrder(std::string host, std::vector<Address> addresses)
    : host_(std::move(host)), addresses_(std::move(addresses)) {
  first_family_size_ = static_cast<size_t>(std::ranges::count_if(
      addresses_, [this](const Address& a) { return a.storage.ss_family == addresses_.front().storage.ss_family; }));
  begin_after_failed_address(host_, std::span(addresses_).first(first_family_size_));
  begin_after_failed_address(host_, std::span(addresses_).subspan(first_family_size_));
}

bool AddressOrder::advance() {
  if (next_ >= (may_leave_family_ ? addresses_.size() : first_family_size_)) return false;
  current_ = next_++;
  started_ = true;
  return true;
}

Duration AddressOrder::connect_timeout(Duration configured) const {
  return in_other_family() ? std::min(configured, kOtherFamilyConnectTimeout) : configured;
}

bool AddressOrder::accept_connection() {
  if (first_family_size_ == addresses_.size()) return true;
  if (!in_other_family()) {
    with_family_history(host_, current(), [](FamilyHistory& h) { h.reached = true; });
    return true;
  }

  // The server may have begun to listen, in both families, just after the first one refused.
  if (std::exchange(has_repeated_, true)) return true;
  addresses_.erase(addresses_.begin() + static_cast<std::ptrdiff_t>(first_family_size_),
                   addresses_.begin() + static_cast<std::ptrdiff_t>(current_));
  current_ = first_family_size_;
  next_ = 0;
  return false;
}

void AddressOrder::failed(const Error& why) {
  skip_current();
  if (in_other_family() || first_family_size_ == addresses_.size() || why.code == Errc::kRefused) return;
  const bool reached = with_family_history(host_, current(), [](FamilyHistory& h) { return h.reached; });
  if (reached || !lacks_route(why)) may_leave_family_ = false;
}

void AddressOrder::skip_current() const {
  if (!started_ || addresses_.size() < 2) return;
  with_family_history(host_, current(), [this](FamilyHistory& h) { h.failed_last = current().ip(); });
}

}  // namespace kz::net
