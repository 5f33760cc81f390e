// Makes kafka::ApiError, which most of the broker uses, available without its namespace.
#pragma once
#include "core/kafka/api_error.h"

namespace kz::broker {

using kafka::ApiError;

}  // namespace kz::broker
