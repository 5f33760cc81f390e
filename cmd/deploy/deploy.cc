#include "cmd/deploy/deploy.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <optional>
#include <ranges>
#include <string>
#include <vector>

#include "cmd/cli/command_line.h"
#include "cmd/cli/help.h"
#include "cmd/deploy/agent/agent_main.h"
#include "cmd/deploy/apache_verbs.h"
#include "cmd/deploy/backup_verbs.h"
#include "cmd/deploy/change_verbs.h"
#include "cmd/deploy/file_verbs.h"
#include "cmd/deploy/inspect_verbs.h"
#include "cmd/deploy/replace_verb.h"
#include "cmd/deploy/secure_verbs.h"
#include "cmd/deploy/terminal_frontend.h"
#include "cmd/deploy/transport/connect.h"
#include "cmd/deploy/verb.h"
#include "cmd/process/end_signal.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

using cmd::ArgKind;

constexpr cmd::Option kDeployOptions[] = {
    {.name = "file",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "The description of the cluster.",
     .default_value = "cluster.toml",
     .short_name = 'f'},
    {.name = "yes",
     .help = "Do not ask for confirmation. Without a terminal, a command that would ask requires this.",
     .short_name = 'y'},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = "json|yaml",
     .help = "Print the result for scripts.",
     .short_name = 'o',
     .choices = "json|yaml"},
    {.name = "host",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Select only these hosts, separated by commas.",
     .repeatable = true},
    {.name = "except",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Leave these hosts out.",
     .repeatable = true},
    {.name = "role",
     .kind = ArgKind::kString,
     .metavar = "broker|zookeeper",
     .help = "Select only the servers with this role.",
     .choices = "broker|zookeeper"},
    {.name = "accept-outage",
     .help = "Stop a server even if that interrupts ZooKeeper, a partition that has too few replicas, or consumers "
             "that Apache's brokers cannot serve."},
    {.name = "accept-older-file",
     .help = "Apply a version of the file that a later one has replaced, or install a host that was removed."},
    {.name = "accept-insecure", .help = "Allow a change that turns authentication, authorization or TLS off."},
    {.name = "new-disk",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Start the servers of these hosts although their data is missing.",
     .repeatable = true},
    {.name = "overwrite-edits", .help = "Replace files that were edited by hand on a host."},
    {.name = "kill", .help = "Stop servers with SIGKILL instead of a graceful shutdown."},
    {.name = "pause",
     .kind = ArgKind::kInt,
     .metavar = "SECONDS",
     .help = "Wait this long between two restarts.",
     .default_value = "0",
     .unit = cmd::Unit::kSeconds},
    {.name = "timeout",
     .kind = ArgKind::kInt,
     .metavar = "SECONDS",
     .help = "Give up after a server has made no progress for this long.",
     .default_value = "300",
     .unit = cmd::Unit::kSeconds},
    {.name = "throttle",
     .kind = ArgKind::kString,
     .metavar = "RATE",
     .help =
         "Limit each broker to this many bytes per second while replicas move, such as 50MB, or none. The default is "
         "that of `kz decommission`. It is raised if producers write too fast for the moves to catch up."},
    {.name = "max-disk-usage",
     .kind = ArgKind::kInt,
     .metavar = "PERCENT",
     .help = "Move no replica to a broker whose disks would then be fuller than this.",
     .default_value = "80"},
    {.name = "data", .help = "Also delete the data directories."},
    {.name = "lines",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Print the last N lines of each server.",
     .default_value = "50",
     .short_name = 'n'},
    {.name = "follow", .help = "Keep printing new lines until Ctrl-C."},
    {.name = "prepare", .help = "Only add the new CA, so that clients can be given it before it is used."},
    {.name = "user",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help = "Create this SCRAM user, without ACLs, and write its client file instead of the administrator's."},
    {.name = "reset-password", .help = "Give the user a new password."},
    {.name = "bootstrap-server",
     .kind = ArgKind::kString,
     .metavar = "[USER@]HOST[:PORT]",
     .help = "Log in on this broker's host, and discover the other hosts from there.",
     .short_name = 'b'},
    {.name = "check", .help = "Only report what kz cannot honor and what is lost. Exits with 1 if there is a problem."},
    {.name = "finish", .help = "Raise inter.broker.protocol.version. Apache's brokers cannot come back afterwards."},
    {.name = "apache", .help = "Bring Apache's servers back, even if there were changes after the migration."},
    {.name = "name",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help = "The name of the new cluster.",
     .default_value = "kafka"},
    {.name = "secure", .help = "Set secure = true: TLS, SCRAM and ACLs."},
    {.name = "local",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Put N hosts on this machine; they need neither ssh nor root."},
    {.name = "data-dir",
     .kind = ArgKind::kString,
     .metavar = "DIR",
     .help = "The directory for the hosts on this machine (default: NAME-cluster, next to the file)."},
    {.name = "port-offset",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Add N to all ports of the hosts on this machine.",
     .default_value = "0"},
};

