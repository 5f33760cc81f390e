// RecordSchemas decodes and encodes records for one command or one request of the console, with the schemas that it has
// fetched so far. A method that needs another schema returns nullopt: call fetch(), and then repeat the call.
//
// Not thread-safe. Only fetch() needs the reactor, so the other methods may run on a worker.
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "cmd/schemas/schema_store.h"
#include "core/admin/browse/record.h"
#include "core/base/failure.h"
#include "core/record_schema/record_codec.h"

namespace kz::cmd {

// Splits NAME[@NUMBER], where the number is positive.
std::pair<std::string, std::optional<int32_t>> split_numbered_name(std::string_view name);
// The forms that registered_schema_key() takes, for messages.
inline constexpr const char* kRegisteredSchemaForms = "latest, id:ID or subject:NAME[@VERSION]";
// Returns nullopt unless `name` has one of these forms. `default_subject` is the subject of "latest", and finds the
// context of an id.
std::optional<schema::SchemaKey> registered_schema_key(std::string_view name, const std::string& default_subject);
// Reads and compiles a .avsc, .proto or .json file, named as PATH[@ID] with its id in a registry. Blocks.
Fallible<schema::ChosenSchema> load_schema_file(const std::string& name);
// Chooses a Protobuf message by its name, unless that is empty.
Fallible<schema::ChosenSchema> with_message(schema::ChosenSchema chosen, const std::string& name);
// Replaces the JSON of the key and of the value with its encoding, except where the codec or the data is null.
Fallible<void> encode_record(const schema::ChosenSchema& key_schema, const schema::ChosenSchema& value_schema,
                             admin::NewRecord& record);

class RecordSchemas {
 public:
  // A part that cannot be decoded has an error in the result. All schemas are fetched again after 30 seconds.
  std::optional<schema::DecodedRecord> decode(const admin::Record& record);
  std::optional<Fallible<schema::ChosenSchema>> choose(const schema::SchemaKey& key);
  // Fetches the schema that the last call lacked, if any. A failure shows in the result of the repeated call.
  Task<void> fetch(SchemaStore& store);

  schema::DecodeOptions options;

 private:
  schema::SchemaCatalog catalog_;
  std::optional<schema::SchemaKey> missing_;
  std::optional<Failure> outage_;  // while it is set, no request is sent
  int64_t expiry_ms_ = 0;
  size_t bytes_ = 0;
  bool repeating_ = false;  // the last call of decode() lacked a schema
};

}  // namespace kz::cmd
