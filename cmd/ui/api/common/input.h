// Input reads the fields of a JSON request body or the parameters of a query. A read that fails returns a default and
// records the problem, so a handler reads all fields and then calls check() once. A field that nobody reads is a
// problem too: a misspelled "dry_run" must not apply a change.
#pragma once
#include <cstdint>
#include <deque>
#include <initializer_list>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/ui/api/common/api_error.h"

namespace kz::cmd::ui {

// Copies share their state. null counts as an absent field. Not thread-safe.
class Input {
 public:
  static Input from_body(std::string_view body);
  // Numbers and booleans are parsed from the strings, and lists are comma-separated.
  static Input from_query(const std::map<std::string, std::string>& parameters);

  // Whether the field is present and has not been read yet.
  bool has(std::string_view key) const { return fields_->contains(key) && !fields_->at(key).is_null(); }
  // A name or a setting: it fits a string of Kafka's protocol and has no NUL character.
  std::optional<std::string> maybe_text(std::string_view key);
  std::string text(std::string_view key) { return required(key, maybe_text(key)); }
  // A string of any content and size.
  std::optional<std::string> maybe_data(std::string_view key);
  std::optional<int64_t> maybe_integer(std::string_view key, int64_t min, int64_t max = INT64_MAX);
  int64_t integer(std::string_view key, int64_t min, int64_t max = INT64_MAX) {
    return required(key, maybe_integer(key, min, max));
  }
  // A partition number or a broker id.
  int32_t id(std::string_view key) { return static_cast<int32_t>(integer(key, 0, INT32_MAX)); }
  bool flag(std::string_view key, bool absent = false);
  // Returns the index of the value among the choices.
  std::optional<size_t> maybe_choice(std::string_view key, std::initializer_list<std::string_view> choices);
  size_t choice(std::string_view key, std::initializer_list<std::string_view> choices) {
    return required(key, maybe_choice(key, choices));
  }

  // An absent list or object is empty.
  std::vector<std::string> texts(std::string_view key);
  std::vector<int32_t> ids(std::string_view key);
  std::vector<Input> objects(std::string_view key);
  json::array values(std::string_view key);
  std::map<std::string, std::string> text_map(std::string_view key);
  std::map<std::string, double> number_map(std::string_view key);

  // Records "KEY PROBLEM" unless the condition holds. Only the first problem is kept.
  void require(bool condition, std::string_view key, std::string_view problem);
  ApiResult<void> check() const;

 private:
  struct State {
    std::deque<json::object> unread;  // of the top-level object and the nested ones
    std::string problem;
    bool query = false;
  };

  Input(std::shared_ptr<State> state, json::object fields);
  json::value take(std::string_view key);
  json::object take_object(std::string_view key);
  std::string as_name(std::string_view key, const json::value& value);
  int64_t as_integer(std::string_view key, const json::value& value, int64_t min, int64_t max);

  template <class T>
  T required(std::string_view key, std::optional<T> value) {
    require(value.has_value(), key, "is required");
    return value.value_or(T());
  }

  std::shared_ptr<State> state_;
  json::object* fields_;  // in state_
};

}  // namespace kz::cmd::ui
