#include "cmd/deploy/inspect_verbs.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdio>
#include <map>
#include <set>
#include <string_view>
#include <utility>

#include "cmd/deploy/operations/apply.h"
#include "cmd/deploy/operations/status.h"
#include "cmd/deploy/operations/survey.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/topology.h"
#include "core/base/result.h"
#include "core/text/join.h"

namespace kz::deploy {
namespace {

constexpr int kPlanHasChanges = 2;
constexpr int64_t kFollowPauseMs = 250;

cmd::Tone server_state_tone(const boost::json::value& state) {
  return state == "running" ? cmd::Tone::kGood : state == "changing" ? cmd::Tone::kWarning : cmd::Tone::kBad;
}

cmd::Tone drift_tone(const boost::json::value& drift) {
  return drift == "none" ? cmd::Tone::kPlain : cmd::Tone::kWarning;
}

constexpr cmd::Column kServerColumns[] = {{"host"}, {"role"},    {"id"},   {.key = "state", .tone = server_state_tone},
                                          {"pid"},  {"version"}, {"mode"}, {.key = "drift", .tone = drift_tone}};

// In the order of kServerColumns.
boost::json::array server_row(const ServerStatus& status) {
  using boost::json::value_from;
  return {status.server.host,
          role_name(status.server.role),
          status.id,
          status.state,
          value_from(status.pid),
          value_from(status.version),
          value_from(status.mode),
          value_from(status.drift)};
}

boost::json::value text_or_null(const std::string& text) {
  return text.empty() ? boost::json::value() : boost::json::value(text);
}

boost::json::value status_json(const ClusterSpec& spec, const DeploymentStatus& status) {
  boost::json::array servers;
  for (const ServerStatus& server : status.servers) {
    const boost::json::array row = server_row(server);
    boost::json::object object;
    for (size_t i = 0; i < row.size(); ++i) object[kServerColumns[i].key] = row[i];
    servers.push_back(std::move(object));
  }
  boost::json::value partitions;
  if (status.kafka) {
    partitions = boost::json::object{{"total", status.kafka->partition_count},
                                     {"under_replicated", status.kafka->under_replicated_count},
                                     {"offline", status.kafka->offline_count}};
  }
  return boost::json::object{{"name", spec.name},
                             {"cluster_id", text_or_null(status.kafka ? status.kafka->cluster_id : "")},
                             {"healthy", status.healthy()},
                             {"servers", std::move(servers)},
                             {"partitions", std::move(partitions)},
                             {"certificate_days_left", boost::json::value_from(status.certificate_days_left)},
                             {"locked_by", text_or_null(status.lock_owner)},
                             {"unfinished", text_or_null(status.unfinished)},
                             {"findings", findings_json(status.findings)}};
}

void print_status_text(const VerbCall& call, const DeploymentStatus& status) {
  cmd::Rows rows(cmd::Format::kTable, kServerColumns);
  for (const ServerStatus& server : status.servers) rows.add_values(server_row(server));
  rows.print(call.out);
  if (status.kafka) {
    call.out.line(fmt::format("\n{}, {} under-replicated, {} offline",
                              count_text(status.kafka->partition_count, "partition"),
                              status.kafka->under_replicated_count, status.kafka->offline_count));
  }
  if (const auto& days = status.certificate_days_left) {
    call.out.line(*days < 0 ? "A certificate has expired"
                            : "The first certificate expires in " + count_text(*days, "day"));
  }
  if (!status.lock_owner.empty()) {
    call.out.line("A run is in progress: " + status.lock_owner);
  } else if (!status.unfinished.empty()) {
    call.out.line(fmt::format("A run is unfinished; `{}` continues it.", call.command_line(status.unfinished)));
  }
  call.out.flush();
  call.frontend.print_findings(status.findings);
}

void put_with_prefix(cmd::Output& out, const std::string& prefix, std::string_view text) {
  if (prefix.empty()) out.put(text);
  while (!prefix.empty() && !text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    out.line(prefix + std::string(line));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  out.flush();
}

// A host that is not selected may then be down.
std::unique_ptr<Deployment> connect_selected(const VerbCall& call, const ClusterSpec& spec,
                                             const ServerFilter& selection) {
  const std::vector<ServerName> servers = selection.servers(spec);
  ClusterSpec selected = spec;
  std::erase_if(selected.hosts, [&servers](const HostSpec& host) {
    return std::ranges::count(servers, host.name, &ServerName::host) == 0;
  });
  return call.connect(std::move(selected));
}

}  // namespace

Fallible<int> run_check(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  Findings findings = check_spec(spec);
  if (!has_problem(findings)) {
    KZ_TRY(findings, check_cluster(*call.connect(std::move(spec))));
  }
  if (call.format != cmd::Format::kClassic) {
    cmd::print_document(call.out, call.format, findings_json(findings));
  } else {
    call.frontend.print_findings(findings);
    if (!has_problem(findings)) call.frontend.print("No problems found.");
  }
  return has_problem(findings) ? 1 : 0;
}

Fallible<int> run_plan_verb(const VerbCall& call) {
  KZ_TRY(ClusterSpec spec, call.load_spec());
  Plan plan{.findings = check_spec(spec)};
  if (!has_problem(plan.findings)) {
    KZ_TRY(plan, plan_cluster(*call.connect(std::move(spec)), call.options.has("overwrite-edits")));
  }
  const int status = has_problem(plan.findings) ? 1 : plan.empty() ? 0 : kPlanHasChanges;
  if (call.format != cmd::Format::kClassic) {
    cmd::print_document(call.out, call.format, plan_json(plan));
    return status;
  }
  if (!plan.empty()) call.frontend.print(plan_text(plan));
  call.frontend.print_findings(plan.findings);
  if (status == 0) call.frontend.print("No changes.");
  return status;
}

Fallible<int> run_status(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  KZ_TRY(const DeploymentStatus status, query_status(*call.connect(spec)));
  if (call.format == cmd::Format::kClassic) {
    print_status_text(call, status);
  } else {
    cmd::print_document(call.out, call.format, status_json(spec, status));
  }
  return status.healthy() ? 0 : 1;
}

Fallible<int> run_logs(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  const std::vector<ServerName> servers = call.selection().servers(spec);
  const std::unique_ptr<Deployment> deployment = connect_selected(call, spec, call.selection());
  const bool follow = call.options.has("follow");
  if (follow) KZ_RETURN_IF_ERROR(deployment->require_all_hosts());
  std::map<ServerName, std::string> cursors;
  std::set<ServerName> failed;
  while (true) {
    for (const ServerName& server : servers) {
      if (deployment->unreachable().contains(server.host) || failed.contains(server)) continue;
      const ReadLog request{server.role, call.options.number32("lines"), cursors[server]};
      const Fallible<LogChunk> chunk = deployment->call(server.host, request);
      if (!chunk) {
        fmt::print(stderr, "kz deploy: {}\n", chunk.error().what());
        failed.insert(server);
        continue;
      }
      cursors[server] = chunk->cursor;
      put_with_prefix(call.out, servers.size() > 1 ? server_label(server.host, server.role) + ": " : "", chunk->text);
    }
    if (!follow || call.out.reader_gone() || failed.size() == servers.size()) break;
    call.frontend.sleep(kFollowPauseMs);
  }
  KZ_RETURN_IF_ERROR(deployment->require_all_hosts());
  return failed.empty() ? 0 : 1;
}

Fallible<int> run_exec(const VerbCall& call) {
  KZ_TRY(const ClusterSpec spec, call.load_spec());
  const std::unique_ptr<Deployment> deployment = connect_selected(call, spec, call.selection());
  KZ_RETURN_IF_ERROR(deployment->require_no_foreign_host());
  const bool several = deployment->spec().hosts.size() > 1;
  const HostNames hosts = deployment->reachable();
  const RunCommand request{join(call.arguments, " ")};
  std::map<std::string, Fallible<CommandOutput>> results;
  for (const std::string& host : hosts) results.try_emplace(host);
  KZ_RETURN_IF_ERROR(deployment->for_each(hosts, [&](const HostSpec& host) -> Fallible<void> {
    results.at(host.name) = deployment->call(host.name, request);
    return {};
  }));

  cmd::Output errors(STDERR_FILENO);
  int status = 0;
  for (const std::string& host : hosts) {
    const Fallible<CommandOutput>& result = results.at(host);
    if (!result) {
      put_with_prefix(errors, "kz deploy: ", result.error().what());
      status = 1;
      continue;
    }
    const std::string prefix = several ? host + ": " : "";
    put_with_prefix(call.out, prefix, result->out);
    put_with_prefix(errors, prefix, result->err);
    if (result->status == 0) continue;
    if (several) put_with_prefix(errors, prefix, fmt::format("exit status {}", result->status));
    status = several ? 1 : result->status;
  }
  KZ_RETURN_IF_ERROR(deployment->require_all_hosts());
  return status;
}

}  // namespace kz::deploy
