#include "cmd/cli/argparse.h"

#include <algorithm>

#include "cmd/cli/option_table.h"
#include "core/base/failure.h"
#include "core/text/edit_distance.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

constexpr size_t kFormatWidth = 75;

// Negative numbers are values, not options.
bool is_flag(std::string_view word) {
  if (word.size() < 2 || word[0] != '-') return false;
  return !std::ranges::all_of(word.substr(1), [](char c) { return (c >= '0' && c <= '9') || c == '.'; });
}

std::string syntax(const Option& o) {
  // In Apache's tools, a flag's short name (-v) comes first. For other options the long name comes first.
  if (o.kind == ArgKind::kFlag) return o.short_name == 0 ? o.spelled() : std::string("-") + o.short_name;
  std::string out = o.spelled();
  out += " " + std::string(o.metavar);
  if (o.kind == ArgKind::kWords) out += " [" + std::string(o.metavar) + " ...]";
  return out;
}

// Returns the options of a subcommand, or the top-level options if `sub_command` is empty.
std::vector<const Option*> options_of(const Command& command, std::string_view sub_command) {
  std::vector<const Option*> out;
  for (const Option& o : command.options) {
    if (o.own || (o.of_sub[0] == '\0' ? sub_command.empty() : is_listed(sub_command, o.of_sub))) out.push_back(&o);
  }
  return out;
}

// "--bootstrap-server/-b"
std::string textual_name(const Option& o) {
  return o.short_name == 0 ? o.spelled() : o.spelled() + "/-" + o.short_name;
}

// Resolves a full name or a unique prefix. Returns "" if nothing matches, and also sets `problem` if the prefix is
// ambiguous.
std::string resolve(const std::string& word, const std::vector<std::string>& all, const char* what,
                    std::string& problem) {
  std::vector<std::string> begin;
  for (const std::string& name : all) {
    if (name == word) return name;
    if (name.starts_with(word)) begin.push_back(name);
  }
  if (begin.size() < 2) return begin.empty() ? "" : begin[0];
  std::ranges::sort(begin);
  problem = "ambiguous " + std::string(what) + ": " + word + " could match ";
  problem += join(begin, ", ");
  return {};
}

struct Flag {
  const Option* option = nullptr;
  std::string problem;
};
Flag find_flag(const std::vector<const Option*>& options, const std::string& name) {
  std::vector<std::string> names;
  for (const Option* o : options) {
    if (o->short_name != 0 && name == std::string("-") + o->short_name) return {o, {}};
    if (o->also[0] != '\0' && name == "--" + std::string(o->also)) return {o, {}};
    names.push_back(o->spelled());
  }
  Flag out;
  const std::string full = name.size() > 2 ? resolve(name, names, "option", out.problem) : "";
  if (!full.empty()) out.option = options[static_cast<size_t>(std::ranges::find(names, full) - names.begin())];
  return out;
}

Fallible<void> check_value(const Option& o, const std::string& value) {
  if (const std::string all = "|" + std::string(o.choices) + "|";
      all != "||" && all.find("|" + value + "|") == std::string::npos) {
    std::string names = o.choices;
    std::ranges::replace(names, '|', ',');
    return failure("argument " + textual_name(o) + ": invalid choice: '" + value + "' (choose from {" + names + "})");
  }
  if (is_number_if_required(o, value)) return {};
  return failure("argument " + textual_name(o) + ": could not convert '" + value + "' to " +
                 (o.kind == ArgKind::kLong ? "Long" : "Integer") + " (For input string: \"" + value + "\")");
}

// Like argparse4j, reports the last of the missing required arguments.
Fallible<void> check_required(const std::vector<const Option*>& options, const Parsed& parsed,
                              std::string_view sub_command) {
  std::string problem;
  for (const Option* o : options) {
    if (o->required && !parsed.has(o->name) && !is_listed(sub_command, o->not_for))
      problem = "argument " + textual_name(*o) + " is required";
  }
  if (!problem.empty()) return failure(problem);
  for (const Option* o : options) {
    if (o->one_of[0] == '\0') continue;
    std::string names;
    bool given = false;
    for (const Option* other : options) {
      if (std::string_view(other->one_of) != o->one_of) continue;
      if (!other->own) names += textual_name(*other) + " ";
      given = given || parsed.has(other->name);
    }
    if (!given) return failure("one of the arguments " + names + "is required");
  }
  return {};
}

