#include "cmd/server/kafka/broker_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "core/base/failure.h"
#include "core/client/zk/zk_client.h"
#include "core/text/copy_mistakes.h"
#include "core/text/join.h"
#include "core/text/latin1.h"
#include "core/text/text.h"
#include "core/text/trailing_comment.h"
#include "core/zk/protocol/path.h"

namespace kz::server {
namespace {

using config::ConfigKey;
using config::ConfigProblem;
using config::ServerProperties;

constexpr const char* kZkConnectKey = "zookeeper.connect";
constexpr const char* kListenersExample =
    " (a valid example: listeners=PLAINTEXT://0.0.0.0:9092 with advertised.listeners=PLAINTEXT://kafka1:9092)";

// Whether a value of this key can contain "#" by design.
bool is_free_text(const ConfigKey& key) {
  const bool text = key.type == config::ConfigType::kString || key.type == config::ConfigType::kList;
  return key.sensitive() ||
         (text && (!key.implemented || key.name == "broker.rack" || key.name == "ssl.principal.mapping.rules" ||
                   key.name.starts_with("sasl.oauthbearer.")));
}

bool is_path(const ConfigKey& key) { return key.name.starts_with("log.dir") || key.name.ends_with(".location"); }

Fallible<void> check_connect_string(std::string_view value) {
  constexpr const char* kForm = " (allowed: host:port[,host:port...][/chroot], ports from 1 to 65535)";
  if (value.contains("://")) return failure(std::string("a ZooKeeper address has no scheme such as http://") + kForm);
  const auto parsed = client::parse_zk_connect(value);
  if (!parsed) return failure(parsed.error().what + std::string(kForm));
  for (const auto& server : parsed->hosts) {
    if (server.host.find_first_of(" \t;") != std::string::npos)
      return failure(std::string("servers are separated by commas") + kForm);
  }
  if (parsed->chroot.empty()) return {};
  if (const std::string_view why = zk::path_problem(parsed->chroot); !why.empty()) {
    return failure(fmt::format("invalid chroot: {}{}", why, kForm));
  }
  return {};
}

// Works on a copy of the configuration. Each bad line is repaired or dropped there, so that the next one is found.
class ConfigValidator {
 public:
  ConfigValidator(const ServerProperties& given, storage::FileSystem& fs) : given_(given), repaired_(given), fs_(fs) {}

  std::expected<config::LoadedConfig, std::vector<ConfigProblem>> run() {
    for (const auto& [name, value] : given_.values) {
      check_copying(name, value);
      check_comment(name, value);
    }
    check_zk_connect();
    auto loaded = load_dropping_bad_keys();
    if (problems_.empty()) {
      for (const ConfigProblem& advice : advice_) warnings_.push_back(advice.to_string());
      loaded->warnings.insert(loaded->warnings.begin(), warnings_.begin(), warnings_.end());
      loaded->mistakes.insert(loaded->mistakes.end(), warnings_.begin(), warnings_.end());
      return std::move(*loaded);
    }
    problems_.insert(problems_.begin(), advice_.begin(), advice_.end());
    std::ranges::stable_sort(problems_, {}, [](const ConfigProblem& p) { return std::tie(p.file, p.line); });
    return std::unexpected(std::move(problems_));
  }

 private:
  ConfigProblem problem_at(const std::string& name, std::string_view message) const {
    ConfigProblem out{"", 0, name, config::password_key(name) ? "***" : as_in_editor(given_.values.at(name)),
                      std::string(message)};
    if (const auto at = given_.origin.find(name); at != given_.origin.end()) std::tie(out.file, out.line) = at->second;
    return out;
  }

  // Omits the key and the value, which may hold a secret under a misspelled name.
  void advise(const std::string& name, std::string_view message) {
    if (message.empty()) return;
    advice_.push_back(problem_at(name, message));
    advice_.back().key.clear();
  }

