// Infers a broker's Kafka release from the API versions that it supports, because brokers do not report their release.
#pragma once
#include <cstdint>
#include <functional>
#include <string>

namespace kz::client {

// `newest` returns the broker's highest version of an API key, or -1. The result looks like "3.4" or "2.6 or older".
std::string broker_release(const std::function<int16_t(int16_t api_key)>& newest);

}  // namespace kz::client
