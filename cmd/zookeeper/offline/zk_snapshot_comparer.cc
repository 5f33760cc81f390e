// kz zk-snapshot-comparer (zkSnapshotComparer.sh) compares the data sizes and node counts of two snapshots, one tree
// depth at a time. Source: SnapshotComparer @ 3.8.0.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <map>

#include "cmd/cli/help.h"
#include "cmd/process/standard_streams.h"
#include "cmd/terminal/output.h"
#include "cmd/tool/run_command.h"
#include "cmd/zookeeper/common/zk_cli_args.h"
#include "cmd/zookeeper/common/zk_snapshot_tree.h"
#include "cmd/zookeeper/offline/zk_tools.h"
#include "core/text/number.h"

namespace kz::cmd {
namespace {

constexpr const char* kComparerUsage =
    "usage: java -cp <classPath> org.apache.zookeeper.server.SnapshotComparer\n"
    " -b,--bytes <BYTETHRESHOLD>   (Required) The node data delta size threshold, in bytes, for printing the node.\n"
    " -d,--debug                   Use debug output.\n"
    " -i,--interactive             Enter interactive mode.\n"
    " -l,--left <LEFT>             (Required) The left snapshot file.\n"
    " -n,--nodes <NODETHRESHOLD>   (Required) The descendant node delta size threshold, in nodes, for printing the "
    "node.\n"
    " -r,--right <RIGHT>           (Required) The right snapshot file.\n";

constexpr ZkOption kParsed[] = {{.name = "l", .takes_value = true, .long_name = "left", .required = true},
                                {.name = "r", .takes_value = true, .long_name = "right", .required = true},
                                {.name = "b", .takes_value = true, .long_name = "bytes", .required = true},
                                {.name = "n", .takes_value = true, .long_name = "nodes", .required = true},
                                {.name = "d", .long_name = "debug"},
                                {.name = "i", .long_name = "interactive"}};

struct TreeNode {
  std::string path;   // "" for the root
  int64_t size = 0;   // data bytes in the subtree
  int64_t count = 0;  // number of descendants
  std::vector<const TreeNode*> children;
};
using Layer = std::vector<const TreeNode*>;

struct TreeInfo {
  std::map<std::string, TreeNode> by_path;
  std::vector<Layer> depths;
};

TreeInfo tree_info(const SnapshotTree& snapshot) {
  TreeInfo info;
  std::vector<TreeNode*> nodes;
  for (const auto& one : snapshot.subtrees(snapshot.root())) {
    const auto depth = static_cast<size_t>(one.depth);
    const std::string path = depth == 0 ? "" : nodes[one.parent]->path + "/" + std::string(one.node->name());
    TreeNode& node = info.by_path[path] = {.path = path, .size = one.data_bytes, .count = one.descendants};
    if (depth > 0) nodes[one.parent]->children.push_back(&node);
    nodes.push_back(&node);
    if (info.depths.size() <= depth) info.depths.emplace_back();
    info.depths[depth].push_back(&node);
  }
  return info;
}

class Comparison {
 public:
  Comparison(TreeInfo left, TreeInfo right, int32_t bytes, int32_t nodes, bool debug, bool interactive, Output& out)
      : left_(std::move(left)),
        right_(std::move(right)),
        bytes_(bytes),
        nodes_(nodes),
        all_(debug || interactive),
        debug_(debug),
        interactive_(interactive),
        out_(out) {}

  void run() {
    const size_t depths = std::max(left_.depths.size(), right_.depths.size());
    if (interactive_) {
      run_interactively(depths);
    } else {
      thresholds();
      for (size_t depth = 0; depth < depths; ++depth) layer(depth);
    }
    out_.put("All layers compared.\n");
  }

 private:
  void thresholds() {
    out_.put(
        fmt::format("Printing analysis for nodes difference larger than {} bytes or node count difference larger "
                    "than {}.\n",
                    bytes_, nodes_));
  }
  void layer(size_t depth) {
    out_.put(fmt::format("Analysis for depth {}\n", depth));
    const auto of = [&](const TreeInfo& t) { return depth < t.depths.size() ? t.depths[depth] : Layer(); };
    compare(of(left_), of(right_));
  }

