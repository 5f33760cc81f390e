#include "cmd/kafka/cluster/features.h"

#include <algorithm>
#include <charconv>
#include <cstdio>
#include <set>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/process/logging.h"
#include "core/kafka/kraft/all_features.h"
#include "core/kafka/message/update_features.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using kafka::ErrorCode;

constexpr int16_t kFirstUpgradable = 4;  // 3.3-IV0

constexpr const char* kChanges = "upgrade|downgrade|disable";

constexpr Option kFeaturesOptions[] = {
    kBootstrapControllerOption,
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "BOOTSTRAP_SERVER",
     .help = "The brokers to ask, host:port, several separated by commas.",
     .required = true,
     .not_for = "version-mapping|feature-dependencies"},
    {.name = "command-config",
     .kind = ArgKind::kString,
     .metavar = "COMMAND_CONFIG",
     .help = "A file of properties for the admin client."},
    {.name = "metadata",
     .kind = ArgKind::kString,
     .metavar = "METADATA",
     .help = "The release whose metadata the controllers are to write, 3.4 or 3.3-IV2.",
     .of_sub = "upgrade|downgrade"},
    {.name = "release-version",
     .kind = ArgKind::kString,
     .metavar = "RELEASE_VERSION",
     .help = "The release whose levels all features are to have, 4.0 (brokers since 3.9).",
     .of_sub = "upgrade|downgrade|version-mapping"},
    {.name = "feature",
     .kind = ArgKind::kString,
     .metavar = "FEATURE",
     .help = "A feature and its level, metadata.version=5; with disable its name alone. May be given several times.",
     .repeatable = true,
     .of_sub = kChanges},
    {.name = "feature",
     .kind = ArgKind::kString,
     .metavar = "FEATURE",
     .help = "With feature-dependencies: a feature and its level, group.version=1. May be given several times.",
     .required = true,
     .repeatable = true,
     .of_sub = "feature-dependencies"},
    {.name = "node-id",
     .kind = ArgKind::kInt,
     .metavar = "NODE_ID",
     .help = "With describe: ask this broker, not any.",
     .of_sub = "describe"},
    {.name = "unsafe", .help = "Although metadata may be lost.", .of_sub = "downgrade|disable"},
    {.name = "dry-run", .help = "Ask whether it could be done, and do nothing.", .of_sub = kChanges},
    kYesOption,
    {.name = "describe", .help = "`describe` as Kafka 2.7 to 3.2 spelled it.", .of_sub = "describe", .own = true},
    {.name = "from-controller", .help = "With --describe, of Kafka 2.7: ask the controller.", .own = true},
    {.name = "upgrade-all",
     .help = "Of Kafka 2.7 to 3.2, whose tool knew no features: nothing to do.",
     .of_sub = "upgrade",
     .own = true},
    {.name = "downgrade-all",
     .help = "Of Kafka 2.7 to 3.2, whose tool knew no features: nothing to do.",
     .of_sub = "downgrade",
     .own = true},
    kOutputOption,
};

int print_features_error(Output& out, const ToolError& e) {
  const int status = finish_output(out, 1);
  if (!e.exception.empty()) return print_uncaught(out, e);
  std::fprintf(stderr, "%s\n", e.message.c_str());
  return status;
}

// All errors of the command line have this form.
int features_usage_error(const UsageError& e) {
  std::fprintf(stderr, "Command line error: %s. Type --help for help.\n", e.message.c_str());
  return 1;
}

std::expected<kafka::ApiVersionsResponse, ToolError> ask_features(Tool& tool) {
  admin::Route route = tool.options.has("from-controller") ? admin::Route::controller() : admin::Route::any();
  if (tool.options.has("node-id")) {
    const auto id = static_cast<BrokerId>(tool.options.number("node-id"));
    if (id < 0) {
      return std::unexpected(ToolError("", "Invalid node id " + std::to_string(id) + ": must be non-negative."));
    }
    route = admin::Route::to_broker(id);
  }
  const auto introduced = [](auto request) {
    request.client_software_name = "kz";
    request.client_software_version = KZ_VERSION;
    return request;
  };
  const auto newer = tool.session.ask<kafka::AllFeaturesRequest, kafka::AllFeaturesResponse>(
      "describeFeatures", route, 4, [&](int16_t) { return introduced(kafka::AllFeaturesRequest{}); });
  if (newer) return newer->body;
  if (newer.error().kafka_error != ErrorCode::kUnsupportedVersion)
    return std::unexpected(execution_exception(newer.error()));
  const auto answer = tool.session.ask<kafka::ApiVersionsRequest, kafka::ApiVersionsResponse>(
      "describeFeatures", route, 0, [&](int16_t) { return introduced(kafka::ApiVersionsRequest{}); });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  return answer->body;
}

