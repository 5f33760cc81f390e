#include "core/zk/protocol/multi.h"

#include <cstring>

namespace kz::zk {
namespace {

constexpr MultiHeader kMultiEnd{-1, true, -1};

template <class T>
bool read_op(Reader& r, MultiOp& op, const JuteLimits& limits) {
  return jute::read(r, op.request.emplace<T>(), limits);
}

// Other flags make the whole request malformed. Source: MultiOperationRecord.deserialize @ 3.9.4.
bool is_mode_without_ttl(int32_t flags) { return flags >= 0 && flags <= static_cast<int32_t>(CreateMode::kContainer); }

bool read_request(Reader& r, MultiOp& op, const JuteLimits& limits) {
  switch (op.type) {
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateContainer:
      return read_op<CreateRequest>(r, op, limits) && is_mode_without_ttl(std::get<CreateRequest>(op.request).flags);
    case OpCode::kCreateTtl:
      return read_op<CreateTtlRequest>(r, op, limits);
    case OpCode::kDelete:
    case OpCode::kCheck:
      return read_op<PathVersion>(r, op, limits);
    case OpCode::kSetData:
      return read_op<SetDataRequest>(r, op, limits);
    case OpCode::kGetData:
    case OpCode::kGetChildren:
      return read_op<PathRequest>(r, op, limits);
    default:
      return false;
  }
}

bool is_read(OpCode op) { return op == OpCode::kGetData || op == OpCode::kGetChildren; }

}  // namespace

bool may_contain_create2(Bytes request) {
  static constexpr char kHeaderStart[] = {0, 0, 0, static_cast<char>(OpCode::kCreate2), 0};  // type, done
  return !request.empty() && ::memmem(request.data(), request.size(), kHeaderStart, sizeof kHeaderStart) != nullptr;
}

Result<std::vector<MultiOp>> decode_multi(Reader& r, const JuteLimits& limits) {
  std::vector<MultiOp> ops;
  for (;;) {
    MultiHeader header;
    if (!jute::read(r, header, limits)) return fail(Errc::kMalformed, "multi header");
    if (header.done) return ops;
    MultiOp& op = ops.emplace_back();
    op.type = static_cast<OpCode>(header.type);
    if (!read_request(r, op, limits)) return fail(Errc::kMalformed, "multi op", header.type);
    if (is_read(op.type) != is_read(ops.front().type)) return fail(Errc::kMalformed, "reads and writes in one multi");
  }
}

Slice encode_multi(const std::vector<MultiOp>& ops) {
  Buffer out;
  for (const MultiOp& op : ops) {
    jute::write(out, MultiHeader{static_cast<int32_t>(op.type), false, -1});
    std::visit([&](const auto& request) { jute::write(out, request); }, op.request);
  }
  jute::write(out, kMultiEnd);
  return out.to_slice();
}

Result<std::vector<MultiResult>> decode_multi_response(Reader& r) {
  std::vector<MultiResult> results;
  for (;;) {
    MultiHeader header;
    if (!jute::read(r, header)) return fail(Errc::kMalformed, "multi result header");
    if (header.done) return results;
    MultiResult& result = results.emplace_back();
    result.type = static_cast<OpCode>(header.type);
    jute::Decoder d(r);
    switch (result.type) {
      case OpCode::kCreate:
        d.get(result.path);
        break;
      case OpCode::kCreate2:
        d.get(result.path);
        d.get(result.stat);
        break;
      case OpCode::kDelete:
      case OpCode::kCheck:
        break;
      case OpCode::kSetData:
        d.get(result.stat);
        break;
      case OpCode::kGetData:
        d.get(result.data);
        d.get(result.stat);
        break;
      case OpCode::kGetChildren:
        d.get(result.children);
        break;
      case OpCode::kError:
        result.err = static_cast<KeeperCode>(r.i32());
        break;
      default:
        return fail(Errc::kMalformed, "multi result type", header.type);
    }
    if (!r.ok()) return fail(Errc::kMalformed, "multi result", header.type);
  }
}

void write_multi_response(Buffer& w, const std::vector<MultiResult>& results) {
  jute::Encoder e(w);
  for (const MultiResult& result : results) {
    const bool error = result.type == OpCode::kError;
    e.put(MultiHeader{static_cast<int32_t>(result.type), false, error ? static_cast<int32_t>(result.err) : 0});
    switch (result.type) {
      case OpCode::kCreate:
        e.put(result.path);
        break;
      case OpCode::kCreate2:
        e.put(result.path);
        e.put(result.stat);
        break;
      case OpCode::kSetData:
        e.put(result.stat);
        break;
      case OpCode::kGetData:
        e.put(result.data);
        e.put(result.stat);
        break;
      case OpCode::kGetChildren:
        e.put(result.children);
        break;
      case OpCode::kError:
        e.put(static_cast<int32_t>(result.err));
        break;
      default:
        break;
    }
  }
  e.put(kMultiEnd);
}

}  // namespace kz::zk
