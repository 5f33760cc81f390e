#include "cmd/doctor/doctor.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/doctor/broker_file.h"
#include "cmd/doctor/cluster_checks.h"
#include "cmd/doctor/known_errors.h"
#include "cmd/doctor/zk_clusters.h"
#include "cmd/doctor/zoo_file.h"
#include "cmd/kafka/common/client_keys.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/process/logging.h"
#include "core/base/error_text.h"
#include "storage/fs.h"
#include "core/admin/cluster.h"

namespace kz::cmd {
namespace {

constexpr Option kDoctorOptions[] = {kLocalServerOption, kCommandConfigOption, kOutputOption};
constexpr uint16_t kUsualPorts[] = {2181, 9092};
constexpr int64_t kLogBytesMax = 64 << 20;

void add(Findings& to, Findings more) { std::move(more.begin(), more.end(), std::back_inserter(to)); }

// Through any of these brokers; clusters that were looked at before are passed over.
void check_cluster(const client::HostPort& broker, const std::string& command_config, std::set<std::string>& known,
                   Findings& out) {
  const auto session = AdminSession::open(broker.text(), command_config);
  if (!session) {
    out.push_back({Level::kProblem, command_config.empty() ? broker.text() : command_config, session.error().message,
                   session.error().hint});
    return;
  }
  (*session)->set_timeout(kFindClusterTimeoutMs);
  const auto cluster = (*session)->run(admin::find_cluster);
  if (!cluster) {
    std::string remedy = ToolError(cluster.error()).hint;
    if (remedy.empty()) remedy = (*session)->peer_problem().hint;
    const bool silent = cluster.error().code == admin::AdminErrc::kTimeout;  // which tells of the client's calls
    if (remedy.empty() && !silent) {
      const Findings explained = known_errors_in(ToolError(cluster.error()).to_string(), "");
      if (!explained.empty()) remedy = explained[0].remedy;
    }
    if (remedy.empty()) {
      remedy = "if its listener wants a login or TLS: --command-config FILE with security.protocol, sasl.* and ssl.*";
    }
    out.push_back({Level::kProblem, broker.text(),
                   "a broker answers, and not to this client" + (silent ? "" : ": " + cluster.error().message),
                   std::move(remedy)});
    return;
  }
  if (cluster->nodes.empty()) {
    out.push_back({Level::kProblem, broker.text(), "this broker gets no metadata from the controller",
                   std::string(kCutOffAdvice)});
    return;
  }
  if (!known.insert(cluster->id).second) return;
  ClusterFacts facts;
  facts.asked = broker.host;
  facts.status.id = cluster->id;
  facts.status.controller = cluster->controller;
  std::vector<client::HostPort> told;
  for (const auto& node : cluster->nodes) {
    facts.status.brokers[node.id] = node;
    told.push_back({node.host, node.port});
  }
  const auto seen = look_at(told);
  for (size_t i = 0; i < seen.size(); ++i) facts.advertised.emplace(cluster->nodes[i].id, seen[i]);
  // All else is asked where the cluster sends its clients.
  const auto reached = std::find_if(facts.advertised.begin(), facts.advertised.end(),
                                    [](const auto& address) { return address.second.reached(); });
  if (reached != facts.advertised.end()) {
    if (auto status = ask_cluster_status(**session)) {
      facts.status = std::move(*status);
      facts.settings = broker_settings(**session, reached->first, checked_settings());
      if (facts.settings.empty()) {
        facts.status.unchecked.push_back("the settings of broker " + std::to_string(reached->first) +
                                         ": it does not answer, or this user lacks DescribeConfigs on the cluster");
      }
    } else {
      facts.status.unchecked.push_back("topics, disks and groups: " + status.error().message);
    }
  }
  add(out, cluster_findings(facts));
}

// The brokers that a ZooKeeper server knows, at its root or under a chroot: what clients should have been given.
std::vector<client::HostPort> brokers_behind(const client::HostPort& zookeeper, Finding& finding, Findings& out) {
  std::vector<client::HostPort> brokers;
  const auto znodes = open_zookeeper(zookeeper.text(), {}, std::nullopt);
  const auto clusters = znodes ? find_clusters(**znodes) : std::unexpected(znodes.error());
  if (!clusters) {
    out.push_back(unchecked_finding(zookeeper.text(), "which brokers it knows: " + clusters.error().message,
                                    clusters.error().hint));
    return brokers;
  }
  std::vector<std::string> lines;
  for (const ZkCluster& cluster : *clusters) {
    std::vector<std::string> names;
    for (const auto& node : cluster.brokers) {
      if (node.endpoints.empty()) continue;
      const client::HostPort address{node.endpoints.front().host, static_cast<uint16_t>(node.endpoints.front().port)};
      names.push_back(address.text());
      if (lines.empty()) brokers.push_back(address);
    }
    const std::string chroot = cluster.chroot.empty() ? "" : " (chroot " + cluster.chroot + ")";
    if (!names.empty()) lines.push_back("--bootstrap-server " + joined(names, ",") + chroot);
  }
  finding.remedy = joined(lines, "; ");
  if (lines.empty()) {
    finding.remedy = clusters->empty() ? "no Kafka cluster was found at its root or up to two levels below"
                                       : "no broker of its Kafka cluster is running: start one";
  }
  return brokers;
}

struct GivenAddress {
  client::HostPort address;
  bool port_given = true;
};

// Addresses first, then the clusters that answer there. brokers_expected: whoever named them took them for brokers.
void check_addresses(const std::vector<GivenAddress>& addresses, bool brokers_expected,
                     const std::string& command_config, Findings& out) {
  std::vector<client::HostPort> all;
  for (const GivenAddress& given : addresses) all.push_back(given.address);
  const auto seen = look_at(all);
  // A file's properties, or those of kz.toml's context.
  const bool client_secured =
      !command_config.empty() || ClientConfig(ClientKind::kAdmin).text("security.protocol") != "PLAINTEXT";
  std::vector<AskedAddress> asked;
  for (size_t i = 0; i < seen.size(); ++i) asked.push_back({seen[i], addresses[i].port_given});
  Findings found = address_findings(asked), unchecked;
  std::vector<client::HostPort> brokers;
  for (const AddressFacts& facts : seen) {
    // These may be the listeners that the properties are for.
    const bool secured = client_secured && (facts.answer == Answer::kTls || facts.answer == Answer::kSilent);
    if (facts.answer == Answer::kKafka || secured) brokers.push_back(facts.address);
    const auto finding =
        std::find_if(found.begin(), found.end(), [&](const Finding& f) { return f.where == facts.address.text(); });
    if (secured && finding != found.end()) found.erase(finding);
    if (facts.answer != Answer::kZooKeeper || finding == found.end()) continue;
    const auto behind = brokers_behind(facts.address, *finding, unchecked);
    if (brokers_expected) finding->level = Level::kProblem;
    if (brokers.empty()) brokers = behind;
  }
  add(out, std::move(found));
  add(out, std::move(unchecked));
  std::set<std::string> clusters;
  for (const auto& broker : brokers) check_cluster(broker, command_config, clusters, out);
  if (clusters.size() > 1) {
    std::string ids;
    for (const std::string& id : clusters) ids += (ids.empty() ? "" : ", ") + id;
    out.push_back({Level::kWarning, "",
                   "these brokers belong to " + std::to_string(clusters.size()) + " clusters: " + ids,
                   "brokers of one cluster have the same zookeeper.connect, what follows the last slash included"});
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
    if (!is_client_property(p.key)) {
      const std::string near = nearest(p.key, names);
      out.push_back({Level::kWarning, where, p.key + " is not a known key and is ignored",
                     near.empty() ? "" : "did you mean " + near + "?"});
    } else if (key != nullptr) {
      if (const auto parsed = config::parse_config(key->key, p.value); !parsed) {
        out.push_back({Level::kProblem, where, parsed.error(), "it takes " + config::config_allowed(key->key)});
      }
    }
  }
  std::vector<GivenAddress> addresses;
  const auto list = client::parse_bootstrap(servers);
  for (const auto& server : list.servers) addresses.push_back({server});
  if (!list.bad.empty()) {
    out.push_back({Level::kProblem, file, "bootstrap.servers: " + list.bad + " is no address", "write host:port"});
  }
  if (!addresses.empty()) {
    check_addresses(addresses, true, file, out);
  } else if (list.bad.empty()) {
    out.push_back({Level::kWarning, file, "only the keys were checked: the file has no bootstrap.servers",
                   "`kz doctor --bootstrap-server HOSTS --command-config " + file + "` tries it on a cluster"});
  }
}

enum class FileKind : uint8_t { kZooKeeper, kBroker, kClient, kLog };

// By its keys, else by its name: a server's file that is empty or cannot be parsed must not pass as a harmless log.
FileKind kind_of_file(const std::string& path, const std::vector<Property>& properties) {
  const auto has = [&](std::initializer_list<std::string_view> keys) {
    return std::any_of(properties.begin(), properties.end(),
                       [&](const Property& p) { return std::find(keys.begin(), keys.end(), p.key) != keys.end(); });
  };
  if (has({"dataDir", "clientPort", "tickTime", "dynamicConfigFile"})) return FileKind::kZooKeeper;
  if (has({"broker.id", "log.dirs", "log.dir", "zookeeper.connect", "listeners", "process.roles"}))
    return FileKind::kBroker;
  const std::string name = path.substr(path.rfind('/') + 1);
  const bool is_properties = name.ends_with(".properties");
  if (name.ends_with(".cfg") || (is_properties && name.starts_with("zookeeper"))) return FileKind::kZooKeeper;
  if (is_properties && name.starts_with("server")) return FileKind::kBroker;
  const bool client = std::any_of(properties.begin(), properties.end(),
                                  [](const Property& p) { return find_client_key(p.key) != nullptr; });
  return client ? FileKind::kClient : FileKind::kLog;
}

// The end of a large one: what went wrong last.
Result<std::string> read_end(const std::string& path, bool& whole) {
  KZ_TRY(const auto file, storage::posix_fs().open(path, storage::OpenMode::kRead));
  KZ_TRY(const int64_t size, file->size());
  whole = size <= kLogBytesMax;
  std::string text(static_cast<size_t>(std::min(size, kLogBytesMax)), '\0');
  KZ_TRY(const size_t got, file->pread(std::as_writable_bytes(std::span(text)), size - std::ssize(text)));
  text.resize(got);
  return text;
}

// The servers take the last line of a key and say nothing of the others: server.1 twice is an ensemble of one less.
void check_repeated(const std::string& path, const std::vector<Property>& properties, Findings& out) {
  std::map<std::string, const Property*> last;
  for (const Property& p : properties) {
    const Property* before = std::exchange(last[p.key], &p);
    if (before == nullptr || before->value == p.value) continue;
    out.push_back({Level::kWarning, path + ":" + std::to_string(p.line),
                   p.key + " has another value in line " + std::to_string(before->line) + ", which does not count",
                   "take one of the two out"});
  }
}

// Whether it is a configuration, whose server or client was looked at.
bool check_file(const std::string& path, const Invocation& invocation, Findings& out) {
  bool whole = true;
  const auto text = read_end(path, whole);
  if (!text) {
    out.push_back({Level::kProblem, path, error_text(text.error()), "is the path right, and may you read it?"});
    return false;
  }
  const auto properties = parse_properties(*text);
  if (!properties && (path.ends_with(".properties") || path.ends_with(".cfg"))) {
    out.push_back({Level::kProblem, path + ":" + std::to_string(properties.error().detail), "malformed \\uxxxx escape",
                   "write a backslash as \\\\"});
    return true;
  }
  const FileKind kind = properties && whole ? kind_of_file(path, *properties) : FileKind::kLog;
  if (kind != FileKind::kLog) check_repeated(path, *properties, out);
  switch (kind) {
    case FileKind::kZooKeeper:
      add(out, check_zoo_file(path, invocation));
      return true;
    case FileKind::kBroker:
      add(out, check_broker_file(path));
      return true;
    case FileKind::kClient:
      check_client_file(path, *properties, out);
      return true;
    case FileKind::kLog:
      break;
  }
  const std::string name = whole ? path : path + ", its last 64 MB";
  Findings known = known_errors_in(*text, name);
  if (known.empty()) known.push_back({Level::kNote, name, "no line in it is an error that is known here", ""});
  add(out, std::move(known));
  return false;
}

// A name without a slash that is no host's.
bool names_file(const std::string& word) {
  static constexpr std::string_view kEndings[] = {".log", ".out", ".txt", ".properties", ".cfg", ".conf", ".toml"};
  return storage::posix_fs().exists(word) || word.find('/') != std::string::npos ||
         std::any_of(std::begin(kEndings), std::end(kEndings), [&](std::string_view e) { return word.ends_with(e); });
}

const char* level_name(Level level) {
  return level == Level::kProblem ? "problem" : level == Level::kWarning ? "warning" : "note";
}

Tone level_tone(const boost::json::value& level) {
  return level == "problem" ? Tone::kBad : level == "warning" ? Tone::kWarning : Tone::kPlain;
}

// looked: at a server or a configuration, and not only at texts, of which nobody can say that all is well.
int print_findings(const Findings& findings, Format format, bool looked) {
  static constexpr Column kColumns[] = {{"level", false, level_tone}, {"where"}, {"finding"}, {"remedy"}};
  Output out;
  Rows rows(format, kColumns);
  const bool wrong =
      std::any_of(findings.begin(), findings.end(), [](const Finding& f) { return f.level == Level::kProblem; });
  for (const Finding& f : findings) {
    if (format != Format::kClassic) {
      rows.add(level_name(f.level), f.where, f.what, f.remedy);
      continue;
    }
    const std::string level = level_name(f.level);
    put_toned(out, level_tone(boost::json::value(level)), level);
    out.put("  " + (f.where.empty() ? "" : f.where + ": ") + f.what + "\n");
    if (!f.remedy.empty()) out.line("         " + f.remedy);
  }
  if (format != Format::kClassic) {
    rows.print(out);
  } else if (!wrong && std::ranges::count(findings, Level::kWarning, &Finding::level) > 0) {
    if (looked) out.line("no problem was found, but see the warnings");
  } else if (!wrong && looked) {
    put_toned(out, Tone::kGood, "nothing is wrong");
    out.put("\n");
  }
  return finish_output(out, wrong ? 1 : 0);
}

int run_doctor(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);  // the findings say it
  Findings found;
  std::vector<GivenAddress> addresses;
  const bool cluster = parsed.words().empty();
  std::string command_config = parsed.get("command-config");
  const bool config_given = std::any_of(invocation.args.begin(), invocation.args.end(),
                                        [](const std::string& a) { return a.starts_with("--command-config"); });
  if (!cluster && !config_given) {  // what kz.toml has is for another cluster than the host's
    command_config.clear();
    set_client_defaults({});
  }
  if (cluster) {
    const auto list = client::parse_bootstrap(parsed.get("bootstrap-server"));
    if (!list.bad.empty() || list.servers.empty()) {
      return report_usage_error(invocation,
                                {"--bootstrap-server '" + parsed.get("bootstrap-server") + "' is no address", "",
                                 "servers are given as host:port, several separated by commas"});
    }
    for (const auto& server : list.servers) addresses.push_back({server});
  }
  bool looked = false;
  for (const std::string& word : parsed.words()) {
    if ((word.contains(' ') || names_error(word)) && !storage::posix_fs().exists(word)) {
      add(found, explain_message(word));
    } else if (names_file(word)) {
      looked |= check_file(word, invocation, found);
    } else if (const auto address = client::parse_host_port(word)) {
      addresses.push_back({*address});
    } else {
      for (const uint16_t port : kUsualPorts) addresses.push_back({{word, port}, false});
    }
  }
  looked |= !addresses.empty();
  if (!addresses.empty()) check_addresses(addresses, cluster, command_config, found);
  std::stable_sort(found.begin(), found.end(), [](const Finding& a, const Finding& b) { return a.level < b.level; });
  return print_findings(found, format_of(parsed.get("output")), looked);
}

}  // namespace

const Command kDoctorCommand{
    .name = "doctor",
    .aliases = {},
    .summary = "Diagnose a cluster, config file or error",
    .synopsis = "[HOST[:PORT] | FILE | MESSAGE]... [--bootstrap-server HOSTS] [-o FORMAT]",
    .description =
        "Without a word it looks at the cluster, as a client would: also at each address to which the cluster sends "
        "clients. HOST: what answers there, or what is in the way. FILE: a server.properties, zoo.cfg or client's "
        "properties, with what they need of this machine and of others; or a log, whose known errors are explained, as "
        "is a MESSAGE in quotes. For a server's file it runs the server's own start-up code as a dry run, so run it as "
        "the server's user, in its working directory and with its environment. Nothing is changed. Status 1 when there "
        "is a problem or a check could not run.",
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
