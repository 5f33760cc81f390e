#include "cmd/kafka/cluster/features.h"

#include <algorithm>
#include <cstdio>

#include "cmd/cli/command_line.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using admin::feature_level_text;
using admin::feature_levels_of;
using admin::kMetadataVersion;
using admin::metadata_level;
using admin::metadata_releases;

constexpr int16_t kFirstUpgradable = 4;  // 3.3-IV0

constexpr const char* kChanges = "upgrade|downgrade|disable";

constexpr Option kFeaturesOptions[] = {
    kBootstrapControllerOption,
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP_SERVER",
     .help = "Brokers to connect to, as a comma-separated list of host:port.",
     .required = true,
     .not_for = "version-mapping|feature-dependencies"},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "COMMAND_CONFIG",
     .help = "Properties file with admin client settings, such as TLS and SASL."},
    {.name = "metadata",
     .kind = ArgKind::kString,
     .metavar = "METADATA",
     .help = "The target metadata version, such as 3.4 or 3.3-IV2.",
     .of_sub = "upgrade|downgrade"},
    {.name = "release-version",
     .kind = ArgKind::kString,
     .metavar = "RELEASE_VERSION",
     .help = "Use the feature levels of this release, such as 4.0. Upgrades and downgrades require Kafka 3.9 or later.",
     .of_sub = "upgrade|downgrade|version-mapping"},
    {.name = "feature",
     .kind = ArgKind::kString,
     .metavar = "FEATURE",
     .help = "A feature and its target level, such as metadata.version=5. With disable: only the feature name. May be "
             "repeated.",
     .repeatable = true,
     .of_sub = kChanges},
    {.name = "feature",
     .kind = ArgKind::kString,
     .metavar = "FEATURE",
     .help = "With feature-dependencies: a feature and its level, such as group.version=1. May be repeated.",
     .required = true,
     .repeatable = true,
     .of_sub = "feature-dependencies"},
    {.name = "node-id",
     .kind = ArgKind::kInt,
     .metavar = "NODE_ID",
     .help = "With describe: query this node instead of an arbitrary one.",
     .of_sub = "describe"},
    {.name = "unsafe", .help = "Allow a downgrade that may lose metadata.", .of_sub = "downgrade|disable"},
    {.name = "dry-run", .help = "Have the controller validate the change without applying it.", .of_sub = kChanges},
    kYesOption,
    {.name = "describe", .help = "The form of `describe` in Kafka 2.7 to 3.2.", .of_sub = "describe", .own = true},
    {.name = "from-controller", .help = "With --describe: query the controller, as in Kafka 2.7.", .own = true},
    {.name = "upgrade-all",
     .help = "Has no effect. Accepted for scripts written for Kafka 2.7 to 3.2, which defined no features.",
     .of_sub = "upgrade",
     .own = true},
    {.name = "downgrade-all",
     .help = "Has no effect. Accepted for scripts written for Kafka 2.7 to 3.2, which defined no features.",
     .of_sub = "downgrade",
     .own = true},
    kOutputOption,
    kWatchOption,
};

// Apache's tool prints only the message of every error.
int print_features_error(Output& out, const ToolError& e) { return print_caught(out, message_only_error(e.message)); }

// Parses NAME=LEVEL.
std::expected<std::pair<std::string, int16_t>, ToolError> read_feature_level(const std::string& text) {
  const std::string problem = "Can't parse feature=level string " + text + ": ";
  const size_t equals = text.find('=');
  if (equals == std::string::npos) return std::unexpected(message_only_error(problem + "equals sign not found."));
  const std::string digits(trim(std::string_view(text).substr(equals + 1)));
  const auto level = parse_integer<int16_t>(digits);
  if (!level) {
    return std::unexpected(message_only_error(problem + "unable to parse " + digits + " as a short."));
  }
  return std::pair(std::string(trim(std::string_view(text).substr(0, equals))), *level);
}