// argparse4j's TextHelper.wrap breaks lines after spaces and hyphens, then pads the spaces to justify each line.
std::string justify(std::string line, size_t width) {
  const size_t from = line.find_first_not_of(' ');
  if (from == std::string::npos) return {};
  line = line.substr(from, line.find_last_not_of(' ') - from + 1);
  std::vector<size_t> blocks;
  for (size_t i = 1; i < line.size(); ++i) {
    if (line[i] == ' ' && line[i - 1] != ' ') blocks.push_back(i);
  }
  if (blocks.empty() || line.size() >= width) return line;
  const size_t need = width - line.size(), each = need / blocks.size(), rest = need % blocks.size();
  const size_t rest_from = (blocks.size() - rest + 1) / 2;
  for (size_t b = blocks.size(); b-- > 0;) {
    line.insert(blocks[b], each + (b >= rest_from && b < rest_from + rest ? 1 : 0), ' ');
  }
  return line;
}
std::string wrap_message(std::string_view text) {
  std::string out, line;
  for (size_t from = 0; from < text.size();) {
    size_t end = from;
    while (end < text.size() && text[end] != ' ' && !(text[end] == '-' && end > from && text[end - 1] != '-')) ++end;
    while (end < text.size() && (text[end] == ' ' || text[end] == '-')) ++end;
    if (line.size() + end - from > kFormatWidth) {
      out += justify(line, kFormatWidth) + "\n";
      line.clear();
    }
    line += text.substr(from, end - from);
    from = end;
  }
  return out + line;
}

// The costs that git and argparse4j use.
int argparse_distance(std::string_view a, std::string_view b) {
  return static_cast<int>(edit_distance(a, b, {.insertion = 1, .deletion = 4, .substitution = 2, .swap = 0}));
}

std::string alternatives(std::string_view word, const std::vector<std::string>& names) {
  constexpr int kTooFar = 7;
  const auto plain = [](std::string_view name) {
    name.remove_prefix(std::min(name.find_first_not_of('-'), name.size()));
    return name;
  };
  std::vector<std::pair<int, std::string>> all;
  for (const std::string& name : names) {
    all.emplace_back(plain(name).starts_with(plain(word)) ? 0 : argparse_distance(plain(word), plain(name)), name);
  }
  std::ranges::sort(all);
  if (all.empty() || plain(word).size() < 2 || all[0].first >= kTooFar) return {};
  std::string out = "\nDid you mean:\n";
  for (const auto& [distance, name] : all) {
    if (distance == all[0].first) out += "\t" + name + "\n";
  }
  return out;
}

// The state of parsing one command line.
class ArgparseParser {
 public:
  ArgparseParser(const Command& command, const std::vector<std::string>& args)
      : command_(command), args_(args), options_(options_of(command, "")) {}

  ParseOutcome parse(const std::map<std::string, std::string>& configured) {
    // Without arguments, Apache's tools print their help, unless they have subcommands.
    out_.help = args_.empty() && command_.sub_commands[0] == '\0';
    while (at_ < args_.size() && !out_.help && !out_.version && out_.errors.empty()) {
      is_flag(args_[at_]) ? flag() : word();
    }
    if (out_.help || out_.version || !out_.errors.empty()) return std::move(out_);
    apply_configured_defaults(command_, configured, out_);
    if (!out_.errors.empty()) return std::move(out_);
    if (command_.sub_commands[0] != '\0' && sub_.empty()) {
      reject("too few arguments");
    } else if (const auto valid = check_required(options_of(command_, ""), out_.parsed, sub_); !valid) {
      sub_.clear();
      reject(valid.error().text());
    } else if (const auto complete = check_required(options_, out_.parsed, sub_); !complete) {
      reject(complete.error().text());
    }
    return std::move(out_);
  }

 private:
  void reject(std::string message, UsageError::Kind kind = UsageError::Kind::kOther, std::string option = {}) {
    out_.errors.push_back(
        {.message = std::move(message), .kind = kind, .option = std::move(option), .sub_command = sub_});
  }

  void word() {
    const std::string& given = args_[at_];
    const std::vector<std::string> known = words_of(command_.sub_commands);
    if (known.empty() || !sub_.empty()) {
      std::string rest;
      for (; at_ < args_.size(); ++at_) append_separated(rest, " ", args_[at_]);
      return reject("unrecognized arguments: '" + rest + "'", UsageError::Kind::kUnexpectedArgument, given);
    }
    std::string problem;
    std::string name = resolve(given, known, "command", problem);
    if (name.empty() && problem.empty()) {
      name = resolve(given, words_of(command_.newer_sub_commands), "command", problem);
    }
    if (!problem.empty()) return reject(std::move(problem));
    if (name.empty()) {
      problem = "invalid choice: '" + given + "' (choose from ";
      for (const std::string& k : known) problem += (k == known[0] ? "'" : ", '") + k + "'";
      return reject(problem + ")", UsageError::Kind::kUnknownSubCommand, given);
    }
    enter(name);
    ++at_;
  }

  void enter(const std::string& sub_command) {
    sub_ = sub_command;
    options_ = options_of(command_, sub_command);
    out_.parsed.words_ = {sub_command};
  }

