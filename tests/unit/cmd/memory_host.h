// A container for the tests and the fuzz target of the mapping of container variables.
#pragma once
#include <algorithm>
#include <map>
#include <set>

#include "cmd/container/mapping/host.h"

namespace kz::cmd::container {

// The only command is "echo TEXT".
class MemoryHost final : public Host {
 public:
  bool exists(const std::string& path) const override { return files.contains(path) || !list(path).empty(); }
  Fallible<std::string> read(const std::string& path) const override {
    if (!files.contains(path)) return failure("not found");
    return files.at(path);
  }
  std::vector<std::string> list(const std::string& directory) const override {
    std::set<std::string> names;
    for (const auto& [path, text] : files) {
      const size_t from = directory.size() + 1;
      if (path.starts_with(directory + "/")) names.insert(path.substr(from, path.find('/', from) - from));
    }
    return {names.begin(), names.end()};
  }
  Storage storage_of(const std::string& path) const override {
    Storage innermost = Storage::kContainer;
    for (const auto& [mount, storage] : mounts) {
      if (mount == "/tmp" ? path == mount : (path + "/").starts_with(mount + "/")) innermost = storage;
    }
    return innermost;
  }
  bool is_locked(const std::string& path) const override { return read(path) == "locked"; }
  Fallible<std::string> output_of(const std::string& command) const override {
    if (!command.starts_with("echo ")) return failure("exited with status 127");
    return command.substr(command.find(' ') + 1) + "\n";
  }
  std::string hostname() const override { return "box"; }
  std::string generated_path(const std::string& name) const override { return "/etc/kafka/" + name; }

  // Reads one line of a test case: "/PATH=CONTENT" with | for a newline, "mount /PATH" or "anonymous /PATH". Returns
  // false for others.
  bool add(const std::string& line) {
    if (line.starts_with("mount ") || line.starts_with("anonymous ")) {
      mounts[line.substr(line.find(' ') + 1)] =
          line.starts_with("mount ") ? Storage::kMount : Storage::kAnonymousVolume;
      return true;
    }
    if (!line.starts_with('/')) return false;
    const size_t equals = std::min(line.find('='), line.size());
    std::string& text = files[line.substr(0, equals)] = line.substr(std::min(equals + 1, line.size()));
    std::ranges::replace(text, '|', '\n');
    return true;
  }

  std::map<std::string, std::string> files;
  std::map<std::string, Storage> mounts;
};

}  // namespace kz::cmd::container
