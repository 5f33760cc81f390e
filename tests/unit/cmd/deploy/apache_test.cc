// The pure parts of adopt and migrate.
#include <doctest/doctest.h>

#include <fmt/format.h>

#include "cmd/deploy/planning/adoption.h"
#include "cmd/deploy/planning/apache_command.h"
#include "cmd/deploy/planning/apache_config.h"
#include "cmd/deploy/planning/apache_release.h"
#include "cmd/deploy/planning/migration.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/planning/render.h"
#include "cmd/deploy/planning/topology.h"
#include "cmd/deploy/spec_file.h"
#include "cmd/deploy/spec_settings.h"

namespace kz::deploy {
namespace {

using ApacheWords = std::vector<std::string>;

ApacheServer found_broker(int id, const std::string& lines = "", const std::string& release = "2.7.1") {
  return {
      .role = Role::kBroker,
      .install = {.config = fmt::format("/kafka/config/{}.properties", id),
                  .home = "/kafka",
                  .user = "app",
                  .directory = "/kafka"},
      .launch = {.version = release},
      .config = fmt::format("broker.id={0}\nlisteners=PLAINTEXT://h{0}:9092\nlog.dirs=data\nlog.retention.hours=-1\n"
                            "zookeeper.connect=zk:2181/kafka\n{1}",
                            id, lines),
      .stored_id = id,
      .stored_cluster_id = "cluster"};
}

ApacheServer found_zookeeper(int id, const std::string& release = "3.5.7") {
  return {.role = Role::kZooKeeper,
          .install = {.config = fmt::format("/zk/conf/{}.cfg", id), .home = "/zk", .user = "zk", .directory = "/"},
          .launch = {.version = release},
          .config =
              "dataDir=/zk/data\nclientPort=2181\ninitLimit=10\nsyncLimit=5\n"
              "server.1=h1:2888:3888\nserver.2=h2:2888:3888\nserver.3=h3:2888:3888\n",
          .stored_id = id};
}

FoundMachine found_machine(const std::string& name, std::vector<ApacheServer> servers) {
  return {{.name = name, .address = "ssh-" + name, .ssh = {.destination = name}, .install_dir = "/opt/kz/c"},
          std::move(servers)};
}

std::string apache_findings_text(const cmd::Findings& findings, cmd::Level level) {
  std::string text;
  for (const cmd::Finding& finding : findings) {
    if (finding.level == level) text += finding.where + ": " + finding.what + "\n";
  }
  return text;
}

// Three hosts right after `adopt`.
struct AdoptedCluster {
  ClusterSpec spec;
  ClusterFacts facts;

  explicit AdoptedCluster(const std::string& lines = "", const std::string& kafka = "2.7.1",
                          const std::string& zookeeper = "3.5.7") {
    std::vector<FoundMachine> machines;
    for (int id = 1; id <= 3; ++id) {
      machines.push_back(
          found_machine(fmt::format("h{}", id), {found_broker(id, lines, kafka), found_zookeeper(id, zookeeper)}));
    }
    spec = adopted_spec("c", machines).value();
    for (size_t i = 0; i < machines.size(); ++i) {
      add_facts(spec.hosts[i].name);
      for (const ApacheServer& server : machines[i].servers) {
        ServerFacts& found = of({spec.hosts[i].name, server.role});
        found.apache_config = server.config;
        found.apache_launch = server.launch;
        found.started = Release{.role = server.role,
                                .apache = *apache_install(spec.hosts[i], server.role),
                                .version = server.launch.version};
      }
    }
  }

  void add_facts(const std::string& host) {
    facts.hosts[host] = {.root = true, .systemd = true};
    facts.binaries[host] = {.sha256 = "abc", .version = "1"};
  }
  ServerFacts& of(const ServerName& server) {
    return server.role == Role::kBroker ? facts.hosts[server.host].broker : facts.hosts[server.host].zookeeper;
  }
  HostSpec& add_host() {
    add_facts("h4");
    return spec.hosts.emplace_back(HostSpec{
        .name = "h4", .address = "h4", .ssh = {.destination = "h4"}, .install_dir = "/opt/kz/c", .user = "kafka"});
  }