std::expected<int, ToolError> describe_features(Tool& tool) {
  const auto answer = ask_features(tool);
  if (!answer) return std::unexpected(answer.error());
  struct Feature {
    int16_t min = 0, max = 0, finalized_min = 0, finalized = 0;
  };
  std::map<std::string, Feature> features;
  for (const auto& f : answer->supported_features) features[f.name] = {f.min_version, f.max_version, 0, 0};
  for (const auto& f : answer->finalized_features) {
    if (const auto found = features.find(f.name); found != features.end()) {
      found->second.finalized_min = f.min_version_level;
      found->second.finalized = f.max_version_level;
    }
  }
  const int64_t epoch = answer->finalized_features_epoch;
  static constexpr Column kColumns[] = {{"feature"}, {"min_version"}, {"max_version"}, {"finalized"}, {"epoch"}};
  Rows rows(tool.format, kColumns);
  for (const auto& [name, f] : features) {
    const auto text = [&name = name](int16_t level) { return feature_level_text(name, level); };
    if (tool.format != Format::kClassic) {
      rows.add(name, text(f.min), text(f.max), text(f.finalized), epoch);
      continue;
    }
    const std::string finalized = tool.options.has("describe")  // 2.7 to 3.2
                                      ? "\tFinalizedMinVersionLevel: " + text(f.finalized_min) +
                                            "\tFinalizedMaxVersionLevel: " + text(f.finalized)
                                      : "\tFinalizedVersionLevel: " + text(f.finalized);
    tool.out.line("Feature: " + name + "\tSupportedMinVersion: " + text(f.min) + "\tSupportedMaxVersion: " +
                  text(f.max) + finalized + "\tEpoch: " + (epoch < 0 ? "-" : std::to_string(epoch)));
  }
  if (tool.format != Format::kClassic) rows.print(tool.out);
  return 0;
}

// What the controller refuses; everything when the request as a whole was refused.
std::map<std::string, admin::AdminError> update_features(Tool& tool, const std::map<std::string, int16_t>& updates) {
  using Request = kafka::UpdateFeaturesRequest;
  using Response = kafka::UpdateFeaturesResponse;
  const Parsed& o = tool.options;
  const bool upgrade = o.words().front() == "upgrade", dry_run = o.has("dry-run");
  const auto answer = tool.session.ask<Request, Response>(
      "updateFeatures", admin::Route::controller(), dry_run ? 1 : 0, [&](int16_t version) {
        Request request;
        for (const auto& [name, level] : updates) {
          auto& update = request.feature_updates.emplace_back();
          update.feature = name;
          update.max_version_level = level;
          if (version == 0) {
            update.allow_downgrade = !upgrade;
          } else {
            update.upgrade_type = upgrade ? 1 : o.has("unsafe") ? 3 : 2;
          }
        }
        request.validate_only = dry_run;
        return request;
      });
  std::map<std::string, admin::AdminError> refused;
  if (!answer || answer->body.error_code != ErrorCode::kNone) {
    const auto error =
        answer ? admin::AdminError::of(answer->body.error_code, answer->body.error_message) : answer.error();
    for (const auto& [name, level] : updates) refused[name] = error;
    return refused;
  }
  for (const auto& r : answer->body.results) {
    if (r.error_code == ErrorCode::kNone) continue;
    refused[r.feature] = admin::AdminError::of(r.error_code, r.error_message);
  }
  return refused;
}

