#include "core/record_schema/schema_file.h"

#include "core/base/result.h"
#include "core/record_schema/avro.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/json_schema.h"
#include "core/text/text.h"

namespace kz::schema {

Fallible<std::unique_ptr<Codec>> compile_schema_file(std::string_view path, std::string_view text,
                                                     const ImportReader& read_import) {
  KZ_RETURN_IF_ERROR(check_schema_bytes(text.size()));
  if (trim(text).empty()) return failure("the file is empty");
  if (path.ends_with(".avsc")) return compile_avro(text);
  if (path.ends_with(".proto")) return compile_protobuf(text, read_import);
  const auto json = Json::parse_schema(text);
  // As a JSON Schema, an Avro record would reject every value.
  if (json && json->text_of("type") == "record") return compile_avro(text);
  if (path.ends_with(".json") || (json && (json->find("$schema") != nullptr || json->text_of("type") == "object"))) {
    return compile_json_schema(text);
  }
  if (json) return failure("this may be Avro or JSON Schema", "use a file that ends in .avsc or .json");
  auto protobuf = compile_protobuf(text, read_import);
  if (protobuf) return protobuf;
  return failure(fmt::format("neither JSON ({}) nor Protobuf ({})", json.error(), protobuf.error()));
}

}  // namespace kz::schema
