// Finding: one result of a check, as data. `kz status`, `kz doctor`, `kz deploy`, the brokers and the console only
// render it. wording.h has the English for each code. Pure functions.
#pragma once
#include <boost/json.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/failure.h"
#include "core/text/command_words.h"

namespace kz {

// Lets a renderer append words to each command of a remedy, such as those that select the cluster. May be empty.
using CompleteCommand = std::function<void(CommandWords&)>;

enum class Level : uint8_t {
  kProblem,  // something is failing or will fail
  kWarning,  // it works now but is at risk
  kNote,
};
const char* level_name(Level level);

struct RenderedFinding {
  std::string message;  // the observation and its cause
  std::string remedy;   // may be empty
  std::vector<CommandWords> commands;
};

struct Finding {
  Level level = Level::kProblem;
  std::string code;                 // such as "brokers_down"; programs rely on it, so it never changes
  std::string where{};              // such as "server.properties:12" or "10.0.0.1:9092"; may be empty
  boost::json::object arguments{};  // strings, numbers, booleans, and lists of them

  static Finding of(Level level, std::string code, std::string where, boost::json::object arguments = {});
  static Finding problem(std::string code, std::string where, boost::json::object arguments = {}) {
    return of(Level::kProblem, std::move(code), std::move(where), std::move(arguments));
  }
  static Finding warning(std::string code, std::string where, boost::json::object arguments = {}) {
    return of(Level::kWarning, std::move(code), std::move(where), std::move(arguments));
  }
  static Finding note(std::string code, std::string where, boost::json::object arguments = {}) {
    return of(Level::kNote, std::move(code), std::move(where), std::move(arguments));
  }

  RenderedFinding render(const CompleteCommand& complete = {}) const;
  std::string message() const { return render().message; }
  std::string remedy() const { return render().remedy; }
  // {"level", "where", `message_key`, "remedy", "code", "arguments", "commands"}
  boost::json::object to_json(std::string_view message_key, const CompleteCommand& complete = {}) const;

  friend bool operator==(const Finding&, const Finding&) = default;
};
using Findings = std::vector<Finding>;

// Appends the finding unless one with the same code and arguments is there, wherever that applies.
void add_once(Findings& findings, Finding finding);

// A finding that passes on an error. Its code has no wording: the texts are the arguments "message" and "remedy".
Finding error_finding(Level level, std::string code, std::string where, const Failure& error);

}  // namespace kz
