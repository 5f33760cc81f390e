// Tests zoo.cfg parsing: keys, types, error messages and quorum configurations.
#include "core/zk/config/config.h"
#include "core/zk/config/config_table.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <set>

using namespace kz;
using namespace kz::zk;

namespace {

std::expected<ZooConfig, ConfigError> parse(const std::string& text, const std::string& flags = "") {
  return parse_zoo_config({"zoo.cfg", text, flags, "", ""});
}
std::string error(const std::string& text, const std::string& flags = "") {
  const auto config = parse(text, flags);
  return config ? "accepted" : config.error().message;
}
const std::string kBase = "dataDir=/data\nclientPort=2181\n";

}  // namespace

TEST_CASE("a minimal zoo.cfg gets the default and derived values") {
  const auto c = parse("tickTime=2000\ndataDir=/data\nclientPort=2181\n");
  REQUIRE(c.has_value());
  CHECK(c->tick_time_ms == 2000);
  CHECK(c->min_session_timeout_ms == 4000);
  CHECK(c->max_session_timeout_ms == 40000);
  CHECK(c->data_log_dir == "/data");
  CHECK(c->client_port == 2181);
  CHECK(c->max_client_cnxns == 60);
  CHECK(c->four_letter_whitelist == std::vector<std::string>{"srvr"});
  CHECK_FALSE(c->wants_quorum());
  CHECK(c->notices.empty());
}

TEST_CASE("errors name file, line, key, value and what is allowed") {
  CHECK(error("\n\ntickTime=abc\n" + kBase) == "zoo.cfg:3: tickTime=abc: not a number (allowed: 1 to 2147483647)");
  CHECK(error(kBase + "tickTime=0\n") == "zoo.cfg:3: tickTime=0: out of range (allowed: 1 to 2147483647)");
  CHECK(error(kBase + "clientPort=70000\n") == "zoo.cfg:3: clientPort=70000: out of range (allowed: 0 to 65535)");
  CHECK(error(kBase + "standaloneEnabled=maybe\n") ==
        "zoo.cfg:3: standaloneEnabled=maybe: not a boolean (allowed: true or false)");
  CHECK(error(kBase + "sessionRequireClientSASLAuth=yes\n") ==
        "zoo.cfg:3: sessionRequireClientSASLAuth=yes: not a boolean (allowed: true or false)");
  CHECK(error(kBase + "peerType=boss\n") ==
        "zoo.cfg:3: peerType=boss: not one of the choices (allowed: participant or observer)");
  CHECK(error(kBase + "electionAlg=1\n") == "zoo.cfg:3: electionAlg=1: out of range (allowed: 3)");
  CHECK(error("clientPort=2181\n").starts_with("zoo.cfg: dataDir is not set; add"));
  CHECK(error("dataDir=/d\nclientPortAddress=::1\n") == "zoo.cfg: clientPortAddress is set but clientPort is not set");
  CHECK(error(kBase + "minSessionTimeout=9\nmaxSessionTimeout=8\n") ==
        "zoo.cfg: minSessionTimeout (9) must not be larger than maxSessionTimeout (8)");
  CHECK(error(kBase + "bad=\\u12") == "zoo.cfg:3: bad \\u escape");
}

TEST_CASE("an invalid value that Apache runs with causes a warning") {
  const auto c =
      parse(kBase + "preAllocSize=64M\nforceSync=perhaps\nsnapshot.compression.method=zip\nmaxCnxns=5 # few\n",
            "-Djute.maxbuffer=1073741824 -Dzookeeper.snapCount=x");
  REQUIRE(c.has_value());
  const auto defaults = parse(kBase);
  CHECK(c->pre_alloc_size_kb == defaults->pre_alloc_size_kb);
  CHECK(c->snap_count == defaults->snap_count);
  CHECK(c->max_cnxns == defaults->max_cnxns);
  CHECK(c->force_sync);
  CHECK(c->jute.max_buffer == 1073741823);
  REQUIRE(c->notices.size() == 7);
  CHECK(c->notices[0].ends_with("out of range (allowed: 1024 to 1073741823); using 1073741823"));
  CHECK(c->notices[2] == "zoo.cfg:3: preAllocSize=64M: not a number (allowed: 0 to 2147483647); ignored");
}

