// The users of a host, and acting with a user's permissions.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "core/base/failure.h"

namespace kz::deploy {

struct Account {
  std::string name{};
  uid_t uid = 0;
  gid_t gid = 0;
  std::vector<gid_t> groups{};
};

// Looks up a user in all of the host's user databases. An empty name means the user of this process. Fails if there is
// no such user.
Fallible<Account> find_account(const std::string& name);

// Creates a system user that cannot log in, with a group of the same name. Requires root.
Fallible<Account> create_account(const std::string& name);

// While this object exists, the whole process accesses files with the permissions of an account. Root uses it for every
// access below a directory that another user can write to, so that this user's symbolic links gain nothing. It has no
// effect unless the process runs as root.
class ActingAs {
 public:
  explicit ActingAs(const Account& account);
  ~ActingAs();
  ActingAs(const ActingAs&) = delete;
  ActingAs& operator=(const ActingAs&) = delete;

 private:
  std::optional<Account> original_;
};

}  // namespace kz::deploy
