// The state that the steps of the mapping share: the variables that are still unread, and the plan so far.
#pragma once
#include <fmt/format.h>

#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cmd/container/mapping/host.h"
#include "cmd/container/mapping/plan.h"

namespace kz::cmd::container {

// A step takes the variables that it understands, so those that remain at the end can be reported. Not thread-safe.
class Mapper {
 public:
  using Names = std::initializer_list<std::string_view>;

  // `environment` holds "NAME=value" strings. `container` outlives the mapper.
  Mapper(std::span<const std::string> environment, const Host& container);

  // Returns a variable without taking it; empty if it is not set.
  std::string peek(const std::string& name) const;
  // Whether a variable is no, false or 0. Does not take it.
  bool is_off(const std::string& name) const;
  std::vector<std::string> unread() const;
  // All names that a step has asked for.
  const std::set<std::string>& known() const { return known_; }

  // Takes NAME and NAME_FILE, which names a file with the value and has precedence. The source is the variable's name.
  std::optional<Setting> take_even_if_empty(const std::string& name);
  // Takes all of these variables and returns the first one that is not empty. Warns about the others.
  std::optional<Setting> take(Names names);
  // Like take(), for yes or no, true or false, 1 or 0. Any other value is an error.
  std::optional<bool> take_flag(Names names);
  // Takes a variable that has no effect. finish() lists the variables of each reason in one note.
  void dismiss(const std::string& name, std::string_view reason);
  // Replaces the text in the values of all unread variables.
  void substitute(std::string_view placeholder, std::string_view value);

  // Returns a file's content without final newlines. If it cannot be read, records an error that names `source`.
  std::optional<std::string> read(const std::string& path, const std::string& source);
  // Loads the first of these properties files that exists and returns its path, or "".
  std::string load_first(Names paths, Settings& into);
  // Sets a key. Warns if that overrides a different value from another variable.
  void assign(Settings& settings, const std::string& key, Setting setting);
  // Returns whether a mounted file may replace the variable. Records an error for a security setting that the file
  // lacks or contradicts.
  bool check_replaceable(const std::string& file, const Settings& mounted, const std::string& key,
                         const Setting& variable);
  // The -D options in these variables, which are not taken.
  std::map<std::string, std::string> system_properties(Names names) const;

  template <class... A>
  void warn(fmt::format_string<A...> format, A&&... arguments) {
    plan.warnings.push_back(fmt::format(format, std::forward<A>(arguments)...));
  }
  template <class... A>
  void reject(fmt::format_string<A...> format, A&&... arguments) {
    plan.errors.push_back(fmt::format(format, std::forward<A>(arguments)...));
  }
  Plan finish() &&;

  const Host& host;
  Plan plan;

 private:
  std::map<std::string, std::string> all_;
  std::set<std::string> unread_, known_;
  std::map<std::string, std::vector<std::string>> dismissed_;  // by reason
};

// Returns "" if the key is not set.
std::string value_of(const Settings& settings, const std::string& key);
// Sets the key unless it is set.
void set_default(Settings& settings, const std::string& key, std::string value, std::string source = kDefaultSource);

// What a variable or a key does to keep clients out, judged by its name and its value.
enum class Protection : uint8_t {
  kNone,     // also a key, a password or a mechanism, without which logins fail
  kNarrows,  // limits whom TLS or SASL accepts, so it matters only where they are in use
  kEnables,  // turns on encryption, authentication or authorization
};
Protection protection_of(std::string_view name, std::string_view value);

// Rejects a mounted file that an original image applies and kz does not, because it may hold security settings.
void reject_ignored_file(Mapper& mapper, const std::string& path, std::string_view remedy);

// Rejects a list of users whose feature is off, because the server would be open to everyone. If the variable
// `confirmation` accepts that, only warns.
void reject_unused_users(Mapper& mapper, const std::string& problem, const std::string& confirmation);

// A user name and a password.
using Login = std::pair<std::string, std::string>;
// Takes two lists of equal length, separated by commas, semicolons or white space.
std::vector<Login> take_logins(Mapper& mapper, const std::string& users, const std::string& passwords);
// Takes a user name and a password, which must both be set or both be absent.
std::optional<Login> take_login(Mapper& mapper, const std::string& user, const std::string& password);
// Returns a JAAS login module, with the final semicolon, that logs in as `own` and accepts `users`.
std::string jaas_module(std::string_view module, const std::optional<Login>& own, const std::vector<Login>& users);

}  // namespace kz::cmd::container
