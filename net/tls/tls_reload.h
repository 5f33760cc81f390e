// TLS contexts that follow changes to their key store and trust store files. Thread-safe.
#pragma once
#include <memory>
#include <string>

#include "core/base/failure.h"
#include "net/tls/tls.h"

namespace kz::net {

// Returns a string that changes when any file of the stores changes. It is empty if a file is missing, for example
// between `rm` and `mv`.
std::string store_fingerprint(const tls::Settings& settings);

// Like TlsContext::make, but TlsHandshakes loads the stores again before a handshake if their files have changed. This
// needs no timer, so it also works in a process that has been forked. If the changed files cannot be loaded, the error
// is logged and the previous stores stay in use.
Fallible<std::shared_ptr<const TlsContext>> make_reloading_context(const tls::Settings& settings, TlsSide side);

// Whether the context came from make_reloading_context(). The next two functions require that.
bool is_reloading(const TlsContext& context);
// Returns the context with the stores that were loaded last. Accesses no file.
std::shared_ptr<const TlsContext> latest_context(const std::shared_ptr<const TlsContext>& context);
// Loads the stores if their files have changed, and returns latest_context(). Calls for one context must not overlap.
std::shared_ptr<const TlsContext> reload_context(const std::shared_ptr<const TlsContext>& context);

}  // namespace kz::net
