#include "cmd/dev/dev_verbs.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <cstdlib>

#include "cmd/cli/command_line.h"
#include "cmd/cli/option_table.h"
#include "cmd/terminal/rows.h"
#include "cmd/ui/api/common/call.h"
#include "core/base/failure.h"
#include "core/text/join.h"
#include "core/text/url_encoding.h"
#include "net/http/http_server.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

namespace json = boost::json;

void print_servers(Output& out, Format format, const json::value& status) {
  static constexpr Column kColumns[] = {{"name"}, {"server", true}, {"broker", true}, {"id", true},
                                        {"host"}, {"port"},         {"state"},        {"role"}};
  Rows rows(format == Format::kClassic ? Format::kTable : format, kColumns);
  for (json::value server : status.at("servers").as_array()) {
    const json::value broker = server.at("server") == "broker" ? server.at("id") : json::value();
    server.as_object()["broker"] = broker;
    rows.add_object(server);
  }
  rows.print(out);
}

void print_faults(Output& out, Format format, const json::value& faults) {
  static constexpr Column kAll[] = {{"id"},        {"api"},   {"broker"}, {"topic"},    {"partition"},     {"group"},
                                    {"client_id"}, {"path"},  {"error"},  {"delay_ms"}, {"drop_response"}, {"times"},
                                    {"hits"},      {"active"}};
  std::vector<Column> columns(std::begin(kAll), std::end(kAll));
  for (Column& column : columns) {
    const auto lacks_it = [&](const json::value& fault) { return fault.at(column.key).is_null(); };
    column.wide = !faults.as_array().empty() && std::ranges::all_of(faults.as_array(), lacks_it);
  }
  Rows rows(format == Format::kClassic ? Format::kTable : format, columns);
  for (const json::value& fault : faults.as_array()) rows.add_object(fault);
  rows.print(out);
}

void print_requests(Output& out, Format format, const json::value& requests) {
  static constexpr Column kColumns[] = {{"time"},        {"broker"}, {"client_id"}, {"api"},   {"version"},
                                        {"group", true}, {"topics"}, {"response"},  {"error"}, {"fault", true}};
  Rows rows(format == Format::kClassic ? Format::kTable : format, kColumns);
  for (const json::value& request : requests.as_array()) rows.add_object(request);
  rows.print(out);
}

void print_message(Output& out, Format, const json::value& change) {
  out.put(std::string(change.at("message").as_string()) + "\n");
}

void print_new_fault(Output& out, Format format, const json::value& change) {
  if (format == Format::kClassic) return print_message(out, format, change);
  print_faults(out, format, json::array(1, change.at("fault")));
}

// The request that a verb sends. Its other fields come from the options that name the verb, except for --output.
struct VerbRequest {
  const char* verbs;
  const char* operation;
  const char* argument;  // the field that receives the verb's argument
  void (*print)(Output&, Format, const json::value&) = nullptr;
};
constexpr VerbRequest kVerbRequests[] = {
    {"status", "GET status", "", print_servers},
    {"start|stop|restart|kill|pause|resume|isolate|heal", "POST servers", "server", print_message},
    {"evict", "POST evict", "group", print_message},
    {"requests", "GET requests", "", print_requests},
    {"expire-session", "POST expire-session", "session", print_message},
    {"fault add", "POST faults", "", print_new_fault},
    {"fault list", "GET faults", "", print_faults},
    {"fault remove|fault clear", "POST remove-faults", "id", print_message},
    {"fault wait", "GET wait-fault", "id"},
    {"wait group", "GET wait-group", "group"},
    {"wait stable", "GET wait-stable", ""}};

// Returns "client_id" for --client-id, and "delay_ms" for --delay.
std::string field_of_option(const Option& option) {
  std::string field = option.name;
  std::ranges::replace(field, '-', '_');
  return option.unit == Unit::kMilliseconds ? field + "_ms" : field;
}

