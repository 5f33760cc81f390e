// How findings are rendered, and which of their commands get the options that select the cluster.
#include "core/findings/finding.h"

#include <doctest/doctest.h>

#include "cmd/cli/command_target.h"
#include "core/findings/wording.h"

namespace kz::cmd {
namespace {

TEST_CASE("every row of wording is well-formed") {
  for (const auto part : {cluster_wording(), doctor_wording(), deploy_wording()}) {
    for (const Wording& row : part) {
      INFO(std::string(row.code));
      for (const std::string_view text : {row.message, row.remedy}) {
        CHECK(std::ranges::count(text, '{') == std::ranges::count(text, '}'));
        CHECK(std::ranges::count(text, '`') % 2 == 0);
      }
      const Finding finding = Finding::note(std::string(row.code), "");
      CHECK((finding.message() + finding.remedy()).find_first_of("{}|$") == std::string::npos);
    }
  }
}

TEST_CASE("a list selects the plural, and gives a command one word for each item") {
  Finding finding = Finding::problem("brokers_down", "", {{"brokers", boost::json::array(1, 0)}, {"movable", false}});
  CHECK(finding.message() == "broker 0 is down");
  CHECK(finding.remedy().starts_with("start broker 0; "));
  finding.arguments = {{"brokers", {0, 2}}, {"movable", true}};
  CHECK(finding.message() == "brokers 0, 2 are down");
  const RenderedFinding text = finding.render(for_target({"-b", "k:1"}));
  CHECK(text.remedy.starts_with("start brokers 0, 2, or move their replicas with `kz decommission 0 2 -b k:1`"));
  REQUIRE(text.commands.size() == 2);
  CHECK(command_text(text.commands[1]) == "kz doctor server.properties");  // has its own subject
}

TEST_CASE("an argument stays one word, and is never interpreted") {
  const std::string name = "a b` -b x {group} && `$ rm";
  const Finding finding =
      Finding::warning("group_waits_for_transaction", "", {{"transactional_id", name}, {"group", "g"}});
  const RenderedFinding text = finding.render(for_target({"--context", "prod"}));
  CHECK(text.message.contains(name));
  REQUIRE(text.commands.size() == 1);
  CHECK(text.commands[0] == CommandWords{"kz", "transactions", "forceTerminateTransaction", "--transactionalId", name,
                                         "--context", "prod"});
  CHECK(text.remedy.ends_with("--transactionalId '" + name + "' --context prod`"));
}

TEST_CASE("commands that are joined with && are listed separately, and other programs get no target") {
  const Finding finding = Finding::problem("port_blocked", "h:1", {{"host", "h"}, {"port", 1}});
  const RenderedFinding text = finding.render(for_target({"-b", "k:1"}));
  CHECK(text.remedy.ends_with("`firewall-cmd --permanent --add-port=1/tcp && firewall-cmd --reload`"));
  REQUIRE(text.commands.size() == 2);
  CHECK(command_text(text.commands[1]) == "firewall-cmd --reload");
}

TEST_CASE("a grant for another cluster gets neither the servers nor the principal of this process") {
  const HintTarget before = std::exchange(hint_target(), {{"--context", "own"}, "own:1", "User:alice"});
  const Finding finding = Finding::problem("describe_denied", "", {{"cluster", true}});
  CHECK(finding.render(for_target({"--context", "own"}))
            .remedy.ends_with("User:alice --operation Describe --cluster -b own:1 --command-config ADMIN_PROPERTIES`"));
  CHECK(finding.render(for_target({"--context", "other"}))
            .remedy.ends_with("User:NAME --operation Describe --cluster --context other`"));
  hint_target() = before;
}

TEST_CASE("an error is passed on as it is") {
  Finding finding = error_finding(Level::kWarning, "work_stalled", "", {"a {b}", "c", "run `kz status`"});
  finding.arguments["reported_by"] = 0;
  const boost::json::object json = finding.to_json("warning", for_target({"-b", "k:1"}));
  CHECK(json.at("warning") == "broker 0: a {b}: c");
  CHECK(json.at("remedy") == "run `kz status`");
  CHECK(json.at("commands").as_array().empty());
}

}  // namespace
}  // namespace kz::cmd
