#include "core/findings/finding.h"

#include <algorithm>
#include <boost/json.hpp>
#include <utility>

#include "core/findings/wording.h"
#include "core/text/escape.h"
#include "core/text/join.h"

namespace kz {
namespace {

// Returns the position of the first `wanted` outside of braces, or the size.
size_t find_unnested(std::string_view text, char wanted) {
  size_t i = 0;
  for (int depth = 0; i < text.size() && (depth > 0 || text[i] != wanted); ++i)
    depth += (text[i] == '{') - (text[i] == '}');
  return i;
}

// Fills in one text of the wording table. Only that text is interpreted, never an argument.
class WordingExpander {
 public:
  WordingExpander(const boost::json::object& arguments, const CompleteCommand& complete,
                  std::vector<CommandWords>& commands)
      : arguments_(arguments), complete_(complete), commands_(commands) {}

  std::string text(std::string_view wording) {
    expand(wording);
    return std::exchange(text_, {});
  }

 private:
  void expand(std::string_view rest) {
    while (!rest.empty()) {
      size_t length = 1;
      if (rest.starts_with("`$ ")) {
        text_ += '`';
        words_.emplace_back();
        length = 3;
      } else if (rest[0] == '`' && !words_.empty()) {
        text_ += take_command() + '`';
      } else if (rest.starts_with(" && ") && !words_.empty()) {
        text_ += take_command() + " && ";
        words_.emplace_back();
        length = 4;
      } else if (rest[0] == ' ' && !words_.empty()) {
        words_.emplace_back();
      } else if (rest[0] == '{') {
        length = find_unnested(rest.substr(1), '}') + 2;
        expand_field(rest.substr(1, length - 2));
      } else {
        output() += rest[0];
      }
      rest.remove_prefix(length);
    }
  }

  void expand_field(std::string_view field) {
    if (field.starts_with('@')) return expand(find_wording(field)->message);
    const std::string_view name = field.substr(0, field.find_first_of("?#="));
    const std::vector<std::string> items = items_of(name);
    if (name == field) {
      if (words_.empty()) text_ += join(items, ", ");
      for (size_t i = 0; i < items.size() && !words_.empty(); ++i)
        (i == 0 ? words_.back() : words_.emplace_back()) += items[i];
      return;
    }
    const size_t branches = field.find_first_of("?#") + 1;
    bool first = !items.empty();
    if (field[name.size()] == '=') {
      first = join(items, ", ") == field.substr(name.size() + 1, branches - name.size() - 2);
    } else if (field[name.size()] == '#') {
      first = items.size() == 1 && (arguments_.at(name).is_array() || items[0] == "1");
    }
    field.remove_prefix(branches);
    const size_t bar = find_unnested(field, '|');
    expand(first ? field.substr(0, bar) : field.substr(std::min(bar + 1, field.size())));
  }

  std::vector<std::string> items_of(std::string_view name) const {
    const boost::json::value* const value = arguments_.if_contains(name);
    if (value == nullptr || value->is_null() || *value == false || *value == "") return {};
    std::vector<std::string> out;
    for (const boost::json::value& item : value->is_array() ? value->get_array() : boost::json::array(1, *value)) {
      out.push_back(item.is_string()   ? std::string(item.get_string())
                    : item.is_double() ? fmt::to_string(item.get_double())
                                       : boost::json::serialize(item));
    }
    return out;
  }

  std::string take_command() {
    CommandWords& command = commands_.emplace_back(std::exchange(words_, {}));
    std::erase(command, "");
    if (complete_) complete_(command);
    return command_text(command);
  }

  std::string& output() { return words_.empty() ? text_ : words_.back(); }

  const boost::json::object& arguments_;
  const CompleteCommand& complete_;
  std::vector<CommandWords>& commands_;
  std::string text_;
  CommandWords words_;  // of the command that is being expanded; empty outside of one
};

}  // namespace

const char* level_name(Level level) {
  return level == Level::kProblem ? "problem" : level == Level::kWarning ? "warning" : "note";
}

const Wording* find_wording(std::string_view code) {
  for (const std::span<const Wording> part : {cluster_wording(), doctor_wording(), deploy_wording()}) {
    if (const auto row = std::ranges::find(part, code, &Wording::code); row != part.end()) return &*row;
  }
  return nullptr;
}

Finding Finding::of(Level level, std::string code, std::string where, boost::json::object arguments) {
  return {level, std::move(code), std::move(where), std::move(arguments)};
}

RenderedFinding Finding::render(const CompleteCommand& complete) const {
  const Wording* const found = find_wording(code);
  const Wording wording = found != nullptr ? *found : Wording{code, "{message}", "{remedy}"};
  RenderedFinding out;
  WordingExpander expander(arguments, complete, out.commands);
  out.message = expander.text("{@reported_by}");
  out.message += expander.text(wording.message);
  out.remedy = expander.text(wording.remedy);
  return out;
}

boost::json::object Finding::to_json(std::string_view message_key, const CompleteCommand& complete) const {
  const RenderedFinding text = render(complete);
  return {{"level", level_name(level)},
          {"where", where},
          {message_key, text.message},
          {"remedy", text.remedy},
          {"code", code},
          {"arguments", arguments},
          {"commands", boost::json::value_from(text.commands)}};
}

void add_once(Findings& findings, Finding finding) {
  const auto is_same = [&](const Finding& f) { return f.code == finding.code && f.arguments == finding.arguments; };
  if (std::ranges::none_of(findings, is_same)) findings.push_back(std::move(finding));
}

Finding error_finding(Level level, std::string code, std::string where, const Failure& error) {
  return {level, std::move(code), std::move(where), {{"message", error.what()}, {"remedy", error.remedy}}};
}

}  // namespace kz
