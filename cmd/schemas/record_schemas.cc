#include "cmd/schemas/record_schemas.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "cmd/process/user_logger.h"
#include "cmd/process/wall_clock.h"
#include "core/base/error_text.h"
#include "core/record_schema/schema_file.h"
#include "core/text/escape.h"
#include "core/text/number.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

// Together they bound the requests that a topic of arbitrary binary data causes.
constexpr size_t kSchemaFailuresMax = 200;
constexpr int64_t kCatalogLifetimeMs = 30'000;
constexpr size_t kCatalogBytesMax = size_t{32} << 20;

// The imports of a .proto file are searched in its folder and in the folders above it.
std::optional<std::string> read_proto_import(const std::string& file, const std::string& name) {
  std::error_code ignored;
  for (auto path = std::filesystem::absolute(file, ignored); path.has_relative_path();) {
    path = path.parent_path();
    if (auto text = storage::posix_fs().read_file(path / name)) return std::move(*text);
  }
  return std::nullopt;
}

Fallible<std::unique_ptr<schema::Codec>> compile_schema_file(const std::string& path) {
  const auto text = storage::posix_fs().read_file(path);
  if (!text) return failure(error_text(text.error()));
  return schema::compile_schema_file(path, *text,
                                     [&](const std::string& name) { return read_proto_import(path, name); });
}

schema::RecordPart record_part(const admin::Record& record, const std::optional<std::string>& data,
                               std::string_view header_name) {
  schema::RecordPart part{data};
  for (const admin::RecordHeader& header : record.headers) {
    if (header.key == header_name) part.schema_header = header.value;
  }
  return part;
}

Fallible<void> encode_in_place(const schema::ChosenSchema& schema, const char* part, std::optional<std::string>& data) {
  if (schema.codec == nullptr || !data) return {};
  auto encoded = schema::encode_part(schema, *data);
  if (!encoded) return failure(fmt::format("cannot encode the {}", part), encoded.error());
  data = std::move(*encoded);
  return {};
}

}  // namespace

std::pair<std::string, std::optional<int32_t>> split_numbered_name(std::string_view name) {
  const size_t at = name.rfind('@');
  const auto number = at == std::string_view::npos ? std::nullopt : parse_integer_in<int32_t>(name.substr(at + 1), 1);
  return {std::string(number ? name.substr(0, at) : name), number};
}

std::optional<schema::SchemaKey> registered_schema_key(std::string_view name, const std::string& default_subject) {
  using schema::SchemaKey;
  if (name == "latest") return SchemaKey::version(default_subject, SchemaKey::kLatest);
  if (name.starts_with("id:")) {
    const auto id = parse_integer_in<int32_t>(name.substr(3), 1);
    return id ? std::optional(schema::for_subject(SchemaKey::id(*id), default_subject)) : std::nullopt;
  }
  if (!name.starts_with("subject:")) return std::nullopt;
  name.remove_prefix(name.find(':') + 1);
  const auto [subject, version] = split_numbered_name(name);
  return SchemaKey::version(subject, version.value_or(SchemaKey::kLatest));
}

Fallible<schema::ChosenSchema> load_schema_file(const std::string& name) {
  const auto [path, id] = split_numbered_name(name);
  KZ_TRY(auto codec, compile_schema_file(path));
  return schema::ChosenSchema{.codec = std::move(codec), .id = id.value_or(0)};
}

Fallible<schema::ChosenSchema> with_message(schema::ChosenSchema chosen, const std::string& name) {
  if (name.empty()) return chosen;
  KZ_TRY(chosen.message, chosen.codec->find_message(name));
  return chosen;
}

Fallible<void> encode_record(const schema::ChosenSchema& key_schema, const schema::ChosenSchema& value_schema,
                             admin::NewRecord& record) {
  // A reader would prefer the id in such a header to that in the new prefix.
  std::erase_if(record.headers, [&](const admin::RecordHeader& header) {
    return (key_schema.id != 0 && header.key == schema::kKeySchemaHeader) ||
           (value_schema.id != 0 && header.key == schema::kValueSchemaHeader);
  });
  KZ_RETURN_IF_ERROR(encode_in_place(key_schema, "key", record.key));
  return encode_in_place(value_schema, "value", record.value);
}

std::optional<schema::DecodedRecord> RecordSchemas::decode(const admin::Record& record) {
  if (!repeating_ && (wall_ms() >= expiry_ms_ || bytes_ > kCatalogBytesMax)) {
    catalog_ = {};
    outage_.reset();
    expiry_ms_ = wall_ms() + kCatalogLifetimeMs;
    bytes_ = 0;
  }
  schema::DecodedRecord decoded =
      schema::decode_record(catalog_, options, record.topic, record_part(record, record.key, schema::kKeySchemaHeader),
                            record_part(record, record.value, schema::kValueSchemaHeader));
  const auto lacks = [&](schema::DecodedPart& part, size_t failures_max) {
    if (!part.error || !part.error->missing) return false;
    if (catalog_.failure_count() < failures_max) {
      missing_ = part.error->missing;
      return true;
    }
    part.error->message =
        part.error->missing->text() + ": " +
        (outage_ ? outage_->message
                 : fmt::format("not requested, because {} other schemas were not found", catalog_.failure_count()));
    part.error->may_exist = outage_ ? schema_may_exist(*outage_) : &part == &decoded.value;
    return false;
  };
  // Binary keys are common, and must not use up the fetches that the values need.
  repeating_ = lacks(decoded.value, kSchemaFailuresMax) || lacks(decoded.key, kSchemaFailuresMax / 2);
  if (repeating_) return std::nullopt;
  return decoded;
}

std::optional<Fallible<schema::ChosenSchema>> RecordSchemas::choose(const schema::SchemaKey& key) {
  const auto found = catalog_.lookup(key);
  missing_ = found ? std::nullopt : found.error().missing;
  if (missing_) return std::nullopt;
  if (!found) return failure(found.error().message);
  if (found->id <= 0) return failure("the registry did not tell the id of " + key.text());
  if (const std::string& rules = catalog_.find(key)->rules; !rules.empty()) {
    user_logger().warn("kz does not apply the rules of {}: {}", key.text(), escape_controls(rules));
  }
  return schema::ChosenSchema{.codec = found->codec, .id = found->id};
}

Task<void> RecordSchemas::fetch(SchemaStore& store) {
  if (!missing_) co_return;
  const schema::SchemaKey key = *std::exchange(missing_, std::nullopt);
  if (outage_) co_return catalog_.add_failure(key, outage_->message, schema_may_exist(*outage_));
  const int64_t started_ms = wall_ms();
  auto fetched = co_await store.get(key);
  // The wait does not age the catalog. With a slow registry, it would expire before it reached kSchemaFailuresMax.
  expiry_ms_ += wall_ms() - started_ms;
  if (fetched) {
    bytes_ += fetched->bytes();
    co_return catalog_.add(key, std::move(*fetched));
  }
  if (fetched.error().code == Errc::kInvalidArgument || fetched.error().code == Errc::kUnavailable)
    outage_ = fetched.error();
  catalog_.add_failure(key, fetched.error().message, schema_may_exist(fetched.error()));
}

}  // namespace kz::cmd
