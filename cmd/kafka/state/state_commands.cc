#include "cmd/kafka/state/state_commands.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>
#include <vector>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/state/state_file.h"
#include "cmd/kafka/state/state_plan.h"
#include "cmd/kafka/state/state_reader.h"
#include "cmd/kafka_client/plain_error.h"
#include "cmd/process/logging.h"
#include "cmd/tool/tool.h"
#include "core/admin/config_preview.h"
#include "core/admin/propagation.h"
#include "core/admin/run_all.h"
#include "core/text/escape.h"
#include "core/text/join.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

constexpr int kStateDiffersStatus = 2;
constexpr size_t kStateFileBytesMax = 64 << 20;

constexpr Option kExportOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "topic",
     .kind = ArgKind::kString,
     .metavar = "PATTERN",
     .help = "Export only the topics that match this regular expression, and the ACLs that name one of them."},
};

constexpr Option kApplyOptions[] = {
    kLocalServerOption,
    kCommandConfigOption,
    {.name = "prune", .help = "Delete the topics, ACLs and quotas that the file does not list."},
    kDryRunOption,
    kYesOption,
};

std::expected<int, ToolError> export_state(Tool& tool) {
  StateScope scope{tool.options.maybe("topic")};
  if (scope.pattern) {
    KZ_TRY(scope.filter, admin::TopicFilter::of_regex(*scope.pattern));
  }
  const auto in_scope = [&scope](const std::string& name) { return scope.has_topic(name); };
  KZ_TRY(ClusterState state,
         tool.session.run(read_cluster_state, {.describes = in_scope, .acls = true, .quotas = scope.has_quotas()}));
  state.scope = std::move(scope);
  tool.out.put(state_file_text(state));
  return 0;
}

std::unexpected<ToolError> state_tool_error(const Failure& problem) {
  return std::unexpected(message_only_error(problem.what(), problem.remedy));
}

enum class StatePass : uint8_t { kValidate, kApply };

// Plans and applies one file. Owned by the tool's steps. Main thread only.
class StateApplier {
 public:
  StateApplier(Tool& tool, const std::string& file, const ClusterState& wanted)
      : tool_(tool), file_(file), wanted_(wanted) {}

  std::expected<int, ToolError> run() {
    KZ_TRY(const Preview shown, preview());
    KZ_RETURN_IF_ERROR(send_checked_changes(shown, StatePass::kValidate));
    const std::vector<std::string> lines = shown.plan.lines();
    for (const std::string& line : lines) tool_.out.line(line);
    for (const std::string& loss : shown.losses) tool_.out.line("! " + loss);
    if (shown.plan.kept > 0)
      tool_.out.line(fmt::format("Not in the file, and kept without --prune: {}.", shown.plan.kept));
    if (lines.empty()) {
      tool_.out.line("No changes.");
      return 0;
    }
    const std::string changes = fmt::format("{} change{}", lines.size(), lines.size() == 1 ? "" : "s");
    if (tool_.options.has("dry-run")) {
      tool_.out.line("Would apply " + changes + ".");
      return kStateDiffersStatus;
    }
    tool_.out.flush();
    if (!shown.losses.empty() && !tool_.options.has("yes")) {
      if (!tool_.asks()) {
        return std::unexpected(message_only_error("the plan destroys records, so nothing was changed",
                                                  "check the lines that start with !, and confirm them with --yes"));
      }
      bool first = true;
      const auto basis = [&] {
        return std::exchange(first, false) ? shown.basis : preview().value_or(Preview()).basis;
      };
      if (const auto status = tool_.confirm_unchanged("apply " + changes, basis)) return *status;
    }
    if (Done applied = apply(shown); !applied) {
      append_separated(applied.error().hint, "; ",
                       "other changes may have been made, and the same command does the rest");
      return std::unexpected(applied.error());
    }
    tool_.out.line("Applied " + changes + ".");
    return 0;
  }

 private:
  struct Preview {
    StatePlan plan;
    std::vector<StateChange<admin::ConfigChangePlan>> settings;  // plan.settings, with the values that topics inherit
    std::vector<std::string> losses;                             // how the plan destroys records
    std::string basis;                                           // all that a confirmation is about
  };

  std::expected<Preview, ToolError> preview() {
    const auto listed = [this](const std::string& name) { return wanted_.topics && wanted_.topics->contains(name); };
    KZ_TRY(const ClusterState actual, tool_.session.run(read_cluster_state, {.describes = listed,
                                                                             .acls = wanted_.acls.has_value(),
                                                                             .quotas = wanted_.quotas.has_value()}));
    auto plan = plan_state(file_, wanted_, actual, tool_.options.has("prune") ? Prune::kYes : Prune::kNo);
    if (!plan) return state_tool_error(plan.error());
    Preview out{std::move(*plan)};
    const auto add_loss = [&](const std::string& topic, const std::string& loss) {
      out.losses.push_back("topic " + topic + ": " + loss);
      out.basis += actual.topics->at(topic).id.to_string();  // a topic that is created again has another id
    };
    KZ_TRY(const auto settings,
           send_each<admin::AdminResult<admin::ConfigChangePlan>>(out.plan.settings, admin::plan_config_change));
    for (size_t i = 0; i < settings.size(); ++i) {
      const auto& change = out.plan.settings[i];
      out.settings.push_back({*settings[i], change.text, change.line, change.settings});
      for (const std::string& loss : admin::data_loss_warnings(*settings[i])) add_loss(change.request.name, loss);
    }
    for (const auto& change : out.plan.deleted_topics) add_loss(change.request, "All its records will be deleted.");
    out.basis += join(out.plan.lines(), "\n") + join(out.losses, "\n");
    return out;
  }

