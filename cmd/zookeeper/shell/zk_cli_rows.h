// `zk-cli -o FORMAT`: what ls, get, stat and getAcl find, as rows whose keys stay, in place of zkCli.sh's text.
#pragma once
#include <expected>
#include <string>

#include "cmd/terminal/rows.h"
#include "cmd/zookeeper/shell/zk_cli_commands.h"

namespace kz::cmd {

// Takes "-o FORMAT" (or --output) out of the words, wherever it stands; kClassic when it is not there. The error is a
// line for people.
std::expected<Format, std::string> take_format(Words& words);
// One command with its words; others than those above are refused.
Outcome print_zk_rows(CliSession& session, const Words& words, Format format, Output& out);

}  // namespace kz::cmd