TEST_CASE("an invalid boolean does not turn on what the operator wanted off") {
  const auto c = parse(kBase + "db.autocreate=no\ndatadir.autocreate=false # on a mounted disk\n");
  REQUIRE(c.has_value());
  CHECK_FALSE(c->db_autocreate);
  CHECK_FALSE(c->datadir_autocreate);
  CHECK(c->notices.at(0) == "zoo.cfg:3: db.autocreate=no: not a boolean (allowed: true or false); using false");
  CHECK(error(kBase + "admin.enableServer=no\n").contains("not a boolean"));
}

TEST_CASE("a spelling that Apache ignores grants no access, and an unknown ssl key is reported") {
  const auto c =
      parse(kBase + "zookeeper.skipACL=yes\nssl.clientauth=need\n", "-DsuperUser=eve -Dzookeeper.superUser.1=bob");
  REQUIRE(c.has_value());
  CHECK_FALSE(c->skip_acl);
  CHECK(c->sasl_super_users.size() == 1);
  REQUIRE(c->notices.size() == 3);
  CHECK(c->notices[0].ends_with("ignored, as in Apache ZooKeeper; write -Dzookeeper.superUser"));
  CHECK(c->notices[2].ends_with("ssl.clientauth: unknown key, ignored"));
}

TEST_CASE("no spelling of a switch grants more than in Apache") {
  const auto file = parse(kBase +
                              "zookeeper.kerberos.removeHostFromPrincipal=true\nzookeeper.4lw.commands.whitelist=*\n"
                              "zookeeper.client.portUnification=true\nzookeeper.security.auth_to_local=RULE:[1:x]\n"
                              "admin.enableServer=false\nzookeeper.admin.enableServer=true\n"
                              "zookeeper.audit.enable=false\nzookeeper.snapCount=7\n",
                          "-Dzookeeper.audit.enable=true");
  const auto flags = parse(kBase + "admin.enableServer=false\naudit.enable=true\n",
                           "-Dkerberos.removeHostFromPrincipal=true -D4lw.commands.whitelist=* -DsnapCount=7 "
                           "-Dzookeeper.reconfigEnabled=true -Dzookeeper.portUnification=true "
                           "-Dzookeeper.quorumListenOnAllIPs=true -Dsecurity.auth_to_local=RULE:[1:x]");
  for (const auto& c : {file, flags}) {
    REQUIRE(c.has_value());
    CHECK_FALSE((c->kerberos_remove_host || c->client_port_unification || c->admin_enabled || c->reconfig_enabled));
    CHECK_FALSE((c->quorum_port_unification || c->quorum_listen_on_all_ips));
    CHECK((c->audit_enabled && c->auth_to_local == "DEFAULT" && c->snap_count == 7));
    CHECK(c->four_letter_whitelist == std::vector<std::string>{"srvr"});
    CHECK(c->notices.size() == 6);
  }
  CHECK(flags->notices.back().ends_with("write reconfigEnabled in zoo.cfg"));
}

TEST_CASE("a value that Apache reads as false is false, with a notice") {
  const auto c = parse(kBase +
                       "kerberos.removeHostFromPrincipal=True\nkerberos.removeRealmFromPrincipal=False\n"
                       "ssl.hostnameVerification=yes\nssl.quorum.hostnameVerification=TRUE\n");
  REQUIRE(c.has_value());
  CHECK_FALSE((c->kerberos_remove_host || c->kerberos_remove_realm));
  REQUIRE(c->notices.size() == 2);
  CHECK(c->notices[0].ends_with("=True: not a boolean (allowed: true or false, in lower case); using false"));
  CHECK(c->notices[1] ==
        "zoo.cfg:5: ssl.hostnameVerification=yes: not a boolean (allowed: true or false); using false");
}

