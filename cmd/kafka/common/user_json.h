// JSON that a user wrote. Values are asked for by what they should be; the first that is something else ends as an
// error with Java's text and, in the hint, its place in the file. Source of the texts:
// kafka/utils/json/JsonValue.scala, JsonObject.scala, DecodeJson.scala @ 3.4.0.
#pragma once
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cmd/kafka/common/tool.h"

namespace boost::json {
class value;
}

namespace kz::cmd {

// The whole file. Errors as of Utils.readFileAsString @ 3.4.0.
std::expected<std::string, ToolError> read_user_file(const std::string& path);

// Values live as long as the document. Of one thread.
class UserJson {
 public:
  class Value {
   public:
    Value field(std::string_view name) const;                 // one that must be there
    std::optional<Value> maybe(std::string_view name) const;  // one that may be left out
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
    const boost::json::value* node_;  // after an error: any
  };

  // not_json: what the tool throws for what is no JSON at all.
  static std::expected<UserJson, ToolError> parse(std::string name, std::string text, ToolError not_json);
  static std::expected<UserJson, ToolError> read(const std::string& path, ToolError not_json);

  Value root() const;
  // To be looked at before anything is done with the values: once there is an error, what they give means nothing.
  const std::optional<ToolError>& error() const { return *error_; }

 private:
  UserJson(std::string name, std::string text);
  void fail(std::string message, const boost::json::value& at) const;
  std::string place(size_t offset) const;  // "plan.json:3:14"

  std::string name_;
  std::string text_;
  std::shared_ptr<const boost::json::value> root_;
  std::shared_ptr<std::optional<ToolError>> error_ = std::make_shared<std::optional<ToolError>>();
};

}  // namespace kz::cmd
