#include "cmd/deploy/planning/apache_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <sstream>
#include <utility>

#include "core/config/config_table.h"
#include "core/jmx/agent_option.h"
#include "core/text/join.h"
#include "core/text/number.h"
#include "core/text/text.h"
#include "core/zk/config/jvm_flags.h"
#include "core/zk/config/secrets.h"

namespace kz::deploy {
namespace {

constexpr std::pair<std::string_view, Role> kApacheMainClasses[] = {
    {"kafka.Kafka", Role::kBroker},
    {"io.confluent.support.metrics.SupportedKafka", Role::kBroker},
    {"org.apache.zookeeper.server.quorum.QuorumPeerMain", Role::kZooKeeper},
    {"org.apache.zookeeper.server.ZooKeeperServerMain", Role::kZooKeeper},
};
// The JVM itself reads these.
constexpr std::string_view kJavaOptionVariables[] = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"};
// The Kerberos library reads these.
constexpr std::string_view kKerberosVariables[] = {"KRB5_CONFIG", "KRB5CCNAME"};
// These system properties configure the JVM or log4j, and mean nothing to kz.
constexpr std::string_view kJvmOnlyProperties[] = {
    "-Dcom.sun.management.", "-Djava.awt.",      "-Djava.rmi.",
    "-Dkafka.logs.dir=",     "-Dlog4j",          "-Dlogback.",
    "-Dzookeeper.jmx.",      "-Dzookeeper.log.", "-Dzookeeper.root.logger="};

std::string_view last_component(std::string_view path) { return path.substr(path.rfind('/') + 1); }

bool is_script_input(std::string_view name) {
  constexpr std::string_view kNames[] = {"CLASSPATH",     "EXTRA_ARGS", "JAVA_HOME", "JVMFLAGS",        "LANG",
                                         "LC_ALL",        "LOG_DIR",    "PATH",      "SERVER_JVMFLAGS", "TZ",
                                         "ZK_SERVER_HEAP"};
  return std::ranges::count(kNames, name) > 0 || std::ranges::count(kJavaOptionVariables, name) > 0 ||
         std::ranges::count(kKerberosVariables, name) > 0 || (name.starts_with("KAFKA_") && name.ends_with("_OPTS")) ||
         name.starts_with("JMX") || name.starts_with("ZOO_") || name == "ZOOCFGDIR" || name == "ZOOPIDFILE";
}

// Whether the script adds this option to the variable at each start. An agent that is loaded twice fails to bind its
// port, and any other repeated option is harmless.
bool is_added_by_script(std::string_view option, std::string_view scripts) {
  if (option.starts_with(jmx::kJavaAgent)) {
    option.remove_prefix(jmx::kJavaAgent.size());
    return scripts.contains(last_component(option.substr(0, option.find('='))));
  }
  return option.starts_with("-Dkafka.logs.dir=") ||
         (option.starts_with("-Dlog4j.configuration=") && option.ends_with("/../config/log4j.properties"));
}

bool sets_property_for_kz(std::string_view text) {
  for (size_t at = 0; (at = text.find("-D", at)) != std::string_view::npos; ++at) {
    // zkServer.sh sets this one only if a variable asks for it.
    const bool conditional = text.substr(at).starts_with("-Dzookeeper.datadir.autocreate=");
    if (!conditional && !is_jvm_only_option(text.substr(at))) return true;
  }
  return false;
}

// Whether a line of a script may take options from a file that Apache's scripts do not read, or from a program.
bool reads_other_input(const std::string& line) {
  const bool runs_program = line.contains("$(") || line.contains('`');
  if (runs_program && (line.contains("JVMFLAGS=") || line.contains("_OPTS=") || line.contains("EXTRA_ARGS=")))
    return true;
  std::istringstream words(line);
  bool is_command = true;
  for (std::string word; words >> word;) {
    if (std::string file; is_command && (word == "." || word == "source") && words >> file &&
                          !file.contains("/zkEnv.sh") && !file.contains("/zookeeper-env.sh") &&
                          !file.contains("/java.env")) {
      return true;
    }
    is_command = word.find_last_of(";&|{(") == word.size() - 1 || word == "then" || word == "else" || word == "do";
  }
  return false;
}

void read_override(std::string_view assignment, Settings& overrides) {
  const size_t equals = std::min(assignment.find('='), assignment.size());
  overrides[std::string(assignment.substr(0, equals))] = assignment.substr(std::min(equals + 1, assignment.size()));
}

}  // namespace

std::vector<std::string> split_class_path(std::string_view text) {
  std::vector<std::string> entries;
  while (!text.empty()) {
    const size_t colon = std::min(text.find(':'), text.size());
    if (colon > 0) entries.emplace_back(text.substr(0, colon));
    text.remove_prefix(std::min(colon + 1, text.size()));
  }
  return entries;
}

std::optional<ApacheCommand> parse_apache_command(const std::vector<std::string>& argv) {
  if (argv.empty() || last_component(argv[0]) != "java") return std::nullopt;
  ApacheCommand command;
  size_t i = 1;
  for (; i < argv.size() && (argv[i].starts_with('-') || argv[i].starts_with('@')); ++i) {
    const std::string& option = argv[i];
    const bool has_value = i + 1 < argv.size();
    if (has_value && (option == "-cp" || option == "-classpath" || option == "--class-path")) {
      command.class_path = split_class_path(argv[++i]);
    } else if (has_value && option.starts_with("--add-") && !option.contains('=')) {
      command.jvm_options.push_back(option + "=" + argv[++i]);
    } else {
      command.jvm_options.push_back(option);
    }
  }
  if (i == argv.size()) return std::nullopt;
  const auto* main_class = std::ranges::find_if(kApacheMainClasses, [&](const auto& c) { return c.first == argv[i]; });
  if (main_class == std::end(kApacheMainClasses)) return std::nullopt;
  command.role = main_class->second;
  if (++i < argv.size()) command.config = argv[i];
  constexpr std::string_view kOverride = "--override=";
  while (++i < argv.size()) {
    if (argv[i] == "--override" && i + 1 < argv.size()) {
      read_override(argv[++i], command.overrides);
    } else if (argv[i].starts_with(kOverride)) {
      read_override(std::string_view(argv[i]).substr(kOverride.size()), command.overrides);
    }
  }
  return command;
}

std::string release_of_jar(Role role, std::string_view name) {
  if (!name.starts_with(role == Role::kBroker ? "kafka_" : "zookeeper-") || !name.ends_with(".jar")) return {};
  // The part before the dash is the name and, for Kafka, the Scala version.
  std::string_view rest = name.substr(name.find('-') + 1);
  const auto take_part = [&rest] {
    const auto part = take_integer<uint8_t>(rest);
    if (part && rest.starts_with('.')) rest.remove_prefix(1);
    return part ? int{*part} : -1;
  };
  const int first = take_part(), second = take_part(), third = take_part();
  if (third < 0) return {};
  if (!name.contains("-ccs") && !name.contains("-ce")) return fmt::format("{}.{}.{}", first, second, third);
  // Confluent Platform 5.0 is Kafka 2.0, 6.0 is 2.6, and 7.0 is 3.0.
  if (first >= 7) return fmt::format("{}.{}", first - 4, second);
  return fmt::format("2.{}", first == 6 ? second + 6 : second);
}

Variables script_variables(const Variables& process, std::string_view scripts) {
  Variables out;
  for (const auto& [name, value] : process) {
    if (!is_script_input(name)) continue;
    std::string original = value;
    if (name == "CLASSPATH") {
      // The scripts add their entries relative to their own directory.
      std::vector<std::string> entries = split_class_path(value);
      std::erase_if(entries, [](const std::string& entry) { return entry.contains("/../"); });
      original = join(entries, ":");
    } else if (name.starts_with("KAFKA_") || name.ends_with("JVMFLAGS")) {
      std::vector<std::string> options = zk::split_jvm_options(value, zk::OptionSyntax::kShellWords);
      std::erase_if(options, [&](const std::string& option) { return is_added_by_script(option, scripts); });
      original = join(options, " ");
    }
    // An empty EXTRA_ARGS differs from a missing one.
    if (!original.empty() || name == "EXTRA_ARGS") out.emplace(name, std::move(original));
  }
  return out;
}

bool is_jvm_only_option(std::string_view option) {
  if (jmx::parse_agent_option(option)) return option.contains(' ');  // KAFKA_OPTS has no quoting
  if (!option.starts_with("-D")) return !option.starts_with('@') && !option.starts_with("-XX:VMOptionsFile=");
  return std::ranges::any_of(kJvmOnlyProperties,
                             [option](std::string_view prefix) { return option.starts_with(prefix); });
}

std::optional<std::vector<std::string>> options_of_scripts(const Variables& variables, std::string_view scripts) {
  std::istringstream lines{std::string(scripts)};
  for (std::string line; std::getline(lines, line);) {
    if (trim(line).starts_with("echo ") && line.find_first_of(">;&|") == std::string::npos) continue;  // help text
    const bool adds_exporter = line.contains(jmx::kJavaAgent) && jmx::names_exporter(line);
    if (adds_exporter || sets_property_for_kz(line) || reads_other_input(line)) return std::nullopt;
  }
  std::vector<std::string> options;
  for (const auto& [name, value] : variables) {
    if ((name.starts_with("KAFKA_") && name.ends_with("_OPTS")) || name.ends_with("JVMFLAGS")) {
      std::ranges::move(zk::split_jvm_options(value, zk::OptionSyntax::kShellWords), std::back_inserter(options));
    } else if (std::ranges::count(kJavaOptionVariables, name) == 0 &&
               (sets_property_for_kz(value) || value.contains(jmx::kJavaAgent))) {
      return std::nullopt;
    }
  }
  return options;
}

Variables replacement_variables(const ApacheLaunch& launch) {
  Variables out;
  for (const auto& [name, value] : launch.environment) {
    if (name == "TZ" || std::ranges::count(kJavaOptionVariables, name) > 0 ||
        std::ranges::count(kKerberosVariables, name) > 0)
      out.emplace(name, value);
  }
  std::vector<std::string> words;
  std::vector<std::string> with_spaces;
  for (const std::string& option : launch.jvm_options) {
    if (is_jvm_only_option(option)) continue;
    // Repetitions come and go with restarts through the scripts, and must not change the release.
    std::erase(words, option);
    (option.find_first_of(" \t\n") == std::string::npos ? words : with_spaces).push_back(option);
  }
  if (!words.empty()) out["KAFKA_OPTS"] = join(words, " ");
  // KAFKA_OPTS has no quoting.
  if (!with_spaces.empty()) out["JDK_JAVA_OPTIONS"] += zk::to_jvm_flags(zk::jvm_properties(with_spaces));
  return out;
}

Settings without_secrets(Settings values) {
  for (auto& [name, value] : values) {
    // A variable holds options such as -Djavax.net.ssl.keyStorePassword=VALUE, so its value is searched too.
    if (config::password_key(name) || is_secret_key(name) || is_secret_key(value) || lower(value).contains("token") ||
        lower(value).contains("key=")) {
      value = kSecretOnHost;
    }
  }
  return values;
}

std::optional<Settings> with_secrets(Settings values, const Settings& saved) {
  for (auto& [name, value] : values) {
    if (value != kSecretOnHost) continue;
    const auto secret = saved.find(name);
    if (secret == saved.end()) return std::nullopt;
    value = secret->second;
  }
  return values;
}

}  // namespace kz::deploy
