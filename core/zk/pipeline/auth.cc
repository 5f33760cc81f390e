#include "core/zk/pipeline/auth.h"

#include <openssl/evp.h>

#include <algorithm>
#include <array>
#include <memory>
#include <set>

#include "core/bytes/base64.h"
#include "core/text/text.h"
#include "core/tls/x500_name.h"

namespace kz::zk {
namespace {

void add_id(Ids& ids, Id id) {
  if (std::find(ids.begin(), ids.end(), id) == ids.end()) ids.push_back(std::move(id));
}

}  // namespace

Authenticator::Authenticator(const ZooConfig& config)
    : skip_acl_(config.skip_acl),
      digest_algorithm_(config.digest_algorithm),
      super_digest_(config.super_digest),
      ensemble_names_(config.ensemble_auth_names),
      enforce_auth_(config.enforce_auth_enabled),
      enforced_schemes_(config.enforce_auth_schemes),
      schemes_(config.auth_schemes),
      sasl_super_users_(config.sasl_super_users),
      sasl_any_user_(config.sasl_any_user),
      x509_super_user_(config.x509_super_user) {}

std::string Authenticator::digest_id(std::string_view user_password, const std::string& algorithm) {
  const std::unique_ptr<EVP_MD, void (*)(EVP_MD*)> md(EVP_MD_fetch(nullptr, algorithm.c_str(), nullptr), EVP_MD_free);
  if (!md) return {};
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned size = 0;
  if (EVP_Digest(user_password.data(), user_password.size(), hash.data(), &size, md.get(), nullptr) != 1) return {};
  std::string out(user_password.substr(0, user_password.find(':')));
  return out + ':' + to_base64({reinterpret_cast<const char*>(hash.data()), size});
}

KeeperCode Authenticator::authenticate(std::string_view scheme, const NullableBytes& auth, Ids& ids) const {
  if (!schemes_.contains(scheme)) return KeeperCode::kAuthFailed;
  if (scheme == "digest") {
    if (!auth) return KeeperCode::kAuthFailed;
    const std::string id = digest_id(as_text(auth->bytes()), digest_algorithm_);
    if (id.empty()) return KeeperCode::kAuthFailed;
    if (!super_digest_.empty() && id == super_digest_) add_id(ids, {"super", ""});
    add_id(ids, {"digest", id});
    return KeeperCode::kOk;
  }
  if (scheme == "ip") return KeeperCode::kOk;  // every connection already has its ip id
  if (scheme == "x509") {
    // The TLS handshake has already added the id, if the client has a certificate. The packet's data is ignored.
    const bool certified = std::ranges::find(ids, scheme, &Id::scheme) != ids.end();
    return certified ? KeeperCode::kOk : KeeperCode::kAuthFailed;
  }
  if (scheme == "ensemble") {
    if (!auth || auth->empty() || ensemble_names_.empty()) return KeeperCode::kOk;
    const bool known = std::find(ensemble_names_.begin(), ensemble_names_.end(), auth->text()) != ensemble_names_.end();
    return known ? KeeperCode::kOk : KeeperCode::kBadArguments;
  }
  return KeeperCode::kAuthFailed;
}

void Authenticator::add_sasl_user(const std::string& user, Ids& ids) const {
  add_id(ids, {"sasl", user});
  if (sasl_super_users_.contains(user)) add_id(ids, {"super", ""});
}

void Authenticator::add_certificate(const std::string& subject, Ids& ids) const {
  if (!x509_super_user_.empty() && subject == x509_super_user_) add_id(ids, {"super", subject});
  add_id(ids, {"x509", subject});
}

int32_t Authenticator::granted(const IndexedAcl& acl, const Id& caller) const {
  if (!schemes_.contains(caller.scheme) || caller.scheme == "ensemble") return 0;
  if (caller.scheme == "ip") return acl.perms_of_address(caller.id);
  if (caller.scheme != "sasl") return acl.perms_of(caller);
  if (caller.id == "super") return acl.perms_of_all_sasl_users();
  return acl.perms_of(caller) | (sasl_any_user_.empty() ? 0 : acl.perms_of({"sasl", sasl_any_user_}));
}

bool Authenticator::allowed(const IndexedAcl& acl, int32_t perms, const Ids& ids) const {
  if (skip_acl_ || acl.entries().empty() || (acl.perms_of_anyone() & perms) != 0) return true;
  return std::ranges::any_of(ids,
                             [&](const Id& id) { return id.scheme == "super" || (granted(acl, id) & perms) != 0; });
}

Ids Authenticator::ids_of(const HttpCredentials& client) const {
  const size_t space = client.authorization.find(' ');
  const std::string_view scheme = client.authorization.substr(0, space);
  Ids ids;
  if (!schemes_.contains(scheme)) return ids;
  if (scheme == "digest" && space != std::string_view::npos) {
    const NullableBytes secret = Slice::copy_of(client.authorization.substr(space + 1));
    if (authenticate(scheme, secret, ids) != KeeperCode::kOk) ids.clear();
  } else if (scheme == "x509" && !client.subject.empty()) {
    add_certificate(std::string(client.subject), ids);
  }
  return ids;
}

KeeperCode Authenticator::authorize_admin(const HttpCredentials& client) const {
  const Ids ids = ids_of(client);
  if (ids.empty()) return KeeperCode::kAuthFailed;
  return std::ranges::find(ids, "super", &Id::scheme) != ids.end() ? KeeperCode::kOk : KeeperCode::kNoAuth;
}

bool Authenticator::valid_id(const Id& id) const {
  if (!schemes_.contains(id.scheme)) return false;
  if (id.scheme == "ip") return is_ip_expression(id.id);
  if (id.scheme == "digest") {
    // Java's split(":") drops trailing empty parts. Exactly two parts must remain.
    const std::string_view kept = std::string_view(id.id).substr(0, id.id.find_last_not_of(':') + 1);
    return std::count(kept.begin(), kept.end(), ':') == 1;
  }
  if (id.scheme == "sasl") {
    // Either a name without '@', or a Kerberos principal: service[/host]@REALM.
    const std::string_view name = std::string_view(id.id).substr(0, id.id.find('@'));
    if (name.size() == id.id.size()) return true;
    return id.id.find_first_of("/@", name.size() + 1) == std::string::npos &&
           std::count(name.begin(), name.end(), '/') <= 1;
  }
  return id.scheme == "x509" && tls::valid_x500_name(id.id);
}

std::optional<AclList> Authenticator::fix_up(const AclList& acl, const Ids& ids, int64_t& room_bytes) const {
  if (acl.empty()) return std::nullopt;

  AclList out;
  std::set<Acl> seen;

  for (const Acl& entry : acl) {
    if (acl.size() > 1 && !seen.insert(entry).second) continue;
    // world:anyone is always valid, although its scheme has no provider.
    if (is_anyone(entry.id)) {
      out.push_back(entry);
    } else if (entry.id.scheme == "auth") {
      // "auth" stands for every identity that the client has authenticated as. It is invalid if there is none.
      bool any = false;
      for (const Id& id : ids) {
        // Every connection has an ip id without authenticating, and an ensemble name does not identify a client.
        if (!schemes_.contains(id.scheme) || id.scheme == "ip" || id.scheme == "ensemble") continue;
        constexpr int64_t kPermsAndLengths = 12;
        room_bytes -= kPermsAndLengths + std::ssize(id.scheme) + std::ssize(id.id);
        if (room_bytes < 0) return std::nullopt;
        out.push_back({entry.perms, id});
        any = true;
      }
      if (!any) return std::nullopt;
    } else {
      if (!valid_id(entry.id)) return std::nullopt;
      out.push_back(entry);
    }
  }
  return out;
}

ClientInfo Authenticator::client_info(const Id& id) {
  if (id.scheme == "digest") return {id.scheme, id.id.substr(0, id.id.find(':'))};
  return {id.scheme, id.id};
}

bool Authenticator::sasl_required() const {
  return enforce_auth_ &&
         std::find(enforced_schemes_.begin(), enforced_schemes_.end(), "sasl") != enforced_schemes_.end();
}

bool Authenticator::enforced_schemes_met(const Ids& ids) const {
  if (!enforce_auth_) return true;
  return std::any_of(ids.begin(), ids.end(), [&](const Id& id) {
    return std::find(enforced_schemes_.begin(), enforced_schemes_.end(), id.scheme) != enforced_schemes_.end();
  });
}

}  // namespace kz::zk
