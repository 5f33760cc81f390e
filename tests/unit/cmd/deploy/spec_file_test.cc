// cluster.toml is read with defaults and precise errors, written so that it reads back, and edited without losing
// comments.
#include <doctest/doctest.h>

#include <boost/json.hpp>
#include <filesystem>

#include "cmd/deploy/planning/initial_spec.h"
#include "cmd/deploy/planning/preflight.h"
#include "cmd/deploy/spec_edits.h"
#include "tests/unit/cmd/deploy/planning_fixtures.h"
#include "tests/unit/temp_dir.h"

namespace kz::deploy::fixtures {
namespace {

std::string spec_json(const ClusterSpec& spec) { return boost::json::serialize(boost::json::value_from(spec)); }

std::string full_spec_text() { return file_content(KZ_SOURCE_DIR "/tests/fuzz/corpus/cluster_toml_fuzz/full"); }

TEST_CASE("a host overrides [defaults], which overrides the built-in defaults") {
  const ClusterSpec spec = parsed_spec(full_spec_text());
  REQUIRE(spec.hosts.size() == 3);
  const HostSpec &first = spec.hosts[0], &second = spec.hosts[1];
  CHECK(first.name == "zulu");  // the order of the file
  CHECK(first.address == "zulu");
  CHECK(first.ssh.destination == "ops@zulu");
  CHECK(first.ssh.options == std::vector<std::string>{"-p", "2222", "-J", "bastion"});
  CHECK(first.ssh.sudo == true);
  CHECK(first.user == "kafka");
  CHECK(first.install_dir == "/opt/kz/prod");
  CHECK(first.broker->log_dirs == std::vector<std::string>{"/data/1", "/data/2"});
  CHECK(first.broker->settings == Settings{{"log.cleaner.min.cleanable.ratio", "0.25"},
                                           {"log.cleanup.policy", "compact,delete"},
                                           {"num.io.threads", "4"},
                                           {"unclean.leader.election.enable", "false"}});
  CHECK(first.zookeeper->settings.at("autopurge.purgeInterval") == "24");
  CHECK(second.ssh.destination == "root@10.0.0.2");
  CHECK(second.address == "fd00::2");
  CHECK(second.service == ServiceManager::kNone);
  CHECK(second.broker->log_dirs == std::vector<std::string>{"/fast"});
  CHECK(second.broker->settings.at("num.io.threads") == "16");
  CHECK(!second.zookeeper);
  CHECK(spec.binaries == Settings{{"aarch64", "/home/ana/kz-arm"}, {"x86_64", "/work/demo/bin/kz"}});
}

TEST_CASE("a local host needs no user, unit or absolute path") {
  const ClusterSpec spec = parsed_spec(
      "name = 'dev'\n[hosts.one]\nlocal = true\nbroker-id = 1\nzookeeper-id = 1\nzookeeper-dir = '~/my data/../z k/'");
  const HostSpec& host = spec.hosts.at(0);
  CHECK(is_local(host));
  CHECK(host.address == "localhost");
  CHECK(host.user.empty());
  CHECK(host.service == ServiceManager::kNone);
  CHECK(host.broker->log_dirs.at(0) == "/work/demo/dev-data/one/kafka");
  CHECK(host.zookeeper->data_dir == "/home/ana/z k");
}

TEST_CASE("each mistake in cluster.toml is one error with its line") {
  struct Case {
    const char* tables;  // from line 2
    const char* host;    // line 12 if `tables` has one line
    const char* error;
  };
  const Case cases[] = {
      {"secure = yes", "", "cluster.toml:2: "},
      {"secur = true", "", ":2: unknown key 'secur' in the top level; did you mean secure?"},
      {"secure = 'true'", "", ":2: secure must be true or false"},
      {"certificate-days = 0", "", ":2: certificate-days must be an integer from 1 to 3650, but is 0"},
      {"zookeeper-chroot = 'kafka'", "", ":2: zookeeper-chroot must be a ZooKeeper path"},
      {"kafka = 1", "", ":2: kafka must be a table"},
      {"[ssh]\nusr = 'x'", "", ":3: unknown key 'usr' in [ssh]; did you mean user?"},
      {"[ssh]\nuser = '-oProxyCommand'", "", ":3: user may contain only"},
      {"[defaults]\nsecure = true", "", ":3: unknown key 'secure' in [defaults]; it belongs at the top of the file"},
      {"[defaults]\nbroker-id = 1", "", ":3: broker-id belongs in a host's table"},
      {"[defaults]\nport = 70000", "", ":3: port must be an integer from 1 to 65535"},
      {"[kafka]\nnum.io.thread = 1", "", ":3: unknown Kafka key 'num.io.thread'; did you mean num.io.threads?"},
      {"[kafka]\nnum.io.threads = 'many'", "", ":3: invalid value 'many' for num.io.threads"},
      {"[kafka]\nnum.io.threads = 1979-05-27", "", ":3: num.io.threads must be a string, a number"},
      {"[kafka]\nnum.io.threads = 1\n'num.io.threads' = 2", "", "num.io.threads is set twice"},
      {"[kafka]\nretention.ms = 1", "",
       ":3: retention.ms is a topic's key; the broker's default for it is log.retention.ms"},
      {"[kafka]\nbroker.id = 1", "", ":3: broker.id is managed by kz deploy; set broker-id"},
      {"[kafka]\nlog.dirs = '/a'", "", ":3: log.dirs is managed by kz deploy; set log-dirs"},
      {"[kafka]\nprocess.roles = 'broker'", "", ":3: process.roles is a KRaft key"},
      {"[kafka]\nleader.replication.throttled.rate = 1", "", "set it with `kz configs --alter`"},
      {"[zookeeper]\nticktime = 1", "", ":3: unknown ZooKeeper key 'ticktime'; did you mean tickTime?"},
      {"[zookeeper]\ntickTime = 'x'", "", ":3: tickTime=x: not a number"},
      {"[zookeeper]\nssl.keystore = 'x'", "", ":3: unknown ZooKeeper key 'ssl.keystore'"},
      {"[zookeeper]\nserver.4 = 'd:1:2'", "", ":3: server.4 is managed by kz deploy; set zookeeper-id"},
      {"[zookeeper]\nzookeeper.dataDir = '/x'", "", ":3: unknown ZooKeeper key 'zookeeper.dataDir'"},
      {"[zookeeper]\ndataLogDir = '/a;b'", "", ":3: dataLogDir may contain only"},
      {"[zookeeper]\nssl.keyStore.password = '${file:/a:b}'", "", "does not resolve ${...} variables"},
      {"", "logdirs = '/x'", ":12: unknown key 'logdirs' in [hosts.c]; did you mean log-dirs?"},
      {"", "log-dirs = []", ":12: log-dirs needs at least one directory"},
      {"", "log-dirs = 'data'", ":12: log-dirs must be an absolute path"},
      {"", "log-dirs = '/a,/b'", ":12: log-dirs may contain only"},
      {"", "log-dirs = '/var/lib/kafka/..'", ":12: log-dirs must be a directory that only this cluster uses"},
      {"", "install-dir = '/opt/$(reboot)'", ":12: install-dir may contain only"},
      {"", "install-dir = '/opt/%h'", ":12: install-dir may contain only"},
      {"", "user = \"x\\nExecStartPre=reboot\"", ":12: user may contain only"},
      {"", "ssh = '-oProxyCommand=reboot'", ":12: ssh must be HOST or USER@HOST"},
      {"", "address = 'c:9092'", ":12: address must be a host name or an IP address, without a port"},
      {"", "address = '0.0.0.0'", ":12: address must be an address that other hosts can connect to"},
      {"", "service = 'sysv'", ":12: service must be \"auto\", \"systemd\" or \"none\""},
      {"", "local = true\nlog-dirs = '.'", ":13: log-dirs must be a directory that only this cluster uses"},
      {"", "apache-broker.config = '/a'", ":12: unknown key 'apache-broker'"},
      {"", "[hosts.d]", ":12: [hosts.d] needs a broker-id, a zookeeper-id or both"},
      {"", "[hosts.d]\nzookeeper-id = 4\nrack = 'x'", ":14: rack has no effect, because [hosts.d] has no broker-id"},
      {"", "[hosts.d.example]\nbroker-id = 4", "a host name with dots needs quotes"},
      {"", "[hosts.'../d']\nbroker-id = 4", ":12: a host's name may contain only"},
  };
  for (const Case& c : cases) {
    INFO(std::string(c.error));
    const auto spec = parse_spec(three_hosts(c.tables, c.host), {"cluster.toml", "/work/demo", "/home/ana"});
    CHECK(!spec);
    if (spec) continue;
    CHECK_CONTAINS_TEXT(spec.error().what(), c.error);
    CHECK(!spec.error().what().contains('\n'));
  }
  CHECK_CONTAINS_TEXT(parse_spec("").error().what(), "cluster.toml:1: the cluster needs a name");
  CHECK_CONTAINS_TEXT(parse_spec("name = 'x'").error().what(), "at least one [hosts.NAME] table");
  CHECK_CONTAINS_TEXT(parse_spec(three_hosts("zz = 1\naa = 1")).error().what(), "\ncluster.toml:3: unknown key 'aa'");
}

TEST_CASE("init chooses the ensemble and the factors, and its file passes the checks") {
  struct Case {
    size_t hosts, voters;
    const char *factor, *min_isr;
  };
  for (const Case& c : {Case{1, 1, "1", "1"}, {2, 1, "2", "1"}, {3, 3, "3", "2"}, {4, 3, "3", "2"}, {6, 5, "3", "2"}}) {
    for (const bool pseudo : {false, true}) {
      InitOptions options{.local_dir = "/home/ana/demo"};
      for (size_t i = 0; i < c.hosts; ++i) {
        options.hosts.push_back(pseudo ? "localhost" : "ops@10.0.0." + std::to_string(i + 1));
      }
      const ClusterSpec spec = initial_spec(options).value();
      INFO(spec_text(spec));
      CHECK(hosts_with(spec, Role::kZooKeeper).size() == c.voters);
      CHECK(spec.hosts.back().broker->settings.at("offsets.topic.replication.factor") == c.factor);
      CHECK(spec.hosts.back().broker->settings.at("min.insync.replicas") == c.min_isr);
      CHECK(is_local(spec.hosts.back()) == pseudo);
      CHECK(finding_lines(check_spec(spec)) == "");
      CHECK(spec_json(parsed_spec(spec_text(spec))) == spec_json(spec));
    }
  }
  CHECK(spec_text(initial_spec({.hosts = {"a", "b", "c"}}).value())
            .ends_with("\n[hosts.c]\nzookeeper-id = 3\nbroker-id = 3\n"));
  CHECK_CONTAINS_TEXT(initial_spec({.hosts = {"a", "x@a"}}).error().what(), "given twice");
  CHECK_CONTAINS_TEXT(initial_spec({.hosts = {"a", "localhost"}}).error().what(), "cannot reach this machine");
  CHECK_CONTAINS_TEXT(initial_spec({.hosts = {"a;b"}}).error().what(), "must be HOST or USER@HOST");
}

TEST_CASE("recording the cluster id keeps the rest of the file") {
  const std::string text = "# ours\nname = 'prod' # keep\n\n[hosts.a]\nbroker-id = 1";
  const std::string recorded = with_top_level_key(text, "cluster-id", "-Ab_1").value();
  CHECK(recorded == "# ours\nname = 'prod' # keep\ncluster-id = \"-Ab_1\"\n\n[hosts.a]\nbroker-id = 1");
  CHECK(parsed_spec(with_top_level_key(recorded, "cluster-id", "other").value()).cluster_id == "other");
  CHECK(with_top_level_key(recorded, "cluster-id", "").value() == text);
  CHECK(!with_top_level_key(text, "cluster-id", "a\"\nsecure = true"));
}

TEST_CASE("removing a host or a role keeps the rest of the file") {
  const std::string head = "name = 'prod'\n\n# first\n[hosts.a]\nbroker-id = 1\n";
  const std::string tail = "\n# third\n[hosts.c] # keep\nbroker-id = 3\n";
  const std::string text = head +
                           "\n# second\n[hosts.b]\nzookeeper-id = 2\nbroker-id = 2\n# disks\nlog-dirs = [\n  '/a',\n]\n"
                           "rack = 'r'\n" +
                           tail + "\n[hosts.b.kafka.log]\nroll.hours = 1\n";
  CHECK(without_host(text, "b").value() == head + tail);
  CHECK(without_host(text, "b", Role::kBroker).value() == head + "\n# second\n[hosts.b]\nzookeeper-id = 2\n" + tail);
  CHECK(without_host(head + tail, "c", Role::kBroker).value() == head);
  CHECK(without_host(text, "gone").value() == text);
  CHECK(without_host("[hosts]\na = {broker-id = 1}\nb = {broker-id = 2}\n", "a").value() ==
        "[hosts]\nb = {broker-id = 2}\n");
  CHECK(without_host("hosts = {a = {broker-id = 1}, b = {broker-id = 2}}", "a").error().remedy ==
        "delete [hosts.a] from it");
}

TEST_CASE("an edit keeps the file's permissions and a link to it") {
  namespace fs = std::filesystem;
  const test::TempDir dir;
  const std::string path = dir.path + "/real.toml", link = dir.path + "/cluster.toml";
  CHECK_CONTAINS_TEXT(read_spec_file(path).error().remedy, "kz deploy init");
  const ClusterSpec spec = initial_spec({.hosts = {"a", "b", "c"}}).value();
  REQUIRE(write_spec_file(path, spec));
  CHECK_CONTAINS_TEXT(write_spec_file(path, spec).error().what(), "already exists");
  fs::permissions(path, fs::perms(0640));
  fs::create_symlink(path, link);
  REQUIRE(record_top_level_key(link, "cluster-id", "abc"));
  REQUIRE(remove_host_from_file(link, "b"));
  CHECK(read_spec_file(path).value().cluster_id == "abc");
  CHECK(read_spec_file(path).value().hosts.size() == 2);
  CHECK(fs::status(path).permissions() == fs::perms(0640));
}

TEST_CASE("a replacement has the keys of the old host, except for its address and its ids") {
  const std::string text = three_hosts("", "ssh = 'ops@10.0.0.3'\nrack = 'r'\nkafka.num.io.threads = 4  # fast disk");
  const std::string edited = with_host_like(text, "c", "d.example", 7, 8).value();
  CHECK(edited.starts_with(text));
  const HostSpec added = parsed_spec(edited).hosts.back();
  CHECK(added.ssh.destination == "ops@d.example");
  CHECK(added.address == "d.example");
  CHECK(added.broker->id == 7);
  CHECK(added.zookeeper->id == 8);
  CHECK(added.broker->rack == "r");
  CHECK(added.broker->settings == Settings{{"num.io.threads", "4"}});
  CHECK(!with_host_like(text, "c", "-oProxyCommand=x", 7, 8));
}

TEST_CASE("the reference lists every key, and its example is valid") {
  const std::string page = file_content(KZ_SOURCE_DIR "/docs/reference/cluster-toml.md");
  for (const std::string& key : spec_keys()) {
    CHECK_MESSAGE(page.contains("\n| `" + key.substr(key.rfind('.') + 1) + "` |"), key);
  }
  const size_t start = page.find("```toml\n") + 8;
  CHECK(finding_lines(check_spec(parsed_spec(page.substr(start, page.find("```", start) - start)))) == "");
}

}  // namespace
}  // namespace kz::deploy::fixtures