  void run_interactively(size_t depths) {
    for (size_t depth = 0; depth < depths;) {
      out_.put(fmt::format(
          "Current depth is {}\n- Press enter to move to print current depth layer;\n- Type a number to jump to and "
          "print all nodes at a given depth;\n- Enter an ABSOLUTE path to print the immediate subtree of a node. Path "
          "must start with '/'.\n",
          depth));
      out_.flush();
      const std::optional<std::string> answer = read_answer();
      if (!answer) return;
      const std::string& input = *answer;
      thresholds();
      const auto number = parse_integer<int32_t>(input);
      if (input.empty()) {
        layer(depth++);
      } else if (input[0] == '/') {
        out_.put("Analysis for node " + input + "\n");
        subtree(input);
      } else if (!number) {
        out_.put(
            fmt::format("Input {} is not valid. Depth must be in range [0, {}]. Path must be an absolute path "
                        "which starts with '/'.\n",
                        input, depths - 1));
      } else if (*number < 0 || static_cast<size_t>(*number) >= depths) {
        out_.put(fmt::format("Depth must be in range [0, {}]\n", depths - 1));
        continue;
      } else {
        depth = static_cast<size_t>(*number);
        layer(depth);
      }
      out_.put("\n");
    }
  }
  void subtree(const std::string& path) {
    const auto l = left_.by_path.find(path);
    const auto r = right_.by_path.find(path);
    const bool has_left = l != left_.by_path.end(), has_right = r != right_.by_path.end();
    if (!has_left && !has_right) {
      out_.put("Path " + path + " is neither found in left tree nor right tree.\n");
      return;
    }
    compare(has_left ? l->second.children : Layer(), has_right ? r->second.children : Layer());
  }

  void compare(Layer left, Layer right) {
    const auto by_path = [](const TreeNode* a, const TreeNode* b) { return java_string_less(a->path, b->path); };
    std::sort(left.begin(), left.end(), by_path);
    std::sort(right.begin(), right.end(), by_path);
    size_t l = 0, r = 0;
    while (l < left.size() || r < right.size()) {
      if (l == left.size()) {
        print_one_sided("right", *right[r++]);
        continue;
      }
      if (r == right.size()) {
        print_one_sided("left", *left[l++]);
        continue;
      }
      const TreeNode &a = *left[l], &b = *right[r];
      const bool less = by_path(&a, &b), greater = by_path(&b, &a);
      if (debug_)
        out_.put(fmt::format("Comparing {} to {}\n{}\n", a.path, b.path,
                             less      ? "left is less"
                             : greater ? "right is less"
                                       : "same"));
      if (less) {
        print_one_sided("left", a);
        ++l;
      } else if (greater) {
        print_one_sided("right", b);
        ++r;
      } else {
        print_delta(a, b);
        ++l;
        ++r;
      }
    }
  }
  void print_one_sided(const char* side, const TreeNode& n) {
    if (n.size > bytes_ || n.count > nodes_) {
      out_.put(fmt::format("Node {} found only in {} tree. Descendant size: {}. Descendant count: {}\n", n.path, side,
                           n.size, n.count));
    } else if (all_) {
      out_.put(fmt::format("Filtered {} node {} of size {}\n", side, n.path, n.size));
    }
  }
  void print_delta(const TreeNode& l, const TreeNode& r) {
    if (std::abs(r.size - l.size) > bytes_ || std::abs(r.count - l.count) > nodes_) {
      out_.put(fmt::format("Node {} found in both trees. Delta: {} bytes, {} descendants\n", l.path, r.size - l.size,
                           r.count - l.count));
    } else if (all_) {
      out_.put(fmt::format("Filtered node {} of left size {}, right size {}\n", l.path, l.size, r.size));
    }
  }

