// zk-cli's quota commands: limits and statistics are nodes below /zookeeper/quota.
// Source: SetQuotaCommand, ListQuotaCommand, DelQuotaCommand, StatsTrack @ release-3.8.0.
#include <algorithm>
#include <map>

#include "cmd/zk_client/zk_cli_text.h"
#include "cmd/zookeeper/shell/zk_cli_commands.h"
#include "core/text/number.h"
#include "core/zk/protocol/path.h"

namespace kz::cmd {
namespace {

using zk::KeeperCode;

constexpr ZkOption kSetOptions[] = {
    {.name = "n", .takes_value = true, .description = "num soft quota", .group = true},
    {.name = "b", .takes_value = true, .description = "bytes soft quota", .group = true},
    {.name = "N", .takes_value = true, .description = "num hard quota", .group = true},
    {.name = "B", .takes_value = true, .description = "bytes hard quota", .group = true}};
constexpr ZkOption kDeleteOptions[] = {{.name = "n", .description = "num soft quota", .group = true},
                                       {.name = "b", .description = "bytes soft quota", .group = true},
                                       {.name = "N", .description = "num hard quota", .group = true},
                                       {.name = "B", .description = "bytes hard quota", .group = true}};
constexpr std::pair<std::string_view, const char*> kKeys[] = {
    {"n", "count"}, {"b", "bytes"}, {"N", "countHardLimit"}, {"B", "byteHardLimit"}};

// The content of a quota's limits or stats node. Keys that were never set are omitted.
class StatsTrack {
 public:
  StatsTrack() = default;
  explicit StatsTrack(std::string_view text) {
    while (!text.empty()) {
      const size_t end = std::min(text.find_first_of(",;"), text.size());
      const std::string_view pair = text.substr(0, end);
      text.remove_prefix(std::min(end + 1, text.size()));
      const size_t eq = pair.find('=');
      if (eq == std::string_view::npos) continue;
      std::string_view digits = pair.substr(eq + 1);
      values_[std::string(pair.substr(0, eq))] = take_integer<int64_t>(digits).value_or(-1);
    }
  }
  int64_t get(const std::string& key) const {
    const auto it = values_.find(key);
    return it == values_.end() ? -1 : it->second;
  }
  void set(const std::string& key, int64_t value) { values_[key] = value; }
  std::string text() const {
    std::string out = "count=" + std::to_string(get("count")) + ",bytes=" + std::to_string(get("bytes"));
    std::string more;
    for (const auto& [key, value] : values_) {
      if (key != "count" && key != "bytes") more += ";" + key + "=" + std::to_string(value);
    }
    return more.empty() ? out : out + "=" + more;
  }

