// ZooKeeper's TLS and SASL switches. Apache reads them with Boolean.parseBoolean, so "yes" and "1" silently mean false.
// Source: ZKConfig.getBoolean, ZKClientConfig, SaslServerPrincipal @ 3.9.4.
#pragma once
#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <string_view>

#include "core/text/text.h"

namespace kz::zk {

// Returns a warning if the property is such a switch and its value is neither true nor false, and otherwise "".
inline std::string misread_boolean(std::string_view key, std::string_view value) {
  constexpr std::string_view kEndings[] = {"ostnameVerification",
                                           ".allowReverseDnsLookup",
                                           ".crl",
                                           ".ocsp",
                                           "zookeeper.client.secure",
                                           "zookeeper.sasl.client",
                                           ".sasl.client.canonicalize.hostname"};
  const std::string text = lower(trim(value));
  if (text == "true" || text == "false") return {};
  if (std::ranges::none_of(kEndings, [&](std::string_view ending) { return key.ends_with(ending); })) return {};
  return fmt::format("{}={}: not a boolean (allowed: true or false); using false", key, value);
}

}  // namespace kz::zk
