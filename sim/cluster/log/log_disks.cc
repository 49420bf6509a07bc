#include "sim/cluster/log/log_disks.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"
#include "io/status_macros.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {

// Forwards a replica's actions to each checker.
class LogDisks::Observer final : public log::LogObserver {
 public:
  Observer(LogDisks& disks, int i)
      : disks_(disks),
        i_(i),
        answers_(*disks.answers_.Observe()),
        agreement_(*disks.agreement_.Observe(disks.NameOf(i))),
        votes_(disks.world_, disks.disks_[i].host->name()) {}

  void OnOpened(const std::string& member_id) override {
    answers_.OnOpened(member_id);
    agreement_.OnOpened(member_id);
  }
  void OnQuarantined(const std::string& reason) override {
    disks_.Quarantined(i_, reason);
  }
  void OnPromised(uint64_t round, const std::string& member) override {
    answers_.OnPromised(round, member);
    agreement_.OnPromised(round, member);
  }
  void OnVoted(uint64_t position, uint64_t round, const std::string& member,
               const std::string& hash) override {
    answers_.OnVoted(position, round, member, hash);
    agreement_.OnVoted(position, round, member, hash);
  }
  void OnProposed(uint64_t position, uint64_t round, const std::string& member,
                  const std::string& hash,
                  const std::vector<std::string>& members) override {
    agreement_.OnProposed(position, round, member, hash, members);
  }
  void OnLearned(uint64_t position, const std::string& entry) override {
    agreement_.OnLearned(position, entry);
  }
  void OnConfig(uint64_t position,
                const std::vector<std::string>& members) override {
    agreement_.OnConfig(position, members);
    disks_.steady_leader_.Configured(position, members);
    ShowVoters();
  }
  void OnSent(const log::LogMessage& message) override {
    answers_.OnSent(message);
    agreement_.OnSent(message);
    disks_.steady_leader_.Sent(*disks_.disks_[i_].host, message);
  }

 private:
  // The first observer of each disk holds the span of its vote.
  void ShowVoters() {
    const size_t members = disks_.agreement_.members().size();
    std::vector<bool> is_shown(disks_.size());
    for (const std::unique_ptr<Observer>& each : disks_.observers_) {
      if (is_shown[each->i_]) continue;
      is_shown[each->i_] = true;
      const size_t among = disks_.Votes(each->i_) ? members : 0;
      if (std::exchange(each->votes_among_, among) == among) continue;
      each->votes_.End();
      if (among == 0) continue;
      each->votes_.Begin(absl::StrCat("votes, with a quorum of ", among / 2 + 1,
                                      " of ", among));
    }
  }

  LogDisks& disks_;
  const int i_;
  log::LogObserver& answers_;
  log::LogObserver& agreement_;
  OpenSpan votes_;
  size_t votes_among_ = 0;
};

LogDisks::LogDisks(World& world, LogAgreement& agreement)
    : world_(world),
      agreement_(agreement),
      answers_(world, agreement.history()),
      steady_leader_(world) {}

LogDisks::~LogDisks() = default;

log::LogObserver* LogDisks::Observe(int i) {
  observers_.push_back(std::make_unique<Observer>(*this, i));
  return observers_.back().get();
}

// An I/O error does not justify a quarantine for forgotten state.
void LogDisks::Quarantined(int i, const std::string& reason) {
  Host& host = *disks_[i].host;
  disks_[i].was_quarantined = true;
  steady_leader_.Quarantined(host);
  const FaultCounts& faults = world_.faults_of(host.name());
  const bool fails = faults.of(Fault::kReadFailed) > 0 ||
                     faults.of(Fault::kWriteFailed) > 0 ||
                     faults.of(Fault::kSyncFailed) > 0;
  if (fails && absl::StrContains(reason, "its disk fails")) return;
  if (Known(i).state != DiskState::kWhole) return;
  world_.Fail(absl::StrCat(host.name(),
                           " has lost nothing, and is quarantined: ", reason));
}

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
  disk.was_quarantined = false;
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
  ASSIGN_OR_RETURN(const auto forced, log_tool::Force(disk, directory));
  if (agreement_.Chosen().contains(forced.end - 1)) {
    return absl::DataLossError("the new generation lacks what was chosen");
  }
  agreement_.Forced(forced.vouched, forced.end);
  world_.Took(Fault::kForced, host.name());
  return forced.generation;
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
