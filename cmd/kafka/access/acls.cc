#include "cmd/kafka/access/acls.h"

#include <iostream>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "core/kafka/message/create_acls.h"
#include "core/kafka/message/delete_acls.h"
#include "core/kafka/message/describe_acls.h"

namespace kz::cmd {
namespace {

using admin::AdminError;
using kafka::ErrorCode;

// Entries of users as a resource came with the third version (KIP-373).
int16_t acl_version(kafka::ResourceType type) { return type == kafka::ResourceType::kUser ? 3 : 1; }

class BrokerAcls final : public AclStore {
 public:
  explicit BrokerAcls(AdminSession& session) : session_(session) {}

  Done add(const AclResource& resource, const AclSet& entries) override {
    const auto answer = session_.ask<kafka::CreateAclsRequest, kafka::CreateAclsResponse>(
        "createAcls", admin::Route::any(), acl_version(resource.type), [&](int16_t) {
          kafka::CreateAclsRequest request;
          for (const AclEntry& e : entries) {
            request.creations.push_back({static_cast<int8_t>(resource.type), resource.name,
                                         static_cast<int8_t>(resource.pattern), e.principal, e.host,
                                         static_cast<int8_t>(e.operation), static_cast<int8_t>(e.permission)});
          }
          return request;
        });
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    return first_error(answer->body.results);
  }

  Done remove(const AclResource& filter, const AclSet& entries) override {
    const auto answer = session_.ask<kafka::DeleteAclsRequest, kafka::DeleteAclsResponse>(
        "deleteAcls", admin::Route::any(), acl_version(filter.type), [&](int16_t) {
          kafka::DeleteAclsRequest request;
          const auto type = static_cast<int8_t>(filter.type), pattern = static_cast<int8_t>(filter.pattern);
          for (const AclEntry& e : entries) {
            request.filters.push_back({type, filter.name, pattern, e.principal, e.host,
                                       static_cast<int8_t>(e.operation), static_cast<int8_t>(e.permission)});
          }
          if (entries.empty()) request.filters.push_back({type, filter.name, pattern, {}, {}, kAnything, kAnything});
          return request;
        });
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    for (const auto& r : answer->body.filter_results) {
      if (auto done = first_error(r.matching_acls); !done) return done;
    }
    return first_error(answer->body.filter_results);
  }

  std::expected<Acls, ToolError> find(const std::vector<AclResource>& filters) override {
    Acls out;
    if (filters.empty()) {
      if (auto done = describe({}, out); !done) return std::unexpected(done.error());
    }
    for (const AclResource& filter : filters) {
      if (auto done = describe(filter, out); !done) return std::unexpected(done.error());
    }
    return out;
  }

 private:
  static constexpr int8_t kAnything = 1;  // ANY of all four enumerations

  template <class Parts>
  static Done first_error(const Parts& parts) {
    for (const auto& part : parts) {
      if (part.error_code == ErrorCode::kNone) continue;
      return std::unexpected(execution_exception(AdminError::of(part.error_code, part.error_message)));
    }
    return {};
  }

  Done describe(const std::optional<AclResource>& filter, Acls& out) {
    const auto answer = session_.ask<kafka::DescribeAclsRequest, kafka::DescribeAclsResponse>(
        "describeAcls", admin::Route::any(), acl_version(filter ? filter->type : kafka::ResourceType::kAny),
        [&](int16_t) {
          kafka::DescribeAclsRequest request{kAnything, {}, kAnything, {}, {}, kAnything, kAnything};
          if (filter) {
            request.resource_type_filter = static_cast<int8_t>(filter->type);
            request.resource_name_filter = filter->name;
            request.pattern_type_filter = static_cast<int8_t>(filter->pattern);
          }
          return request;
        });
    if (!answer) return std::unexpected(execution_exception(answer.error()));
    if (answer->body.error_code != ErrorCode::kNone) {
      return std::unexpected(execution_exception(AdminError::of(answer->body.error_code, answer->body.error_message)));
    }
    for (const auto& r : answer->body.resources) {
      auto& entries = out[{static_cast<kafka::ResourceType>(r.resource_type),
                           static_cast<kafka::PatternType>(r.pattern_type), r.resource_name}];
      for (const auto& a : r.acls) {
        entries.insert({a.principal, a.host, static_cast<kafka::AclOperation>(a.operation),
                        static_cast<kafka::AclPermission>(a.permission_type)});
      }
    }
    return {};
  }

