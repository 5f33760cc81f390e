// kz zk-snapshot-summary (zkSnapshotRecursiveSummaryToolkit.sh) prints the node count and data size of
// each subtree in a snapshot. Source: SnapshotRecursiveSummary @ 3.9.5.
#include <fmt/format.h>

#include <optional>
#include <vector>

#include "cmd/cli/help.h"
#include "cmd/terminal/output.h"
#include "cmd/tool/run_command.h"
#include "cmd/zookeeper/common/zk_snapshot_tree.h"
#include "cmd/zookeeper/offline/zk_tools.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

// Apache's text, including its spelling.
constexpr const char* kSummaryUsage =
    "USAGE:\n\n\nSnapshotRecursiveSummary  <snapshot_file>  <starting_node>  <max_depth>\n\n\n"
    "snapshot_file:    path to the zookeeper snapshot\n"
    "starting_node:    the path in the zookeeper tree where the traversal should begin\n"
    "max_depth:        defines the depth where the tool still writes to the output. 0 means there is no depth limit, "
    "every non-leaf node's stats will be displayed, 1 means it will only contain the starting node's and it's "
    "children's stats, 2 ads another level and so on. This ONLY affects the level of details displayed, NOT the "
    "calculation.\n";

int run_snapshot_summary(const Invocation& invocation, const Parsed&) {
  const auto& args = invocation.args;
  if (!args.empty() && is_help_option(args[0])) return print_text(command_help(invocation));
  const auto depth_max = args.size() == 3 ? parse_java_integer<int32_t>(args[2]) : std::nullopt;
  if (!depth_max) {
    fmt::print(stderr, "{}", kSummaryUsage);
    return kInvalidInvocation;
  }
  const auto snapshot = SnapshotTree::read(args[0]);
  if (!snapshot) {
    fmt::print(stderr, "Exception in thread \"main\" {}\n", snapshot.error());
    return 1;
  }
  const zk::DataTree& tree = (*snapshot)->tree;
  const zk::Node* start = tree.find(args[1]);
  if (!start) {
    fmt::print(stderr, "Node does not exist in the snapshot: {}\n", args[1]);
    return 1;
  }
  Output out;
  for (const SnapshotTree::Subtree& one : (*snapshot)->subtrees(*start)) {
    if (one.descendants == 0 || (*depth_max != 0 && one.depth > *depth_max)) continue;
    const std::string path = one.depth == 0 ? args[1] : tree.path_of(*one.node);
    out.put(fmt::format("{0} {1}\n{0}   children: {2}\n{0}   data: {3}\n",
                        std::string(2 * static_cast<size_t>(one.depth), '-'), path, one.descendants, one.data_bytes));
  }
  out.put("\n");
  return finish_output(out, 0);
}

}  // namespace

const Command kZkSnapshotSummaryCommand{
    .name = "zk-snapshot-summary",
    .aliases = {"zkSnapshotRecursiveSummaryToolkit", "zkSnapshotRecursiveSummaryToolkit.sh",
                "org.apache.zookeeper.server.SnapshotRecursiveSummary"},
    .summary = "Print subtree sizes in a ZooKeeper snapshot",
    .synopsis = "SNAPSHOT-FILE PATH DEPTH",
    .description =
        "For PATH and each node below it that has children, prints the number of descendants and the bytes of data in "
        "the subtree. DEPTH limits the levels that are printed, but not the totals; 0 prints all levels. The file is "
        "not modified, so it is safe to run this while the server is running.",
    .options = {},
    .grammar = Grammar::kRaw,
    .run = run_snapshot_summary,
    .examples = "kz zk-snapshot-summary /var/lib/zookeeper/version-2/snapshot.100000000 / 2\n",
};

}  // namespace kz::cmd