TEST_CASE("values are trimmed and later lines override earlier lines and JVM flags") {
  const auto c =
      parse(kBase + "tickTime = 100 \ntickTime=200\nmaxClientCnxns=5\n4lw.commands.whitelist= stat, ruok ,\n",
            "-Xmx1g -Dzookeeper.maxClientCnxns=9 -Dzookeeper.snapCount=\"77\" -Dother=1 -Djute.maxbuffer=4096");
  REQUIRE(c.has_value());
  CHECK(c->tick_time_ms == 200);
  CHECK(c->max_client_cnxns == 5);
  CHECK(c->snap_count == 77);
  CHECK(c->jute.max_buffer == 4096);
  CHECK(c->jute.extra_size == 4096);
  CHECK(c->four_letter_whitelist == std::vector<std::string>{"stat", "ruok", "srvr"});
  CHECK(c->values.at("tickTime") == "200");
}

TEST_CASE("each ignored key is reported once with its line") {
  const auto c = parse(kBase +
                       "pathStats.x=1\nobserverMasterPort=5\nbitHashCacheSize=-1\nmadeUp=1\n"
                       "autopurge.snapRetainCount=1\n");
  REQUIRE(c.has_value());
  CHECK(c->autopurge_snap_retain_count == 3);
  CHECK(c->notices ==
        std::vector<std::string>{
            "Invalid autopurge.snapRetainCount: 1. Defaulting to 3",
            "zoo.cfg:3: pathStats.x: ignored: paths are not sampled; read_per_namespace and "
            "write_per_namespace in mntr count by top-level node",
            "zoo.cfg:4: observerMasterPort: ignored: applies only to an ensemble, and this server is standalone",
            "zoo.cfg:5: bitHashCacheSize: ignored: it tunes the Java implementation",
            "zoo.cfg:6: madeUp: unknown key, ignored",
        });
}

TEST_CASE("yes/no settings do not accept true or false as in Apache ZooKeeper") {
  const auto c = parse(kBase + "forceSync=false\nskipACL=true\nleaderServes=No\n", "-Dzookeeper.forceSync=no");
  REQUIRE(c.has_value());
  CHECK(c->force_sync);
  CHECK_FALSE(c->skip_acl);
  CHECK(c->leader_serves);
  CHECK(std::ranges::find(c->notices, "zoo.cfg:3: forceSync=false: only yes and no are recognized; using yes") !=
        c->notices.end());
  CHECK_FALSE(parse(kBase + "forceSync=no\n")->force_sync);
}

TEST_CASE("numbers may be hexadecimal in JVM flags and maxClientCnxns may be negative") {
  const auto c = parse(kBase + "maxClientCnxns=-1\n", "-Djute.maxbuffer=0x400000");
  REQUIRE(c.has_value());
  CHECK(c->max_client_cnxns == -1);
  CHECK(c->jute.max_buffer == 4194304);
}

TEST_CASE("a relative data directory causes a warning") {
  const auto notices = [](const char* text) { return parse(text)->notices; };
  CHECK(notices("clientPort=1\ndataDir=/d\ndataLogDir=./l\n").empty());
  CHECK(notices("clientPort=1\ndataDir=~/d\ndataLogDir=l\n") ==
        std::vector<std::string>{"~/d is relative. Prepend ./ to indicate that you're sure!",
                                 "l is relative. Prepend ./ to indicate that you're sure!"});
}

TEST_CASE("a TLS port enables the x509 scheme and requires a known provider") {
  const std::string secure = kBase + "secureClientPort=2281\n";
  CHECK_FALSE(parse(kBase)->auth_schemes.contains("x509"));
  CHECK(parse(secure)->auth_schemes.contains("x509"));
  CHECK(parse(kBase + "client.portUnification=true\n")->auth_schemes.contains("x509"));
  CHECK(parse(secure + "ssl.authProvider=own\nauthProvider.own="
                       "org.apache.zookeeper.server.auth.X509AuthenticationProvider\n"));
  CHECK(error(secure + "ssl.authProvider=own\n") ==
        "zoo.cfg: No auth provider configured for the SSL authentication scheme 'own' (authProvider.own)");
}

TEST_CASE("quorum TLS keys are not reported as ignored when the AdminServer uses them") {
  const auto c = parse(kBase + "admin.forceHttps=true\nssl.quorum.keyStore.location=/k.p12\n");
  REQUIRE(c.has_value());
  CHECK(c->notices.empty());
}