  AdminSession& session_;
};

int print_acl_error(Output& out, const ToolError& e) {
  out.line("Error while executing ACL command: " + e.message);
  put_stack_trace(out, e);
  return finish_output(out, 1);
}

int acl_value_error(const UsageError& e) { return print_value_error(e, print_acl_error); }

std::string entry_lines(const AclSet& entries) {
  std::vector<std::string> lines;
  for (const AclEntry& e : entries) lines.push_back("\t" + e.text());
  return " \n " + joined(lines, "\n") + " \n";
}

// The steps, wherever the entries are kept.
class AclSteps {
 public:
  AclSteps(AclStore& store, const AclRequest& request, const Parsed& options, Format format, Output& out)
      : store_(store), request_(request), o_(options), format_(format), out_(out) {}

  Done run() {
    if (o_.has("dry-run") && !o_.has("list")) return tell_changes();
    if (o_.has("add")) {
      for (const auto& [resource, entries] : request_.entries) {
        if (classic()) out_.line("Adding ACLs for resource `" + resource.text() + "`:" + entry_lines(entries));
        if (auto done = store_.add(resource, entries); !done) return done;
      }
    } else if (o_.has("remove")) {
      for (const auto& [filter, entries] : request_.entries) {
        if (!confirmed(filter, entries)) continue;
        if (auto done = store_.remove(filter, entries); !done) return done;
      }
    }
    return list();
  }

 private:
  bool classic() const { return format_ == Format::kClassic; }

  // The entries that would come or go, and no others.
  Done tell_changes() {
    const bool add = o_.has("add");
    Acls changes;
    for (const auto& [filter, entries] : request_.entries) {
      const auto now = store_.find({filter});
      if (!now) return std::unexpected(now.error());
      if (add) {
        AclSet missing = entries;
        if (const auto there = now->find(filter); there != now->end()) {
          std::erase_if(missing, [&](const AclEntry& e) { return there->second.contains(e); });
        }
        if (!missing.empty()) changes[filter] = std::move(missing);
        continue;
      }
      for (const auto& [resource, theirs] : *now) {
        for (const AclEntry& e : theirs) {
          if (entries.empty() || entries.contains(e)) changes[resource].insert(e);
        }
      }
    }
    if (!classic()) {
      list_rows(changes);
      return {};
    }
    for (const auto& [resource, entries] : changes) {
      out_.line((add ? "Would add ACLs for resource `" : "Would remove ACLs from resource `") + resource.text() +
                "`:" + entry_lines(entries));
    }
    if (changes.empty()) out_.line("Would change nothing.");
    return {};
  }

  bool confirmed(const AclResource& filter, const AclSet& entries) {
    if (o_.has("force")) return true;
    const std::string where = "resource filter `" + filter.text() + "`? (y/n)";
    Output errors(2);
    Output& asks = classic() ? out_ : errors;
    asks.line(entries.empty() ? "Are you sure you want to delete all ACLs for " + where
                              : "Are you sure you want to remove ACLs:" + entry_lines(entries) + " from " + where);
    asks.flush();
    std::string answer;
    return std::getline(std::cin, answer) && is_affirmative(answer);
  }

  Done list() {
    const auto all = store_.find(request_.filters);
    if (!all) return std::unexpected(all.error());
    if (!classic()) {
      list_rows(*all);
      return {};
    }
    if (request_.principals.empty()) list_entries(*all, nullptr);
    for (const std::string& principal : request_.principals) {
      out_.line("ACLs for principal `" + principal + "`");
      list_entries(*all, &principal);
    }
    return {};
  }

