// Appends JSON keys and values to a string, formatted as Kafka's JsonConverter classes and Jackson do.
#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "core/bytes/slab.h"

namespace kz::kafka {

void json_key(std::string& out, const char* name, const char* suffix = "");
void json_number(std::string& out, int64_t v);
void json_number(std::string& out, double v);
void json_string(std::string& out, std::string_view v);  // bytes that are not UTF-8 become U+FFFD
void json_bytes(std::string& out, Bytes v);              // base64

}  // namespace kz::kafka
