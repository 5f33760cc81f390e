// SchemaCatalog holds what is known about a registry's schemas, and compiles each one when it is first used. It does no
// I/O: a lookup names the schema that it lacks, and the caller fetches that, adds the outcome and repeats the lookup.
// It keeps a limited number of codecs, and compiles a schema again if its codec was evicted.
//
// Each context of a registry counts its own ids, and a subject such as ":.staging:orders-value" names its context. The
// key of an id therefore has the subject of the record as its name, which finds the context.
//
// Source: the "Schema Registry API Reference"; for _schemas, the records that Karapace 4.1 and Redpanda 24.3 write.
// Not thread-safe.
#pragma once
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>

#include "core/base/failure.h"
#include "core/record_schema/codec.h"
#include "core/record_schema/wire_format.h"

namespace kz::schema {

inline constexpr std::string_view kSchemasTopic = "_schemas";

// The key of the schema that `key` means in a record with this subject, such as "orders-value".
inline SchemaKey for_subject(SchemaKey key, std::string subject) {
  if (key.kind == SchemaKey::Kind::kId) key.name = std::move(subject);
  return key;
}

struct RegisteredSchema {
  struct Reference {
    std::string name{};
    SchemaKey key{};
  };
  int32_t id = 0;  // 0 if the registry did not tell it
  SchemaType type = SchemaType::kAvro;
  std::string text{};
  std::vector<Reference> references{};
  std::string subject{};  // empty if the registry did not tell it
  std::string rules{};    // the names of the rules that a serializer would apply, such as an encryption

  // Sets the subject, and puts the references that name no context into that of the subject.
  void set_subject(std::string name);
  // Parses the body of the response to GET key.registry_path().
  static Fallible<RegisteredSchema> from_response(const SchemaKey& key, std::string_view body);
  // The approximate memory that it takes in a catalog, before it is compiled.
  size_t bytes() const;
};

// A record of the topic _schemas. One that is not understood changes nothing.
struct SubjectChange {
  std::string subject{}, guid{};
  int32_t version = 0;
  std::optional<RegisteredSchema> schema{};
  enum class Deletion : uint8_t { kNone, kSoft, kPermanent, kUpToVersion } deletion{};

  static SubjectChange parse(int64_t offset, std::string_view key, std::optional<std::string_view> value);
  // The approximate memory that a catalog needs for it.
  size_t bytes() const { return schema ? schema->bytes() + 4 * subject.size() + guid.size() : 0; }
};

// Not a Failure, because callers fetch the missing schema and try again.
struct LookupError {
  std::string message{};
  // Set if the lookup may succeed after this schema has been fetched. It is the one looked up, or a reference.
  std::optional<SchemaKey> missing{};
  bool may_exist = false;  // the schema could not be fetched, but nobody said that it does not exist
};

class SchemaCatalog {
 public:
  struct Compiled {
    int32_t id = 0;
    std::shared_ptr<const Codec> codec{};
  };
  std::expected<Compiled, LookupError> lookup(const SchemaKey& key);

  void add(const SchemaKey& key, RegisteredSchema schema);
  // Makes lookups that need the schema fail with this reason, until it is added.
  void add_failure(const SchemaKey& key, std::string reason, bool may_exist = false) {
    failures_[key] = {.message = std::move(reason), .may_exist = may_exist};
  }
  // Random data that starts with a zero byte can name any id, so callers must stop fetching when this grows large.
  size_t failure_count() const { return failures_.size(); }

  // Applies the next record of the topic _schemas.
  void apply(SubjectChange change);

  // The subjects of _schemas, each with its versions that are not deleted and their ids.
  using Versions = std::map<int32_t, int32_t>;
  const std::map<std::string, Versions>& subjects() const { return subjects_; }
  // Returns null if the schema is not known. Valid until the catalog next changes.
  const RegisteredSchema* find(const SchemaKey& key) const;

 private:
  struct Entry {
    RegisteredSchema schema;
    std::optional<Fallible<std::shared_ptr<const Codec>>> codec{};
    std::optional<SchemaKey> unavailable_reference{};  // what the last lookup lacked
  };
  struct References;
  std::shared_ptr<Entry> exact_entry(const SchemaKey& key) const;
  std::expected<std::shared_ptr<Entry>, LookupError> entry(const SchemaKey& key) const;
  // Appends the schema's references, each after its own. Stops at one that is unavailable, or at a limit.
  Fallible<void> collect_references(const RegisteredSchema& schema, References& references) const;
  // Sets the entry's codec, unless a reference is unavailable.
  void compile(const std::shared_ptr<Entry>& compiled);
  void delete_versions(const std::string& subject, int32_t first, int32_t last);

  std::map<SchemaKey, std::shared_ptr<Entry>> entries_;
  std::map<SchemaKey, LookupError> failures_;
  std::map<std::string, Versions> subjects_;
  std::set<std::string> contexts_;  // such as ":.staging:"; without the default context
  // The entries that have a codec, oldest first, each with its share of cached_bytes_.
  std::deque<std::pair<std::weak_ptr<Entry>, size_t>> cached_;
  size_t cached_bytes_ = 0;
};

}  // namespace kz::schema
