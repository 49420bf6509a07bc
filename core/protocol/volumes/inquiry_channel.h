// The executor id under which inquiry.proto travels. No executor can have it.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_INQUIRY_CHANNEL_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_INQUIRY_CHANNEL_H_

#include "absl/strings/string_view.h"

namespace quorate::volumes {

inline constexpr absl::string_view kInquiryChannel = "quorate/inquiries";

// The label of a task that makes a snapshot. Its value is the number of seconds
// for which the task may keep other containers frozen.
inline constexpr char kPauseLimitLabel[] = "quorate/pause-limit";
inline constexpr int kMaxPauseSeconds = 600;

// A message to the master on this channel holds an agent's id, a blank and a
// role. If the agent is drained or its disk is full, the master offers enough
// of it for one task that reads a volume. That task has a label of this name.
inline constexpr char kVolumeReader[] = "quorate/volume-reader";
inline constexpr char kReaderOfferSuffix[] =
    "-reader";  // It ends the offer's id.

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_INQUIRY_CHANNEL_H_
