// Parses one entry of `listeners` or `advertised.listeners`. Source: EndPoint.scala @ 3.4.0.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"
#include "core/kafka/endpoint.h"

namespace kz::config {

// Parses "NAME://host:port". The host may be empty or an IPv6 address in brackets. The result has the name in uppercase
// and no security protocol. The error is Kafka's message.
Fallible<kafka::Endpoint> parse_endpoint(std::string_view text);

}  // namespace kz::config
