// Fails selected parts of an encoded request with an error code, in the form that the API and its version require.
// Source: the getErrorResponse of each request @ 3.9.1. Pure functions.
#pragma once
#include <functional>
#include <optional>
#include <string_view>

#include "core/kafka/header.h"

namespace kz::kafka {

// A part of a request that has an error code of its own. The fields that the API lacks are empty.
struct RequestItem {
  std::string_view group{};
  std::string_view topic{};
  Uuid topic_id{};  // set instead of the name in some versions
  std::optional<int32_t> partition{};
};
using ItemFilter = std::function<bool(const RequestItem&)>;

struct Rejection {
  // A request with the items that were not selected, if the broker has to handle any.
  std::optional<Slice> remainder;
  // Returns the complete response. The argument is the response to `remainder`, or empty if there is no remainder.
  std::function<Result<Chain>(const Slice& response)> respond;
};

// `frame` starts at the request header. Returns nullopt if `selects` is false for every item, if the request is
// malformed, or if its API is not supported here. The result keeps `selects` and calls it again.
std::optional<Rejection> reject_items(const Slice& frame, ErrorCode code, ItemFilter selects);

// An incremental fetch does not list its partitions (KIP-227). For such a request, this returns the response that makes
// the client send a full one. A full request is changed so that it starts no session.
std::optional<Chain> end_fetch_session(Slice& frame);

}  // namespace kz::kafka
