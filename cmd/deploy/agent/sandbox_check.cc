#include "cmd/deploy/agent/sandbox_check.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <ranges>
#include <sstream>
#include <string>
#include <vector>

#include "cmd/deploy/agent/data_directory.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/planning/identity.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "core/text/escape.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// Returns the [Service] directives that shape the environment of a process, without those that start or end one.
std::string sandbox_directives(const std::string& unit_text) {
  constexpr std::string_view kOthers[] = {
      "Environment", "Exec", "RemainAfterExit", "Restart",         "RuntimeDirectory", "Standard", "Timeout",
      "Type",        "User", "Watchdog",        "WorkingDirectory"};
  std::istringstream lines(unit_text);
  std::string directives;
  bool in_service = false;
  for (std::string line; std::getline(lines, line);) {
    for (std::string next; line.ends_with('\\') && std::getline(lines, next);) line += "\n" + next;
    const std::string_view text = trim(line);
    if (text.starts_with('[')) {
      in_service = text == "[Service]";
    } else if (in_service && std::ranges::none_of(kOthers, [text](auto prefix) { return text.starts_with(prefix); })) {
      directives += line + "\n";
    }
  }
  return directives;
}

constexpr std::string_view kEndMark("e\0", 2);

// The script prints each path that it cannot use, after "r" if it needs to be read and after "w" if it needs to be
// written. It prints kEndMark last, with the same programs and options, which proves that they work.
std::string probe_script(const Release& release) {
  std::string script;
  const auto reads = [&script](const std::string& path) {
    script += fmt::format("test -r {0} || printf 'r%s\\0' {0}\n", shell_quote(path));
  };
  for (const std::string& path : mentioned_paths(release)) {
    if (path_exists(path)) reads(path);
  }
  for (const std::string& dir : release_data_dirs(release)) {
    reads(nearest_existing_path(dir));
    script += fmt::format("find -L {} -maxdepth 2 ! -writable -printf 'w%p\\0' | head -zn 100\n", shell_quote(dir));
  }
  return script + "find -L / -maxdepth 0 \\( -writable -o -true \\) -printf 'e\\0' | head -zn 1\nexit 0\n";
}

// Runs the script in a unit of its own, which is removed afterwards. Returns its output. Fails unless that ends with
// kEndMark.
Fallible<std::string> run_in_unit(const std::string& directives, const std::string& script) {
  const std::string name = fmt::format("kz-check-{}.service", ::getpid());
  const std::string unit = "/run/systemd/system/" + name, directory = "/run/" + name;
  const auto run = [&]() -> Fallible<std::string> {
    KZ_RETURN_IF_ERROR(make_directory(directory, {.permissions = 0700}));
    KZ_RETURN_IF_ERROR(write_text(directory + "/in", script));
    KZ_RETURN_IF_ERROR(
        write_text(unit, fmt::format("[Unit]\nCollectMode=inactive-or-failed\n[Service]\n{0}Type=oneshot\n"
                                     "TimeoutStartSec=60\nExecStart=/bin/sh\nStandardInput=file:{1}/in\n"
                                     "StandardOutput=file:{1}/out\nStandardError=null\n",
                                     directives, directory)));
    if (!systemctl({"start", name})) {
      return failure(fmt::format("the test unit {} failed", name),
                     fmt::format("on the host, `journalctl -u {}` shows why; correct the drop-in files of the "
                                 "server's unit, or set service = \"none\"",
                                 name));
    }
    std::string output = read_text(directory + "/out").value_or("");
    if (output.ends_with(kEndMark)) return output;
    return failure("the test did not run to its end",
                   "the host needs systemd 237 or later, and GNU find and head; or set service = \"none\"");
  };
  Fallible<std::string> output = run();
  (void)remove_path(unit);
  (void)remove_path(directory);
  return output;
}

