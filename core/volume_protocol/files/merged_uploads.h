// An upload that is merged into a named volume instead of being mounted.
//
// A definition mounts the volume at PATH, and the upload at kMergePrefix and
// PATH. In a task, the upload also has the option kMergeOption, so an agent
// that cannot merge refuses it.

#ifndef QUORATE_CORE_VOLUME_PROTOCOL_FILES_MERGED_UPLOADS_H_
#define QUORATE_CORE_VOLUME_PROTOCOL_FILES_MERGED_UPLOADS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::volumes {

inline constexpr char kMergePrefix[] = "/.quorate-upload";
inline constexpr char kMergeOption[] = "merge";

// The PATH for an upload at `container_path`, or "" if it is simply mounted.
inline std::string MergeTargetOf(absl::string_view container_path) {
  const bool is_merged = absl::ConsumePrefix(&container_path, kMergePrefix) &&
                         !container_path.empty() && container_path[0] == '/';
  return is_merged ? std::string(container_path) : "";
}

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_VOLUME_PROTOCOL_FILES_MERGED_UPLOADS_H_
