#include "cmd/doctor/doctor.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "cmd/checks/cluster_checks.h"
#include "cmd/checks/health_check.h"
#include "cmd/checks/known_errors.h"
#include "cmd/cli/command_line.h"
#include "cmd/cli/command_target.h"
#include "cmd/doctor/broker_file.h"
#include "cmd/doctor/zoo_file.h"
#include "cmd/kafka_client/client_keys.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"
#include "cmd/zk_client/zk_clusters.h"
#include "core/admin/cluster.h"
#include "core/base/error_text.h"
#include "core/text/copy_mistakes.h"
#include "core/text/host_port.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr Option kDoctorOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    kOutputOption,
    {.name = "offline", .help = "With a server's file: skip the checks that need the other servers to be running."}};
constexpr uint16_t kUsualPorts[] = {2181, 9092};
constexpr int64_t kLogBytesMax = 64 << 20;
constexpr size_t kPipedLogBytesMax = 256 << 20;

void add(Findings& to, Findings more) { std::move(more.begin(), more.end(), std::back_inserter(to)); }

// Returns the quotas that the user may describe.
std::vector<admin::ClientQuotas> visible_quotas(AdminSession& session) {
  using Types = std::vector<std::string>;
  std::vector<admin::ClientQuotas> out;
  for (const Types& types :
       {Types{"user"}, Types{"client-id"}, Types{"ip"}, Types({std::string("user"), "client-id"})}) {
    const auto found = session.run(admin::describe_client_quotas, {.wildcard_types = types});
    if (!found) break;
    out.insert(out.end(), found->begin(), found->end());
  }
  return out;
}

// Checks the cluster that this broker belongs to, unless its id is already in `checked_ids`.
void check_cluster(const HostPort& broker, const std::string& command_config, std::set<std::string>& checked_ids,
                   Findings& out) {
  const auto session = AdminSession::open(broker.text(), command_config);
  if (!session) {
    out.push_back(error_finding(Level::kProblem, "client_invalid",
                                command_config.empty() ? broker.text() : command_config,
                                {.message = session.error().message, .remedy = session.error().hint}));
    return;
  }
  (*session)->set_timeout(admin::kFindClusterTimeoutMs);
  const auto cluster = (*session)->run(admin::find_cluster);
  if (!cluster) {
    std::string hint = ToolError(cluster.error()).hint;
    if (hint.empty()) hint = (*session)->peer_problem().hint;
    // The message of a timeout only names an internal call, so it is not shown.
    const bool timed_out = cluster.error().code == admin::AdminErrc::kTimeout;
    if (hint.empty() && !timed_out) {
      const Findings explained = known_errors_in(ToolError(cluster.error()).to_string(), "");
      if (!explained.empty()) hint = explained[0].remedy();
    }
    out.push_back(Finding::problem("metadata_unavailable", broker.text(),
                                   {{"error", timed_out ? "" : cluster.error().message}, {"hint", hint}}));
    return;
  }
  if (cluster->nodes.empty()) {
    out.push_back(Finding::problem("no_metadata", broker.text()));
    return;
  }
  if (!checked_ids.insert(cluster->id).second) return;
  ClusterFacts facts;
  facts.bootstrap_host = broker.host;
  facts.status.id = cluster->id;
  facts.status.controller = cluster->controller;
  std::vector<HostPort> listeners;
  for (const auto& node : cluster->nodes) {
    facts.status.brokers[node.id] = node;
    listeners.push_back({node.host, node.port});
  }
  const auto probed = probe_addresses(listeners);
  for (size_t i = 0; i < probed.size(); ++i) facts.advertised.emplace(cluster->nodes[i].id, probed[i]);
  // The remaining checks connect to the advertised addresses.
  const auto reached = std::find_if(facts.advertised.begin(), facts.advertised.end(),
                                    [](const auto& address) { return address.second.reached(); });
  if (reached != facts.advertised.end()) {
    if (auto status = query_cluster_status(**session)) {
      facts.status = std::move(*status);
      facts.settings = (*session)->run(admin::fetch_broker_settings, reached->first, checked_settings());
      facts.quotas = visible_quotas(**session);
      if (facts.settings.empty() && facts.status.misdirected.empty() && facts.status.unsupported_checks.empty()) {
        facts.status.skipped_checks.push_back(Finding::warning("settings_unchecked", "", {{"broker", reached->first}}));
      }
    } else {
      facts.status.record_skipped_check("status", status.error().message);
    }
  }
  add(out, cluster_findings(facts));
}

