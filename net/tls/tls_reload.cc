#include "net/tls/tls_reload.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <utility>

#include "core/base/assert_may_block.h"
#include "core/base/guarded.h"
#include "core/base/log.h"

namespace kz::net {
namespace {

struct ReloadState {
  explicit ReloadState(const tls::Settings& from) : settings(from), loaded_fingerprint(store_fingerprint(from)) {}

  const tls::Settings settings;  // with the passwords
  std::string loaded_fingerprint;
  std::string failed_fingerprint;                       // so that each error is logged once
  Guarded<std::shared_ptr<const TlsContext>> reloaded;  // null until the files change
};

// The ex_data index of the ReloadState. The SSL_CTX owns it.
int reload_state_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(
      0, nullptr, nullptr, nullptr,
      [](void*, void* state, CRYPTO_EX_DATA*, int, long, void*) { delete static_cast<ReloadState*>(state); });
  return slot;
}

ReloadState* reload_state(const TlsContext& context) {
  return static_cast<ReloadState*>(SSL_CTX_get_ex_data(context.get(), reload_state_slot()));
}

}  // namespace

std::string store_fingerprint(const tls::Settings& settings) {
  std::string out;
  for (const tls::StoreSettings* store : {&settings.key_store, &settings.trust_store}) {
    for (const std::string* path : {&store->location, &store->password_path}) {
      if (path->empty()) continue;
      assert_may_block(*path);
      struct stat info{};
      if (::stat(path->c_str(), &info) != 0) return {};
      out += fmt::format("{}/{}/{}.{} ", info.st_ino, info.st_size, info.st_mtim.tv_sec, info.st_mtim.tv_nsec);
    }
  }
  return out;
}

Fallible<std::shared_ptr<const TlsContext>> make_reloading_context(const tls::Settings& settings, TlsSide side) {
  auto state = std::make_unique<ReloadState>(settings);
  auto context = TlsContext::make(settings, side);
  if (context) SSL_CTX_set_ex_data((*context)->get(), reload_state_slot(), state.release());
  return context;
}

bool is_reloading(const TlsContext& context) { return reload_state(context) != nullptr; }

std::shared_ptr<const TlsContext> latest_context(const std::shared_ptr<const TlsContext>& context) {
  auto reloaded = reload_state(*context)->reloaded.with([](const auto& latest) { return latest; });
  return reloaded ? reloaded : context;
}

std::shared_ptr<const TlsContext> reload_context(const std::shared_ptr<const TlsContext>& context) {
  static const log::Logger kLog("TlsReload");
  ReloadState* const state = reload_state(*context);
  const std::string fingerprint = store_fingerprint(state->settings);
  if (!fingerprint.empty() && fingerprint != state->loaded_fingerprint) {
    // A failure is tried again with each handshake, because its cause may be a lack of file descriptors or permissions.
    if (auto loaded = TlsContext::make(state->settings, context->side()); loaded) {
      state->reloaded.with([&](auto& latest) { latest = std::move(*loaded); });
      state->loaded_fingerprint = fingerprint;
      kLog.info("Reloaded the key and trust stores of {}*", state->settings.prefix);
    } else if (std::exchange(state->failed_fingerprint, fingerprint) != fingerprint) {
      kLog.error("{}; new connections keep using the previously loaded stores", loaded.error());
    }
  }
  return latest_context(context);
}

}  // namespace kz::net