constexpr size_t kAnyNumber = SIZE_MAX;

constexpr Verb kDeployVerbs[] = {
    {"init", "[HOST...]", "Write a new cluster.toml for these hosts.", "name|secure|local|data-dir|port-offset", 0,
     kAnyNumber, run_init},
    {"check", "", "Check the file, the hosts and the network between them.", "output", 0, 0, run_check},
    {"plan", "", "Show what apply would change. Exits with 2 if there are changes.", "output|overwrite-edits", 0, 0,
     run_plan_verb},
    {"apply", "", "Install, reconfigure or upgrade the servers, and add new hosts.",
     "yes|accept-outage|accept-older-file|accept-insecure|new-disk|overwrite-edits|pause|timeout|kill", 0, 0,
     run_apply},
    {"status", "", "Show each server. Exits with 1 if one is not serving or there is another problem.", "output", 0, 0,
     run_status},
    {"start", "", "Start the stopped servers, ZooKeeper first.", "host|except|role|timeout", 0, 0, run_start},
    {"stop", "", "Stop the brokers, and then ZooKeeper.", "host|except|role|yes|accept-outage|timeout|kill", 0, 0,
     run_stop},
    {"restart", "", "Restart the servers one at a time.", "host|except|role|yes|accept-outage|pause|timeout|kill", 0, 0,
     run_restart},
    {"rollback", "", "Undo the last change, which may be a migration.",
     "apache|yes|accept-outage|accept-insecure|overwrite-edits|pause|timeout|kill", 0, 0, run_rollback},
    {"remove", "HOST", "Move the replicas off a host, which may be dead, and take it out of the cluster and the file.",
     "role|yes|accept-outage|accept-older-file|accept-insecure|throttle|max-disk-usage|pause|timeout|kill", 1, 1,
     run_remove},
    {"replace", "OLD NEW", "Add the host NEW in the place of OLD, which may be dead, and remove OLD.",
     "yes|accept-outage|accept-older-file|accept-insecure|throttle|max-disk-usage|pause|timeout", 2, 2, run_replace},
    {"backup", "DIR",
     "Copy ZooKeeper's data, the key of the CA and the credentials to a new directory. No server stops.", "timeout", 1,
     1, run_backup},
    {"restore", "DIR", "Put a backup on a stopped cluster or on new hosts, and then apply the file.",
     "yes|accept-older-file|new-disk|timeout", 1, 1, run_restore},
    {"certs", "status|renew|rotate-ca",
     "Show or renew the certificates of a secure cluster, or replace its CA. No server restarts. For rotate-ca, --host "
     "selects the host that keeps the new CA's key.",
     "output|host|except|prepare|yes", 1, 1, run_certs},
    {"client-config", "[FILE]", "Write a client properties file (default: client.properties; - is standard output).",
     "user|reset-password", 0, 1, run_client_config},
    {"logs", "", "Print the output of the servers.", "host|except|role|lines|follow", 0, 0, run_logs},
    {"exec", "-- COMMAND...", "Run a shell command on the hosts.", "host|except|role", 1, kAnyNumber, run_exec},
    {"render", "DIR", "Write the files of all hosts to a directory, for other tools to install.", "", 1, 1, run_render},
    {"destroy", "", "Stop and uninstall all servers. The data and the keys stay without --data.",
     "yes|data|except|timeout|kill", 0, 0, run_destroy},
    {"adopt", "[HOST...]", "Write cluster.toml for a running Apache cluster, without changing it.",
     "bootstrap-server|name", 0, kAnyNumber, run_adopt},
    {"migrate", "", "Replace the servers of an adopted cluster with kz, one at a time and on the same data.",
     "check|finish|output|host|except|role|yes|accept-outage|pause|timeout", 0, 0, run_migrate},
};

