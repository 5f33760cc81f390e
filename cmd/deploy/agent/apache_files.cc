#include "cmd/deploy/agent/apache_files.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <ranges>

#include "cmd/deploy/agent/apache_service.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/system/account.h"
#include "cmd/deploy/system/files.h"
#include "core/base/result.h"
#include "storage/fs.h"

namespace kz::deploy {

namespace {

bool is_in_apache_install(const ApacheInstall& install, const std::string& path) {
  const auto is_below = [](const std::string& name, const std::string& dir) {
    return !dir.empty() && dir != "/" && dir != "/opt" && dir != "/usr" && dir != "/etc" &&
           (name + "/").starts_with(dir + "/");
  };
  std::error_code ignored;
  const std::string real = std::filesystem::weakly_canonical(path, ignored);
  const std::string config_dir = storage::parent_directory(install.config);
  return std::ranges::any_of(std::array{install.home, config_dir}, [&](const std::string& dir) {
    return is_below(path, dir) || is_below(real, std::filesystem::weakly_canonical(dir, ignored));
  });
}

}  // namespace

Fallible<ApachePaths> copy_apache_files(AgentSession& session, const CopyApacheFiles& request) {
  const HostSpec& host = session.host;
  const ApacheInstall* install = host.has(request.role) ? apache_install(host, request.role) : nullptr;
  if (install == nullptr)
    return failure(std::string("the ") + role_name(request.role) + " was not adopted from Apache");
  KZ_TRY(const Account account, find_account(install->user));
  const std::string copies = apache_copies_dir(host, request.role);
  const auto write_copy = [&](const std::string& path, const std::string& content) -> Fallible<void> {
    KZ_RETURN_IF_ERROR(make_directory(storage::parent_directory(copies + path)));
    KZ_RETURN_IF_ERROR(write_text(copies + path, content, {.permissions = 0600, .owner = account.uid}));
    return {};
  };
  ApachePaths found;
  const auto is_apaches = [install](const std::string& path) { return is_in_apache_install(*install, path); };
  std::ranges::copy_if(request.fixed_paths, std::back_inserter(found.still_used), is_apaches);
  for (const std::string& path : request.paths | std::views::filter(is_apaches)) {
    const std::optional<std::string> content = [&] {
      const ActingAs reader(account);
      return read_text(path);
    }();
    if (!content || !path.starts_with('/') || path.contains("/../")) {
      found.still_used.push_back(path);
      continue;
    }
    found.copied.push_back(path);
    if (!request.dry_run) KZ_RETURN_IF_ERROR(write_copy(path, *content));
  }
  if (request.dry_run) return found;
  KZ_RETURN_IF_ERROR(write_copy(install->config, request.config));
  KZ_RETURN_IF_ERROR(save_apache_server(host, describe_apache_server(host, request.role, *install)));
  return found;
}

std::vector<std::string> copied_apache_files(const HostSpec& host, Role role) {
  const std::string copies = apache_copies_dir(host, role);
  std::vector<std::string> originals;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator entry(copies, error), end; entry != end; entry.increment(error)) {
    if (entry->is_regular_file(error)) originals.push_back(entry->path().string().substr(copies.size()));
  }
  std::ranges::sort(originals);
  return originals;
}

}  // namespace kz::deploy