// Returns the brokers of the first cluster that is registered in this ZooKeeper, at the root or under a chroot. Adds
// the bootstrap servers of all such clusters to the finding.
std::vector<HostPort> registered_brokers(const HostPort& zookeeper, Finding& finding, Findings& out) {
  std::vector<HostPort> brokers;
  const auto znodes = open_zookeeper(zookeeper.text(), {}, std::nullopt);
  const auto clusters = znodes ? find_clusters(**znodes) : std::unexpected(znodes.error());
  if (!clusters) {
    out.push_back(Finding::problem("brokers_unchecked", zookeeper.text(),
                                   {{"error", clusters.error().message}, {"hint", clusters.error().hint}}));
    return brokers;
  }
  std::vector<std::string> lines;
  for (const ZkCluster& cluster : *clusters) {
    std::vector<std::string> names;
    for (const auto& node : cluster.brokers) {
      if (node.endpoints.empty()) continue;
      const kafka::Endpoint& first = node.endpoints.front();
      const HostPort address{first.host, narrow_integer<uint16_t>(first.port).value_or(0)};
      names.push_back(address.text());
      if (lines.empty()) brokers.push_back(address);
    }
    const std::string chroot = cluster.chroot.empty() ? "" : " (chroot " + cluster.chroot + ")";
    if (!names.empty()) lines.push_back("--bootstrap-server " + join(names, ",") + chroot);
  }
  finding.arguments = {{"clusters", clusters->size()}, {"bootstrap_options", join(lines, "; ")}};
  return brokers;
}

// Checks the addresses, and then the clusters found there. With brokers_expected, the addresses were given as bootstrap
// servers, so a ZooKeeper address is a problem.
void check_addresses(std::vector<ProbedAddress> addresses, bool brokers_expected, const std::string& command_config,
                     Findings& out) {
  std::vector<HostPort> all;
  for (const ProbedAddress& given : addresses) all.push_back(given.facts.address);
  const auto probed = probe_addresses(all);
  // The client settings come from --command-config or from the context in kz.toml.
  const bool client_secured =
      !command_config.empty() || ClientConfig(ClientKind::kAdmin).text("security.protocol") != "PLAINTEXT";
  for (size_t i = 0; i < probed.size(); ++i) addresses[i].facts = probed[i];
  Findings found = address_findings(addresses), unchecked;
  std::vector<HostPort> brokers;
  for (const AddressFacts& facts : probed) {
    // A TLS or unidentified port may be the secured listener that those settings are meant for.
    const bool secured =
        client_secured && (facts.service == PeerService::kTls || facts.service == PeerService::kUnidentified);
    if (facts.service == PeerService::kKafka || secured) brokers.push_back(facts.address);
    const auto finding =
        std::find_if(found.begin(), found.end(), [&](const Finding& f) { return f.where == facts.address.text(); });
    if (secured && finding != found.end()) found.erase(finding);
    if (facts.service != PeerService::kZooKeeper || finding == found.end()) continue;
    const auto registered = registered_brokers(facts.address, *finding, unchecked);
    if (brokers_expected) finding->level = Level::kProblem;
    if (brokers.empty()) brokers = registered;
  }
  add(out, std::move(found));
  add(out, std::move(unchecked));
  std::set<std::string> clusters;
  for (const auto& broker : brokers) check_cluster(broker, command_config, clusters, out);
  if (clusters.size() > 1) {
    out.push_back(Finding::warning("several_clusters", "",
                                   {{"count", clusters.size()}, {"clusters", boost::json::value_from(clusters)}}));
  }
}

