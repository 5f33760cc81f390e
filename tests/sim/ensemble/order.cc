#include "tests/sim/ensemble/order.h"

#include <fmt/format.h>

#include <algorithm>
#include <variant>

namespace kz::sim {
namespace {

// A rejected multi is logged as a multi transaction too, with an error for each operation. It changes nothing.
bool is_failed_multi(const zk::Txn& txn) {
  const auto* multi = std::get_if<zk::MultiTxn>(&txn.body);
  return multi != nullptr && std::ranges::any_of(multi->txns, [](const zk::SubTxn& operation) {
           return operation.type == static_cast<int32_t>(zk::OpCode::kError);
         });
}

}  // namespace

void Order::fail(std::string what) {
  if (!broken_) broken_ = std::move(what);
}

void Order::append(const zab::LoggedTxn& logged) {
  const Zxid zxid = logged.zxid;
  zxids_.push_back(zxid);
  payloads_[zxid] = logged.payload;
  const auto txn = zk::decode_txn(logged.payload);
  if (!txn) return fail(fmt::format("0x{:x} cannot be decoded", zxid));
  if (note) note("  COMMITTED " + zk::print_txn(*txn));
  model_.apply(*txn);
  digests_[zxid] = model_.tree.digest();
  if (model_.digest_mismatches > 0)
    return fail(fmt::format("0x{:x} carries a digest that its leader's tree cannot have had", zxid));
  const SessionId session = txn->header.client_id;
  switch (static_cast<zk::OpCode>(txn->header.type)) {
    case zk::OpCode::kCloseSession:
      if (!closed_.insert(session).second) fail(fmt::format("session 0x{:x} is closed again by 0x{:x}", session, zxid));
      if (!model_.tree.ephemerals_of(session).empty())
        fail(fmt::format("0x{:x} closes session 0x{:x} and leaves its nodes", zxid, session));
      break;
    case zk::OpCode::kCreateSession:
      created_.insert(session);
      break;
    case zk::OpCode::kError:
      break;
    default:
      if (is_failed_multi(*txn)) break;
      if (closed_.contains(session)) fail(fmt::format("0x{:x} is a write of the closed session 0x{:x}", zxid, session));
      if (!model_.sessions.contains(session) && !model_.tree.ephemerals_of(session).empty())
        fail(fmt::format("0x{:x} makes a node of session 0x{:x}, which no server knows", zxid, session));
  }
}

void Order::compare(ServerId server, const zab::CommittedLog& history, Zxid from, Zxid to) {
  const auto& txns = history.txns();
  auto txn = std::ranges::upper_bound(txns, from, {}, &zab::LoggedTxn::zxid);
  auto ours = std::ranges::upper_bound(zxids_, from);
  // What is older than its memory is compared by its digest alone.
  if (txn == txns.begin() && txn != txns.end()) ours = std::ranges::lower_bound(zxids_, txn->zxid);
  for (; txn != txns.end() && txn->zxid <= to; ++txn, ++ours) {
    const bool extra = ours == zxids_.end() || *ours > txn->zxid;
    if (extra) return fail(fmt::format("server {} has 0x{:x}, which is not in the committed order", server, txn->zxid));
    if (*ours < txn->zxid) return fail(fmt::format("server {} lacks 0x{:x}, which was committed", server, *ours));
    if (payloads_.at(txn->zxid).text() != txn->payload.text())
      return fail(fmt::format("server {} holds something else as 0x{:x}", server, txn->zxid));
  }
}

void Order::proposed(ServerId leader, const zab::LoggedTxn& txn) {
  const auto [it, fresh] = payloads_.emplace(txn.zxid, txn.payload);
  if (!fresh && it->second.text() != txn.payload.text())
    fail(fmt::format("server {} proposes 0x{:x}, which means something else already", leader, txn.zxid));
}

void Order::leads(ServerId server, int64_t epoch, Zxid last, const zab::CommittedLog& history) {
  const auto [it, fresh] = leaders_.emplace(epoch, server);
  if (!fresh) return fail(fmt::format("servers {} and {} both lead epoch {}", it->second, server, epoch));
  // One that was replaced before it served may not know yet; it commits nothing.
  if (leaders_.rbegin()->first > epoch) return compare(server, history, 0, last);
  if (last < this->last())
    return fail(
        fmt::format("server {} leads epoch {} without 0x{:x}, which was committed", server, epoch, this->last()));
  compare(server, history, 0, this->last());
  // What the new leader has on top becomes part of the order with it. It is of one epoch: what a leader began with was
  // part of the order before its first proposal.
  const Zxid epoch_begin = zab::make_zxid(zab::epoch_of(last), 0);
  for (Zxid zxid = std::max(this->last(), epoch_begin) + 1; zxid <= last && !broken_; ++zxid) {
    const auto payload = payloads_.find(zxid);
    if (payload == payloads_.end())
      return fail(fmt::format("server {} leads epoch {} with 0x{:x}, which nobody proposed", server, epoch, zxid));
    append({zxid, payload->second});
  }
}

void Order::delivered(ServerId server, bool leads, const zab::CommittedLog& history, Zxid from, Zxid to) {
  for (const zab::LoggedTxn& txn : history.txns()) {
    if (leads && txn.zxid > last() && txn.zxid <= to) append(txn);
  }
  compare(server, history, from, to);
}

void Order::stands(ServerId server, Zxid zxid, uint64_t digest) {
  // An epoch begins with a zxid that is no transaction.
  const auto after = digests_.upper_bound(zxid);
  if (after == digests_.begin()) return;
  const auto at = std::prev(after);
  if (at->second != digest)
    fail(fmt::format("server {} has another tree at 0x{:x}: digest {:x}, not {:x}", server, zxid, digest, at->second));
}

void Order::expired(SessionId session) {
  // Local sessions are in no order.
  if (created_.contains(session) && !closed_.contains(session) && closing && !closing(session))
    fail(fmt::format("a client was told that session 0x{:x} is gone, and it lives", session));
}

void Order::acknowledged(SessionId session, int32_t cxid, Zxid zxid) {
  if (!std::ranges::binary_search(zxids_, zxid))
    return fail(fmt::format("a client was told of 0x{:x}, which is not in the committed order", zxid));
  const auto txn = zk::decode_txn(payloads_.at(zxid));
  if (!txn || txn->header.client_id != session || txn->header.cxid != cxid)
    fail(fmt::format("the request {} of session 0x{:x} was answered with 0x{:x}, which is {} of 0x{:x} (type {})", cxid,
                     session, zxid, txn ? txn->header.cxid : 0, txn ? txn->header.client_id : 0,
                     txn ? txn->header.type : 0));
}

}  // namespace kz::sim
