// Options that several tools for records have.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

inline constexpr Option kStartServerOption{
    .name = "bootstrap-server",
    .kind = ArgKind::kString,
    .metavar = "String: server to connect to",
    .help = "REQUIRED: the brokers to start from, host:port, several separated by commas."};
inline constexpr Option kBrokerListOption{.name = "broker-list",
                                          .kind = ArgKind::kString,
                                          .metavar = "String: broker-list",
                                          .help = "The older name of --bootstrap-server.",
                                          .deprecated = "--bootstrap-server"};
inline constexpr Option kWhitelistOption{.name = "whitelist",
                                         .kind = ArgKind::kString,
                                         .metavar = "String: Java regex (String)",
                                         .help = "The older name of --include.",
                                         .deprecated = "--include"};

}  // namespace kz::cmd
