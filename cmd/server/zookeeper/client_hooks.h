// ClientHooks lets `kz dev` inject faults into the requests of ZooKeeper's clients. Nothing else implements it, and no
// setting installs it.
#pragma once
#include "core/base/ids.h"
#include "core/bytes/slab.h"

namespace kz::server {

// Called on the server's reactor. If a function returns true, the server does not process the bytes.
class ClientHooks {
 public:
  virtual ~ClientHooks() = default;
  virtual bool takes_request(ConnId conn, const Slice& frame) = 0;
  virtual bool takes_output(ConnId conn, const Slice& bytes) = 0;
};

}  // namespace kz::server
