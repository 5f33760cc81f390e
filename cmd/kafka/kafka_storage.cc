#include "cmd/kafka/kafka_storage.h"

#include <fmt/format.h>

#include <algorithm>
#include <random>

#include "cmd/kafka_client/scram_salt.h"
#include "cmd/process/logging.h"
#include "cmd/server/node_storage.h"
#include "cmd/server_setup/broker_setup.h"
#include "cmd/tool/tool.h"
#include "core/admin/features.h"
#include "core/base/failure.h"
#include "core/kafka/uuid.h"
#include "core/text/text.h"
#include "storage/kafka/meta_properties.h"

namespace kz::cmd {
namespace {

constexpr Option kStorageOptions[] = {
    {.name = "config",
     .kind = ArgKind::kString,
     .metavar = "CONFIG",
     .help = "The node's server.properties. KAFKA_* environment variables override it, but under the name "
             "kafka-storage.sh they must not contradict it. Required unless "
             "KAFKA_PROCESS_ROLES is set.",
     .short_name = 'c',
     .of_sub = "info|format"},
    {.name = "cluster-id",
     .kind = ArgKind::kString,
     .metavar = "CLUSTER_ID",
     .help = "The id of the new cluster, usually from random-uuid.",
     .required = true,
     .short_name = 't',
     .of_sub = "format"},
    {.name = "add-scram",
     .kind = ArgKind::kString,
     .metavar = "ADD_SCRAM",
     .help = "Create a SCRAM user: 'SCRAM-SHA-256=[name=alice,password=secret]'. The other fields are iterations, salt "
             "and saltedpassword. May be repeated.",
     .repeatable = true,
     .short_name = 'S',
     .of_sub = "format"},
    {.name = "ignore-formatted",
     .help = "Skip directories that are already formatted instead of failing.",
     .short_name = 'g',
     .of_sub = "format"},
    {.name = "release-version",
     .kind = ArgKind::kString,
     .metavar = "RELEASE_VERSION",
     .help = "A Kafka release, such as 3.9. It has no effect, because kz has no feature levels.",
     .short_name = 'r',
     .of_sub = "format"},
    {.name = "feature",
     .kind = ArgKind::kString,
     .metavar = "FEATURE",
     .help = "A feature level, as NAME=LEVEL. It has no effect, because kz has no feature levels.",
     .repeatable = true,
     .short_name = 'f',
     .of_sub = "format"},
    {.name = "standalone",
     .help = "Confirm that this node is the only controller. Required unless the configuration says so.",
     .short_name = 's',
     .of_sub = "format"},
    {.name = "no-initial-controllers",
     .help = "Join an existing controller quorum. kz rejects this option.",
     .short_name = 'N',
     .of_sub = "format"},
    {.name = "initial-controllers",
     .kind = ArgKind::kString,
     .metavar = "INITIAL_CONTROLLERS",
     .help = "The controllers, as ID@HOST:PORT:DIRECTORY_ID. kz accepts only this node.",
     .short_name = 'I',
     .of_sub = "format"},
};

template <class T>
std::expected<T, ToolError> or_terse_error(Fallible<T> result) {
  if (!result) return std::unexpected(message_only_error(result.error().text()));
  return std::move(*result);
}

// The quick start of Kafka 4 names config/server.properties, which is for ZooKeeper mode in kz's layout.
std::string zookeeper_mode_hint(const std::string& file) {
  const std::string sample = file.substr(0, file.rfind('/') + 1) + "kraft/server.properties";
  return file + " is for ZooKeeper mode, which needs no formatting; for a node without ZooKeeper, " +
         (storage::posix_fs().exists(sample)
              ? "pass " + sample + " instead, here and to kafka-server-start.sh"
              : "use a file with process.roles=broker,controller, like the sample config/kraft/server.properties");
}

std::expected<config::KraftNode, ToolError> read_storage_config(const Parsed& parsed, VariableRule rule) {
  KZ_TRY(const config::ServerProperties properties,
         or_terse_error(read_server_properties(parsed.get("config"), {}, rule)));
  if (!config::is_kraft_config(properties.values)) {
    if (!parsed.has("config")) return std::unexpected(message_only_error("argument --config/-c is required"));
    return std::unexpected(message_only_error(
        "The kafka configuration file appears to be for a legacy cluster. Formatting is only supported for clusters in "
        "KRaft mode.",
        zookeeper_mode_hint(parsed.get("config"))));
  }
  auto node = config::translate_kraft_config(properties);
  if (!node) return std::unexpected(message_only_error(node.error().to_string()));
  return std::move(*node);
}

// A node that was meant to join other controllers must not silently start a cluster of its own.
Done check_single_controller(const Parsed& parsed, const config::KraftNode& node) {
  const std::string remedy(config::kSeveralNodesRemedy);
  if (parsed.has("no-initial-controllers")) {
    return std::unexpected(message_only_error("--no-initial-controllers joins an existing quorum: " + remedy));
  }
  if (const auto given = parsed.maybe("initial-controllers")) {
    const std::vector<std::string> controllers = comma_list(*given);
    if (controllers.size() == 1 && controllers.front().starts_with(fmt::format("{}@", node.id))) return {};
    return std::unexpected(message_only_error(
        fmt::format("--initial-controllers {} must list only this node, {}: {}", *given, node.id, remedy)));
  }
  if (node.is_own_quorum || parsed.has("standalone")) return {};
  return std::unexpected(
      message_only_error("Because controller.quorum.voters is not set on this controller, you must specify one of the "
                         "following: --standalone, --initial-controllers, or --no-initial-controllers.",
                         "add --standalone"));
}

// Like Apache Kafka 3.9 and later, accepts an id that is not a UUID. It must be valid in meta.properties as it is.
Done check_cluster_id(const std::string& id) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && c != '\\'; };
  if (!id.empty() && std::ranges::all_of(id, is_plain)) return {};
  return std::unexpected(
      message_only_error(fmt::format("Cluster ID '{}' must be printable ASCII without spaces or backslashes", id),
                         "`kz storage random-uuid` prints a new id"));
}

