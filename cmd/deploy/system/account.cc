#include "cmd/deploy/system/account.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <grp.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <string_view>
#include <utility>

#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"
#include "core/text/number.h"
#include "core/text/text.h"

namespace kz::deploy {
namespace {

// Parses "uid=998(kafka) gid=998(kafka) groups=998(kafka),4(adm)". Source: POSIX, id(1).
std::optional<Account> parse_id_output(std::string_view text) {
  const auto after = [text](std::string_view key) {
    const size_t at = text.find(key);
    return at == std::string_view::npos ? text.substr(text.size()) : text.substr(at + key.size());
  };
  const std::string_view user = after("uid=");
  const auto uid = leading_integer<uid_t>(user);
  const auto gid = leading_integer<uid_t>(after(" gid="));
  if (!uid || !gid) return std::nullopt;
  Account account{.name = std::to_string(*uid), .uid = *uid, .gid = *gid};
  if (const std::string_view rest = user.substr(account.name.size()); rest.starts_with('(')) {
    account.name = rest.substr(1, rest.find(')') - 1);
  }
  for (const std::string& group : comma_list(after(" groups="))) {
    if (const auto id = leading_integer<uid_t>(group)) account.groups.push_back(*id);
  }
  return account;
}

// This happens only to a root that lacks CAP_SETUID or CAP_SETGID, as in some containers.
[[noreturn]] void exit_with_unknown_permissions(const std::string& user) {
  fmt::print(stderr, "kz: cannot switch to the user '{}': {}\n", user, std::strerror(errno));
  ::_exit(1);
}

}  // namespace

// The static build cannot load the C library's NSS modules, so getpwnam() would miss users from LDAP or SSSD.
Fallible<Account> find_account(const std::string& name) {
  Program id{.argv = {"id"}, .environment = Environment{{"LC_ALL", "C"}}};
  if (!name.empty()) id.argv.insert(id.argv.end(), {"--", name});
  KZ_TRY(const ProgramResult result, run_program(std::move(id)));
  auto account = parse_id_output(result.out);
  if (!account) return failure(fmt::format("there is no user '{}'", name));
  return std::move(*account);
}

Fallible<Account> create_account(const std::string& name) {
  // The agents of the hosts on this machine take turns, because a concurrent useradd gives the user another uid. It
  // fails if the user already exists. useradd locks this file with fcntl(), which flock() does not affect.
  const FileDescriptor turn(::open("/etc/.pwd.lock", O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
  ::flock(turn.get(), LOCK_EX);
  Fallible<std::string> created = run_checked({"groupadd", "--system", "--force", "--", name});
  if (created) {
    created = run_checked({"useradd", "--system", "--gid", name, "--no-create-home", "--home-dir", "/nonexistent",
                           "--shell", "/sbin/nologin", "--", name});
  } else {
    (void)run_checked({"addgroup", "-S", "--", name});  // BusyBox
    (void)run_checked({"adduser", "-S", "-D", "-H", "-G", name, "-s", "/sbin/nologin", "--", name});
  }
  Fallible<Account> account = find_account(name);
  if (account || created) return account;
  return failure(fmt::format("cannot create the user '{}': {}", name, created.error().what()),
                 "create the user on this host, or set `user` in cluster.toml to an existing one");
}

ActingAs::ActingAs(const Account& account) {
  if (::geteuid() != 0 || account.uid == 0) return;
  original_ = Account{.gid = ::getegid()};
  std::vector<gid_t>& groups = original_->groups;
  groups.resize(static_cast<size_t>(std::max(::getgroups(0, nullptr), 0)));
  groups.resize(static_cast<size_t>(std::max(::getgroups(static_cast<int>(groups.size()), groups.data()), 0)));
  if (::setgroups(account.groups.size(), account.groups.data()) != 0 || ::setegid(account.gid) != 0 ||
      ::seteuid(account.uid) != 0) {
    exit_with_unknown_permissions(account.name);
  }
}

ActingAs::~ActingAs() {
  if (!original_) return;
  if (::seteuid(0) != 0 || ::setegid(original_->gid) != 0 ||
      ::setgroups(original_->groups.size(), original_->groups.data()) != 0) {
    exit_with_unknown_permissions("root");
  }
}

}  // namespace kz::deploy
