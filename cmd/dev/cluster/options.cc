#include "cmd/dev/cluster/options.h"

#include <algorithm>

#include "core/text/escape.h"
#include "core/text/host_port.h"
#include "core/text/number.h"

namespace kz::dev {
namespace {

constexpr const char* kMarker = ".kz-dev";
constexpr const char* kMarkerText = "This directory was created by `kz dev`; `kz dev --fresh` empties it.\n";

// Returns the number of servers that have the folder FOLDER or FOLDER-ID, judging by the highest id.
int servers_of(const std::vector<std::string>& names, const std::string& folder, int first_id) {
  int found = 0;
  for (const std::string& name : names) {
    if (name == folder) found = std::max(found, 1);
    if (!name.starts_with(folder + "-")) continue;
    if (const auto id = parse_integer_in<int>(name.substr(folder.size() + 1), 0, INT32_MAX - 1))
      found = std::max(found, *id + 1 - first_id);
  }
  return found;
}

Fallible<void> check_count(const std::string& directory, int found, int wanted, const std::string& noun,
                           const char* option) {
  if (found == 0 || found == wanted) return {};
  return failure(fmt::format("{} holds the data of {}, not of {}: {} {} opens it, --fresh empties it", directory,
                             found == 1 ? "one " + noun : fmt::format("{} {}s", found, noun), wanted, option, found));
}

}  // namespace

std::string DevOptions::client_host() const {
  const std::string name = advertised_host.empty() ? local_host() : advertised_host;
  return name.starts_with('[') ? std::string(split_host_port(name).host) : name;
}

std::string DevOptions::broker_directory(int id) const {
  return data_dir + (brokers == 1 ? "/kafka" : fmt::format("/kafka-{}", id));
}

std::string DevOptions::zookeeper_directory(int id) const {
  return data_dir + (zookeepers == 1 ? "/zookeeper" : fmt::format("/zookeeper-{}", id));
}

Fallible<std::unique_ptr<storage::FileLock>> prepare_directory(const DevOptions& options) {
  storage::FileSystem& fs = storage::posix_fs();
  const std::string& directory = options.data_dir;
  if (auto created = fs.create_directories_durably(directory); !created) return failure(directory, created.error());
  const auto names = fs.list(directory);
  if (!names) return failure(directory, names.error());
  const std::string marker = directory + "/" + kMarker;
  const bool marked = fs.exists(marker);
  if (!marked) {
    // --fresh empties a marked directory, so one that has anything else in it must never get the marker.
    if (!names->empty()) {
      return failure(fmt::format("{} was not created by kz dev and is not empty: nothing in it was changed", directory),
                     "give --data-dir a new or empty directory");
    }
    if (auto wrote = fs.write_atomically(marker, kMarkerText, false); !wrote) {
      return failure(marker, wrote.error());
    }
  }
  auto lock = fs.lock(marker);
  if (!lock) {
    if (lock.error().code == Errc::kLocked) {
      return failure(
          fmt::format("{} is in use by another kz dev; end that one with `kz dev stop --data-dir {}`, or give this one "
                      "its own --data-dir",
                      directory, shell_quote_for_display(directory)));
    }
    return failure(marker, lock.error());
  }
  if (options.fresh) {
    for (const std::string& name : *names) {
      if (name == kMarker) continue;
      const std::string path = directory + "/" + name;
      if (auto removed = fs.remove_tree(path); !removed) return failure(path, removed.error());
    }
  } else {
    KZ_RETURN_IF_ERROR(check_count(directory, servers_of(*names, "kafka", 0), options.brokers, "broker", "--brokers"));
    KZ_RETURN_IF_ERROR(check_count(directory, servers_of(*names, "zookeeper", 1), options.zookeepers,
                                   "ZooKeeper server", "--zookeepers"));
  }
  // The last directory of each kind records the number of servers, even if the start is interrupted.
  const auto create = [&](const std::string& path) { return with_context(fs.create_directories_durably(path), path); };
  if (options.brokers > 1) KZ_RETURN_IF_ERROR(create(options.broker_directory(options.brokers - 1)));
  if (options.zookeepers > 1) KZ_RETURN_IF_ERROR(create(options.zookeeper_directory(options.zookeepers)));
  return std::move(*lock);
}

}  // namespace kz::dev
