// Chooses the data directories among those of the images that kz replaces: the one that has data, or else one that is
// mounted, or else Confluent's. Data in two of them is an error. A user's mount overrides data in an anonymous volume.
#pragma once
#include "cmd/container/mapping/mapper.h"

namespace kz::cmd::container {

// An empty file in a dataDir that also holds the transaction log, even if no transaction has been written yet.
inline constexpr const char* kSingleDirectoryMark = ".kz_holds_transaction_log";

// Sets log.dirs unless it or log.dir is set.
void choose_broker_directory(Mapper& mapper, Settings& config);

// Sets dataDir and dataLogDir. Values that are set already are the first candidate. With `binding`, they are the only
// one.
void choose_zookeeper_directories(Mapper& mapper, Settings& config, bool binding);

}  // namespace kz::cmd::container
