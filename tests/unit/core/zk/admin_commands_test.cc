// Tests AdminServer commands: Jackson-compatible JSON, errors and execution plans.
#include "core/zk/monitoring/admin_commands.h"

#include <doctest/doctest.h>

#include "tests/unit/core/zk/harness.h"

using namespace kz;
using namespace kz::zk;
using namespace kz::zk::test;

namespace {

std::string run_admin_command(Server& s, const std::string& command,
                              const std::map<std::string, std::string>& parameters = {}) {
  static ServerEnvironment environment;
  environment.client_port = 2181;
  const AdminRequest request{command, parameters};
  const AdminPlan plan = admin_plan(request);
  if (plan.trace_mask) environment.trace_mask = *plan.trace_mask;
  return admin_response(request, s.pipeline->info(environment, plan.needs, s.now));
}

}  // namespace

TEST_CASE("responses end with command and error and print arrays on one line") {
  Server s;
  CHECK(run_admin_command(s, "ruok") == "{\n  \"command\" : \"ruok\",\n  \"error\" : null\n}");
  CHECK(run_admin_command(s, "isro") ==
        "{\n  \"read_only\" : false,\n  \"command\" : \"is_read_only\",\n  \"error\" : null\n}");
  CHECK(run_admin_command(s, "cons").starts_with("{\n  \"connections\" : [ ],\n  \"secure_connections\" : [ ],\n"));
  CHECK(run_admin_command(s, "no\"such\n") ==
        "{\n  \"command\" : \"no\\\"such\\n\",\n  \"error\" : \"Unknown command: no\\\"such\\n\"\n}");
  CHECK(run_admin_command(s, "voting_view").starts_with("{\n  \"current_config\" : { },\n"));
  // An error that the command sets itself keeps its position.
  CHECK(run_admin_command(s, "lead") ==
        "{\n  \"error\" : \"server is not initialized\",\n  \"command\" : \"leader\"\n}");
}

TEST_CASE("dump, wchp and connections list session ids, paths and addresses") {
  Server s;
  const ConnId c = s.client(4000);
  s.call(c, OpCode::kCreate, create("/e", "", 1));
  s.call(c, OpCode::kExists, PathRequest{"/w", true});
  const std::string sid = std::to_string(s.session[c]);
  CHECK(run_admin_command(s, "dump").find("\"session_id_to_ephemeral_paths\" : {\n    \"" + sid +
                                          "\" : [ \"/e\" ]\n  },") != std::string::npos);
  CHECK(run_admin_command(s, "wchp").find("\"/w\" : [ " + sid + " ]") != std::string::npos);
  CHECK(run_admin_command(s, "connections")
            .find("\"connections\" : [ {\n    \"remote_socket_address\" : \"127.0.0.1:40001\",\n") !=
        std::string::npos);
  CHECK(run_admin_command(s, "srvr").find("    \"avg_latency\" : 0.0,\n") != std::string::npos);
}

TEST_CASE("stmk sets the trace mask and rejects a missing or invalid value") {
  Server s;
  CHECK(run_admin_command(s, "stmk", {{"traceMask", "17"}}).starts_with("{\n  \"tracemask\" : 17,\n"));
  CHECK(run_admin_command(s, "gtmk").starts_with("{\n  \"tracemask\" : 17,\n"));
  CHECK(run_admin_command(s, "stmk").starts_with(
      "{\n  \"error\" : \"setTraceMask requires long traceMask argument\",\n"));
  CHECK(run_admin_command(s, "stmk", {{"traceMask", "1x"}}).find("argument, got 1x\"") != std::string::npos);
  CHECK(admin_plan({"srst", {}}).action == AdminAction::kResetServer);
  CHECK(admin_plan({"orst", {}}).action == AdminAction::kResetObservers);
  CHECK(admin_plan({"watches", {}}).needs.watches);
  CHECK(run_admin_command(s, "stmk", {{"traceMask", "306"}}).find("306") != std::string::npos);
}

TEST_CASE("a server that is not serving rejects only the commands that need a running server") {
  const ZooConfig config = config_of();
  ServerEnvironment environment;
  ServerInfo info;
  info.config = &config;
  info.environment = &environment;
  info.serving = false;
  const std::string not_serving =
      "{\n  \"command\" : \"srvr\",\n  \"error\" : \"This ZooKeeper instance is not currently "
      "serving requests\"\n}";
  CHECK(admin_response({"srvr", {}}, info) == not_serving);
  CHECK(admin_response({"gtmk", {}}, info).find("tracemask") != std::string::npos);
  CHECK(admin_response({"zabstate", {}}, info).find("\"zabstate\" : \"\"") != std::string::npos);
}

TEST_CASE("the index links every command once, in order") {
  const std::string page = admin_index("/commands");
  CHECK(page.starts_with("<a href=\"/commands/configuration\">configuration</a>\n<br/>\n"));
  CHECK(page.ends_with("<a href=\"/commands/zabstate\">zabstate</a>\n<br/>\n"));
  CHECK(std::count(page.begin(), page.end(), '\n') == 2 * 28);
}