std::expected<int, ToolError> show_features(Tool& tool) {
  admin::Route route = tool.options.has("from-controller") ? admin::Route::controller() : admin::Route::any();
  if (tool.options.has("node-id")) {
    const auto id = tool.options.number32("node-id");
    if (id < 0) {
      return std::unexpected(message_only_error("Invalid node id " + std::to_string(id) + ": must be non-negative."));
    }
    route = admin::Route::to_broker(id);
  }
  KZ_TRY(const auto features, or_execution_exception(tool.session.run(admin::describe_features, route)));
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"feature"}, {"min_version"}, {"max_version"}, {"finalized"}, {"epoch"}};
    Rows rows(tool.format, kColumns);
    for (const auto& f : features) {
      rows.add(f.name, feature_level_text(f.name, f.min_version), feature_level_text(f.name, f.max_version),
               feature_level_text(f.name, f.finalized), f.epoch);
    }
    rows.print(tool.out);
    return 0;
  }
  for (const auto& f : features) {
    const auto text = [&](int16_t level) { return feature_level_text(f.name, level); };
    const std::string finalized = tool.options.has("describe")  // the format of Kafka 2.7 to 3.2
                                      ? "\tFinalizedMinVersionLevel: " + text(f.finalized_min) +
                                            "\tFinalizedMaxVersionLevel: " + text(f.finalized)
                                      : "\tFinalizedVersionLevel: " + text(f.finalized);
    tool.out.line("Feature: " + f.name + "\tSupportedMinVersion: " + text(f.min_version) + "\tSupportedMaxVersion: " +
                  text(f.max_version) + finalized + "\tEpoch: " + (f.epoch < 0 ? "-" : std::to_string(f.epoch)));
  }
  return 0;
}

admin::FeatureUpdateType update_type(const Parsed& parsed) {
  if (parsed.words().front() == "upgrade") return admin::FeatureUpdateType::kUpgrade;
  return parsed.has("unsafe") ? admin::FeatureUpdateType::kUnsafeDowngrade : admin::FeatureUpdateType::kSafeDowngrade;
}

std::expected<int, ToolError> change_features(Tool& tool) {
  const std::string& verb = tool.options.words().front();
  KZ_TRY(auto updates, read_feature_updates(tool.options));
  if (tool.options.has("release-version")) {
    KZ_TRY(auto supported, or_execution_exception(tool.session.run(admin::keep_supported_features, updates)));
    updates = std::move(supported);
  }
  if (updates.empty()) {
    return std::unexpected(message_only_error(
        "You must specify at least one feature to " + verb,
        tool.options.has("release-version")
            ? "the brokers support none of that release's features; they are older or run in ZooKeeper mode"
            : ""));
  }
  const bool dry_run = tool.options.has("dry-run"), disable = verb == "disable";
  if (!dry_run) {  // a dry run is sent to the controller for validation, so confirm() must not intercept it
    std::vector<std::string> changes;
    for (const auto& [name, level] : updates)
      changes.push_back(disable ? name : name + " to " + feature_level_text(name, level));
    const char* cost = tool.options.has("unsafe") ? ", which may lose metadata" : ", which may be irreversible";
    if (const auto status = tool.confirm(verb + " " + join(changes, ", ") + cost)) return *status;
  }
  const auto errors = tool.session.run(admin::update_features, {updates, update_type(tool.options), dry_run});
  for (const auto& [name, level] : updates) {
    if (const auto failed = errors.find(name); failed != errors.end()) {
      tool.print_notice(std::string(dry_run ? "Can not " : "Could not ") + verb + " " + name +
                        (disable ? "" : " to " + std::to_string(level)) + ". " + failed->second.message);
    } else {
      tool.print_notice(name + (dry_run ? " can be " : " was ") + verb + "d" +
                        (disable ? "" : " to " + std::to_string(level)) + ".");
    }
  }
  if (errors.empty()) return 0;
  return std::unexpected(message_only_error(
      std::to_string(errors.size()) + " out of " + std::to_string(updates.size()) + " operation(s) failed.",
      error_hint(errors.begin()->second)));
}

int show_release_features(const Parsed& parsed) {
  const std::string release =
      parsed.has("release-version") ? parsed.get("release-version") : metadata_releases().back();
  const int16_t level = metadata_level(release);
  if (level == 0) {
    std::fprintf(stderr, "Unknown release version '%s'. Supported versions are: %s to %s\n", release.c_str(),
                 metadata_releases().front(), metadata_releases().back());
    return 1;
  }
  Output out;
  if (parsed.has("output")) {
    static constexpr Column kColumns[] = {{"feature"}, {"level"}};
    Rows rows(format_of(parsed.get("output")), kColumns);
    for (const auto& [feature, default_level] : feature_levels_of(level)) rows.add(feature, default_level);
    rows.print(out);
    return finish_output(out, 0);
  }
  for (const auto& [feature, default_level] : feature_levels_of(level)) {
    out.line(feature + "=" + std::to_string(default_level) + (feature == kMetadataVersion ? " (" + release + ")" : ""));
  }
  return finish_output(out, 0);
}

