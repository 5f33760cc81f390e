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

// The code of a failed lookup decides whether callers cache or retry it:
//   kNotFound         this schema or subject is unknown or invalid
//   kInvalidArgument  there is neither a URL nor the topic
//   kRejected         the registry responded to this request with an error
//   kUnavailable      the registry or the topic cannot be read at all
inline bool schema_may_exist(const Failure& why) {
  return why.code == Errc::kRejected || why.code == Errc::kUnavailable;
}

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

  Task<Fallible<schema::RegisteredSchema>> get(schema::SchemaKey key);
  // These are sorted, and leave out what has been deleted.
  Task<Fallible<std::vector<std::string>>> subjects();
  Task<Fallible<std::vector<int32_t>>> versions(std::string subject);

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
  Task<Fallible<schema::RegisteredSchema>> fetch(schema::SchemaKey key);
  Task<Fallible<std::string>> request(std::string path);
  // Returns a subject or a prefix that names the context of an id or a GUID, or "" for the default context.
  Task<Fallible<std::string>> request_context(schema::SchemaKey key);
  // Reads the records that were added to the topic since the last call.
  Task<Fallible<std::shared_ptr<Known>>> read_topic();
  Task<admin::AdminResult<std::shared_ptr<Known>>> apply_new_records();

  net::Reactor& reactor_;
  admin::Client& client_;
  const Options options_;
  Failure outage_;  // get() sends no request before outage_end_
  TimePoint outage_end_;
  bool failing_ = false;  // the retries of the last request did not help, so the next one is sent only once
  size_t preferred_ = 0;  // the registry that responded last
  std::shared_ptr<Known> known_ = std::make_shared<Known>();
};

}  // namespace kz::cmd