TEST_CASE("ensemble keys apply in an ensemble and unsupported ones are reported with a reason") {
  const auto c = parse(kBase +
                       "initLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\noraclePath=/tmp/x\n"
                       "leader.maxConcurrentSnapshots=3\nleader.maxConcurrentSnapshotTimeout=5\n"
                       "kerberos.removeHostFromPrincipal=true\nsslQuorum=true\nssl.quorum.keyStore.location=/k\n"
                       "quorum.auth.learner.loginContext=QuorumLearner\n");
  REQUIRE(c.has_value());
  CHECK(c->wants_quorum());
  CHECK(c->snapshot_syncs_max == 3);
  CHECK(c->quorum_tls);
  CHECK(c->kerberos_remove_host);
  CHECK(c->values.at("ssl.quorum.keyStore.location") == "/k");
  CHECK(c->notices ==
        std::vector<std::string>{
            "zoo.cfg:9: leader.maxConcurrentSnapshotTimeout: ignored: used only by 3.5; an observer over the "
            "limit is disconnected at once and retries",
            "zoo.cfg:13: quorum.auth.learner.loginContext: ignored, as in Apache ZooKeeper: the key is "
            "quorum.auth.server.saslLoginContext, or quorum.auth.learner.saslLoginContext",
        });
}

TEST_CASE("the key table has no duplicates and includes the wildcard keys") {
  std::set<std::string_view> names;
  for (const ConfigKey& key : config_keys()) {
    CAPTURE(std::string(key.name));
    CHECK(names.insert(key.name).second);
    CHECK_FALSE(key.allowed_text().empty());
    CHECK(key.description.ends_with('.'));
    CHECK(find_config_key(key.name) == &key);  // no earlier row hides it
  }
  CHECK(names.size() > 150);
  for (const char* name :
       {"tickTime", "server.*", "ssl.quorum.crl", "authProvider.*", "testingonly.initialZxid", "oraclePath"}) {
    CHECK(names.contains(name));
  }
}

TEST_CASE("a key's documented default is the one that the server uses") {
  const std::pair<const char*, const char*> defaults[] = {{"tickTime", "3000"},
                                                          {"forceSync", "yes"},
                                                          {"observer.syncEnabled", "true"},
                                                          {"snapshotSizeFactor", "0.33"},
                                                          {"4lw.commands.whitelist", "srvr"},
                                                          {"clientPort", ""},
                                                          {"minSessionTimeout", "2 ticks"}};
  for (const auto& [name, text] : defaults) CHECK(find_config_key(name)->default_text() == text);
  CHECK(find_config_key("leaderConnectDelayDuringRetryMs")->default_text() ==
        std::to_string(ZooConfig().leader_connect_delay_ms));
  CHECK(find_config_key("jute.maxbuffer")->default_text() == std::to_string(ZooConfig().jute.max_buffer));
  CHECK(find_config_key("snapshot.compression.method")->allowed_text() == "empty, gz or snappy");
}

TEST_CASE("server lines parse in all forms and invalid ones are rejected") {
  const auto line = [](std::string_view text) -> std::string {
    const auto server = parse_server_line(1, text);
    return server ? server->text() : "error: " + server.error().text();
  };
  CHECK(line("host:2888:3888") == "host:2888:3888:participant");
  CHECK(line("host:2888:3888:Observer;2181") == "host:2888:3888:observer;0.0.0.0:2181");
  CHECK(line("[::1]:2888:3888:participant;[fe80::2]:2181") == "[::1]:2888:3888:participant;[fe80::2]:2181");
  // Apache ZooKeeper writes the long IPv6 form. It must normalize, or it would look like a membership change.
  CHECK(line("[0:0:0:0:0:0:0:1]:2888:3888:participant;[FE80:0::2]:2181") ==
        "[::1]:2888:3888:participant;[fe80::2]:2181");
  CHECK(line("b:1:2|a:3:4:observer") == "a:3:4|b:1:2:observer");
  CHECK(line("host:2888:3888;") == "host:2888:3888:participant");
  for (const char* bad : {"", "host", "host:2888", "host:2888:3888:participant:x", "host:0:3888", "host:2888:99999",
                          "host:x:3888", "host:2888:2888", "host:2888:3888:king", ":2888:3888", "h:1:2;3;4", "h:1:2;x",
                          "h:1:2;a:b:3", "[::1:1:2", "a:1:2:observer|b:1:2:participant"}) {
    CAPTURE(bad);
    CHECK(line(bad).starts_with("error: "));
  }
  CHECK(error(kBase + "server.x=h:1:2\n") == "zoo.cfg:3: server.x=h:1:2: 'x' is not a number");
  CHECK(error(kBase + "server.1=h:1:2\nserver.2=h:1:3\ninitLimit=1\nsyncLimit=1\n") ==
        "zoo.cfg: server.1 and server.2 share the address h:1; servers on one host need different ports, such as "
        "2888:3888 and 2889:3889");
}

