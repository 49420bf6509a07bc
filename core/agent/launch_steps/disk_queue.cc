#include "core/agent/launch_steps/disk_queue.h"

namespace quorate::agent {

absl::Status WriteFile(io::Disk& disk, const std::string& path,
                       absl::string_view content) {
  const auto file = disk.Open(path, io::Disk::Mode::kCreateEmpty);
  return file.ok() ? (*file)->Append(content) : file.status();
}

absl::StatusOr<std::string> ReadIfPresent(io::Disk& disk,
                                          const std::string& path) {
  absl::StatusOr<std::string> content = disk.ReadFile(path);
  if (absl::IsNotFound(content.status())) return std::string();
  return content;
}

absl::StatusOr<std::vector<std::string>> ListIfPresent(
    io::Disk& disk, const std::string& path) {
  absl::StatusOr<std::vector<std::string>> names = disk.List(path);
  if (absl::IsNotFound(names.status())) return std::vector<std::string>();
  return names;
}

absl::Status RemoveIfPresent(io::Disk& disk, const std::string& path) {
  const absl::Status removed = disk.RemoveTree(path);
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

}  // namespace quorate::agent
