#include "core/agent/lifecycle/seen_changes.h"

#include <glog/logging.h>

#include "core/protocol/link/frame.h"
#include "core/protocol/witness/changes.h"

namespace quorate::agent {

std::string SeenChanges::Read(io::Disk& disk, const std::string& path) {
  const absl::StatusOr<std::string> content = ReadIfPresent(disk, path);
  LOG_IF(WARNING, !content.ok())
      << "cannot read " << path << ": " << content.status();
  return content.value_or("");
}

// The checksum keeps a damaged file from raising a false alarm.
void SeenChanges::Restore(const std::string& content) {
  wire::FrameDecoder decoder;
  decoder.Add(content);
  absl::string_view frame;
  if (decoder.Next(&frame).value_or(false)) seen_ = witness::Parse(frame);
  LOG_IF(WARNING, !content.empty() && seen_.changes().empty())
      << path_ << " is damaged, and will be replaced";
}

void SeenChanges::Add(const std::string& changes) {
  const witness::Changes added = witness::Parse(changes);
  for (int i = added.changes_size() - 1; i >= 0; --i)
    is_outdated_ |= witness::Add(added.changes(i), seen_);
  if (!is_writing_) Write();
}

void SeenChanges::Write() {
  is_writing_ = std::exchange(is_outdated_, false);
  if (!is_writing_) return;
  queue_.Run(
      [this, content = wire::EncodeFrame(Report())](io::Disk& disk) {
        return disk.WriteFileDurably(path_, content);
      },
      [this](const absl::Status& status) {
        if (status.ok()) return Write();
        LOG(WARNING) << "cannot write " << path_ << ": " << status;
        is_writing_ = false;
        is_outdated_ = true;
      });
}

}  // namespace quorate::agent
