// Options shared by the producer and consumer tools.
#pragma once
#include "cmd/cli/command.h"

namespace kz::cmd {

inline constexpr Option kRequiredServerOption{
    .name = "bootstrap-server",
    .kind = ArgKind::kString,
    .metavar = "String: server to connect to",
    .help = "REQUIRED: brokers to connect to, as a comma-separated list of host:port."};
inline constexpr Option kBrokerListOption{.name = "broker-list",
                                          .kind = ArgKind::kString,
                                          .metavar = "String: broker-list",
                                          .help = "Deprecated alias of --bootstrap-server.",
                                          .deprecated = "--bootstrap-server"};
inline constexpr Option kWhitelistOption{.name = "whitelist",
                                         .kind = ArgKind::kString,
                                         .metavar = "String: Java regex (String)",
                                         .help = "Deprecated alias of --include.",
                                         .deprecated = "--include"};

}  // namespace kz::cmd
