#include "io/disk.h"

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::io {

absl::Status File::Reserve(uint64_t) {
  return absl::UnimplementedError("this disk cannot reserve space");
}

absl::StatusOr<InodeCounts> Disk::Inodes(const std::string&) {
  return InodeCounts();
}

absl::StatusOr<std::string> Disk::ReadFile(const std::string& path) {
  auto file = Open(path, Mode::kRead);
  if (!file.ok()) return file.status();
  auto size = (*file)->Size();
  if (!size.ok()) return size.status();
  std::string content;
  RETURN_IF_ERROR((*file)->ReadAt(0, *size, &content));
  return content;
}

absl::Status Disk::WriteFileDurably(const std::string& path,
                                    absl::string_view content) {
  const std::string temporary = absl::StrCat(path, ".tmp");
  auto file = Open(temporary, Mode::kCreateEmpty);
  if (!file.ok()) return file.status();
  absl::Status status = (*file)->WriteAt(0, content);
  if (status.ok()) status = (*file)->Sync();
  if (status.ok()) status = Rename(temporary, path);
  const size_t slash = path.rfind('/');
  if (status.ok())
    status = SyncDirectory(slash == 0 ? "/" : path.substr(0, slash));
  return status;
}

}  // namespace quorate::io
