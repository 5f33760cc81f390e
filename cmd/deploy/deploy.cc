#include "cmd/deploy/deploy.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdint>
#include <cstdio>
#include <ranges>
#include <string>

#include "cmd/cli/command_line.h"
#include "cmd/deploy/agent/agent_main.h"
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

namespace kz::deploy {
namespace {

using cmd::ArgKind;

constexpr cmd::Option kDeployOptions[] = {
    {.name = "file",
     .kind = ArgKind::kString,
     .metavar = "FILE",
     .help = "The description of the cluster.",
     .default_value = "cluster.toml",
     .short_name = 'f',
     .of_sub = cmd::kEveryVerb},
    {.name = "yes",
     .help = "Do not ask for confirmation. Without a terminal, a command that would ask requires this.",
     .short_name = 'y',
     .of_sub = "apply|stop|restart|rollback|remove|replace|restore|certs renew|certs rotate-ca|destroy"},
    {.name = "output",
     .kind = ArgKind::kString,
     .metavar = "json|yaml",
     .help = "Print the result for scripts.",
     .short_name = 'o',
     .choices = "json|yaml",
     .of_sub = "check|plan|status|certs status"},
    {.name = "host",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Select only these hosts, separated by commas.",
     .repeatable = true,
     .of_sub = "start|stop|restart|certs renew|certs rotate-ca|logs|exec"},
    {.name = "except",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Leave these hosts out.",
     .repeatable = true,
     .of_sub = "start|stop|restart|certs rotate-ca|logs|exec|destroy"},
    {.name = "role",
     .kind = ArgKind::kString,
     .metavar = "broker|zookeeper",
     .help = "Select only the servers with this role.",
     .choices = "broker|zookeeper",
     .of_sub = "start|stop|restart|remove|logs|exec"},
    {.name = "accept-outage",
     .help = "Stop a server even if that interrupts ZooKeeper or a partition that has too few replicas.",
     .of_sub = "apply|stop|restart|rollback|remove|replace"},
    {.name = "accept-older-file",
     .help = "Apply a version of the file that a later one has replaced, or install a host that was removed.",
     .of_sub = "apply|replace|restore"},
    {.name = "accept-insecure",
     .help = "Allow a change that turns authentication, authorization or TLS off.",
     .of_sub = "apply|rollback|replace"},
    {.name = "new-disk",
     .kind = ArgKind::kString,
     .metavar = "HOSTS",
     .help = "Start the servers of these hosts although their data is missing.",
     .repeatable = true,
     .of_sub = "apply|restore"},
    {.name = "overwrite-edits",
     .help = "Replace or delete files that were edited by hand on a host.",
     .of_sub = "plan|apply|rollback|remove|replace|restore|destroy"},
    {.name = "kill",
     .help = "Stop servers with SIGKILL instead of a graceful shutdown.",
     .of_sub = "apply|stop|restart|rollback|remove|destroy"},
    {.name = "pause",
     .kind = ArgKind::kInt,
     .metavar = "SECONDS",
     .help = "Wait this long between two restarts.",
     .default_value = "0",
     .of_sub = "apply|restart|rollback|remove|replace",
     .unit = cmd::Unit::kSeconds},
    {.name = "timeout",
     .kind = ArgKind::kInt,
     .metavar = "SECONDS",
     .help = "Give up after a server has made no progress for this long.",
     .default_value = "300",
     .of_sub = "apply|start|stop|restart|rollback|remove|replace|backup|restore|destroy",
     .unit = cmd::Unit::kSeconds},
    {.name = "throttle",
     .kind = ArgKind::kString,
     .metavar = "RATE",
     .help =
         "Limit each broker to this many bytes per second while replicas move, such as 50MB, or none. The default is "
         "that of `kz decommission`. It is raised if producers write too fast for the moves to catch up.",
     .of_sub = "remove|replace"},
    {.name = "max-disk-usage",
     .kind = ArgKind::kInt,
     .metavar = "PERCENT",
     .help = "Move no replica to a broker whose disks would then be fuller than this.",
     .default_value = "80",
     .of_sub = "remove|replace"},
    {.name = "data", .help = "Also delete the data directories.", .of_sub = "destroy"},
    {.name = "lines",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Print the last N lines of each server.",
     .default_value = "50",
     .short_name = 'n',
     .of_sub = "logs"},
    {.name = "follow", .help = "Keep printing new lines until Ctrl-C.", .of_sub = "logs"},
    {.name = "prepare",
     .help = "Only add the new CA, so that clients can be given it before it is used.",
     .of_sub = "certs rotate-ca"},
    {.name = "user",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help = "Create this SCRAM user, without ACLs, and write its client file instead of the administrator's.",
     .of_sub = "client-config"},
    {.name = "reset-password", .help = "Give the user a new password.", .of_sub = "client-config"},
    {.name = "name",
     .kind = ArgKind::kString,
     .metavar = "NAME",
     .help = "The name of the new cluster.",
     .default_value = "kafka",
     .of_sub = "init"},
    {.name = "secure", .help = "Set secure = true: TLS, SCRAM and ACLs.", .of_sub = "init"},
    {.name = "local",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Put N hosts on this machine; they need neither ssh nor root.",
     .of_sub = "init"},
    {.name = "data-dir",
     .kind = ArgKind::kString,
     .metavar = "DIR",
     .help = "The directory for the hosts on this machine (default: NAME-cluster, next to the file).",
     .of_sub = "init"},
    {.name = "port-offset",
     .kind = ArgKind::kInt,
     .metavar = "N",
     .help = "Add N to all ports of the hosts on this machine.",
     .default_value = "0",
     .of_sub = "init"},
};

int run_verb(Fallible<int> (*run)(const VerbCall&), const cmd::Invocation& invocation, const cmd::Parsed& parsed) {
  for (const cmd::Option& option : kDeployOptions) {
    const int64_t lowest = option.spelled() == "--timeout" ? 1 : 0;
    if (option.kind != ArgKind::kInt || parsed.number(option.name) >= lowest) continue;
    return cmd::usage_and_die(invocation,
                              fmt::format("invalid value '{}' for {}", parsed.get(option.name), option.spelled()),
                              fmt::format("use a number of at least {}", lowest));
  }
  const cmd::Format format = cmd::format_of(parsed.get("output"));
  cmd::Output out;
  TerminalFrontend frontend(format == cmd::Format::kClassic ? STDOUT_FILENO : STDERR_FILENO, parsed.has("yes"));
  const Fallible<int> status =
      run({invocation.verb, parsed.words(), parsed, format, out, frontend, {connect_agent, select_binary}});
  frontend.clear_progress();
  if (status) return cmd::finish_output(out, *status);
  out.flush();
  std::fprintf(stderr, "kz deploy: %s\n", status.error().what().c_str());
  for (const auto line : std::views::split(status.error().remedy, '\n'))
    cmd::hint(std::string(line.begin(), line.end()));
  return status.error().code == Errc::kCancelled ? cmd::status_at_end(1) : 1;
}

// Adapts a function to Verb::run. Its result is the exit status; a failure is printed and exits with 1.
template <auto kRun>
int as_verb(const cmd::Invocation& invocation, const cmd::Parsed& parsed) {
  return run_verb(kRun, invocation, parsed);
}

constexpr cmd::Verb kDeployVerbs[] = {
    {"init", "[HOST...]", "Write a new cluster.toml for these hosts.", as_verb<run_init>},
    {"check", "", "Check the file, the hosts and the network between them.", as_verb<run_check>},
    {"plan", "", "Show what apply would change. Exits with 2 if there are changes.", as_verb<run_plan_verb>},
    {"apply", "", "Install, reconfigure or upgrade the servers, and add new hosts.", as_verb<run_apply>},
    {"status", "", "Show each server. Exits with 1 if one is not serving or there is another problem.",
     as_verb<run_status>},
    {"start", "", "Start the stopped servers, ZooKeeper first.", as_verb<run_start>},
    {"stop", "", "Stop the brokers, and then ZooKeeper.", as_verb<run_stop>},
    {"restart", "", "Restart the servers one at a time.", as_verb<run_restart>},
    {"rollback", "", "Undo the last change.", as_verb<run_rollback>},
    {"remove", "HOST", "Move the replicas off a host, which may be dead, and take it out of the cluster and the file.",
     as_verb<run_remove>},
    {"replace", "OLD NEW", "Add the host NEW in the place of OLD, which may be dead, and remove OLD.",
     as_verb<run_replace>},
    {"backup", "DIR",
     "Copy ZooKeeper's data, the key of the CA and the credentials to a new directory. No server stops.",
     as_verb<run_backup>},
    {"restore", "DIR", "Put a backup on a stopped cluster or on new hosts, and then apply the file.",
     as_verb<run_restore>},
    {"certs status", "", "Show the certificates of a secure cluster.", as_verb<run_certs>},
    {"certs renew", "", "Renew the certificates. No server restarts.", as_verb<run_certs>},
    {"certs rotate-ca", "", "Replace the CA. No server restarts. --host selects the host that keeps the new CA's key.",
     as_verb<run_certs>},
    {"client-config", "[FILE]", "Write a client properties file (default: client.properties; - is standard output).",
     as_verb<run_client_config>},
    {"logs", "", "Print the output of the servers.", as_verb<run_logs>},
    {"exec", "-- COMMAND...", "Run a shell command on the hosts.", as_verb<run_exec>},
    {"render", "DIR", "Write the files of all hosts to a directory, for other tools to install.", as_verb<run_render>},
    {"destroy", "", "Stop and uninstall all servers. The data and the keys stay without --data.", as_verb<run_destroy>},
    {"agent", "[ARGUMENT...]", "",
     [](const cmd::Invocation&, const cmd::Parsed& parsed) { return run_agent(parsed.words()); }},
};

}  // namespace
}  // namespace kz::deploy

