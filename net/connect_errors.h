// ConnectErrors chooses the error to report when every address of a server has failed.
#pragma once
#include <optional>

#include "core/base/result.h"

namespace kz::net {

// A name often has addresses that the server does not use: localhost is also ::1. Their errors must not hide that of
// the real address, so the attempt that came closest to a server wins. Among equals, the first wins. Not thread-safe.
class ConnectErrors {
 public:
  // Returns whether `error` is now the one to report.
  bool add(const Error& error) {
    if (best_ && rank(error.code) <= rank(best_->code)) return false;
    best_ = error;
    return true;
  }

  Error most_informative() const { return best_.value_or(Error{Errc::kUnreachable, "no address"}); }

 private:
  static int rank(Errc code) {
    switch (code) {
      case Errc::kPermission:  // also kTlsRejected
        return 5;
      case Errc::kDisconnected:
        return 4;
      case Errc::kTimeout:  // a server may be there, so "nothing is listening" would be a guess
        return 3;
      case Errc::kRefused:
        return 2;
      case Errc::kUnreachable:
        return 1;
      default:  // no packet was sent, for example because the kernel lacks IPv6
        return 0;
    }
  }

  std::optional<Error> best_;
};

}  // namespace kz::net