TEST_CASE("the last line of a repeated key applies even if earlier ones are invalid") {
  const std::string members = "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\ngroup.1=1:2:3\nweight.1=2\n";
  const auto twice =
      parse(kBase + "initLimit=5\nsyncLimit=2\ntickTime=soon\nserver.3=old\n" + members + members + "tickTime=3000\n");
  REQUIRE_MESSAGE(twice.has_value(), twice.error().message);
  CHECK(twice->tick_time_ms == 3000);
  CHECK(twice->quorum.servers.size() == 3);
  CHECK(twice->quorum.servers.at(3).text() == "c:1:2:participant");
  CHECK(twice->quorum.groups.at(1).size() == 3);
  const auto sent = parse_quorum_config("server.1=a:1:2\nserver.1=b:1:2\nversion=1");
  REQUIRE(sent.has_value());
  CHECK(sent->servers.at(1).text() == "b:1:2:participant");
}

TEST_CASE("server lines and standaloneEnabled select standalone or quorum mode") {
  const std::string limits = "initLimit=5\nsyncLimit=2\n";
  const auto one = parse(kBase + "server.1=a:1:2\n");
  REQUIRE(one.has_value());
  CHECK_FALSE(one->wants_quorum());
  CHECK(one->notices == std::vector<std::string>{"Invalid configuration, only one server specified (ignoring)"});
  CHECK(parse(kBase + limits + "server.1=a:1:2\nstandaloneEnabled=false\n")->wants_quorum());
  CHECK(parse(kBase + limits + "server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2:observer\n")->wants_quorum());
  CHECK(error(kBase + "server.1=a:1:2\nserver.2=b:1:2\nsyncLimit=2\n") ==
        "zoo.cfg: initLimit is not set; add initLimit=10");
  CHECK(error(kBase + "server.1=a:1:2:observer\n") ==
        "zoo.cfg: Observers w/o participants is an invalid configuration");
  CHECK(error(kBase + "server.1=a:1:2:observer\nserver.2=b:1:2\n") ==
        "zoo.cfg: Observers w/o quorum is an invalid configuration");
  CHECK(error(kBase + "dynamicConfigFile=/d\nserver.1=a:1:2\n") ==
        "zoo.cfg:4: parameter: server.1 must be in a separate dynamic config file");
  const auto dynamic = parse_zoo_config({"zoo.cfg", kBase + limits + "dynamicConfigFile=/d\n", "", "/d.1f",
                                         "server.1=a:1:2:participant;2181\nserver.2=b:1:2\n"});
  REQUIRE(dynamic.has_value());
  // The first parse only tells the caller which dynamic file to read.
  const auto unread =
      parse_zoo_config({"zoo.cfg", kBase + "standaloneEnabled=false\ndynamicConfigFile=/d\n", "", "", ""});
  REQUIRE(unread.has_value());
  CHECK(unread->dynamic_config_file == "/d");
  CHECK(dynamic->wants_quorum());
  CHECK(dynamic->quorum.version == 0x1f);
  const auto versioned = parse_zoo_config(
      {"zoo.cfg", kBase + limits + "dynamicConfigFile=/d\n", "", "/d.1f", "server.1=a:1:2\nversion=1f\n"});
  REQUIRE_FALSE(versioned.has_value());
  CHECK(versioned.error().message == "/d.1f:2: dynamic file shouldn't have version inside");
}

