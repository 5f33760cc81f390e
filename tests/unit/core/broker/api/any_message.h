// Type-erased requests and responses, for tests that generate messages from their schemas.
#pragma once
#include <memory>
#include <vector>

#include "core/base/rng.h"
#include "core/broker/api/table.h"
#include "core/kafka/api.h"
#include "core/kafka/message/all.h"
#include "core/kafka/message_schema/schema.h"

namespace kz::broker::test {

struct AnyMessage {
  const kafka::schema::Message* schema;
  void* (*make)();
  void (*destroy)(void*);

  template <class M>
  static AnyMessage of() {
    return {&kafka::schema_of<M>(), []() -> void* { return new M; }, [](void* m) { delete static_cast<M*>(m); }};
  }
  std::unique_ptr<std::byte, void (*)(void*)> value() const { return {static_cast<std::byte*>(make()), destroy}; }
};
struct ApiAtVersion {
  AnyMessage request, response;
  int16_t version = 0;
};

// Every served version of every API, once, and version 0 of those that are not served.
inline std::vector<ApiAtVersion> shuffled_apis(Rng& rng) {
  const ApiAtVersion apis[] = {
#define X(key, name, ...) {AnyMessage::of<kafka::name##Request>(), AnyMessage::of<kafka::name##Response>()},
      KZ_KAFKA_API_TABLE(X)
#undef X
  };
  std::vector<ApiAtVersion> out;
  for (ApiAtVersion api : apis) {
    const ServedApi* served = find_served_api(api.request.schema->api_key);
    for (; api.version <= (served != nullptr ? served->max_version : 0); ++api.version) {
      out.push_back(api);
      std::swap(out.back(), out[rng.below(out.size())]);
    }
  }
  return out;
}

}  // namespace kz::broker::test
