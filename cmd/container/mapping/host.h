// Host: everything that the mapping of container variables may learn about its container.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "core/base/failure.h"

namespace kz::cmd::container {

// What holds a directory, from the least to the most likely place for a user's data.
enum class Storage : uint8_t {
  kContainer,        // is lost when the container is recreated
  kAnonymousVolume,  // the engine created it for a VOLUME of the image; Compose gives it to the next container
  kMountOnVolume,    // a mount at the path of a VOLUME; an unknown engine's anonymous volume looks the same
  kMount,            // a volume or a bind mount of the user
};

// Tests implement it in memory. All calls may block.
class Host {
 public:
  virtual ~Host() = default;
  virtual bool exists(const std::string& path) const = 0;
  // The error is the reason, such as "permission denied".
  virtual Fallible<std::string> read(const std::string& path) const = 0;
  // Returns the sorted names in a directory, or nothing if it cannot be read.
  virtual std::vector<std::string> list(const std::string& directory) const = 0;
  // The path need not exist. A mount on /tmp is not meant for data, so it applies only to /tmp itself.
  virtual Storage storage_of(const std::string& path) const = 0;
  // Whether the user has mounted the path or one of its parents.
  bool is_mounted(const std::string& path) const { return storage_of(path) > Storage::kAnonymousVolume; }
  // Whether another process holds a lock on the file.
  virtual bool is_locked(const std::string& path) const = 0;
  // Runs a shell command and returns its standard output. The error says how it ended.
  virtual Fallible<std::string> output_of(const std::string& command) const = 0;
  virtual std::string hostname() const = 0;
  // Where this process writes a generated file: in /etc/kafka if that is writable, or else in a temporary directory.
  virtual std::string generated_path(const std::string& name) const = 0;
};

}  // namespace kz::cmd::container
