// SchemaSource gives kz consume and kz produce the schemas that their options and their records name. Its methods
// block; call them on the tool's thread.
#pragma once
#include <memory>
#include <optional>
#include <string>

#include "cmd/schemas/record_schemas.h"
#include "cmd/tool/tool.h"
#include "core/base/failure.h"

namespace kz::cmd {

inline constexpr Option kSchemaRegistryOption{.name = "schema-registry",
                                              .kind = ArgKind::kString,
                                              .metavar = "URL",
                                              .help =
                                                  "Get schemas from this Schema Registry. The default is the client "
                                                  "property schema.registry.url, or else the topic _schemas."};
inline constexpr Option kKeyMessageOption{.name = "key-message",
                                          .kind = ArgKind::kString,
                                          .metavar = "NAME",
                                          .help = "The Protobuf message in --key-schema. The default is the first."};
inline constexpr Option kValueMessageOption{
    .name = "value-message",
    .kind = ArgKind::kString,
    .metavar = "NAME",
    .help = "The Protobuf message in --value-schema. The default is the first."};

// Checks that --key-message and --value-message come with their schemas.
std::optional<UsageError> check_message_options(const Parsed& parsed);

class SchemaSource {
 public:
  // Reads the settings, but sends no request.
  static std::expected<SchemaSource, ToolError> open(Tool& tool);

  schema::DecodeOptions& decode_options() { return schemas_.options; }
  schema::DecodedRecord decode(const admin::Record& record);
  // Loads the schema that --PART-schema and --PART-message name, where `part` is "key" or "value". Its codec is null
  // without the option. `topic` gives the subject for "latest".
  std::expected<schema::ChosenSchema, ToolError> choose(const std::string& part, const std::string& topic);

 private:
  explicit SchemaSource(Tool& tool) : tool_(&tool) {}
  void fetch();
  Fallible<schema::ChosenSchema> load(const std::string& name, const std::string& subject);

  Tool* tool_;
  std::unique_ptr<SchemaStore> store_;  // does nothing between calls
  RecordSchemas schemas_;
};

}  // namespace kz::cmd
