// The actions that the pipeline requests. The driver executes them in order and clears the list.
#pragma once
#include <string>
#include <variant>
#include <vector>

#include "core/base/ids.h"
#include "core/bytes/slab.h"

namespace kz::zk {

// Sends bytes on a connection. They include the length prefix, except in responses to four-letter words.
struct Send {
  ConnId conn;
  Slice bytes;
};
// Closes a connection after its pending output is written. The driver must not call on_closed for it.
struct Close {
  ConnId conn;
};
// Pause and Resume stop and restart reading from a connection, to limit outstanding requests.
struct Pause {
  ConnId conn;
};
struct Resume {
  ConnId conn;
};
// Appends a transaction (header, body, digest) to the log, which adds the checksum, length and end mark. The driver
// syncs in batches and calls Pipeline::on_durable. Zxids are increasing.
struct Append {
  Zxid zxid;
  Slice payload;
};

using Effect = std::variant<Send, Close, Pause, Resume, Append>;
using Effects = std::vector<Effect>;

}  // namespace kz::zk
