#include "core/kafka/header.h"

#include "core/kafka/api.h"

namespace kz::kafka {

namespace {

void skip_tags(Reader& reader) {
  for (uint32_t count = reader.uvarint(); count > 0 && reader.ok(); --count) {
    reader.uvarint();
    reader.skip(reader.uvarint());
  }
}

bool flexible(int16_t api_key, int16_t api_version) {
  const ApiInfo* api = find_api(api_key);
  return api == nullptr || api_version >= api->flexible_since;  // KRaft-only APIs are always flexible
}

}  // namespace

int16_t request_header_version(int16_t api_key, int16_t api_version) {
  if (api_key == static_cast<int16_t>(ApiKey::kControlledShutdown) && api_version == 0) return 0;
  return flexible(api_key, api_version) ? 2 : 1;
}

int16_t response_header_version(int16_t api_key, int16_t api_version) {
  if (api_key == static_cast<int16_t>(ApiKey::kApiVersions)) return 0;
  return flexible(api_key, api_version) ? 1 : 0;
}

Result<RequestHeader> decode_request_header(Reader& reader) {
  RequestHeader header;
  header.api_key = reader.i16();
  header.api_version = reader.i16();
  header.correlation_id = reader.i32();
  if (!reader.ok()) return fail(Errc::kMalformed, "RequestHeader");
  if (find_api(header.api_key) == nullptr) return fail(Errc::kUnsupportedVersion, "api key", header.api_key);
  const int16_t version = request_header_version(header.api_key, header.api_version);
  if (version >= 1) {
    // Always with the old two-byte length: brokers of any age can read it.
    const int16_t n = reader.i16();
    if (n >= 0) header.client_id = reader.text(static_cast<size_t>(n));
    if (n < -1) reader.set_failed();
  }
  if (version >= 2) skip_tags(reader);
  if (!reader.ok()) return fail(Errc::kMalformed, "RequestHeader");
  return header;
}

Result<int32_t> decode_response_header(Reader& reader, int16_t api_key, int16_t api_version) {
  const int32_t correlation_id = reader.i32();
  if (response_header_version(api_key, api_version) >= 1) skip_tags(reader);
  if (!reader.ok()) return fail(Errc::kMalformed, "ResponseHeader");
  return correlation_id;
}

}  // namespace kz::kafka
