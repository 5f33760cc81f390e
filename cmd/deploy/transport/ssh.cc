// The remote command is `exec sh`, which every login shell understands, and the script arrives on its standard input.
// The script then reports its state in lines that start with "kz-bootstrap". All other output is ignored.
//
//   host  > host SYSTEM PROCESSOR UID
//   tool  > SHA256 SIZE [sudo -n]
//   host  > send                        unless that agent is cached; the tool then sends SIZE bytes
//   host  > ready                       the agent now owns both streams
//         | cannot-run                  the tool may offer another agent
//         | cannot-write DIRECTORY
//
// The tool sends nothing before it is prompted, so it does not matter how far sh or head read ahead.
#include "cmd/deploy/transport/ssh.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <chrono>
#include <condition_variable>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <mutex>
#include <ranges>
#include <sstream>
#include <utility>
#include <vector>

#include "cmd/deploy/model/binary_requests.h"
#include "cmd/deploy/transport/binaries.h"
#include "cmd/process/end_signal.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

constexpr std::string_view kBootstrapMarker = "kz-bootstrap ";
constexpr std::chrono::seconds kBootstrapTimeout{60};

// The braces make sh read the whole script first. It always ends with exec or exit, so sh never interprets later input.
constexpr std::string_view kBootstrapScript = R"sh({
say() { printf '\nkz-bootstrap %s\n' "$*"; }
is_whole() { [ -f "$1" ] && [ $(wc -c <"$1") -eq "$size" ]; }
runs() { "$agent" deploy agent check </dev/null >/dev/null; }
is_cached() { is_whole "$agent" && { runs || [ "$(sha256sum <"$agent")" = "$sum  -" ]; } 2>/dev/null; }
receive() {
  if [ "$(echo ab | head -c 1 2>/dev/null)" = a ]; then head -c "$size"; else dd ibs=1 obs=65536 count="$size"; fi
}
say >&2
say host "$(uname -s)" "$(uname -m)" "$(id -u)"
dir=${XDG_CACHE_HOME:-$HOME/.cache}/kz
while read -r sum size sudo; do
  agent=$dir/agent-$sum
  if ! is_cached; then
    part=$dir/.part-$(uname -n)-$$
    trap 'rm -f "$part"' EXIT
    trap 'exit 1' HUP PIPE TERM
    (umask 077 && mkdir -p "$dir" && : >"$part") || { say cannot-write "$dir"; exit 1; }
    ls -t "$dir" | { read -r kept; read -r kept; while read -r old; do
      case $old in agent-*) rm -f "$dir/$old" ;; esac
    done; }
    find "$dir" -name '.part-*' -mtime +0 -exec rm -f {} \; 2>/dev/null
    say send
    receive >"$part" && is_whole "$part" && chmod 700 "$part" && mv -f "$part" "$agent" ||
      { say cannot-write "$dir"; exit 1; }
  fi
  say >&2
  if runs; then
    say ready
    exec $sudo "$agent" deploy agent
  fi
  say cannot-run
done
exit 1
}
)sh";

enum class Prompts : uint8_t { kForbidden, kAllowed };

Program ssh_program(const SshSpec& ssh, Prompts prompts) {
  Program program{.argv = {"ssh"}};
  // ssh uses the first value of each option, so the spec's options override ours.
  program.argv.insert(program.argv.end(), ssh.options.begin(), ssh.options.end());
  const auto add_option = [&program](const char* option) { program.argv.insert(program.argv.end(), {"-o", option}); };
  add_option("ServerAliveInterval=10");
  add_option("ServerAliveCountMax=3");
  add_option("ClearAllForwardings=yes");
  // ssh_config may set up an interactive login or a tunnel. OpenSSH before 8.7 does not know all of these options. The
  // pattern replaces that of ssh_config, so it must match whatever that one does.
  for (const char* option : {"IgnoreUnknown=*", "RemoteCommand=none", "PermitLocalCommand=no", "SessionType=default",
                             "StdinNull=no", "ForkAfterAuthentication=no"}) {
    add_option(option);
  }
  if (prompts == Prompts::kForbidden) {
    add_option("BatchMode=yes");
    add_option("ConnectTimeout=15");
    program.attachment = Attachment::kOwnSession;
  } else {
    add_option("ConnectTimeout=120");  // includes the prompts of a jump host
    // Prompts need the terminal's foreground process group, which receives Ctrl-C.
    program.ignores_interrupt = true;
  }
  program.argv.insert(program.argv.end(), {"-T", "--", ssh.destination, "exec sh"});
  return program;
}

