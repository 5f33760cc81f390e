#include "cmd/deploy/agent/release_store.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <filesystem>
#include <ranges>

#include "cmd/deploy/agent/dispatch.h"
#include "cmd/deploy/agent/systemd.h"
#include "cmd/deploy/model/layout.h"
#include "cmd/deploy/system/channel.h"
#include "cmd/deploy/system/files.h"
#include "cmd/deploy/system/subprocess.h"
#include "core/base/result.h"

namespace kz::deploy {
namespace {

constexpr const char* kSelectionFile = "selection.json";
constexpr const char* kStartedFile = "started.json";
constexpr const char* kReleaseFile = "release.json";

// The content of release.json. The files of 0.5.0 have its two unused members, and 0.5.0 requires them after a
// rollback.
struct StoredRelease : Release {
  std::nullptr_t apache{};
  Settings environment{};
};
BOOST_DESCRIBE_STRUCT(StoredRelease, (),
                      (id, role, revision, targets_id, apache, binary_sha256, version, files, environment, user,
                       directory, unit))

struct SelectionChange {
  Selection from{};
  Selection to{};
};
BOOST_DESCRIBE_STRUCT(SelectionChange, (), (from, to))

struct StartedRelease {
  ProcessIdentity process{};
  std::string id{};
};
BOOST_DESCRIBE_STRUCT(StartedRelease, (), (process, id))

template <class T>
std::optional<T> read_described(const std::string& path) {
  const std::optional<boost::json::value> json = parse_message(read_text(path).value_or(""));
  if (!json) return std::nullopt;
  Fallible<T> decoded = decode_message<T>(*json);
  return decoded ? std::optional<T>(std::move(*decoded)) : std::nullopt;
}

template <class T>
Fallible<bool> write_described(const std::string& path, const T& value) {
  return write_text(path, boost::json::serialize(boost::json::value_from(value)) + "\n", {.permissions = 0600});
}

std::string release_link(const std::string& id) { return id.empty() ? "" : "releases/" + id; }

std::string linked_release(const std::string& link) {
  return std::filesystem::path(read_link(link)).filename().string();
}

Fallible<void> check_release_names(const Release& release) {
  if (!is_plain_name(release.id)) return failure(fmt::format("invalid release id '{}'", release.id));
  if (!is_plain_name(release.binary_sha256)) {
    return failure(fmt::format("invalid checksum '{}'", release.binary_sha256));
  }
  for (const auto& [name, contents] : release.files) {
    if (!is_plain_name(name) || name == "kz" || name == kReleaseFile) {
      return failure(fmt::format("a release cannot have a file named '{}'", name));
    }
  }
  return {};
}

}  // namespace

std::string ReleaseStore::path_of(const std::string& name) const {
  return role_dir(server_.host, server_.role) + "/" + name;
}

// The server's user can read the files through its group, but cannot change them.
Fallible<bool> ReleaseStore::write_release(const Release& release) const {
  const std::string directory = path_of(release_link(release.id));
  FileMode directory_mode{.permissions = 0700};
  FileMode file_mode{.permissions = 0600};
  if (::geteuid() == 0) {
    KZ_TRY(const Account account, find_account(release.user));
    directory_mode = {.permissions = 0750, .group = account.gid};
    file_mode = {.permissions = 0640, .group = account.gid};
  }
  KZ_TRY(bool changed, make_directory(directory, directory_mode));
  for (const auto& [name, contents] : release.files) {
    KZ_TRY(const bool written, write_text(fmt::format("{}/{}", directory, name), contents, file_mode));
    changed |= written;
  }
  KZ_TRY(const bool linked, replace_link(directory + "/kz", "../../../bin/kz-" + release.binary_sha256));
  // This comes last, because it marks the release as complete.
  KZ_TRY(const bool described, write_described(directory + "/" + kReleaseFile, StoredRelease{release}));
  return changed || linked || described;
}

Fallible<bool> ReleaseStore::stage(const Release& release) const {
  KZ_RETURN_IF_ERROR(check_release_names(release));
  if (!path_exists(binary_path(server_.host, release.binary_sha256))) {
    return failure(fmt::format("the binary {} is not installed", binary_path(server_.host, release.binary_sha256)));
  }
  const std::string directory = path_of(release_link(release.id));
  const bool is_new = !load(release.id) && selection().links.current != release.id;
  if (is_new) KZ_RETURN_IF_ERROR(remove_path(directory));
  Fallible<bool> changed = write_release(release);
  if (!changed && is_new) (void)remove_path(directory);
  return changed;
}

std::optional<Release> ReleaseStore::load(const std::string& id) const {
  if (!is_plain_name(id)) return std::nullopt;
  return read_described<StoredRelease>(path_of(release_link(id) + "/" + kReleaseFile));
}

std::vector<std::string> ReleaseStore::referenced_ids() const {
  const Selection selected = selection();
  const auto change = read_described<SelectionChange>(path_of(kSelectionFile)).value_or(SelectionChange());
  const auto started = read_described<StartedRelease>(path_of(kStartedFile));
  const ReleaseLinks before = selected.before.value_or(ReleaseLinks());
  return {selected.links.current,  started && is_alive(started->process) ? started->id : "",
          change.to.links.current, change.from.links.current,
          selected.links.previous, before.current,
          before.previous};
}

Fallible<bool> ReleaseStore::remove(const std::string& id) const {
  const std::string directory = path_of(release_link(id));
  const std::optional<Release> release = load(id);
  // A release that is only partly written or removed has no description, but the name that content_id() gave it.
  const bool is_hash = id.size() == 16 && id.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!release && !is_hash) return false;
  std::vector<std::string> names{kReleaseFile, "kz", config_file_name(server_.role)};
  if (release) std::ranges::copy(std::views::keys(release->files), std::back_inserter(names));
  for (const std::string& name : names) {
    if (!is_plain_name(name)) continue;
    KZ_RETURN_IF_ERROR(remove_path(fmt::format("{}/{}", directory, name)));
    KZ_RETURN_IF_ERROR(remove_path(fmt::format("{}/{}.tmp", directory, name)));
  }
  return ::rmdir(directory.c_str()) == 0 || release.has_value();
}

