// Option parsing of kz acls. Expected values: AclCommand.scala, AclCommandTest.scala @ 3.4.0.
#include "cmd/kafka/access/acls.h"

#include <doctest/doctest.h>

namespace kz::cmd {
namespace {

using Given = std::map<std::string, std::vector<std::string>, std::less<>>;

AclRequest request(Given values) {
  Parsed p;
  p.values_ = std::move(values);
  p.values_["bootstrap-server"] = {"h:1"};
  p.defaults_["resource-pattern-type"] = "LITERAL";
  const auto out = read_acl_request(p);
  REQUIRE(out);
  return *out;
}

std::string texts(const Acls& acls) {
  std::string out;
  for (const auto& [resource, entries] : acls) {
    out += resource.text() + "\n";
    for (const AclEntry& e : entries) out += e.text() + "\n";
  }
  return out;
}

TEST_CASE("acls: options expand to the expected entries") {
  const Given alice{
      {"add", {}}, {"topic", {"foo"}}, {"allow-principal", {"User:alice"}}, {"operation", {"Read", "write"}}};
  CHECK(texts(request(alice).entries) ==
        "ResourcePattern(resourceType=TOPIC, name=foo, patternType=LITERAL)\n"
        "(principal=User:alice, host=*, operation=READ, permissionType=ALLOW)\n"
        "(principal=User:alice, host=*, operation=WRITE, permissionType=ALLOW)\n");
  const Given consumer{
      {"add", {}}, {"topic", {"t"}}, {"group", {"g"}}, {"allow-principal", {"User:b"}}, {"consumer", {}}};
  CHECK(texts(request(consumer).entries) ==
        "ResourcePattern(resourceType=TOPIC, name=t, patternType=LITERAL)\n"
        "(principal=User:b, host=*, operation=READ, permissionType=ALLOW)\n"
        "(principal=User:b, host=*, operation=DESCRIBE, permissionType=ALLOW)\n"
        "ResourcePattern(resourceType=GROUP, name=g, patternType=LITERAL)\n"
        "(principal=User:b, host=*, operation=READ, permissionType=ALLOW)\n");
  const Given idempotent{
      {"add", {}}, {"topic", {"t"}}, {"allow-principal", {"User:b"}}, {"producer", {}}, {"idempotent", {}}};
  CHECK(texts(request(idempotent).entries).ends_with("operation=IDEMPOTENT_WRITE, permissionType=ALLOW)\n"));
}

TEST_CASE("acls: invalid option combinations are rejected") {
  CHECK(request({{"add", {}}, {"list", {}}}).problem ==
        "Command must include exactly one action: --list, --add, --remove. ");
  CHECK(request({{"add", {}}, {"topic", {"t"}}}).problem ==
        "You must specify one of: --allow-principal, --deny-principal when trying to add ACLs.");
  CHECK(request({{"remove", {}}}).problem.starts_with("You must provide at least one resource: "));
  CHECK(request({{"list", {}}, {"producer", {}}, {"topic", {"t"}}}).problem ==
        "Option \"[list]\" can't be used with option \"[producer]\"");
  CHECK(request({{"add", {}}, {"group", {"g"}}, {"allow-principal", {"User:a"}}, {"operation", {"Write"}}}).problem ==
        "ResourceType GROUP only supports operations ALL,READ,DELETE,DESCRIBE");
  CHECK(request({{"add", {}}, {"topic", {"t"}}, {"resource-pattern-type", {"match"}}}).problem ==
        "A '--resource-pattern-type' value of 'MATCH' is not valid when adding acls.");
}

}  // namespace
}  // namespace kz::cmd