TEST_CASE("quorums: majorities and groups with weights") {
  const auto majority =
      parse_quorum_config("server.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\nserver.9=d:1:2:observer\nversion=a");
  REQUIRE(majority.has_value());
  CHECK(majority->is_quorum({1, 3}));
  CHECK_FALSE(majority->is_quorum({1, 9}));
  CHECK_FALSE(majority->is_quorum({}));
  CHECK(majority->weight(9) == 0);
  CHECK(majority->text() ==
        "server.1=a:1:2:participant\nserver.2=b:1:2:participant\nserver.3=c:1:2:participant\n"
        "server.9=d:1:2:observer\nversion=a");
  CHECK(parse_quorum_config(majority->text())->text() == majority->text());

  std::string text;
  for (int i = 1; i <= 6; ++i) text += "server." + std::to_string(i) + "=h" + std::to_string(i) + ":1:2\n";
  const auto groups = parse_quorum_config(text + "group.1=1:2:3\ngroup.2=4:5:6\nweight.6=0\nversion=0");
  REQUIRE(groups.has_value());
  CHECK(groups->is_quorum({1, 2, 4, 5}));
  CHECK_FALSE(groups->is_quorum({1, 2, 3}));     // one group of two
  CHECK_FALSE(groups->is_quorum({1, 2, 4, 6}));  // half of group 2's weight is not more than half
  const auto heavy = parse_quorum_config(text + "group.1=1:2:3:4:5:6\nweight.1=9223372036854775807\nversion=0");
  REQUIRE(heavy.has_value());
  CHECK(heavy->is_quorum({1}));
  CHECK_FALSE(heavy->is_quorum({2, 3, 4, 5, 6}));
  CHECK(groups->text() ==
        "server.1=h1:1:2:participant\nserver.2=h2:1:2:participant\nserver.3=h3:1:2:participant\n"
        "server.4=h4:1:2:participant\nserver.5=h5:1:2:participant\nserver.6=h6:1:2:participant\n"
        "group.1=1:2:3\ngroup.2=4:5:6\n"
        "weight.1=1\nweight.2=1\nweight.3=1\nweight.4=1\nweight.5=1\nweight.6=0\nversion=0");
  CHECK(parse_quorum_config(text + "group.1=1:2:3\ngroup.2=3:4\n")
            .error()
            .text()
            .find("server 3 is in multiple groups") != std::string::npos);
  CHECK(parse_quorum_config(text + "group.1=1:2:3\n").error().text() == "server 4 is not in a group");
  CHECK_FALSE(parse_quorum_config("nonsense=1").has_value());
  CHECK_FALSE(parse_quorum_config("server.1=a:1:2\nversion=xyz").has_value());
}

TEST_CASE("each key of 3.9 takes effect or produces a notice") {
  const auto config = kz::zk::parse_zoo_config(
      {"zoo.cfg",
       "dataDir=/d\nfips-mode=false\nssl.sslProvider=OPENSSL\nssl.quorum.allowReverseDnsLookup=false\n"
       "admin.needClientAuth=true\nadmin.rateLimiterIntervalInMS=7\n",
       "-DIPAuthenticationProvider.usexforwardedfor=true -Dzookeeper.admin.restore.enabled=false", "", ""});
  REQUIRE(config.has_value());
  CHECK(
      (config->admin_rate_limit_interval_ms == 7 && !config->admin_restore_enabled && config->admin_snapshot_enabled));
  REQUIRE(config->notices.size() == 4);
  const auto noticed = [&](std::string_view text) {
    return std::ranges::any_of(config->notices, [&](const std::string& notice) { return notice.contains(text); });
  };
  CHECK(noticed("usexforwardedfor: ignored: the admin server does not authorize a client by its address"));
  CHECK(noticed("admin.needClientAuth applies only to HTTPS"));
  CHECK(noticed("zoo.cfg:2: fips-mode: ignored: kz has no FIPS mode"));
  CHECK(noticed("zoo.cfg:3: ssl.sslProvider: ignored: kz always uses OpenSSL"));
}
