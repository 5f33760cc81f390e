#include "core/zk/protocol/jute.h"

#include "core/text/text.h"

namespace kz::zk::jute {

void Printer::put(const NullableBytes& b) {
  if (!b) {
    out_ += "null";
    return;
  }
  out_ += "0x" + hex_text(b->text());
}

}  // namespace kz::zk::jute