int show_dependencies(const Parsed& parsed) {
  Output out;
  static constexpr Column kColumns[] = {{"feature"}, {"level"}, {"requires_metadata_version"}};
  Rows rows(format_of(parsed.get("output")), kColumns);
  for (const std::string& text : parsed.all("feature")) {
    const auto named = read_feature_level(text);
    const auto needs = named ? feature_dependencies(named->first, named->second) : std::unexpected(named.error());
    if (!needs) return print_terse_or_uncaught(out, needs.error());
    if (parsed.has("output")) {
      rows.add(named->first, named->second, admin::needed_metadata_level(named->first, named->second));
    } else {
      out.line(*needs);
    }
  }
  if (parsed.has("output")) rows.print(out);
  return finish_output(out, 0);
}

int run_features(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (parsed.words().front() == "version-mapping") return show_release_features(parsed);
  if (parsed.words().front() == "feature-dependencies") return show_dependencies(parsed);
  if (parsed.has("upgrade-all") || parsed.has("downgrade-all")) return 0;
  const bool describe = parsed.words().front() == "describe";
  return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), describe ? show_features : change_features,
                         print_features_error);
}

}  // namespace

std::expected<std::string, ToolError> feature_dependencies(const std::string& feature, int16_t level) {
  const std::optional<int16_t> highest = admin::highest_feature_level(feature);
  if (!highest) return std::unexpected(message_only_error("Unknown feature: " + feature));
  const std::string setting = feature + "=" + std::to_string(level);
  if (feature == kMetadataVersion) {
    if (level < 1 || level > *highest) {
      return std::unexpected(message_only_error("Unknown metadata.version " + std::to_string(level)));
    }
    return setting + " (" + feature_level_text(feature, level) + ") has no dependencies.";
  }
  if (level < 0 || level > *highest) {
    return std::unexpected(
        message_only_error("No feature:" + feature + " with feature level " + std::to_string(level)));
  }
  if (const auto needed = admin::needed_metadata_level(feature, level)) {
    return setting + " requires:\n    metadata.version=" + std::to_string(*needed) + " (" +
           feature_level_text(kMetadataVersion, *needed) + ")";
  }
  return setting + " has no dependencies.";
}

std::expected<admin::FeatureLevels, ToolError> read_feature_updates(const Parsed& parsed) {
  admin::FeatureLevels out;
  if (const auto release = parsed.maybe("metadata")) {
    const int16_t level = metadata_level(*release);
    if (level == 0) {
      const std::vector<std::string> known(metadata_releases().begin() + kFirstUpgradable - 1,
                                           metadata_releases().end());
      return std::unexpected(message_only_error("Unsupported metadata.version " + *release +
                                                ". Supported metadata.version are " + join(known, ", ")));
    }
    out[kMetadataVersion] = level;
  }
  if (const auto release = parsed.maybe("release-version")) {
    if (!out.empty() || parsed.has("feature")) {
      return std::unexpected(message_only_error("Can not specify `release-version` with other feature flags."));
    }
    const int16_t level = metadata_level(*release);
    if (level == 0) return std::unexpected(message_only_error("Unsupported release version " + *release));
    for (const auto& [feature, default_level] : feature_levels_of(level)) out[feature] = default_level;
  }
  const bool disable = parsed.words().front() == "disable";
  for (const std::string& text : parsed.all("feature")) {
    std::pair<std::string, int16_t> update(text, int16_t{0});
    if (!disable) {
      KZ_TRY(update, read_feature_level(text));
    }
    if (!out.insert(update).second) {
      return std::unexpected(message_only_error("Feature " + update.first + " was specified more than once."));
    }
  }
  return out;
}

const Command kFeaturesCommand{
    .name = "features",
    .aliases = {"kafka-features", "kafka-features.sh", "kafka.admin.FeatureCommand",
                "org.apache.kafka.tools.FeatureCommand"},
    .summary = "Show and change feature levels",
    .synopsis =
        "--bootstrap-server HOSTS (describe | upgrade | downgrade | disable | version-mapping | "
        "feature-dependencies) [OPTION]...",
    .description =
        "Describes, upgrades, downgrades and disables features, like Apache's kafka-features.sh. Accepts the syntax of "
        "Kafka 3.3 and later as well as that of 2.7 to 3.2. Clusters in ZooKeeper mode have no features.",
    .options = kFeaturesOptions,
    .grammar = Grammar::kArgparse,
    .run = run_features,
    .program = "kafka-features",
    .sub_commands = "describe|upgrade|downgrade|disable",
    .newer_sub_commands = "version-mapping|feature-dependencies",
    .examples =
        "kz features describe\n"
        "kz features upgrade --feature metadata.version=8 --dry-run\n",
    .watchable = "describe"};

}  // namespace kz::cmd