  // Names the change that a broker rejected, and its line.
  template <class Request>
  std::unexpected<ToolError> rejected(const StateChange<Request>& change, const ToolError& error) const {
    const std::string reason = plain_error(error);
    uint32_t line = change.line;
    size_t longest = 0;  // retention.ms is a part of delete.retention.ms
    for (const auto& [key, setting] : change.settings) {
      if (key.size() <= longest || !reason.contains(key)) continue;
      longest = key.size();
      line = setting.line;
    }
    const std::string message = change.text.substr(2, change.text.find(": ") - 2) + ": " + reason;
    if (line == 0) return std::unexpected(message_only_error("cannot delete " + escape_controls(message), error.hint));
    return state_tool_error(state_failure(file_, line, message, error.hint).error());
  }

  // Runs `operation(client, request)` for all changes, several at a time. Stops after an error.
  template <class Result = admin::AdminResult<void>, class Request, class Operation>
  std::expected<std::vector<Result>, ToolError> send_each(const std::vector<StateChange<Request>>& changes,
                                                          Operation operation) {
    auto results = tool_.session.run([&](admin::Client& client) {
      std::vector<Task<Result>> calls;
      for (const auto& change : changes) calls.push_back(operation(client, change.request));
      return admin::run_in_batches(client, std::move(calls), admin::kStopOnError);
    });
    for (size_t i = 0; i < results.size(); ++i) {
      if (!results[i]) return rejected(changes[i], results[i].error());
    }
    return results;
  }

  // A controller works through all topics for each request, and limits the partitions of one.
  Done send_new_topics(std::span<const StateChange<admin::NewTopic>> rest, bool validate) {
    constexpr int64_t kPartitionsWanted = 500;
    while (!rest.empty()) {
      std::vector<admin::NewTopic> topics;
      for (int64_t partitions = 0; topics.size() < rest.size() && partitions < kPartitionsWanted;) {
        admin::NewTopic& topic = topics.emplace_back(rest[topics.size()].request);
        topic.validate_only = validate;
        partitions += std::max(topic.partitions, 1);
      }
      if (const auto created = tool_.session.run(admin::create_topics, topics); !created) {
        const std::vector<std::string> failed = created.error().details().failed_topics;
        const auto first =
            failed.empty() ? topics.begin() : std::ranges::find(topics, failed.front(), &admin::NewTopic::name);
        return rejected(rest[first == topics.end() ? 0 : first - topics.begin()], created.error());
      }
      rest = rest.subspan(topics.size());
    }
    return {};
  }

  // Sends the changes that brokers can also validate without applying them.
  Done send_checked_changes(const Preview& shown, StatePass pass) {
    const bool validate = pass == StatePass::kValidate;
    KZ_RETURN_IF_ERROR(send_new_topics(shown.plan.new_topics, validate));
    KZ_RETURN_IF_ERROR(
        send_each(shown.settings, validate ? admin::validate_config_change : admin::apply_config_change));
    KZ_RETURN_IF_ERROR(send_each(shown.plan.partitions, [validate](admin::Client& client, admin::NewPartitions topic) {
      return (validate ? admin::validate_add_partitions : admin::add_partitions)(client, {std::move(topic)});
    }));
    return send_quotas(shown.plan.quotas, validate);
  }

  Done send_quotas(std::span<const StateChange<admin::QuotaChange>> all, bool validate) {
    constexpr size_t kQuotasPerRequest = 500;  // Apache's broker writes one znode after the other
    for (const auto changes : all | std::views::chunk(kQuotasPerRequest)) {
      std::vector<admin::QuotaChange> requests;
      for (const auto& change : changes) requests.push_back(change.request);
      KZ_TRY(const auto results, tool_.session.run(admin::change_quotas, requests, validate));
      // An entity's quotas fail together, so prefer the one that the error names.
      std::optional<size_t> failed;
      for (size_t i = 0; i < results.size(); ++i) {
        const auto is_named = [&](const auto& quota) { return results[i].error().message.contains(quota.first); };
        if (results[i]) continue;
        if (!failed ||
            (requests[i].entity == requests[*failed].entity && std::ranges::any_of(requests[i].set, is_named)))
          failed = i;
      }
      if (failed) return rejected(changes[*failed], results[*failed].error());
    }
    return {};
  }