void check_client_file(const std::string& file, const std::vector<Property>& properties, Findings& out) {
  std::string servers;
  std::vector<std::string> names;
  for (const auto& k : client_keys()) names.emplace_back(k.key.name);
  for (const Property& p : last_assignments(properties)) {
    const std::string where = file + ":" + std::to_string(p.line);
    const ClientKey* key = find_client_key(p.key);
    if (p.key == "bootstrap.servers") servers = p.value;
    if (const std::string advice = property_advice(p.key, p.value); !advice.empty()) {
      out.push_back(error_finding(Level::kWarning, "config_warning", where, {advice}));
    } else if (!is_client_property(p.key)) {
      const std::string near = nearest(p.key, names);
      out.push_back(Finding::warning("key_unknown", where, {{"key", p.key}, {"nearest", near}}));
    } else if (key != nullptr) {
      if (const auto parsed = config::parse_config(key->key, p.value); !parsed) {
        out.push_back(Finding::problem(
            "value_invalid", where, {{"error", parsed.error().text()}, {"allowed", config::config_allowed(key->key)}}));
      }
    }
  }
  std::vector<ProbedAddress> addresses;
  const auto list = parse_bootstrap(servers);
  for (const auto& server : list.servers) addresses.push_back({{.address = server}});
  if (!list.bad.empty()) {
    out.push_back(Finding::problem("bootstrap_invalid", file, {{"address", list.bad}}));
  }
  if (!addresses.empty()) {
    check_addresses(addresses, true, file, out);
  } else if (list.bad.empty()) {
    out.push_back(Finding::warning("no_bootstrap_servers", file, {{"file", file}}));
  }
}

enum class FileKind : uint8_t { kZooKeeper, kBroker, kClient, kLog };

// Classifies a file by its keys, or else by its name. The name matters because an empty or malformed server
// configuration must not be mistaken for a log without errors.
FileKind kind_of_file(const std::string& path, const std::vector<Property>& properties) {
  const auto has = [&](std::initializer_list<std::string_view> keys) {
    return std::any_of(properties.begin(), properties.end(),
                       [&](const Property& p) { return std::find(keys.begin(), keys.end(), p.key) != keys.end(); });
  };
  const std::string name = path.substr(path.rfind('/') + 1);
  const bool is_properties = name.ends_with(".properties");
  // Apache's brokers and clients log all of their settings, one on each line.
  const auto precedes_settings = [](const Property& p) { return p.value.contains("Config values:"); };
  const bool is_log = name.contains(".log") || std::ranges::any_of(properties, precedes_settings);
  if (is_log && !is_properties && !name.ends_with(".cfg")) return FileKind::kLog;
  if (has({"dataDir", "clientPort", "tickTime", "dynamicConfigFile"})) return FileKind::kZooKeeper;
  if (has({"broker.id", "log.dirs", "log.dir", "zookeeper.connect", "listeners", "process.roles"}))
    return FileKind::kBroker;
  if (name.ends_with(".cfg") || (is_properties && name.starts_with("zookeeper"))) return FileKind::kZooKeeper;
  if (is_properties && name.starts_with("server")) return FileKind::kBroker;
  const bool client = std::any_of(properties.begin(), properties.end(),
                                  [](const Property& p) { return find_client_key(p.key) != nullptr; });
  return client || (is_properties && !is_ascii(join(properties, "", &Property::key))) ? FileKind::kClient
                                                                                      : FileKind::kLog;
}

// Reads at most the last kLogBytesMax bytes, where a log has its most recent errors. Sets `whole` if that is the entire
// file.
Result<std::string> read_tail(const std::string& path, bool& whole) {
  KZ_TRY(const auto info, storage::posix_fs().stat(path));
  if (info.size == 0) return storage::posix_fs().read_file(path, kPipedLogBytesMax);  // may be a pipe
  if (info.size <= kLogBytesMax) return storage::posix_fs().read_file(path, kLogBytesMax);
  KZ_TRY(const auto file, storage::posix_fs().open(path, storage::OpenMode::kRead));
  KZ_TRY(const int64_t size, file->size());
  whole = false;
  std::string text(static_cast<size_t>(std::min(size, kLogBytesMax)), '\0');
  KZ_TRY(const size_t got, file->pread(std::as_writable_bytes(std::span(text)), size - std::ssize(text)));
  text.resize(got);
  return text;
}