// Returns the rest of the next line that starts with the marker. With prompts, the operator may take any time, and sees
// what ssh prints.
Fallible<std::string> next_report(PeerProcess& ssh, Prompts prompts = Prompts::kForbidden) {
  const auto deadline = std::chrono::steady_clock::now() + kBootstrapTimeout;
  size_t shown_bytes = 0;
  while (true) {
    const auto line = ssh.channel().read_line(std::chrono::milliseconds(100));
    if (line && line->starts_with(kBootstrapMarker)) return line->substr(kBootstrapMarker.size());
    if (cmd::end_signal() != 0) {
      ssh.terminate();
      return failure("interrupted", "", Errc::kCancelled);
    }
    if (!line && line.error() != ChannelError::kTimeout) {
      ssh.await_exit();
      const std::string reason = last_error_lines(ssh.error_output());
      return failure("ssh failed: " + (reason.empty() ? "the connection closed before `sh` started" : reason), "",
                     Errc::kUnreachable);
    }
    if (prompts == Prompts::kAllowed) {
      const std::string output = ssh.error_output();
      if (shown_bytes >= output.size() || output.contains(kBootstrapMarker)) continue;
      std::fputs(output.c_str() + std::exchange(shown_bytes, output.size()), stderr);
    } else if (std::chrono::steady_clock::now() > deadline) {
      ssh.terminate();
      return failure(fmt::format("the login shell did not respond within {} seconds", kBootstrapTimeout.count()),
                     "a login with ssh must reach the shell without asking for input", Errc::kUnreachable);
    }
  }
}

struct SshLogin {
  std::unique_ptr<PeerProcess> ssh{};
  Fallible<std::string> report{};  // the script's first one
};

Fallible<SshLogin> try_login(const SshSpec& spec, Prompts prompts) {
  auto ssh = PeerProcess::start(ssh_program(spec, prompts));
  if (!ssh) return failure(ssh.error().what(), "install the OpenSSH client", Errc::kUnreachable);
  (void)(*ssh)->channel().write(kBootstrapScript, "", kBootstrapTimeout);  // next_report() explains a failure
  Fallible<std::string> report = next_report(**ssh, prompts);
  return SshLogin{.ssh = std::move(*ssh), .report = std::move(report)};
}

enum class LoginProblem : uint8_t { kOther, kChangedHostKey, kUnknownHostKey, kRejected };

LoginProblem login_problem(const std::string& output) {
  if (output.contains("REMOTE HOST IDENTIFICATION HAS CHANGED")) return LoginProblem::kChangedHostKey;
  if (output.contains("Host key verification failed")) return LoginProblem::kUnknownHostKey;
  if (output.contains("Permission denied (") || output.contains("Too many authentication failures")) {
    return LoginProblem::kRejected;
  }
  return LoginProblem::kOther;
}

std::string login_remedy(const SshSpec& spec, LoginProblem problem) {
  std::string command = "ssh ";
  for (const std::string& option : spec.options) command += shell_quote_for_display(option) + " ";
  command += shell_quote_for_display(spec.destination);
  switch (problem) {
    case LoginProblem::kChangedHostKey:
      return fmt::format("the host key has changed. Find out why; `{}` shows how to replace the known key", command);
    case LoginProblem::kUnknownHostKey:
      return fmt::format("run `{}` once, and accept the host key if its fingerprint is correct", command);
    case LoginProblem::kRejected:
      return fmt::format(
          "make `{}` work without a password (see ssh-copy-id and ssh-add), or set `user` in [ssh]. On a terminal, "
          "ssh can ask for a password",
          command);
    case LoginProblem::kOther:
      break;
  }
  return fmt::format("check that `{}` logs in", command);
}

bool can_prompt() {
  return FileDescriptor(::open("/dev/tty", O_RDWR | O_CLOEXEC)) || std::getenv("SSH_ASKPASS_REQUIRE") != nullptr;
}

// By default, sshd drops connections beyond 10 unauthenticated ones, and a jump host receives those of all hosts.
// std::counting_semaphore is avoided because it can lose a wake-up (GCC bug 104928).
Fallible<SshLogin> try_login_without_prompts(const SshSpec& spec) {
  static std::mutex mutex;
  static std::condition_variable finished;
  static int free_slots = 8;
  std::unique_lock lock(mutex);
  finished.wait(lock, [] { return free_slots > 0; });
  --free_slots;
  lock.unlock();
  Fallible<SshLogin> login = try_login(spec, Prompts::kForbidden);
  lock.lock();
  ++free_slots;
  finished.notify_one();
  return login;
}

