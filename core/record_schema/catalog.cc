#include "core/record_schema/catalog.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/base/result.h"
#include "core/record_schema/avro.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/json_schema.h"
#include "core/record_schema/protobuf.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::schema {
namespace {

constexpr size_t kReferencesMax = 1000;  // direct and indirect
// The codecs that are kept, measured by the text that they were compiled from. Each also counts kCodecBaseBytes.
constexpr size_t kCachedBytesMax = 2 * kSchemaBytesMax;
constexpr size_t kCodecBaseBytes = 4096;

int32_t int32_member(const Json& json, std::string_view name) {
  return parse_integer<int32_t>(json.text_of(name)).value_or(0);
}

// A response and a value of _schemas have the same fields.
Fallible<RegisteredSchema> read_registered_schema(const Json& json) {
  RegisteredSchema schema{.id = int32_member(json, "id"), .text = std::string(json.text_of("schema"))};
  if (schema.text.empty()) return failure("there is no \"schema\"");
  if (const std::string_view type = json.text_of("schemaType"); type == schema_type_name(SchemaType::kProtobuf)) {
    schema.type = SchemaType::kProtobuf;
  } else if (type == schema_type_name(SchemaType::kJson)) {
    schema.type = SchemaType::kJson;
  } else if (!type.empty() && type != schema_type_name(SchemaType::kAvro)) {
    return failure(fmt::format("the schemaType {} is not supported", json.find("schemaType")->describe()));
  }
  if (json.items_of("references").size() > kReferencesMax) return failure("it has too many references");
  for (const Json& reference : json.items_of("references")) {
    schema.references.push_back(
        {std::string(reference.text_of("name")),
         SchemaKey::version(std::string(reference.text_of("subject")), int32_member(reference, "version"))});
  }
  return schema;
}

Fallible<std::unique_ptr<Codec>> compile_registered(const RegisteredSchema& schema,
                                                    const std::vector<NamedSchema>& references) {
  if (schema.type == SchemaType::kAvro) return compile_avro(schema.text, references);
  if (schema.type == SchemaType::kJson) return compile_json_schema(schema.text, references);
  return compile_protobuf(schema.text, [&](const std::string& name) {
    const auto found = std::ranges::find(references, name, &NamedSchema::name);
    return found == references.end() ? std::nullopt : std::optional(found->text);
  });
}

}  // namespace

struct SchemaCatalog::References {
  std::vector<NamedSchema> schemas{};
  std::set<std::string_view> names{};
  std::set<const Entry*> visited{};
  size_t bytes = 0;
  std::optional<SchemaKey> unavailable{};
};

std::expected<std::shared_ptr<SchemaCatalog::Entry>, LookupError> SchemaCatalog::entry(const SchemaKey& key) const {
  auto found = entries_.find(key);
  if (key.kind == SchemaKey::Kind::kVersion && key.number == SchemaKey::kLatest && subjects_.contains(key.name)) {
    found = entries_.find(SchemaKey::version(key.name, subjects_.at(key.name).rbegin()->first));
  }
  if (found != entries_.end()) return found->second;
  const auto failure = failures_.find(key);
  if (failure != failures_.end())
    return std::unexpected(LookupError{
        shortened(key.text() + ": " + failure->second.message, kErrorBytesMax), {}, failure->second.may_exist});
  return std::unexpected(LookupError{shortened(key.text(), kErrorBytesMax) + " is not known", key});
}

const RegisteredSchema* SchemaCatalog::find(const SchemaKey& key) const {
  const auto found = entry(key);
  return found ? &(*found)->schema : nullptr;
}

Fallible<void> SchemaCatalog::collect_references(const RegisteredSchema& schema, References& references) const {
  for (const auto& [name, key] : schema.references) {
    KZ_RETURN_IF_ERROR(check_schema_bytes(references.bytes += 1 + name.size() + key.name.size()));
    const auto found = entry(key);
    if (!found) {
      references.unavailable = key;
      return failure(found.error().message);
    }
    const RegisteredSchema& referenced = (*found)->schema;
    const bool is_new = references.visited.insert(found->get()).second;
    if (std::max(references.visited.size(), references.names.size()) > kReferencesMax) {
      return failure("the schema has too many references");
    }
    if (is_new) KZ_RETURN_IF_ERROR(collect_references(referenced, references));
    if (!references.names.insert(name).second) continue;
    KZ_RETURN_IF_ERROR(check_schema_bytes(references.bytes += referenced.text.size()));
    references.schemas.push_back({name, referenced.text});
  }
  return {};
}

