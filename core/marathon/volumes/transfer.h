// The steps of one move, backup or restore.
//
// Only a new copy or a repository is written to, and one transaction gives the
// users the new copy. Whatever fails before that ends the transfer, and the
// users go on with their source. The steps that only a backup or only a restore
// takes are in backup_steps.cc and restore_steps.cc, and those for the other
// replicas of a restored service in replica_steps.cc.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_H_
#define QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_H_

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/volumes/host_presence.h"
#include "core/marathon/volumes/movable_volume.h"
#include "core/marathon/volumes/repository.h"
#include "core/marathon/volumes/user_watch.h"
#include "core/marathon/volumes/volume_task.h"

namespace quorate::marathon {

inline constexpr char kTransferKey[] = "transfer:";

// False once the copy that the transfer starts from was deleted.
bool HasItsSource(const State& state, const records::Transfer& record);
void SaveTransfer(const TransferContext& context,
                  const records::Transfer& record);

// True for a restore that gives a service the backup or copy of one replica.
inline bool SetsServiceBack(const records::Transfer& record) {
  return record.has_service() && record.kind() != record.BACKUP &&
         !record.has_new_name();
}
// True if that leaves its volume as the only one of the service that has data.
inline bool ReplacesReplicas(const records::Transfer& record) {
  return SetsServiceBack(record) && !record.keeps_others();
}
// The restores that give each replica of a service its own backup are *peers*.
// Returns the id of that service, or "".
std::string PeerGroupOf(const State& state, const records::Transfer& record);

class Transfer {
 public:
  // `record` has its source, and outlives this object. If it has switched, only
  // the verification is left.
  Transfer(const TransferContext& context, records::Transfer& record);

  // Cleans up after a transfer that an earlier leader has not switched. Either
  // `record` can then begin again, or the error says why not.
  static absl::Status Rewind(const TransferContext& context,
                             records::Transfer& record);

  // Takes all steps that are possible now. True after the last one.
  absl::StatusOr<bool> Advance();
  // Kills its tasks, releases the users and destroys an unfinished copy.
  void End();
  // True if the users worked on the source, and have failed on the target.
  bool should_be_undone() const { return should_be_undone_; }
  // Forgets the failures of its users so far, which have another cause.
  void ExcuseUsers() { watch_.reset(); }
  // True for a move that can do nothing until another instance is available.
  bool OnlyWaits() const;
  // While a backup passes such a move, the move does not stop its users.
  void set_is_passed(bool is_passed) { is_passed_ = is_passed; }
  // Peers meet before they stop their users, and again before they switch.
  // These count the meetings that it has reached, and that all of them have.
  int meetings() const { return meetings_; }
  void set_meetings_of_peers(int count) { meetings_of_peers_ = count; }

  void OnOffer(OfferSlot& slot, const MatchContext& match);
  // False for the status of another task.
  bool OnStatus(const mesos::v1::TaskStatus& status);
  void OnAgents(const volumes::Report& report);

 private:
  static constexpr io::Duration kWaitForUsers = std::chrono::minutes(10);
  static constexpr io::Duration kStallWhileRunning = std::chrono::hours(6);

  using Variables = std::map<std::string, std::string>;
  // True when the step is complete.
  using Done = absl::StatusOr<bool>;
  struct Step {
    const char* text;
    Done (Transfer::*run)();
    const char* action = "";  // The action of volume_task.sh.
  };
  // The source or the target.
  struct Place {
    AgentPtr agent;
    std::vector<std::string> arguments;  // Each name, and its directory.
  };

  using Steps = std::vector<Step>;

  Steps Plan() const;
  Steps ImportSteps() const;
  Steps ExportSteps() const;
  Steps SwitchSteps() const;
  // Inserts `steps` after the current one, and returns true.
  bool Then(const Steps& steps);
  void OpenVolume();
  absl::Status CheckCopies() const;

  Done FindSource();
  Done ChooseTarget();
  Done FindTarget();
  Done PullImages();
  Done Serve();
  Done ReadSource() { return RunTask(source_); }
  Done WriteTarget();
  Done AwaitJobs();
  Done AwaitOthers();
  Done StopUsers();
  void NoteContentsOfTarget();
  void WarnOfMissingMigrations();
  Done Switch();
  Done ReleaseUsers();
  Done VerifyUsers();

