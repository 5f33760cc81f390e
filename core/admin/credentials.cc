#include "core/admin/credentials.h"

#include <boost/json.hpp>
#include <utility>

#include "core/kafka/message/alter_user_scram_credentials.h"
#include "core/kafka/message/create_delegation_token.h"
#include "core/kafka/message/describe_delegation_token.h"
#include "core/kafka/message/describe_user_scram_credentials.h"
#include "core/kafka/message/expire_delegation_token.h"
#include "core/kafka/message/renew_delegation_token.h"

namespace kz::admin {
namespace {

using kafka::ErrorCode;

// Reads the fields that the create and describe responses have in common.
template <class Fields>
DelegationToken token_from(const Fields& fields) {
  DelegationToken token;
  token.id = fields.token_id;
  token.hmac = fields.hmac.text();
  token.owner = {fields.principal_type, fields.principal_name};
  token.requester = {fields.token_requester_principal_type, fields.token_requester_principal_name};
  if (token.requester.type.empty()) token.requester = token.owner;
  return token;
}

template <class Request, class Response>
Task<AdminResult<int64_t>> change_token_expiry(Client& client, const char* name, TokenExpiryOptions options) {
  Request request{Slice::copy_of(options.hmac), options.period_ms};
  KZ_CO_TRY(const auto response, co_await client.send<Response>(name, Route::any(), 0, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  co_return response.body.expiry_timestamp_ms;
}

}  // namespace

void tag_invoke(boost::json::value_from_tag, boost::json::value& json, const ScramRow& row) {
  json = boost::json::object{{"user", row.user},
                             {"client_id", nullptr},
                             {"ip", nullptr},
                             {"key", row.credential.mechanism},
                             {"value", "iterations=" + std::to_string(row.credential.iterations)}};
}

Task<AdminResult<std::vector<ScramUser>>> describe_scram_users(Client& client, std::vector<std::string> names) {
  kafka::DescribeUserScramCredentialsRequest request;
  for (const std::string& name : names) request.users->push_back({name});
  KZ_CO_TRY(const auto response, co_await client.send<kafka::DescribeUserScramCredentialsResponse>(
                                     "describeUserScramCredentials", Route::any(), 0, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return error_of(response.body);
  std::vector<ScramUser> users;
  for (const auto& result : response.body.results) {
    if (result.error_code == ErrorCode::kResourceNotFound) continue;
    ScramUser& user = users.emplace_back();
    user.name = result.user;
    if (result.error_code != ErrorCode::kNone) user.error = error_of(result).error();
    for (const auto& info : result.credential_infos) {
      const auto mechanism = sasl::scram_mechanism(info.mechanism);
      user.credentials.push_back({std::string(mechanism ? sasl::scram_name(*mechanism) : "UNKNOWN"), info.iterations});
    }
  }
  co_return std::move(users);
}

Task<AdminResult<void>> alter_scram_credentials(Client& client, AlterScramOptions options) {
  kafka::AlterUserScramCredentialsRequest request;
  for (const auto mechanism : options.remove)
    request.deletions.push_back({options.user, static_cast<int8_t>(mechanism)});
  for (const NewScramCredential& c : options.set) {
    auto& upsertion = request.upsertions.emplace_back();
    upsertion.name = options.user;
    upsertion.mechanism = static_cast<int8_t>(c.mechanism);
    upsertion.iterations = c.iterations;
    upsertion.salt = Slice::copy_of(c.salt);
    upsertion.salted_password = Slice::copy_of(sasl::salted_password(c.mechanism, c.password, c.salt, c.iterations));
  }
  KZ_CO_TRY(const auto response, co_await client.send<kafka::AlterUserScramCredentialsResponse>(
                                     "alterUserScramCredentials", Route::controller(), 0, std::move(request)));
  co_return first_entry_error(response.body.results);
}

Task<AdminResult<DelegationToken>> create_delegation_token(Client& client, CreateTokenOptions options) {
  kafka::CreateDelegationTokenRequest request;
  for (const TokenPrincipal& renewer : options.renewers) request.renewers.push_back({renewer.type, renewer.name});
  if (options.owner) {
    request.owner_principal_type = options.owner->type;
    request.owner_principal_name = options.owner->name;
  }
  request.max_lifetime_ms = options.max_lifetime_ms;
  const int16_t min_version = options.owner ? 3 : 0;
  KZ_CO_TRY(const auto response, co_await client.send<kafka::CreateDelegationTokenResponse>(
                                     "createDelegationToken", Route::any(), min_version, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  DelegationToken token = token_from(response.body);
  token.renewers = std::move(options.renewers);
  token.issue_ms = response.body.issue_timestamp_ms;
  token.expiry_ms = response.body.expiry_timestamp_ms;
  token.max_ms = response.body.max_timestamp_ms;
  co_return std::move(token);
}

Task<AdminResult<std::vector<DelegationToken>>> describe_delegation_tokens(Client& client,
                                                                           std::vector<TokenPrincipal> owners) {
  kafka::DescribeDelegationTokenRequest request;
  if (owners.empty()) request.owners.reset();
  for (const TokenPrincipal& owner : owners) request.owners->push_back({owner.type, owner.name});
  KZ_CO_TRY(const auto response, co_await client.send<kafka::DescribeDelegationTokenResponse>(
                                     "describeDelegationToken", Route::any(), 0, std::move(request)));
  if (response.body.error_code != ErrorCode::kNone) co_return std::unexpected(AdminError::of(response.body.error_code));
  std::vector<DelegationToken> tokens;
  for (const auto& described : response.body.tokens) {
    DelegationToken& token = tokens.emplace_back(token_from(described));
    for (const auto& r : described.renewers) token.renewers.push_back({r.principal_type, r.principal_name});
    token.issue_ms = described.issue_timestamp;
    token.expiry_ms = described.expiry_timestamp;
    token.max_ms = described.max_timestamp;
  }
  co_return std::move(tokens);
}

Task<AdminResult<int64_t>> renew_delegation_token(Client& client, TokenExpiryOptions options) {
  return change_token_expiry<kafka::RenewDelegationTokenRequest, kafka::RenewDelegationTokenResponse>(
      client, "renewDelegationToken", std::move(options));
}

Task<AdminResult<int64_t>> expire_delegation_token(Client& client, TokenExpiryOptions options) {
  return change_token_expiry<kafka::ExpireDelegationTokenRequest, kafka::ExpireDelegationTokenResponse>(
      client, "expireDelegationToken", std::move(options));
}

}  // namespace kz::admin
