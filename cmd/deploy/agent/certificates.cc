#include "cmd/deploy/agent/certificates.h"

#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <map>
#include <memory>
#include <utility>

#include <ranges>
#include "cmd/certificates/x509.h"
#include "cmd/deploy/model/backup_requests.h"
#include "cmd/deploy/planning/secure_settings.h"
#include "cmd/deploy/system/account.h"
#include "cmd/deploy/system/files.h"
#include "cmd/process/wall_clock.h"
#include "core/base/error_text.h"
#include "core/base/result.h"
#include "core/text/text.h"
#include "net/tls/tls_self_check.h"
#include "storage/fs.h"

namespace kz::deploy {
namespace {

constexpr FileMode kSecretFileMode{.permissions = 0600};

std::string admin_password_path(const HostSpec& host) { return tls_dir(host) + "/admin.password"; }

// A missing file is empty. An unreadable one is a failure, because the plan would otherwise replace it.
Fallible<std::string> read_tls_file(const std::string& path) {
  if (auto text = read_text(path)) return std::move(*text);
  const int error = ::access(path.c_str(), R_OK) == 0 ? EIO : errno;
  if (error == ENOENT) return std::string();
  return file_failure("read", path, error);
}

// The directory belongs to the agent, so that the user of the servers cannot replace the files in it.
Fallible<bool> write_tls_file(const HostSpec& host, const std::string& path, std::string_view text, FileMode mode) {
  KZ_RETURN_IF_ERROR(make_directory(tls_dir(host)));
  return write_text(path, text, mode);
}

// Returns the contents of the CA key files by path.
Fallible<std::map<std::string, std::string>> read_authority_keys(const HostSpec& host) {
  std::map<std::string, std::string> keys;
  for (const std::string& name : list_directory(tls_dir(host))) {
    if (!name.starts_with("ca-") || !name.ends_with(".key")) continue;
    const std::string path = tls_dir(host) + "/" + name;
    KZ_TRY(keys[path], read_tls_file(path));
  }
  return keys;
}

bool is_host_key_protected(const HostSpec& host) {
  const Fallible<Account> account = find_account(host.user);
  struct stat info{};
  return account && ::stat(key_store_path(host).c_str(), &info) == 0 && info.st_uid == account->uid &&
         (info.st_mode & (S_IRWXG | S_IRWXO)) == 0;
}

Fallible<CertificateFacts> gather_certificate_facts(AgentSession& session, const GatherCertificates&) {
  CertificateFacts facts;
  facts.clock_ms = wall_ms();
  KZ_TRY(const std::string trust_store, read_tls_file(trust_store_path(session.host)));
  facts.trusted = pki::read_authorities(trust_store);
  KZ_TRY(const std::string key_store, read_tls_file(key_store_path(session.host)));
  facts.certificate = pki::read_host_certificate(key_store);
  facts.key_protected = !facts.certificate || is_host_key_protected(session.host);
  KZ_TRY(const auto keys, read_authority_keys(session.host));
  for (const auto& [path, text] : keys) {
    if (std::optional<Authority> signer = pki::read_signer(text)) facts.signers.push_back(std::move(*signer));
  }
  std::ranges::sort(facts.signers, {}, &Authority::generation);
  return facts;
}

Fallible<Authority> create_authority(AgentSession& session, const CreateAuthority& request) {
  const std::string path = tls_dir(session.host) + "/" + authority_key_name(request.generation);
  KZ_TRY(const std::string existing, read_tls_file(path));
  if (pki::read_signer(existing))
    return failure("cannot create a CA: " + path + " exists", "run the same command again");
  KZ_TRY(const std::string text, pki::generate_authority(session.cluster.name, request.generation, wall_ms()));
  std::optional<Authority> created = pki::read_signer(text);
  if (!created) return failure("cannot read the CA that was just created");
  KZ_RETURN_IF_ERROR(write_tls_file(session.host, path, text, kSecretFileMode));
  return std::move(*created);
}

Fallible<std::vector<std::string>> export_authority_keys(AgentSession& session, const ExportAuthorityKeys&) {
  KZ_TRY(const auto keys, read_authority_keys(session.host));
  const auto texts = std::views::values(keys);
  return std::vector<std::string>(texts.begin(), texts.end());
}

Fallible<Done> import_authority_key(AgentSession& session, const ImportAuthorityKey& request) {
  const std::optional<Authority> signer = pki::read_signer(request.key);
  if (!signer) return failure("the key of the CA is invalid");
  const std::string path = tls_dir(session.host) + "/" + authority_key_name(signer->generation);
  KZ_TRY(const std::string existing, read_tls_file(path));
  if (pki::read_signer(existing).value_or(*signer) != *signer)
    return failure(path + " has the key of another CA", "move it away");
  KZ_TRY(const bool changed, write_tls_file(session.host, path, request.key, kSecretFileMode));
  return Done{changed};
}

Fallible<Done> set_trust(AgentSession& session, const SetTrust& request) {
  const std::string text = trust_store_text(request.trusted);
  if (request.trusted.empty() || pki::read_authorities(text) != request.trusted) {
    return failure("the new trust store is empty or invalid");
  }
  Done done;
  KZ_TRY(done.changed, write_tls_file(session.host, trust_store_path(session.host), text, FileMode{}));
  KZ_TRY(const auto keys, read_authority_keys(session.host));
  for (const auto& [path, key] : keys) {
    const std::optional<Authority> signer = pki::read_signer(key);
    if (signer && std::ranges::find(request.trusted, *signer) != request.trusted.end()) continue;
    KZ_TRY(done.changed, remove_path(path));
  }
  return done;
}

Fallible<std::string> sign_certificate(AgentSession& session, const SignCertificate& request) {
  KZ_TRY(const auto keys, read_authority_keys(session.host));
  for (const auto& [path, text] : keys) {
    const std::optional<Authority> signer = pki::read_signer(text);
    if (!signer || signer->name != request.issuer) continue;
    const ClusterSpec& cluster = session.cluster;
    return pki::sign_host_certificate(
        text, {request.request, cluster.name, request.host, request.names, cluster.certificate_days}, wall_ms());
  }
  return failure(fmt::format("{} has no key of the CA \"{}\"", tls_dir(session.host), request.issuer));
}

// Checks the staged key store, and makes it the current one.
Fallible<void> activate_key_store(const HostSpec& host, const std::string& staged) {
  tls::Settings settings = host_tls_settings(host);
  settings.key_store.location = staged;
  if (const auto tried = net::try_handshake(settings, settings); !tried) {
    return failure("the new certificate cannot be used: " + tried.error().text(),
                   "`kz deploy certs status` shows the certificates and their validity");
  }
  KZ_TRY(const Account account, find_account(host.user));
  if (account.uid != ::geteuid() && ::chown(staged.c_str(), account.uid, account.gid) != 0) {
    return file_failure("change the owner of", staged, errno);
  }
  if (std::rename(staged.c_str(), key_store_path(host).c_str()) != 0) return file_failure("rename", staged, errno);
  if (const Status synced = storage::posix_fs().sync_directory(tls_dir(host)); !synced) {
    return failure(fmt::format("cannot sync {}: {}", tls_dir(host), error_text(synced.error())));
  }
  return {};
}

Fallible<Done> install_key_store(const HostSpec& host, const std::string& text) {
  if (!pki::read_host_certificate(text)) return failure("the new certificate does not belong to the requested key");
  const std::string staged = key_store_path(host) + ".new";
  KZ_RETURN_IF_ERROR(write_tls_file(host, staged, text, kSecretFileMode));
  if (const Fallible<void> activated = activate_key_store(host, staged); !activated) {
    (void)remove_path(staged);
    return std::unexpected(activated.error());
  }
  return Done{true};
}

Fallible<std::string> read_stored_password(AgentSession& session, const ReadAdminPassword&) {
  KZ_TRY(const std::string text, read_tls_file(admin_password_path(session.host)));
  return std::string(trim(text));
}

Fallible<Done> store_password(AgentSession& session, const StoreAdminPassword& request) {
  const std::string path = admin_password_path(session.host);
  KZ_TRY(const bool changed, write_tls_file(session.host, path, request.password + "\n", kSecretFileMode));
  return Done{changed};
}

}  // namespace

tls::Settings host_tls_settings(const HostSpec& host) {
  tls::Settings settings;
  settings.protocol = "TLS";  // cluster.toml may enable only one version
  settings.key_store.location = key_store_path(host);
  settings.trust_store.location = trust_store_path(host);
  settings.key_store.type = settings.trust_store.type = "PEM";
  return settings;
}

void add_certificate_handlers(Handlers& handlers) {
  handlers.add<GatherCertificates>(Access::kRead, gather_certificate_facts);
  handlers.add<CreateAuthority>(Access::kChange, create_authority);
  handlers.add<ExportAuthorityKeys>(Access::kChange, export_authority_keys);
  handlers.add<ImportAuthorityKey>(Access::kChange, import_authority_key);
  handlers.add<SetTrust>(Access::kChange, set_trust);
  handlers.add<SignCertificate>(Access::kChange, sign_certificate);
  handlers.add<ProbeCertificates>(Access::kRead, probe_certificates);
  handlers.add<CreateUser>(Access::kChange, create_scram_user);
  handlers.add<CheckLogin>(Access::kRead, check_scram_login);
  handlers.add<ReadAdminPassword>(Access::kRead, read_stored_password);
  handlers.add<StoreAdminPassword>(Access::kChange, store_password);

  const auto pending_key = std::make_shared<std::string>();
  handlers.add<RequestCertificate>(Access::kChange,
                                   [pending_key](AgentSession&, const RequestCertificate&) -> Fallible<std::string> {
                                     KZ_TRY(pki::KeyAndRequest generated, pki::generate_key_and_request());
                                     *pending_key = std::move(generated.key);
                                     return std::move(generated.request);
                                   });
  handlers.add<InstallCertificate>(Access::kChange,
                                   [pending_key](AgentSession& session, const InstallCertificate& request) {
                                     return install_key_store(session.host, *pending_key + request.certificate);
                                   });
}

}  // namespace kz::deploy
