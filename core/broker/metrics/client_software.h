// The client library of one connection, as it names itself in ApiVersions (KIP-511).
#pragma once
#include <compare>
#include <string>

namespace kz::broker {

struct ClientSoftware {
  std::string listener;
  std::string name = "unknown", version = "unknown";
  friend auto operator<=>(const ClientSoftware&, const ClientSoftware&) = default;
};

}  // namespace kz::broker