// Servers silently use the last assignment of a key. For example, a duplicated server.1 leaves the ensemble one server
// short.
void check_repeated(const std::string& path, const std::vector<Property>& properties, Findings& out) {
  std::map<std::string, const Property*> last;
  for (const Property& p : properties) {
    const Property* before = std::exchange(last[p.key], &p);
    if (before == nullptr || before->value == p.value || !is_ascii(p.key)) continue;
    out.push_back(Finding::warning("key_repeated", path + ":" + std::to_string(p.line),
                                   {{"key", p.key}, {"line", before->line}}));
  }
}

// Returns true if the file is a configuration, and false if it is a log or cannot be read.
bool check_file(const std::string& path, const Invocation& invocation, bool offline, Findings& out) {
  bool whole = true;
  const bool named_as_config = path.ends_with(".properties") || path.ends_with(".cfg");
  const auto text = named_as_config ? storage::posix_fs().read_file(path) : read_tail(path, whole);
  if (!text) {
    out.push_back(Finding::problem("file_unreadable", path, {{"error", error_text(text.error())}}));
    return false;
  }
  const auto properties = parse_properties(*text);
  if (!properties && named_as_config) {
    const std::string where = path + ":" + std::to_string(properties.error().detail);
    out.push_back(properties.error().code == Errc::kMalformed
                      ? Finding::problem("escape_malformed", where)
                      : Finding::problem("file_unreadable", where, {{"error", properties.error().what}}));
    return true;
  }
  const FileKind kind = properties && whole ? kind_of_file(path, *properties) : FileKind::kLog;
  if (kind != FileKind::kLog) check_repeated(path, *properties, out);
  switch (kind) {
    case FileKind::kZooKeeper:
      add(out, check_zoo_file(path, invocation, offline));
      return true;
    case FileKind::kBroker:
      add(out, check_broker_file(path, offline));
      return true;
    case FileKind::kClient:
      check_client_file(path, *properties, out);
      return true;
    case FileKind::kLog:
      break;
  }
  const std::string name = whole ? path : path + " (last 64 MB)";
  Findings errors = known_errors_in(*text, name);
  if (errors.empty()) errors.push_back(Finding::note("no_known_error", name));
  add(out, std::move(errors));
  return false;
}

// Whether an argument is a file name rather than a host name.
bool names_file(const std::string& word) {
  static constexpr std::string_view kEndings[] = {".log", ".out", ".txt", ".properties", ".cfg", ".conf", ".toml"};
  return storage::posix_fs().exists(word) || word.find('/') != std::string::npos ||
         std::any_of(std::begin(kEndings), std::end(kEndings), [&](std::string_view e) { return word.ends_with(e); });
}

Tone level_tone(const boost::json::value& level) {
  return level == "problem" ? Tone::kBad : level == "warning" ? Tone::kWarning : Tone::kPlain;
}

// `checked_system` is true if a server or a configuration was checked. Without that, the absence of findings does not
// mean that anything is healthy, so no summary is printed.
int print_findings(const Findings& findings, Format format, bool checked_system, const CommandWords& target) {
  static constexpr Column kColumns[] = {{.key = "level", .tone = level_tone},
                                        {"where"},
                                        {"finding"},
                                        {"remedy"},
                                        {.key = "code", .wide = true},
                                        {.key = "arguments", .wide = true},
                                        {.key = "commands", .wide = true}};
  Output out;
  Rows rows(format, kColumns);
  const bool has_problem =
      std::any_of(findings.begin(), findings.end(), [](const Finding& f) { return f.level == Level::kProblem; });
  for (const Finding& f : findings) {
    if (format != Format::kClassic) {
      rows.add_object(f.to_json("finding", for_target(target)));
      continue;
    }
    const RenderedFinding text = f.render(for_target(target));
    const std::string level = level_name(f.level);
    put_toned(out, level_tone(boost::json::value(level)), level);
    out.put("  " + (f.where.empty() ? "" : f.where + ": ") + text.message + "\n");
    if (!text.remedy.empty()) out.line("         " + text.remedy);
  }
  if (format != Format::kClassic) {
    rows.print(out);
  } else if (!has_problem && std::ranges::count(findings, Level::kWarning, &Finding::level) > 0) {
    if (checked_system) out.line("no problems, but see the warnings above");
  } else if (!has_problem && checked_system) {
    put_toned(out, Tone::kGood, "no problems found");
    out.put("\n");
  }
  return finish_output(out, has_problem ? 1 : 0);
}

