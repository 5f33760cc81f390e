#include "core/kafka/message/update_features.h"

#include "core/kafka/message_schema/describe.h"

namespace kz::kafka {

KZ_MESSAGE(UpdateFeaturesRequest)
KZ_MESSAGE(UpdateFeaturesResponse)

}  // namespace kz::kafka