  void list_entries(const Acls& all, const std::string* principal) {
    for (const auto& [resource, entries] : all) {
      AclSet shown = entries;
      if (principal != nullptr) std::erase_if(shown, [&](const AclEntry& e) { return e.principal != *principal; });
      if (shown.empty()) continue;
      out_.line("Current ACLs for resource `" + resource.text() + "`:" + entry_lines(shown));
    }
  }

  void list_rows(const Acls& all) {
    static constexpr Column kColumns[] = {{"resource_type"}, {"name"},      {"pattern_type"}, {"principal"},
                                          {"host"},          {"operation"}, {"permission"}};
    Rows rows(format_, kColumns);
    const auto& wanted = request_.principals;
    for (const auto& [r, entries] : all) {
      for (const AclEntry& e : entries) {
        if (!wanted.empty() && std::find(wanted.begin(), wanted.end(), e.principal) == wanted.end()) continue;
        rows.add(std::string(kafka::resource_constant(r.type)), r.name, std::string(kafka::pattern_constant(r.pattern)),
                 e.principal, e.host, std::string(kafka::operation_constant(e.operation)),
                 std::string(kafka::permission_constant(e.permission)));
      }
    }
    rows.print(out_);
  }

  AclStore& store_;
  const AclRequest& request_;
  const Parsed& o_;
  Format format_;
  Output& out_;
};

int run_acls(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) return usage_and_die(invocation, "This tool helps to manage acls on kafka.");
  if (invocation.by_own_name() && !parsed.has("bootstrap-server") && !parsed.has("authorizer-properties")) {
    return usage_and_die(invocation,
                         "Missing required argument \"[bootstrap-server]\"");  // the original asks for the other
  }
  const auto request = read_acl_request(parsed);
  if (request && !request->problem.empty()) return usage_and_die(invocation, request->problem);
  const Format format = format_of(parsed.get("output"));
  Output out;
  if (!request) return end_with_error(invocation, out, format, request.error(), print_acl_error);
  if (parsed.has("bootstrap-server")) {
    const auto steps = [&](Tool& tool) -> std::expected<int, ToolError> {
      BrokerAcls store(tool.session);
      const Done done = AclSteps(store, *request, parsed, tool.format, tool.out).run();
      if (!done) return std::unexpected(done.error());
      return 0;
    };
    return run_caught_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_acl_error);
  }
  std::fputs(
      "Warning: support for ACL configuration directly through the authorizer is deprecated and will be removed in a "
      "future release. Please use --bootstrap-server instead to set ACLs through the admin client.\n",
      stderr);
  auto store = acls_in_zookeeper(parsed);
  const Done done = store ? AclSteps(**store, *request, parsed, format, out).run() : std::unexpected(store.error());
  return done ? finish_output(out, 0) : end_with_error(invocation, out, format, done.error(), print_acl_error);
}

}  // namespace

const Command kAclsCommand{
    .name = "acls",
    .aliases = {"kafka-acls", "kafka-acls.sh", "kafka.admin.AclCommand", "org.apache.kafka.tools.AclCommand"},
    .summary = "List, add and remove ACLs",
    .synopsis = "--bootstrap-server HOSTS (--list | --add | --remove) [--topic NAME]... [--allow-principal USER]...",
    .description =
        "Shows the entries of an authorizer's lists, adds and removes them, through the brokers or, with "
        "--authorizer-properties, on the znodes themselves, as Apache's kafka-acls.sh does.",
    .options = acl_option_table(),
    .grammar = Grammar::kJoptUncaught,
    .run = run_acls,
    .value_error = acl_value_error,
    .examples =
        "kz acls --list\n"
        "kz acls --add --allow-principal User:alice --consumer --topic orders --group billing\n"
        "kz acls --remove --allow-principal User:alice --operation Read --topic orders\n"};

}  // namespace kz::cmd