  void check_copying(const std::string& name, const std::string& value) {
    const std::string advice = property_advice(name, value);
    advise(name, advice);
    if (!is_ascii(name)) repaired_.values.erase(name);
    if (name == kZkConnectKey && advice.empty() && !find_trailing_comment(value))
      advise(name, chroot_advice(trim(value)));
    if (given_.values.contains(kZkConnectKey)) return;
    if (!similar_key(name, {kZkConnectKey}).empty()) advise(name, "this key is misspelled; write zookeeper.connect");
    if (name == "dataDir" || name == "bootstrap.servers") {
      advise(name, fmt::format("this file configures {}; give the broker server.properties",
                               name == "dataDir" ? "ZooKeeper, which zookeeper-server-start.sh starts" : "a client"));
    }
  }

  void check_comment(const std::string& name, const std::string& value) {
    const auto comment = find_trailing_comment(value);
    const ConfigKey* key = config::find_broker_or_listener_key(name);
    const bool of_authorizer = name == config::kSuperUsersKey || name == config::kAllowWithoutAclsKey;
    if (!comment || (key == nullptr && !of_authorizer)) return;
    const bool path = key != nullptr && is_path(*key);
    ConfigProblem problem = problem_at(name, path ? kTrailingCommentInPathMessage : kTrailingCommentMessage);
    const auto exists = [this](const std::string& item) { return !find_trailing_comment(item) || fs_.exists(item); };
    bool legal = name == config::kSuperUsersKey || (key != nullptr && is_free_text(*key));
    if (path) legal = std::ranges::all_of(comma_list(value), exists);
    // The command line and the environment have no comments, so a chroot with "#" can be given there.
    if (name == kZkConnectKey) legal = problem.line == 0 && check_connect_string(trim(value));
    if (!legal) {
      problems_.push_back(std::move(problem));
      repaired_.values[name] = comment->value;
    } else if (comment->after_space) {
      problem.message = path ? "the comment is part of the path, which exists and is used" : kTrailingCommentMessage;
      warnings_.push_back(problem.to_string());
    }
  }

  void check_zk_connect() {
    const auto connect = repaired_.values.find(kZkConnectKey);
    if (connect == repaired_.values.end() || trim(connect->second).empty()) return;  // load_config reports it
    const auto valid = check_connect_string(trim(connect->second));
    if (!valid) problems_.push_back(problem_at(kZkConnectKey, valid.error().text()));
  }

  // Returns nullopt only if problems_ is not empty.
  std::optional<config::LoadedConfig> load_dropping_bad_keys() {
    std::vector<std::string> dropped;
    for (;;) {
      auto loaded = config::load_config(repaired_);
      if (loaded) return std::move(*loaded);
      const ConfigProblem& problem = loaded.error();
      // A conflict with the default of a dropped key is not the user's mistake.
      const bool consequence = std::ranges::find_first_of(problem.related_keys, dropped) != problem.related_keys.end();
      if (!consequence) {
        problems_.push_back(problem);
        if (problem.key.ends_with("listeners")) problems_.back().message += kListenersExample;
        if (problem.key.empty() && !repaired_.values.contains(kZkConnectKey))
          problems_.back().message += " Add a line such as zookeeper.connect=localhost:2181";
      }
      if (repaired_.values.erase(problem.key) == 0) return std::nullopt;
      dropped.push_back(problem.key);
    }
  }

  const ServerProperties& given_;
  ServerProperties repaired_;
  storage::FileSystem& fs_;
  std::vector<ConfigProblem> problems_;
  std::vector<ConfigProblem> advice_;  // warnings, which also explain the problems if there are any
  std::vector<std::string> warnings_;
};

}  // namespace

std::expected<config::LoadedConfig, std::vector<ConfigProblem>> validate_broker_config(
    const ServerProperties& properties, storage::FileSystem& fs) {
  return ConfigValidator(properties, fs).run();
}

std::string config_problems_text(const std::vector<ConfigProblem>& problems) {
  return join(problems, "\n", &ConfigProblem::to_string);
}

}  // namespace kz::server