namespace kz::cmd {

const Command kDeployCommand{
    .name = "deploy",
    .aliases = {},
    .summary = "Install and operate a cluster over ssh",
    .synopsis = "VERB [-f FILE] [OPTION]... [ARGUMENT]...",
    .description =
        "Installs and operates the ZooKeeper servers and brokers that cluster.toml describes. It reaches the hosts "
        "with your own ssh, and copies kz to them. Besides that file, it keeps its state on the hosts: in install-dir, "
        "the releases and a record of the cluster, and in each data directory, a file that names its owner. Running an "
        "interrupted command again finishes it.\n\n"
        "Servers are restarted one at a time, each only when the cluster can do without it. If one fails, it is put "
        "back as it was, and the others are left alone. Ctrl-C takes effect when the current server is back. To verify "
        "the brokers, apply creates and deletes the topic _kz_deploy_canary.",
    .options = deploy::kDeployOptions,
    .grammar = Grammar::kPlain,
    .run = nullptr,
    .examples =
        "kz deploy init host1 host2 host3\n"
        "kz deploy apply\n"
        "kz deploy status\n"
        "kz deploy restart --role broker\n"
        "kz deploy logs --host host2 --role broker --follow\n"
        "kz deploy init --local 3\n",
    .verbs = deploy::kDeployVerbs,
    .is_client = false};

}  // namespace kz::cmd
