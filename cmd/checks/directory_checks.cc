// Derives findings from DirectoryFacts, without I/O. See machine.h.
#include "cmd/checks/machine.h"
#include "core/admin/diagnosis.h"

namespace kz::cmd {

void check_directory(const DirectoryFacts& directory, const std::string& file, const char* key, Findings& out) {
  const auto add = [&](bool is_problem, const char* code, boost::json::object arguments) {
    arguments.insert({{"key", key}, {"path", directory.path}});
    out.push_back(Finding::of(is_problem ? Level::kProblem : Level::kWarning, code, file, std::move(arguments)));
  };
  if (directory.unwritable > 0) {
    add(directory.user_known, "directory_unwritable",
        {{"user", directory.user},
         {"first", directory.first_unwritable},
         {"owner", directory.first_unwritable_owner},
         {"more", directory.unwritable - 1}});
  }
  if (const int used = directory.used_percent.value_or(0); used >= admin::kDiskNearlyFullPercent)
    add(used >= admin::kDiskFullPercent, "directory_disk_full", {{"percent", used}, {"file", file}});
  if (directory.path.starts_with("/tmp/")) add(false, "directory_in_tmp", {});
}

}  // namespace kz::cmd
