// SchemaStore fetches registered schemas: from the Schema Registry if a URL is configured, and otherwise from the topic
// _schemas. It keeps their text for later calls, and compiles nothing.
//
// Use it only on the reactor's thread. Any number of tasks may use it at once. Destroy them first.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "cmd/schemas/schema_registry.h"
#include "core/admin/browse/record_selection.h"
#include "core/admin/client.h"
#include "core/record_schema/catalog.h"

namespace kz::cmd {

// Not a Failure, because callers cache or retry a lookup depending on its kind.
struct SchemaFailure {
  enum class Kind : uint8_t {
    kSchema,    // this schema or subject is unknown or invalid
    kNoSource,  // there is neither a URL nor the topic
    kRejected,  // the registry responded to this request with an error
    kOutage,    // the registry or the topic cannot be read at all
  };
  Kind kind = Kind::kSchema;
  std::string reason{};

  bool may_exist() const { return kind == Kind::kRejected || kind == Kind::kOutage; }
};

template <class T>
using Fetched = std::expected<T, SchemaFailure>;

class SchemaStore {
 public:
  struct Options {
    std::vector<SchemaRegistry> registries{};
    std::string remedy{};            // is added to the reason if the topic cannot be used
    admin::SliceRunner run_slice{};  // also parses the records of the topic
    Duration timeout = ms(10'000);   // of a request to one URL
  };
  SchemaStore(net::Reactor& reactor, admin::Client& client, Options options)
      : reactor_(reactor), client_(client), options_(std::move(options)) {}

  Task<Fetched<schema::RegisteredSchema>> get(schema::SchemaKey key);
  // These are sorted, and leave out what has been deleted.
  Task<Fetched<std::vector<std::string>>> subjects();
  Task<Fetched<std::vector<int32_t>>> versions(std::string subject);

 private:
  struct Known {
    schema::SchemaCatalog catalog{};
    size_t bytes = 0;
    std::map<schema::SchemaKey, TimePoint> expiry{};  // after which it is fetched again
    // For the topic. A truncation may go unnoticed, so it is read again from the start now and then.
    TimePoint rebuild{};
    kafka::Uuid topic_id{};
    Offset next_offset = 0;
  };
  Task<Fetched<schema::RegisteredSchema>> fetch(schema::SchemaKey key);
  Task<Fetched<std::string>> request(std::string path);
  // Reads the records that were added to the topic since the last call.
  Task<Fetched<std::shared_ptr<Known>>> read_topic();
  Task<admin::AdminResult<std::shared_ptr<Known>>> apply_new_records();

  net::Reactor& reactor_;
  admin::Client& client_;
  const Options options_;
  SchemaFailure outage_;  // get() sends no request before outage_end_
  TimePoint outage_end_;
  size_t preferred_ = 0;  // the registry that responded last
  std::shared_ptr<Known> known_ = std::make_shared<Known>();
};

}  // namespace kz::cmd