void ReleaseStore::prune(const std::set<std::string>& keep) const {
  const std::vector<std::string> referenced = referenced_ids();
  for (const std::string& id : list_directory(path_of("releases"))) {
    if (keep.contains(id) || std::ranges::find(referenced, id) != referenced.end()) continue;
    (void)remove(id);
  }
}

Selection ReleaseStore::selection() const {
  const std::string current = linked_release(path_of("current"));
  if (const auto change = read_described<SelectionChange>(path_of(kSelectionFile))) {
    if (change->to.links.current == current) return change->to;
    if (change->from.links.current == current) return change->from;
  }
  return {.links = {.current = current, .previous = linked_release(path_of("previous"))}};  // changed by hand
}

Fallible<Selection> ReleaseStore::next_selection(const BeginStep& step) const {
  const Selection now = selection();
  const std::string& id = step.release_id;
  if (!id.empty() && !load(id)) return failure(fmt::format("the release '{}' is not staged", id));
  if (step.history == History::kPutBack && now.before && (id.empty() || id == now.before->current)) {
    return Selection{.links = *now.before};
  }
  if (id.empty() || id == now.links.current) return now;

  Selection next{.links = now.links, .before = now.links};
  next.links.current = id;
  const std::optional<Release> old = load(now.links.current);
  if (step.history == History::kUndo) {
    next.links.previous.clear();
    if (old) next.links.undone_revision = old->revision;
  } else if (step.history == History::kAdvance) {
    next.links.previous = old ? old->id : "";
  } else {
    next.before.reset();
  }
  if (next.links.previous == id) next.links.previous.clear();
  return next;
}

Fallible<void> ReleaseStore::prepare(const Selection& from, const Selection& to) const {
  KZ_RETURN_IF_ERROR(write_described(path_of(kSelectionFile), SelectionChange{.from = from, .to = to}));
  return {};
}

Fallible<void> ReleaseStore::commit(const Selection& selected) const {
  KZ_RETURN_IF_ERROR(replace_link(path_of("current"), release_link(selected.links.current)));
  KZ_RETURN_IF_ERROR(replace_link(path_of("previous"), release_link(selected.links.previous)));
  return {};
}

std::vector<KnownService> ReleaseStore::services() const {
  std::vector<KnownService> known;
  std::set<std::string> names;
  for (const std::string& id : referenced_ids()) {
    std::optional<Release> release = load(id);
    if (!release) continue;
    std::unique_ptr<Service> service = make_service(server_, *release);
    if (names.insert(service->name()).second) {
      known.push_back(KnownService{.release = std::move(*release), .service = std::move(service)});
    }
  }
  return known;
}

Fallible<std::optional<RunningServer>> ReleaseStore::find_running(const std::vector<KnownService>& known) const {
  for (const KnownService& candidate : known) {
    KZ_TRY(ServiceState state, candidate.service->state());
    if (state.phase == ServicePhase::kStopped) continue;
    RunningServer running{.release = candidate.release, .state = std::move(state)};
    const auto started = read_described<StartedRelease>(path_of(kStartedFile));
    if (started && started->process.pid == running.state.pid && is_alive(started->process)) {
      running.release = load(started->id).value_or(candidate.release);
    }
    return running;
  }
  return std::nullopt;
}

Fallible<void> ReleaseStore::record_started(const RunningServer& running) const {
  if (const std::optional<ProcessIdentity> process = identify_process(running.state.pid)) {
    KZ_RETURN_IF_ERROR(
        write_described(path_of(kStartedFile), StartedRelease{.process = *process, .id = running.release.id}));
  }
  return {};
}

std::map<std::string, std::string> ReleaseStore::edited_files() const {
  std::map<std::string, std::string> edited;
  const std::optional<Release> current = load(selection().links.current);
  if (!current) return edited;
  for (const auto& [name, contents] : current->files) {
    const std::string path = path_of("current/" + name);
    if (std::string actual = read_text(path).value_or(""); actual != contents) edited[path] = std::move(actual);
  }
  if (current->unit.empty()) return edited;
  // A step installs the unit just before it commits, so an interrupted one may have left that of another release.
  std::string unit = read_text(unit_path(server_)).value_or("");
  const auto has_this_unit = [&](const std::string& id) { return load(id).value_or(Release()).unit == unit; };
  if (unit.empty() || std::ranges::none_of(referenced_ids(), has_this_unit))
    edited[unit_path(server_)] = std::move(unit);
  return edited;
}

}  // namespace kz::deploy
