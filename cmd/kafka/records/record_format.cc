#include "cmd/kafka/records/record_format.h"

#include "core/base/result.h"

namespace kz::cmd {

Fallible<std::vector<FormatPart>> parse_format_string(std::string_view rest) {
  std::vector<FormatPart> parts(1);
  for (size_t at = 0; (at = rest.find_first_of("%\\")) != std::string_view::npos;) {
    const size_t brace = rest.substr(at).starts_with("%{") ? rest.find('}', at) : std::string_view::npos;
    const std::string_view sequence = rest.substr(at, brace == std::string_view::npos ? 2 : brace + 1 - at);
    FormatPart& part = parts.back();
    part.text += rest.substr(0, at);
    rest.remove_prefix(at + sequence.size());
    if (sequence == "\\n" || sequence == "\\t" || sequence == "%%" || sequence == "\\\\") {
      part.text += sequence[1] == 'n' ? '\n' : sequence[1] == 't' ? '\t' : sequence[1];
      continue;
    }
    if (brace != std::string_view::npos) {
      const auto field = schema::FieldPath::parse(sequence.substr(2, sequence.size() - 3));
      if (!field) return failure(std::string(sequence));
      part.field = *field;
    } else if (sequence.size() != 2 || sequence[0] != '%' || !std::string_view("vsktpoTdh").contains(sequence[1])) {
      return failure(std::string(sequence));
    }
    part.sequence = static_cast<FormatPart::Sequence>(sequence[1] == 's' ? 'v' : sequence[1]);
    parts.emplace_back();
  }
  parts.back().text += rest;
  return parts;
}

}  // namespace kz::cmd