Done check_release_version(const Parsed& parsed) {
  const auto release = parsed.maybe("release-version");
  if (!release || admin::metadata_level(*release) != 0) return {};
  return std::unexpected(
      message_only_error(fmt::format("Unknown metadata.version '{}'. Supported metadata.version are: {} to {}",
                                     *release, admin::metadata_releases().front(), admin::metadata_releases().back())));
}

std::expected<std::vector<sasl::ScramUser>, ToolError> read_scram_users(const Parsed& parsed) {
  std::vector<sasl::ScramUser> users;
  for (const std::string& argument : parsed.all("add-scram")) {
    KZ_TRY(auto user, or_terse_error(sasl::parse_scram_user(argument, scram_salt())));
    users.push_back(std::move(user));
  }
  return users;
}

std::expected<int, ToolError> format_storage(const Parsed& parsed, VariableRule rule, Output& out) {
  const std::string cluster_id = parsed.get("cluster-id");
  KZ_TRY(const config::KraftNode node, read_storage_config(parsed, rule));
  KZ_RETURN_IF_ERROR(check_single_controller(parsed, node));
  KZ_RETURN_IF_ERROR(check_cluster_id(cluster_id));
  KZ_RETURN_IF_ERROR(check_release_version(parsed));
  KZ_TRY(const auto users, read_scram_users(parsed));
  KZ_TRY(const auto found, or_terse_error(server::inspect_node_storage(storage::posix_fs(), node)));
  if (!found.formatted.empty() && found.cluster_id != cluster_id) {
    return std::unexpected(message_only_error(
        fmt::format("Invalid cluster.id in: {}/{}. Expected {}, but read {}", found.formatted.front(),
                    storage::kMetaPropertiesName, cluster_id, found.cluster_id),
        "the directory is already formatted; pass its cluster id, or use an empty directory"));
  }
  if (!found.formatted.empty() && !parsed.has("ignore-formatted")) {
    return std::unexpected(message_only_error(fmt::format(
        "Log directory {} is already formatted. Use --ignore-formatted to ignore this directory and format the others.",
        found.formatted.front())));
  }
  bool created = false;
  if (found.unformatted.empty()) {
    out.line("All of the log directories are already formatted.");
  } else {
    KZ_TRY(created, or_terse_error(server::format_node_storage(node, found, cluster_id, users)));
  }
  for (const std::string& dir : found.unformatted) {
    out.line(dir == node.metadata_dir ? "Formatting metadata directory " + dir + " for an embedded ZooKeeper."
                                      : "Formatting data directory " + dir + ".");
  }
  out.flush();
  if (parsed.has("release-version") || parsed.has("feature")) {
    hint(
        "--release-version and --feature have no effect: kz serves the protocol of Kafka 3.9 and has no feature "
        "levels");
  }
  if (!created && !users.empty())
    hint("--add-scram has no effect on an existing cluster; change users with `kz configs`");
  return 0;
}

