// The configuration files and units that kz deploy renders.
#include <doctest/doctest.h>

#include "cmd/deploy/planning/render.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"

namespace kz::deploy::fixtures {
namespace {

Release rendered(const std::string& text, Role role, const char* host = "c") {
  const ClusterSpec spec = parsed_spec(text);
  return sealed(render_release(spec, *host_named(spec, host), role, {}, true));
}

TEST_CASE("without facts about their hosts, servers bind all interfaces and advertise their address") {
  const std::string text = three_hosts("zookeeper-chroot = '/k'", "address = 'fd00::3'\nobserver = true\nrack = 'r'");
  Settings broker = release_settings(rendered(text, Role::kBroker));
  CHECK(broker["listeners"] == "PLAINTEXT://:9092");
  CHECK(broker["advertised.listeners"] == "PLAINTEXT://[fd00::3]:9092");
  CHECK(broker["zookeeper.connect"] == "a:2181,b:2181/k");
  CHECK(broker["broker.rack"] == "r");
  Settings zookeeper = release_settings(rendered(text, Role::kZooKeeper));
  CHECK(zookeeper["server.1"] == "a:2888:3888");
  CHECK(zookeeper["server.3"] == "[fd00::3]:2888:3888:observer");
  CHECK(zookeeper["quorumListenOnAllIPs"] == "true");
  CHECK(zookeeper["admin.enableServer"] == "false");
  CHECK(zookeeper["autopurge.purgeInterval"] == "1");
}

TEST_CASE("a pseudo cluster is not exposed to the network") {
  const std::string text = three_hosts("[defaults]\nlocal = true");
  CHECK(release_settings(rendered(text, Role::kBroker))["listeners"] == "PLAINTEXT://localhost:9092");
  Settings zookeeper = release_settings(rendered(text, Role::kZooKeeper));
  CHECK(zookeeper["clientPortAddress"] == "localhost");
  CHECK(!zookeeper.contains("quorumListenOnAllIPs"));
}

TEST_CASE("a value cannot add a key, and a variable gets its provider") {
  Settings broker = release_settings(rendered(three_hosts(R"([kafka]
ssl.key.password = " a\\\nbroker.id=7"
ssl.keystore.password = "${file:/etc/secrets:store}")"),
                                              Role::kBroker));
  CHECK(broker["ssl.key.password"] == " a\\\nbroker.id=7");
  CHECK(broker["broker.id"] == "3");
  CHECK(broker["config.providers"] == "file");
  CHECK(broker["config.providers.file.class"].ends_with(".FileConfigProvider"));
}

TEST_CASE("a release depends neither on other brokers nor on the order of hosts") {
  const std::string reordered =
      "name = 'prod'\n[hosts.d]\nbroker-id = 4\n[hosts.c]\nzookeeper-id = 3\nbroker-id = 3\n"
      "[hosts.b]\nzookeeper-id = 2\n[hosts.a]\nzookeeper-id = 1\n";
  for (const Role role : kRoles) {
    CHECK(rendered(three_hosts(), role).id == rendered(reordered, role).id);
    CHECK(rendered(three_hosts(), role).id != rendered(three_hosts("", "user = 'other'"), role).id);
  }
}

TEST_CASE("the units have the directives of the packaged ones") {
  for (const Role role : kRoles) {
    const std::string unit = rendered(three_hosts(), role).unit;
    const std::string packaged = role == Role::kBroker ? "kz-kafka.service.in" : "kz-zookeeper.service.in";
    std::istringstream lines(file_content(KZ_SOURCE_DIR "/packaging/systemd/sandbox.conf") +
                             file_content(KZ_SOURCE_DIR "/packaging/systemd/" + packaged));
    const std::string own =
        " User Group Description Documentation After ExecStart SyslogIdentifier StateDirectory "
        "StateDirectoryMode WorkingDirectory ";
    int compared = 0;
    for (std::string line; std::getline(lines, line);) {
      if (!line.contains('=') || line.starts_with('#') || own.contains(" " + line.substr(0, line.find('=')) + " "))
        continue;
      CHECK_MESSAGE(unit.contains("\n" + line + "\n"), line);
      ++compared;
    }
    CHECK(compared > 30);
    CHECK(!unit.contains("Requires="));
    CHECK_CONTAINS_TEXT(unit, "\nUser=kafka\n");
  }
}

TEST_CASE("a unit can reach its directories, and quotes its values") {
  const ClusterSpec spec = parsed_spec(three_hosts("", "local = true\nlog-dirs = ['~/my data', '/tmp/more']"));
  const Release release = render_release(spec, spec.hosts[2], Role::kBroker, {}, false);
  CHECK(release.unit.empty());
  const std::string unit = unit_text(spec, spec.hosts[2], release);
  CHECK_CONTAINS_TEXT(unit,
                      "\nReadWritePaths=\"-/home/ana/my data\" -/tmp/more\nProtectHome=read-only\nPrivateTmp=no\n");
}

TEST_CASE("a unit needs the owner file, and a broker with several disks does not need their mounts") {
  const std::string text = three_hosts("", "zookeeper-dir = '/z'\nlog-dirs = ['/mnt/disk-1/kafka', '/mnt/b']");
  CHECK_CONTAINS_TEXT(rendered(text, Role::kZooKeeper).unit, "\nAssertPathExists=/z/kz-deploy-prod.id\n");
  const std::string unit = rendered(text, Role::kBroker).unit;
  CHECK_CONTAINS_TEXT(unit, "\nEnvironment=KZ_LOG_DIR_OWNER_FILE=kz-deploy-prod.id\n");
  CHECK_CONTAINS_TEXT(unit, "\nAfter=mnt-b.mount mnt-disk\\x2d1-kafka.mount mnt-disk\\x2d1.mount mnt.mount\n");
  CHECK(!unit.contains("RequiresMountsFor"));
  const auto files = rendered_files(parsed_spec(text));
  for (const auto& [path, content] : files) CHECK(!content.contains("kz-deploy-prod.id"));
}

TEST_CASE("render puts each file at its path on the host") {
  const auto files = rendered_files(parsed_spec(three_hosts("", "service = 'none'")));
  CHECK(files.size() == 13);
  CHECK(files.at("b/var/lib/zookeeper/myid") == "2\n");
  CHECK_CONTAINS_TEXT(files.at("a/opt/kz/prod/broker/current/server.properties"), "\nbroker.id=1\n");
  CHECK_CONTAINS_TEXT(files.at("a/etc/systemd/system/kz-prod-a-zookeeper.service"),
                      "ExecStart=/opt/kz/prod/zookeeper/current/kz zookeeper-server-start "
                      "/opt/kz/prod/zookeeper/current/zoo.cfg\n");
}

}  // namespace
}  // namespace kz::deploy::fixtures