// Returns the verb's options with their dashes.
std::vector<std::string> verb_options(const Verb& verb) {
  std::vector<std::string> names;
  for (const auto name : std::views::split(std::string_view(verb.options), '|')) {
    names.push_back("--" + std::string(name.begin(), name.end()));
  }
  return names;
}

std::vector<std::string> verb_names() {
  std::vector<std::string> names;
  for (const Verb& verb : kDeployVerbs) names.emplace_back(verb.name);
  return names;
}

std::string verb_usage(const Verb& verb) {
  return verb.arguments[0] == '\0' ? verb.name : fmt::format("{} {}", verb.name, verb.arguments);
}

// Returns a sentence with a leading space, or "".
std::string verb_options_text(const Verb& verb) {
  return verb.options[0] == '\0' ? "" : fmt::format(" Options: {}.", fmt::join(verb_options(verb), ", "));
}

std::string deploy_description() {
  std::string text =
      "Installs and operates the ZooKeeper servers and brokers that cluster.toml describes. It reaches the hosts with "
      "your own ssh, and copies kz to them. It keeps no state besides that file, so running an interrupted command "
      "again "
      "finishes it.\n\n"
      "Servers are restarted one at a time, each only when the cluster can do without it. If one fails, it is put back "
      "as it was, and the others are left alone. Ctrl-C takes effect when the current server is back. To verify the "
      "brokers, apply creates and deletes the topic _kz_deploy_canary.";
  for (const Verb& verb : kDeployVerbs) {
    text += fmt::format("\n\n{}: {}{}", verb_usage(verb), verb.summary, verb_options_text(verb));
  }
  return text;
}

std::optional<cmd::UsageError> verb_usage_error(const Verb& verb, const cmd::Parsed& parsed) {
  const std::string usage = fmt::format("use `kz deploy {}`.{}", verb_usage(verb), verb_options_text(verb));
  const std::vector<std::string> allowed = verb_options(verb);
  for (const cmd::Option& option : kDeployOptions) {
    if (!parsed.has(option.name) || option.spelled() == "--file") continue;
    if (std::ranges::count(allowed, option.spelled()) == 0) {
      return cmd::UsageError{fmt::format("{} does not apply to {}", option.spelled(), verb.name), "", usage};
    }
    const bool numeric = option.kind == ArgKind::kInt || option.kind == ArgKind::kLong;
    const int64_t lowest = option.spelled() == "--timeout" ? 1 : 0;
    if (numeric && parsed.number(option.name) < lowest) {
      return cmd::UsageError{fmt::format("invalid value '{}' for {}", parsed.get(option.name), option.spelled()), "",
                             fmt::format("use a number of at least {}", lowest)};
    }
  }
  const size_t count = parsed.words().size() - 1;
  if (count < verb.arguments_min)
    return cmd::UsageError{fmt::format("{} requires {}", verb.name, verb.arguments), "", usage};
  if (count <= verb.arguments_max) return std::nullopt;
  return cmd::UsageError{fmt::format("unexpected argument '{}'", parsed.words()[verb.arguments_max + 1]), "", usage};
}

