// The dialogue of a tool with its user: notices, confirmations and the exit status.
#pragma once
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/terminal/output.h"
#include "cmd/terminal/rows.h"

namespace kz::cmd {

// A tool that goes to ZooKeeper or to files uses this instead of a Tool. It owns nothing. Main thread only.
struct CommandContext {
  const Invocation& invocation;
  const Parsed& options;
  Output& out;
  Format format;                              // kClassic without --output
  std::function<std::string()> cluster_id{};  // queries the brokers; empty for ZooKeeper

  // Call before a destructive action, such as "delete 3 topics: a, b, c". With --dry-run, prints the action. Run as `kz
  // COMMAND` on a terminal without --yes, asks for confirmation. Returns the exit status if the tool must stop, or
  // nullopt to proceed. The warnings precede the action or the question.
  std::optional<int> confirm(const std::string& action, const std::vector<std::string>& warnings = {});
  // Like confirm(). If it asks, it also stops the tool unless `basis` returns the same before and after the question.
  std::optional<int> confirm_unchanged(const std::string& action, const std::function<std::string()>& basis,
                                       const std::vector<std::string>& warnings = {});
  // Whether confirm() asks, unless this is a dry run.
  bool asks() const;
  // Prints the context and the cluster that a question is about. Does nothing under Apache's script names.
  void print_target();
  // Like strict_exit(), and also true with --output.
  bool strict() const;
  // Prints an informational line. With --output it goes to standard error, to keep standard output machine-readable.
  void print_notice(std::string_view line);
  // Prints one row for each result in the format of --output (see Rows::add_object). Returns exit status 0.
  template <class Results>
  int print_results(std::span<const Column> columns, const Results& results) {
    Rows rows(format, columns);
    for (const auto& result : results) rows.add_object(result);
    rows.print(out);
    return 0;
  }
};

// Whether a person can read and answer a question.
bool can_ask();
// Asks whether to carry out an action, such as "delete topic a", and waits for the reply.
bool ask_to(const std::string& action);

// Whether the reply to a confirmation prompt is "y" or "yes", in any case.
bool is_affirmative(std::string_view reply);

// Whether a failure exits with status 1 where Apache's tool exits with 0: under `kz COMMAND`, or with KZ_STRICT_EXIT.
bool strict_exit(const Invocation& invocation);

}  // namespace kz::cmd
