// How an unpacked layer marks the files that it deletes from lower layers.
//
// Normally it uses the marks of overlayfs. These cannot be created on an
// overlay, so a layer that is stored on one keeps the marker files of the image
// format.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_WHITEOUTS_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_WHITEOUTS_H_

#include <linux/magic.h>
#include <sys/vfs.h>

#include <string>

namespace quorate::prod {

inline constexpr char kWhiteoutPrefix[] = ".wh.";
inline constexpr char kOpaqueMarker[] = ".wh..wh..opq";
inline constexpr char kOpaqueAttribute[] = "trusted.overlay.opaque";

// An attribute of a layer's top directory: the relative paths of its implied
// directories, each ended by NUL. See implied_directories.h.
inline constexpr char kImpliedAttribute[] = "trusted.quorate.implied";
// ext4 has one block for all attributes. The longest paths are left out.
inline constexpr size_t kMaxImpliedBytes = 3000;

inline bool IsOnOverlay(const std::string& path) {
  struct statfs info;
  return statfs(path.c_str(), &info) == 0 &&
         info.f_type == OVERLAYFS_SUPER_MAGIC;
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_WHITEOUTS_H_
