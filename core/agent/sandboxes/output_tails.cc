#include "core/agent/sandboxes/output_tails.h"

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

absl::Status KeepTail(io::Disk& disk, const std::string& path, uint64_t size) {
  if (size <= kOutputTailBytes) return absl::OkStatus();
  // A process that the task has left behind could swap the file for a link.
  const auto real = disk.RealPath(path.substr(0, path.rfind('/')));
  RETURN_IF_ERROR(real.status());
  std::string tail;
  {
    const auto file = disk.OpenReal(*real + path.substr(path.rfind('/')));
    RETURN_IF_ERROR(file.status());
    RETURN_IF_ERROR(
        (*file)->ReadAt(size - kOutputTailBytes, kOutputTailBytes, &tail));
  }
  RETURN_IF_ERROR(disk.Remove(path));
  const std::string outside = *real + ".tail";
  RETURN_IF_ERROR(disk.WriteFileDurably(outside, tail));
  return disk.Rename(outside, path);
}

absl::Status RemoveSandboxEntry(io::Disk& disk, const std::string& path,
                                const io::FileInfo& info) {
  if (info.type != io::FileInfo::Type::kDirectory) return disk.Remove(path);
  // A volume that is still mounted here cannot be renamed, and so stays whole.
  RETURN_IF_ERROR(disk.Rename(path, path + "~"));
  return disk.RemoveTree(path + "~");
}

}  // namespace

bool ReduceToOutputTails(io::Disk& disk, const std::string& sandbox) {
  const auto names = disk.List(sandbox);
  if (!names.ok()) return false;
  bool has_output = false;
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(sandbox, "/", name);
    const auto info = disk.Stat(path);
    if (!info.ok()) return false;
    const bool is_output = (name == "stdout" || name == "stderr") &&
                           info->type == io::FileInfo::Type::kFile;
    has_output |= is_output && info->size > 0;
    const absl::Status done = is_output ? KeepTail(disk, path, info->size)
                                        : RemoveSandboxEntry(disk, path, *info);
    if (!done.ok()) return false;
  }
  return has_output;
}

}  // namespace quorate::agent