std::expected<int, ToolError> describe_storage(const Parsed& parsed, VariableRule rule, Output& out) {
  KZ_TRY(const config::KraftNode node, read_storage_config(parsed, rule));
  storage::FileSystem& fs = storage::posix_fs();
  const auto found = server::inspect_node_storage(fs, node);
  std::vector<std::string> existing, problems;
  for (const std::string& dir : node.dirs) {
    if (!fs.exists(dir)) {
      problems.push_back(dir + " does not exist");
      continue;
    }
    existing.push_back(dir);
    if (!found || std::ranges::count(found->formatted, dir) > 0) continue;
    problems.push_back(dir +
                       (std::ranges::count(found->unformatted, dir) > 0 ? " is not formatted." : " cannot be read."));
  }
  if (!found || problems.empty()) {
    if (auto usable = server::check_node_storage(fs, node); !usable) problems.push_back(usable.error().text());
  }
  const auto print_list = [&out](const char* one, const char* several, const std::vector<std::string>& items) {
    if (items.empty()) return;
    out.line(items.size() == 1 ? one : several);
    for (const std::string& item : items) out.line("  " + item);
    out.line("");
  };
  print_list("Found log directory:", "Found log directories:", existing);
  if (found && !found->formatted.empty()) {
    out.line(fmt::format("Found metadata: {{cluster.id={}, node.id={}, version={}}}\n", found->cluster_id, node.id,
                         storage::kEmbeddedZooKeeperVersion));
  }
  print_list("Found problem:", "Found problems:", problems);
  return problems.empty() ? 0 : 1;
}

int run_storage(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  const std::string& command = parsed.words().front();
  Output out;
  if (command == "random-uuid") {
    std::random_device entropy;
    Rng rng(uint64_t{entropy()} << 32 | entropy());
    out.line(kafka::Uuid::random(rng).to_string());
    return finish_output(out, 0);
  }
  const VariableRule rule = variable_rule(invocation);
  const auto status = command == "format" ? format_storage(parsed, rule, out) : describe_storage(parsed, rule, out);
  if (!status) return end_with_error(invocation, out, Format::kClassic, status.error(), print_terse_or_uncaught);
  return finish_output(out, *status);
}

}  // namespace

const Command kStorageCommand{
    .name = "storage",
    .aliases = {"kafka-storage", "kafka-storage.sh", "kafka.tools.StorageTool"},
    .summary = "Format a node that has KRaft configuration",
    .synopsis = "(random-uuid | format --cluster-id ID --config FILE | info --config FILE)",
    .description =
        "Prepares the directories of a single node with process.roles=broker,controller, like Apache's "
        "kafka-storage.sh. random-uuid prints a new cluster id. format stores that id and the first SCRAM users. info "
        "describes the directories, and exits with status 1 if they are not ready.\n\n"
        "kz accepts KRaft configuration but does not implement KRaft. The node keeps its metadata in an embedded "
        "ZooKeeper that listens on no port. Apache Kafka rejects the directories that kz formats, and kz rejects those "
        "that Apache Kafka formats. A broker with zookeeper.connect needs no formatting.",
    .options = kStorageOptions,
    .grammar = Grammar::kArgparse,
    .run = run_storage,
    .program = "kafka-storage",
    .sub_commands = "info|format|random-uuid",
    .examples =
        "kz storage random-uuid\n"
        "kz storage format --standalone -t q1Sh-9_ISia_zwGINzRvyQ -c config/kraft/server.properties\n"
        "kz storage format -t q1Sh-9_ISia_zwGINzRvyQ -c server.properties --add-scram "
        "'SCRAM-SHA-256=[name=admin,password=secret]'\n"
        "kz storage info -c config/kraft/server.properties\n"};

}  // namespace kz::cmd
