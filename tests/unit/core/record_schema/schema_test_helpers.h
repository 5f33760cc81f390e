// Shorthands for the tests of core/record_schema. An error is returned as "error: MESSAGE", so that one CHECK shows
// either.
#pragma once
#include <doctest/doctest.h>

#include "core/record_schema/codec.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::schema {

inline std::string from_hex(std::string hex) {
  std::erase(hex, ' ');
  std::string bytes;
  for (size_t i = 0; i < hex.size(); i += 2)
    bytes += static_cast<char>(parse_integer<uint8_t>(hex.substr(i, 2), 16).value());
  return bytes;
}

inline std::string repeated(std::string_view text, size_t count) {
  std::string out;
  while (count-- > 0) out += text;
  return out;
}

inline std::string or_error(const Fallible<std::string>& result) {
  return result ? *result : "error: " + result.error().text();
}

template <class T>
T required(Fallible<T> result) {
  if (!result) FAIL(result.error().text());
  return std::move(*result);
}

inline std::string decoded(const Codec& codec, const std::string& hex, const MessageIndexes& message = {0}) {
  return or_error(codec.decode(from_hex(hex), message));
}

inline std::string encoded(const Codec& codec, std::string_view json, const MessageIndexes& message = {0}) {
  const auto data = codec.encode(json, message);
  return data ? hex_text(*data) : or_error(data);
}

}  // namespace kz::schema
