// WorkBudget limits the time that one call of a decoder or encoder takes. Each loop whose length depends on the schema
// or the value spends from it. A unit is the work of scanning one byte, or about two nanoseconds. Not thread-safe.
#pragma once
#include "core/record_schema/exact_json.h"

namespace kz::schema {

class WorkBudget {
 public:
  static constexpr size_t kUnitsMax = size_t{256} << 20;
  static constexpr size_t kPerValue = 64;
  static constexpr const char* kError = "the value is too large or too complex";

  bool exhausted() const { return spent_ > kUnitsMax; }
  // These return false if the budget is exhausted.
  bool spend(size_t units) {
    spent_ += units;
    return !exhausted();
  }
  bool spend_on_search(size_t candidates, std::string_view name) { return spend(candidates * (4 + name.size() / 16)); }

  // Like Json::find(), but returns null once the budget is exhausted.
  const Json* find(const Json& object, std::string_view name) {
    const Json* found = exhausted() ? nullptr : object.find(name);
    spend_on_search(found != nullptr ? static_cast<size_t>(found - object.items.data()) + 1 : object.items.size(),
                    name);
    return found;
  }

 private:
  size_t spent_ = 0;
};

}  // namespace kz::schema
