#include "storage/kafka/meta_properties.h"

#include <fmt/format.h>

#include <ctime>

#include "core/base/error_text.h"
#include "core/text/number.h"
#include "core/text/properties.h"
#include "core/text/property_escape.h"
#include "storage/file_error.h"

namespace kz::storage {

namespace {

const char* id_key(const MetaProperties& m) { return m.embedded_zookeeper ? "node.id" : "broker.id"; }
std::string_view version_of(const MetaProperties& m) { return m.embedded_zookeeper ? kEmbeddedZooKeeperVersion : "0"; }

std::string describe(const MetaProperties& m) {
  std::string out = "{";
  if (m.broker_id) out += fmt::format("{}={}, ", id_key(m), *m.broker_id);
  if (!m.cluster_id.empty()) out += fmt::format("cluster.id={}, ", m.cluster_id);
  return out + fmt::format("version={}}}", version_of(m));
}

Fallible<int32_t> integer(const std::string& key, const std::string& value) {
  if (const auto n = parse_integer<int32_t>(value)) return *n;
  return failure(fmt::format("Failed to parse {} property as an int: For input string: \"{}\"", key, value));
}

}  // namespace

Fallible<std::optional<MetaProperties>> parse_meta_properties(std::string_view text) {
  const auto properties = parse_properties(text);
  if (!properties) return failure(fmt::format("line {} is malformed", properties.error().detail));
  const auto map = to_map(*properties);

  MetaProperties out;
  if (const auto it = map.find("version"); it != map.end() && it->second == kEmbeddedZooKeeperVersion) {
    out.embedded_zookeeper = true;
  } else if (it != map.end()) {
    KZ_TRY(const auto version, integer("version", it->second));
    if (version == 1) return failure(std::string(kApacheKraftData));
    if (version != 0) return failure(fmt::format("Expected version 0, but got version {}", version));
  }

  if (const auto it = map.find(id_key(out)); it != map.end()) {
    KZ_TRY(out.broker_id, integer(it->first, it->second));
  }
  if (const auto it = map.find("cluster.id"); it != map.end()) out.cluster_id = it->second;
  return out;
}

std::string meta_properties_text(const MetaProperties& meta, std::string_view date) {
  std::string out = fmt::format("#\n#{}\n", date);
  if (!meta.cluster_id.empty()) out += fmt::format("cluster.id={}\n", escape_property(meta.cluster_id, false));
  if (meta.broker_id) out += fmt::format("{}={}\n", id_key(meta), *meta.broker_id);
  return out + fmt::format("version={}\n", version_of(meta));
}

Fallible<MetaProperties> read_meta_properties(FileSystem& fs, const std::vector<std::string>& dirs) {
  std::vector<std::pair<std::string, MetaProperties>> found;
  for (const auto& dir : dirs) {
    const std::string path = dir + "/" + kMetaPropertiesName;
    const auto text = fs.read_file(path);
    if (!text && text.error().code == Errc::kNotFound) continue;
    if (!text && is_replaced(text.error())) return std::unexpected(explain("Cannot read " + path, text.error()));
    if (!text)
      return failure(fmt::format("{} cannot be read: {}. Make it readable, or remove {} from log.dirs", path,
                                 error_text(text.error()), dir));
    KZ_TRY(const auto parsed, with_context(parse_meta_properties(*text), path));
    if (parsed) found.emplace_back(dir, *parsed);
  }
  if (found.empty()) return MetaProperties{};

  std::string listing;
  bool same = true;
  for (const auto& [dir, meta] : found) {
    same = same && meta == found.front().second;
    listing += fmt::format("- {} -> {}\n", dir, describe(meta));
  }
  if (!same)
    return failure(
        fmt::format("BrokerMetadata is not consistent across log.dirs. This could happen if multiple brokers shared a "
                    "log directory (log.dirs) or partial data was manually copied from another broker. Found:\n{}"
                    "Remove the directories of other brokers from log.dirs",
                    listing));
  return found.front().second;
}

Fallible<void> check_meta_properties(const MetaProperties& stored, BrokerId configured, const std::string& cluster_id,
                                     const std::string& files) {
  if (!stored.cluster_id.empty() && !cluster_id.empty() && stored.cluster_id != cluster_id)
    return failure(
        fmt::format("The Cluster ID {} doesn't match stored clusterId Some({}) in meta.properties. "
                    "The broker is trying to join the wrong cluster. Configured zookeeper.connect "
                    "may be wrong. The data belongs to cluster {} according to {}: {}",
                    cluster_id, stored.cluster_id, stored.cluster_id, files, kOtherClusterRemedy));
  if (stored.broker_id && configured >= 0 && *stored.broker_id != configured)
    return failure(
        fmt::format("Configured broker.id {} doesn't match stored broker.id Some({}) in meta.properties. If you moved "
                    "your data, make sure your configured broker.id matches. The data belongs to broker {} "
                    "according to {}: set broker.id={}. For a new broker, point log.dirs at an empty directory",
                    configured, *stored.broker_id, *stored.broker_id, files, *stored.broker_id));
  return {};
}

Status write_meta_properties(FileSystem& fs, const std::vector<std::string>& dirs, const MetaProperties& meta,
                             int64_t wall_ms) {
  const auto seconds = static_cast<std::time_t>(wall_ms / 1000);
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  char date[64];
  const size_t n = std::strftime(date, sizeof date, "%a %b %d %H:%M:%S UTC %Y", &parts);

  for (const auto& dir : dirs) {
    const std::string path = dir + "/" + kMetaPropertiesName;
    if (const auto text = fs.read_file(path)) {
      const auto parsed = parse_meta_properties(*text);
      if (parsed && *parsed == meta) continue;
    } else if (text.error().code != Errc::kNotFound) {
      return std::unexpected(text.error());
    }
    KZ_RETURN_IF_ERROR(fs.write_atomically(path, meta_properties_text(meta, {date, n})));
  }
  return {};
}

}  // namespace kz::storage