std::string request_line(const VerbRequest& request, const Invocation& invocation) {
  // Without kz.toml, whose `topic` is one to create and must not narrow a rule.
  const Parsed given = parse_command_line(*invocation.command, invocation.args).parsed;
  std::map<std::string, std::string> query;
  if (std::string_view(request.argument) == "server") query["action"] = invocation.verb;
  if (!given.words().empty()) query[request.argument] = given.words().front();
  for (const Option& option : invocation.command->options) {
    const bool is_field = names_verb(option, invocation.verb) && option.spelled() != "--output";
    if (!is_field || !given.has(option.name)) continue;
    query[field_of_option(option)] = option.kind == ArgKind::kFlag ? "true" : given.get(option.name);
  }
  const auto parameter = [](const auto& entry) { return entry.first + "=" + url_encode(entry.second); };
  return fmt::format("{}?{}", request.operation, join(query, "&", parameter));
}

// Returns the default data directories in which a kz dev is currently running.
std::vector<std::string> running_by_default() {
  const std::string base = default_dev_directory(1, 1);
  const size_t slash = base.rfind('/');
  const std::string folder = base.substr(0, slash);
  std::vector<std::string> out;
  for (const std::string& name : storage::posix_fs().list(folder).value_or(std::vector<std::string>())) {
    const std::string path = folder + "/" + name;
    const bool ours = path == base || (path.starts_with(base + "-") &&
                                       path.find_first_not_of("0123456789-", base.size() + 1) == std::string::npos);
    if (ours && send_dev_request(path, "GET status")) out.push_back(path);
  }
  std::ranges::sort(out);
  return out;
}

Fallible<std::string> find_running(const Parsed& parsed) {
  if (!parsed.get("data-dir").empty()) return parsed.get("data-dir");
  if (parsed.has("brokers") || parsed.has("zookeepers"))
    return default_dev_directory(parsed.number32("brokers"), parsed.number32("zookeepers"));
  const std::vector<std::string> running = running_by_default();
  if (running.size() == 1) return running.front();
  if (running.empty()) {
    return failure("not running in " + default_dev_directory(1, 1) +
                   " or any other default directory (dev-N); specify the directory with --data-dir");
  }
  return failure("several instances are running", "choose one with --data-dir: " + join(running, ", "));
}

}  // namespace

int print_dev_error(const std::string& why) {
  std::fprintf(stderr, "kz dev: %s\n", why.c_str());
  return 1;
}

std::string default_dev_directory(int brokers, int zookeepers) {
  const std::string suffix = zookeepers > 1 ? fmt::format("-{}-{}", brokers, zookeepers)
                             : brokers == 1 ? ""
                                            : "-" + std::to_string(brokers);
  if (const char* data = std::getenv("XDG_DATA_HOME"); data != nullptr && *data != 0) {
    return std::string(data) + "/kz/dev" + suffix;
  }
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != 0) {
    return std::string(home) + "/.local/share/kz/dev" + suffix;
  }
  return "/tmp/kz-dev-" + std::to_string(::getuid()) + suffix;
}

int run_dev_verb(const Invocation& invocation, const Parsed& parsed) {
  if (parsed.all("topic").size() > 1)
    return print_dev_error(invocation.verb + " takes at most one --topic; run it once for each");
  const auto directory = find_running(parsed);
  if (!directory) return print_dev_error(directory.error().text());
  const VerbRequest& request =
      *std::ranges::find_if(kVerbRequests, [&](const auto& r) { return is_listed(invocation.verb, r.verbs); });
  const bool stops_all = invocation.verb == "stop" && parsed.words().empty();
  const auto response = send_dev_request(*directory, stops_all ? "stop" : request_line(request, invocation));
  if (!response) return print_dev_error("not running in " + *directory);
  if (!*response) return print_dev_error(response->error().text());
  Output out;
  if (stops_all) {
    out.put(**response);
  } else if (request.print != nullptr) {
    boost::system::error_code error;
    const json::value result = json::parse(**response, error);
    if (error) return print_dev_error("the response is not valid JSON: " + error.message());
    request.print(out, format_of(parsed.get("output")), result);
  }
  return finish_output(out, 0);
}

void handle_dev_verb(dev::DevApi& api, const DevControl::Request& request) {
  const net::HttpRequest target = net::parse_target(request.line);
  const auto send_result = [respond = request.respond](const ui::ApiResult<json::value>& result) {
    result ? respond(ui::json_text_of(*result)) : respond(failure(result.error().message, result.error().hint));
  };
  api.submit({.operation = target.path,
              .input = ui::Input::from_query(target.parameters),
              .respond = send_result,
              .client_gone = request.client_gone});
}

}  // namespace kz::cmd
