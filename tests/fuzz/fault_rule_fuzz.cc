// Fuzzes the parser of `kz dev`'s fault rules, as JSON and as a request of the control socket. An accepted rule must
// survive writing. The same input is also a Kafka request for the summary of the request log.
#include <boost/json/serialize.hpp>

#include "cmd/dev/clients/request_summary.h"
#include "cmd/dev/faults/rule.h"
#include "core/base/check.h"
#include "net/http/http_server.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::dev;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (auto input : {ui::Input::from_body(text), ui::Input::from_query(kz::net::parse_target(text).parameters)}) {
    const auto rule = parse_rule(input, "data");
    if (!rule) continue;
    KZ_ASSERT(rule->active() && rule->error.has_value() == (rule->error_code != 0));
    std::map<std::string, std::string> written;
    for (const auto& field : rule->definition()) {
      const json::value& value = field.value();
      if (!value.is_null())
        written[field.key()] = value.is_string() ? std::string(value.get_string()) : json::serialize(value);
    }
    input = ui::Input::from_query(written);
    const auto reread = parse_rule(input, "data");
    KZ_ASSERT(reread && reread->to_json() == rule->to_json());
  }

  const kz::Slice frame = kz::Slice::copy_of(text);
  kz::Reader body(frame);
  if (const auto header = kz::kafka::decode_request_header(body))
    summarize_request(*header, body, kz::broker::MetadataImage());
  return 0;
}
