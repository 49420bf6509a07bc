#include "sim/swarms/log/replica_disk.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/storage/frame.h"
#include "core/log/storage/superblock.h"

namespace quorate::sim {
namespace {

std::string InReplica(absl::string_view name) {
  return absl::StrCat(ReplicaDisk::kDirectory, "/", name);
}

}  // namespace

ReplicaDisk::ReplicaDisk(World& world)
    : world_(world),
      random_(world.NewRandom("replica disk faults")),
      files_(world, "replica"),
      disk_(
          files_, [this](io::Duration) { return OnCall(); },
          [] { return io::WallTime(); }) {}

FileSystem::Node& ReplicaDisk::File(const std::string& path) {
  return *files_.Find(path, true).value();
}

void ReplicaDisk::Overwrite(const std::string& path,
                            const std::string& content) {
  const absl::Status status = disk_.WriteFileDurably(path, content);
  if (!status.ok()) world_.Fail(status.ToString());
}

void ReplicaDisk::Remove(const std::string& path) {
  absl::Status status = disk_.RemoveTree(path);
  status.Update(disk_.SyncDirectory(path.substr(0, path.rfind('/'))));
  if (!status.ok()) world_.Fail(status.ToString());
}

void ReplicaDisk::Arm(Trouble trouble, uint64_t calls) {
  trouble_ = trouble;
  calls_left_ = 1 + random_->Below(calls);
}

void ReplicaDisk::BreakSector() {
  std::vector<std::string> names = {"journal.0", "journal.1"};
  const auto records = disk_.List(InReplica("records"));
  for (const std::string& name : records.value_or(std::vector<std::string>()))
    names.push_back("records/" + name);
  const std::string& name = names[random_->Below(names.size())];
  unreadable_ = files_.Find(InReplica(name), true).value_or(nullptr);
  if (unreadable_ == nullptr) return;
  const uint64_t last = unreadable_->content.size() / FileSystem::kSectorBytes;
  unreadable_->unreadable = {random_->Below(last + 1)};
}

void ReplicaDisk::Disarm() {
  if (const auto file = std::exchange(unreadable_, nullptr))
    file->unreadable.clear();
  calls_left_ = 0;
  troubled_ = false;
  files_.failing_writes = files_.failing_syncs = 0;
  files_.SetFull(false);
}

absl::Status ReplicaDisk::OnCall() {
  if (calls_left_ > 0 && --calls_left_ == 0) {
    troubled_ = true;
    world_.Note("disk", "has trouble", static_cast<uint64_t>(trouble_));
    if (trouble_ == Trouble::kFull) files_.SetFull(true);
    if (trouble_ == Trouble::kWriteError) files_.failing_writes = 1;
    if (trouble_ == Trouble::kSyncError) files_.failing_syncs = 1;
  }
  return troubled_ && trouble_ == Trouble::kDeath
             ? absl::UnavailableError("the process has died")
             : absl::OkStatus();
}

void ReplicaDisk::FlipSectors(const std::string& path, uint64_t one_in) {
  std::string content = File(path).content;
  for (size_t at = 0; at < content.size(); at += log::kSectorBytes) {
    if (random_->Below(one_in) != 0) continue;
    const size_t size = std::min(log::kSectorPayloadBytes, content.size() - at);
    content[at + random_->Below(size)] ^= 1;
  }
  Overwrite(path, content);
}

// The first sector of a block is the likeliest to hold a frame's header.
void ReplicaDisk::DamageOneSector(const std::string& path) {
  std::string content = File(path).content;
  const size_t step =
      random_->Below(2) == 0 ? log::kBlockBytes : log::kSectorBytes;
  const size_t written = content.find_last_not_of('\0');
  if (written == std::string::npos) return;
  const size_t at = random_->Below(written / step + 1) * step;
  if (random_->Below(2) == 0) {
    content.replace(at, log::kSectorBytes, log::kSectorBytes, '\0');
  } else {
    content[at + random_->Below(log::kSectorBytes)] ^= 1;
  }
  Overwrite(path, content);
}

void ReplicaDisk::DamageSuperblock(int spared) {
  constexpr size_t kBytes = log::Superblock::kCopyBytes;
  std::string content = File(InReplica("superblock")).content;
  for (int copy = 0; copy < log::Superblock::kCopies; ++copy) {
    const size_t range = random_->Below(2) == 0 ? 64 : kBytes;
    if (copy != spared) content[copy * kBytes + random_->Below(range)] ^= 1;
  }
  Overwrite(InReplica("superblock"), content);
}

void ReplicaDisk::DamageRecords() {
  const std::string directory = InReplica("records");
  if (random_->Below(8) == 0) return Remove(directory);
  const std::vector<std::string> names = disk_.List(directory).value();
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    const uint64_t fate = random_->Below(12);
    if (fate == 0) Remove(path);
    if (fate > 7) FlipSectors(path, 1 + random_->Below(100));
  }
}

Harm ReplicaDisk::Damage() {
  const std::string journal =
      InReplica(absl::StrCat("journal.", random_->Below(2)));
  const uint64_t kind = random_->Below(8);
  world_.Note("disk", "is damaged", kind);
  switch (kind) {
    case 0:
      DamageSuperblock(
          static_cast<int>(random_->Below(log::Superblock::kCopies)));
      return Harm::kNone;
    case 1:
      // LevelDB refuses to open, but every record can be salvaged.
      Overwrite(InReplica("records/CURRENT"), "?");
      return Harm::kNone;
    case 2:
    case 3:
      DamageRecords();
      return Harm::kRecords;
    case 4:
      Remove(journal);
      break;
    case 5:
      FlipSectors(journal, 3 + random_->Below(6));
      break;
    default:
      DamageOneSector(journal);
      if (!journal_is_worn_) return Harm::kJournalSector;
  }
  journal_is_worn_ = true;
  return Harm::kJournal;
}

}  // namespace quorate::sim
