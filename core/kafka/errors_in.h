// Searches all error code fields of a response at any depth, for logic that applies to every response type.
#pragma once
#include <functional>

#include "core/kafka/codec.h"

namespace kz::kafka {

using ErrorTest = std::function<bool(ErrorCode)>;

namespace schema {
bool any_error(const Message& message, const std::byte* value, const ErrorTest& is);
}

// Returns whether `is` returns true for any error code in the message.
template <class M>
bool any_error(const M& message, const ErrorTest& is) {
  return schema::any_error(schema_of<M>(), reinterpret_cast<const std::byte*>(&message), is);
}

}  // namespace kz::kafka
