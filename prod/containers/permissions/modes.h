// The permissions that PermissionStep gives to directories.

#ifndef QUORATE_PROD_CONTAINERS_PERMISSIONS_MODES_H_
#define QUORATE_PROD_CONTAINERS_PERMISSIONS_MODES_H_

#include <sys/stat.h>

namespace quorate::prod {

inline constexpr mode_t kOthersRead = S_IROTH | S_IXOTH;
inline constexpr mode_t kGroupRead = S_IRGRP | S_IXGRP;
// Marks a volume that the step has closed. Any numeric chmod by the volume's
// owner removes the mark.
inline constexpr mode_t kClosedMark = S_ISVTX;

inline bool IsMarkedClosed(mode_t mode) {
  return (mode & (kClosedMark | kGroupRead | S_IRWXO)) ==
         (kClosedMark | kGroupRead);
}

inline mode_t Reopened(mode_t mode) {
  return (mode & ALLPERMS & ~kClosedMark) | kOthersRead;
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_PERMISSIONS_MODES_H_
