#include "cmd/kafka/records/schema_source.h"

#include "cmd/kafka/records/client_setup.h"

namespace kz::cmd {

std::optional<UsageError> check_message_options(const Parsed& parsed) {
  for (const std::string part : {"key", "value"}) {
    if (parsed.has(part + "-message") && !parsed.has(part + "-schema")) {
      return UsageError{"--" + part + "-message needs --" + part + "-schema"};
    }
  }
  return std::nullopt;
}

std::expected<SchemaSource, ToolError> SchemaSource::open(Tool& tool) {
  KZ_TRY(ClientConfig config, command_client_config(ClientKind::kAdmin, tool.options));
  auto registries = SchemaRegistry::configure(std::move(config), tool.options.get("schema-registry"));
  if (!registries) return std::unexpected(message_only_error(registries.error().text()));
  SchemaSource source(tool);
  source.store_ = std::make_unique<SchemaStore>(
      tool.session.runtime().reactor(), tool.session.client(),
      SchemaStore::Options{std::move(*registries), "use --schema-registry URL or --value-schema FILE"});
  return source;
}

void SchemaSource::fetch() {
  tool_->session.runtime().block_on([this] { return schemas_.fetch(*store_); });
}

schema::DecodedRecord SchemaSource::decode(const admin::Record& record) {
  for (;; fetch()) {
    if (auto decoded = schemas_.decode(record)) return std::move(*decoded);
  }
}

Fallible<schema::ChosenSchema> SchemaSource::load(const std::string& name, const std::string& subject) {
  const auto key = registered_schema_key(name, subject);
  if (!key && !name.contains('.') && !name.contains('/'))
    return failure(std::string("expected a file, ") + kRegisteredSchemaForms);
  if (!key) return load_schema_file(name);
  for (;; fetch()) {
    if (auto chosen = schemas_.choose(*key)) return std::move(*chosen);
  }
}

std::expected<schema::ChosenSchema, ToolError> SchemaSource::choose(const std::string& part, const std::string& topic) {
  const Parsed& options = tool_->options;
  if (!options.has(part + "-schema")) return {};
  const auto invalid = [&](const std::string& option, const std::string& error) {
    return std::unexpected(message_only_error("--" + option + " " + options.get(option) + ": " + error));
  };
  auto chosen = load(options.get(part + "-schema"), topic + "-" + part);
  if (!chosen) return invalid(part + "-schema", chosen.error().text());
  chosen = with_message(std::move(*chosen), options.get(part + "-message"));
  if (!chosen) return invalid(part + "-message", chosen.error().text());
  return *chosen;
}

}  // namespace kz::cmd
