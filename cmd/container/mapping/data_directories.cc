#include "cmd/container/mapping/data_directories.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "core/text/properties.h"

namespace kz::cmd::container {
namespace {

constexpr const char* kHasData = "the directory has data";
constexpr const char* kIsMounted = "the directory is mounted";

bool has_broker_data(const Host& host, const std::string& directory) {
  return host.exists(directory + "/meta.properties");
}

// Returns whether the user's mount overrides the data in `directory`, and warns if it does.
bool yields_to_mount(Mapper& mapper, const std::string& directory, Storage storage, const std::string& mounted) {
  if (storage != Storage::kAnonymousVolume) return false;
  mapper.warn(
      "Ignoring the data in the anonymous volume at {0}, because {1} is mounted. To keep that data, stop the container "
      "and copy it to {1}, or remove the mount",
      directory, mounted);
  return true;
}

// wurstmeister's and Debezium's images use one subdirectory per host name or broker id, so several brokers can share a
// volume. The host name changes when a container is recreated. Returns the subdirectories that may be this broker's.
std::vector<std::string> own_subdirectories(const Host& host, const std::string& parent, const std::string& prefix,
                                            const std::string& own_name, const std::string& id) {
  if (has_broker_data(host, parent + "/" + own_name)) return {parent + "/" + own_name};
  std::vector<std::string> out;
  for (const std::string& name : host.list(parent)) {
    const std::string directory = parent + "/" + name;
    if (!name.starts_with(prefix) || !has_broker_data(host, directory) || host.is_locked(directory + "/.lock"))
      continue;
    // An unreadable file may be this broker's. The start then reports the permissions.
    const auto text = host.read(directory + "/meta.properties");
    auto meta = to_map(parse_properties(text.value_or("")).value_or(std::vector<Property>()));
    if (id.empty() || !text || meta["broker.id"] == id || meta["node.id"] == id) out.push_back(directory);
  }
  return out;
}

struct ZooKeeperLayout {
  std::string data, log;
};

bool has_zookeeper_file(const Host& host, const std::string& directory, std::string_view prefix) {
  return std::ranges::any_of(host.list(directory + "/version-2"),
                             [&](const std::string& name) { return name.starts_with(prefix); });
}

bool has_zookeeper_data(const Host& host, const std::string& directory) {
  return has_zookeeper_file(host, directory, "log.") || has_zookeeper_file(host, directory, "snapshot.");
}

// If the user mounts only one directory, it must hold both the snapshots and the transaction log. Otherwise removing
// the container would lose half of the data.
ZooKeeperLayout keep_together(const Host& host, const ZooKeeperLayout& layout) {
  const auto in_use = [&](const std::string& directory) {
    return has_zookeeper_data(host, directory) || host.is_mounted(directory);
  };
  const bool data_has_log = has_zookeeper_file(host, layout.data, "log.");
  const bool log_has_snapshot = has_zookeeper_file(host, layout.log, "snapshot.");
  if (!in_use(layout.log) || (data_has_log && !has_zookeeper_data(host, layout.log))) return {layout.data, layout.data};
  if (!in_use(layout.data) || (log_has_snapshot && !has_zookeeper_data(host, layout.data))) {
    return {layout.log, layout.log};
  }
  return layout;
}

bool lacks_transaction_log(const Host& host, const std::string& directory) {
  return has_zookeeper_file(host, directory, "snapshot.") && !has_zookeeper_file(host, directory, "log.") &&
         !host.exists(directory + "/" + kSingleDirectoryMark);
}

// Snapshots alone would silently return the server to an earlier state.
void check_transaction_log_is_present(Mapper& mapper, const ZooKeeperLayout& layout) {
  const Host& host = mapper.host;
  if (layout.data == layout.log || !lacks_transaction_log(host, layout.data) || has_zookeeper_data(host, layout.log) ||
      host.is_mounted(layout.log)) {
    return;
  }
  mapper.reject(
      "{0} has snapshots, but no transaction log. The previous image kept the log in an anonymous volume at {1}. Mount "
      "that volume there. To start without the changes after the last snapshot, set ZOO_DATA_LOG_DIR={0}",
      layout.data, layout.log);
}

}  // namespace

void choose_broker_directory(Mapper& mapper, Settings& config) {
  // Most images set log.dirs, which overrides log.dir, so the data may be elsewhere.
  const std::string single = value_of(config, "log.dir");
  if (config.contains("log.dirs") || single.contains(',')) return;
  const Host& host = mapper.host;
  std::string id = value_of(config, config.contains("broker.id") ? "broker.id" : "node.id");
  if (id == "-1") id.clear();
  const std::string by_host = "kafka-logs-" + host.hostname(), by_id = id.empty() ? "1" : id;
  std::vector<std::string> candidates(std::begin(kBrokerDirectories), std::end(kBrokerDirectories));

  if (!single.empty() && std::ranges::count(candidates, single) == 0) candidates.push_back(single);
  // Apache's image takes this variable for log.dir. For the others, it is the directory of the server's log.
  const std::string ambiguous = mapper.peek("KAFKA_LOG_DIR");
  if (!ambiguous.empty() && has_broker_data(host, ambiguous) && std::ranges::count(candidates, ambiguous) == 0) {
    candidates.push_back(mapper.take({"KAFKA_LOG_DIR"}).value_or(Setting{}).value);
  }
  const auto choose = [&](const std::string& directory, const char* reason) {
    if (directory == single) return;
    if (!single.empty()) mapper.warn("Ignoring {} and using {}: {}", config.at("log.dir").source, directory, reason);
    config.erase("log.dir");
    set_default(config, "log.dirs", directory, reason);
  };

  std::vector<std::string> with_data = own_subdirectories(host, "/kafka", "kafka-logs-", by_host, id);
  std::ranges::move(own_subdirectories(host, "/kafka/data", "", by_id, id), std::back_inserter(with_data));
  std::ranges::copy_if(candidates, std::back_inserter(with_data),
                       [&](const std::string& directory) { return has_broker_data(host, directory); });

  candidates.insert(candidates.begin() + 2, {"/kafka/" + by_host, "/kafka/data/" + by_id});
  if (!single.empty()) candidates.insert(candidates.begin(), single);
  const std::string best =
      *std::ranges::max_element(candidates, {}, [&](const std::string& path) { return host.storage_of(path); });
  const bool is_mounted = host.is_mounted(best);
  std::erase_if(with_data, [&](const std::string& directory) {
    return is_mounted && yields_to_mount(mapper, directory, host.storage_of(directory), best);
  });
  if (with_data.size() > 1) {
    mapper.reject("Several directories have a broker's data: {}. Choose one with KAFKA_LOG_DIRS",
                  fmt::join(with_data, ", "));
  }
  if (!with_data.empty()) return choose(with_data[0], kHasData);
  choose(best, is_mounted ? kIsMounted : single.empty() ? kDefaultSource : "the directory is on a volume");
}

void choose_zookeeper_directories(Mapper& mapper, Settings& config, bool binding) {
  const Host& host = mapper.host;
  std::vector<ZooKeeperLayout> layouts;
  for (const auto& [data, log] : kZooKeeperDirectories) layouts.push_back({data, log});
  ZooKeeperLayout chosen = layouts[0];
  // Confluent's image ignores ZOOKEEPER_DATA_DIR and ZOOKEEPER_DATA_LOG_DIR, so they may name any path.
  const auto given = [&](const char* key) -> std::string {
    const std::string directory = value_of(config, key);
    if (directory.empty() || config.at(key).source.starts_with("ZOO_")) return directory;
    const bool is_mounted = host.is_mounted(directory) || (directory.starts_with("/tmp/") && host.is_mounted("/tmp"));
    return is_mounted || has_zookeeper_data(host, directory) ? directory : "";
  };
  const std::string given_log = given("dataLogDir");
  const std::string given_data = given("dataDir").empty() && config.contains("dataDir") ? given_log : given("dataDir");
  if (!given_data.empty()) {
    chosen = {given_data, given_log.empty() ? given_data : given_log};
    const auto same = std::ranges::find(layouts, given_data, &ZooKeeperLayout::data);
    if (same != layouts.end() && given_log.empty()) chosen.log = same->log;
    // The official image keeps the log in /datalog whatever ZOO_DATA_DIR is. The data is from that image if the only
    // log is there, or if a directory has snapshots alone although no other image keeps its log elsewhere.
    const auto has_log = [&](const std::string& directory) { return has_zookeeper_file(host, directory, "log."); };
    const bool from_official_image = (has_log("/datalog") && !has_log(chosen.data) && !has_log(chosen.log)) ||
                                     (chosen.log == chosen.data && lacks_transaction_log(host, given_data));
    if (binding && given_log.empty() && from_official_image) chosen.log = "/datalog";
    std::erase_if(layouts, [&](const ZooKeeperLayout& layout) { return binding || layout.data == given_data; });
    layouts.insert(layouts.begin(), chosen);
  }

  for (ZooKeeperLayout& layout : layouts) {
    // dataDir has all data if nothing was mounted at the earlier starts.
    if (!binding && host.is_mounted(layout.log) && host.exists(layout.data + "/" + kSingleDirectoryMark) &&
        yields_to_mount(mapper, layout.data, host.storage_of(layout.data), layout.log)) {
      layout.data = layout.log;
    }
  }
  const auto storage_of = [&](const ZooKeeperLayout& layout) {
    return std::max(host.storage_of(layout.data), host.storage_of(layout.log));
  };
  const ZooKeeperLayout best = *std::ranges::max_element(layouts, {}, storage_of);
  const bool is_mounted = host.is_mounted(best.data) || host.is_mounted(best.log);
  if (is_mounted) chosen = best;
  std::string source = is_mounted ? kIsMounted : kDefaultSource;
  std::vector<std::string> with_data;
  for (const ZooKeeperLayout& layout : layouts) {
    // A log directory that the user has named belongs to no layout.
    const bool has_log = !(binding && layout.log == given_log) && has_zookeeper_data(host, layout.log);
    if (!has_zookeeper_data(host, layout.data) && !has_log) continue;
    if (is_mounted && yields_to_mount(mapper, layout.data, storage_of(layout), keep_together(host, best).data))
      continue;
    with_data.push_back(layout.data);
    chosen = layout;
    source = kHasData;
  }
  if (with_data.size() > 1) {
    mapper.reject("Several directories have ZooKeeper's data: {}. Choose one with ZOO_DATA_DIR and ZOO_DATA_LOG_DIR",
                  fmt::join(with_data, ", "));
  }
  if (!binding || given_log.empty()) check_transaction_log_is_present(mapper, chosen);
  if (given_log.empty() && config.contains("dataLogDir") && chosen.log == chosen.data)
    check_transaction_log_is_present(mapper, {chosen.data, value_of(config, "dataLogDir")});
  if (binding && !given_log.empty()) {
    chosen.log = given_log;
  } else if (binding && !given_data.empty()) {
    chosen.log = keep_together(host, chosen).log;
  } else {
    chosen = keep_together(host, chosen);
  }
  for (const auto& [key, directory] : {std::pair("dataDir", chosen.data), std::pair("dataLogDir", chosen.log)}) {
    if (value_of(config, key) == directory) continue;
    if (config.contains(key)) {
      mapper.warn("Ignoring {} and using {}: {}", config.at(key).source, directory,
                  source == kDefaultSource ? value_of(config, key) + " is not mounted" : source);
    }
    config[key] = {directory, source};
  }
  // ZooKeeper 3.4 writes no snapshot at first. A log that starts with the first transaction is complete without one.
  if (host.exists(chosen.log + "/version-2/log.1") && !has_zookeeper_file(host, chosen.data, "snapshot.")) {
    set_default(config, "snapshot.trust.empty", "true", "the transaction log is complete, but there is no snapshot");
  }
}

}  // namespace kz::cmd::container
