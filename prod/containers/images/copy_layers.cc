#include "prod/containers/images/copy_layers.h"

#include <sys/xattr.h>

#include <filesystem>

#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/containers/images/unpack/whiteouts.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

bool IsOpaque(const fs::path& directory) {
  return fs::exists(fs::symlink_status(directory / kOpaqueMarker)) ||
         lgetxattr(directory.c_str(), kOpaqueAttribute, nullptr, 0) > 0;
}

// Removes from the directory `target` all that the directory `layer` replaces
// or deletes. Afterwards the two share only real directories, so that a copy
// cannot follow a symbolic link. Collects the paths that the layer's marks will
// have.
void MakeRoom(const fs::path& layer, const fs::path& target,
              std::vector<fs::path>* marks) {
  fs::create_directory(target);
  const std::vector<fs::directory_entry> entries(fs::directory_iterator(layer),
                                                 {});
  for (const fs::directory_entry& entry : entries) {
    const std::string name = entry.path().filename();
    absl::string_view hidden = name;
    if (absl::ConsumePrefix(&hidden, kWhiteoutPrefix) ||
        fs::is_character_file(entry.symlink_status())) {
      marks->push_back(target / name);
    } else if (fs::is_directory(entry.symlink_status()) && !IsOpaque(entry) &&
               fs::is_directory(fs::symlink_status(target / name))) {
      continue;
    }
    fs::remove_all(target / name);
    if (!hidden.empty() && hidden != "." && hidden != "..") {
      fs::remove_all(target / std::string(hidden));
    }
  }
  for (const fs::directory_entry& entry : entries) {
    if (!fs::is_directory(entry.symlink_status())) continue;
    MakeRoom(entry, target / entry.path().filename(), marks);
  }
}

}  // namespace

absl::Status CopyLayers(const std::vector<std::string>& layers,
                        const std::string& root) {
  try {
    for (const std::string& layer : layers) {
      std::vector<fs::path> marks;
      MakeRoom(layer, root, &marks);
      RETURN_IF_ERROR(CopyDirectory(layer, root));
      for (const fs::path& mark : marks) fs::remove_all(mark);
    }
  } catch (const fs::filesystem_error& error) {
    return ErrnoStatus(error.code().value(), error.path1().native());
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
