// Prints the records of __cluster_metadata, the KRaft metadata log. kz does not implement KRaft; dump-log uses this.
// Source: the schemas of metadata/src/main/resources/common/metadata, AbstractApiMessageSerde.java, up to 4.0.
//   record := frameVersion uvarint (1), apiKey uvarint, version uvarint, body
#pragma once
#include <string>

#include "core/base/failure.h"
#include "core/bytes/slab.h"

namespace kz::kafka {

// Appends {"type":"TOPIC_RECORD","version":0,"data":{...}} to `out`.
// A failure has the message of Java's exception and leaves `out` unchanged.
Fallible<void> metadata_record_json(Bytes record, std::string& out);

}  // namespace kz::kafka