std::string verb_help(const std::vector<std::string>& words) {
  for (const std::string& word : words) {
    const Verb* verb = std::ranges::find(kDeployVerbs, word, &Verb::name);
    if (verb == std::end(kDeployVerbs)) continue;
    const std::vector<std::string> allowed = verb_options(*verb);
    std::vector<cmd::Option> options;
    std::ranges::copy_if(kDeployOptions, std::back_inserter(options), [&](const cmd::Option& option) {
      return option.spelled() == "--file" || std::ranges::count(allowed, option.spelled()) > 0;
    });
    const std::string name = "deploy " + word, synopsis = fmt::format("[OPTION]... {}", verb->arguments);
    return cmd::command_help({.name = name.c_str(),
                              .aliases = {},
                              .summary = verb->summary,
                              .synopsis = synopsis.c_str(),
                              .description = "",
                              .options = options,
                              .run = nullptr,
                              .is_client = false});
  }
  return {};
}

int report_missing_verb(const cmd::Invocation& invocation, const std::vector<std::string>& words) {
  const std::string choices = fmt::format("use one of {}", fmt::join(verb_names(), ", "));
  if (words.empty()) return cmd::report_usage_error(invocation, {"a verb is required", "", choices});
  const std::string near = cmd::nearest(words.front(), verb_names());
  return cmd::report_usage_error(invocation, {fmt::format("unknown verb '{}'", words.front()), "",
                                              near.empty() ? choices : fmt::format("did you mean {}?", near)});
}

int run_deploy(const cmd::Invocation& invocation, const cmd::Parsed& parsed) {
  const std::vector<std::string>& words = parsed.words();
  if (words.empty()) return report_missing_verb(invocation, words);
  const std::vector<std::string> arguments(words.begin() + 1, words.end());
  if (words.front() == "agent") return run_agent(arguments);
  const Verb* verb =
      std::ranges::find_if(kDeployVerbs, [&words](const Verb& each) { return words.front() == each.name; });
  if (verb == std::end(kDeployVerbs)) return report_missing_verb(invocation, words);
  if (const auto error = verb_usage_error(*verb, parsed)) return cmd::report_usage_error(invocation, *error);

  const cmd::Format format = cmd::format_of(parsed.get("output"));
  cmd::Output out;
  TerminalFrontend frontend(format == cmd::Format::kClassic ? STDOUT_FILENO : STDERR_FILENO, parsed.has("yes"));
  const DeployResult<int> status =
      verb->run({verb->name, arguments, parsed, format, out, frontend, {connect_agent, select_binary}});
  frontend.clear_progress();
  if (status) return cmd::finish_output(out, *status);
  out.flush();
  std::fprintf(stderr, "kz deploy: %s\n", status.error().message.c_str());
  for (const auto line : std::views::split(status.error().remedy, '\n'))
    cmd::hint(std::string(line.begin(), line.end()));
  return status.error().kind == FailureKind::kInterrupted ? cmd::status_at_end(1) : 1;
}

const std::string kDeployDescription = deploy_description();
const std::string kDeployVerbList = join(verb_names(), "|");

}  // namespace
}  // namespace kz::deploy

namespace kz::cmd {

const Command kDeployCommand{.name = "deploy",
                             .aliases = {},
                             .summary = "Install and operate a cluster over ssh",
                             .synopsis = "VERB [-f FILE] [OPTION]... [ARGUMENT]...",
                             .description = deploy::kDeployDescription.c_str(),
                             .options = deploy::kDeployOptions,
                             .grammar = Grammar::kPlain,
                             .run = deploy::run_deploy,
                             .sub_commands = deploy::kDeployVerbList.c_str(),
                             .examples =
                                 "kz deploy init host1 host2 host3\n"
                                 "kz deploy apply\n"
                                 "kz deploy status\n"
                                 "kz deploy restart --role broker\n"
                                 "kz deploy logs --host host2 --role broker --follow\n"
                                 "kz deploy init --local 3\n"
                                 "kz deploy adopt --bootstrap-server kafka1:9092\n"
                                 "kz deploy migrate --check\n",
                             .is_client = false,
                             .sub_command_help = deploy::verb_help};

}  // namespace kz::cmd
