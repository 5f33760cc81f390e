#include "cmd/ui/ui.h"

#include <termios.h>
#include <unistd.h>
#include <cstdio>
#include <utility>

#include "cmd/cli/command_line.h"
#include "cmd/process/container_user.h"
#include "cmd/process/daemon.h"
#include "cmd/process/logging.h"
#include "cmd/process/service_notifier.h"
#include "cmd/process/standard_streams.h"
#include "cmd/ui/console.h"
#include "cmd/ui/security/owner_access.h"
#include "cmd/ui/security/request_checks.h"

namespace kz::cmd {
namespace {

int print_ui_error(const std::string& why) {
  std::fprintf(stderr, "kz ui: %s\n", why.c_str());
  return 1;
}

// Reads a line from standard input. On a terminal, it prompts and does not echo.
std::string read_password(const char* prompt) {
  termios saved{};
  const bool terminal = ::tcgetattr(STDIN_FILENO, &saved) == 0;
  if (terminal) {
    termios quiet = saved;
    quiet.c_lflag = (quiet.c_lflag & ~tcflag_t{ECHO}) | ECHONL;
    ::tcsetattr(STDIN_FILENO, TCSANOW, &quiet);
    std::fputs(prompt, stderr);
  }
  std::string password = read_answer().value_or("");
  if (terminal) ::tcsetattr(STDIN_FILENO, TCSANOW, &saved);
  return password;
}

int hash_password(const Invocation&, const Parsed&) {
  const std::string password = read_password("Password: ");
  if (password.empty()) return print_ui_error("the password is empty; type it, or pass it on standard input");
  if (::isatty(STDIN_FILENO) == 1 && read_password("Again: ") != password)
    return print_ui_error("the passwords differ");
  std::puts(ui::PasswordHash::create(password).text().c_str());
  return 0;
}

int run_ui(const Invocation& invocation, const Parsed&) {
  if (!prepare_server_in_image({})) return 1;
  hold_stop_signals();
  start_server_logging({.reports_slow_build = false});  // scripts read the URL from the first line
  // The second parameter includes the values of one context, but the console shows all of them.
  const Parsed given = parse_command_line(kUiCommand, invocation.args).parsed;
  auto settings = ui::read_settings(given);
  if (!settings) return print_ui_error(settings.error().text());
  auto clusters = ui::read_clusters(given);
  if (!clusters) return print_ui_error(clusters.error().text());
  settings->clusters = std::move(*clusters);
  const bool unencrypted = !settings->tls && !ui::is_loopback_host(settings->host);
  auto console = ui::Console::start(std::move(*settings));
  if (!console) return print_ui_error(console.error().text());
  if (unencrypted) hint("passwords and records cross the network unencrypted; use --tls-certificate or an HTTPS proxy");
  const std::string& url = (*console)->url();
  const std::string link = (*console)->serves_only_owner() ? ui::owner_link_line(url) : "";
  std::printf("kz ui started: %s\n%sPress Ctrl-C to stop.\n", url.c_str(), link.c_str());
  std::fflush(stdout);
  ServiceNotifier().started();
  wait_for_stop_signal();
  console->reset();
  stop_logging();
  return 0;
}

constexpr Verb kUiVerbs[] = {{"hash-password", "", "Read a password and print its hash for kz.toml.", hash_password}};

}  // namespace

const Command kUiCommand{
    .name = "ui",
    .aliases = {},
    .summary = "Serve the web console",
    .synopsis = "[OPTION]... | hash-password",
    .description =
        "Serves a web console for Kafka and ZooKeeper, and its JSON API, until Ctrl-C. It shows all contexts of "
        "kz.toml, or the cluster that the options name. It logs an audit line for each change to standard output or to "
        "--audit-log.\n\n"
        "Without users, it listens on loopback and serves only its owner: the processes of the user that runs it, and "
        "browsers that have opened the link with the token that it prints. Any other address requires users, and there "
        "is no default password. A user is a table [ui.users.NAME] in kz.toml with the keys password-hash and roles. "
        "`kz ui hash-password` reads a password from standard input and prints its hash. The roles are view "
        "(metadata), read (the contents of records and znodes), produce and admin. Each includes view, and admin "
        "includes all. ROLE@CLUSTER and ROLE@CLUSTER/PREFIX limit a role to one cluster, and to the topics "
        "whose names start with the prefix. The table [ui] sets defaults for the options from --host on.\n\n"
        "As in kafka-map's container, KAFKA_MAP_USERNAME and KAFKA_MAP_PASSWORD add an administrator, and "
        "KAFKA_MAP_KAFKA_SERVERS names the cluster.",
    .options = ui::ui_options(),
    .grammar = Grammar::kPlain,
    .run = run_ui,
    .examples =
        "kz ui\n"
        "kz ui -b kafka1:9092 --read-only\n"
        "kz ui hash-password\n"
        "kz ui --host 0.0.0.0 --tls-certificate cert.pem --tls-key key.pem\n"
        "kz ui --public-url https://ops.example.com/kz/\n",
    .verbs = kUiVerbs};

}  // namespace kz::cmd
