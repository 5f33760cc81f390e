// Tells which requests the audit log records.
#pragma once
#include "core/zk/protocol/zoo_defs.h"

namespace kz::zk {

constexpr bool audited(OpCode op) {
  switch (op) {
    case OpCode::kCreate:
    case OpCode::kCreate2:
    case OpCode::kCreateTtl:  // its request begins like a CreateRequest
    case OpCode::kCreateContainer:
    case OpCode::kDelete:
    case OpCode::kSetData:
    case OpCode::kSetAcl:
    case OpCode::kMulti:
    case OpCode::kReconfig:
      return true;
    default:
      return false;
  }
}

}  // namespace kz::zk
