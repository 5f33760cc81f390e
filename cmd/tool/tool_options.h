// The options that several Kafka tools have in their tables.
#pragma once
#include "cmd/cli/command.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

inline constexpr Option kBootstrapServerOption{
    .name = "bootstrap-server",
    .kind = ArgKind::kString,
    .metavar = "String: server to connect to",
    .help = "Brokers to connect to, as a comma-separated list of host:port."};
// The parser copies this option's value to --bootstrap-server, and run_tool() then connects to controllers.
inline constexpr Option kBootstrapControllerOption{
    .name = "bootstrap-controller",
    .kind = ArgKind::kString,
    .metavar = "String: controller to connect to",
    .help =
        "Connect to KRaft controllers (Kafka 3.7 or later) instead of --bootstrap-server. This works even when no "
        "broker is available.",
    .own = true};
// --bootstrap-server with a default and a short name, for commands that Apache Kafka does not have.
inline constexpr Option kLocalServerOption{.name = "bootstrap-server",
                                           .kind = ArgKind::kString,
                                           .metavar = "HOSTS",
                                           .help = "Brokers to connect to, as a comma-separated list of host:port.",
                                           .default_value = "localhost:9092",
                                           .short_name = 'b'};
inline constexpr Option kCommandConfigOption{
    .name = "command-config",
    .kind = ArgKind::kString,
    .metavar = "String: command config property file",
    .help = "Properties file with admin client settings, such as TLS and SASL."};
// For every tool that lists or describes.
inline constexpr Option kOutputOption{
    .name = "output",
    .kind = ArgKind::kString,
    .metavar = "String: table|wide|json|jsonl|yaml",
    .help =
        "Output format for listings and descriptions. The keys are stable across releases. Errors go to standard "
        "error and set exit status 1.",
    .short_name = 'o',
    .choices = kFormatNames,
    .own = true};
// run_tool() repeats the steps. After the first successful run, errors no longer end the tool.
inline constexpr Option kWatchOption{
    .name = "watch", .help = "Refresh every two seconds until interrupted.", .own = true};
inline constexpr Option kYesOption{
    .name = "yes", .help = "Do not ask for confirmation of destructive actions.", .own = true};
inline constexpr Option kDryRunOption{
    .name = "dry-run", .help = "Show what would be done without changing anything.", .own = true};

}  // namespace kz::cmd
