#include "core/agent/overlay/table_file.h"

#include <glog/logging.h>

#include <algorithm>

#include "core/protocol/link/frame.h"
#include "io/status_macros.h"

namespace quorate::agent {

// Release 3.1 kept the table in the runtime directory. It is removed from there
// even if it cannot be stored, since it would replace any later table.
absl::StatusOr<std::string> TableFile::MoveOlderTable(io::Disk& disk) const {
  ASSIGN_OR_RETURN(std::string bytes, disk.ReadFile(former_path_));
  absl::Status status = disk.MakeDirectories(directory_);
  if (status.ok()) status = disk.WriteFileDurably(path_, bytes);
  if (!status.ok()) status.Update(RemoveIfPresent(disk, path_));
  status.Update(disk.Remove(former_path_));
  LOG_IF(WARNING, !status.ok())
      << "cannot move " << former_path_ << " to " << path_ << ": " << status;
  return bytes;
}

void TableFile::Load(std::function<void()> done) {
  queue_.Run(
      [this](io::Disk& disk) {
        return disk.Stat(former_path_).ok() ? MoveOlderTable(disk)
                                            : ReadIfPresent(disk, path_);
      },
      [this, done = std::move(done)](const absl::StatusOr<std::string>& bytes) {
        wire::FrameDecoder decoder;
        decoder.Add(bytes.value_or(""));
        absl::string_view frame;
        overlay::Update update;
        while (decoder.Next(&frame).value_or(false) &&
               update.ParseFromString(std::string(frame))) {
          plan_.Apply(update);
        }
        LOG_IF(WARNING, !bytes.ok() || decoder.buffered_bytes() > 0)
            << "cannot read all of " << path_ << "; the master will replace it";
        done();
      });
}

void TableFile::Add(const overlay::Update& update) {
  constexpr size_t kMinRoom = 64 << 10;
  const bool rewrite = update.has_self() || update.ByteSizeLong() >= room_;
  const std::string bytes =
      (rewrite ? plan_.table().ToUpdate(plan_.self()) : update)
          .SerializeAsString();
  room_ = rewrite ? std::max(kMinRoom, bytes.size()) : room_ - bytes.size();
  const auto write = [this, rewrite, frame = wire::EncodeFrame(bytes)](
                         io::Disk& disk) -> absl::Status {
    if (rewrite) {
      RETURN_IF_ERROR(disk.MakeDirectories(directory_));
      return disk.WriteFileDurably(path_, frame);
    }
    const auto file = disk.Open(path_, io::Disk::Mode::kReadWrite);
    RETURN_IF_ERROR(file.status());
    RETURN_IF_ERROR((*file)->Append(frame));
    return (*file)->Sync();
  };
  queue_.Run(
      [this, write](io::Disk& disk) {
        absl::Status status = write(disk);
        // A restart must not replace the kernel's rules by older ones.
        if (!status.ok()) status.Update(RemoveIfPresent(disk, path_));
        return status;
      },
      [this](const absl::Status& status) {
        if (status.ok()) return;
        room_ = 0;
        LOG(WARNING) << "cannot store the cluster network's table: " << status;
      });
}

void TableFile::Remove() {
  room_ = 0;
  queue_.Run([this](io::Disk& disk) { return RemoveIfPresent(disk, path_); },
             [](const absl::Status& status) {
               LOG_IF(WARNING, !status.ok())
                   << "cannot remove the cluster network's table: " << status;
             });
}

}  // namespace quorate::agent
