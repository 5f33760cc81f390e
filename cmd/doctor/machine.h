// What this machine offers to a server that is to run here: addresses, ports, disks.
#pragma once
#include <cstdint>
#include <optional>
#include <string>

#include "cmd/doctor/finding.h"

namespace kz::cmd {

// Whether a server can listen there: a name or address of this machine; "" = all.
bool is_own_address(const std::string& host);
bool is_port_taken(const std::string& host, uint16_t port);

// A directory that a server is to write to. One that is not there yet is judged by where it would be made.
struct DirectoryFacts {
  std::string path;
  std::optional<int> used_percent;  // of its file system
  // Files and directories, two levels deep, that the server cannot write. When doctor runs as root, the server's user
  // is taken to be the owner of `path`.
  size_t unwritable = 0;
  std::string first_unwritable, its_owner;
  std::string user;         // the server's
  bool user_known = false;  // false: it is a guess
};
DirectoryFacts ask_directory(const std::string& path);

// What to do about a directory, by whose it is.
struct DirectoryAdvice {
  const char* key;        // of the file that names it
  std::string make_room;  // "shorten log.retention.hours"
  const char* place;      // a better one than /tmp: "/var/lib/kafka"
};
// Pure. file: the one that names the directory.
void check_directory(const DirectoryFacts& directory, const std::string& file, const DirectoryAdvice& advice,
                     Findings& out);

}  // namespace kz::cmd