int run_doctor(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // connection warnings would repeat the findings
  Findings found;
  std::vector<ProbedAddress> addresses;
  const bool cluster = parsed.words().empty();
  if (parsed.has("offline") && (cluster || !std::ranges::all_of(parsed.words(), names_file)))
    return report_usage_error(invocation, {"--offline applies only to files", "", "name server.properties or zoo.cfg"});
  std::string command_config = parsed.get("command-config");
  const bool config_given = std::any_of(invocation.args.begin(), invocation.args.end(),
                                        [](const std::string& a) { return a.starts_with("--command-config"); });
  if (!cluster && !config_given) {  // the settings in kz.toml may be for a different cluster than the given host
    command_config.clear();
    set_client_defaults({});
  }
  if (cluster) {
    const auto list = parse_bootstrap(parsed.get("bootstrap-server"));
    if (!list.bad.empty() || list.servers.empty()) {
      return report_usage_error(
          invocation, {"--bootstrap-server '" + parsed.get("bootstrap-server") + "' is not a valid address", "",
                       "use a comma-separated list of host:port"});
    }
    for (const auto& server : list.servers) addresses.push_back({{.address = server}});
  }
  bool checked_system = false;
  for (const std::string& word : parsed.words()) {
    if ((word.contains(' ') || names_error(word)) && !storage::posix_fs().exists(word)) {
      add(found, explain_message(word));
    } else if (names_file(word)) {
      checked_system |= check_file(word, invocation, parsed.has("offline"), found);
    } else if (const auto address = parse_host_port(word)) {
      addresses.push_back({{.address = *address}});
    } else {
      for (const uint16_t port : kUsualPorts) addresses.push_back({{.address = {word, port}}, false});
    }
  }
  checked_system |= !addresses.empty();
  if (!addresses.empty()) check_addresses(addresses, cluster, command_config, found);
  // With a HOST argument, the remedies go to that host instead of the context.
  CommandWords target = cluster ? target_words(invocation, parsed) : CommandWords();
  if (!cluster && !addresses.empty()) {
    target = {"-b", addresses.back().facts.address.text()};
    if (!command_config.empty()) target.insert(target.end(), {"--command-config", command_config});
  }
  std::stable_sort(found.begin(), found.end(), [](const Finding& a, const Finding& b) { return a.level < b.level; });
  return print_findings(found, format_of(parsed.get("output")), checked_system, target);
}

}  // namespace

const Command kDoctorCommand{
    .name = "doctor",
    .aliases = {},
    .summary = "Diagnose a cluster, config file or error",
    .synopsis = "[HOST[:PORT] | FILE | MESSAGE]... [--bootstrap-server HOSTS] [-o FORMAT]",
    .description =
        "Finds problems and suggests fixes, without changing anything. Without arguments, checks the cluster as a "
        "client sees it, including every advertised listener. With HOST, identifies the service on the port or "
        "explains why the connection fails. With a configuration FILE (server.properties, zoo.cfg or client "
        "properties), checks the settings, this machine and the servers that the file refers to. With a log FILE or a "
        "quoted MESSAGE, explains known errors. A server's file is checked with a dry run of the server's startup "
        "code, so run kz doctor as the server's user, in its working directory and with its environment. Exits with "
        "status 1 if there is a problem or a check could not run.",
    .options = kDoctorOptions,
    .grammar = Grammar::kPlain,
    .run = run_doctor,
    .examples =
        "kz doctor\n"
        "kz doctor kafka1:9092\n"
        "kz doctor /etc/kafka/server.properties\n"
        "kz doctor /var/log/kafka/server.log\n"
        "kz doctor 'Bootstrap broker localhost:9092 (id: -1 rack: null) disconnected'\n"};

}  // namespace kz::cmd
