// io::Volumes and io::VolumeLinks on the local file system.

#ifndef QUORATE_PROD_CONTAINERS_VOLUMES_POSIX_VOLUMES_H_
#define QUORATE_PROD_CONTAINERS_VOLUMES_POSIX_VOLUMES_H_

#include <memory>

#include "io/volume_links.h"
#include "io/volumes.h"

namespace quorate::prod {

std::unique_ptr<io::Volumes> NewPosixVolumes();
std::unique_ptr<io::VolumeLinks> NewPosixVolumeLinks();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_VOLUMES_POSIX_VOLUMES_H_