  // One request, so that an ACL cannot lock the user out of the rest.
  Done send_acls(const std::vector<StateChange<StateAcl>>& changes, decltype(&admin::create_acls) operation) {
    if (changes.empty()) return {};
    admin::Acls acls;
    for (const auto& change : changes) acls[change.request.first].insert(change.request.second);
    const auto results = tool_.session.run(operation, acls);
    auto change = changes.begin();  // sorted like `acls`
    auto result = results.begin();
    for (const auto& [resource, entries] : acls) {
      if (!*result) return rejected(*change, result->error());
      change += std::ssize(entries);
      ++result;
    }
    tool_.session.wait(admin::await_acls, {acls.rbegin()->first});
    return {};
  }

  Done apply(const Preview& shown) {
    const StatePlan& plan = shown.plan;
    KZ_RETURN_IF_ERROR(send_checked_changes(shown, StatePass::kApply));
    std::vector<std::string> created, deleted;
    for (const auto& change : plan.new_topics) created.push_back(change.request.name);
    for (const auto& change : plan.deleted_topics) deleted.push_back(change.request);
    if (!deleted.empty()) KZ_RETURN_IF_ERROR(tool_.session.run(admin::delete_topics, deleted));

    // The next command may reach another broker. Changes arrive there in order, so the last of a kind stands for all.
    if (!created.empty()) tool_.session.wait(admin::await_topics, created, 1);
    if (!deleted.empty()) tool_.session.wait(admin::await_topics, deleted, 0);
    if (!plan.settings.empty())
      tool_.session.wait(admin::await_configs, kafka::config_resource::kTopic, plan.settings.back().request.name);
    if (!plan.partitions.empty()) {
      const admin::NewPartitions& last = plan.partitions.back().request;
      tool_.session.wait(admin::await_topics, {last.topic}, static_cast<size_t>(last.total));
    }
    KZ_RETURN_IF_ERROR(send_acls(plan.new_acls, admin::create_acls));
    return send_acls(plan.deleted_acls, admin::delete_acls);
  }

  Tool& tool_;
  const std::string& file_;
  const ClusterState& wanted_;
};

int run_export(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  if (!parsed.words().empty()) {
    return report_usage_error(invocation, {"unexpected argument '" + parsed.words()[0] + "'", "",
                                           "select topics with --topic PATTERN, and save the output with > FILE"});
  }
  if (parsed.maybe("topic") == "")
    return report_usage_error(invocation, {"the pattern of --topic is empty", "", "omit it to export everything"});
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), export_state, print_uncaught);
}

int run_state_apply(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging(LogLayout::kKafkaTool, log::Level::kError);
  if (parsed.words().size() != 1)
    return report_usage_error(invocation, {"name exactly one file", "", suggest({"kz", "export"}) + " prints one"});
  const std::string& file = parsed.words()[0];
  const auto steps = [&file](Tool& tool) -> std::expected<int, ToolError> {
    const auto wanted = with_context(storage::posix_fs().read_file(file, kStateFileBytesMax), "cannot read " + file)
                            .and_then([&file](const std::string& text) { return parse_state_file(file, text); });
    if (!wanted) return state_tool_error(wanted.error());
    return StateApplier(tool, file, *wanted).run();
  };
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_uncaught);
}

}  // namespace

const Command kExportCommand{
    .name = "export",
    .aliases = {},
    .summary = "Print topics, ACLs and quotas as TOML",
    .synopsis = "[--topic PATTERN]",
    .description =
        "Prints the topics with their own settings, the ACLs and the quotas as sorted TOML, which `kz apply` reads. "
        "The output has no secrets, internal topics or replication throttles, and neither a time nor the cluster's "
        "name. With --topic, it records the pattern, and `kz apply --prune` deletes nothing outside it.",
    .options = kExportOptions,
    .grammar = Grammar::kPlain,
    .run = run_export,
    .examples =
        "kz export > state.toml\n"
        "kz export --topic 'orders.*' > orders.toml\n"};

const Command kApplyCommand{
    .name = "apply",
    .aliases = {},
    .summary = "Make topics, ACLs and quotas match a file",
    .synopsis = "FILE [--prune] [--dry-run] [--yes]",
    .description =
        "Makes the cluster match a file in the format of `kz export`. It checks the whole file, prints its plan, and "
        "then applies it. Running it again, also after a failure, does only what is left. A listed topic loses the "
        "settings that the file does not have. Topics, ACLs and quotas are deleted only with --prune, only inside the "
        "file's pattern, and only if the file has a section of that kind. A change that destroys records needs a "
        "confirmation or --yes, in a script too."
        "\n\n"
        "Exits with status 0 on success, and 1 after an error. With --dry-run, exits with 2 if there are changes.",
    .options = kApplyOptions,
    .grammar = Grammar::kPlain,
    .run = run_state_apply,
    .examples =
        "kz apply state.toml --dry-run\n"
        "kz apply state.toml --prune\n"};

}  // namespace kz::cmd
