#include "sim/log_disks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/log_tool/offline.h"
#include "sim/process_disk.h"

namespace quorate::sim {

std::string LogDisks::NameOf(int i) const {
  return absl::StrCat(disks_[i].host->name(), "/disk", disks_[i].wipes);
}

bool LogDisks::Votes(int i) const {
  return std::ranges::count(agreement_.members(), MemberOn(i)) != 0;
}

bool LogDisks::HasAll(int i) const {
  return std::ranges::all_of(agreement_.Chosen(), [&](uint64_t position) {
    return position == 0 || agreement_.HasHeld(NameOf(i), position);
  });
}

void LogDisks::Wipe(int i) {
  Disk& disk = disks_[i];
  agreement_.DiskLost(NameOf(i));
  ++disk.wipes;
  disk.state = DiskState::kWhole;
  disk.copy_of.clear();
  disk.host->files().Replace(FileSystem().root());
  world_.Took(Fault::kDiskWiped, disk.host->name());
}

FileSystem::NodePtr LogDisks::Backup(int i) {
  FileSystem::NodePtr backup =
      FileSystem::Copy(*disks_[i].host->files().root());
  backups_[backup.get()] = agreement_.DiskBackedUp(NameOf(i));
  return backup;
}

void LogDisks::Restore(int i, const FileSystem::NodePtr& backup) {
  Disk& disk = disks_[i];
  agreement_.DiskRolledBack(NameOf(i));
  agreement_.DiskRestored(NameOf(i), backups_.at(backup.get()));
  disk.state = DiskState::kDoubtful;
  disk.host->files().Replace(FileSystem::Copy(*backup));
  world_.Took(Fault::kDiskRolledBack, disk.host->name());
}

void LogDisks::Clone(int from, int to) {
  Disk& copy = disks_[to];
  agreement_.DiskLost(NameOf(to));
  ++copy.wipes;
  copy.host->files().Replace(
      FileSystem::Copy(*disks_[from].host->files().root()));
  agreement_.DiskCopied(NameOf(from), NameOf(to));
  world_.Took(Fault::kDiskCloned, copy.host->name());
  agreement_.DiskRolledBack(NameOf(from));
  disks_[from].state = copy.state = DiskState::kDoubtful;
  copy.copy_of = NameOf(from);
}

absl::StatusOr<uint32_t> LogDisks::Force(int i, const std::string& directory) {
  Host& host = *disks_[i].host;
  ProcessDisk disk(
      host.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  const auto forced = log_tool::Force(disk, directory);
  if (!forced.ok()) return forced.status();
  if (agreement_.Chosen().contains(forced->end - 1)) {
    return absl::DataLossError("the new generation lacks what was chosen");
  }
  agreement_.Forced(forced->vouched, forced->end);
  world_.Took(Fault::kForced, host.name());
  return forced->generation;
}

void LogDisks::Damage(int i, Fault kind) {
  Disk& disk = disks_[i];
  const bool damaged = disk.host->files().Damage(kind);
  if (damaged && disk.state == DiskState::kWhole) {
    disk.state = DiskState::kDamaged;
  }
}

KnownReplica LogDisks::Known(int i) const {
  const Disk& disk = disks_[i];
  KnownReplica replica;
  replica.disk = NameOf(i);
  replica.copy_of = disk.copy_of;
  replica.member = MemberOn(i);
  if (replica.member.empty()) {
    replica.member = agreement_.MemberOn(disk.copy_of);
  }
  const FaultCounts& faults = world_.faults_of(disk.host->name());
  const bool lied = faults.of(Fault::kWriteLost) > 0 ||
                    faults.of(Fault::kWriteMisdirected) > 0 ||
                    faults.of(Fault::kSectorStale) > 0;
  replica.state = lied && disk.state == DiskState::kWhole ? DiskState::kDoubtful
                                                          : disk.state;
  return replica;
}

void LogDisks::CountMistakes(int i, int declared_quorum) {
  const std::vector<std::string>& members = agreement_.members();
  const std::string& name = disks_[i].host->name();
  if (static_cast<size_t>(declared_quorum) != members.size() / 2 + 1) {
    world_.Took(Fault::kWrongQuorum, name);
  }
  if (!Votes(i)) {
    const bool has_voted =
        agreement_.Promised(NameOf(i)) != LogAgreement::BallotKey();
    world_.Took(has_voted ? Fault::kReplacedReturns : Fault::kExtraMaster,
                name);
  }
}

}  // namespace quorate::sim
