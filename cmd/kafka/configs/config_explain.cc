// kz config explain: what a configuration key means, takes and does, from the tables that the servers and clients read.
#include <algorithm>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/client_keys.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/configs/config_explain.h"
#include "cmd/kafka/configs/config_meanings.h"
#include "core/config/config_table.h"
#include "core/text/text.h"
#include "core/zk/config/config.h"

namespace kz::cmd {
namespace {

using config::ConfigDynamic;

constexpr Option kConfigOptions[] = {kOutputOption};

std::string shown_default(const char* value) {
  return value == nullptr ? "none" : *value == '\0' ? "empty" : std::string(value);
}

std::string broker_change(const config::ConfigKey& key) {
  const std::string alter = "`kz configs --alter --broker ID --add-config " + std::string(key.name) + "=...`";
  switch (key.dynamic) {
    case ConfigDynamic::kReadOnly:
      return "no: the broker has to be restarted";
    case ConfigDynamic::kPerBroker:
      return "yes, for each broker by itself: " + alter;
    case ConfigDynamic::kClusterWide:
      return "yes: " + alter + ", or --broker-defaults for all brokers";
    case ConfigDynamic::kDynamicOnly:
      return "only so: " + alter + ", or --broker-defaults for all brokers";
  }
  return {};
}

// "log.retention.ms, log.retention.minutes" for a topic's key, its topic key for a broker's.
std::string related_keys(const config::ConfigKey& key, bool of_topic) {
  if (of_topic) {
    std::string keys;
    for (const char c : key.synonyms) keys += c == ',' ? std::string(", ") : std::string(1, c);
    return keys.empty() ? "" : "without it the broker's counts: " + keys;
  }
  for (const auto& topic : config::topic_config_keys()) {
    const std::string all = "," + std::string(topic.synonyms) + ",";
    if (all.find("," + std::string(key.name) + ",") != std::string::npos) {
      return "a topic's own " + std::string(topic.name) + " goes before it";
    }
  }
  return {};
}

std::string note_of(const config::ConfigKey& key, std::string related) {
  if (key.implemented) return related;
  return "no effect on kz's brokers: " + std::string(config::no_effect_reason(key));
}

void explain_kafka(const std::string& name, std::vector<ExplainedKey>& out) {
  if (const auto* key = config::find_broker_or_listener_key(name); key != nullptr) {
    out.push_back({name, "broker", std::string(key->documentation), config::config_allowed(*key),
                   shown_default(key->default_value), "server.properties", broker_change(*key),
                   note_of(*key, related_keys(*key, false))});
  }
  if (const auto* key = config::find_topic_key(name); key != nullptr) {
    out.push_back({name, "topic", std::string(key->documentation), config::config_allowed(*key),
                   shown_default(key->default_value), "`kz topics --create --config " + name + "=...`",
                   "yes: `kz configs --alter --topic NAME --add-config " + name + "=...`",
                   note_of(*key, related_keys(*key, true))});
  }
  const ClientKey* client = find_client_key(name);
  if (client == nullptr) return;
  std::string kinds;
  for (const auto& [kind, text] : {std::pair(ClientKind::kAdmin, "admin"), std::pair(ClientKind::kProducer, "producer"),
                                   std::pair(ClientKind::kConsumer, "consumer")}) {
    if (client->of(kind)) kinds += (kinds.empty() ? "" : ", ") + std::string(text);
  }
  const auto meanings = client_key_meanings();
  const auto meaning = std::find_if(meanings.begin(), meanings.end(), [&](const auto& m) { return name == m.key; });
  const auto* brokers = config::find_broker_key(name);  // ssl.* mean the same to both
  const std::string said = meaning != meanings.end() ? meaning->meaning
                           : brokers != nullptr      ? std::string(brokers->documentation)
                                                     : "";
  out.push_back({name, "client", said, config::config_allowed(client->key), shown_default(client->key.default_value),
                 "the client's properties (" + kinds + ")", "no: the client has to be started anew",
                 client->key.implemented ? "" : "no effect on kz's own tools"});
}

// Source: QuotaConfigs.java @ 3.4.0.
struct QuotaKey {
  const char *name, *meaning, *whose;
};
constexpr const char* kUserOrClient = "--user NAME, --client ID or both";
constexpr QuotaKey kQuotaKeys[] = {
    {"producer_byte_rate", "Bytes a second that a client may write to each broker.", kUserOrClient},
    {"consumer_byte_rate", "Bytes a second that a client may read from each broker.", kUserOrClient},
    {"request_percentage", "Percent of one thread's time that a client's requests may take on each broker.",
     kUserOrClient},
    {"controller_mutation_rate", "Partitions a second that a client may create or delete.", kUserOrClient},
    {"connection_creation_rate", "Connections a second that each broker takes from an address.", "--ip ADDRESS"}};

void explain_quota(const std::string& name, std::vector<ExplainedKey>& out) {
  for (const QuotaKey& key : kQuotaKeys) {
    if (name != key.name) continue;
    out.push_back({name, "quota", key.meaning, "a number above 0", "no limit",
                   "`kz configs --alter --add-config " + name + "=...` with " + key.whose, "yes", ""});
  }
}

bool names_zoo_key(std::string_view pattern, std::string_view name) {
  if (!pattern.ends_with('*')) return pattern == name;
  pattern.remove_suffix(1);
  if (!name.starts_with(pattern)) return false;
  if (pattern != "server." && pattern != "group." && pattern != "weight.") return true;
  // A number follows, or what people write for one: group.id is Kafka's.
  const std::string_view rest = name.substr(pattern.size());
  return rest.size() == 1 || rest.find_first_not_of("0123456789") == std::string_view::npos;
}

// Properties of the JVM that Apache's server reads under this name alone.
bool is_plain_property(std::string_view name) {
  return name == "jute.maxbuffer" || name == "readonlymode.enabled" || name == "java.security.auth.login.config" ||
         name.starts_with("znode.container.");
}

std::string zoo_place(const std::string& name) {
  return is_plain_property(name) ? "-D" + name + " in SERVER_JVMFLAGS; kz's server takes it from zoo.cfg too"
                                 : "zoo.cfg, or -Dzookeeper." + name + " in SERVER_JVMFLAGS";
}

void explain_zoo(std::string name, std::vector<ExplainedKey>& out) {
  if (name.starts_with("zookeeper.") && config::find_broker_key(name) == nullptr) name.erase(0, 10);  // as -D has it
  constexpr const char* kRestart = "no: the server has to be restarted";
  for (const zk::ConfigKey& key : zk::config_keys()) {
    if (!names_zoo_key(key.name, name)) continue;
    if (key.name.starts_with("ssl.")) {
      const std::string_view ending = std::string_view(name).substr(key.name.size() - 1);
      for (const ZooTlsKey& tls : zoo_tls_keys()) {
        if (ending != tls.ending) continue;
        const char* whose = key.name == "ssl.*" ? "TLS of clients: " : "TLS between servers: ";
        out.push_back({name, "zookeeper", whose + std::string(tls.meaning), tls.allowed, tls.default_value,
                       zoo_place(name), kRestart, ""});
      }
      return;
    }
    const auto meanings = zoo_key_meanings();
    const auto meaning =
        std::find_if(meanings.begin(), meanings.end(), [&](const auto& m) { return key.name == m.key; });
    const bool known = meaning != meanings.end();
    out.push_back({name, "zookeeper", known ? meaning->meaning : "", std::string(key.allowed),
                   known && *meaning->default_value != '\0' ? meaning->default_value : "none", zoo_place(name),
                   name.starts_with("server.") ? "yes, with reconfigEnabled: `kz zk-cli reconfig`" : kRestart,
                   key.ignored.empty() ? "" : "by kz's server " + std::string(key.ignored)});
    return;
  }
}

void print_explained(Output& out, const ExplainedKey& key) {
  out.line(key.key + "  (" + key.of + ")");
  if (!key.meaning.empty()) out.line("  " + key.meaning);
  const std::pair<const char*, const std::string&> lines[] = {{"takes", key.allowed},
                                                              {"default", key.default_value},
                                                              {"set in", key.set_in},
                                                              {"at run time", key.at_run_time},
                                                              {"note", key.note}};
  for (const auto& [title, text] : lines) {
    if (text.empty()) continue;
    std::string line = "  " + std::string(title);
    line.resize(15, ' ');
    out.line(line + text);
  }
}

int run_config(const Invocation& invocation, const Parsed& parsed) {
  const auto& words = parsed.words();
  if (words.size() < 2 || words[0] != "explain") {
    const std::string key = words.empty() || words.back() == "explain" ? "log.retention.hours" : words.back();
    return report_usage_error(invocation,
                              {"what is asked for is missing", "", "for example `kz config explain " + key + "`"});
  }
  static constexpr Column kColumns[] = {{"key"},     {"of"},           {"default"},           {"takes"},
                                        {"meaning"}, {"set_in", true}, {"at_run_time", true}, {"note", true}};
  const Format format = format_of(parsed.get("output"));
  Output out;
  Rows rows(format, kColumns);
  int status = 0;
  bool first = true;
  for (auto word = words.begin() + 1; word != words.end(); ++word) {
    const auto found = explain_config_key(*word);
    if (found.empty()) {
      out.flush();
      const std::string similar = similar_config_keys(*word);
      std::fprintf(stderr, "kz config: no configuration key is called '%s'\n", word->c_str());
      if (!similar.empty()) hint(similar);
      status = 1;
    }
    for (const ExplainedKey& key : found) {
      if (format != Format::kClassic) {
        rows.add(key.key, key.of, key.default_value, key.allowed, key.meaning, key.set_in, key.at_run_time, key.note);
        continue;
      }
      if (!std::exchange(first, false)) out.line("");
      print_explained(out, key);
    }
  }
  if (format != Format::kClassic) rows.print(out);
  return finish_output(out, status);
}

}  // namespace

std::vector<ExplainedKey> explain_config_key(const std::string& key) {
  std::vector<ExplainedKey> out;
  explain_kafka(key, out);
  explain_quota(key, out);
  explain_zoo(key, out);
  for (const auto& removed : config::removed_config_keys()) {
    if (out.empty() && removed.name == key) {
      out.push_back({key, "broker", "gone since Kafka " + std::string(removed.version), "", "", "", "",
                     removed.instead.empty() ? "" : "its place has " + std::string(removed.instead)});
    }
  }
  return out;
}

std::vector<std::string> config_key_names() {
  std::vector<std::string> names;
  for (const auto& k : config::broker_config_keys()) names.emplace_back(k.name);
  for (const auto& k : config::topic_config_keys()) names.emplace_back(k.name);
  for (const auto& k : config::newer_topic_config_keys()) names.emplace_back(k.name);
  for (const auto& k : client_keys()) names.emplace_back(k.key.name);
  for (const auto& k : kQuotaKeys) names.emplace_back(k.name);
  for (const auto& k : zk::config_keys()) {
    if (!k.name.ends_with('*')) names.emplace_back(k.name);
  }
  for (const ZooTlsKey& k : zoo_tls_keys()) {
    for (const char* family : {"ssl.", "ssl.quorum."}) names.push_back(family + std::string(k.ending));
  }
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::string similar_config_keys(const std::string& key) {
  constexpr size_t kShown = 12;
  const std::vector<std::string> names = config_key_names();
  const std::string small = lower(key);
  std::vector<std::string> with;
  for (const std::string& name : names) {
    if (lower(name) == small) return "did you mean " + name + "?";
    if (small.size() >= 3 && lower(name).find(small) != std::string::npos) with.push_back(name);
  }
  if (with.size() < 2) {
    const std::string near = with.empty() ? nearest(key, names) : with.front();
    return near.empty() ? "" : "did you mean " + near + "?";
  }
  std::string out = "these have it in their names: ";
  for (size_t i = 0; i < std::min(with.size(), kShown); ++i) out += (i == 0 ? "" : ", ") + with[i];
  return with.size() <= kShown ? out : out + " and " + std::to_string(with.size() - kShown) + " more";
}

const Command kConfigCommand{
    .name = "config",
    .aliases = {},
    .summary = "Explain a configuration key",
    .synopsis = "explain KEY... [-o FORMAT]",
    .description =
        "What the key means, what it takes, its default, where it is set and whether it can change at run "
        "time. `kz configs` shows and changes the values of a cluster.",
    .options = kConfigOptions,
    .grammar = Grammar::kPlain,
    .run = run_config,
    .examples =
        "kz config explain retention.ms\n"
        "kz config explain purge\n"};

}  // namespace kz::cmd
