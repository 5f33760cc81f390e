// kz acls: who may do what on a cluster. Source of behaviour: AclCommand.scala @ 3.4.0.
#pragma once
#include <expected>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "cmd/cli/command.h"
#include "cmd/kafka/common/tool.h"
#include "core/broker/security/acl.h"

namespace kz::cmd {

extern const Command kAclsCommand;

using broker::AclEntry;
using broker::AclResource;
using broker::AclSet;
using Acls = std::map<AclResource, AclSet>;

// The resource as a filter, whose pattern may then be kAny or kMatch as well.
inline broker::AclFilter filter_of(const AclResource& r) {
  broker::AclFilter out;
  out.type = r.type;
  out.pattern = r.pattern;
  out.name = r.name;
  return out;
}

std::span<const Option> acl_option_table();

// What the options ask for.
struct AclRequest {
  std::string problem;               // for usage_and_die: nothing else counts then
  std::vector<AclResource> filters;  // what to list; none: everything
  Acls entries;                      // what to add, or to remove; nothing for a resource: all that it has
  std::vector<std::string> principals;
};
std::expected<AclRequest, ToolError> read_acl_request(const Parsed& parsed);

// Where access control lists are kept.
class AclStore {
 public:
  virtual ~AclStore() = default;
  virtual Done add(const AclResource& resource, const AclSet& entries) = 0;
  // filter: see filter_of. No entries: all of them.
  virtual Done remove(const AclResource& filter, const AclSet& entries) = 0;
  // Of all resources that one of the filters fits; without filters of all.
  virtual std::expected<Acls, ToolError> find(const std::vector<AclResource>& filters) = 0;
};
// The znodes of kafka.security.authorizer.AclAuthorizer; by --authorizer-properties.
std::expected<std::unique_ptr<AclStore>, ToolError> acls_in_zookeeper(const Parsed& parsed);

}  // namespace kz::cmd
