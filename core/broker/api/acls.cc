// Handles DescribeAcls, CreateAcls and DeleteAcls.
// The handlers run only after authorize() in authorize/cluster.cc has accepted the request.
// Source: AclApis.scala, DescribeAclsResponse.aclsResources @ 3.4.0; KIP-140, KIP-290.
#include <map>
#include <memory>
#include <utility>

#include "core/broker/api/handlers.h"
#include "core/broker/security/acl_store.h"
#include "core/kafka/message/create_acls.h"
#include "core/kafka/message/delete_acls.h"
#include "core/kafka/message/describe_acls.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr const char* kNoAuthorizer = "No Authorizer is configured.";

// DescribeAcls and DeleteAcls filters have the same fields. Version 0 has only literal patterns.
template <class Filter>
AclFilter to_filter(Filter& f, kafka::PatternType pattern) {
  return {static_cast<kafka::ResourceType>(f.resource_type_filter),
          pattern,
          std::move(f.resource_name_filter),
          std::move(f.principal_filter),
          std::move(f.host_filter),
          static_cast<kafka::AclOperation>(f.operation),
          static_cast<kafka::AclPermission>(f.permission_type)};
}

// Validates a binding's resource before it is passed to the authorizer.
ApiError check_acl(const AclResource& resource) {
  if (resource.type == kafka::ResourceType::kCluster && resource.name != kafka::kClusterName) {
    return {ErrorCode::kInvalidRequest,
            "The only valid name for the CLUSTER resource is " + std::string(kafka::kClusterName)};
  }
  if (resource.name.empty()) return {ErrorCode::kInvalidRequest, "Invalid empty resource name"};
  return {};
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::DescribeAclsRequest&& request) {
  kafka::DescribeAclsResponse response;
  const Authorizer* authorizer = services.broker.security().authorizer();
  if (authorizer == nullptr) {
    response.error_code = ErrorCode::kSecurityDisabled;
    response.error_message = "No Authorizer is configured on the broker";
    context.respond(response);
    return;
  }

  // The response groups the matching ACLs by resource.
  response.error_message.reset();
  std::map<AclResource, kafka::DescribeAclsResponse::DescribeAclsResource> found;
  const auto pattern = static_cast<kafka::PatternType>(request.pattern_type_filter);
  for (AclBinding& binding : authorizer->find(to_filter(request, pattern))) {
    // Version 0 cannot represent prefixed patterns.
    if (context.version() == 0 && binding.resource.pattern != kafka::PatternType::kLiteral) continue;
    auto& out = found[binding.resource];
    out.resource_type = static_cast<int8_t>(binding.resource.type);
    out.resource_name = binding.resource.name;
    out.pattern_type = static_cast<int8_t>(binding.resource.pattern);
    out.acls.push_back({std::move(binding.entry.principal), std::move(binding.entry.host),
                        static_cast<int8_t>(binding.entry.operation), static_cast<int8_t>(binding.entry.permission)});
  }
  for (auto& [resource, acls] : found) response.resources.push_back(std::move(acls));
  context.respond(response);
}

// The AclStore writes the ACLs to ZooKeeper. A "binding" is one ACL entry together with its resource.
void handle(const Services& services, RequestContext& context, kafka::CreateAclsRequest&& request) {
  kafka::CreateAclsResponse response;
  AclStore* const store = services.acls;
  if (store == nullptr) {
    response.results.resize(request.creations.size(), {ErrorCode::kSecurityDisabled, kNoAuthorizer});
    context.respond(response);
    return;
  }

  // An invalid binding gets its error at once. The others go to the store, whose outcomes replace their results. The
  // enum values are cast unchecked, and the store rejects unknown ones with INVALID_REQUEST.
  std::vector<AclBinding> bindings;
  std::vector<size_t> result_indexes;  // each binding's index in the response
  for (auto& creation : request.creations) {
    AclResource resource{static_cast<kafka::ResourceType>(creation.resource_type),
                         static_cast<kafka::PatternType>(creation.resource_pattern_type),
                         std::move(creation.resource_name)};
    const ApiError problem = check_acl(resource);
    response.results.push_back({problem.code, problem.text()});
    if (!problem.ok()) continue;
    result_indexes.push_back(response.results.size() - 1);
    bindings.push_back(
        {std::move(resource),
         {std::move(creation.principal), std::move(creation.host), static_cast<kafka::AclOperation>(creation.operation),
          static_cast<kafka::AclPermission>(creation.permission_type)}});
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  store->create(std::move(bindings), [later, result_indexes = std::move(result_indexes),
                                      response = std::move(response)](std::vector<ApiError> outcomes) mutable {
    for (size_t i = 0; i < result_indexes.size(); ++i) {
      response.results[result_indexes[i]] = {outcomes[i].code, outcomes[i].text()};
    }
    later->respond(response);
  });
}

void handle(const Services& services, RequestContext& context, kafka::DeleteAclsRequest&& request) {
  AclStore* const store = services.acls;
  if (store == nullptr) {
    kafka::DeleteAclsResponse response;
    response.filter_results.resize(request.filters.size(), {ErrorCode::kSecurityDisabled, kNoAuthorizer, {}});
    context.respond(response);
    return;
  }

  // The filters are not validated. One with an unknown enum value matches nothing.
  std::vector<AclFilter> filters;
  for (auto& f : request.filters) {
    filters.push_back(to_filter(f, static_cast<kafka::PatternType>(f.pattern_type_filter)));
  }

  auto later = std::make_shared<RequestContext>(context.respond_later());
  store->remove(std::move(filters), [later](std::vector<AclStore::FilterResult> removed) {
    kafka::DeleteAclsResponse response;
    for (auto& of_filter : removed) {
      auto& result = response.filter_results.emplace_back();
      result.error_code = of_filter.error.code;
      result.error_message = of_filter.error.text();
      for (auto& [binding, error] : of_filter.matches) {
        const auto& [resource, entry] = binding;
        result.matching_acls.push_back({error.code, error.text(), static_cast<int8_t>(resource.type), resource.name,
                                        static_cast<int8_t>(resource.pattern), entry.principal, entry.host,
                                        static_cast<int8_t>(entry.operation), static_cast<int8_t>(entry.permission)});
      }
    }
    later->respond(response);
  });
}

}  // namespace kz::broker