  Steps BackupSteps() const;
  Steps StepsWithoutSnapshot() const;
  Done CreateRepository();
  Done OpenRepository();
  Done AwaitLock();
  Done AwaitReplica();
  Done RunCommand();
  Done BeginSnapshot();
  Done CopyAhead();
  io::Duration WaitBeforePause() const;
  Done AnnouncePause();
  Done TakeSnapshot();
  Done Upload();
  Done Seal();
  Done Forget();
  Done AwaitUsers();
  Done RunSnapshotTask();
  Done DoWithoutSnapshot(const absl::Status& cause);
  void SetPaused(bool paused);
  void ReleaseSnapshot();

  Steps RestoreSteps() const;
  Done AwaitOfferOfTarget();
  Done ChooseReader();
  Done FindBackup();
  Done CheckFormerHost();
  Done Download();
  Done FindKept();
  Done Clone();
  Done Publish();
  absl::Status SelectVolumes();
  absl::Status NameNewVolumes();
  std::string AddNewVolumes(const AgentPtr& agent);
  bool IsOff(HostPresence::Verdict verdict) const;
  bool FormerHostIsOff() const { return IsOff(former_host_); }
  Done CheckHost(HostPresence::Verdict verdict, const std::string& host) const;
  io::Duration TimeoutForHost() const;

  absl::Status SelectReplica();
  std::vector<const VolumeCopy*> OtherReplicas() const;
  bool IsServiceLost() const;
  void PollOtherHosts();
  Done CheckOtherHosts() const;
  bool StopOtherReplicas();
  void EmptyOtherReplicas(bool drops_writes);
  Done AwaitOtherReplicas();
  Done AwaitPeers();

  bool MayHostTarget(const Agent& agent) const;
  // The volume that the target is a copy of.
  MovableVolume& destination() const {
    return new_volumes_ ? *new_volumes_ : *volume_;
  }
  Done Locate(const MovableVolume& volume, const std::string& copy,
              Place& place);
  Done RunTask(const Place& place, Variables variables = {});
  void AskForOffers();
  bool Lasts(io::Duration time) const {
    return context_.Now() - step_began_ > time;
  }

  const TransferContext& context_;
  records::Transfer& record_;
  std::unique_ptr<MovableVolume> volume_;
  std::set<std::string> roles_;
  Steps steps_;
  std::map<std::string, int> launches_;  // By action.
  int lost_launches_ = 0;
  std::string key_;
  Place source_;
  Place target_;
  std::unique_ptr<VolumeTask> server_;
  std::map<std::string, std::string> unfit_;  // The reasons, by host.
  bool is_excluded_ = false;           // A constraint is among those reasons.
  std::unique_ptr<HostInquiry> jobs_;  // No job begins a run while this asks.
  bool holds_ = false;
  bool is_passed_ = false;
  io::Instant quiet_since_;
  std::optional<UserWatch> watch_;
  bool should_be_undone_ = false;

  // These belong to a backup.
  std::unique_ptr<HostInquiry>
      snapshot_;  // The agent keeps it while this asks.
  std::string snapshot_directories_;
  bool pauses_ = false;
  std::optional<io::Instant> replica_down_since_;
  bool unchanged_ = false;  // No file changed during a live upload.
  bool is_empty_ = false;
  int64_t volume_bytes_ = 0;
  std::vector<std::string> forgotten_;

  // These belong to a restore.
  std::optional<HostPresence> presence_;
  HostPresence::Verdict former_host_ = HostPresence::Verdict::kUnknown;
  struct OtherHost {
    HostPresence presence;
    HostPresence::Verdict verdict = HostPresence::Verdict::kUnknown;
  };
  std::map<std::string, OtherHost> other_hosts_;  // By agent id.
  Place reader_;                                  // It lists the backups.
  int meetings_ = 0;
  int meetings_of_peers_ = 0;
  size_t meeting_step_ = 0;
  bool has_offer_of_target_ = false;
  StoredBackup backup_;
  std::unique_ptr<MovableVolume> new_volumes_;
  std::vector<std::string> originals_;  // What each new volume is a copy of.

  size_t step_ = 0;
  // These belong to the current step.
  io::Instant step_began_;
  io::Instant next_revive_;
  std::unique_ptr<HostInquiry> inquiry_;
  std::unique_ptr<VolumeTask> task_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_TRANSFER_H_
