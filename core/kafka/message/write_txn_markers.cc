#include "core/kafka/message/write_txn_markers.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(WriteTxnMarkersRequest)
KZ_MESSAGE(WriteTxnMarkersResponse)

}  // namespace kz::kafka
