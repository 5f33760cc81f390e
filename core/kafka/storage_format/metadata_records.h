// Prints the records of __cluster_metadata, the KRaft metadata log. kz does not implement KRaft; dump-log uses this.
// Source: the schemas of metadata/src/main/resources/common/metadata, AbstractApiMessageSerde.java, up to 4.0.
//   record := frameVersion uvarint (1), apiKey uvarint, version uvarint, body
#pragma once
#include <string>

#include "core/bytes/slab.h"

namespace kz::kafka {

// Appends {"type":"TOPIC_RECORD","version":0,"data":{...}} to `out` and returns an empty string. On failure, returns
// the message of Java's exception and leaves `out` unchanged.
std::string metadata_record_json(Bytes record, std::string& out);

}  // namespace kz::kafka
