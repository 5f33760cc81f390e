#include "cmd/kafka/access/delegation_tokens.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ctime>

#include "cmd/cli/command_line.h"
#include "cmd/kafka/common/option_rules.h"
#include "cmd/process/logging.h"
#include "cmd/tool/java_text.h"
#include "cmd/tool/tool.h"
#include "core/admin/credentials.h"
#include "core/base/failure.h"
#include "core/bytes/base64.h"
#include "core/text/join.h"
#include "core/text/text.h"

namespace kz::cmd {
namespace {

using admin::TokenPrincipal;

constexpr Option kTokenOptions[] = {
    kBootstrapServerOption,
    kCommandConfigOption,
    {.name = "create", .help = "Create a token."},
    {.name = "describe", .help = "Show all tokens that you may describe, or the tokens of --owner-principal."},
    {.name = "expire", .help = "Expire a token."},
    {.name = "expiry-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help = "With --expire: milliseconds until the token expires; -1 expires it immediately.",
     .unit = Unit::kMilliseconds},
    {.name = "hmac", .kind = ArgKind::kString, .help = "With --renew and --expire: the HMAC of the token, in base64."},
    {.name = "max-life-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help = "With --create: maximum lifetime of the token in milliseconds, including renewals; -1 uses the broker's "
             "delegation.token.max.lifetime.ms.",
     .unit = Unit::kMilliseconds},
    kOutputOption,
    kWatchOption,
    {.name = "owner-principal",
     .kind = ArgKind::kString,
     .help = "Owner of the token, as TYPE:NAME. May be repeated with --describe.",
     .repeatable = true},
    {.name = "renew", .help = "Renew a token, which extends its expiry time."},
    {.name = "renew-time-period",
     .kind = ArgKind::kLong,
     .metavar = "Long",
     .help = "With --renew: milliseconds from now until the token expires; -1 uses the broker's "
             "delegation.token.expiry.time.ms.",
     .unit = Unit::kMilliseconds},
    {.name = "renewer-principal",
     .kind = ArgKind::kString,
     .help = "With --create: another principal that may renew the token, as TYPE:NAME.",
     .repeatable = true},
    kYesOption,
    kDryRunOption,
};

Fallible<void> check_token_usage(const Parsed& p) {
  OptionRules rules(p);
  rules.reject_if(only_one(p, {"create", "renew", "expire", "describe"}).empty(),
                  "Command must include exactly one action: --create, --renew, --expire or --describe");
  rules.require({"bootstrap-server", "command-config"});
  if (p.has("create")) rules.require({"max-life-time-period"});
  if (p.has("renew")) rules.require({"hmac", "renew-time-period"});
  if (p.has("expire")) rules.require({"hmac", "expiry-time-period"});
  rules.exclude("dry-run", {"create", "renew", "describe"});
  rules.exclude("create", {"hmac", "renew-time-period", "expiry-time-period"});
  rules.exclude("renew", {"renewer-principal", "max-life-time-period", "expiry-time-period", "owner-principal"});
  rules.exclude("expire", {"renew", "max-life-time-period", "renew-time-period", "owner-principal"});
  rules.exclude("describe", {"renew-time-period", "max-life-time-period", "hmac", "expiry-time-period"});
  rules.reject_if(p.has("create") && p.all("owner-principal").size() > 1, "--create takes only one --owner-principal");
  return rules.result();
}

std::string java_list(const std::vector<TokenPrincipal>& principals) { return "[" + join(principals, ", ") + "]"; }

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

// Decodes --hmac like java.util.Base64, with the same error messages. Padding is optional.
std::expected<std::string, ToolError> decode_hmac(std::string text) {
  const size_t digits = text.size();
  const auto illegal = std::ranges::find_if(
      text, [](unsigned char c) { return std::isalnum(c) == 0 && c != '+' && c != '/' && c != '='; });
  const std::string problem = digits == 1             ? "Input byte[] should at least have 2 bytes for base64 bytes"
                              : illegal != text.end() ? fmt::format("Illegal base64 character {:x}", *illegal)
                              : digits % 4 == 1       ? "Last unit does not have enough valid bits"
                                                      : "Input byte array has wrong 4-byte ending unit";
  if (const auto bytes = from_base64_optional_padding(text)) return *bytes;
  return std::unexpected(illegal_argument(problem, "--describe shows the HMAC of each token"));
}

// Formats the time in the local time zone, as in "2023-02-07T12:00".
std::string token_date(int64_t ms_since_epoch) {
  const std::time_t seconds = ms_since_epoch / 1000;
  std::tm local{};
  localtime_r(&seconds, &local);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M", &local)};
}

void print_tokens(Tool& tool, const std::vector<admin::DelegationToken>& tokens) {
  if (tool.format != Format::kClassic) {
    static constexpr Column kColumns[] = {
        {"token_id"}, {.key = "hmac", .wide = true}, {"owner"}, {"requester"}, {"renewers"}, {"issued"}, {"expires"},
        {"max_date"}};
    Rows rows(tool.format, kColumns);
    for (const auto& t : tokens) {
      std::vector<std::string> renewers;
      for (const TokenPrincipal& renewer : t.renewers) renewers.push_back(renewer.text());
      rows.add(t.id, to_base64(t.hmac), t.owner.text(), t.requester.text(), renewers, token_date(t.issue_ms),
               token_date(t.expiry_ms), token_date(t.max_ms));
    }
    return rows.print(tool.out);
  }
  const auto row = [&](const std::vector<std::string>& cells) {
    static constexpr size_t kWidths[] = {15, 30, 15, 15, 25, 15, 15, 15};
    std::string line;
    for (size_t i = 0; i < cells.size(); ++i) {
      line += (i == 0 ? "\n" : " ") + padded_cell(cells[i], kWidths[i]);
    }
    tool.out.line(line);
  };
  row({"TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"});
  for (const auto& t : tokens) {
    row({t.id, to_base64(t.hmac), t.owner.text(), t.requester.text(), java_list(t.renewers), token_date(t.issue_ms),
         token_date(t.expiry_ms), token_date(t.max_ms)});
  }
}

std::expected<int, ToolError> create_token(Tool& tool) {
  KZ_TRY(const auto renewers, token_principals(tool.options, "renewer-principal"));
  const int64_t lifetime_ms = tool.options.number("max-life-time-period");
  const bool classic = tool.format == Format::kClassic;
  if (classic) {
    tool.out.line("Calling create token operation with renewers :" + java_list(renewers) +
                  " , max-life-time-period :" + std::to_string(lifetime_ms));
  }
  KZ_TRY(const auto owners, token_principals(tool.options, "owner-principal"));
  const auto owner = owners.empty() ? std::nullopt : std::optional(owners.front());
  KZ_TRY(const auto token,
         or_execution_exception(tool.session.run(admin::create_delegation_token, {owner, renewers, lifetime_ms})));
  if (classic) tool.out.line("Created delegation token with tokenId : " + token.id);
  print_tokens(tool, {token});
  return 0;
}

// Runs --renew or --expire. `verb` and `period_label` are the parts of the output in which the two differ.
std::expected<int, ToolError> change_expiry(Tool& tool, decltype(&admin::renew_delegation_token) operation,
                                            const char* verb, const char* period_label, int64_t period_ms) {
  const std::string encoded = tool.options.get("hmac");
  const bool classic = tool.format == Format::kClassic;
  if (classic)
    tool.out.line(
        fmt::format("Calling {} token operation with hmac :{} , {}{}", verb, encoded, period_label, period_ms));
  KZ_TRY(const std::string hmac, decode_hmac(encoded));
  KZ_TRY(const int64_t expiry_ms, or_execution_exception(tool.session.run(operation, {hmac, period_ms})));
  if (classic) {
    tool.out.line("Completed " + std::string(verb) + " operation. New expiry date : " + token_date(expiry_ms));
  } else {
    static constexpr Column kColumns[] = {{"expires"}};
    Rows rows(tool.format, kColumns);
    rows.add(token_date(expiry_ms));
    rows.print(tool.out);
  }
  return 0;
}

std::expected<int, ToolError> renew_token(Tool& tool) {
  return change_expiry(tool, admin::renew_delegation_token, "renew",
                       "renew-time-period :", tool.options.number("renew-time-period"));
}

std::expected<int, ToolError> expire_token(Tool& tool) {
  const int64_t period_ms = tool.options.number("expiry-time-period");
  const std::string when = period_ms <= 0 ? "now" : "in " + std::to_string(period_ms) + " ms";
  if (const auto status = tool.confirm("expire the token " + when)) return *status;
  return change_expiry(tool, admin::expire_delegation_token, "expire", "expire-time-period :", period_ms);
}

std::expected<int, ToolError> describe_tokens(Tool& tool) {
  KZ_TRY(const auto owners, token_principals(tool.options, "owner-principal"));
  const bool classic = tool.format == Format::kClassic;
  if (classic) {
    tool.out.line(owners.empty() ? "Calling describe token operation for current user."
                                 : "Calling describe token operation for owners: " + java_list(owners));
  }
  KZ_TRY(const auto tokens, or_execution_exception(tool.session.run(admin::describe_delegation_tokens, owners)));
  if (classic) tool.out.put("Total number of tokens : " + std::to_string(tokens.size()));
  print_tokens(tool, tokens);
  return 0;
}

int run_delegation_tokens(const Invocation& invocation, const Parsed& parsed) {
  start_tool_logging();
  if (invocation.args.empty()) {
    return usage_and_die(invocation, "This tool helps to create, renew, expire, or describe delegation tokens.");
  }
  Parsed checked = parsed;
  // Under `kz COMMAND`, --command-config is optional, because the context in kz.toml may provide the credentials.
  if (invocation.by_own_name()) checked.values_.try_emplace("command-config", std::vector<std::string>{""});
  if (const auto valid = check_token_usage(checked); !valid) return usage_and_die(invocation, valid.error().text());
  const Steps steps = parsed.has("create")   ? create_token
                      : parsed.has("renew")  ? renew_token
                      : parsed.has("expire") ? expire_token
                                             : describe_tokens;
  return run_tool(invocation, parsed, parsed.get("bootstrap-server"), steps, print_caught);
}

}  // namespace

const Command kDelegationTokensCommand{
    .name = "delegation-tokens",
    .aliases = {"kafka-delegation-tokens", "kafka-delegation-tokens.sh", "kafka.admin.DelegationTokenCommand",
                "org.apache.kafka.tools.DelegationTokenCommand"},
    .summary = "Create, renew, expire and list delegation tokens",
    .synopsis =
        "--bootstrap-server HOSTS --command-config FILE (--create | --renew | --expire | --describe) [OPTION]...",
    .description =
        "Manages delegation tokens, which let a client authenticate as the token's owner. Brokers issue tokens only to "
        "authenticated clients. Compatible with kafka-delegation-tokens.sh.",
    .options = kTokenOptions,
    .grammar = Grammar::kJoptCaught,
    .run = run_delegation_tokens,
    .examples =
        "kz delegation-tokens --command-config admin.properties --create --max-life-time-period -1\n"
        "kz delegation-tokens --command-config admin.properties --describe\n",
    .watchable = "describe"};

}  // namespace kz::cmd