  TreeInfo left_, right_;
  int64_t bytes_, nodes_;
  bool all_, debug_, interactive_;
  Output& out_;
};

std::optional<TreeInfo> load(const std::string& path, Output& out) {
  using Clock = std::chrono::steady_clock;
  const auto seconds_since = [](Clock::time_point t) {
    return std::chrono::duration<double>(Clock::now() - t).count();
  };
  const auto begin = Clock::now();
  const auto snapshot = SnapshotTree::read(path);
  if (!snapshot) {
    out.flush();
    fmt::print(stderr, "Exception in thread \"main\" {}\n", snapshot.error());
    return std::nullopt;
  }
  out.put(fmt::format("Deserialized snapshot in {} in {:.6f} seconds\n", path.substr(path.rfind('/') + 1),
                      seconds_since(begin)));
  const auto read = Clock::now();
  TreeInfo info = tree_info(**snapshot);
  out.put(fmt::format("Processed data tree in {:.6f} seconds\n", seconds_since(read)));
  return info;
}

std::string summary(const TreeInfo& info) {
  std::string out = fmt::format("Node count: {}\nTotal size: {}\nMax depth: {}\n", info.by_path.size(),
                                info.by_path.at("").size, info.depths.size());
  for (size_t i = 0; i < info.depths.size(); ++i)
    out += fmt::format("Count of nodes at depth {}: {}\n", i, info.depths[i].size());
  return out + "\n";
}

int run_comparer(const Invocation& invocation, const Parsed&) {
  if (std::ranges::any_of(invocation.args, is_help_option)) return print_text(command_help(invocation));
  const auto args = parse_zk_args(invocation.args, kParsed);
  if (!args) {
    fmt::print(stderr, "{}\n", args.error().cause);
    fmt::print("{}", kComparerUsage);
    return kInvalidInvocation;
  }
  int32_t limits[2] = {};
  for (const size_t i : {0, 1}) {
    const std::string& text = *args->value(i == 0 ? "b" : "n");
    if (const auto limit = parse_integer<int32_t>(text)) {
      limits[i] = *limit;
      continue;
    }
    fmt::print(stderr, "Exception in thread \"main\" java.lang.NumberFormatException: For input string: \"{}\"\n",
               text);
    return 1;
  }
  Output out;
  out.put("Successfully parsed options!\n");
  auto left = load(*args->value("l"), out);
  if (!left) return 1;
  auto right = load(*args->value("r"), out);
  if (!right) return 1;
  out.put(summary(*left) + summary(*right));
  Comparison(std::move(*left), std::move(*right), limits[0], limits[1], args->has("d"), args->has("i"), out).run();
  return finish_output(out, 0);
}

constexpr Option kComparerOptions[] = {
    {.name = "left", .kind = ArgKind::kString, .metavar = "FILE", .help = "The first snapshot.", .short_name = 'l'},
    {.name = "right", .kind = ArgKind::kString, .metavar = "FILE", .help = "The second snapshot.", .short_name = 'r'},
    {.name = "bytes",
     .kind = ArgKind::kString,
     .metavar = "N",
     .help = "Print nodes whose subtrees differ by more than this many bytes of data.",
     .short_name = 'b'},
    {.name = "nodes",
     .kind = ArgKind::kString,
     .metavar = "N",
     .help = "Print nodes whose subtrees differ by more than this many nodes.",
     .short_name = 'n'},
    {.name = "debug", .help = "Also print each comparison and the nodes below the thresholds.", .short_name = 'd'},
    {.name = "interactive", .help = "Prompt for the depth or path to print.", .short_name = 'i'},
};

}  // namespace

const Command kZkSnapshotComparerCommand{
    .name = "zk-snapshot-comparer",
    .aliases = {"zkSnapshotComparer", "zkSnapshotComparer.sh", "org.apache.zookeeper.server.SnapshotComparer"},
    .summary = "Compare two ZooKeeper snapshots",
    .synopsis = "-l LEFT -r RIGHT -b BYTES -n NODES [-d] [-i]",
    .description =
        "For each tree depth, prints the nodes whose subtrees differ by more than the given number of bytes or nodes. "
        "This includes subtrees that exist in only one snapshot. The options -l, -r, -b and -n are required.",
    .options = kComparerOptions,
    .grammar = Grammar::kRaw,
    .run = run_comparer,
    .examples = "kz zk-snapshot-comparer -l snapshot.100000000 -r snapshot.200000000 -b 0 -n 0\n",
};

}  // namespace kz::cmd
