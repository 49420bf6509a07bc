#include "prod/containers/volumes/posix_volumes.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {
namespace {

class PosixVolumes final : public io::Volumes {
 public:
  absl::Status MakeInSandbox(const io::SandboxPath& path, Kind kind,
                             const std::string& user) override {
    const auto owner = FindOtherUser(user);
    if (!owner.ok()) return owner.status();
    const auto root = OpenInSandbox({path.root, ""}, O_PATH);
    if (!root.ok()) return root.status();
    const std::filesystem::path relative = path.relative;
    const auto parent = MakeDirectoriesBeneath(
        root->get(), relative.parent_path().native(), *owner);
    if (!parent.ok()) return parent.status();
    const std::string name = relative.filename();
    const absl::Status exists =
        OpenBeneath(parent->get(), name, O_PATH).status();
    if (!absl::IsNotFound(exists)) return exists;
    if (kind == Kind::kDirectory) {
      return MakeDirectoriesBeneath(parent->get(), name, *owner).status();
    }
    const auto file =
        OpenBeneath(parent->get(), name, O_WRONLY | O_CREAT | O_EXCL, 0644);
    if (file.ok() && owner->has_value() &&
        fchown(file->get(), (*owner)->uid, (*owner)->gid) != 0) {
      return ErrnoStatus(errno, "chown " + name);
    }
    return file.status();
  }

  absl::Status WriteSecret(const std::string& directory,
                           const std::string& name,
                           absl::string_view content) override {
    const absl::Status made = MakePrivateDirectory(directory);
    if (!made.ok()) return made;
    return WriteFileWithMode(absl::StrCat(directory, "/", name), content, 0444);
  }
};

}  // namespace

std::unique_ptr<io::Volumes> NewPosixVolumes() {
  return std::make_unique<PosixVolumes>();
}

}  // namespace quorate::prod
