// Brings the changes of an uploaded directory into a volume that a service
// writes to.
//
// The volume's file .quorate-upload lists the upload that was merged last, and
// so travels with moves and backups. Only the entries that differ from that
// list are written or removed. What the service has created or changed is never
// destroyed: if it is in the way, it is renamed to .NAME.replaced-N.

#ifndef QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_ARCHIVE_H_
#define QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_ARCHIVE_H_

#include <string>

#include "absl/status/status.h"
#include "core/volume_protocol/files/archive.h"

namespace quorate::prod {

// Blocks. Follows no link, so containers may use `volume` meanwhile. After a
// failure or a crash, another call completes the work.
absl::Status MergeArchive(const volumes::Archive& archive,
                          const std::string& volume);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_VOLUMES_MERGE_ARCHIVE_H_
