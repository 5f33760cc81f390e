// The planner, against a model of the hosts that can stop after any step of a run.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <utility>

#include "cmd/deploy/planning/render.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy::fixtures {
namespace {

struct ModelCluster {
  explicit ModelCluster(const std::string& text) : spec(parsed_spec(text)), facts(bare_hosts(spec)) {
    facts.kafka = KafkaState{.cluster_id = "the-id"};
    apply();
  }

  void edit(const std::string& text) {
    spec = parsed_spec(text);
    ClusterFacts more = bare_hosts(spec);
    facts.hosts.merge(more.hosts);
    facts.binaries.merge(more.binaries);
  }
  ServerFacts& server(const ServerName& name) {
    HostFacts& host = facts.hosts.at(name.host);
    return name.role == Role::kBroker ? host.broker : host.zookeeper;
  }
  BrokerState& broker(const std::string& host) {
    const int32_t id = host_named(spec, host)->broker->id;
    auto& brokers = facts.kafka->brokers;
    const auto found = std::ranges::find(brokers, id, &BrokerState::id);
    return found != brokers.end() ? *found : brokers.emplace_back(BrokerState{.id = id, .address = host + ":9092"});
  }
  Plan plan(bool overwrite = false) const { return plan_changes(spec, facts, wanted_releases(spec, facts), overwrite); }
  Plan rollback_plan() const { return plan_changes(spec, facts, rollback_releases(spec, facts)); }
  bool apply(int steps = 1000) { return run(plan(), false, steps); }
  bool roll_back(int steps = 1000) { return run(rollback_plan(), true, steps); }

  // Returns false if it was cut short.
  bool run(const Plan& changes, bool undo, int steps) {
    for (const ServerChange& change : changes.changes) {
      if (steps-- == 0) return false;
      select(change, undo);
    }
    return true;
  }
  void select(const ServerChange& change, bool undo) {
    ServerFacts& state = server(change.server);
    if (!state.current || state.current->id != change.target.id) {
      if (undo) state.undone_revision = state.current->revision;
      state.previous = undo ? std::nullopt : state.current;
      state.current = change.target;
    }
    state.started = state.current;
    if (change.server.role == Role::kBroker) broker(change.server.host);
  }
  Settings settings_in_use(const std::string& host) {
    Settings out = broker(host).broker_overrides;
    out.merge(release_settings(*server({host, Role::kBroker}).started));
    return out;
  }

