// Reads JSON input files such as reassignment plans. The accessors check each value's type. The first mismatch is
// recorded as an error with Apache's message and, in the hint, the line and column.
// Source of the messages: JsonValue.java, JsonObject.java, DecodeJson.java @ 3.9.1.
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/tool/tool.h"

namespace boost::json {
class value;
}

namespace kz::cmd {

// Reads a whole file. The errors match Utils.readFileAsString @ 3.4.0.
std::expected<std::string, ToolError> read_user_file(const std::string& path);

// A parsed document. Its Values must not outlive it. Not thread-safe.
class UserJson {
 public:
  class Value {
   public:
    Value field(std::string_view name) const;                 // a required field
    std::optional<Value> maybe(std::string_view name) const;  // an optional field
    bool is_array() const;
    bool is_object() const;
    std::vector<Value> items() const;
    std::string text() const;
    int32_t int32() const;
    int64_t int64() const;
    std::vector<int32_t> int32s() const;
    std::vector<std::string> texts() const;

   private:
    friend class UserJson;
    Value(const UserJson& document, const boost::json::value& node) : document_(&document), node_(&node) {}
    const UserJson* document_;
    const boost::json::value* node_;  // arbitrary after an error
  };

  // not_json is the error to return if the text is not valid JSON. Its hint is set to the position.
  static std::expected<UserJson, ToolError> parse(std::string name, std::string text, ToolError not_json);
  static std::expected<UserJson, ToolError> read(const std::string& path, ToolError not_json);

  Value root() const;
  // The first type mismatch or missing field. Check it before using any value: after an error, values are meaningless.
  const std::optional<ToolError>& error() const { return *error_; }
  // Fails unless the document is an object whose "version" is 1 or absent.
  Done check_version() const;

 private:
  UserJson(std::string name, std::string text);
  void fail(std::string message, const boost::json::value& at) const;
  std::string position(size_t offset) const;  // "plan.json:3:14"

  std::string name_;
  std::string text_;
  std::shared_ptr<const boost::json::value> root_;
  std::shared_ptr<std::optional<ToolError>> error_ = std::make_shared<std::optional<ToolError>>();
};

}  // namespace kz::cmd
