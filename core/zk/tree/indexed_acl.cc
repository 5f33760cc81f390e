#include "core/zk/tree/indexed_acl.h"

#include <algorithm>

#include "core/text/number.h"

namespace kz::zk {
namespace {

// IPv4 as four octets, IPv6 as sixteen; empty when the text is neither.
using Address = std::vector<uint8_t>;

bool parse_part(std::string_view s, int base, int max, int& out) {
  out = (base == 10 ? parse_java_integer<int32_t>(s) : parse_integer<int32_t>(s, base)).value_or(-1);
  return out >= 0 && out <= max;
}

Address parse_v4(std::string_view s) {
  Address out;
  while (out.size() < 4) {
    const size_t dot = s.find('.');
    int octet = 0;
    if (!parse_part(s.substr(0, dot), 10, 255, octet)) return {};
    out.push_back(static_cast<uint8_t>(octet));
    if (dot == std::string_view::npos) {
      s = {};
      break;
    }
    s.remove_prefix(dot + 1);
    if (out.size() == 4) return {};
  }
  return out.size() == 4 ? out : Address{};
}

bool append_groups(std::string_view s, Address& out) {
  while (!s.empty()) {
    const size_t colon = s.find(':');
    const std::string_view group = s.substr(0, colon);
    int value = 0;
    if (colon == std::string_view::npos && group.find('.') != std::string_view::npos) {
      const Address tail = parse_v4(group);
      out.insert(out.end(), tail.begin(), tail.end());
      return !tail.empty();
    }
    if (group.size() > 4 || !parse_part(group, 16, 0xffff, value)) return false;
    out.push_back(static_cast<uint8_t>(value >> 8));
    out.push_back(static_cast<uint8_t>(value));
    if (colon == std::string_view::npos) return true;
    s.remove_prefix(colon + 1);
    if (s.empty()) return false;  // a trailing colon
  }
  return true;
}

Address parse_v6(std::string_view s) {
  const size_t gap = s.find("::");
  Address head, tail;
  if (gap == std::string_view::npos) {
    return append_groups(s, head) && head.size() == 16 ? head : Address{};
  }
  if (!append_groups(s.substr(0, gap), head) || !append_groups(s.substr(gap + 2), tail)) return {};
  if (head.size() + tail.size() > 14) return {};
  head.resize(16 - tail.size(), 0);
  head.insert(head.end(), tail.begin(), tail.end());
  return head;
}

Address parse_address(std::string_view s) { return s.find(':') == std::string_view::npos ? parse_v4(s) : parse_v6(s); }

// address[/bits]
bool parse_expression(std::string_view s, Address& address, int& bits) {
  const size_t slash = s.find('/');
  address = parse_address(s.substr(0, slash));
  if (address.empty()) return false;
  bits = static_cast<int>(address.size()) * 8;
  return slash == std::string_view::npos || parse_part(s.substr(slash + 1), 10, bits, bits);
}

// Clears all but the first `bits` bits.
Address masked(Address address, int bits) {
  for (uint8_t& octet : address) {
    octet &= static_cast<uint8_t>(0xff00 >> std::clamp(bits, 0, 8));
    bits -= 8;
  }
  return address;
}

}  // namespace

bool is_ip_expression(std::string_view text) {
  Address address;
  int bits = 0;
  return parse_expression(text, address, bits);
}

IndexedAcl::IndexedAcl(AclList entries) : entries_(std::move(entries)) {
  for (const Acl& entry : entries_) {
    Address address;
    int bits = 0;
    if (is_anyone(entry.id)) {
      anyone_ |= entry.perms;
    } else if (entry.id.scheme != "ip") {
      by_id_[entry.id] |= entry.perms;
    } else if (parse_expression(entry.id.id, address, bits)) {
      by_network_[bits][masked(std::move(address), bits)] |= entry.perms;
    }
    if (entry.id.scheme == "sasl") all_sasl_users_ |= entry.perms;
  }
}

int32_t IndexedAcl::perms_of(const Id& id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? 0 : found->second;
}

int32_t IndexedAcl::perms_of_address(std::string_view address) const {
  if (by_network_.empty()) return 0;
  const Address parsed = parse_address(address);
  int32_t perms = 0;
  for (const auto& [bits, networks] : by_network_) {
    if (const auto found = networks.find(masked(parsed, bits)); found != networks.end()) perms |= found->second;
  }
  return perms;
}

}  // namespace kz::zk
