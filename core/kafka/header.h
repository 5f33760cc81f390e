// Encodes and decodes request and response headers and whole frames. net/ adds and strips the length prefix.
// Source: RequestHeader.json, ResponseHeader.json, ApiKeys.java @ 3.4.0; KIP-482, KIP-511.
#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"
#include "core/bytes/reader.h"
#include "core/bytes/slab.h"
#include "core/kafka/codec.h"

namespace kz::kafka {

struct RequestHeader {
  int16_t api_key = 0;
  int16_t api_version = 0;
  int32_t correlation_id = 0;
  std::optional<std::string> client_id;
};

// Returns 2 (tagged fields) for flexible versions, 0 (no client id) for ControlledShutdown v0, and otherwise 1. Unknown
// future versions are treated as flexible, so that the header of any ApiVersions request can be decoded.
int16_t request_header_version(int16_t api_key, int16_t api_version);
// Returns 1 (tagged fields) for flexible versions and otherwise 0. ApiVersions always uses 0, because the client does
// not know the broker's versions yet.
int16_t response_header_version(int16_t api_key, int16_t api_version);

// Decodes the header and leaves the reader at the body. Fails with kUnsupportedVersion (detail: the key) if the API key
// is not in api.h, and otherwise with kMalformed. Does not validate the API version.
Result<RequestHeader> decode_request_header(Reader& reader);
// Returns the correlation id and leaves the reader at the body.
Result<int32_t> decode_response_header(Reader& reader, int16_t api_key, int16_t api_version);

namespace schema {

Slice encode_request(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id,
                     std::optional<std::string_view> client_id);
Chain encode_linked_request(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id,
                            std::optional<std::string_view> client_id);
Chain encode_response(const Message& message, const std::byte* value, int16_t api_version, int32_t correlation_id);

}  // namespace schema

// Encodes a request with its header. See encode_body() for how the body is encoded.
template <class M>
Slice encode_request(int16_t api_version, int32_t correlation_id, std::optional<std::string_view> client_id,
                     const M& message) {
  return schema::encode_request(schema_of<M>(), reinterpret_cast<const std::byte*>(&message), api_version,
                                correlation_id, client_id);
}

// Like encode_request(), but references the records of a produce request instead of copying them.
template <class M>
Chain encode_linked_request(int16_t api_version, int32_t correlation_id, std::optional<std::string_view> client_id,
                            const M& message) {
  return schema::encode_linked_request(schema_of<M>(), reinterpret_cast<const std::byte*>(&message), api_version,
                                       correlation_id, client_id);
}

// Encodes a response with its header. Fetched records and other large bytes fields are referenced, not copied; the rest
// is one buffer.
template <class M>
Chain encode_response(int32_t correlation_id, int16_t api_version, const M& message) {
  return schema::encode_response(schema_of<M>(), reinterpret_cast<const std::byte*>(&message), api_version,
                                 correlation_id);
}

}  // namespace kz::kafka
