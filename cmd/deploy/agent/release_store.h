// ReleaseStore: the releases of one server on this host, which of them is selected, and which one is running.
//
// A change of the selection must update `current`, `previous` and the undone revision together. selection.json
// therefore records the selections before and after the change, and the `current` link decides which of them applies.
// Replacing that link commits the change or reverts it, and needs no disk space. `previous` follows it.
//
// A running process was started with `current`, unless started.json names that process and another release. The file is
// written before `current` changes under a running process. It no longer applies after any restart or reboot.
#pragma once
#include <boost/describe.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cmd/deploy/agent/service.h"

namespace kz::deploy {

// An empty id means no release.
struct ReleaseLinks {
  std::string current{};
  std::string previous{};
  int64_t undone_revision = 0;
  bool operator==(const ReleaseLinks&) const = default;
};
BOOST_DESCRIBE_STRUCT(ReleaseLinks, (), (current, previous, undone_revision))

struct Selection {
  ReleaseLinks links{};
  std::optional<ReleaseLinks> before{};  // what History::kPutBack restores
  bool operator==(const Selection&) const = default;
};
BOOST_DESCRIBE_STRUCT(Selection, (), (links, before))

struct KnownService {
  Release release{};
  std::unique_ptr<Service> service{};
};

struct RunningServer {
  Release release{};  // that it was started with
  ServiceState state{};
};

// Has no state of its own. Only the holder of the host's lock and the server's one step change the files.
class ReleaseStore {
 public:
  explicit ReleaseStore(LocalServer local) : server_(std::move(local)) {}

  // See StageRelease. Returns false if nothing changed.
  Fallible<bool> stage(const Release& release) const;
  // Returns nullopt if the release is not staged.
  std::optional<Release> load(const std::string& id) const;
  // Removes the files of a release, and its directory unless others have put files there. Returns false for a name that
  // is not a release.
  Fallible<bool> remove(const std::string& id) const;
  // Removes the releases that no selection and no process needs, except those in `keep`.
  void prune(const std::set<std::string>& keep) const;

  Selection selection() const;
  // Returns the selection that a step leads to.
  Fallible<Selection> next_selection(const BeginStep& step) const;
  // Records a change without applying it.
  Fallible<void> prepare(const Selection& from, const Selection& to) const;
  // Applies either selection of the last prepare().
  Fallible<void> commit(const Selection& selected) const;

  // Returns each service that may be running the server, the selected one first.
  std::vector<KnownService> services() const;
  // Returns nullopt if all of these services are stopped.
  Fallible<std::optional<RunningServer>> find_running(const std::vector<KnownService>& known) const;
  // Call this before commit() if the server keeps running.
  Fallible<void> record_started(const RunningServer& running) const;

  // See ServerFacts::edited. A missing file is empty.
  std::map<std::string, std::string> edited_files() const;

 private:
  std::string path_of(const std::string& name) const;
  // The ids in both selections of selection.json, and in started.json. Those most likely to be running come first.
  std::vector<std::string> referenced_ids() const;
  Fallible<bool> write_release(const Release& release) const;

  LocalServer server_;
};

// The file that an installed binary has or would have.
inline std::string binary_path(const HostSpec& host, const std::string& sha256) {
  return host.install_dir + "/bin/kz-" + sha256;
}

}  // namespace kz::deploy
