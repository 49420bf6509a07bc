// The agent's memory: what it must find again after a crash of its process or
// of the machine. Blocking; used on the agent's lane only.
//
//   meta/boot_id
//   meta/address                 where the machine was
//   meta/lock
//   meta/resources/reservations  outlasts the agent's id
//   meta/drain
//   meta/slaves/latest -> <agent id>
//   meta/slaves/<agent id>/slave.info
//   meta/slaves/<agent id>/reign
//   meta/slaves/<agent id>/frameworks/<framework id>/framework.info
//   meta/slaves/<agent id>/runs/<container id>      until the run is over
//   slaves/<agent id>/frameworks/.../runs/<container id>/   the sandbox
//
// Files hold records: little-endian u32 length, u32 CRC-32C of the payload,
// payload. A run has a log of many (run_log.h); all others are one record and
// are replaced as a whole. When a call returns OK, what it wrote survives a
// power loss. After an error nothing is known: the process must end.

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
#include "io/disk.h"

namespace quorate::agent {

// One run of one executor. The parts are valid ids (ValidateId).
struct Run {
  std::string agent_id;
  std::string framework_id;
  std::string executor_id;
  std::string container_id;
};

// Ids become file names: not empty, at most 255 bytes, neither "." nor "..",
// no '/', '\' or control characters.
absl::Status ValidateId(absl::string_view id);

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
  std::string MetaAgent(absl::string_view agent_id) const;
  std::string MetaFrameworks(absl::string_view agent_id) const;
  std::string MetaRuns(absl::string_view agent_id) const;
  std::string MetaRun(const Run& run) const;
  // "<work_dir>/slaves/.../executors/<executor id>/runs".
  std::string Runs(const Run& run) const;
  std::string Sandbox(const Run& run) const;

 private:
  std::string work_dir_;
};

// What a previous process of this agent left behind.
struct RecoveredFramework {
  mesos::v1::FrameworkInfo info;
  std::vector<RecoveredExecutor> executors;  // Whose run is not over.
};
struct RecoveredAgent {
  std::string boot_id;  // Of the machine then; empty if it is not known.
  AgentRecord record;
  std::optional<wire::LeaderTerm> term;
  std::vector<RecoveredFramework> frameworks;
  // What was damaged and has been given up.
  std::vector<std::string> errors;
};

// What is stored for the machine, whichever id its agent has.
struct RecoveredMachine {
  std::optional<ResourcesRecord> resources;
  std::optional<DrainRecord> drain;
  std::vector<std::string> errors;  // As in RecoveredAgent.
};

class Checkpoints {
 public:
  // `disk` outlives the object.
  Checkpoints(io::Disk& disk, std::string work_dir);

  const Paths& paths() const { return paths_; }

  // Keeps other agents off this working directory as long as this object
  // lives. FailedPrecondition when one is there.
  absl::Status Lock();

  // Nothing when no agent has registered yet, or after Forget. A record at the
  // end of a run's log that a crash has torn is cut off: nobody was told of it.
  // Any other damage is DataLoss, which names the file, if `strict`;
  // otherwise what the file described is given up for good and listed in
  // errors. FailedPrecondition: an earlier version has left tasks.
  absl::StatusOr<std::optional<RecoveredAgent>> Recover(bool strict);

  // Damage is treated as by Recover. Giving up reservations deletes no volume.
  absl::StatusOr<RecoveredMachine> RecoverMachine(bool strict);

  // Takes what EncodeRecord has made of a ResourcesRecord.
  absl::Status WriteResources(absl::string_view record);
  absl::Status WriteDrain(const DrainRecord& record);
  absl::Status RemoveDrain();

  absl::Status WriteBootId(absl::string_view boot_id);
  absl::Status WriteAgent(const AgentRecord& record);
  absl::Status WriteTerm(absl::string_view agent_id, const wire::LeaderTerm& term);

  // These take what EncodeRecord has made. Of a FrameworkInfo:
  absl::Status WriteFramework(const Run& run, const std::string& record);
  // Of a RunRecord with an executor, whose framework has been written:
  absl::Status BeginRun(const Run& run, absl::string_view record);
  // Of a RunRecord with a task or an update, of a run that has begun:
  absl::Status Append(const Run& run, absl::string_view record);

  // Nothing of it waits: it is not recovered again. It need not be there.
  absl::Status EndRun(const Run& run);
  // No run of the framework has a log, and it is not known any more.
  absl::Status ForgetFramework(absl::string_view agent_id,
                               absl::string_view framework_id);
  // The next process begins as a new agent.
  absl::Status Forget();

  // Directories of a run's sandbox, and runs/latest. Not durable.
  absl::Status MakeSandbox(const Run& run);
  // After a sandbox was deleted: removes runs/latest if it led there, and the
  // directories of an executor that has no other.
  void TidyExecutor(const std::string& sandbox);
  // Removes `directory` if nothing is in its folder `below`.
  void RemoveIfEmpty(const std::string& directory, absl::string_view below);

 private:
  absl::Status MakeDirectories(const std::string& path);
  // That of log_, if it is worth it.
  absl::Status ShortenLog();
  void Remember(const std::string& path, std::string content);
  absl::Status WriteFile(const std::string& directory, absl::string_view name,
                         absl::string_view content);
  absl::Status WriteLink(const std::string& directory,
                         absl::string_view target);

  io::Disk& disk_;
  const Paths paths_;
  // Directories, and records of frameworks, that this process has made
  // durable; a cache.
  std::map<std::string, std::string> durable_;
  // How long a log was after it was shortened, if it is a long one.
  std::map<std::string, uint64_t> shortened_;
  // That of the run which was written to last: it is likely to be the next,
  // too.
  struct {
    std::string container_id;
    std::string path;
    std::unique_ptr<io::File> file;
  } log_;
  std::unique_ptr<io::FileLock> lock_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_CHECKPOINT_H_
