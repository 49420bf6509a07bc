#include "prod/containers/images/unpack/unpack.h"

#include <fcntl.h>
#include <iconv.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "io/status_macros.h"
#include "prod/containers/images/unpack/whiteouts.h"
#include "prod/containers/tools/archives.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

constexpr uint64_t kMaxLayerBytes = uint64_t{256} << 30;

// An image must not give instructions to overlayfs, or choose security labels.
void DropUnsafeAttributes(archive_entry* entry) {
  std::vector<std::pair<std::string, std::string>> kept;
  const char* name = nullptr;
  const void* value = nullptr;
  size_t size = 0;
  archive_entry_xattr_reset(entry);
  while (archive_entry_xattr_next(entry, &name, &value, &size) == ARCHIVE_OK) {
    if (absl::StartsWith(name, "user.") ||
        absl::string_view(name) == "security.capability") {
      kept.emplace_back(name,
                        std::string(static_cast<const char*>(value), size));
    }
  }
  archive_entry_xattr_clear(entry);
  for (const auto& [key, bytes] : kept) {
    archive_entry_xattr_add_entry(entry, key.c_str(), bytes.data(),
                                  bytes.size());
  }
}

// A whiteout hides a path of the lower layers, and never one of its own layer.
absl::Status ApplyWhiteout(const fs::path& marker) {
  const std::string name = marker.filename();
  const bool opaque = name == kOpaqueMarker;
  const fs::path parent = "/" / marker.parent_path();
  const fs::path path =
      opaque ? parent : parent / name.substr(strlen(kWhiteoutPrefix));
  std::error_code error;
  fs::create_directories(parent, error);
  if (error) return ErrnoStatus(error.value(), parent.native());
  struct stat info;
  int result = 0;
  if (lstat(path.c_str(), &info) != 0) {
    result = mknod(path.c_str(), S_IFCHR, 0);
  } else if (S_ISDIR(info.st_mode)) {
    result = lsetxattr(path.c_str(), kOpaqueAttribute, "y", 1, 0);
  }
  if (result != 0)
    return ErrnoStatus(errno, "cannot apply whiteout " + marker.native());
  return absl::OkStatus();
}

class ImpliedDirectories {
 public:
  // Call this before the entry is extracted.
  void OnEntry(fs::path path) {
    if (!path.has_filename()) path = path.parent_path();
    implied_.erase(path.native());
    if (fs::path above = path.parent_path(); above != last_parent_) {
      last_parent_ = above;
      struct stat info;
      for (; !above.empty() && lstat(above.c_str(), &info) != 0;
           above = above.parent_path())
        implied_.insert(above.native());
    }
  }

  absl::Status Record() const {
    std::vector<std::string> paths(implied_.begin(), implied_.end());
    std::ranges::stable_sort(paths, {}, &std::string::size);
    std::string list;
    for (const std::string& path : paths) {
      if (list.size() + path.size() < kMaxImpliedBytes)
        list.append(path.c_str(), path.size() + 1);
    }
    // Without attributes or the right to set them, the mode stays 755.
    if (list.empty() ||
        setxattr("/", kImpliedAttribute, list.data(), list.size(), 0) == 0 ||
        errno == ENOTSUP || errno == EPERM)
      return absl::OkStatus();
    return ErrnoStatus(errno, "cannot record the layer's implied directories");
  }

 private:
  std::set<std::string> implied_;
  fs::path last_parent_;
};

absl::Status ExtractEntries(ArchiveReader& reader) {
  ArchiveWriter writer(
      ARCHIVE_EXTRACT_OWNER | ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
          ARCHIVE_EXTRACT_XATTR | ARCHIVE_EXTRACT_SECURE_NODOTDOT,
      kMaxLayerBytes, absl::ResourceExhaustedError("it is larger than 256 GB"));
  const bool keep_markers = IsOnOverlay("/");
  std::vector<fs::path> whiteouts;
  ImpliedDirectories implied;
  while (true) {
    ASSIGN_OR_RETURN(archive_entry* const next, reader.Next());
    archive_entry* entry = next;
    if (entry == nullptr) break;
    const fs::path path = archive_entry_pathname(entry);
    const mode_t type = archive_entry_filetype(entry);
    if (path.empty() || type == AE_IFCHR || type == AE_IFBLK) continue;
    implied.OnEntry(path);
    if (!keep_markers &&
        absl::StartsWith(path.filename().native(), kWhiteoutPrefix)) {
      whiteouts.push_back(path);
      continue;
    }
    DropUnsafeAttributes(entry);
    RETURN_IF_ERROR(writer.Extract(reader, entry));
  }
  for (const fs::path& marker : whiteouts) {
    RETURN_IF_ERROR(ApplyWhiteout(marker));
  }
  RETURN_IF_ERROR(implied.Record());
  return writer.Close();
}

}  // namespace

absl::Status UnpackLayer(const std::string& blob,
                         const std::string& directory) {
  const UniqueFd in(open(blob.c_str(), O_RDONLY | O_CLOEXEC));
  if (!in) return ErrnoStatus(errno, blob);
  ASSIGN_OR_RETURN(auto reader,
                   ArchiveReader::Open(in.get(), ArchiveReader::Format::kTar));
  reader.AllowMissingPadding();  // The pull has verified the blob's digest.
  // Character sets must not be loaded from the image after the chroot. The C
  // library reads its list of them once, at the first conversion.
  iconv_close(iconv_open("UTF-16LE", "ISO-8859-1"));
  umask(022);
  if (mkdir(directory.c_str(), 0755) != 0 || chdir(directory.c_str()) != 0 ||
      chroot(".") != 0) {
    return ErrnoStatus(errno, directory);
  }
  RETURN_IF_ERROR(ExtractEntries(reader));
  const UniqueFd root(open("/", O_DIRECTORY | O_CLOEXEC));
  if (!root || syncfs(root.get()) != 0)
    return ErrnoStatus(errno, "cannot sync it");
  return absl::OkStatus();
}

}  // namespace quorate::prod
