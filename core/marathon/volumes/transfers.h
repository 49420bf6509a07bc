// Queues and runs the moves, backups and restores of volumes. Those of one app
// or named volume run one after the other, except that a backup passes a move
// that only waits. A new leader verifies those that have switched, and begins
// the others again.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_TRANSFERS_H_
#define QUORATE_CORE_MARATHON_VOLUMES_TRANSFERS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/backup/trial.h"
#include "core/marathon/volumes/backup_plans.h"
#include "core/marathon/volumes/transfer.h"

namespace quorate::marathon {

class Transfers {
 public:
  static constexpr size_t kMaxRunning = 8;
  static constexpr size_t kMaxFinished = 200;
  static constexpr char kCancelled[] = "it was cancelled";  // As an error.

  explicit Transfers(TransferContext context);

  absl::Status Load(const store::State& stored);
  // Follows the recovery of the reservations.
  void Recover();

  // By number, and so oldest first.
  const std::map<uint64_t, records::Transfer>& all() const { return records_; }
  BackupPlans& plans() { return plans_; }
  // Empty unless the cluster is a trial.
  const backup::Trial& trial() const { return trial_; }
  bool is_trial() const { return trial_.has_original_name(); }
  // Null unless the series has a transfer that is queued or runs.
  const records::Transfer* UnfinishedOf(const std::string& series) const;
  // The same, without the transfers that a new one of this kind would pass.
  const records::Transfer* InTheWayOf(records::Transfer::Kind kind,
                                      const std::string& series) const;

  // `request` has its kind, the key of a plan as its volume, and what the user
  // has chosen. `series` is one of BackupPlans::SeriesOf.
  const records::Transfer& Add(records::Transfer request,
                               const VolumeSeries& series);
  // The request that returns the users to the source of `restore`.
  records::Transfer ReversalOf(const records::Transfer& restore) const;
  // Call this after a schedule was added.
  void StartDueBackupsSoon();
  // `record` is unfinished.
  void Cancel(const records::Transfer& record);

  void OnOffer(OfferSlot& slot, const MatchContext& match);
  // Returns true if the task belongs to a transfer.
  bool OnStatus(const mesos::v1::TaskStatus& status);
  void OnAgents(const volumes::Report& report);
  // Call this for each event of the master, which a step may be waiting for.
  void AdvanceSoon();

 private:
  void AdvanceAfter(io::Duration delay);
  void Advance();
  int64_t NextOrderOf(const records::Transfer& backup) const;
  std::set<std::string> ClaimsOf(const records::Transfer& record) const;
  bool OnlyWaits(const records::Transfer& record) const;
  bool IsPassed(const records::Transfer& record) const;
  std::vector<uint64_t> PeersOf(const records::Transfer& record) const;
  int MeetingsOfPeers(const records::Transfer& record) const;
  bool MayBegin(const records::Transfer& record) const;
  bool AwaitsOtherRestores(const records::Transfer& record) const;
  void Begin(records::Transfer& record);
  void Finish(records::Transfer& record, const absl::Status& status);
  void RedirectBackups(const records::Transfer& move);
  void Undo(records::Transfer& failed);
  void ForgetOldest();
  void StartDueBackups();

  const TransferContext context_;
  BackupPlans plans_{context_};
  std::map<uint64_t, records::Transfer> records_;
  std::map<uint64_t, std::unique_ptr<Transfer>> running_;
  backup::Trial trial_;
  io::Instant restart_at_;  // For the transfers of an earlier leader.
  io::Timer advance_;
  io::Timer schedule_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_TRANSFERS_H_
