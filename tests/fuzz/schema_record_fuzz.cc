// Fuzzes the wire format, the records of _schemas and of the internal topics, a registry's responses, and conditions on
// fields. The input has four lines: the key of a schema or a condition, a schema, a record's key, and its value.
#include <array>

#include "core/base/check.h"
#include "core/record_schema/fields.h"
#include "core/record_schema/record_codec.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz::schema;
  std::string_view value(reinterpret_cast<const char*>(data), size);
  std::array<std::string_view, 3> lines;
  for (std::string_view& line : lines) {
    line = value.substr(0, value.find('\n'));
    value.remove_prefix(std::min(line.size() + 1, value.size()));
  }
  const auto [first, schema, key] = lines;

  SchemaCatalog catalog;
  catalog.apply(SubjectChange::parse(0, first, schema));
  for (const char* topic : {"orders", "__consumer_offsets", "__transaction_state"}) {
    // Every fetch must bring the decoding closer to its end.
    for (int fetches = 0;; ++fetches) {
      KZ_ASSERT(fetches < 2000);
      const auto error = decode_record(catalog, {.protobuf_by_number = true}, topic, {key}, {value, key}).value.error;
      if (!error || !error->missing) break;
      auto response = RegisteredSchema::from_response(*error->missing, schema);
      if (!response) break;
      catalog.add(*error->missing, std::move(*response));
    }
  }

  RecordFields fields(key, value);
  if (const auto condition = FieldCondition::parse(first)) (void)condition->accepts(fields);
  if (const auto path = FieldPath::parse(first)) (void)path->text(fields);
  return 0;
}
