// Generates the shell completion scripts from the command and option tables.
#include <algorithm>
#include <string>
#include <vector>

#include "cmd/cli/config_toml.h"
#include "cmd/cli/help.h"
#include "cmd/cli/option_table.h"
#include "core/text/escape.h"
#include "core/text/join.h"

namespace kz::cmd {
namespace {

std::string fish_quote(std::string_view text) {
  std::string out = "'";
  for (char c : text) {
    if (c == '\'' || c == '\\') out += '\\';
    out += c;
  }
  return out + "'";
}

// Returns the aliases that are script names. Java class names are used only with kafka-run-class.
std::vector<std::string> script_names(const Command& command) {
  std::vector<std::string> out;
  for (const std::string_view alias : command.aliases) {
    if (alias.find('.') == std::string_view::npos || alias.ends_with(".sh")) out.emplace_back(alias);
  }
  return out;
}

// Any client can choose a group's name, and readline inserts a candidate as it is, or quotes it only as far as a file
// name needs. So the script does the quoting. COMP_WORDS is of no use for that: it is split at colons, and has quotes.
constexpr const char* kBashFunctions = R"sh(# bash completion for kz and its script names.

# Splits the line before the cursor, and sets the caller's variables: `args` are the words without their quoting, `quote`
# is the open quote, `shown` is the text that readline replaces, and `literal` is empty if bash expands the last word.
_kz_split() {
  local line=${COMP_LINE:0:COMP_POINT} word= c i begin=0 after_break=0 after_quote=0
  args=() quote= literal=1
  for ((i = 0; i < ${#line}; i++)); do
    c=${line:i:1}
    if [[ $c == \\ && $quote != \' ]]; then
      if ((i + 1 == ${#line})); then line=${line:0:i}; break; fi
      i=$((i + 1))
      c=${line:i:1}
      if [[ $quote && $c != [\"\\\$\`] ]]; then word+=\\; fi
      word+=$c
    elif [[ $c == "$quote" ]]; then
      quote=
    elif [[ $quote ]]; then
      word+=$c
      if [[ $quote == \" && $c == [\$\`\!] ]]; then literal=; fi
    elif [[ $c == [\"\'] ]]; then
      quote=$c after_quote=$((i + 1))
    elif [[ $c == [$' \t\n'] ]]; then
      if ((i > begin)); then args+=("$word"); fi
      word= literal=1 begin=$((i + 1)) after_break=$((i + 1))
    else
      word+=$c
      if [[ $c == [\$\`\!\*\?\[\{\~\#\<\>\(] ]]; then literal=; fi
      if [[ $COMP_WORDBREAKS == *"$c"* ]]; then
        if [[ $c == @ ]]; then after_break=$i; else after_break=$((i + 1)); fi
      fi
    fi
  done
  args+=("$word")
  if [[ $quote ]]; then shown=${line:after_quote}; else shown=${line:after_break}; fi
}

# Offers the word that continues `shown` with the text $1.
_kz_offer() {
  local text= special=\' c i
  if [[ $quote ]]; then
    if [[ $quote == \" ]]; then special='"$`\!'; fi
    for ((i = 0; i < ${#1}; i++)); do
      c=${1:i:1}
      if [[ $special == *"$c"* ]]; then text+=$quote\\$c$quote; else text+=$c; fi
    done
    # Readline takes a quote at either end for the one that opens or closes the word.
    if [[ $shown$text == "$quote"* ]]; then text=$quote$text; fi
    if [[ $text == *"$quote" ]]; then text+=$quote; fi
  elif [[ $1 ]]; then
    printf -v text %q "$1"
  fi
  COMPREPLY+=("$shown$text")
}

)sh";

bool in_table(const Command& command, std::string_view word) {
  return std::any_of(command.options.begin(), command.options.end(),
                     [&](const Option& o) { return word == o.spelled(); });
}

// Returns the words in the synopsis that are not in the option table: subcommands such as {start|stop}, and the options
// of commands that parse their own arguments.
std::vector<std::string> synopsis_words(const Command& command) {
  std::vector<std::string> out;
  std::string word;
  bool verbs = false;
  for (const char c : std::string(command.synopsis) + " ") {
    if (std::string_view(" []{}|()*").find(c) == std::string_view::npos) {
      word += c;
      continue;
    }
    if (!word.empty() && (verbs || word[0] == '-') && !in_table(command, word)) out.push_back(word);
    word.clear();
    if (c == '{') verbs = true;
    if (c == '}') verbs = false;
  }
  return out;
}

std::vector<std::string> all_words(const Command& command) {
  std::vector<std::string> out = synopsis_words(command);
  for (const Option& o : command.options) {
    out.push_back(o.spelled());
    if (o.also[0] != '\0') out.push_back("--" + std::string(o.also));
  }
  if (connects(command) && reads_config(command)) out.emplace_back("--context");
  if (connects(command) && !in_table(command, "--timeout")) out.emplace_back("--timeout");
  out.emplace_back("--help");
  return out;
}

std::string first_sentence(std::string_view help) {
  size_t end = 0;
  while (end < help.size() && help[end] != ';' && help[end] != '\n' &&
         !(help[end] == '.' && (end + 1 == help.size() || help[end + 1] == ' '))) {
    ++end;
  }
  return std::string(help.substr(0, end));
}

}  // namespace

std::string bash_completion() {
  std::string names;
  std::string cases;
  std::string called = "kz";
  for (const Command* c : commands()) {
    append_separated(names, " ", c->name);
    std::vector<std::string> patterns = script_names(*c);
    if (!patterns.empty()) called += " " + join(patterns, " ");
    patterns.insert(patterns.begin(), c->name);
    if (c->nickname != nullptr) patterns.emplace_back(c->nickname);
    cases += "    " + join(patterns, "|") + ") words=" + shell_quote(join(all_words(*c), " ")) + " ;;\n";
  }
  return kBashFunctions + std::string(R"(_kz() {
  local cur=${COMP_WORDS[COMP_CWORD]} name=${COMP_WORDS[0]##*/} words kz=kz at=0
  if [[ $name == kz ]]; then
    if [[ $COMP_CWORD -eq 1 ]]; then
      COMPREPLY=($(compgen -W )") +
         shell_quote(names + " help") + R"( -- "$cur"))
      return
    fi
    kz=${COMP_WORDS[0]} name=${COMP_WORDS[1]} at=1
  fi
  # Ask kz for values such as topics, groups and configuration keys.
  local args quote shown literal found candidate typed
  _kz_split
  typed=${args[-1]}
  if [[ $typed == -*=* ]]; then typed=${typed#*=}; fi
  COMPREPLY=()
  if [[ $typed != -* && $name != help ]]; then
    found=$("$kz" help --candidates "$name" "${args[@]:at+1}" 2> /dev/null)
    # Status 3: this word is an option's value, so offer only file names.
    if [[ $? -eq 3 ]]; then mapfile -t COMPREPLY < <(compgen -f -- "$cur"); return; fi
    if [[ $found && $literal ]]; then
      compopt +o filenames 2> /dev/null
      while IFS= read -r candidate; do _kz_offer "${candidate#"$typed"}"; done <<< "$found"
      return
    fi
  fi
  case $name in
    help) words=)" +
         shell_quote(names) + " ;;\n" + cases + R"(  esac
  COMPREPLY=($(compgen -W "$words" -- "$cur"))
  # A word that is not an option may be a file name.
  if [[ $cur != -* && $name != help ]]; then mapfile -t -O "${#COMPREPLY[@]}" COMPREPLY < <(compgen -f -- "$cur"); fi
}
complete -o filenames -F _kz )" +
         called + "\n";
}

std::string zsh_completion() {
  std::string compdef = "#compdef kz";
  std::string names;
  std::string cases;
  for (const Command* c : commands()) {
    names += "    " + shell_quote(std::string(c->name) + ":" + c->summary) + "\n";
    std::vector<std::string> patterns = script_names(*c);
    if (!patterns.empty()) compdef += " " + join(patterns, " ");
    patterns.insert(patterns.begin(), c->name);
    if (c->nickname != nullptr) patterns.emplace_back(c->nickname);
    cases += "    " + join(patterns, "|") + ") compadd -- " + join(all_words(*c), " ") + "; _files ;;\n";
  }
  return compdef + R"(
# zsh completion for kz and its script names.
_kz() {
  local -a names
  names=(
)" + names +
         R"sh(  )
  local name=${words[1]:t} kz=kz at=1
  local -a live
  if [[ $name == kz ]]; then
    if (( CURRENT == 2 )); then
      _describe command names
      return
    fi
    kz=${words[1]} name=${words[2]} at=2
  fi
  # Ask kz for values such as topics, groups and configuration keys.
  if [[ ( ${words[CURRENT]} != -* || $PREFIX == -*=* ) && $name != help ]]; then
    local typed=${compstate[quote]}$PREFIX${compstate[quote]}
    compset -P 1 '-*='
    live=(${(f)"$("$kz" help --candidates "$name" "${(@Q)words[at+1,CURRENT-1]}" "${(Q)typed}" 2> /dev/null)"})
    if (( $? == 3 )); then  # this word is an option's value
      _files
      return
    fi
    if (( $#live )); then
      compadd -a live
      return
    fi
  fi
  case $name in
    help) _describe command names ;;
)sh" + cases +
         R"(  esac
}
_kz "$@"
)";
}

std::string fish_completion(bool (*takes_no_file)(const Command&, const Option&)) {
  std::string out = "# fish completion for kz and its script names.\n";
  out += R"(function __kz_values
  set -l words (commandline -opc)
  set -l typed (commandline -ot)
  # fish would insert a leading ~ without quoting it.
  kz help --candidates $words[2..-1] "$typed" 2> /dev/null | string match -v -- '~*'
end
complete -c kz -n 'not __fish_use_subcommand' -a '(__kz_values)'
)";
  out += "complete -c kz -n __fish_use_subcommand -f -a help -d 'Show help for a command'\n";
  for (const Command* c : commands()) {
    const std::string name = c->name;
    out += "complete -c kz -n __fish_use_subcommand -f -a " + name + " -d " + fish_quote(c->summary) + "\n";
    out +=
        "complete -c kz -n '__fish_seen_subcommand_from help' -f -a " + name + " -d " + fish_quote(c->summary) + "\n";
    const std::string within = "complete -c kz -n '__fish_seen_subcommand_from " + name + "'";
    if (const auto words = synopsis_words(*c); !words.empty()) out += within + " -a '" + join(words, " ") + "'\n";
    const bool words_are_files =
        c->grammar == Grammar::kRaw || std::string_view(c->synopsis).find("FILE") != std::string_view::npos;
    if (!words_are_files) out += within + " -f\n";  // an option's value may still be a file
    for (const Option& o : c->options) {
      out += within + (o.one_dash ? " -o " : " -l ") + o.name + (o.also[0] != '\0' ? " -l " : "") + o.also +
             (o.kind == ArgKind::kFlag ? ""
              : takes_no_file(*c, o)   ? " -x -a '(__kz_values)'"
                                       : " -r -a '(__kz_values)'") +
             " -d " + fish_quote(first_sentence(o.help)) + "\n";
    }
    for (const std::string& script : script_names(*c)) out += "complete -c " + script + " -w 'kz " + name + "'\n";
  }
  return out;
}

}  // namespace kz::cmd
