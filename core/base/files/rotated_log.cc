#include "core/base/files/rotated_log.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "core/base/files/log_index.h"
#include "io/status_macros.h"

namespace quorate::files {
namespace {

// An index that says "rotating" for longer belongs to a writer that has died.
constexpr io::Duration kMaxRotationTime = std::chrono::seconds(10);

absl::StatusOr<LogIndex> ReadIndex(io::Disk& disk, const Attached& log,
                                   io::WallTime now) {
  const auto location = Resolve(disk, {log.root, LogIndexPath(log.rest)});
  if (absl::IsNotFound(location.status())) return LogIndex();
  if (!location.ok()) return location.status();
  ASSIGN_OR_RETURN(const auto file, OpenFile(disk, *location));
  std::string text;
  RETURN_IF_ERROR(file->ReadAt(0, kMaxLogIndexBytes, &text));
  LogIndex index = LogIndex::Parse(text);
  if (!index.rotating) return index;
  ASSIGN_OR_RETURN(const auto info, disk.Stat(location->path));
  index.rotating = std::chrono::abs(now - info.modified) < kMaxRotationTime;
  return index;
}

// Empty if the file was deleted.
absl::StatusOr<std::string> ReadPart(io::Disk& disk, const Attached& log,
                                     size_t age, uint64_t offset,
                                     uint64_t length) {
  std::string data;
  // A file that is attached by itself has no rotated files.
  if (age > 0 && log.rest.empty()) return data;
  const auto file =
      OpenAttached(disk, {log.root, RotatedLogPath(log.rest, age)});
  if (absl::IsNotFound(file.status())) return data;
  if (!file.ok()) return file.status();
  RETURN_IF_ERROR((*file)->ReadAt(offset, length, &data));
  return data;
}

}  // namespace

absl::StatusOr<std::unique_ptr<io::File>> OpenAttached(io::Disk& disk,
                                                       const Attached& file) {
  ASSIGN_OR_RETURN(const Location location, Resolve(disk, file));
  return OpenFile(disk, location);
}

absl::StatusOr<Content> ReadLogParts(io::Disk& disk, const Attached& log,
                                     const std::vector<uint64_t>& starts,
                                     std::optional<uint64_t> offset,
                                     uint64_t length) {
  ASSIGN_OR_RETURN(const auto current, OpenAttached(disk, log));
  ASSIGN_OR_RETURN(const auto size, current->Size());
  Content content{.file_size = starts.front() + size, .begin = starts.back()};
  content.offset = std::max(offset.value_or(content.file_size), content.begin);
  if (content.offset > content.file_size) {
    // The file was truncated, or rotated by a program that keeps no index. In
    // the second case the rest of what it held is in NAME.1.
    ASSIGN_OR_RETURN(
        content.data,
        ReadPart(disk, log, 1, content.offset - starts.front(), length));
    if (!content.data.empty()) return content;
    content.offset = starts.front();
  }
  for (size_t age = starts.size(); age-- > 0 && content.data.size() < length;) {
    const uint64_t end = age == 0 ? content.file_size : starts[age - 1];
    const uint64_t at = content.offset + content.data.size();
    if (at >= end) continue;
    const uint64_t wanted = std::min(end - at, length - content.data.size());
    ASSIGN_OR_RETURN(const auto data,
                     ReadPart(disk, log, age, at - starts[age], wanted));
    content.data += data;
    if (data.size() == wanted) continue;
    // Somebody has deleted the rest of this file. A result has no gap inside.
    if (!content.data.empty()) break;
    content.offset = end;
  }
  return content;
}

absl::Status BetweenRotations(
    io::Disk& disk, const Attached& log, io::WallTime now,
    const std::function<void(const std::vector<uint64_t>& starts)>& read) {
  if (log.rest.empty()) {
    read({0});
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const LogIndex before, ReadIndex(disk, log, now));
  if (!before.rotating) {
    read(before.starts);
    ASSIGN_OR_RETURN(const LogIndex after, ReadIndex(disk, log, now));
    if (after == before) return absl::OkStatus();
  }
  return absl::AbortedError("The file is being rotated; try again.");
}

absl::StatusOr<Content> ReadRotatedLog(io::Disk& disk, const Attached& log,
                                       std::optional<uint64_t> offset,
                                       uint64_t length, io::WallTime now) {
  absl::StatusOr<Content> content;
  RETURN_IF_ERROR(BetweenRotations(disk, log, now, [&](const auto& starts) {
    content = ReadLogParts(disk, log, starts, offset, length);
  }));
  return content;
}

}  // namespace quorate::files
