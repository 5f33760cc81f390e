#include "core/base/failure.h"

#include "core/base/error_text.h"

namespace kz {

std::string Failure::what() const { return cause.empty() ? message : message + ": " + cause; }

std::string Failure::text() const { return remedy.empty() ? what() : what() + "; " + remedy; }

void Failure::append(std::string_view more) { (cause.empty() ? message : cause) += more; }

std::unexpected<Failure> failure(std::string message, std::string remedy, Errc code) {
  return std::unexpected(Failure{.message = std::move(message), .remedy = std::move(remedy), .code = code});
}

std::unexpected<Failure> failure(std::string subject, const Error& cause, std::string remedy) {
  return std::unexpected(Failure{std::move(subject), error_text(cause), std::move(remedy), cause.code});
}

std::unexpected<Failure> failure(std::string subject, const Failure& cause) {
  return std::unexpected(Failure{std::move(subject), cause.what(), cause.remedy, cause.code});
}

}  // namespace kz
