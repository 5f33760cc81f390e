// Validates and splits znode paths. Source: PathUtils.validatePath @ 3.8.0. Pure functions.
#pragma once
#include <string>
#include <string_view>

namespace kz::zk {

inline constexpr std::string_view kQuotaPrefix = "/zookeeper/quota";
inline constexpr std::string_view kConfigNode = "/zookeeper/config";
inline constexpr std::string_view kLimitsNode = "zookeeper_limits";
inline constexpr std::string_view kStatsNode = "zookeeper_stats";

// Returns Apache's error text for an invalid path, or an empty string for a valid one.
std::string_view path_problem(std::string_view path);
inline bool path_valid(std::string_view path) { return path_problem(path).empty(); }
// Returns true for the nodes that cannot be deleted: "/", /zookeeper, /zookeeper/quota and /zookeeper/config.
bool special_path(std::string_view path);
// Returns true if `path` is absolute and its first and last names are not empty.
// Paths from a log or a snapshot must pass this. They need not be valid by the rules for requests.
inline bool names_child(std::string_view path) {
  return path.starts_with('/') && !path.starts_with("//") && !path.ends_with('/');
}
// "/a/b" -> "/a"; "/a" -> "". The path must contain a slash.
inline std::string_view parent_path(std::string_view path) { return path.substr(0, path.rfind('/')); }
inline std::string_view base_name(std::string_view path) { return path.substr(path.rfind('/') + 1); }
// Converts the root's internal name, "", to "/".
inline std::string_view shown(std::string_view path) { return path.empty() ? std::string_view("/") : path; }

}  // namespace kz::zk
