// RecordWork does the costly work on the records of one call: it decompresses, decodes, filters and encodes them on the
// workers, in the turns of the call's holder, and fetches schemas in between.
//
// Use it only on the reactor's thread, with one task at a time. Destroy it after the scans that use it.
#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cmd/schemas/content_filter.h"
#include "cmd/ui/api/common/call.h"
#include "core/admin/browse/record_scan.h"

namespace kz::cmd::ui {

// A small compressed batch can hold a huge record, whose JSON form is up to six times as large again.
inline constexpr size_t kShownRecordBytesMax = 16 << 20;

// How to encode the keys or the values of new records.
struct PartEncoding {
  std::string schema{};  // "" for none, "file[@ID]", or as for registered_schema_key()
  std::string message{};
};

class RecordWork {
 public:
  explicit RecordWork(Call& call);

  // Reads the query parameter `fields`, which applies to to_json().
  void read_columns();
  // Reads the query parameter `decode`.
  void read_decoding();
  // Selects the records of the call's topic that the filter accepts.
  admin::RecordSelection select(ContentFilter filter);
  // The stored form of each record, with a member "decoded" where there is more to show.
  Task<json::array> to_json(std::vector<admin::Record> records);
  // Adds a note to `left_out` if the filter has rejected records that could not be decoded.
  admin::ScanProgress with_notes(admin::ScanProgress progress) const;
  // Fails if the filter has rejected records that were too large, or whose schema may exist but was not fetched.
  ApiResult<void> check_complete() const;

  // Replaces the JSON in the records with its encoding. The error names the record and the field.
  Task<ApiResult<std::vector<admin::NewRecord>>> encode(std::vector<admin::NewRecord> records, PartEncoding key,
                                                        PartEncoding value);

 private:
  struct State;  // is shared with the jobs, which may outlive this object
  // Runs the job on a worker, and then fetches the schema that it lacked.
  Task<void> run(std::function<void()> job);
  Task<ApiResult<schema::ChosenSchema>> choose(std::string part, PartEncoding encoding);

  Call& call_;
  const std::shared_ptr<State> state_;
};

}  // namespace kz::cmd::ui
