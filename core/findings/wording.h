// The English wording of findings, by code. cmd/ui/web/src/i18n/findings.zh.ts has the Chinese, in the same notation:
//   {name}               an argument; the items of a list are separated by commas
//   {name?yes|no}        `yes` unless the argument is absent, null, false or empty; "|no" is optional
//   {name=value?yes|no}  `yes` if the argument has this value
//   {name#one|many}      `one` if the argument is 1 or a list of one item
//   {@phrase}            the message of the row "@phrase"
//   `$ kz topics {name}` a command; an argument stays one word whatever it contains, and a list gives one for each item
//                        " && " separates two commands
#pragma once
#include <span>
#include <string_view>

namespace kz {

struct Wording {
  std::string_view code;
  std::string_view message;
  std::string_view remedy{};
};

// Returns null if the code has no wording.
const Wording* find_wording(std::string_view code);

// The parts of the table.
std::span<const Wording> cluster_wording();  // the console shows these, so each needs Chinese
std::span<const Wording> doctor_wording();
std::span<const Wording> deploy_wording();

}  // namespace kz
