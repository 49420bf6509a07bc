// Recognizes the tasks that may start on a full disk, to get a volume off it.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_VOLUME_READER_H_
#define QUORATE_CORE_AGENT_EXECUTORS_VOLUME_READER_H_

#include <algorithm>

#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::agent {

inline bool IsVolumeReader(const mesos::v1::TaskInfo& task) {
  return std::ranges::any_of(task.labels().labels(), [](const auto& label) {
    return label.key() == volumes::kVolumeReader;
  });
}

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_VOLUME_READER_H_
