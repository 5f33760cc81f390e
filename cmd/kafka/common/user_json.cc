#include "cmd/kafka/common/user_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <limits>
#include <new>

#include "cmd/environment/config_file.h"
#include "cmd/process/wait_policy.h"
#include "core/base/error_text.h"
#include "core/text/copy_mistakes.h"
#include "storage/fs.h"

namespace kz::cmd {
namespace {

namespace json = boost::json;

constexpr size_t kPlanBytesMax = size_t{64} << 20;  // a reassignment of 500,000 partitions

// Finds the byte offset of a value by walking the source text and the parsed tree in parallel.
class JsonFinder {
 public:
  JsonFinder(std::string_view text, const json::value& wanted) : text_(text), wanted_(wanted) {}
  size_t from(const json::value& root) {
    find(root);
    return at_;
  }

 private:
  bool find(const json::value& here) {
    skip(" \t\r\n");
    if (&here == &wanted_) return true;
    const auto* object = here.if_object();
    const auto* array = here.if_array();
    if (object == nullptr && array == nullptr) return scalar(), false;
    const size_t count = object != nullptr ? object->size() : array->size();
    ++at_;  // skip the opening bracket
    for (size_t i = 0; i < count; ++i) {
      skip(" \t\r\n,");
      if (object != nullptr) {
        scalar();
        skip(" \t\r\n:");
      }
      if (find(object != nullptr ? (object->begin() + i)->value() : (*array)[i])) return true;
    }
    skip(" \t\r\n");
    ++at_;
    return false;
  }
  void skip(std::string_view what) {
    while (at_ < text_.size() && what.find(text_[at_]) != std::string_view::npos) ++at_;
  }
  void scalar() {
    if (at_ >= text_.size() || text_[at_] != '"') {
      at_ = std::min(text_.find_first_of(" \t\r\n,]}", at_), text_.size());
      return;
    }
    for (++at_; at_ < text_.size() && text_[at_] != '"'; ++at_) at_ += text_[at_] == '\\';
    ++at_;
  }