  void flag() {
    const std::string& given = args_[at_++];
    const size_t eq = std::min(given.find('='), given.size());
    const std::string name = given.substr(0, eq);
    out_.help = name == "--help" || name == "-h";
    if (out_.help) return;
    Flag found = find_flag(options_, name);
    // Unlike argparse4j, also accept top-level options after the subcommand.
    if (found.option == nullptr && found.problem.empty() && !sub_.empty())
      found = find_flag(options_of(command_, ""), name);
    if (!found.problem.empty()) return reject(found.problem);
    if (found.option == nullptr)
      return reject("unrecognized arguments: '" + given + "'", UsageError::Kind::kUnknownOption, name);
    const Option& o = *found.option;
    out_.version = std::string_view(o.name) == "version";
    if (out_.version) return;
    auto& values = out_.parsed.values_;
    // Older releases spelled this subcommand as a flag.
    if (o.own && sub_.empty() && o.of_sub[0] != '\0') enter(o.of_sub);
    for (const Option* other : options_) {
      if (other != &o && o.one_of[0] != '\0' && std::string_view(other->one_of) == o.one_of &&
          values.contains(other->name)) {
        return reject("argument " + textual_name(o) + ": not allowed with argument " + textual_name(*other));
      }
    }
    std::vector<std::string> words;
    if (eq < given.size()) {
      words.push_back(given.substr(eq + 1));
      if (o.kind == ArgKind::kFlag) {
        return reject("argument " + textual_name(o) + ": ignore implicit argument '" + words[0] + "'");
      }
    } else if (o.kind != ArgKind::kFlag) {
      while (at_ < args_.size() && !is_flag(args_[at_]) && (words.empty() || o.kind == ArgKind::kWords)) {
        words.push_back(args_[at_++]);
      }
      if (words.empty()) {
        return reject("argument " + textual_name(o) +
                      (o.kind == ArgKind::kWords ? ": expected 1 argument(s)" : ": expected one argument"));
      }
    }
    for (const std::string& w : words) {
      if (const auto valid = check_value(o, w); !valid) return reject(valid.error().text());
    }
    // The last value of a repeated option applies, but check_target() needs the others too.
    auto& stored = values[o.name];
    stored.insert(stored.end(), words.begin(), words.end());
  }

  const Command& command_;
  const std::vector<std::string>& args_;
  std::vector<const Option*> options_;  // the options that are valid at this point
  std::string sub_;
  size_t at_ = 0;
  ParseOutcome out_;
};

}  // namespace

ParseOutcome parse_argparse(const Command& command, const std::vector<std::string>& args,
                            const std::map<std::string, std::string>& configured) {
  ParseOutcome out = ArgparseParser(command, args).parse(configured);
  for (const Option& o : command.options) {
    if (o.default_value[0] != '\0') out.parsed.defaults_[o.name] = o.default_value;
  }
  return out;
}

std::string argparse_usage(const Command& command, std::string_view sub_command) {
  std::vector<std::string> parts;
  if (!sub_command.empty()) {
    for (const Option* o : options_of(command, "")) {
      if (o->required) parts.push_back(syntax(*o));
    }
    parts.emplace_back(sub_command);
  }
  parts.emplace_back("[-h]");
  const std::vector<const Option*> options = options_of(command, sub_command);
  for (const Option* o : options) {
    if (o->one_of[0] == '\0' && !o->own) parts.push_back(o->required ? syntax(*o) : "[" + syntax(*o) + "]");
  }
  std::string_view group;
  for (const Option* o : options) {
    if (o->one_of[0] == '\0' || o->own) continue;
    if (group == o->one_of) {
      parts.back().pop_back();
      parts.emplace_back("|");
      parts.push_back(syntax(*o) + ")");
    } else {
      group = o->one_of;
      parts.push_back("(" + syntax(*o) + ")");
    }
  }
  if (sub_command.empty() && command.sub_commands[0] != '\0') {
    std::string all = command.sub_commands;
    std::ranges::replace(all, '|', ',');
    parts.push_back(command.sub_metavar[0] != '\0' ? command.sub_metavar : "{" + all + "}");
    parts.emplace_back("...");
  }
  const std::string title = "usage: " + std::string(command.program);
  const bool own_line = title.size() > 30;
  const std::string indent(own_line ? 6 : title.size(), ' ');
  std::string out = own_line ? title + "\n" + indent : title;
  // argparse4j counts the indent twice when the title is on its own line.
  size_t width = own_line ? 2 * indent.size() : title.size();
  for (size_t i = 0; i < parts.size(); ++i) {
    if (i > 0 && width + parts[i].size() + 1 > kFormatWidth) {
      out += "\n" + indent;
      width = indent.size();
    }
    out += " " + parts[i];
    width += parts[i].size() + 1;
  }
  return out + "\n";
}

std::string argparse_error(const Command& command, const UsageError& error) {
  std::string out = argparse_usage(command, error.sub_command) +
                    wrap_message(std::string(command.program) + ": error: " + error.message) + "\n";
  if (error.kind == UsageError::Kind::kUnknownOption) {
    std::vector<std::string> names{"--help"};
    for (const Option* o : options_of(command, error.sub_command)) {
      if (!o->own) names.push_back(o->spelled());
    }
    out += alternatives(error.option, names);
  } else if (error.kind == UsageError::Kind::kUnknownSubCommand) {
    out += alternatives(error.option, words_of(command.sub_commands));
  }
  return out;
}

}  // namespace kz::cmd
