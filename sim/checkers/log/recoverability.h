// C3, the recoverability oracle. It sees every disk and decides whether the log
// can continue. If it can, it must; if it cannot, it must halt and report what
// is missing.
//
//   const Prognosis prognosis = Foresee(agreement, replicas, truncated, true);
//   if (prognosis.recovery == Recovery::kMust) ...
//
// The log must continue if a majority of the members runs on disks that have
// lost nothing, because one of them has voted for every chosen entry. It must
// halt if fewer than a majority can vote, or if no running disk holds a chosen
// entry, because any other entry in its place would violate agreement.
//
// In between, no oracle can decide what the replicas should do with the
// knowledge that they have: a majority runs, but includes a disk that has lost
// some votes, or that was restored from a backup and may escape detection (with
// one member it always does). The log may then continue, or halt and report
// why. The other checkers still apply.

#ifndef QUORATE_SIM_CHECKERS_LOG_RECOVERABILITY_H_
#define QUORATE_SIM_CHECKERS_LOG_RECOVERABILITY_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/checkers/log/log_agreement.h"

namespace quorate::sim {

// The condition of a replica's disk.
enum class DiskState {
  kWhole,
  kDamaged,   // Parts are lost, and which entries they held is unknown.
  kLost,      // Only the identity and the promise are left.
  kDoubtful,  // The disk was rolled back or cloned.
};

struct KnownReplica {
  std::string member;  // empty: it has no id yet
  std::string disk;    // as LogAgreement::Observe knows it
  DiskState state = DiskState::kWhole;
  bool runs = true;        // from now on
  bool disturbed = false;  // Faults continue to affect the replica.
  std::string copy_of;     // the disk whose content it had at first, if any
};

enum class Recovery { kMust, kMay, kMustNot };
const char* ToString(Recovery recovery);

struct Prognosis {
  Recovery recovery = Recovery::kMay;
  std::string reason;
  // For kMustNot: the members that no longer vote, or the lowest position whose
  // entry is on no disk. The log must report one of the members or the
  // position.
  std::vector<std::string> missing_members;
  std::optional<uint64_t> missing_position;
};

// Assumes that all running replicas reach each other. Entries below `truncated`
// may be gone. If `members_settled` is false, a membership change may be in
// progress, so it is unknown whose votes count.
Prognosis Foresee(const LogAgreement& agreement,
                  const std::vector<KnownReplica>& replicas, uint64_t truncated,
                  bool members_settled);

// Returns whether the log must stay safe even if the disk of replica
// `forgetful` loses everything, that is, whether fewer than a majority of the
// members could deny each chosen entry. Otherwise a quorum that lacks the same
// entry as the backup cannot notice the loss, under any protocol without other
// storage.
bool MayForget(const LogAgreement& agreement,
               const std::vector<KnownReplica>& replicas, size_t forgetful,
               uint64_t truncated);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LOG_RECOVERABILITY_H_