  ClusterSpec spec;
  ClusterFacts facts;
};

std::string with_kafka(const std::string& settings) { return three_hosts("[kafka]\n" + settings); }

TEST_CASE("the first plan installs ZooKeeper and then the brokers, and the second is empty") {
  const ClusterSpec spec = parsed_spec(three_hosts());
  const ClusterFacts facts = bare_hosts(spec);
  const std::string text = plan_text(plan_changes(spec, facts, wanted_releases(spec, facts)));
  CHECK(text.starts_with("a zookeeper: install kz 1.0 (11111111)\nb zookeeper"));
  CHECK(text.ends_with("c broker: install kz 1.0 (11111111)\nPlan: 6 to install.\n"));
  ModelCluster cluster(three_hosts());
  CHECK(plan_text(cluster.plan()) == "No changes.\n");
  CHECK(cluster.plan().findings.empty());
  CHECK(cluster.rollback_plan().changes.empty());
  cluster.edit(three_hosts("", "[hosts.d]\nbroker-id = 4"));
  CHECK(plan_text(cluster.plan()) == "d broker: install kz 1.0 (11111111)\nPlan: 1 to install.\n");
}

TEST_CASE("every change of a setting is a restart") {
  struct Case {
    const char *before, *after, *expected;
  };
  const Case cases[] = {
      {"", "log.retention.ms = 5", "restart\n  log.retention.ms: (not set) -> 5\n"},
      {"log.retention.ms = 5", "", "restart\n  log.retention.ms: 5 -> (not set)\n"},
      {"ssl.key.password = 'old'", "ssl.key.password = 'new'", "restart\n  ssl.key.password: *** -> ***\n"},
  };
  for (const Case& c : cases) {
    ModelCluster cluster(with_kafka(c.before));
    cluster.edit(with_kafka(c.after));
    CHECK_CONTAINS_TEXT("\n" + plan_text(cluster.plan()), std::string("\na broker: ") + c.expected);
  }
}

TEST_CASE("a run and its rollback can be killed after any step") {
  const std::vector<std::string> histories[] = {
      {"", "log.retention.ms = 5"},
      {"log.retention.ms = 4", "log.retention.ms = 5", "log.retention.ms = 4"},
      {"", "log.retention.ms = 5", ""},
      {"", "log.retention.ms = 5", "log.retention.ms = 6\nnum.partitions = 2"},
      {"", "log.retention.ms = 5", "num.partitions = 2"},
      {"", "log.retention.ms = 5", "log.retention.ms = 5\nnum.partitions = 2\n[zookeeper]\ntickTime = 9"},
  };
  for (const auto& history : histories) {
    ModelCluster before(with_kafka(history.front()));
    for (size_t i = 1; i + 1 < history.size(); ++i) {
      before.edit(with_kafka(history[i]));
      before.apply();
    }
    for (int steps = 0, finished = 0; finished == 0; ++steps) {
      INFO(history.back(), " killed after ", steps);
      ModelCluster cluster = before;
      cluster.edit(with_kafka(history.back()));
      finished = cluster.apply(steps) ? 1 : 0;
      CHECK(finding_lines(cluster.plan().findings) == "");
      cluster.apply();
      CHECK(cluster.plan().changes.empty());
      for (HostSpec host : cluster.spec.hosts) {
        host.all_interfaces = false;
        CHECK(cluster.settings_in_use(host.name) == server_settings(cluster.spec, host, Role::kBroker));
        CHECK(cluster.server({host.name, Role::kBroker}).current->revision == std::ssize(history));
      }
      cluster.roll_back(steps);
      cluster.roll_back();
      CHECK(cluster.rollback_plan().changes.empty());
      cluster.spec = before.spec;
      CHECK(cluster.plan().changes.empty());
      for (const char* host : {"a", "b", "c"}) CHECK(cluster.settings_in_use(host) == before.settings_in_use(host));
    }
  }
}

TEST_CASE("rollback undoes only the last run, even if the run before it changed other servers") {
  ModelCluster cluster(three_hosts());
  cluster.edit(three_hosts("[zookeeper]\ntickTime = 9"));
  cluster.apply();
  cluster.edit(three_hosts("[zookeeper]\ntickTime = 9", "kafka.num.partitions = 2"));
  cluster.apply();
  CHECK(plan_text(cluster.rollback_plan()) ==
        "c broker: restart\n  num.partitions: 2 -> (not set)\nPlan: 1 to restart.\n");
  cluster.roll_back();
  CHECK(cluster.rollback_plan().changes.empty());
  CHECK(cluster.plan().changes.at(0).target.revision == 4);
}

TEST_CASE("a new binary restarts every server") {
  ModelCluster cluster(three_hosts());
  for (auto& [host, binary] : cluster.facts.binaries) binary = {"/kz", "2222222222", "1.1", 1};
  cluster.facts.binaries["c"].version = "1.2";
  const Plan plan = cluster.plan();
  CHECK(plan_text(plan).ends_with("  binary: kz 1.0 (11111111) -> kz 1.2 (22222222)\nPlan: 6 to restart.\n"));
  CHECK(boost::json::serialize(plan_json(plan))
            .starts_with(
                R"x({"changes":[{"host":"a","role":"zookeeper","action":"restart","differences":[{"key":"binary",)x"
                R"x("from":"kz 1.0 (11111111)","to":"kz 1.1 (22222222)"}]})x"));
  cluster.facts.hosts.erase("b");
  CHECK(!wanted_releases(cluster.spec, cluster.facts).contains({"b", Role::kBroker}));
}

TEST_CASE("a dynamic setting that hides a key is named, and blocks a change of that key") {
  struct Case {
    const char *before, *after, *key, *value, *expected;
  };
  const Case cases[] = {
      {"log.retention.ms = 5", "log.retention.ms = 5", "log.retention.ms", "7", "warning"},
      {"log.retention.ms = 5", "log.retention.ms = 5", "log.retention.ms", "5", "warning"},
      {"log.retention.ms = 5", "log.retention.ms = 5\nnum.partitions = 2", "log.retention.ms", "7", "warning"},
      {"log.retention.ms = 5", "log.retention.ms = 7", "log.retention.ms", "7", "warning"},
      {"", "log.cleanup.policy = 'compact, delete'", "log.cleanup.policy", "compact,delete", "warning"},
      {"log.retention.ms = 5", "log.retention.ms = 6", "log.retention.ms", "5", "problem"},
      {"log.retention.ms = 5", "", "log.retention.ms", "5", "problem"},
      {"", "log.retention.ms = 6", "log.retention.ms", "5", "problem"},
      {"log.retention.hours = 1", "log.retention.hours = 2", "log.retention.ms", "5", "problem"},
      {"", "max.connections = 9", "listener.name.plaintext.max.connections", "5", "problem"},
  };
  for (const Case& c : cases) {
    for (const bool of_all : {false, true}) {
      INFO(std::string(c.before), " to ", std::string(c.after));
      ModelCluster cluster(with_kafka(c.before));
      cluster.edit(with_kafka(c.after));
      cluster.broker("a").broker_overrides["leader.replication.throttled.rate"] = "1";
      (of_all ? cluster.broker("a").cluster_overrides : cluster.broker("a").broker_overrides)[c.key] = c.value;

      const Findings findings = cluster.plan().findings;
      REQUIRE(findings.size() == 1);
      CHECK(finding_lines(findings).starts_with(c.expected));
      CHECK(findings[0].remedy().ends_with(
          fmt::format("{} --delete-config {}`", of_all ? "--entity-default" : "--entity-name 1", c.key)));
    }
  }
}

TEST_CASE("a setting that 0.4.0 has changed live is deleted only after a restart") {
  ModelCluster cluster(with_kafka("log.retention.ms = 5"));
  ServerFacts& server = cluster.server({"a", Role::kBroker});
  const Release with_short_retention = *server.started;
  cluster.edit(with_kafka("log.retention.ms = 999"));
  cluster.apply();
  server.started = with_short_retention;
  cluster.broker("a").broker_overrides["log.retention.ms"] = "999";

  CHECK_CONTAINS_TEXT(finding_lines(cluster.plan().findings), "; without it, the broker uses log.retention.ms=5 until");
  CHECK(plan_text(cluster.plan()) == "a broker: restart\n  log.retention.ms: 5 -> 999\nPlan: 1 to restart.\n");
  cluster.apply();
  CHECK_CONTAINS_TEXT(finding_lines(cluster.plan().findings), "cluster.toml; delete it with `kz configs");
}

TEST_CASE("a dynamic setting of all brokers is named once, with the remedy that is safe for each") {
  for (const char* stopped : {"a", "c"}) {
    ModelCluster cluster(with_kafka("log.retention.ms = 5"));
    cluster.edit(with_kafka("log.retention.ms = 6"));
    cluster.server({stopped, Role::kBroker}).started.reset();
    for (const char* host : {"a", "b", "c"}) cluster.broker(host).cluster_overrides["log.retention.ms"] = "7";

    const Findings findings = cluster.plan().findings;
    REQUIRE(findings.size() == 1);
    CHECK(findings[0].remedy().starts_with("without it, the broker uses log.retention.ms=5 until it restarts"));
  }
}

TEST_CASE("the plan names the dynamic settings that the file does not have") {
  ModelCluster cluster(three_hosts());
  cluster.broker("a").broker_overrides = {{"message.max.bytes", "7"}};
  cluster.broker("a").cluster_overrides = {{"log.retention.ms", "8"}};
  CHECK_CONTAINS_TEXT(finding_lines(cluster.plan().findings),
                      "note a broker: it also uses dynamic settings that are not in cluster.toml: log.retention.ms, "
                      "message.max.bytes;");
}

TEST_CASE("a hand edit is shown, and overwritten only on request") {
  ModelCluster cluster(three_hosts());
  ServerFacts& server = cluster.server({"b", Role::kBroker});
  server.edited["/x/server.properties"] =
      server.current->files.at("server.properties") + "num.partitions=9\nssl.key.password=x";
  CHECK_CONTAINS_TEXT(
      finding_lines(cluster.plan().findings),
      "problem b broker: /x/server.properties was edited by hand (num.partitions=9, ssl.key.password=***)");
  CHECK(cluster.plan(true).findings.empty());
  CHECK(cluster.plan(true).changes.at(0).kind == ChangeKind::kRestart);
}

TEST_CASE("only a stopped server can change the port through which it is observed") {
  for (const Role role : kRoles) {
    ModelCluster cluster(three_hosts());
    cluster.edit(three_hosts("", role == Role::kBroker ? "port = 909" : "zookeeper-port = 218"));
    CHECK_CONTAINS_TEXT(finding_lines(cluster.plan().findings), "port cannot change while the server is running");
    cluster.server({"c", role}).started.reset();
    CHECK(finding_lines(cluster.plan().findings) == "");
    cluster.apply();
    CHECK_CONTAINS_TEXT(finding_lines(cluster.rollback_plan().findings), "a rollback cannot change");
  }
}

TEST_CASE("a running broker keeps a ZooKeeper address that works") {
  const auto bound = [](int count, const char* network) {
    std::string text = three_hosts();
    for (int id = 1; id <= count; ++id) {
      const std::string key = fmt::format("zookeeper-id = {}\n", id);
      text.insert(text.find(key), fmt::format("zookeeper.clientPortAddress = '{}.{}'\n", network, id));
    }
    return text;
  };
  const auto is_rejected = [](const std::string& before, const std::string& after) {
    ModelCluster cluster(before);
    cluster.edit(after);
    return finding_lines(cluster.plan().findings)
        .contains("problem ZooKeeper: no address that the running broker on a and");
  };
  const std::string tls = "zookeeper.secureClientPort = 2281\nkafka.zookeeper.ssl.client.enable = true";
  CHECK(is_rejected(three_hosts(), bound(3, "10.2.0")));
  CHECK(is_rejected(bound(3, "10.2.0"), bound(3, "10.3.0")));
  CHECK(is_rejected(three_hosts(), three_hosts("defaults.zookeeper-port = 2182")));
  CHECK(is_rejected(three_hosts(tls), three_hosts()));
  CHECK(!is_rejected(three_hosts(), three_hosts(tls)));
  CHECK(!is_rejected(three_hosts(), bound(2, "10.2.0")));
  CHECK(!is_rejected(three_hosts(), bound(3, "10.0.0")));  // the names of the hosts resolve to these
  CHECK(is_rejected(bound(3, "10.2.0"), three_hosts()));
  const std::string everywhere = three_hosts("defaults.all-interfaces = true");
  CHECK(!is_rejected(bound(3, "10.2.0"), everywhere));
  CHECK(!is_rejected(everywhere, three_hosts("defaults.all-interfaces = false")));

  ModelCluster cluster(bound(3, "10.2.0"));
  cluster.edit(everywhere);
  cluster.apply();
  CHECK_CONTAINS_TEXT(finding_lines(cluster.rollback_plan().findings), "no address");
  for (const char* host : {"a", "b", "c"}) cluster.server({host, Role::kBroker}).started.reset();
  CHECK(finding_lines(cluster.rollback_plan().findings) == "");
}

TEST_CASE("the ports between ZooKeeper servers change only while the whole ensemble is stopped") {
  const std::pair<std::string, std::string> cases[] = {
      {three_hosts("defaults.election-port = 3999"),
       "election-port of server 1, election-port of server 2, election-port of server 3"},
      {three_hosts("", "quorum-port = 2999"), "quorum-port of server 3"}};
  for (const auto& [text, ports] : cases) {
    ModelCluster cluster(three_hosts());
    cluster.edit(text);
    for (const char* host : {"c", "b", "a"}) {
      const Findings findings = cluster.plan().findings;
      CHECK(findings.size() == 1);
      CHECK_CONTAINS_TEXT(finding_lines(findings), "problem ZooKeeper: " + ports + " cannot change in a rolling");
      cluster.server({host, Role::kZooKeeper}).started.reset();
    }
    CHECK(finding_lines(cluster.plan().findings) == "");
    cluster.apply();
    CHECK_CONTAINS_TEXT(finding_lines(cluster.rollback_plan().findings), ports + " cannot change");
  }
  const std::string one_host = three_hosts().substr(0, three_hosts().find("[hosts.b]"));
  ModelCluster single(one_host);
  single.edit(one_host + "election-port = 3999");
  CHECK(finding_lines(single.plan().findings) == "");
}

TEST_CASE("changes that would lose data or a quorum are problems") {
  const std::string two_hosts = three_hosts().substr(0, three_hosts().find("[hosts.c]"));
  const std::pair<std::string, const char*> cases[] = {
      {two_hosts,
       "problem c: the host belongs to the cluster, but is missing from cluster.toml; restore its table; to "
       "remove the host, then run `kz deploy remove c`"},
      {two_hosts, "problem broker 3: it is registered at c:9092"},
      {two_hosts + "[hosts.c]\nbroker-id = 3", "`kz deploy remove c --role zookeeper`"},
      {two_hosts + "[hosts.c]\nzookeeper-id = 3\nbroker-id = 4",
       "problem c broker: broker-id cannot change from 3 to 4"},
      {two_hosts + "[hosts.c]\nzookeeper-id = 4\nbroker-id = 3",
       "problem ZooKeeper: changing the voters from 1,2,3 to 1,2,4"},
      {three_hosts("", "[hosts.d]\nzookeeper-id = 4\n[hosts.e]\nzookeeper-id = 5"),
       "add one ZooKeeper server at a time"},
      {three_hosts("", "log-dirs = '/new'"), "problem c broker: the log directory /var/lib/kafka cannot be removed"},
      {three_hosts("", "zookeeper-dir = '/new'"), "problem c zookeeper: dataDir cannot change"},
      {three_hosts("", "zookeeper.dataLogDir = '/new'"), "problem c zookeeper: dataLogDir cannot change"},
      {three_hosts("zookeeper-chroot = '/k'"), "problem a broker: zookeeper-chroot cannot change"},
      {three_hosts("cluster-id = 'other'"), "problem cluster prod: the brokers belong to cluster the-id"},
      {"name = 'x'\ndefaults.install-dir = '/opt/kz/prod'" + three_hosts().substr(13),
       "under another cluster or host name"},
      {three_hosts("cluster-id = 'the-id'", "log-dirs = ['/new', '/var/lib/kafka']\n[hosts.d]\nzookeeper-id = 4"),
       nullptr},
  };
  for (const auto& [text, expected] : cases) {
    ModelCluster cluster(three_hosts());
    cluster.facts.hosts["a"].members = {"a", "b", "c"};
    cluster.edit(text);
    const std::string findings = finding_lines(cluster.plan().findings);
    if (expected == nullptr) {
      CHECK(findings == "");
    } else {
      CHECK_CONTAINS_TEXT(findings, expected);
    }
  }
}

}  // namespace
}  // namespace kz::deploy::fixtures
