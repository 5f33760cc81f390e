#include "cmd/kafka/configs/config_explain.h"

#include <algorithm>
#include <ranges>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/configs/config_meanings.h"
#include "cmd/kafka_client/client_keys.h"
#include "cmd/terminal/rows.h"
#include "core/config/config_table.h"
#include "core/sasl/builtin_classes.h"
#include "core/text/join.h"
#include "core/text/text.h"
#include "core/zk/config/config_table.h"

namespace kz::cmd {
namespace {

using config::ConfigDynamic;

std::string shown_default(const char* value) {
  return value == nullptr ? "none" : *value == '\0' ? "empty" : std::string(value);
}

std::string broker_update_mode(const config::ConfigKey& key) {
  const std::string alter = "`kz configs --alter --broker ID --add-config " + std::string(key.name) + "=...`";
  switch (key.dynamic) {
    case ConfigDynamic::kReadOnly:
      return "no: restart the broker";
    case ConfigDynamic::kPerBroker:
      return "yes, per broker: " + alter;
    case ConfigDynamic::kClusterWide:
      return "yes: " + alter + ", or --broker-defaults for all brokers";
    case ConfigDynamic::kDynamicOnly:
      return "yes, and only at run time: " + alter + ", or --broker-defaults for all brokers";
  }
  return {};
}

// Returns a note that names the broker keys that provide a topic key's default, or the topic key that overrides a
// broker key.
std::string related_keys(const config::ConfigKey& key, bool is_topic_key) {
  if (is_topic_key) {
    std::string keys;
    for (const char c : key.synonyms) keys += c == ',' ? std::string(", ") : std::string(1, c);
    return keys.empty() ? "" : "if unset, the broker config applies: " + keys;
  }
  for (const auto& topic : config::topic_config_keys()) {
    const std::string all = "," + std::string(topic.synonyms) + ",";
    if (all.find("," + std::string(key.name) + ",") != std::string::npos) {
      return "the topic config " + std::string(topic.name) + " overrides this key";
    }
  }
  return {};
}

std::string note_of(const config::ConfigKey& key, std::string related) {
  if (key.implemented) return related;
  return "no effect on kz's brokers: " + std::string(config::no_effect_reason(key));
}

const char* client_key_note(const config::ConfigKey& key) {
  for (const char* plugin : sasl::kPluginClassKeys) {
    if (key.name == plugin) return "with TLS or SASL, kz's tools reject classes that are not built in";
  }
  return key.implemented ? "" : "no effect on kz's own tools";
}

void explain_kafka(const std::string& name, std::vector<ExplainedKey>& out) {
  if (const auto* key = config::find_broker_or_listener_key(name); key != nullptr) {
    out.push_back({name, "broker", std::string(key->documentation), config::config_allowed(*key),
                   shown_default(key->default_value), "server.properties", broker_update_mode(*key),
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
    if (client->of(kind)) append_separated(kinds, ", ", text);
  }
  const auto meanings = client_key_meanings();
  const auto meaning = std::find_if(meanings.begin(), meanings.end(), [&](const auto& m) { return name == m.key; });
  const auto* broker_key = config::find_broker_key(name);  // the ssl.* keys have the same meaning for both
  const std::string description = meaning != meanings.end() ? meaning->meaning
                                  : broker_key != nullptr   ? std::string(broker_key->documentation)
                                                            : "";
  out.push_back({name, "client", description, config::config_allowed(client->key),
                 shown_default(client->key.default_value), "the client's properties (" + kinds + ")",
                 "no: restart the client", client_key_note(client->key)});
}

// Source: QuotaConfigs.java @ 3.4.0.
struct QuotaKey {
  const char *name, *meaning, *entity_options;
};
constexpr const char* kUserOrClient = "--user NAME, --client ID or both";
constexpr QuotaKey kQuotaKeys[] = {
    {"producer_byte_rate", "Bytes per second that a client may produce to each broker.", kUserOrClient},
    {"consumer_byte_rate", "Bytes per second that a client may fetch from each broker.", kUserOrClient},
    {"request_percentage", "Percentage of one thread's time that a client's requests may use on each broker.",
     kUserOrClient},
    {"controller_mutation_rate", "Partitions per second that a client may create or delete.", kUserOrClient},
    {"connection_creation_rate", "New connections per second that each broker accepts from an IP address.",
     "--ip ADDRESS"}};

void explain_quota(const std::string& name, std::vector<ExplainedKey>& out) {
  for (const QuotaKey& key : kQuotaKeys) {
    if (name != key.name) continue;
    out.push_back({name, "quota", key.meaning, "a number above 0", "no limit",
                   "`kz configs --alter --add-config " + name + "=...` with " + key.entity_options, "yes", ""});
  }
}

std::string zoo_key_location(const zk::ConfigKey& key, const std::string& name) {
  if (key.has(zk::ConfigKey::kFileOnly) || key.has(zk::ConfigKey::kMembership)) return "zoo.cfg";
  return key.has(zk::ConfigKey::kUnprefixed) ? "-D" + name + " in SERVER_JVMFLAGS; kz also reads it from zoo.cfg"
                                             : "zoo.cfg, or -Dzookeeper." + name + " in SERVER_JVMFLAGS";
}

void explain_zoo(std::string name, std::vector<ExplainedKey>& out) {
  // Accept the system property form of a key.
  if (name.starts_with("zookeeper.") && config::find_broker_key(name) == nullptr) name.erase(0, 10);
  const zk::ConfigKey* key = zk::find_config_key(name);
  if (key == nullptr) return;
  const bool is_member = key->has(zk::ConfigKey::kMembership);
  // Accept only a number or a one-letter placeholder such as "server.N". For example, group.id is a Kafka key.
  const std::string id = name.substr(key->name.size() - 1);
  if (is_member && id.size() > 1 && id.find_first_not_of("0123456789") != std::string::npos) return;
  const std::string default_value = key->default_text();
  out.push_back({name, "zookeeper", std::string(key->description), key->allowed_text(),
                 default_value.empty() ? "none" : default_value, zoo_key_location(*key, name),
                 is_member ? "yes, with reconfigEnabled: `kz zk-cli reconfig`" : "no: restart the server",
                 key->ignored.empty() ? "" : "in kz, this key is " + std::string(key->ignored)});
}

void print_explained(Output& out, const ExplainedKey& key) {
  out.line(key.key + "  (" + key.of + ")");
  if (!key.meaning.empty()) out.line("  " + key.meaning);
  const std::pair<const char*, const std::string&> lines[] = {{"values", key.allowed},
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

}  // namespace

int run_config_explain(const Invocation&, const Parsed& parsed) {
  static constexpr Column kColumns[] = {{"key"},
                                        {"of"},
                                        {"default"},
                                        {"takes"},
                                        {"meaning"},
                                        {.key = "set_in", .wide = true},
                                        {.key = "at_run_time", .wide = true},
                                        {.key = "note", .wide = true}};
  const Format format = format_of(parsed.get("output"));
  Output out;
  Rows rows(format, kColumns);
  int status = 0;
  bool first = true;
  for (const std::string& word : parsed.words()) {
    const auto found = explain_config_key(word);
    if (found.empty()) {
      out.flush();
      const std::string similar = similar_config_keys(word);
      std::fprintf(stderr, "kz configs: unknown configuration key '%s'\n", word.c_str());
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

std::vector<ExplainedKey> explain_config_key(const std::string& key) {
  std::vector<ExplainedKey> out;
  explain_kafka(key, out);
  explain_quota(key, out);
  explain_zoo(key, out);
  for (const auto& removed : config::removed_config_keys()) {
    if (out.empty() && removed.name == key) {
      out.push_back({key, "broker", "removed in Kafka " + std::string(removed.version), "", "", "", "",
                     removed.instead.empty() ? "" : "replaced by " + std::string(removed.instead)});
    }
  }
  return out;
}

std::vector<std::string> config_key_names() {
  std::vector<std::string> names = zk::config_key_names();
  for (const auto& k : config::broker_config_keys()) names.emplace_back(k.name);
  for (const auto& k : config::topic_config_keys()) names.emplace_back(k.name);
  for (const auto& k : client_keys()) names.emplace_back(k.key.name);
  for (const auto& k : kQuotaKeys) names.emplace_back(k.name);
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::string similar_config_keys(const std::string& key) {
  constexpr size_t kShown = 12;
  const std::vector<std::string> names = config_key_names();
  const std::string lowercase = lower(key);
  std::vector<std::string> matches;
  for (const std::string& name : names) {
    if (lower(name) == lowercase) return "did you mean " + name + "?";
    if (lowercase.size() >= 3 && lower(name).find(lowercase) != std::string::npos) matches.push_back(name);
  }
  if (matches.size() < 2) {
    const std::string closest = matches.empty() ? nearest(key, names) : matches.front();
    return closest.empty() ? "" : "did you mean " + closest + "?";
  }
  const std::string out = "matching keys: " + join(std::views::take(matches, kShown), ", ");
  return matches.size() <= kShown ? out : out + " and " + std::to_string(matches.size() - kShown) + " more";
}

}  // namespace kz::cmd
