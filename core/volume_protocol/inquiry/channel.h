// The executor id under which inquiry.proto travels. No executor can have it.

#ifndef QUORATE_CORE_VOLUME_PROTOCOL_INQUIRY_CHANNEL_H_
#define QUORATE_CORE_VOLUME_PROTOCOL_INQUIRY_CHANNEL_H_

#include "absl/strings/string_view.h"

namespace quorate::volumes {

inline constexpr absl::string_view kInquiryChannel = "quorate/inquiries";

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_VOLUME_PROTOCOL_INQUIRY_CHANNEL_H_
