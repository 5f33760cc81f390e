// Handles CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken. The client
// must be authenticated, and not with a token.
// Source: KafkaApis.handleCreateTokenRequest, allowTokenRequests @ 3.4.0; KIP-48, KIP-373.
#include <algorithm>
#include <memory>
#include <set>

#include "core/broker/api/authorize/access.h"
#include "core/broker/api/handlers.h"
#include "core/broker/security/token_store.h"
#include "core/kafka/message/create_delegation_token.h"
#include "core/kafka/message/describe_delegation_token.h"
#include "core/kafka/message/expire_delegation_token.h"
#include "core/kafka/message/renew_delegation_token.h"

namespace kz::broker {

using kafka::ErrorCode;

namespace {

constexpr std::string_view kUserType = "User";

std::string principal_type(std::string_view principal) { return std::string(principal.substr(0, principal.find(':'))); }
std::string principal_name(std::string_view principal) {
  return std::string(principal.substr(principal.find(':') + 1));
}

// Returns the error for a client that may not send token requests, or kNone.
ErrorCode token_problem(const Services& services, const RequestContext& context) {
  const std::string& protocol = context.connection().protocol;
  const bool anonymous = protocol == "PLAINTEXT" || (protocol == "SSL" && context.session().principal() == kAnonymous);
  if (context.session().by_token() || anonymous) return ErrorCode::kDelegationTokenRequestNotAllowed;
  return services.tokens == nullptr ? ErrorCode::kDelegationTokenAuthDisabled : ErrorCode::kNone;
}

template <class Response>
void change_token(const Services& services, RequestContext& context, bool renew, const Slice& hmac, int64_t period_ms) {
  Response response;
  response.error_code = token_problem(services, context);
  response.expiry_timestamp_ms = -1;
  if (response.error_code != ErrorCode::kNone) return context.respond(response);
  const std::string principal = context.session().principal();
  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.tokens->change(renew, principal, std::string(hmac.text()), period_ms,
                          [later](ErrorCode code, int64_t expires_ms) {
                            later->respond(Response{.error_code = code, .expiry_timestamp_ms = expires_ms});
                          });
}

}  // namespace

void handle(const Services& services, RequestContext& context, kafka::CreateDelegationTokenRequest&& request) {
  const std::string requester = context.session().principal();
  const bool other = request.owner_principal_name && !request.owner_principal_name->empty();
  const std::string owner =
      other ? request.owner_principal_type.value_or("") + ":" + *request.owner_principal_name : requester;

  kafka::CreateDelegationTokenResponse response;
  response.principal_type = principal_type(owner);
  response.principal_name = principal_name(owner);
  response.token_requester_principal_type = principal_type(requester);
  response.token_requester_principal_name = principal_name(requester);
  response.issue_timestamp_ms = response.expiry_timestamp_ms = response.max_timestamp_ms = -1;

  response.error_code = token_problem(services, context);
  std::vector<std::string> renewers;
  for (const auto& renewer : request.renewers) {
    if (renewer.principal_type != kUserType && response.error_code == ErrorCode::kNone) {
      response.error_code = ErrorCode::kInvalidPrincipalType;
    }
    renewers.push_back(renewer.principal_type + ":" + renewer.principal_name);
  }

  // A token for another owner requires the CreateTokens permission on that user (KIP-373). As in Kafka, this error
  // replaces any of those above, except that the client may not send token requests at all.
  const bool not_allowed = response.error_code == ErrorCode::kDelegationTokenRequestNotAllowed;
  if (!not_allowed && owner != requester &&
      !Access(services.broker, context).may(kafka::AclOperation::kCreateTokens, kafka::ResourceType::kUser, owner)) {
    response.error_code = ErrorCode::kDelegationTokenAuthorizationFailed;
  }
  if (response.error_code != ErrorCode::kNone) return context.respond(response);

  auto later = std::make_shared<RequestContext>(context.respond_later());
  services.tokens->create(
      owner, requester, std::move(renewers), request.max_lifetime_ms,
      [later, response = std::move(response)](ErrorCode code, Credentials::TokenWithSecret created) mutable {
        response.error_code = code;
        if (code == ErrorCode::kNone) {
          response.issue_timestamp_ms = created.token.issued_ms;
          response.expiry_timestamp_ms = created.token.expires_ms;
          response.max_timestamp_ms = created.token.max_ms;
          response.token_id = std::move(created.token.id);
          response.hmac = Slice::copy_of(created.hmac);
        }
        later->respond(response);
      });
}

void handle(const Services& services, RequestContext& context, kafka::RenewDelegationTokenRequest&& request) {
  change_token<kafka::RenewDelegationTokenResponse>(services, context, true, request.hmac, request.renew_period_ms);
}

void handle(const Services& services, RequestContext& context, kafka::ExpireDelegationTokenRequest&& request) {
  change_token<kafka::ExpireDelegationTokenResponse>(services, context, false, request.hmac,
                                                     request.expiry_time_period_ms);
}

void handle(const Services& services, RequestContext& context, kafka::DescribeDelegationTokenRequest&& request) {
  kafka::DescribeDelegationTokenResponse response;
  response.error_code = token_problem(services, context);
  // An empty list of owners selects no token, and a null list selects all.
  if (response.error_code != ErrorCode::kNone || (request.owners && request.owners->empty())) {
    return context.respond(response);
  }

  const Access access(services.broker, context);
  const std::string& caller = context.session().principal();
  std::set<std::string> owners;
  if (request.owners) {
    for (const auto& owner : *request.owners) owners.insert(owner.principal_type + ":" + owner.principal_name);
  }
  const auto in_filter = [&](const std::string& principal) { return owners.contains(principal); };

  // The response contains each token's secret. The caller sees the tokens of which it is the owner, the requester or a
  // renewer, and those that an ACL allows it to describe. Without an authorizer it sees all tokens, as in Kafka.
  for (auto& [token, hmac] : services.broker.security().credentials().tokens()) {
    const bool requested = !request.owners || in_filter(token.owner) || in_filter(token.requester) ||
                           std::ranges::any_of(token.renewers, in_filter);
    const bool visible =
        requested && (token.concerns(caller) ||
                      access.may(kafka::AclOperation::kDescribe, kafka::ResourceType::kDelegationToken, token.id) ||
                      access.may(kafka::AclOperation::kDescribeTokens, kafka::ResourceType::kUser, token.owner));
    if (!visible) continue;

    auto& out = response.tokens.emplace_back();
    out.principal_type = principal_type(token.owner);
    out.principal_name = principal_name(token.owner);
    out.token_requester_principal_type = principal_type(token.requester);
    out.token_requester_principal_name = principal_name(token.requester);
    out.issue_timestamp = token.issued_ms;
    out.expiry_timestamp = token.expires_ms;
    out.max_timestamp = token.max_ms;
    out.token_id = token.id;
    out.hmac = Slice::copy_of(hmac);
    for (const std::string& renewer : token.renewers) {
      out.renewers.push_back({principal_type(renewer), principal_name(renewer)});
    }
  }
  context.respond(response);
}

}  // namespace kz::broker
