#include "core/record_schema/catalog.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <set>

#include "core/base/result.h"
#include "core/bytes/base64.h"
#include "core/record_schema/avro.h"
#include "core/record_schema/exact_json.h"
#include "core/record_schema/guarded_codec.h"
#include "core/record_schema/json_schema.h"
#include "core/record_schema/logical_types.h"
#include "core/record_schema/protobuf.h"
#include "core/text/join.h"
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

std::unexpected<Failure> too_many_references() {
  return failure(fmt::format("it has too many references; the limit is {}", kReferencesMax));
}

// Returns a prefix such as ":.staging:", or "" for the default context.
std::string context_of(const std::string& subject) {
  constexpr size_t kContextBytesMax = 1000;  // each reference gets a copy
  const std::string_view start = std::string_view(subject).substr(0, kContextBytesMax);
  const size_t end = start.starts_with(":.") ? start.find(':', 2) : std::string::npos;
  return end == std::string::npos ? "" : subject.substr(0, end + 1);
}

// Appends the strings in a member, each after its name if it has one.
void append_hashed_texts(std::string& out, const Json* json) {
  if (json == nullptr) return;
  if (json->is(Json::Kind::kString)) out += json->text;
  for (const Json& item : json->items) {
    out += item.name;
    append_hashed_texts(out, &item);
  }
}

// The registry does not store a GUID, but derives it from the value of _schemas. It stores the hash only if it has
// encrypted a part of the metadata. Source: MD5.ofSchema and Schema.updateHash in Confluent's Schema Registry.
std::string guid_of(const Json& value, const RegisteredSchema& schema) {
  if (!value.text_of("guid").empty()) return lower(value.text_of("guid"));
  if (const auto stored = from_base64(value.text_of("md5")); stored && stored->size() == kUuidBytes) {
    return uuid_text(*stored);
  }

  std::string input = schema.text;
  for (const auto& [name, key] : schema.references) {
    input += name + key.name;
    for (const int shift : {24, 16, 8, 0}) input += static_cast<char>(key.number >> shift);
  }
  if (const Json* metadata = value.find("metadata"); metadata != nullptr && metadata->is(Json::Kind::kObject)) {
    input += '\1';
    for (const char* member : {"tags", "properties", "sensitive"}) append_hashed_texts(input, metadata->find(member));
  }
  if (const Json* rules = value.find("ruleSet"); rules != nullptr && rules->is(Json::Kind::kObject)) {
    input += '\1';
    for (const char* phase : {"migrationRules", "domainRules", "encodingRules"}) {
      for (const Json& rule : rules->items_of(phase)) {
        for (const char* member :
             {"name", "doc", "kind", "mode", "type", "tags", "params", "expr", "onSuccess", "onFailure"}) {
          append_hashed_texts(input, rule.find(member));
        }
        if (rule.text_of("disabled") == "true") input += '\1';
      }
    }
    input += rules->text_of("enableAt");
  }

  unsigned char hash[EVP_MAX_MD_SIZE];
  if (EVP_Digest(input.data(), input.size(), hash, nullptr, EVP_md5(), nullptr) != 1) return {};
  return uuid_text({reinterpret_cast<const char*>(hash), kUuidBytes});
}

std::string active_rule_names(const Json* rules) {
  std::string names;
  if (rules == nullptr) return names;
  for (const char* phase : {"domainRules", "encodingRules"}) {
    for (const Json& rule : rules->items_of(phase)) {
      if (rule.text_of("disabled") != "true") append_separated(names, ", ", rule.text_of("name"));
    }
  }
  return shortened(names, kErrorBytesMax);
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
  if (json.items_of("references").size() > kReferencesMax) return too_many_references();
  schema.rules = active_rule_names(json.find("ruleSet"));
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

std::shared_ptr<SchemaCatalog::Entry> SchemaCatalog::exact_entry(const SchemaKey& key) const {
  auto found = entries_.find(key);
  if (key.kind == SchemaKey::Kind::kVersion && key.number == SchemaKey::kLatest && subjects_.contains(key.name)) {
    found = entries_.find(SchemaKey::version(key.name, subjects_.at(key.name).rbegin()->first));
  }
  return found == entries_.end() ? nullptr : found->second;
}

// Searches for an id in the registry's order: under the subject itself, under that subject in the other contexts unless
// it names one, and under any subject of its context. Source: getSchemaKeyUsingContexts in Confluent's registry.
std::expected<std::shared_ptr<SchemaCatalog::Entry>, LookupError> SchemaCatalog::entry(const SchemaKey& key) const {
  if (auto found = exact_entry(key)) return found;
  const std::string context = context_of(key.name);
  if (key.kind == SchemaKey::Kind::kId && context.empty()) {
    for (const std::string& other : contexts_) {
      if (auto found = exact_entry(for_subject(key, other + key.name))) return found;
    }
  }
  if (auto found = exact_entry(for_subject(key, context))) return found;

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
      return too_many_references();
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
  const std::string_view told = json->text_of("subject");
  schema->set_subject(told.empty() && key.kind == SchemaKey::Kind::kVersion ? key.name : std::string(told));
  return schema;
}

void RegisteredSchema::set_subject(std::string name) {
  subject = std::move(name);
  const std::string context = context_of(subject);
  if (context.empty()) return;
  for (Reference& reference : references) {
    if (context_of(reference.key.name).empty()) reference.key.name.insert(0, context);
  }
}

size_t RegisteredSchema::bytes() const {
  constexpr size_t kEntryBytes = 1000;
  size_t total = kEntryBytes + text.size() + subject.size() + rules.size();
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
  SubjectChange change{std::string(key->text_of("subject")), {}, int32_member(*key, "version")};
  if (key->text_of("keytype") == "DELETE_SUBJECT")
    return {.subject = change.subject, .version = int32_member(*value, "version"), .deletion = Deletion::kUpToVersion};
  if (key->text_of("keytype") != "SCHEMA" || change.version <= 0) return {};
  if (auto schema = read_registered_schema(*value)) {
    change.guid = guid_of(*value, *schema);
    schema->set_subject(change.subject);
    change.schema = std::move(*schema);
  }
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
    const std::string context = context_of(change.subject);
    if (!context.empty()) contexts_.insert(context);
    for (const std::string& scope : {change.subject, context}) {
      entries_[for_subject(SchemaKey::id(added->schema.id), scope)] = added;
    }
    // Equal schemas have the same GUID in all contexts, and that of the default context applies.
    if (!change.guid.empty()) {
      std::shared_ptr<Entry>& by_guid = entries_[SchemaKey::guid(change.guid)];
      if (!by_guid || context.empty()) by_guid = added;
    }
    subjects_[change.subject][change.version] = added->schema.id;
  }
  if (change.deletion == kPermanent) entries_.erase(key);
  if (change.deletion != kNone)
    delete_versions(change.subject, change.deletion == kUpToVersion ? 1 : change.version, change.version);
}

}  // namespace kz::schema
