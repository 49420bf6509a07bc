// The state that the agent recovers after a crash of its process or of the
// machine. All calls block, and run only on the work queue of the Store.
//
//   meta/boot_id
//   meta/address                 the agent's last IP address
//   meta/lock
//   meta/resources/reservations  outlasts the agent's id
//   meta/drain
//   meta/seen_changes            see lifecycle/seen_changes.h
//   meta/spare/                  space for a full disk (spare_files.h)
//   meta/slaves/latest -> <agent id>
//   meta/slaves/<agent id>/slave.info
//   meta/slaves/<agent id>/reign     the newest accepted term
//   meta/slaves/<agent id>/frameworks/<framework id>/framework.info
//   meta/slaves/<agent id>/runs/journal   the logs of the runs (journal.h)
//   slaves/<agent id>/frameworks/.../runs/<container id>/   the sandbox
//
// Files hold records: little-endian u32 length, u32 CRC-32C of the payload,
// payload. Every file but the journal is one record and is replaced as a whole.
// When a call outside a batch returns OK, its data survives a power loss. A
// call that returns ResourceExhausted may be repeated. After any other error
// the state on disk is unknown, and the process must exit.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_CHECKPOINT_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_CHECKPOINT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/checkpoint.pb.h"
#include "core/agent/checkpoint/run_log.h"
#include "core/agent/checkpoint/spare_files.h"
#include "core/protocol/work_dir/reservations.pb.h"
#include "io/disk.h"

namespace quorate::agent {

class Journal;

// One run of one executor. The parts are valid ids (ValidateId).
struct Run {
  std::string agent_id;
  std::string framework_id;
  std::string executor_id;
  std::string container_id;
};

class Paths {
 public:
  explicit Paths(std::string work_dir) : work_dir_(std::move(work_dir)) {}

  const std::string& work_dir() const { return work_dir_; }
  std::string Meta() const { return work_dir_ + "/meta"; }
  std::string MetaAgents() const { return Meta() + "/slaves"; }
  std::string MetaResources() const { return Meta() + "/resources"; }
  std::string MetaReservations() const {
    return MetaResources() + "/reservations";
  }
  std::string MetaDrain() const { return Meta() + "/drain"; }
  std::string MetaSeenChanges() const { return Meta() + "/seen_changes"; }
  std::string MetaAgent(absl::string_view agent_id) const;
  std::string MetaFrameworks(absl::string_view agent_id) const;
  std::string MetaRuns(absl::string_view agent_id) const;
  std::string MetaJournal(absl::string_view agent_id) const;
  // "<work_dir>/slaves/.../executors/<executor id>/runs".
  std::string Runs(const Run& run) const;
  std::string Sandbox(const Run& run) const;

 private:
  std::string work_dir_;
};

// The following structs hold the state that a previous agent process left.
struct RecoveredFramework {
  mesos::v1::FrameworkInfo info;
  // The executors whose run has not ended.
  std::vector<RecoveredExecutor> executors;
};
struct RecoveredAgent {
  // The machine's boot id at that time, or empty if it is unknown.
  std::string boot_id;
  AgentRecord record;
  // The newest term that the agent has accepted.
  std::optional<wire::LeaderTerm> term;
  std::vector<RecoveredFramework> frameworks;
  // Describes each damaged file whose contents were discarded.
  std::vector<std::string> errors;
};

// The state that belongs to the machine, and survives a change of agent id.
struct RecoveredMachine {
  std::optional<ResourcesRecord> resources;
  std::optional<DrainRecord> drain;
  std::vector<std::string> errors;  // As in RecoveredAgent.
  std::string seen_changes = {};    // The content of that file.
};

class Checkpoints {
 public:
  // `disk` outlives the object.
  Checkpoints(io::Disk& disk, std::string work_dir);
  // `long_journal_bytes` is Journal::Options::long_bytes.
  Checkpoints(io::Disk& disk, std::string work_dir,
              uint64_t long_journal_bytes);
  ~Checkpoints();

