// Turns the Error of a file operation into a message that names the file, with a remedy that fits the cause.
// An Error has no room for a path, so each thread remembers the paths of its latest failures.
#pragma once
#include <string>
#include <string_view>

#include "core/base/failure.h"

namespace kz::storage {

// Called by the file system for each error that it returns. Returns `error`.
std::unexpected<Error> failed_on(std::string_view path, const Error& error);

enum class Replaced : uint8_t { kDirectory, kFile };
// Returns the error for a path that no longer leads to what the server had there: kIo with ESTALE, as NFS reports it.
std::unexpected<Error> replaced(std::string_view path, Replaced finding);
bool is_replaced(const Error& error);

// Returns "SUBJECT: OPERATION PATH: CAUSE" and the remedy. Call it on the thread on which the operation failed;
// otherwise the path is missing.
Failure explain(std::string subject, const Error& error);

}  // namespace kz::storage
