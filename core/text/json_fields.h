// Fields of JSON objects that other programs wrote: what is not there, or is something else, is nothing. Pure.
#pragma once
#include <boost/json/fwd.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace kz {

// kMalformed: it is no JSON, or no object. what: for the error.
Result<boost::json::object> parse_json_object(std::string_view text, const char* what);

const boost::json::value* json_member(const boost::json::object& object, std::string_view key);  // null: none
std::optional<std::string> json_text(const boost::json::object& object, std::string_view key);
// A whole number, also as a string of digits: Kafka's timestamps and block bounds are.
std::optional<int64_t> json_number(const boost::json::object& object, std::string_view key);

}  // namespace kz
