// Formats and parses stats, ACLs, paths and errors exactly like Apache's zkCli.sh. Does no I/O.
// Source: StatPrinter.java, AclParser.java, CliWrapperException.java, KeeperException.java, PathUtils.java @ 3.8.0.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/failure.h"
#include "core/zk/protocol/error.h"
#include "core/zk/protocol/proto.h"

namespace kz::cmd {

// Parses "scheme:id:perms,...". Skips invalid parts and appends a message for each to `warnings`.
std::vector<zk::Acl> parse_acl(std::string_view text, std::vector<std::string>& warnings);
std::string perm_letters(int32_t perms);
// java.util.Date.toString(): "Sun Nov 22 02:49:21 UTC 2026".
std::string java_date(int64_t wall_ms);
// Formats a stat as eleven lines.
std::string format_stat(const zk::Stat& stat);
// The text after "KeeperErrorCode = ", such as "NoNode" or "Session expired".
const char* keeper_message(zk::KeeperCode code);
// Returns "KeeperErrorCode = NoNode for /p". Omits the path if it is empty.
std::string keeper_error_code(zk::KeeperCode code, const std::string& path);
// Returns CliWrapperException's message, such as "Node does not exist: /p". Pass the path "null" for an error without a
// path.
std::string zk_error_text(zk::KeeperCode code, const std::string& path);
// Fails with Apache's message.
Fallible<void> check_znode_path(std::string_view path);

}  // namespace kz::cmd
