// kz's internal error codes. A code exists only if some caller handles it differently from the others.
#pragma once
#include <cstdint>

namespace kz {

#define KZ_ERRC_TABLE(X)                          \
  X(kOther, "failed")                             \
  X(kInternal, "internal error")                  \
  X(kTruncated, "input ends too early")           \
  X(kMalformed, "malformed input")                \
  X(kTooLarge, "larger than the limit")           \
  X(kUnsupportedVersion, "version not supported") \
  X(kCorrupt, "corrupt data on disk")             \
  X(kChecksum, "checksum does not match")         \
  X(kIo, "input/output error")                    \
  X(kDiskFull, "no space left on device")         \
  X(kTooManyOpenFiles, "too many open files")     \
  X(kNotFound, "not found")                       \
  X(kExists, "already exists")                    \
  X(kIsDirectory, "is a directory")               \
  X(kPermission, "permission denied")             \
  X(kUnauthenticated, "not authenticated")        \
  X(kRejected, "request rejected")                \
  X(kLocked, "in use by another process")         \
  X(kInvalidArgument, "invalid argument")         \
  X(kTimeout, "timed out")                        \
  X(kDisconnected, "disconnected")                \
  X(kRefused, "connection refused")               \
  X(kUnreachable, "host unreachable")             \
  X(kResolve, "name does not resolve")            \
  X(kAddressInUse, "address already in use")      \
  X(kUnavailable, "temporarily unavailable")      \
  X(kForeign, "belongs to another cluster")       \
  X(kCancelled, "cancelled")                      \
  X(kOutOfRange, "out of range")                  \
  X(kWouldBlock, "would wait for the disk")

enum class Errc : uint16_t {
#define X(name, text) name,
  KZ_ERRC_TABLE(X)
#undef X
};

// A human-readable description of the code.
const char* errc_text(Errc code);

}  // namespace kz