  Targets targets(Implementation implementation = Implementation::kUnchanged) const {
    const Fallible<Targets> wanted = wanted_releases(spec, facts, implementation);
    REQUIRE_MESSAGE(wanted, wanted.error().what());
    return *wanted;
  }
  std::string rejection(Implementation implementation = Implementation::kUnchanged) const {
    const Fallible<Targets> wanted = wanted_releases(spec, facts, implementation);
    return wanted ? "" : wanted.error().what();
  }
  Settings settings(const std::string& host, Role role = Role::kBroker) const {
    return release_settings(targets().at({host, role}));
  }
  void run(Implementation implementation) {
    for (const auto& [server, target] : targets(implementation)) {
      ServerFacts& found = of(server);
      if (found.current && found.current->id == target.id) continue;
      found.previous = found.started;
      found.current = found.started = target;
    }
  }
  // Migrates and finishes. The spec is read back from its text.
  void finish() {
    run(Implementation::kKz);
    const FinishedMigration next = finished_migration(spec, facts, check_setting).value();
    const Fallible<ClusterSpec> read = parse_spec(spec_text(next.spec));
    REQUIRE_MESSAGE(read, read.error().what());
    spec = *read;
    facts = next.facts;
    run(Implementation::kKzOnly);
  }
  // Adds a table with these lines to the text of the spec.
  void add_host(const std::string& lines) {
    add_facts("h4");
    spec = parse_spec(spec_text(spec) + "[hosts.h4]\n" + lines).value();
  }
  std::string findings(cmd::Level level, Implementation implementation = Implementation::kUnchanged) const {
    return apache_findings_text(check_spec(spec), level) +
           apache_findings_text(plan_changes(spec, facts, targets(implementation)).findings, level);
  }
};

}  // namespace

TEST_CASE("apache: a broker's command line") {
  const auto command =
      parse_apache_command({"/usr/bin/java", "-Xmx1G", "--add-opens", "a/b=ALL", "-cp", ":a.jar:libs/*", "-Dx=y",
                            "kafka.Kafka", "config/server.properties", "--override", "a=b=c", "--override=d="});
  REQUIRE(command);
  CHECK(command->role == Role::kBroker);
  CHECK(command->config == "config/server.properties");
  CHECK(command->class_path == ApacheWords{"a.jar", "libs/*"});
  CHECK(command->jvm_options == ApacheWords{"-Xmx1G", "--add-opens=a/b=ALL", "-Dx=y"});
  CHECK(command->overrides == Settings{{"a", "b=c"}, {"d", ""}});
}

TEST_CASE("apache: other processes are not servers") {
  for (const ApacheWords& argv :
       {ApacheWords{}, ApacheWords{"java", "-cp"}, ApacheWords{"java", "kafka.admin.TopicCommand", "kafka.Kafka"},
        ApacheWords{"grep", "java", "kafka.Kafka"}, ApacheWords{"kz", "-- kafka.Kafka (not java)"}}) {
    CHECK_FALSE(parse_apache_command(argv));
  }
}

TEST_CASE("apache: releases from the names of jars") {
  for (const auto& [name, release] : Settings{{"kafka_2.13-2.7.1.jar", "2.7.1"},
                                              {"kafka_2.12-2.5.0.7.1.7.0-551.jar", "2.5.0"},
                                              {"kafka_2.13-7.4.1-ccs.jar", "3.4"},
                                              {"kafka_2.13-6.1.0-ce.jar", "2.7"},
                                              {"kafka-clients-2.7.1.jar", ""},
                                              {"zookeeper-3.5.9.jar", ""}}) {
    CHECK(release_of_jar(Role::kBroker, name) == release);
  }
  CHECK(release_of_jar(Role::kZooKeeper, "zookeeper-3.5.7.jar") == "3.5.7");
  CHECK(release_of_jar(Role::kZooKeeper, "zookeeper-jute-3.5.7.jar") == "");
}

TEST_CASE("apache: a start script does not get back what it adds itself") {
  const Variables process{
      {"CLASSPATH", ".:/jdk/lib:bin/../libs/a.jar"},
      {"KAFKA_LOG4J_OPTS", "-Dkafka.logs.dir=bin/../logs -Dlog4j.configuration=file:bin/../config/log4j.properties"},
      {"KAFKA_OPTS", "-javaagent:/a/jolokia.jar -javaagent:/a/exporter.jar=7071:c.yml"},
      {"JMX_PORT", "9999"},
      {"KAFKA_BROKER_ID", "7"},
      {"AWS_SECRET_ACCESS_KEY", "x"}};
  CHECK(script_variables(process, "export KAFKA_OPTS=\"$KAFKA_OPTS -javaagent:$dir/exporter.jar=7071:c.yml\"") ==
        Variables{{"CLASSPATH", ".:/jdk/lib"}, {"JMX_PORT", "9999"}, {"KAFKA_OPTS", "-javaagent:/a/jolokia.jar"}});
}

TEST_CASE("the options of a stopped server are known only if nothing else can add to them") {
  const Variables unit{{"KAFKA_OPTS", "-Da=b"}};
  for (const char* line : {". \"$ZOOBINDIR\"/zkEnv.sh", "echo \"  -Dzookeeper.client.secure=true\"", "find . -name x"})
    CHECK_MESSAGE(options_of_scripts(unit, line) == std::vector<std::string>{"-Da=b"}, std::string(line));
  for (const char* line : {". /etc/default/zookeeper", "[ -f x ] && source x", "JVMFLAGS=$(cat x)",
                           "X=-Dzookeeper.skipACL=yes", "X=-javaagent:$dir/exporter.jar=7071:c.yml"})
    CHECK_FALSE_MESSAGE(options_of_scripts(unit, line), std::string(line));
  CHECK_FALSE(options_of_scripts({{"EXTRA_ARGS", "-Djava.security.auth.login.config=/etc/j.conf"}}, ""));
}

TEST_CASE("apache: kz gets the system properties") {
  const ApacheLaunch launch{.jvm_options = {"-Xmx1G", "-Dzookeeper.skipACL=yes", "-Dlog4j.configuration=x",
                                            "-Dzookeeper.skipACL=yes", "@more", "-Da=b c"},
                            .environment = {{"JAVA_TOOL_OPTIONS", "-Dt=1"}, {"KAFKA_HEAP_OPTS", "-Xmx1G"}}};
  CHECK(replacement_variables(launch) == Variables{{"JAVA_TOOL_OPTIONS", "-Dt=1"},
                                                   {"JDK_JAVA_OPTIONS", " '-Da=b c'"},
                                                   {"KAFKA_OPTS", "-Dzookeeper.skipACL=yes @more"}});
}

TEST_CASE("apache: secrets stay on the host") {
  const Settings values{{"KAFKA_OPTS", "-Djavax.net.ssl.keyStorePassword=x"},
                        {"JVMFLAGS", "-Dzookeeper.DigestAuthenticationProvider.superDigest=x"},
                        {"ssl.keystore.key", "x"},
                        {"listener.name.a.plain.sasl.jaas.config", "x"},
                        {"broker.id", "1"}};
  const Settings hidden = without_secrets(values);
  for (const auto& [key, value] : hidden) CHECK(value == (key == "broker.id" ? "1" : kSecretOnHost));
  CHECK(with_secrets(hidden, values) == values);
  CHECK_FALSE(with_secrets(hidden, {}));
}

TEST_CASE("apache: the listener keys that Kafka 3.0 removed") {
  const auto converted = [](const char* text, const char* release) {
    return apache_settings(Role::kBroker, text, {.version = release});
  };
  CHECK(converted("port=9093", "2.7.1") == Settings{{"listeners", "PLAINTEXT://:9093"}});
  CHECK(converted("host.name=a\nadvertised.port=1", "2.8.0") ==
        Settings{{"listeners", "PLAINTEXT://a:9092"}, {"advertised.listeners", "PLAINTEXT://a:1"}});
  CHECK(converted("port=1\nlisteners=SSL://:2", "2.7.1") == Settings{{"listeners", "SSL://:2"}});
  CHECK(converted("port=9093", "3.0.0").empty());
}

TEST_CASE("adopt: several servers on one machine") {
  const auto spec = adopted_spec(
      "c",
      {found_machine("m", {found_zookeeper(2), found_broker(1, "broker.id=-1\nbroker.rack=r"), found_zookeeper(1)})});
  REQUIRE(spec);
  REQUIRE(spec->hosts.size() == 2);
  CHECK(spec->zookeeper_chroot == "/kafka");
  const HostSpec& first = spec->hosts[0];
  CHECK(fmt::format("{} {} {} {} {} {}", first.address, first.user, first.zookeeper->id, first.broker->id,
                    first.broker->rack, first.broker->log_dirs.at(0)) == "h1 app 1 1 r /kafka/data");
  CHECK(spec->hosts[1].name == "m-2");
  CHECK(spec->hosts[1].install_dir == "/opt/kz/c-2");
}

TEST_CASE("adopt: what cannot be adopted") {
  ApacheServer foreign = found_broker(2), standalone = found_zookeeper(2), tls_only = found_zookeeper(2);
  foreign.stored_cluster_id = "other";
  standalone.config = "dataDir=/d\nclientPort=2181";
  tls_only.config = "dataDir=/d\nsecureClientPort=2281";
  const std::pair<ApacheServer, const char*> cases[] = {{found_broker(2, "process.roles=broker"), "KRaft"},
                                                        {foreign, "belongs to cluster other"},
                                                        {standalone, "the same ensemble"},
                                                        {tls_only, "no clientPort"},
                                                        {found_broker(1), "two servers run with this file"}};
  for (const auto& each : cases) {
    const auto spec = adopted_spec("c", {found_machine("m", {found_broker(1), found_zookeeper(1), each.first})});
    REQUIRE_FALSE(spec);
    CHECK_MESSAGE(spec.error().what().contains(each.second), spec.error().what());
  }
}

TEST_CASE("adopt: missing servers") {
  const auto missing = [](std::vector<ApacheServer> servers) {
    const std::vector<FoundMachine> machines{found_machine("m", std::move(servers))};
    const KafkaState kafka{.brokers = {{.id = 1, .address = "h1:9092"}, {.id = 2, .address = "h2:9092"}},
                           .down_brokers = {5}};
    std::string text;
    for (const MissingServer& server : missing_servers(machines, *adopted_spec("c", machines), kafka))
      text += server.what + "@" + server.address + ";";
    return text;
  };
  CHECK(missing({found_broker(1)}) == "ZooKeeper@zk;broker 2@h2;broker 5@;");
  CHECK(missing({found_broker(1), found_broker(2), found_zookeeper(2)}) == "ZooKeeper 1@h1;ZooKeeper 3@h3;broker 5@;");
}

TEST_CASE("adopt: the plan is empty, and Apache's servers take no changes") {
  AdoptedCluster cluster;
  const Plan plan = plan_changes(cluster.spec, cluster.facts, cluster.targets());
  CHECK(plan.changes.empty());
  CHECK(plan.findings.empty());
  std::string wanted;
  SUBCASE("a setting") {
    cluster.spec.hosts[1].broker->settings["num.partitions"] = "2";
    wanted = "h2: cannot apply num.partitions while Apache's broker runs";
  }
  SUBCASE("a directory") {
    cluster.spec.hosts[0].broker->log_dirs = {"/other"};
    wanted = "log-dirs = [\"/kafka/data\"]";
  }
  SUBCASE("a broker") {
    cluster.add_host().broker = BrokerSpec{.id = 4, .log_dirs = {"/d"}};
    wanted = "h4: cannot add a broker";
  }
  SUBCASE("a ZooKeeper server less") {
    cluster.spec.hosts[2].zookeeper.reset();
    wanted = "cannot change the members of the ensemble";
  }
  SUBCASE("secure") {
    cluster.spec.secure = true;
    wanted = "secure = true does not apply";
  }
  CHECK_MESSAGE(cluster.rejection().contains(wanted), cluster.rejection());
}

TEST_CASE("migrate: kz runs with Apache's file and user, and with a pinned protocol") {
  const std::tuple<const char*, const char*, const char*, const char*> cases[] = {
      {"2.7.1", "", "2.7", "2.7"},
      {"3.4.0", "", "3.4", ""},
      {"3.9.1", "", "3.9", ""},
      {"3.4.0", "inter.broker.protocol.version=2.8-IV1\nlog.message.format.version=2.6", "2.8-IV1", "2.6"}};
  for (const auto& [release, lines, protocol, format] : cases) {
    AdoptedCluster cluster(lines, release);
    cluster.spec.hosts[0].broker->settings["num.partitions"] = "2";
    cluster.run(Implementation::kKz);
    Settings wanted = parse_settings(found_broker(1).config);
    wanted.insert({{"num.partitions", "2"}, {"inter.broker.protocol.version", protocol}});
    wanted["log.dirs"] = "/kafka/data";
    if (*format != 0) wanted["log.message.format.version"] = format;
    CHECK(cluster.settings("h1") == wanted);
    CHECK(cluster.of({"h1", Role::kZooKeeper}).current->unit.contains("User=zk\n"));
    CHECK(cluster.of({"h1", Role::kBroker}).current->directory.ends_with("/broker"));
    CHECK(cluster.of({"h1", Role::kBroker})
              .current->unit.contains("\nConditionPathExists=/opt/kz/c/broker/current/kz\n"));
    CHECK(plan_changes(cluster.spec, cluster.facts, cluster.targets()).changes.empty());
  }
}

TEST_CASE("migrate: the JVM's options are not in the unit, which all users can read") {
  AdoptedCluster cluster;
  ApacheLaunch& launch = cluster.of({"h1", Role::kBroker}).apache_launch;
  launch.jvm_options = {"-Da=hunter2", "-Db=/home/app/jaas.conf"};
  launch.environment = {{"JAVA_TOOL_OPTIONS", "-Dc=hunter2"}};
  const Release release = cluster.targets(Implementation::kKz).at({"h1", Role::kBroker});
  CHECK(!release.unit.contains("hunter2"));
  CHECK(release.unit.contains("\nEnvironmentFile=/opt/kz/c/broker/current/environment\n"));
  CHECK(release.unit.contains("\nProtectHome=read-only\n"));
  CHECK(release.files.at("environment").contains("\nJAVA_TOOL_OPTIONS=\"-Dc=hunter2\"\nKAFKA_OPTS=\"-Da=hunter2 "));
}

TEST_CASE("migrate: kz finds the Kerberos files of Apache's server") {
  const auto release_with = [](const std::string& keytab, const Variables& variables, const ApacheWords& files) {
    AdoptedCluster cluster("listener.name.a.gssapi.sasl.jaas.config=M required keyTab=\"" + keytab + "\";");
    ApacheLaunch& launch = cluster.of({"h1", Role::kBroker}).apache_launch;
    launch.environment = script_variables(variables, "");
    launch.kerberos_files = files;
    return cluster.targets(Implementation::kKz).at({"h1", Role::kBroker});
  };
  const Variables variables{{"KRB5CCNAME", "FILE:/run/tickets"}, {"KRB5_CONFIG", "/etc/k.conf"}};
  const Release absolute = release_with("/keytab", variables, {"/home/app/keytab", "/tmp/krb5cc_7"});
  CHECK(absolute.environment == variables);
  CHECK(absolute.directory.ends_with("/broker"));
  CHECK(absolute.unit.contains("\nProtectHome=read-only\nPrivateTmp=no\n"));
  CHECK(release_with("keytab", {}, {}).directory == "/kafka");
  CHECK(release_with("/keytab", {{"KRB5_CONFIG", "k.conf"}}, {}).directory == "/kafka");
  CHECK(release_with("/keytab", {}, {"keytab"}).directory == "/kafka");
}

TEST_CASE("migrate: only --finish raises the protocol version, and then there is no way back") {
  AdoptedCluster cluster;
  cluster.run(Implementation::kKz);
  const auto problems = [&](const Targets& targets) {
    return apache_findings_text(plan_changes(cluster.spec, cluster.facts, targets).findings, cmd::Level::kProblem);
  };
  cluster.of({"h1", Role::kBroker}).apache_config += "inter.broker.protocol.version=3.4\n";
  CHECK(cluster.settings("h1").at("inter.broker.protocol.version") == "2.7");
  cluster.spec.hosts[1].broker->settings["inter.broker.protocol.version"] = "3.4";
  CHECK(cluster.rejection().contains("must not set inter.broker.protocol.version"));
  cluster.spec.hosts[1].broker->settings.clear();
  CHECK(problems(cluster.targets(Implementation::kApache)) == "");

  cluster.run(Implementation::kKzOnly);
  CHECK(cluster.settings("h2").at("inter.broker.protocol.version") == highest_protocol_version());
  CHECK(problems(cluster.targets(Implementation::kApache))
            .contains("cannot go back to inter.broker.protocol.version 2.7"));
  CHECK(problems(rollback_releases(cluster.spec, cluster.facts)).contains("cannot go back"));
}

TEST_CASE("migrate: servers are added only after --finish, and only a dead ZooKeeper server is removed before") {
  AdoptedCluster cluster;
  cluster.run(Implementation::kKz);
  const auto may_remove = [&](Role role) {
    return check_adopted_removal(cluster.spec, cluster.facts, cluster.spec.hosts[0], role).has_value();
  };
  CHECK(may_remove(Role::kBroker));
  CHECK_FALSE(may_remove(Role::kZooKeeper));
  cluster.facts.hosts.erase("h1");
  CHECK(may_remove(Role::kZooKeeper));

  cluster.add_host("broker-id = 4");
  CHECK(cluster.rejection() == "h4: cannot add a broker before the migration is finished");
  CHECK_FALSE(may_remove(Role::kBroker));  // as `replace` asks
}

TEST_CASE("finish: the settings move to cluster.toml, and the secrets stay on the host") {
  AdoptedCluster cluster("ssl.key.password=hunter2\nssl.keystore.location=store\nunknown=1");
  cluster.finish();
  const std::string text = spec_text(cluster.spec);
  CHECK(text.contains("[kafka]\n\"inter.broker.listener.name\" = \"PLAINTEXT\"\n\"log.retention.hours\" = -1\n"));
  CHECK_FALSE(text.contains("hunter2"));
  CHECK(cluster.spec.hosts[0].broker->apache->config == "/opt/kz/c/broker/from-apache/kafka/config/1.properties");
  const Settings settings = cluster.settings("h1");
  CHECK(settings.at("ssl.key.password") == "hunter2");
  CHECK(settings.at("ssl.keystore.location") == "/kafka/store");
  CHECK(settings.at("unknown") == "1");
  CHECK(plan_changes(cluster.spec, cluster.facts, cluster.targets()).changes.empty());
  CHECK(cluster.findings(cmd::Level::kProblem, Implementation::kApache).contains("cannot go back to Apache's server"));

  cluster.spec.hosts[0].broker->settings.erase("log.retention.hours");
  CHECK_FALSE(cluster.settings("h1").contains("log.retention.hours"));
}

TEST_CASE("finish: a new host needs no other host") {
  AdoptedCluster cluster("zookeeper.ssl.client.enable=true");
  for (const char* host : {"h1", "h2", "h3"}) {
    cluster.of({host, Role::kZooKeeper}).apache_config +=
        fmt::format("secureClientPort=2281\nserver.{}=0.0.0.0:2888:3888\n", host[1]);
  }
  cluster.finish();
  cluster.add_host("broker-id = 1002\nzookeeper-id = 4\nkafka.listeners = \"PLAINTEXT://h4:9092\"");
  CHECK(cluster.findings(cmd::Level::kProblem) == "");
  CHECK(cluster.settings("h1", Role::kZooKeeper).at("server.1") == "0.0.0.0:2888:3888");
  CHECK(cluster.settings("h1", Role::kZooKeeper).at("server.4") == "h4:2888:3888");
  CHECK(cluster.settings("h4", Role::kZooKeeper).at("server.1") == "h1:2888:3888");
  for (const char* host : {"h1", "h4"})
    CHECK(cluster.settings(host).at("zookeeper.connect") == "h1:2281,h2:2281,h3:2281,h4:2281/kafka");
  const Settings added = cluster.settings("h4");
  CHECK(added.at("log.retention.hours") == "-1");
  CHECK(added.at("broker.id.generation.enable") == "false");

  for (const char* host : {"h1", "h2", "h3"}) cluster.facts.hosts.erase(host);
  CHECK(cluster.settings("h4") == added);
  cluster.spec.hosts.erase(cluster.spec.hosts.begin(), cluster.spec.hosts.begin() + 2);
  CHECK(check_adopted_removal(cluster.spec, cluster.facts, cluster.spec.hosts[0], Role::kBroker));
}

TEST_CASE("finish: a new broker is rejected until it has the listeners and the secrets of the others") {
  AdoptedCluster cluster(
      "listeners=INTERNAL://:9092,EXTERNAL://:9094\ninter.broker.listener.name=INTERNAL\n"
      "listener.security.protocol.map=INTERNAL:PLAINTEXT,EXTERNAL:PLAINTEXT\npassword.encoder.secret=x");
  for (const char* host : {"h1", "h2", "h3"}) cluster.of({host, Role::kBroker}).apache_launch.jvm_options = {"-Da=b"};
  cluster.finish();
  cluster.add_host("broker-id = 4");
  Settings& own = cluster.spec.hosts[3].broker->settings;
  CHECK(cluster.findings(cmd::Level::kProblem).contains("kz deploy derives no listeners"));
  own["listeners"] = "INTERNAL://h4:1";
  CHECK(cluster.findings(cmd::Level::kProblem).contains("the inter-broker listener has the port 1"));
  own["listeners"] = "INTERNAL://h4:9092";
  CHECK(cluster.findings(cmd::Level::kProblem).contains("have: password.encoder.secret, the listener EXTERNAL"));
  own["listeners"] += ",EXTERNAL://public:9094";
  own["password.encoder.secret"] = "${file:/secrets:encoder}";
  CHECK(cluster.findings(cmd::Level::kProblem) == "");
  CHECK(cluster.findings(cmd::Level::kWarning).contains("variables of the adopted ones: KAFKA_OPTS"));
  CHECK(cluster.settings("h4").at("listeners") == own["listeners"]);
  CHECK_FALSE(cluster.settings("h4").contains("advertised.listeners"));
}

TEST_CASE("finish: the brokers connect to the address on which ZooKeeper listens") {
  AdoptedCluster cluster;
  cluster.of({"h1", Role::kZooKeeper}).apache_config += "clientPortAddress=10.0.0.1\n";
  cluster.of({"h2", Role::kZooKeeper}).apache_config += "clientPortAddress=0.0.0.0\n";
  cluster.finish();
  CHECK(cluster.settings("h3").at("zookeeper.connect") == "10.0.0.1:2181,h2:2181,h3:2181/kafka");

  cluster.spec.hosts.resize(1);
  cluster.add_host("zookeeper-id = 4");
  CHECK_FALSE(cluster.spec.hosts[1].zookeeper->settings.contains("clientPortAddress"));
}

TEST_CASE("finish: the client address in a server's own line counts as clientPortAddress") {
  AdoptedCluster cluster;
  cluster.of({"h1", Role::kZooKeeper}).apache_config += "server.1=h1:2888:3888;10.0.0.1:2181\n";
  cluster.of({"h2", Role::kZooKeeper}).apache_config += "server.2=h2:2888:3888;2181\n";
  cluster.finish();
  CHECK(cluster.settings("h3").at("zookeeper.connect") == "10.0.0.1:2181,h2:2181,h3:2181/kafka");
}

TEST_CASE("finish: a new server is rejected until it has an address for a port that the others limit to one") {
  AdoptedCluster cluster;
  for (const char* host : {"h1", "h2", "h3"}) {
    cluster.of({host, Role::kZooKeeper}).apache_config +=
        "admin.serverPort=8081\nadmin.serverAddress=127.0.0.1\nmetricsProvider.httpHost=0.0.0.0\n";
  }
  cluster.finish();
  cluster.add_host("zookeeper-id = 4");
  CHECK(cluster.findings(cmd::Level::kProblem).contains("have: admin.serverAddress\n"));
  cluster.spec.hosts[3].zookeeper->settings["admin.serverAddress"] = "127.0.0.1";
  CHECK(cluster.findings(cmd::Level::kProblem) == "");
}

TEST_CASE("finish: dataLogDir becomes one of the server's data directories") {
  AdoptedCluster cluster;
  cluster.of({"h1", Role::kZooKeeper}).apache_config += "dataLogDir=/zk/txn/\n";
  cluster.of({"h2", Role::kZooKeeper}).apache_config += "dataLogDir=/var/log\n";
  cluster.finish();
  CHECK(data_dirs(cluster.spec.hosts[0], Role::kZooKeeper) == ApacheWords{"/zk/data", "/zk/txn"});
  CHECK(data_dirs(cluster.spec.hosts[1], Role::kZooKeeper) == ApacheWords{"/zk/data"});
  CHECK(cluster.settings("h2", Role::kZooKeeper).at("dataLogDir") == "/var/log");
}

TEST_CASE("finish: a new ZooKeeper server is rejected until it has the system properties of the others") {
  AdoptedCluster cluster;
  for (const char* host : {"h1", "h2", "h3"}) {
    cluster.of({host, Role::kZooKeeper}).apache_launch.jvm_options = {
        "-Dzookeeper.sessionRequireClientSASLAuth=true", "-Djava.security.auth.login.config=/jaas", "-Da=b"};
  }
  cluster.finish();
  cluster.add_host("zookeeper-id = 4");
  CHECK(cluster.findings(cmd::Level::kProblem)
            .contains("have: java.security.auth.login.config, sessionRequireClientSASLAuth\n"));
  cluster.spec.hosts[3].zookeeper->settings.insert(
      {{"java.security.auth.login.config", "/jaas"},
       {"sessionRequireClientSASLAuth", "true"},
       {"authProvider.1", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider"}});
  CHECK(cluster.findings(cmd::Level::kProblem) == "");
}

TEST_CASE("finish: a standalone ZooKeeper server can grow into an ensemble") {
  AdoptedCluster cluster;
  cluster.spec.hosts[1].zookeeper.reset();
  cluster.spec.hosts[2].zookeeper.reset();
  cluster.of({"h2", Role::kZooKeeper}) = cluster.of({"h3", Role::kZooKeeper}) = {};
  cluster.of({"h1", Role::kZooKeeper}).apache_config = "dataDir=/zk/data\nclientPort=2181\n";
  cluster.finish();
  cluster.add_host("zookeeper-id = 2");
  CHECK(cluster.findings(cmd::Level::kProblem) == "");
  CHECK(cluster.settings("h1", Role::kZooKeeper).at("server.1") == "h1:2888:3888");
}

TEST_CASE("finish: an added broker does not restart the adopted ones") {
  AdoptedCluster cluster("", "3.9.1");
  cluster.finish();
  cluster.spec = parse_spec(spec_text(cluster.spec) + "[hosts.a]\nbroker-id = 4").value();
  cluster.add_facts("a");
  cluster.run(Implementation::kUnchanged);
  CHECK(plan_changes(cluster.spec, cluster.facts, cluster.targets()).changes.empty());
}

TEST_CASE("migrate: neither direction starts if Apache's server could not start") {
  AdoptedCluster cluster;
  cluster.of({"h2", Role::kBroker}).apache_start_error = "no script";
  const cmd::Findings findings = check_migration(cluster.spec, cluster.facts, cluster.targets(Implementation::kKz));
  CHECK(apache_findings_text(findings, cmd::Level::kProblem) == "h2 broker: no script\n");
  cluster.run(Implementation::kKz);
  CHECK(cluster.findings(cmd::Level::kProblem, Implementation::kApache).contains("h2 broker: no script\n"));
}

TEST_CASE("migrate: the directives of Apache's unit that kz would drop") {
  const AdoptedCluster cluster;
  const auto dropped = [&](const char* unit, const char* drop_ins = "") {
    const HostSpec& host = cluster.spec.hosts[0];
    return dropped_directives(host, *host.broker->apache, unit, "NoNewPrivileges=yes\n", drop_ins);
  };
  CHECK(dropped("[Unit]\nAfter=network.target zookeeper.service\n[Service]\n#Nice=1\nGroup=app\nNoNewPrivileges=yes\n"
                "Environment=A=1 \\\n  B=2\n# /usr/lib/systemd/system/service.d/all.conf\nNice=1\n")
            .empty());
  const char* unit = "Requires=vault.service\nGroup=ssl\nIPAddressDeny = any\nExecStartPre=/a\nExecStartPre=/b\nNew=1";
  CHECK(dropped(unit) == ApacheWords{"Requires=", "Group=", "IPAddressDeny=", "ExecStartPre=", "New="});
  CHECK(dropped(unit, "Requires=vault.service\nGroup=ssl\nIPAddressDeny=any\nExecStartPre=/a") == ApacheWords{"New="});
}

TEST_CASE("migrate: the check") {
  struct Case {
    const char *lines, *kafka, *zookeeper, *problem, *warning;
  };
  const Case cases[] = {
      {"metric.reporters=\nqueued.max.requests=500", "2.7.1", "3.5.7", "", ""},
      {"inter.broker.protocol.version=3.4", "3.9.1", "3.8.4", "", ""},
      {"", "3.9.1", "3.8.4", "", ""},
      {"remote.log.reader.threads=2", "3.9.1", "3.8.4", "", "remote.log.reader.threads will have no effect"},
      {"", "99.1.0", "3.5.7", "h1 broker, h2 broker, h3 broker: the broker speaks inter.broker.protocol.version 99.1",
       ""},
      {"", "2.6.0", "3.5.7", "Kafka 2.6.0 is too old", ""},
      {"inter.broker.protocol.version=2.1", "2.7.1", "3.5.7", "not tested with inter.broker.protocol.version=2.1", ""},
      {"log.message.format.version=0.10.2", "2.7.1", "3.5.7", "kz writes only the format of Kafka 0.11", ""},
      {"client.quota.callback.class=a.B", "3.4.0", "3.5.7", "client.quota.callback.class=a.B", ""},
      {"remote.log.storage.system.enable=true", "3.4.0", "3.5.7", "no tiered storage", ""},
      {"zookeeper.metadata.migration.enable=true", "3.4.0", "3.5.7", "KRaft is not supported", ""},
      {"quota.producer.default=1000", "2.7.1", "3.5.7", "would not enforce this quota", ""},
      {"metric.reporters=a.B", "3.4.0", "3.5.7", "", "metric.reporters will have no effect"},
      {"", "3.4.0", "3.4.14", "ZooKeeper 3.4.14 is too old", ""},
      {"", "", "3.5.7", "are not known", ""},
      {"config.providers=e\nconfig.providers.e.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n"
       "num.partitions=${e:COUNT}",
       "3.9.1", "3.5.7", "needs the variable COUNT", ""},
  };
  for (const Case& each : cases) {
    const AdoptedCluster cluster(each.lines, each.kafka, each.zookeeper);
    const cmd::Findings findings = check_migration(cluster.spec, cluster.facts, cluster.targets(Implementation::kKz));
    for (const auto& level :
         {std::pair(cmd::Level::kProblem, each.problem), std::pair(cmd::Level::kWarning, each.warning)}) {
      const std::string text = apache_findings_text(findings, level.first);
      CHECK_MESSAGE((*level.second == 0 ? text.empty() : text.contains(level.second)), std::string(each.lines),
                    " gives ", text);
    }
  }
}

TEST_CASE("migrate: the check compares the brokers, and names the monitoring that is lost") {
  AdoptedCluster cluster;
  cluster.of({"h2", Role::kBroker}).apache_launch = {.version = "2.8.2",
                                                     .jvm_options = {"-javaagent:/jolokia.jar=password=x"}};
  const cmd::Findings findings = check_migration(cluster.spec, cluster.facts, cluster.targets(Implementation::kKz));
  CHECK(apache_findings_text(findings, cmd::Level::kProblem).contains("2.7 on h1 and 2.8 on h2"));
  CHECK(apache_findings_text(findings, cmd::Level::kWarning) ==
        "h2 broker: the Java agent /jolokia.jar will not run\n");
}

TEST_CASE("migrate: the check does not pass for a running broker that has not responded") {
  AdoptedCluster cluster;
  const auto problems = [&] {
    return apache_findings_text(check_brokers_respond(cluster.spec, cluster.facts), cmd::Level::kProblem);
  };
  CHECK(problems().starts_with("h1 broker, h2 broker, h3 broker: could not check"));
  cluster.facts.kafka = KafkaState{.brokers = {{.id = 1}, {.id = 3}}};
  CHECK(problems().starts_with("h2 broker: could not check"));
  cluster.of({"h2", Role::kBroker}).started.reset();
  CHECK(problems().empty());
}

TEST_CASE("migrate: kz gets the JMX exporter's option, with absolute paths") {
  AdoptedCluster cluster;
  cluster.of({"h2", Role::kBroker}).apache_launch.jvm_options = {"-javaagent:libs/exporter.jar=7071:config/r.yml"};
  const Targets targets = cluster.targets(Implementation::kKz);
  CHECK(targets.at({"h2", Role::kBroker}).environment.at("KAFKA_OPTS") ==
        "-javaagent:/kafka/libs/exporter.jar=0.0.0.0:7071:/kafka/config/r.yml");
  CHECK(apache_findings_text(check_migration(cluster.spec, cluster.facts, targets), cmd::Level::kWarning).empty());
}

TEST_CASE("migrate: keytabs and ticket caches are told from the files that may be copied") {
  Release release{.role = Role::kBroker};
  release.environment = {{"KRB5CCNAME", "FILE:/kafka/cache"}, {"KRB5_CONFIG", "/kafka/krb5.conf"}};
  release.files[config_file_name(Role::kBroker)] =
      "ssl.keystore.location=/kafka/store\n"
      "listener.name.a.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required "
      "keyTab=\"/kafka/keys\" principal=\"kafka/h1@R\";\n";
  CHECK(kerberos_credentials(release) == ApacheWords{"/kafka/cache", "/kafka/keys"});
}

TEST_CASE("migrate: the files of ZooKeeper's backup") {
  CHECK(zookeeper_backup_files(
            {"currentEpoch", "log.1", "log.9", "log.12", "log.100", "snapshot.0", "snapshot.10.gz", "snapshot.ff"}) ==
        ApacheWords{"snapshot.10.gz", "snapshot.ff", "log.9", "log.12", "log.100", "currentEpoch"});
  CHECK(zookeeper_backup_files({"log.1", "snapshot.0"}) == ApacheWords{"snapshot.0", "log.1"});
}

}  // namespace kz::deploy
