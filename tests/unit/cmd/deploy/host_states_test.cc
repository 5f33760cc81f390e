// For each state of a host, an operator who follows the printed remedies ends with a healthy cluster that uses it.
#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <vector>

#include "cmd/deploy/change_verbs.h"
#include "cmd/deploy/operations/status.h"
#include "cmd/deploy/replace_verb.h"
#include "cmd/deploy/spec_file.h"
#include "core/base/result.h"
#include "tests/unit/cmd/deploy/fake_cluster.h"

namespace kz::deploy::fake {
namespace {

// Runs the verbs on a cluster.toml that starts with h1, h2 and h3. The host in question is h3.
struct Operator : FakeCluster {
  const std::string path = std::filesystem::temp_directory_path() / fmt::format("kz-host-states-{}.toml", ::getpid());
  std::string transcript;
  int remedies_left = 0;

  Operator() {
    has_disks = true;
    recovery_ms = 60;
    for (const char* name : {"h1", "h2", "h3", "h4"}) hosts[name];
    write("name = \"test\"\n");
    for (int id = 1; id <= 3; ++id) add_table(fmt::format("h{}", id), id);
    REQUIRE(run("apply"));
  }
  ~Operator() override { std::filesystem::remove(path); }

  std::string text() const { return read_spec_text(path).value(); }
  void write(const std::string& content) const { std::ofstream(path) << content; }
  void add_table(const std::string& host, int id) const {
    write(text() + fmt::format("\n[hosts.{0}]\nbroker-id = {1}\nzookeeper-id = {1}\n", host, id));
  }
  void crash(const std::string& host) {
    hosts.at(host).reachable = false;
    for (const Role role : kRoles) server(host, role).started.reset();
  }

  Fallible<int> check_status(const VerbCall& call) {
    KZ_TRY(const DeploymentStatus status, query_status(*call.connect(call.load_spec().value())));
    print_findings(status.findings);
    if (status.healthy()) return 0;
    return failure("not healthy", "run `kz deploy apply`");  // as the column DRIFT says
  }

  // Options have the form --NAME=VALUE.
  Fallible<int> run(const std::string& command) {
    cmd::Parsed options;
    options.defaults_ = {{"file", path}, {"pause", "0"}, {"timeout", "30"}, {"max-disk-usage", "100"}};
    std::istringstream words(command);
    std::string verb;
    std::vector<std::string> arguments;
    words >> verb;
    for (std::string word; words >> word;) {
      const size_t equals = word.find('=');
      if (equals == std::string::npos) arguments.push_back(word);
      if (equals != std::string::npos) options.values_[word.substr(2, equals - 2)] = {word.substr(equals + 1)};
    }
    cmd::Output out;
    const VerbCall call{verb, arguments, options, cmd::Format::kClassic, out, *this, transport()};
    const std::map<std::string, Fallible<int> (*)(const VerbCall&)> verbs{{"apply", run_apply},
                                                                          {"replace", run_replace},
                                                                          {"remove", run_remove},
                                                                          {"start", run_start},
                                                                          {"restart", run_restart}};
    printed_findings.clear();
    output.clear();
    const Fallible<int> result = verb == "status" ? check_status(call) : verbs.at(verb)(call);
    settle();
    for (auto& entry : hosts) {
      if (FakeServer& broker = entry.second.servers.at(Role::kBroker); broker.started) broker.replica_count = 5;
    }
    transcript += fmt::format("$ {}\n{}{}\n", command, output, result ? "" : result.error().what());
    return result;
  }

  // Runs the command until it succeeds. After each failure, does what the first problem advises.
  void follow(std::string command) {
    for (Fallible<int> result = run(command); !result; result = run(command)) {
      const auto problem = std::ranges::find(printed_findings, Level::kProblem, &Finding::level);
      const bool found = problem != printed_findings.end() && !problem->remedy().empty();
      const std::string remedy = found ? problem->remedy() : result.error().remedy;
      const std::string subject = found ? problem->where + problem->message() : result.error().what();
      transcript += "hint: " + remedy + "\n";
      REQUIRE_MESSAGE(remedies_left-- > 0, "the remedies lead in a circle:\n", transcript);
      if (remedy.contains("move the old data away")) {
        hosts.at("h3").disks.at(subject.contains("h3 broker") ? Role::kBroker : Role::kZooKeeper) = {};
      } else if (remedy.contains("add --accept-older-file")) {
        command += " --accept-older-file=";
      } else if (remedy.contains("`kz deploy apply --new-disk h4`")) {
        follow("apply --new-disk=h4");
      } else if (remedy.contains("--accept-outage") || remedy.contains("to restart without an outage")) {
        command += " --accept-outage=";
      } else if (remedy.contains("set `ssh` in its table to another machine")) {
        std::string edited = text();
        write(edited.insert(edited.find("[hosts.h4]\n") + 11, "ssh = \"h9\"\n"));
        hosts.at("h4") = {.id = 4, .servers = {{Role::kZooKeeper, {}}, {Role::kBroker, {.replica_count = 5}}}};
        command = "replace h3 h4";
      } else if (remedy.contains("replace h3 NEW-HOST")) {
        command = "replace h3 h4";
      } else if (remedy.contains("`kz deploy apply --new-disk h3`")) {
        follow("apply --new-disk=h3");
      } else if (remedy.contains("replace h4 NEW-HOST")) {
        follow("replace h4 h3");
      } else if (remedy.contains(
                     "restore the key; to remove the server, then run `kz deploy remove h3 --role broker`")) {
        std::string edited = text();
        write(edited.insert(edited.find("[hosts.h3]\n") + 11, "broker-id = 3\n"));
        follow("remove h3 --role=broker");
      } else {
        REQUIRE_MESSAGE(remedy.contains("`kz deploy apply`"), "there is no remedy:\n", transcript);
        follow("apply");
      }
    }
  }

