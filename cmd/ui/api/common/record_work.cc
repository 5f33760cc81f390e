#include "cmd/ui/api/common/record_work.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "cmd/schemas/record_schemas.h"
#include "core/base/failure.h"
#include "core/text/byte_size.h"

namespace kz::cmd::ui {
namespace {

// A filter cannot be interrupted within a record, and occupies a worker meanwhile.
constexpr size_t kMatchStepsMax = 128 << 20;
constexpr size_t kColumnsMax = 16, kColumnBytesMax = 400;
constexpr size_t kColumnSourceBytesMax = 4 << 20;  // parsed JSON takes up to 50 times as much
constexpr Duration kTurnTime = ms(10);

// Turns a decoded text of more than `bytes_max` into an error, and returns whether it did.
bool limit_decoded(schema::DecodedPart& part, size_t bytes_max, std::string_view remedy) {
  if (!part.json || part.json->size() <= bytes_max) return false;
  part.error = schema::LookupError{
      fmt::format("its JSON takes {}, which is too much {}", format_byte_size(std::ssize(*part.json)), remedy)};
  part.json.reset();
  return true;
}

void add_decoded_part(json::object& out, const char* name, const schema::DecodedPart& part,
                      const schema::ChosenSchema& file) {
  if (!part.json && !part.error) return;
  json::object& shown = out[name].emplace_object();
  if (!part.json) {
    shown["error"] = part.error->message;
    return;
  }
  shown["json"] = *part.json;
  const schema::ChosenSchema& used = part.used;
  if (used.codec == nullptr) return;
  shown["type"] = schema::schema_type_name(used.codec->type());
  if (file.codec != nullptr) shown["schema"] = "file";
  if (used.id > 0) shown["schema"] = fmt::format("{}{}", file.codec != nullptr ? "file@" : "id:", used.id);
  if (!used.message.empty()) shown["message"] = used.codec->message_name(used.message);
}

json::array column_texts(const std::vector<schema::FieldPath>& columns, const SelectedRecord& record) {
  const auto parsable = [](const std::optional<std::string>& text) {
    return text && text->size() <= kColumnSourceBytesMax ? std::optional<std::string_view>(*text) : std::nullopt;
  };
  schema::RecordFields fields(parsable(record.key()), parsable(record.value()), record.decoded.key.used.codec.get(),
                              record.decoded.value.used.codec.get());
  json::array texts;
  for (const schema::FieldPath& column : columns) texts.emplace_back(column.text(fields).substr(0, kColumnBytesMax));
  return texts;
}

}  // namespace

struct RecordWork::State {
  // These return nullopt if a schema must be fetched first.
  std::optional<schema::DecodedRecord> decode(const admin::Record& record) {
    return decodes ? schemas.decode(record) : schema::DecodedRecord();
  }

  std::optional<bool> accepts(admin::Record stored) {
    auto decoded = decode(stored);
    if (!decoded) return std::nullopt;
    bool too_large = false;
    for (schema::DecodedPart* part : {&decoded->key, &decoded->value})
      too_large |= limit_decoded(*part, kMatchStepsMax / filter.cost_per_byte(), "for this filter");
    const SelectedRecord record{std::move(stored), std::move(*decoded)};
    const Fallible<FilterResult> result = filter.accepts(record);
    if (result && result->accepted) return true;
    const std::string undecided = result ? result->undecided : result.error().text();
    if (incomplete.empty() && !undecided.empty())
      incomplete =
          fmt::format("{} (offset {} of partition {})", undecided, record.stored.offset, record.stored.partition);
    std::string problem = record.decoded.problem();
    if (problem.empty()) problem = undecided;
    if (problem.empty()) return false;
    if (too_large && incomplete.empty()) incomplete = problem;
    if (unsearched.empty()) {
      unsearched = fmt::format(
          "the content of records that cannot be decoded or compared, such as offset {} of partition {} ({})",
          record.stored.offset, record.stored.partition, problem);
    }
    return false;
  }

  // `budget` is the decoded text that the response may still have.
  std::optional<json::value> show(admin::Record& stored, size_t& budget) {
    auto decoded = decode(stored);
    if (!decoded) return std::nullopt;
    if (decoded->key_may_be_long) decoded->key.error.reset();
    for (schema::DecodedPart* part : {&decoded->key, &decoded->value}) {
      limit_decoded(*part, budget, "for this page; `kz consume` shows it");
      if (part->json) budget -= part->json->size();
    }
    const SelectedRecord record{std::move(stored), std::move(*decoded)};
    json::object more;
    add_decoded_part(more, "key", record.decoded.key, schemas.options.key_schema);
    add_decoded_part(more, "value", record.decoded.value, schemas.options.value_schema);
    if (!columns.empty()) more["fields"] = column_texts(columns, record);
    json::value shown = json::value_from(record.stored);
    if (!more.empty()) shown.get_object()["decoded"] = std::move(more);
    return shown;
  }

