// Fuzzes the parsers of record JSON, cursors and filters. Whatever they accept must survive a round trip.
#include <boost/json.hpp>

#include "core/admin/browse/cursor.h"
#include "core/admin/browse/record.h"
#include "core/admin/browse/record_filter.h"
#include "core/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace kz;
  using namespace kz::admin;
  const std::string text(reinterpret_cast<const char*>(data), size);
  // Input that is not a record becomes the content of one.
  const NewRecord given = parse_record(text).value_or(NewRecord{.key = text, .headers = {{text, text}}});
  const Record stored{.key = given.key, .value = given.value, .headers = given.headers};
  const auto copy = parse_record(boost::json::serialize(boost::json::value_from(stored)));
  KZ_ASSERT(copy && copy->key == given.key && copy->value == given.value && copy->headers == given.headers);

  if (const auto cursor = Cursor::parse(text)) KZ_ASSERT(Cursor::parse(cursor->text()).value() == *cursor);

  if (const auto filter = RecordFilter::compile({{.match = RecordCondition::Match::kRegex, .text = text}})) {
    (void)filter->accepts({.has_value = true, .key = {}, .value = as_bytes(text)});
  }
  return 0;
}