  std::string_view text_;
  const json::value& wanted_;
  size_t at_ = 0;
};

template <class T, class Get>
std::vector<T> json_values(const std::vector<UserJson::Value>& items, Get get) {
  std::vector<T> out;
  for (const auto& item : items) out.push_back((item.*get)());
  return out;
}

}  // namespace

std::expected<std::string, ToolError> read_user_file(const std::string& path) {
  auto text = storage::posix_fs().read_file(path, kPlanBytesMax);
  if (text) return std::move(*text);
  return std::unexpected(caused_by({"java.io.IOException", "Unable to read file " + path},
                                   unreadable_file(path, text.error(), "java.nio.file.FileSystemException")));
}

UserJson::UserJson(std::string name, std::string text) : name_(std::move(name)), text_(std::move(text)) {}

std::expected<UserJson, ToolError> UserJson::parse(std::string name, std::string text, ToolError not_json) {
  UserJson document(std::move(name), std::move(text));
  json::parser parser;
  boost::system::error_code parse_error;
  size_t end = 0;
  try {
    end = parser.write_some(document.text_, parse_error);
  } catch (const std::bad_alloc&) {  // the tree can be many times larger than the text
    return std::unexpected(
        message_only_error(document.name_ + " does not fit into memory", "split it, or raise ulimit -v"));
  }
  if (parse_error) {
    not_json.hint = document.position(std::min(end, document.text_.size())) + ": " +
                    (parse_error == json::error::incomplete ? "unexpected end of file" : parse_error.message());
    if (parse_error == json::error::too_deep)
      not_json.hint += fmt::format("; the limit is {} levels", json::parse_options().max_depth);
    const std::string_view rest = std::string_view(document.text_).substr(std::min(end, document.text_.size()), 3);
    if (!is_ascii(rest) && !lookalike_advice(rest).empty()) not_json.hint += "; from there, " + lookalike_advice(rest);
    return std::unexpected(std::move(not_json));
  }
  if (const size_t more = document.text_.find_first_not_of(" \t\r\n", end); more != std::string::npos) {
    const std::string problem = document.position(more) + ": there is text after the first JSON value";
    if (!wait_policy().apache_messages)
      return std::unexpected(message_only_error(problem, "remove it, or merge it into that value"));
    hint_once(problem + ", which is ignored");  // as in Jackson
  }
  document.root_ = std::make_shared<const json::value>(parser.release());
  return document;
}

std::expected<UserJson, ToolError> UserJson::read(const std::string& path, ToolError not_json) {
  KZ_TRY(auto text, read_user_file(path));
  return parse(path, std::move(text), std::move(not_json));
}

UserJson::Value UserJson::root() const { return {*this, *root_}; }

std::string UserJson::position(size_t offset) const {
  const std::string_view before = std::string_view(text_).substr(0, offset);
  const auto line = 1 + std::count(before.begin(), before.end(), '\n');
  const size_t column = before.size() - (before.rfind('\n') + 1) + 1;
  return name_ + ":" + std::to_string(line) + ":" + std::to_string(column);
}

void UserJson::fail(std::string message, const json::value& at) const {
  if (*error_) return;
  *error_ = ToolError("com.fasterxml.jackson.databind.JsonMappingException", std::move(message),
                      "see " + position(JsonFinder(text_, at).from(*root_)));
}

std::optional<UserJson::Value> UserJson::Value::maybe(std::string_view name) const {
  const auto* object = node_->if_object();
  if (object == nullptr) {
    document_->fail("Expected JSON object, received " + json::serialize(*node_), *node_);
    return std::nullopt;
  }
  const auto* found = object->if_contains(name);
  if (found == nullptr) return std::nullopt;
  return Value(*document_, *found);
}

UserJson::Value UserJson::Value::field(std::string_view name) const {
  if (const auto found = maybe(name)) return *found;
  document_->fail("No such field exists: `" + std::string(name) + "`", *node_);
  return *this;
}

bool UserJson::Value::is_array() const { return node_->is_array(); }
bool UserJson::Value::is_object() const { return node_->is_object(); }

std::vector<UserJson::Value> UserJson::Value::items() const {
  std::vector<Value> out;
  if (const auto* array = node_->if_array()) {
    for (const auto& item : *array) out.push_back(Value(*document_, item));
  } else {
    document_->fail("Expected JSON array, received " + json::serialize(*node_), *node_);
  }
  return out;
}

std::string UserJson::Value::text() const {
  if (const auto* string = node_->if_string()) return std::string(*string);
  document_->fail("Expected `String` value, received " + json::serialize(*node_), *node_);
  return {};
}

Done UserJson::check_version() const {
  const auto version = root().maybe("version");
  const int32_t number = version ? version->int32() : 1;
  if (error()) return std::unexpected(*error());
  if (number == 1) return {};
  return std::unexpected(admin_operation("Not supported version field value " + std::to_string(number)));
}

int64_t UserJson::Value::int64() const {
  if (const auto* number = node_->if_int64()) return *number;
  document_->fail("Expected `Long` value, received " + json::serialize(*node_), *node_);
  return 0;
}

int32_t UserJson::Value::int32() const {
  const auto* number = node_->if_int64();
  if (number != nullptr && *number >= std::numeric_limits<int32_t>::min() &&
      *number <= std::numeric_limits<int32_t>::max()) {
    return static_cast<int32_t>(*number);
  }
  document_->fail("Expected `Integer` value, received " + json::serialize(*node_), *node_);
  return 0;
}

std::vector<int32_t> UserJson::Value::int32s() const { return json_values<int32_t>(items(), &Value::int32); }
std::vector<std::string> UserJson::Value::texts() const { return json_values<std::string>(items(), &Value::text); }

}  // namespace kz::cmd