  RecordSchemas schemas;
  bool decodes = true;
  ContentFilter filter;
  std::vector<schema::FieldPath> columns;
  std::string unsearched, incomplete;
};

RecordWork::RecordWork(Call& call) : call_(call), state_(std::make_shared<State>()) {
  const SchemaFiles& files = call.services.schema_files;
  schema::DecodeOptions& options = state_->schemas.options;
  if (const auto file = files.find({call.topic, "key"}); file != files.end()) options.key_schema = file->second.schema;
  if (const auto file = files.find({call.topic, "value"}); file != files.end())
    options.value_schema = file->second.schema;
}

void RecordWork::read_decoding() {
  const size_t mode = call_.query.maybe_choice("decode", {"auto", "protobuf", "none"}).value_or(0);
  state_->schemas.options.protobuf_by_number = mode == 1;
  state_->decodes = mode != 2;
}

void RecordWork::read_columns() {
  for (const std::string& name : call_.query.texts("fields")) {
    auto path = schema::FieldPath::parse(name);
    call_.query.require(path.has_value(), "The field " + name, path ? "" : "is invalid: " + path.error().text());
    if (path) state_->columns.push_back(std::move(*path));
  }
  call_.query.require(state_->columns.size() <= kColumnsMax, "fields",
                      fmt::format("must list at most {}", kColumnsMax));
}

Task<void> RecordWork::run(std::function<void()> job) {
  co_await call_.services.decoders.run(call_.holder(), std::move(job));
  co_await state_->schemas.fetch(call_.cluster->schemas());
}

admin::RecordSelection RecordWork::select(ContentFilter filter) {
  admin::RecordSelection selection{call_.topic};
  selection.record_bytes_max = std::min(kShownRecordBytesMax, kMatchStepsMax / filter.cost_per_byte());
  selection.run_slice = [this](std::function<void()> slice) { return run(std::move(slice)); };
  if (!filter.empty()) selection.predicate = [state = state_](admin::Record r) { return state->accepts(std::move(r)); };
  state_->filter = std::move(filter);
  return selection;
}

Task<json::array> RecordWork::to_json(std::vector<admin::Record> records) {
  struct Batch {
    std::vector<admin::Record> records;
    json::array shown{};
    size_t budget = kShownRecordBytesMax;
  };
  const auto batch = std::make_shared<Batch>(Batch{std::move(records)});
  const std::function<void()> job = [batch, state = state_, &reactor = call_.services.reactor] {
    for (const TimePoint end = reactor.clock() + kTurnTime; batch->shown.size() < batch->records.size();) {
      auto shown = state->show(batch->records[batch->shown.size()], batch->budget);
      if (!shown) return;
      batch->shown.push_back(std::move(*shown));
      if (reactor.clock() >= end) return;
    }
  };
  while (batch->shown.size() < batch->records.size()) co_await run(job);
  co_return std::move(batch->shown);
}

admin::ScanProgress RecordWork::with_notes(admin::ScanProgress progress) const {
  if (!state_->unsearched.empty()) progress.left_out.push_back(state_->unsearched);
  return progress;
}

ApiResult<void> RecordWork::check_complete() const {
  if (state_->incomplete.empty()) return {};
  return api_failure(ApiErrc::kRejected, "The filter cannot be applied to all records: " + state_->incomplete);
}

Task<ApiResult<schema::ChosenSchema>> RecordWork::choose(std::string part, PartEncoding encoding) {
  using Chosen = Fallible<schema::ChosenSchema>;
  if (encoding.schema.empty()) co_return schema::ChosenSchema();
  const auto chosen = std::make_shared<std::optional<Chosen>>();
  const auto [name, id] = split_numbered_name(encoding.schema);
  if (const auto key = registered_schema_key(encoding.schema, call_.topic + "-" + part)) {
    const std::function<void()> job = [chosen, key, state = state_] { *chosen = state->schemas.choose(*key); };
    while (!*chosen) co_await run(job);
  } else if (name != "file") {
    *chosen = failure(std::string("expected file, ") + kRegisteredSchemaForms);
  } else if (const auto file = call_.services.schema_files.find({call_.topic, part});
             file != call_.services.schema_files.end()) {
    *chosen = file->second.schema;
    if (id) (**chosen)->id = *id;
  } else {
    *chosen = failure(fmt::format("the console was not started with --{}-schema {}=FILE", part, call_.topic));
  }
  Chosen result = **chosen ? with_message(std::move(***chosen), encoding.message) : **chosen;
  if (result) co_return std::move(*result);
  co_return api_failure(ApiErrc::kInvalidRequest,
                        fmt::format("Cannot use the {} schema {}: {}", part, encoding.schema, result.error()));
}

Task<ApiResult<std::vector<admin::NewRecord>>> RecordWork::encode(std::vector<admin::NewRecord> records,
                                                                  PartEncoding key, PartEncoding value) {
  KZ_CO_TRY(const auto key_schema, co_await choose("key", key));
  KZ_CO_TRY(const auto value_schema, co_await choose("value", value));
  if (key_schema.codec == nullptr && value_schema.codec == nullptr) co_return std::move(records);
  for (const std::string& text : schema::encoding_warnings(key_schema, value_schema))
    call_.change.warnings.push_back(text + ".");
  struct Encoding {
    admin::NewRecord record;
    Fallible<void> result{};
  };
  size_t bytes = 0;
  for (size_t i = 0; i < records.size(); ++i) {
    const auto work = std::make_shared<Encoding>(Encoding{std::move(records[i])});
    std::function<void()> job = [=] { work->result = encode_record(key_schema, value_schema, work->record); };
    co_await run(std::move(job));
    records[i] = std::move(work->record);
    // Default values can make a record much larger than its JSON.
    for (const auto* part : {&records[i].key, &records[i].value}) bytes += *part ? (*part)->size() : 0;
    if (bytes > kShownRecordBytesMax)
      work->result = failure("the encoded records take more than " + format_byte_size(kShownRecordBytesMax));
    if (!work->result)
      co_return api_failure(ApiErrc::kInvalidRequest, fmt::format("Record {}: {}", i + 1, work->result.error()));
  }
  co_return std::move(records);
}

}  // namespace kz::cmd::ui
