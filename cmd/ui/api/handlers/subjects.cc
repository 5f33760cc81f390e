#include <boost/json.hpp>

#include "cmd/ui/api/handlers/handlers.h"

namespace kz::cmd::ui {
namespace {

std::unexpected<ApiError> schema_error(const std::string& subject, const Failure& failure) {
  if (failure.code == Errc::kNotFound) return api_failure(ApiErrc::kNotFound, subject + ": " + failure.message);
  return api_failure(failure.code == Errc::kInvalidArgument ? ApiErrc::kUnsupported : ApiErrc::kRejected,
                     "The schemas are unavailable: " + failure.message);
}

// A registry also responds while the brokers are down.
Task<ApiResult<void>> reach_schemas(Call& call) {
  if (call.cluster->settings.schema_registries.empty()) co_return co_await call.connect();
  co_return call.check_input();
}

}  // namespace

Response get_subjects(Call& call) {
  const Page page(call.query);
  KZ_CO_RETURN_IF_ERROR(co_await reach_schemas(call));
  const auto names = co_await call.cluster->schemas().subjects();
  if (!names) co_return schema_error("The list of subjects", names.error());
  std::vector<json::value> rows;
  for (const std::string& name : *names) {
    if (page.matches(name)) rows.emplace_back(name);
  }
  co_return page.result(rows);
}

Response get_subject(Call& call) {
  const std::string name = call.query.text("name");
  const auto wanted = call.query.maybe_integer("version", 1, INT32_MAX);
  KZ_CO_RETURN_IF_ERROR(co_await reach_schemas(call));
  const auto versions = co_await call.cluster->schemas().versions(name);
  if (!versions) co_return schema_error("Subject " + name, versions.error());
  const auto key = schema::SchemaKey::version(name, static_cast<int32_t>(wanted.value_or(versions->back())));
  const auto found = co_await call.cluster->schemas().get(key);
  if (!found) co_return schema_error(key.text(), found.error());

  json::object out;
  out["subject"] = name;
  out["versions"] = json::value_from(*versions);
  out["version"] = key.number;
  out["id"] = found->id;
  out["type"] = schema::schema_type_name(found->type);
  out["schema"] = found->text;
  json::array& references = out["references"].emplace_array();
  for (const auto& each : found->references)
    references.push_back(json::object{{"name", each.name}, {"subject", each.key.name}, {"version", each.key.number}});
  co_return json::value(std::move(out));
}

}  // namespace kz::cmd::ui