  // Calls the function once for each thing that a repair may have done to h3, each time from the present state.
  void for_each_repair(const std::function<void()>& use_host) {
    const auto hosts_before = hosts;
    const auto retired_before = retired_brokers;
    const std::string file = text();
    for (const bool reinstalled : {false, true}) {
      for (const std::string disks : {"kept", "new", "new broker", "new zookeeper", "no owner", "other owner"}) {
        CAPTURE(reinstalled);
        CAPTURE(disks);
        hosts = hosts_before;
        retired_brokers = retired_before;
        write(file);
        FakeHost& host = hosts.at("h3");
        if (reinstalled) host = {.id = host.id, .disks = host.disks};
        host.reachable = true;
        for (auto& [role, disk] : host.disks) {
          if (disks == "new" || disks == std::string("new ") + role_name(role)) disk = {};
          if (disks.ends_with("owner")) disk.owners.clear();
          if (disks == "other owner") disk.owners["other"] = "id";
        }
        settle();
        transcript.clear();
        violations.clear();
        remedies_left = 8;
        use_host();
        follow("status");
        // With a dead member, `replace` accepts the loss of the quorum.
        std::erase_if(violations, [](const std::string& violation) { return !violation.contains("cannot start"); });
        REQUIRE_MESSAGE(violations.empty(), fmt::format("{}", fmt::join(violations, "; ")), "\n", transcript);
      }
    }
    hosts = hosts_before;
    write(file);
  }
};

TEST_CASE("a member that was repaired serves again, or can be replaced" * doctest::test_suite("slow")) {
  Operator cluster;
  cluster.crash("h3");
  for (const char* command : {"status", "start", "replace h3 h4"}) {
    CAPTURE(std::string(command));
    cluster.for_each_repair([&] { cluster.follow(command); });
  }
}

TEST_CASE("a host that returns during its replacement is still replaced" * doctest::test_suite("slow")) {
  Operator cluster;
  cluster.crash("h3");
  cluster.on_event = [&](const std::string& event) {
    if (event == "start h4 zookeeper") cluster.killed_at_request = 1;
  };
  REQUIRE(!cluster.run("replace h3 h4"));
  cluster.on_event = {};
  cluster.killed_at_request = 0;
  cluster.for_each_repair([&] {
    cluster.follow("replace h3 h4");
    CHECK(!cluster.text().contains("h3"));
  });
}

TEST_CASE("a replacement finishes on another machine if the new host dies too" * doctest::test_suite("slow")) {
  for (const std::string last :
       {"start h4 broker", "drain h3", "start h4 zookeeper", "restart h2 zookeeper", "canary"}) {
    CAPTURE(last);
    Operator cluster;
    cluster.crash("h3");
    cluster.on_event = [&](const std::string& event) {
      if (event == last) cluster.killed_at_request = 1;
    };
    REQUIRE(!cluster.run("replace h3 h4"));
    cluster.on_event = {};
    cluster.killed_at_request = 0;
    cluster.crash("h4");
    cluster.remedies_left = 5;
    cluster.follow("remove h4");
    CHECK_MESSAGE(cluster.run("status"), cluster.transcript);
    CHECK(!cluster.text().contains("h3"));
  }
}

TEST_CASE("a broker with a failed disk starts and restarts, unless it would write to the mount point") {
  Operator cluster;
  cluster.write(cluster.text() + "log-dirs = [\"/var/lib/kafka\", \"/var/lib/disk-2\"]\n");
  REQUIRE_MESSAGE(cluster.run("apply"), cluster.transcript);
  cluster.hosts.at("h3").second_disk_failed = true;
  cluster.take_events();
  for (const char* command : {"start", "restart --host=h3", "apply"}) {
    if (!std::string(command).starts_with("restart")) cluster.server("h3", Role::kBroker).started.reset();
    CHECK_MESSAGE(cluster.run(command), cluster.transcript);
    CHECK(cluster.output.contains("/var/lib/disk-2 is missing"));
  }
  CHECK(cluster.take_events("claim").empty());
  CHECK(!cluster.run("status"));
  cluster.write(cluster.text() + "service = \"none\"\n");  // only the unit names the owner file
  CHECK(!cluster.run("apply"));
  CHECK(cluster.output.contains("/var/lib/disk-2 is missing"));
}

TEST_CASE("a host that was replaced can be used again" * doctest::test_suite("slow")) {
  Operator cluster;
  const std::optional<Release> zookeeper = cluster.server("h3", Role::kZooKeeper).started;
  bool was_dead = true, successor_dies = true;
  int id = 5;
  std::string command = "replace h4 h3";
  SUBCASE("in place of a dead host") {}
  SUBCASE("in place of a live host, with its old ids") { id = 3, successor_dies = false; }
  SUBCASE("by apply, while another host is dead") { command = "apply"; }
  SUBCASE("after a status") { command = "status", successor_dies = false; }
  SUBCASE("after it was uninstalled") { was_dead = false; }
  if (was_dead) cluster.crash("h3");
  REQUIRE(cluster.run("replace h3 h4"));
  if (was_dead) cluster.server("h3", Role::kZooKeeper).started = zookeeper;  // its unit starts at boot
  if (successor_dies) cluster.crash("h4");
  cluster.add_table("h3", id);
  cluster.for_each_repair([&] {
    cluster.follow(command);
    CHECK(cluster.text().contains("[hosts.h3]"));
  });
}

TEST_CASE("the earlier servers of a removed host are neither started nor uninstalled without a question") {
  Operator cluster;
  cluster.crash("h3");
  REQUIRE(cluster.run("replace h3 h4"));
  cluster.hosts.at("h3").reachable = true;
  cluster.add_table("h3", 5);
  cluster.take_events();
  cluster.confirms = false;
  CHECK(!cluster.run("start"));
  CHECK(cluster.output.contains("still has its earlier installation"));
  CHECK(!cluster.run("apply"));
  CHECK(cluster.take_events().empty());
}

TEST_CASE("a host with dead disks is replaced without a repair") {
  Operator cluster;
  cluster.crash("h3");
  cluster.hosts.at("h3").reachable = true;
  for (auto& entry : cluster.hosts.at("h3").disks) entry.second = {};
  CHECK_MESSAGE(cluster.run("replace h3 h4"), cluster.transcript);
  CHECK(cluster.run("status"));
}

TEST_CASE("empty voters do not start while the survivor is unreachable") {
  Operator cluster;
  for (const char* host : {"h1", "h2", "h3"}) cluster.crash(host);
  cluster.take_events();
  for (const std::string host : {"h2", "h3"}) {
    cluster.hosts.at(host).reachable = true;
    cluster.hosts.at(host).disks.at(Role::kZooKeeper) = {};
    for (const std::string verb : {"apply", "start"}) {
      CHECK(!cluster.run(verb + " --new-disk=h2,h3"));
      CHECK_MESSAGE(cluster.output.contains("have no data and are a quorum"), cluster.transcript);
    }
  }
  CHECK(cluster.take_events("start").empty());

  cluster.hosts.at("h1").reachable = true;
  for (const char* host : {"h2", "h3"}) cluster.hosts.at(host).disks.at(Role::kZooKeeper).has_data = true;  // the copy
  CHECK_MESSAGE(cluster.run("apply --new-disk=h2,h3"), cluster.transcript);
}

TEST_CASE("a running server restarts for a new disk") {
  Operator cluster;
  cluster.hosts.at("h3").disks.at(Role::kBroker) = {};
  cluster.take_events();
  cluster.remedies_left = 1;
  cluster.follow("status");
  CHECK(cluster.take_events("restart") == std::vector<std::string>{"restart h3 broker"});
}

TEST_CASE("an empty mount point gets no owner file from a change to other servers") {
  Operator cluster;
  cluster.crash("h3");
  FakeHost& host = cluster.hosts.at("h3");
  host.reachable = true;
  host.disks = {{Role::kBroker, {}}, {Role::kZooKeeper, {.stored_id = 3}}};  // PrepareHost has written myid
  cluster.hosts.at("h1").disks.at(Role::kBroker).owners.clear();
  cluster.take_events();
  CHECK(cluster.run("start --host=h1"));
  CHECK(cluster.take_events("claim") == std::vector<std::string>{"claim h1 broker"});
}

}  // namespace
}  // namespace kz::deploy::fake