// ssh ignores Ctrl-C, so kz has to end it. If kz does not handle the signal yet, it does so during the login, and then
// lets the signal take its default effect.
Fallible<SshLogin> try_login_with_prompts(const SshSpec& spec) {
  static std::mutex terminal;
  const std::lock_guard lock(terminal);
  if (cmd::end_signal() != 0) return failure("interrupted", "", Errc::kCancelled);
  std::map<int, struct sigaction> original;
  for (const int number : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(number, nullptr, &original[number]);
  if (original[SIGINT].sa_handler != SIG_DFL) return try_login(spec, Prompts::kAllowed);
  cmd::catch_end_signals();
  Fallible<SshLogin> login = try_login(spec, Prompts::kAllowed);
  for (const auto& [number, action] : original) ::sigaction(number, &action, nullptr);
  if (cmd::end_signal() != 0) ::raise(cmd::end_signal());
  return login;
}

// All hosts first try in parallel without prompts, so that only those that need the operator wait for each other.
Fallible<SshLogin> log_in(const SshSpec& spec) {
  Fallible<SshLogin> login = try_login_without_prompts(spec);
  if (!login || login->report) return login;

  const LoginProblem problem = login_problem(login->ssh->error_output());
  if ((problem == LoginProblem::kUnknownHostKey || problem == LoginProblem::kRejected) && can_prompt()) {
    login = try_login_with_prompts(spec);
    if (!login || login->report) return login;
  }
  Failure error = login->report.error();
  if (error.code == Errc::kUnreachable && error.remedy.empty()) {
    error.remedy = login_remedy(spec, login_problem(login->ssh->error_output()));
  }
  return std::unexpected(std::move(error));
}

// Returns false if the host cannot execute the binary.
Fallible<bool> offer_agent(PeerProcess& ssh, const LoadedBinary& agent, bool sudo) {
  const std::string offer = fmt::format("{} {} {}\n", agent.binary.sha256, agent.content.size(), sudo ? "sudo -n" : "");
  // If a write fails, the next report or the error output tells why.
  (void)ssh.channel().write(offer, "", kBootstrapTimeout);
  KZ_TRY(std::string report, next_report(ssh));
  if (report == "send") {
    constexpr size_t kChunkBytes = size_t{1} << 20;
    for (size_t position = 0; position < agent.content.size() && cmd::end_signal() == 0; position += kChunkBytes) {
      if (!ssh.channel().write(std::string_view(agent.content).substr(position, kChunkBytes), "", kBootstrapTimeout)) {
        break;
      }
    }
    KZ_TRY(report, next_report(ssh));
  }
  if (report == "ready" || report == "cannot-run") return report == "ready";
  ssh.await_exit();
  return failure(fmt::format("cannot copy kz to {}: {}", report.substr(report.find(' ') + 1),
                             last_error_lines(ssh.error_output())),
                 fmt::format("the login needs {} MB of free disk space there; XDG_CACHE_HOME selects another directory",
                             (agent.content.size() >> 20) + 1));
}

}  // namespace

Fallible<std::unique_ptr<PeerProcess>> start_remote_agent(const ClusterSpec& cluster, const HostSpec& host) {
  KZ_TRY(SshLogin login, log_in(host.ssh));
  std::string word, system_name, processor, uid;
  std::istringstream(*login.report) >> word >> system_name >> processor >> uid;
  if (system_name != "Linux") return failure(fmt::format("the host runs '{}', but kz needs Linux", system_name));
  const bool sudo = uid != "0" && host.ssh.sudo.value_or(true);

  // The running binary is preferred, because its protocol is certain to match.
  KZ_TRY(const LoadedBinary* own, load_own_binary(processor));
  bool ready = false;
  if (own != nullptr) {
    KZ_TRY(ready, offer_agent(*login.ssh, *own, sudo));
  }
  if (ready) return std::move(login.ssh);
  KZ_TRY(const LoadedBinary* named, load_spec_binary(cluster, processor));
  if (named != own) {
    KZ_TRY(ready, offer_agent(*login.ssh, *named, sudo));
  }
  if (ready) return std::move(login.ssh);
  login.ssh->channel().shut_down_output();
  login.ssh->await_exit();
  return failure(
      fmt::format("{} does not run on this host: {}", named->binary.path, last_error_lines(login.ssh->error_output())),
      kStaticReleaseRemedy);
}

std::string last_error_lines(std::string_view error_output) {
  constexpr size_t kLinesMax = 3;
  if (const size_t marker = error_output.rfind(kBootstrapMarker); marker != std::string_view::npos) {
    error_output.remove_prefix(marker + kBootstrapMarker.size());
  }
  std::vector<std::string_view> lines;
  for (const auto part : std::views::split(error_output, '\n')) {
    const std::string_view line = trim(std::string_view(part.begin(), part.end()));
    if (!line.empty()) lines.push_back(line);
  }
  return join(lines | std::views::drop(lines.size() - std::min(lines.size(), kLinesMax)), " ");
}

}  // namespace kz::deploy
