#include "cmd/kafka/access/delegation_tokens.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ctime>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/java_text.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/kafka/common/tool.h"
#include "cmd/kafka/common/value_errors.h"
#include "cmd/process/logging.h"
#include "core/bytes/base64.h"
#include "core/kafka/message/create_delegation_token.h"
#include "core/kafka/message/describe_delegation_token.h"
#include "core/kafka/message/expire_delegation_token.h"
#include "core/kafka/message/renew_delegation_token.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using admin::AdminError;
using admin::Route;
using kafka::ErrorCode;

constexpr Option kTokenOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
    {.name = "create", .help = "Create a token."},
    {.name = "describe", .help = "Show tokens: one's own and those that one may see, or those of --owner-principal."},
    {.name = "expire", .help = "Let a token end."},
    {.name = "expiry-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help = "With --expire: milliseconds until then; -1 for at once."},
    {.name = "hmac", .kind = ArgKind::kString, .help = "With --renew and --expire: the token's HMAC."},
    {.name = "max-life-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help =
         "With --create: milliseconds for which the token can be renewed; -1 for delegation.token.max.lifetime.ms."},
    kOutputOption,
    {.name = "owner-principal",
     .kind = ArgKind::kString,
     .help = "Whose token, as TYPE:NAME; with --describe several.",
     .repeatable = true},
    {.name = "renew", .help = "Let a token live on."},
    {.name = "renew-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help = "With --renew: milliseconds from now; -1 for delegation.token.expiry.time.ms."},
    {.name = "renewer-principal",
     .kind = ArgKind::kString,
     .help = "With --create: who else may renew it, as TYPE:NAME.",
     .repeatable = true},
    kYesOption,
    kDryRunOption,
};

int print_token_error(Output& out, const ToolError& e) {
  out.line("Error while executing delegation token command : " + e.message);
  const int status = finish_output(out, 1);
  log::Logger("kafka.admin.DelegationTokenCommand$").error("{}\n{}", e.to_string(), e.trace);
  return status;
}

int token_value_error(const UsageError& e) {
  return is_client_option_error(e) ? report_value_error(e) : print_value_error(e, print_token_error);
}

std::string token_usage_problem(const Parsed& p) {
  if (only_one(p, {"create", "renew", "expire", "describe"}).empty()) {
    return "Command must include exactly one action: --create, --renew, --expire or --describe";
  }
  const auto needed = [&](const char* action, OptionNames names) {
    return p.has(action) ? missing_argument(p, names) : std::string();
  };
  for (const std::string& problem :
       {missing_argument(p, {"bootstrap-server", "command-config"}), needed("create", {"max-life-time-period"}),
        needed("renew", {"hmac", "renew-time-period"}), needed("expire", {"hmac", "expiry-time-period"}),
        conflicting_option(p, "dry-run", {"create", "renew", "describe"}),
        conflicting_option(p, "create", {"hmac", "renew-time-period", "expiry-time-period"}),
        conflicting_option(p, "renew",
                           {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"}),
        conflicting_option(p, "expire", {"renew", "max-life-time-period", "renew-time-period", "owner-principal"}),
        conflicting_option(p, "describe",
                           {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"})}) {
    if (!problem.empty()) return problem;
  }
  return {};
}

struct TokenPrincipal {
  std::string type, name;
  std::string text() const { return type + ":" + name; }
};
std::string java_list(const std::vector<TokenPrincipal>& principals) {
  std::vector<std::string> names;
  for (const auto& p : principals) names.push_back(p.text());
  return "[" + joined(names, ", ") + "]";
}

std::expected<std::vector<TokenPrincipal>, ToolError> token_principals(const Parsed& p, const char* option) {
  std::vector<TokenPrincipal> out;
  for (const std::string& given : p.all(option)) {
    const std::string text(trim(given));
    const size_t colon = text.find(':');
    if (colon == std::string::npos) {
      return std::unexpected(illegal_argument("expected a string in format principalType:principalName but got " + text,
                                              "for example User:alice"));
    }
    out.push_back({text.substr(0, colon), text.substr(colon + 1)});
  }
  return out;
}

std::expected<Slice, ToolError> token_hmac(std::string text) {
  const size_t digits = text.size();
  const auto foreign = std::ranges::find_if(
      text, [](unsigned char c) { return std::isalnum(c) == 0 && c != '+' && c != '/' && c != '='; });
  // As java.util.Base64 does: the end may lack its padding.
  const std::string problem = digits == 1             ? "Input byte[] should at least have 2 bytes for base64 bytes"
                              : foreign != text.end() ? fmt::format("Illegal base64 character {:x}", *foreign)
                              : digits % 4 == 1       ? "Last unit does not have enough valid bits"
                                                      : "Input byte array has wrong 4-byte ending unit";
  text.append((4 - digits % 4) % 4, '=');
  if (const auto bytes = from_base64(text)) return Slice::copy_of(*bytes);
  return std::unexpected(illegal_argument(problem, "--describe shows the HMAC of tokens"));
}

// "2023-02-07T12:00", local time.
std::string token_date(int64_t ms_since_epoch) {
  const std::time_t seconds = ms_since_epoch / 1000;
  std::tm local{};
  localtime_r(&seconds, &local);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M", &local)};
}

struct TokenView {
  std::string id, hmac;
  TokenPrincipal owner, requester;
  std::vector<TokenPrincipal> renewers;
  int64_t issued = 0, expires = 0, max = 0;
};

void print_tokens(Tool& tool, const std::vector<TokenView>& tokens) {
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {{"token_id"}, {"hmac", true}, {"owner"},   {"requester"},
                                          {"renewers"}, {"issued"},     {"expires"}, {"max_date"}};
    Rows rows(tool.format, kColumns);
    for (const auto& t : tokens) {
      std::vector<std::string> renewers;
      for (const auto& r : t.renewers) renewers.push_back(r.text());
      rows.add(t.id, t.hmac, t.owner.text(), t.requester.text(), renewers, token_date(t.issued), token_date(t.expires),
               token_date(t.max));
    }
    return rows.print(tool.out);
  }
  const auto row = [&](const std::vector<std::string>& cells) {
    static constexpr size_t kWidths[] = {15, 30, 15, 15, 25, 15, 15, 15};
    std::string line;
    for (size_t i = 0; i < cells.size(); ++i) {
      line += (i == 0 ? "\n" : " ") + cells[i];
      if (cells[i].size() < kWidths[i]) line.append(kWidths[i] - cells[i].size(), ' ');
    }
    tool.out.put(line);
  };
  row({"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
  for (const auto& t : tokens) {
    row({t.id, t.hmac, t.owner.text(), t.requester.text(), java_list(t.renewers), token_date(t.issued),
         token_date(t.expires), token_date(t.max)});
    tool.out.line("");
  }
}

std::expected<int, ToolError> create_token(Tool& tool) {
  const auto renewers = token_principals(tool.options, "renewer-principal");
  if (!renewers) return std::unexpected(renewers.error());
  const int64_t life = tool.options.number("max-life-time-period");
  const bool classic = tool.format == Format::kClassic;
  if (classic) {
    tool.out.line("Calling create token operation with renewers :" + java_list(*renewers) +
                  " , max-life-time-period :" + std::to_string(life));
  }
  const auto owners = token_principals(tool.options, "owner-principal");
  if (!owners) return std::unexpected(owners.error());
  const auto answer = tool.session.ask<kafka::CreateDelegationTokenRequest, kafka::CreateDelegationTokenResponse>(
      "createDelegationToken", Route::any(), owners->empty() ? 0 : 3, [&](int16_t) {
        kafka::CreateDelegationTokenRequest request;
        for (const auto& r : *renewers) request.renewers.push_back({r.type, r.name});
        if (!owners->empty()) {
          request.owner_principal_type = owners->front().type;
          request.owner_principal_name = owners->front().name;
        }
        request.max_lifetime_ms = life;
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  const auto& t = answer->body;
  if (t.error_code != ErrorCode::kNone) return std::unexpected(execution_exception(AdminError::of(t.error_code)));
  if (classic) tool.out.line("Created delegation token with tokenId : " + t.token_id);
  const TokenPrincipal owner{t.principal_type, t.principal_name};
  const TokenPrincipal requester{t.token_requester_principal_type, t.token_requester_principal_name};
  print_tokens(tool, {{t.token_id, to_base64(t.hmac.text()), owner, requester.type.empty() ? owner : requester,
                       *renewers, t.issue_timestamp_ms, t.expiry_timestamp_ms, t.max_timestamp_ms}});
  return 0;
}

// Renewing and expiring differ in names alone.
template <class Req, class Resp, class Make>
std::expected<int, ToolError> change_end(Tool& tool, const char* call, const char* verb, const std::string& period,
                                         Make make) {
  const std::string given = tool.options.get("hmac");
  const bool classic = tool.format == Format::kClassic;
  if (classic) tool.out.line("Calling " + std::string(verb) + " token operation with hmac :" + given + period);
  const auto hmac = token_hmac(given);
  if (!hmac) return std::unexpected(hmac.error());
  const auto answer = tool.session.ask<Req, Resp>(call, Route::any(), 0, [&](int16_t) { return make(*hmac); });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(execution_exception(AdminError::of(answer->body.error_code)));
  }
  const std::string date = token_date(answer->body.expiry_timestamp_ms);
  if (classic) {
    tool.out.line("Completed " + std::string(verb) + " operation. New expiry date : " + date);
  } else {
    static constexpr Column kColumns[] = {{"expires"}};
    Rows rows(tool.format, kColumns);
    rows.add(date);
    rows.print(tool.out);
  }
  return 0;
}

std::expected<int, ToolError> renew_token(Tool& tool) {
  const int64_t ms = tool.options.number("renew-time-period");
  return change_end<kafka::RenewDelegationTokenRequest, kafka::RenewDelegationTokenResponse>(
      tool, "renewDelegationToken", "renew", " , renew-time-period :" + std::to_string(ms),
      [ms](const Slice& hmac) { return kafka::RenewDelegationTokenRequest{hmac, ms}; });
}

std::expected<int, ToolError> expire_token(Tool& tool) {
  const int64_t ms = tool.options.number("expiry-time-period");
  if (const auto status =
          tool.confirm("let the token expire " + (ms <= 0 ? "now" : "in " + std::to_string(ms) + " ms")))
    return *status;
  return change_end<kafka::ExpireDelegationTokenRequest, kafka::ExpireDelegationTokenResponse>(
      tool, "expireDelegationToken", "expire", " , expire-time-period : " + std::to_string(ms),
      [ms](const Slice& hmac) { return kafka::ExpireDelegationTokenRequest{hmac, ms}; });
}

std::expected<int, ToolError> describe_tokens(Tool& tool) {
  const auto owners = token_principals(tool.options, "owner-principal");
  if (!owners) return std::unexpected(owners.error());
  const bool classic = tool.format == Format::kClassic;
  if (classic) {
    tool.out.line(owners->empty() ? "Calling describe token operation for current user."
                                  : "Calling describe token operation for owners :" + java_list(*owners));
  }
  const auto answer = tool.session.ask<kafka::DescribeDelegationTokenRequest, kafka::DescribeDelegationTokenResponse>(
      "describeDelegationToken", Route::any(), 0, [&](int16_t) {
        kafka::DescribeDelegationTokenRequest request;
        if (owners->empty()) request.owners.reset();
        for (const auto& o : *owners) request.owners->push_back({o.type, o.name});
        return request;
      });
  if (!answer) return std::unexpected(execution_exception(answer.error()));
  if (answer->body.error_code != ErrorCode::kNone) {
    return std::unexpected(execution_exception(AdminError::of(answer->body.error_code)));
  }
  std::vector<TokenView> tokens;
  for (const auto& t : answer->body.tokens) {
    const TokenPrincipal owner{t.principal_type, t.principal_name};
    const TokenPrincipal requester{t.token_requester_principal_type, t.token_requester_principal_name};
    TokenView& view = tokens.emplace_back(TokenView{t.token_id,
                                                    to_base64(t.hmac.text()),
                                                    owner,
                                                    requester.type.empty() ? owner : requester,
                                                    {},
                                                    t.issue_timestamp,
                                                    t.expiry_timestamp,
                                                    t.max_timestamp});
    for (const auto& r : t.renewers) view.renewers.push_back({r.principal_type, r.principal_name});
  }
  if (classic) tool.out.line("Total number of tokens : " + std::to_string(tokens.size()));
  print_tokens(tool, tokens);
  return 0;
}

int run_delegation_tokens(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation, "This tool helps to create, renew, expire, or describe delegation tokens.");
  }
  Parsed checked = parsed;
  // The context of kz.toml, too, may say how to log in.
  if (invocation.by_own_name()) checked.values_.try_emplace("command-config", std::vector<std::string>{""});
  if (const std::string problem = token_usage_problem(checked); !problem.empty()) {
    return usage_and_die(invocation, problem);
  }
  const Steps steps = parsed.has("create")   ? create_token
                      : parsed.has("renew")  ? renew_token
                      : parsed.has("expire") ? expire_token
                                             : describe_tokens;
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_token_error);
}

}  // namespace

const Command kDelegationTokensCommand{
    .name = "delegation-tokens",
    .aliases = {"kafka-delegation-tokens", "kafka-delegation-tokens.sh", "kafka.admin.DelegationTokenCommand",
                "org.apache.kafka.tools.DelegationTokenCommand"},
    .summary = "Create, renew, expire and list delegation tokens",
    .synopsis =
        "--bootstrap-server HOSTS --command-config FILE (--create | --renew | --expire | --describe) [OPTION]...",
    .description = "As Apache's kafka-delegation-tokens.sh does. Brokers give tokens to clients that have logged in.",
    .options = kTokenOptions,
    .grammar = Grammar::kJoptUncaught,
    .run = run_delegation_tokens,
    .value_error = token_value_error,
    .examples =
        "kz delegation-tokens --command-config admin.properties --create --max-life-time-period -1\n"
        "kz delegation-tokens --command-config admin.properties --describe\n"};

}  // namespace kz::cmd
