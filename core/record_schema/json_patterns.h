// The regular expressions of JSON Schema's keywords "pattern", "patternProperties" and "format". RE2 runs them, so a
// match takes linear time.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/guarded.h"
#include "core/record_schema/work_budget.h"

namespace re2 {
class RE2;
}  // namespace re2

namespace kz::schema {

// Compiles a pattern when it is first used, so that a codec that only decodes compiles none. Thread-safe.
class JsonPatterns {
 public:
  // Whether the pattern, in ECMAScript's syntax, matches a part of the text. Returns nullopt if it is invalid, too
  // large, or needs what RE2 lacks: lookaround and backreferences. Returns false once the budget is exhausted.
  std::optional<bool> search(std::string_view pattern, std::string_view text, WorkBudget& budget) const;

 private:
  mutable Guarded<std::map<std::string, std::shared_ptr<const re2::RE2>, std::less<>>> compiled_;
};

// The pattern of a format that draft 7 defines, or of "uuid". It is "" if kz has none. Returns nullopt for any other
// name, such as OpenAPI's "int64".
std::optional<std::string_view> json_format_pattern(std::string_view format);

}  // namespace kz::schema
