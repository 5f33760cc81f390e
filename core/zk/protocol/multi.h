// Several operations in one request, and their results. Source: MultiOperationRecord.java, MultiResponse.java @ 3.8.0.
//   multi := {MultiHeader record} MultiHeader{-1, true, -1}
#pragma once
#include <string>
#include <variant>
#include <vector>

#include "core/zk/protocol/proto.h"

namespace kz::zk {

// One op of a multi: its type on the wire, and the record that the type says.
struct MultiOp {
  OpCode type = OpCode::kError;
  std::variant<CreateRequest, CreateTtlRequest, PathVersion, SetDataRequest, PathRequest> request;
};
// The ops of a request body up to the end header. kMalformed for an op type that is not allowed, for a mix of reads
// and writes, or for broken bytes.
Result<std::vector<MultiOp>> decode_multi(Reader& r, const JuteLimits& limits = kAnySize);
// The request body that decode_multi reads.
Slice encode_multi(const std::vector<MultiOp>& ops);

// One result of a multi's reply.
struct MultiResult {
  OpCode type = OpCode::kError;
  KeeperCode err = KeeperCode::kOk;   // with type kError
  std::string path;                   // create, create2
  Stat stat;                          // create2, setData, getData
  NullableBytes data;                 // getData
  std::vector<std::string> children;  // getChildren
};
Result<std::vector<MultiResult>> decode_multi_response(Reader& r);
void write_multi_response(Buffer& w, const std::vector<MultiResult>& results);

}  // namespace kz::zk
