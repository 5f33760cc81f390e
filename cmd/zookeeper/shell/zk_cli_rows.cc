#include "cmd/zookeeper/shell/zk_cli_rows.h"

#include <fmt/format.h>

#include <optional>

#include "cmd/zk_client/zk_cli_text.h"
#include "core/text/utf8.h"

namespace kz::cmd {
namespace {

constexpr const char* kRowCommands = "ls, get, stat and getAcl";

// The fields of ZooKeeper's Stat. Only `get` has the last column.
constexpr Column kNodeColumns[] = {{"path"},
                                   {"num_children"},
                                   {"data_length"},
                                   {"version"},
                                   {"mtime"},
                                   {.key = "ephemeral_owner", .wide = true},
                                   {.key = "ctime", .wide = true},
                                   {.key = "czxid", .wide = true},
                                   {.key = "mzxid", .wide = true},
                                   {.key = "pzxid", .wide = true},
                                   {.key = "cversion", .wide = true},
                                   {.key = "aversion", .wide = true},
                                   {"data"}};
constexpr std::span kStatColumns = std::span(kNodeColumns).first(std::size(kNodeColumns) - 1);

template <class... Data>
void add_node(Rows& rows, const std::string& path, const zk::Stat& s, const Data&... data) {
  const auto id = [](int64_t v) { return fmt::format("{:#x}", static_cast<uint64_t>(v)); };
  const auto owner = s.ephemeral_owner == 0 ? std::nullopt : std::optional(id(s.ephemeral_owner));
  rows.add(path, s.num_children, s.data_length, s.version, s.mtime, owner, s.ctime, id(s.czxid), id(s.mzxid),
           id(s.pzxid), s.cversion, s.aversion, data...);
}

// Skips a node that was deleted since it was listed.
CliStatus add_existing(CliSession& session, const std::string& path, Rows& rows) {
  const auto stat = session.run(admin::stat_znode, path, false);
  if (stat) add_node(rows, path, *stat);
  const zk::KeeperCode code = admin::znode_code(stat);
  return code == zk::KeeperCode::kNoNode ? CliStatus() : outcome_of(code, path);
}

CliStatus list_rows(CliSession& session, const ZkArgs& args, Rows& rows) {
  const std::string& path = args.words[1];
  const auto add = [&](const std::string& p) { return add_existing(session, p, rows); };
  if (args.has("R")) return visit_tree(session, path, false, add);
  KZ_TRY(const auto names, session.run(admin::list_znode_children, path));
  for (const std::string& name : names) KZ_RETURN_IF_ERROR(add(admin::child_path(path, name)));
  return {};
}

}  // namespace

Fallible<Format> take_format(Words& words) {
  constexpr std::string_view kLong = "--output";
  auto format = Format::kClassic;
  for (size_t i = 0; i < words.size();) {
    const bool joined = words[i].starts_with(std::string(kLong) + "=");
    if (!joined && words[i] != "-o" && words[i] != kLong) {
      ++i;
      continue;
    }
    if (!joined && i + 1 == words.size()) return failure(words[i] + " needs one of " + kFormatNames);
    const std::string name = joined ? words[i].substr(kLong.size() + 1) : words[i + 1];
    format = format_of(name);
    if (format == Format::kClassic) return failure("-o takes one of " + std::string(kFormatNames) + ", not " + name);
    const auto at = words.begin() + static_cast<std::ptrdiff_t>(i);
    words.erase(at, at + (joined ? 1 : 2));
  }
  return format;
}

CliStatus print_zk_rows(CliSession& session, const Words& words, Format format, Output& out) {
  static constexpr ZkOption kOptions[] = {{"s"}, {"R"}};  // -s has no effect: rows always include the stat
  static constexpr Column kAclColumns[] = {{"path"}, {"scheme"}, {"id"}, {"permissions"}};
  const std::string name = words.empty() ? "" : words[0];
  const ZkCommand* command = find_zk_command(name);
  const bool acl = name == "getAcl", get = name == "get", list = name == "ls";
  if (command == nullptr || (!acl && !get && !list && name != "stat")) {
    return cli_error(std::string("kz zk-cli: -o applies only to ") + kRowCommands);
  }
  KZ_TRY(const auto args, parse_command(*command, words, std::span(kOptions).first(list ? 2 : 1), 2));
  const std::string& path = args.words[1];
  KZ_RETURN_IF_ERROR(check_path(path));
  Rows rows(format, acl   ? std::span<const Column>(kAclColumns)
                    : get ? std::span<const Column>(kNodeColumns)
                          : kStatColumns);
  if (list) {
    KZ_RETURN_IF_ERROR(list_rows(session, args, rows));
  } else if (get) {
    KZ_TRY(const auto node, session.run(admin::get_znode, path, false));
    add_node(rows, path, node.stat, node.data ? std::optional(valid_utf8(*node.data)) : std::nullopt);
  } else if (acl) {
    KZ_TRY(const auto node, session.run(admin::get_znode_acl, path));
    for (const auto& entry : node.entries) rows.add(path, entry.id.scheme, entry.id.id, perm_letters(entry.perms));
  } else {
    KZ_TRY(const zk::Stat stat, session.run(admin::stat_znode, path, false));
    add_node(rows, path, stat);
  }
  rows.print(out);
  return {};
}

}  // namespace kz::cmd
