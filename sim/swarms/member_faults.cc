#include "sim/swarms/member_faults.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorate::sim {

void MemberFaults::AddDiskKinds(const DiskKnobs& knobs) {
  // A clone is detected by a replica that receives messages from both copies.
  // Incompatible releases could split the log into two majorities with one copy
  // each, where no replica could detect it.
  if (injector_.Injects(knobs.clone)) injector_.KeepCompatible();
  has_disk_faults_ =
      injector_.Injects(knobs.wipe) || injector_.Injects(knobs.rollback) ||
      injector_.Injects(knobs.clone) || injector_.Injects(knobs.damage);
  const auto any = [this](io::Random& random) {
    return static_cast<int>(random.Below(log_.founders));
  };
  injector_.AddKind(knobs.wipe, [this, any](io::Random& random) {
    if (const int i = any(random); MayForget(i)) Wipe(i);
  });
  // A copy is made, and next time restored.
  injector_.AddKind(knobs.rollback, [this, any](io::Random& random) {
    const int i = any(random);
    if (!MayForget(i)) return;
    FileSystem::NodePtr& backup = backups_[i];
    if (backup == nullptr) {
      backup = log_.disks->Backup(i);
    } else if (!log_.may_restore || log_.may_restore(i)) {
      log_.stop(i);
      log_.disks->Restore(i, std::exchange(backup, nullptr));
    }
  });
  injector_.AddKind(knobs.clone, [this, any](io::Random& random) {
    const int from = any(random);
    const int to = static_cast<int>(random.Below(log_.disks->size()));
    if (from == to || !MayForget(from)) return;
    if (to < log_.founders && !MayForget(to)) return;
    log_.stop(from);
    log_.stop(to);
    log_.disks->Clone(from, to);
  });
  injector_.AddKind(knobs.damage, [this, any](io::Random& random) {
    constexpr Fault kKinds[] = {Fault::kBitFlipped, Fault::kSectorZeroed,
                                Fault::kReadFailed};
    const int i = any(random);
    const Fault kind = kKinds[random.Below(std::size(kKinds))];
    if (MayForget(i)) log_.disks->Damage(i, kind);
  });
}

void MemberFaults::Wipe(int i) {
  log_.stop(i);
  const std::string member = log_.disks->MemberOn(i);
  if (!member.empty()) lost_[i] = member;
  log_.disks->Wipe(i);
}

void MemberFaults::MistakeQuorum(int i, int quorum) {
  if (injector_.Spared(static_cast<size_t>(i))) return;
  const int right = right_quorum();
  if (mistaken_.erase(i) != 0) return log_.declare(i, right);
  if (mistaken_.size() + 1 == static_cast<size_t>(log_.founders)) return;
  mistaken_.insert(i);
  // A majority that declares a smaller log gets it, and the disks that lose
  // data could be a majority of that.
  if (has_disk_faults_ && std::ssize(mistaken_) >= right) {
    quorum = std::max(quorum, right);
  }
  log_.declare(i, quorum == right ? quorum + 1 : quorum);
}

io::Duration MemberFaults::BeginAbsence(const Plan& plan, bool disks_forget) {
  // Together with the longest fault phase, less than
  // LogOptions::member_gone_after.
  constexpr io::Duration kBrief = std::chrono::minutes(5);
  const bool replaceable = plan.at("spares") + plan.at("wrong-quorum") != 0;
  io::Duration time = std::chrono::seconds(plan.at("absence-s"));
  if (replaceable && disks_forget) time = std::min(time, kBrief);
  injector_.BeginAbsence(time);
  may_be_replaced_ = replaceable && time > kBrief && AnyWasAbsent();
  return time;
}

bool MemberFaults::DroppedFounder(bool disks_forget) const {
  for (int i = disks_forget ? forgetful() : 0; i < log_.founders; ++i) {
    if (!log_.disks->Votes(i)) return true;
  }
  return false;
}

bool MemberFaults::AnyWasAbsent() const {
  const std::set<size_t>& absent = injector_.absentees();
  return !absent.empty() && *absent.begin() < log_.disks->size();
}

}  // namespace quorate::sim