std::expected<int, ToolError> change_features(Tool& tool) {
  const std::string& verb = tool.options.words().front();
  auto updates = read_feature_updates(tool.options);
  if (!updates) return std::unexpected(updates.error());
  if (tool.options.has("release-version")) {
    // Older brokers know fewer features than the release names.
    const auto known = ask_features(tool);
    if (!known) return std::unexpected(known.error());
    std::erase_if(*updates, [&](const auto& update) {
      return std::none_of(known->supported_features.begin(), known->supported_features.end(),
                          [&](const auto& f) { return f.name == update.first; });
    });
  }
  if (updates->empty()) {
    return std::unexpected(ToolError("", "You must specify at least one feature to " + verb,
                                     tool.options.has("release-version")
                                         ? "these brokers have none of the features of that release: they are older, "
                                           "or keep their metadata in ZooKeeper"
                                         : ""));
  }
  const bool dry_run = tool.options.has("dry-run"), disable = verb == "disable";
  if (!dry_run) {  // which is the controller's to answer
    std::vector<std::string> changes;
    for (const auto& [name, level] : *updates)
      changes.push_back(disable ? name : name + " to " + feature_level_text(name, level));
    const char* cost = tool.options.has("unsafe") ? ", which may lose metadata" : ", perhaps for good";
    if (const auto status = tool.confirm(verb + " " + joined(changes, ", ") + cost)) return *status;
  }
  const auto refused = update_features(tool, *updates);
  for (const auto& [name, level] : *updates) {
    if (const auto why = refused.find(name); why != refused.end()) {
      tool.print_notice(std::string(dry_run ? "Can not " : "Could not ") + verb + " " + name +
                        (disable ? "" : " to " + std::to_string(level)) + ". " + why->second.message);
    } else {
      tool.print_notice(name + (dry_run ? " can be " : " was ") + verb + "d" +
                        (disable ? "" : " to " + std::to_string(level)) + ".");
    }
  }
  if (refused.empty()) return 0;
  return std::unexpected(ToolError(
      "", std::to_string(refused.size()) + " out of " + std::to_string(updates->size()) + " operation(s) failed.",
      ToolError(refused.begin()->second).hint));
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
    for (const auto& [feature, of_release] : feature_levels_of(level)) rows.add(feature, of_release);
    rows.print(out);
    return finish_output(out, 0);
  }
  for (const auto& [feature, of_release] : feature_levels_of(level)) {
    out.line(feature + "=" + std::to_string(of_release) + (feature == kMetadataVersion ? " (" + release + ")" : ""));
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
    if (!needs) return print_features_error(out, needs.error());
    if (parsed.has("output")) {
      rows.add(named->first, named->second, needed_metadata_level(named->first, named->second));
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
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), describe ? describe_features : change_features,
                  print_features_error);
}

}  // namespace

std::expected<std::pair<std::string, int16_t>, ToolError> read_feature_level(const std::string& text) {
  const std::string problem = "Can't parse feature=level string " + text + ": ";
  const size_t equals = text.find('=');
  if (equals == std::string::npos) return std::unexpected(ToolError("", problem + "equals sign not found."));
  const std::string digits(trim(std::string_view(text).substr(equals + 1)));
  int16_t level = 0;
  const auto [end, bad] = std::from_chars(digits.data(), digits.data() + digits.size(), level);
  if (bad != std::errc{} || end != digits.data() + digits.size()) {
    return std::unexpected(ToolError("", problem + "unable to parse " + digits + " as a short."));
  }
  return std::pair(std::string(trim(std::string_view(text).substr(0, equals))), level);
}

std::expected<std::map<std::string, int16_t>, ToolError> read_feature_updates(const Parsed& parsed) {
  std::map<std::string, int16_t> out;
  if (const auto release = parsed.maybe("metadata")) {
    const int16_t level = metadata_level(*release);
    if (level == 0) {
      const std::vector<std::string> known(metadata_releases().begin() + kFirstUpgradable - 1,
                                           metadata_releases().end());
      return std::unexpected(ToolError(
          "", "Unsupported metadata version " + *release + ". Supported metadata versions are " + joined(known, ", ")));
    }
    out[kMetadataVersion] = level;
  }
  if (const auto release = parsed.maybe("release-version")) {
    if (!out.empty() || parsed.has("feature")) {
      return std::unexpected(ToolError("", "Can not specify `release-version` with other feature flags."));
    }
    const int16_t level = metadata_level(*release);
    if (level == 0) return std::unexpected(ToolError("", "Unsupported release version " + *release));
    for (const auto& [feature, of_release] : feature_levels_of(level)) out[feature] = of_release;
  }
  const bool disable = parsed.words().front() == "disable";
  for (const std::string& text : parsed.all("feature")) {
    std::pair<std::string, int16_t> update(text, int16_t{0});
    if (!disable) {
      const auto named = read_feature_level(text);
      if (!named) return std::unexpected(named.error());
      update = *named;
    }
    if (!out.insert(update).second) {
      return std::unexpected(ToolError("", "Feature " + update.first + " was specified more than once."));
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
        "As Apache's kafka-features.sh does, in the form of Kafka 3.3 and later or that of 2.7 to 3.2. "
        "Clusters with ZooKeeper have no features.",
    .options = kFeaturesOptions,
    .grammar = Grammar::kArgparse,
    .run = run_features,
    .value_error = features_usage_error,
    .program = "kafka-features",
    .sub_commands = "describe|upgrade|downgrade|disable|version-mapping",
    .newer_sub_commands = "feature-dependencies",
    .examples =
        "kz features describe\n"
        "kz features upgrade --feature metadata.version=8 --dry-run\n"};

}  // namespace kz::cmd