 private:
  std::map<std::string, int64_t> values_;
};

std::string quota_path(const std::string& path) { return std::string(zk::kQuotaPrefix) + path; }
std::string limits_path(const std::string& path) { return quota_path(path) + "/" + std::string(zk::kLimitsNode); }
std::string stats_path(const std::string& path) { return quota_path(path) + "/" + std::string(zk::kStatsNode); }

std::expected<StatsTrack, CliError> read_track(CliSession& session, const std::string& path, KeeperCode& code) {
  KZ_RETURN_IF_ERROR(check_znode_path(path));
  const auto node = session.run(admin::get_znode, path, false);
  code = admin::znode_code(node);
  if (!node) return std::unexpected(node.error());
  return StatsTrack(node->data.value_or(""));
}

CliStatus write_track(CliSession& session, const std::string& path, const StatsTrack& track) {
  KZ_RETURN_IF_ERROR(session.run(admin::set_znode, path, track.text(), -1));
  return {};
}

KeeperCode create_open_node(CliSession& session, const std::string& path, std::optional<std::string> data) {
  return admin::znode_code(
      session.run(admin::create_znode, path, std::move(data), zk::open_acl(), zk::CreateMode::kPersistent));
}

// Parses the limit option. If it is invalid, prints the reason and returns nullopt.
std::optional<StatsTrack> limit_of(CliSession& session, const ZkArgs& args) {
  StatsTrack quota;
  for (const auto& [option, key] : kKeys) {
    const std::string* text = args.value(option);
    if (text == nullptr) continue;
    const bool number = option == "n" || option == "N";
    const auto parsed = parse_integer<int64_t>(*text);
    if (!parsed || (number && !narrow_integer<int32_t>(parsed))) {
      session.console().error("NumberFormatException happens when parsing the option value");
      return std::nullopt;
    }
    const int64_t value = *parsed;
    if (number ? value <= 0 : value < 0) {
      session.console().error(number ? "the num quota must be greater than zero"
                                     : "the bytes quota must be greater than or equal to zero");
      return std::nullopt;
    }
    quota.set(key, value);
  }
  return quota;
}

void warn_if_exceeded(ZkConsole& console, const StatsTrack& limit, const StatsTrack& now) {
  const auto below = [&](const char* key, int64_t is) { return limit.get(key) > -1 && limit.get(key) < is; };
  const int64_t count = now.get("count"), bytes = now.get("bytes");
  if (below("count", count) || below("countHardLimit", count))
    console.print("[Warning]: the count quota you create is less than the existing count:" + std::to_string(count) +
                  "\n");
  if (below("bytes", bytes) || below("byteHardLimit", bytes))
    console.print("[Warning]: the bytes quota you create is less than the existing bytes:" + std::to_string(bytes) +
                  "\n");
}

// A quota cannot be set on an ancestor or descendant of a node that has one.
CliStatus check_no_nested_quota(CliSession& session, const std::string& path) {
  // Returns whether the node has children. Fails if the read fails, or with `message` if the node has a quota.
  const auto check_no_limits = [&](const std::string& node, std::string message) -> std::expected<bool, CliError> {
    const auto names = session.run(admin::list_znode_children, node);
    if (admin::znode_code(names) == KeeperCode::kNoNode) return false;
    if (!names) return std::unexpected(names.error());
    if (std::ranges::count(*names, zk::kLimitsNode) > 0) return cli_error(std::move(message));
    return !names->empty();
  };
  if (admin::znode_code(session.run(admin::get_znode, quota_path(path), false)) != KeeperCode::kNoNode) {
    const CliStatus o = visit_tree(session, quota_path(path), false, [&](const std::string& node) -> CliStatus {
      if (node == quota_path(path)) return {};
      const std::string child = node.substr(zk::kQuotaPrefix.size());
      KZ_RETURN_IF_ERROR(check_no_limits(node, path + " has a child " + child + " which has a quota"));
      return {};
    });
    if (!o) return o;
  }
  for (size_t slash = path.find('/', 1); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string above = path.substr(0, slash);
    KZ_TRY(const bool has_children,
           check_no_limits(quota_path(above), path + " has a parent " + above + " which has a quota"));
    if (!has_children) break;
  }
  return {};
}

CliStatus create_quota(CliSession& session, const std::string& path, const StatsTrack& quota) {
  KZ_RETURN_IF_ERROR(check_znode_path(path));
  const auto exists = [&](const std::string& p) { return admin::znode_code(session.run(admin::stat_znode, p, false)); };
  const KeeperCode exists_code = exists(path);
  if (exists_code == KeeperCode::kNoNode) return cli_error(path + " does not exist.");
  if (exists_code != KeeperCode::kOk) return outcome_of(exists_code, path);
  // The root's quota node would be "/zookeeper/quota/", which is not a valid path.
  KZ_RETURN_IF_ERROR(check_znode_path(quota_path(path)));
  KZ_RETURN_IF_ERROR(check_no_nested_quota(session, path));
  if (exists(std::string(zk::kQuotaPrefix)) == KeeperCode::kNoNode) {
    for (const char* node : {"/zookeeper", "/zookeeper/quota"}) {
      const KeeperCode created = create_open_node(session, node, std::nullopt);
      if (created != KeeperCode::kOk && created != KeeperCode::kNodeExists) return outcome_of(created, node);
    }
  }
  for (size_t slash = 0; slash != std::string::npos;) {
    slash = path.find('/', slash + 1);
    const std::string node = quota_path(path.substr(0, slash));
    if (exists(node) == KeeperCode::kOk) continue;
    const KeeperCode created = create_open_node(session, node, std::nullopt);
    if (created != KeeperCode::kOk && created != KeeperCode::kNodeExists) return outcome_of(created, node);
  }
  const std::string limits = limits_path(path), stats = stats_path(path);
  const bool fresh = exists(limits) == KeeperCode::kNoNode;
  if (fresh) {
    StatsTrack all;
    for (const auto& [option, key] : kKeys) all.set(key, quota.get(key));
    KZ_RETURN_IF_ERROR(outcome_of(create_open_node(session, limits, all.text()), limits));
    StatsTrack none;
    none.set("count", 0);
    none.set("bytes", 0);
    KZ_RETURN_IF_ERROR(outcome_of(create_open_node(session, stats, none.text()), stats));
  }
  KeeperCode code = KeeperCode::kOk;
  KZ_TRY(auto limit, read_track(session, limits, code));
  for (const auto& [option, key] : kKeys) {
    if (!fresh && quota.get(key) > -1) limit.set(key, quota.get(key));
  }
  KZ_TRY(const auto now, read_track(session, stats, code));
  warn_if_exceeded(session.console(), limit, now);
  if (fresh) return {};
  return write_track(session, limits, limit);
}

// Deletes the quota, and then its ancestors below /zookeeper/quota that have become empty.
CliStatus delete_quota(CliSession& session, const std::string& path) {
  std::string node = quota_path(path);
  KZ_TRY(const auto children, session.run(admin::get_znode_children, node, false));
  for (const auto& name : children.names) KZ_RETURN_IF_ERROR(session.run(admin::delete_znode, node + "/" + name, -1));
  while (node != zk::kQuotaPrefix) {
    KZ_TRY(const auto below, session.run(admin::get_znode_children, node, false));
    if (!below.names.empty()) break;
    KZ_RETURN_IF_ERROR(session.run(admin::delete_znode, node, -1));
    node = zk::parent_path(node);
  }
  return {};
}

}  // namespace

CliStatus zk_set_quota(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_write_command(*find_zk_command("setquota"), words, kSetOptions, 2, true));
  const std::string& path = a.words[1];
  if (path.starts_with(zk::kQuotaPrefix)) {
    session.console().error("cannot set a quota under the path: " + std::string(zk::kQuotaPrefix));
    return reported_failure();
  }
  const auto quota = limit_of(session, a);
  if (!quota) return reported_failure();
  return create_quota(session, path, *quota);
}