void SchemaCatalog::compile(const std::shared_ptr<Entry>& compiled) {
  if (compiled->unavailable_reference && !entry(*compiled->unavailable_reference)) return;
  References references{.bytes = compiled->schema.text.size()};
  const auto collected = collect_references(compiled->schema, references);
  compiled->unavailable_reference = references.unavailable;
  if (references.unavailable) return;
  compiled->codec =
      collected ? compile_registered(compiled->schema, references.schemas) : std::unexpected(collected.error());
  if (!*compiled->codec) return;
  const size_t bytes = kCodecBaseBytes + references.bytes;
  for (cached_bytes_ += bytes; cached_bytes_ > kCachedBytesMax && !cached_.empty(); cached_.pop_front()) {
    if (const auto oldest = cached_.front().first.lock()) oldest->codec.reset();
    cached_bytes_ -= cached_.front().second;
  }
  cached_.emplace_back(compiled, bytes);
}

std::expected<SchemaCatalog::Compiled, LookupError> SchemaCatalog::lookup(const SchemaKey& key) {
  KZ_TRY(const std::shared_ptr<Entry> found, entry(key));
  if (!found->codec) compile(found);
  if (!found->codec) return std::unexpected(entry(*found->unavailable_reference).error());
  if (!*found->codec) return std::unexpected(LookupError{key.text() + " is invalid: " + found->codec->error().text()});
  return Compiled{found->schema.id, found->codec->value()};
}

Fallible<RegisteredSchema> RegisteredSchema::from_response(const SchemaKey& key, std::string_view body) {
  const auto json = Json::parse(body);
  auto schema = json ? read_registered_schema(*json) : std::unexpected(json.error());
  if (!schema) return failure("invalid response of the registry", schema.error());
  if (key.kind == SchemaKey::Kind::kId) schema->id = key.number;
  return schema;
}

size_t RegisteredSchema::bytes() const {
  constexpr size_t kEntryBytes = 1000;
  size_t total = kEntryBytes + text.size();
  for (const Reference& reference : references)
    total += sizeof reference + reference.name.size() + reference.key.name.size();
  return total;
}

void SchemaCatalog::add(const SchemaKey& key, RegisteredSchema schema) {
  entries_[key] = std::make_shared<Entry>(Entry{std::move(schema)});
}

void SchemaCatalog::delete_versions(const std::string& subject, int32_t first, int32_t last) {
  const auto found = subjects_.find(subject);
  if (found == subjects_.end()) return;
  std::erase_if(found->second, [&](const auto& version) { return version.first >= first && version.first <= last; });
  if (found->second.empty()) subjects_.erase(found);
}

SubjectChange SubjectChange::parse(int64_t offset, std::string_view key_text,
                                   std::optional<std::string_view> value_text) {
  const auto key = Json::parse(key_text);
  if (!key || !key->is(Json::Kind::kObject)) return {};
  const auto value = Json::parse(value_text.value_or("null"));
  // Redpanda's writers race. A record that did not land at the offset that its writer expected has lost.
  if (!value || (value_text && parse_integer<int64_t>(key->text_of("seq")).value_or(offset) != offset)) return {};
  SubjectChange change{std::string(key->text_of("subject")), lower(value->text_of("guid")),
                       int32_member(*key, "version")};
  if (key->text_of("keytype") == "DELETE_SUBJECT")
    return {.subject = change.subject, .version = int32_member(*value, "version"), .deletion = Deletion::kUpToVersion};
  if (key->text_of("keytype") != "SCHEMA" || change.version <= 0) return {};
  if (auto schema = read_registered_schema(*value)) change.schema = std::move(*schema);
  if (value->text_of("deleted") == "true") change.deletion = Deletion::kSoft;
  if (!value_text) change.deletion = Deletion::kPermanent;
  return change;
}

// A deleted schema stays available by id, and after a soft deletion by version, for the records and references that use
// it.
void SchemaCatalog::apply(SubjectChange change) {
  using enum SubjectChange::Deletion;
  const SchemaKey key = SchemaKey::version(change.subject, change.version);
  if (change.schema) {
    const auto added = std::make_shared<Entry>(Entry{std::move(*change.schema)});
    entries_[key] = added;
    // A context, as in ":.staging:orders-value", has ids of its own.
    if (!change.subject.starts_with(":.")) entries_[SchemaKey::id(added->schema.id)] = added;
    if (!change.guid.empty()) entries_[SchemaKey::guid(change.guid)] = added;
    subjects_[change.subject][change.version] = added->schema.id;
  }
  if (change.deletion == kPermanent) entries_.erase(key);
  if (change.deletion != kNone)
    delete_versions(change.subject, change.deletion == kUpToVersion ? 1 : change.version, change.version);
}

}  // namespace kz::schema