Finding blocked_path_finding(const LocalServer& server, const Account& account, const std::string& path, bool write) {
  std::error_code ignored;
  const std::string real = std::filesystem::weakly_canonical(path, ignored);
  // The server's user chooses the names, and the remedy runs as root and ends up in a unit file.
  const auto is_plain = [](const std::string& name) {
    return escape_controls(name) == name && name.find_first_of("\n\t\"'\\%`") == std::string::npos;
  };
  const auto shown = [&](const std::string& name) { return is_plain(name) ? name : fmt::format("{:?}", name); };
  Finding finding =
      Finding::problem("sandbox_blocks_path", "",
                       {{"write", write}, {"path", shown(path)}, {"real_path", real == path ? "" : shown(real)}});
  if (!is_plain(real)) return finding;
  // Without capabilities, root has only the permissions of the file's mode.
  for (std::filesystem::path part = real; account.uid == 0 && part.has_relative_path(); part = part.parent_path()) {
    struct stat info{};
    const mode_t needed = part != real ? S_IXOTH : write ? S_IWOTH : S_IROTH;
    if (::stat(part.c_str(), &info) != 0 || info.st_uid == 0 || (info.st_mode & needed) != 0) continue;
    finding.arguments.insert({{"inaccessible", part.string()}, {"is_parent", part != real}});
    return finding;
  }
  std::string directives;
  if (real.starts_with("/tmp/") || real.starts_with("/var/tmp/")) {
    directives = " PrivateTmp=no";
  } else if (!write || real.starts_with("/home/") || real.starts_with("/root/")) {
    directives = " ProtectHome=read-only";
  }
  if (write) directives += " " + shell_quote_for_display("ReadWritePaths=\"-" + real + "\"");
  finding.arguments.insert({{"drop_in", unit_path(server) + ".d"}, {"directives", directives}});
  return finding;
}

}  // namespace

Fallible<Findings> check_sandbox(const LocalServer& server, const Release& release) {
  constexpr size_t kFindingsMax = 5;
  Findings findings;
  if (release.unit.empty() || ::geteuid() != 0 || !systemd_is_running()) return findings;
  if (const Fallible<void> own = check_unit_is_own(server); !own)
    return Findings{error_finding(Level::kProblem, "unit_of_other_cluster", "", own.error())};

  // A user who has yet to be created will have the permissions of `nobody`.
  Fallible<Account> account = find_account(release.user);
  if (!account) account = find_account("nobody");
  const auto unchecked = [](const Failure& cause) {
    return Findings{error_finding(Level::kProblem, "sandbox_unchecked", "", cause)};
  };
  if (!account) return unchecked({.message = account.error().what(), .remedy = "create the user " + release.user});
  std::string directives = sandbox_directives(release.unit);
  const std::string unit = std::filesystem::path(unit_path(server)).filename();
  for (const std::string& drop_ins : {unit_path(server) + ".d/", "/run/systemd/system/" + unit + ".d/"}) {
    for (const std::string& name : list_directory(drop_ins)) {
      if (name.ends_with(".conf")) directives += sandbox_directives(read_text(drop_ins + name).value_or(""));
    }
  }
  // RemoveIPC= in a drop-in would act on the user's other processes when this unit ends.
  const auto output = run_in_unit(directives + "RemoveIPC=no\nUser=" + account->name + "\n", probe_script(release));
  if (!output) return unchecked(output.error());
  std::vector<std::string> reported;
  for (const auto entry : std::views::split(*output, '\0')) {
    if (entry.size() < 2 || findings.size() == kFindingsMax) continue;
    const bool write = entry.front() == 'w';
    const std::string path(entry.begin() + 1, entry.end());
    const auto covers = [&path](const std::string& other) { return path == other || path.starts_with(other + "/"); };
    // What fails outside the sandbox too is left to the other checks, or has been deleted in the meantime.
    if (std::ranges::any_of(reported, covers) || !account_can_access(*account, path, write ? W_OK : R_OK)) continue;
    reported.push_back(path);
    findings.push_back(blocked_path_finding(server, *account, path, write));
  }
  return findings;
}

}  // namespace kz::deploy
