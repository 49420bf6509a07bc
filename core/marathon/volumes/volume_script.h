// The text of volume_task.sh.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_VOLUME_SCRIPT_H_
#define QUORATE_CORE_MARATHON_VOLUMES_VOLUME_SCRIPT_H_

#include <string>

namespace quorate::marathon {

std::string VolumeScript();

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_VOLUME_SCRIPT_H_
