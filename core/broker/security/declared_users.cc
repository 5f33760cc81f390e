#include "core/broker/security/declared_users.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/broker/zk/zk_batch.h"
#include "core/broker/zk/zk_reads.h"
#include "core/kafka/znode/paths.h"
#include "core/sasl/scram.h"

namespace kz::broker {
namespace {

constexpr const char* kDeclaredUsersPath = "/config/users-declared";
constexpr const char* kLastStoredKey = "stored";
constexpr const char* kDeclarerWithoutId = "broker.new";
// An attempt fails only if another broker has made progress.
constexpr int kDeclarationAttemptsMax = 100;

using SaltSource = std::function<std::string()>;

// The contents of a user's two znodes.
struct DeclaredUser {
  ConfigMap record, config;
};

std::string declarer_of(const UserDeclaration& declaration) {
  if (!declaration.shared_name.empty()) return "shared." + declaration.shared_name;
  return declaration.broker_id ? fmt::format("broker.{}", *declaration.broker_id) : kDeclarerWithoutId;
}

std::string credential_for(sasl::ScramMechanism mechanism, const std::string& password, const std::string& salt,
                           int32_t iterations) {
  const std::string salted = sasl::salted_password(mechanism, password, salt, iterations);
  return sasl::encode_scram_credential(sasl::make_scram_credential(mechanism, salted, salt, iterations));
}

bool is_credential_for(sasl::ScramMechanism mechanism, const std::string& password, const std::string& text) {
  const auto stored = sasl::decode_scram_credential(text);
  return stored &&
         stored == sasl::decode_scram_credential(credential_for(mechanism, password, stored->salt, stored->iterations));
}

std::string text_at(const ConfigMap& map, std::string_view key) {
  const auto found = map.find(std::string(key));
  return found == map.end() ? "" : found->second;
}

std::string credentials_of(const ConfigMap& config) {
  std::string out;
  for (const sasl::ScramMechanism mechanism : sasl::kScramMechanisms)
    out += text_at(config, sasl::scram_name(mechanism)) + ";";
  return out;
}

void declare_user(const std::string& name, const UserDeclaration& declaration, const SaltSource& salt,
                  DeclaredUser& user, UserReport& report) {
  constexpr auto kRecorded = sasl::ScramMechanism::kSha256;
  const std::string& password = declaration.passwords.at(name);
  const std::string declarer = declarer_of(declaration), previous = text_at(user.record, declarer);
  const bool replace = declaration.replace.contains(name);

  std::vector<sasl::ScramMechanism> outdated;
  bool has_other_password = false;
  for (const sasl::ScramMechanism mechanism : sasl::kScramMechanisms) {
    const std::string stored = text_at(user.config, sasl::scram_name(mechanism));
    if (is_credential_for(mechanism, password, stored)) continue;
    outdated.push_back(mechanism);
    has_other_password |= !stored.empty();
  }

  // The user is declared after those withdrawals, so they no longer count.
  std::erase_if(user.record, [](const auto& entry) { return entry.second.empty(); });
  if (declaration.generates_id && declarer != kDeclarerWithoutId) user.record.erase(kDeclarerWithoutId);
  if (is_credential_for(kRecorded, password, previous) && (outdated.empty() || !replace)) {
    if (!outdated.empty()) report.superseded.push_back(name);
    return;
  }

  // Without an earlier declaration, it is unknown which of the two passwords is the newer one.
  const bool is_foreign = text_at(user.record, kLastStoredKey) != credentials_of(user.config);
  if (has_other_password && is_foreign && previous.empty() && !replace) return report.conflicts.push_back(name);

  for (const sasl::ScramMechanism mechanism : outdated) {
    user.config[std::string(sasl::scram_name(mechanism))] =
        credential_for(mechanism, password, salt(), sasl::kScramIterationsMin);
  }
  if (!outdated.empty()) report.stored.push_back(name);
  user.record[declarer] = user.config.at(std::string(sasl::scram_name(kRecorded)));
  user.record[kLastStoredKey] = credentials_of(user.config);
}

// `registered` has the declarers that are registered brokers.
void withdraw_user(const std::string& name, const UserDeclaration& declaration, const std::set<std::string>& registered,
                   DeclaredUser& user, UserReport& report) {
  const std::string own = declarer_of(declaration);
  bool is_withdrawn = false, is_in_use = false;
  for (auto& [declarer, credential] : user.record) {
    if (declarer == kLastStoredKey) continue;
    const bool is_own = declarer == own || (declaration.generates_id && declarer == kDeclarerWithoutId);
    if (is_own || (own == kDeclarerWithoutId && !registered.contains(declarer))) credential.clear();
    is_withdrawn |= credential.empty();
    is_in_use |= !credential.empty() && registered.contains(declarer);
  }
  if (!is_withdrawn) return;
  if (is_in_use) return report.retained.push_back(name);

  user.record.clear();
  for (const sasl::ScramMechanism mechanism : sasl::kScramMechanisms)
    user.config.erase(std::string(sasl::scram_name(mechanism)));
  report.removed.push_back(name);
}

ZkOp write_over(const ZkResult& read, const ConfigMap& values) {
  std::string data = zkdata::encode_config(values);
  return read.ok() ? ZkOp::set(read.path, std::move(data), read.stat.version)
                   : ZkOp::create(read.path, std::move(data));
}

// The changes of one user. Each operation fails if its znode has changed since it was read.
std::vector<ZkOp> user_transaction(const std::string& name, const ZkResult& record, const ZkResult& config,
                                   const DeclaredUser& before, const DeclaredUser& after) {
  std::vector<ZkOp> ops;
  if (after.record == before.record && after.config == before.config) return ops;
  ops.push_back(after.record.empty() ? ZkOp::remove(record.path, record.stat.version)
                                     : write_over(record, after.record));
  if (after.config != before.config) {
    ops.push_back(write_over(config, after.config));
    ops.push_back(ZkOp::create(zkpath::kConfigChangePrefix,
                               zkdata::encode_config_change("users/" + zkpath::sanitize(name)),
                               ZkMode::kPersistentSequential));
  } else if (config.ok()) {
    ops.push_back(ZkOp::check(config.path, config.stat.version));
  }
  return ops;
}

Task<Fallible<std::vector<ZkResult>>> read_for_declaration(ZkPort& zk, std::vector<ZkRequest> requests) {
  auto reading = zk_send(zk, std::move(requests));
  std::vector<ZkResult> results = co_await reading;
  for (const ZkResult& result : results) {
    if (read_failed(result)) co_return failure(read_failure(result));
  }
  co_return results;
}

// Returns one transaction for each user that must change.
Task<Fallible<std::vector<ZkRequest>>> plan_declaration(ZkPort& zk, const UserDeclaration& declaration,
                                                        const SaltSource& salt, UserReport& report) {
  std::vector<ZkRequest> transactions, requests;
  requests.push_back(ZkRequest::get(zkpath::kClusterId));
  requests.push_back(ZkRequest::children(zkpath::kBrokerIds));
  requests.push_back(ZkRequest::children(kDeclaredUsersPath));
  auto listing = read_for_declaration(zk, std::move(requests));
  KZ_CO_TRY(const std::vector<ZkResult> lists, co_await listing);
  // The broker rejects such a ZooKeeper when it starts, with the remedy.
  if (!declaration.cluster_id.empty() &&
      zkdata::decode_cluster_id(lists[0].data).value_or("") != declaration.cluster_id)
    co_return transactions;

  std::set<std::string> registered, names;
  for (const std::string& id : lists[1].children) registered.insert("broker." + id);
  for (const std::string& child : lists[2].children) names.insert(zkpath::desanitize(child));
  for (const auto& entry : declaration.passwords) names.insert(entry.first);

  std::vector<ZkRequest> reads;
  for (const std::string& name : names) {
    reads.push_back(ZkRequest::get(fmt::format("{}/{}", kDeclaredUsersPath, zkpath::sanitize(name))));
    reads.push_back(ZkRequest::get(zkpath::config("users", zkpath::sanitize(name))));
  }
  auto reading = read_for_declaration(zk, std::move(reads));
  KZ_CO_TRY(const std::vector<ZkResult> nodes, co_await reading);

  size_t next = 0;
  for (const std::string& name : names) {
    const ZkResult &record = nodes[next], &config = nodes[next + 1];
    next += 2;
    DeclaredUser before;
    KZ_CO_TRY(before.record, stored_config(record));
    KZ_CO_TRY(before.config, stored_config(config));
    DeclaredUser after = before;
    if (declaration.passwords.contains(name)) {
      declare_user(name, declaration, salt, after, report);
    } else {
      withdraw_user(name, declaration, registered, after, report);
    }
    std::vector<ZkOp> ops = user_transaction(name, record, config, before, after);
    if (!ops.empty()) transactions.push_back(ZkRequest::multi(std::move(ops)));
  }
  co_return transactions;
}

}  // namespace

Task<Fallible<UserReport>> apply_declared_users(ZkPort& zk, UserDeclaration declaration, SaltSource salt) {
  for (int attempt = 1;; ++attempt) {
    UserReport report;
    auto planning = plan_declaration(zk, declaration, salt, report);
    KZ_CO_TRY(std::vector<ZkRequest> transactions, co_await planning);
    if (transactions.empty() || !report.conflicts.empty()) co_return report;

    // No broker may have created the parents yet. If one cannot be created, the transactions fail.
    std::vector<ZkRequest> parents;
    for (const char* path : {"/config", "/config/users", zkpath::kConfigChanges, kDeclaredUsersPath})
      parents.push_back(ZkRequest::create(path));
    auto creating = zk_send(zk, std::move(parents));
    co_await creating;

    auto writing = zk_send(zk, std::move(transactions));
    const std::vector<ZkResult> results = co_await writing;
    const auto failed = std::ranges::find_if_not(results, &ZkResult::ok);
    if (failed == results.end()) co_return report;
    const ZkCode code = failed->code;
    const bool is_race = code == ZkCode::kBadVersion || code == ZkCode::kNodeExists || code == ZkCode::kNoNode;
    if (!is_race || attempt == kDeclarationAttemptsMax) {
      co_return failure(fmt::format("ZooKeeper returned {} for a change in /config/users", zk_code_name(code)),
                        "check the broker's login to ZooKeeper, and the ACLs below /config");
    }
  }
}

}  // namespace kz::broker