CliStatus zk_list_quota(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_command(*find_zk_command("listquota"), words, {}, 2));
  const std::string& path = a.words[1];
  session.console().error("absolute path is " + limits_path(path));
  KeeperCode code = KeeperCode::kOk;
  auto limit = read_track(session, limits_path(path), code);
  auto now = limit ? read_track(session, stats_path(path), code) : limit;
  if (!now) {
    if (code != KeeperCode::kNoNode) return std::unexpected(now.error());
    session.console().error("quota for " + path + " does not exist.");
    return {};
  }
  session.console().print("Output quota for " + path + " " + limit->text() + "\n");
  session.console().print("Output stat for " + path + " " + now->text() + "\n");
  return {};
}

CliStatus zk_del_quota(CliSession& session, const Words& words) {
  KZ_TRY(const auto a, parse_write_command(*find_zk_command("delquota"), words, kDeleteOptions, 2));
  const std::string& path = a.words[1];
  KZ_RETURN_IF_ERROR(check_znode_path(limits_path(path)));
  KeeperCode code = KeeperCode::kOk;
  auto limit = read_track(session, limits_path(path), code);
  if (!limit) {
    if (code != KeeperCode::kNoNode) return std::unexpected(limit.error());
    session.console().print("Quota does not exist for " + path + "\n");
    return {};
  }
  if (a.options.empty()) return delete_quota(session, path);
  for (const auto& [option, key] : kKeys) {
    if (a.has(option)) limit->set(key, -1);
  }
  return write_track(session, limits_path(path), *limit);
}

}  // namespace kz::cmd