  const Paths& paths() const { return paths_; }
  SpareFiles& spares() { return spares_; }

  // Returns ResourceExhausted if the disk is too full for another task.
  absl::Status CheckSpace();

  // Locks the work directory until this object is destroyed. Returns
  // FailedPrecondition if another agent holds the lock.
  absl::Status Lock();

  // Returns nothing if no agent has registered yet, or after Forget. A torn
  // record at the end of the journal is truncated, which is safe because it was
  // never acknowledged. If `strict`, any other damage returns DataLoss with the
  // file's name; otherwise the damaged part is discarded permanently and listed
  // in `errors`. Older forms are converted or refused (older_records.h).
  absl::StatusOr<std::optional<RecoveredAgent>> Recover(bool strict);

  // Damage is treated as by Recover. Giving up reservations deletes no volume.
  absl::StatusOr<RecoveredMachine> RecoverMachine(bool strict);

  // `record` is an encoded ResourcesRecord.
  absl::Status WriteResources(absl::string_view record);
  absl::Status WriteDrain(const DrainRecord& record);
  absl::Status RemoveDrain();

  absl::Status WriteBootId(absl::string_view boot_id);
  absl::Status WriteAgent(const AgentRecord& record);
  absl::Status WriteTerm(absl::string_view agent_id,
                         const wire::LeaderTerm& term);

  // Between these two calls, BeginRun, Append and EndRun share one sync, and
  // are durable only when EndBatch returns OK. All writes still reach the disk
  // in the order of their calls.
  void BeginBatch() { is_in_batch_ = true; }
  absl::Status EndBatch();

  // The next three take the result of EncodeRecord. This one takes a
  // FrameworkInfo.
  absl::Status WriteFramework(const Run& run, const std::string& record);
  // Takes a RunRecord with an executor, whose framework is already written.
  absl::Status BeginRun(const Run& run, absl::string_view record);
  // Takes a RunRecord with a task or an update, for a run that has begun.
  absl::Status Append(const Run& run, absl::string_view record);

  // Removes the log of a run that has no unacknowledged update, so that the run
  // is not recovered. The log need not exist.
  absl::Status EndRun(const Run& run);
  // Removes the checkpoint of a framework that the agent has forgotten. No run
  // of the framework may have a log.
  absl::Status ForgetFramework(absl::string_view agent_id,
                               absl::string_view framework_id);
  // Makes the next process register as a new agent.
  absl::Status Forget();
  // Makes CheckWorkDir refuse the directory, until an operator removes the
  // file.
  absl::Status WriteRetired();

  // Creates the run's sandbox and the link runs/latest, without syncing them.
  absl::Status MakeSandbox(const Run& run);
  // Call this after deleting a sandbox. It removes runs/latest if that led to
  // the sandbox, and the executor's directories if no other sandbox is left.
  void TidyExecutor(const std::string& sandbox);
  // Removes `directory` if its subdirectory `below` is empty.
  void RemoveIfEmpty(const std::string& directory, absl::string_view below);

 private:
  absl::Status MakeDirectories(const std::string& path);
  // Applies `change` to the journal of the run's agent.
  template <typename Change>
  absl::Status ChangeJournal(const Run& run, const Change& change);
  absl::Status CommitJournal();
  void Remember(const std::string& path, std::string content);
  absl::Status WriteFile(const std::string& directory, absl::string_view name,
                         absl::string_view content);
  absl::Status WriteLink(const std::string& directory,
                         absl::string_view target);

  io::Disk& disk_;
  const Paths paths_;
  const uint64_t long_journal_bytes_;
  SpareFiles spares_;
  // A cache of the directories and framework records that this process has made
  // durable.
  std::map<std::string, std::string> durable_;
  // The journal that was written last, and the id of its agent.
  std::unique_ptr<Journal> journal_;
  std::string journal_agent_id_;
  bool is_in_batch_ = false;
  std::unique_ptr<io::FileLock> lock_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_CHECKPOINT_H_
