// Reads what a previous process of the agent left behind.

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/checkpoint.h"
#include "core/agent/checkpoint/journal.h"
#include "core/agent/checkpoint/older_records.h"
#include "core/base/mutation.h"
#include "core/protocol/work_dir/records.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

class Reader {
 public:
  Reader(io::Disk& disk, const Paths& paths, bool strict,
         RecoveredAgent* recovered)
      : disk_(disk), paths_(paths), strict_(strict), recovered_(*recovered) {}

  // Returns false if no agent is checkpointed.
  absl::StatusOr<bool> ReadAgent();
  absl::Status ReadRuns();

 private:
  const std::string& agent_id() const {
    return recovered_.record.info().id().value();
  }

  // These two fill in `logs_`.
  absl::Status ReadJournal(const std::string& path);
  absl::Status ReadLogFiles(const std::string& directory,
                            const std::vector<std::string>& names);
  // Adds the run to `runs_`, and the intact part of its log to `logs_`.
  absl::Status ReadRun(const std::string& path, const std::string& container_id,
                       absl::string_view log);
  absl::Status ReadFramework(const std::string& id,
                             std::vector<RecoveredExecutor> executors);
  // Leaves `logs_` durable in the journal, and no other file beside it.
  absl::Status SecureRuns(const std::vector<std::string>& names);
  absl::Status Secure(const std::string& path, absl::string_view content);

  // Reads a file of one record that must exist. Returns false if the file is
  // damaged or missing and was discarded.
  absl::StatusOr<bool> ReadRecord(const std::string& path,
                                  google::protobuf::Message* message);
  // Removes what is left of frameworks without runs.
  absl::Status ForgetFrameworks();
  // Returns OK if the damaged file may be discarded.
  absl::Status GiveUp(const std::string& path, const absl::Status& damage);

  io::Disk& disk_;
  const Paths& paths_;
  const bool strict_;
  RecoveredAgent& recovered_;
  std::map<std::string, std::vector<RecoveredExecutor>> runs_;  // by framework
  RunLogs logs_;
  // The journal's content without a torn record, if it holds exactly `logs_`.
  std::optional<std::string> journal_;
};

absl::Status GiveUpDamaged(const std::string& path, const absl::Status& damage,
                           bool strict, std::vector<std::string>* errors) {
  const std::string error =
      absl::StrCat(path, " is damaged: ", damage.message());
  if (strict) {
    return absl::DataLossError(absl::StrCat(
        error, ". Start with --no-strict to give up what it describes"));
  }
  LOG(ERROR) << error;
  errors->push_back(error);
  return absl::OkStatus();
}

absl::Status Reader::GiveUp(const std::string& path,
                            const absl::Status& damage) {
  journal_.reset();  // What is given up must not return at the next start.
  return GiveUpDamaged(path, damage, strict_, &recovered_.errors);
}

absl::StatusOr<bool> Reader::ReadRecord(const std::string& path,
                                        google::protobuf::Message* message) {
  const auto content = disk_.ReadFile(path);
  const absl::Status decoded =
      content.ok() ? DecodeRecord(*content, message) : content.status();
  if (!content.ok() && !absl::IsNotFound(decoded)) return decoded;
  if (decoded.ok()) return true;
  RETURN_IF_ERROR(GiveUp(path, decoded));
  return false;
}

absl::StatusOr<bool> Reader::ReadAgent() {
  auto boot_id = disk_.ReadFile(paths_.Meta() + "/boot_id");
  if (boot_id.ok()) {
    recovered_.boot_id = *std::move(boot_id);
  } else if (!absl::IsNotFound(boot_id.status())) {
    // Without it the machine would seem to have restarted, which ends all
    // tasks.
    return boot_id.status();
  }
  const auto latest = disk_.ReadLink(paths_.MetaAgents() + "/latest");
  if (absl::IsNotFound(latest.status())) return false;
  if (!latest.ok()) return latest.status();
  // Both are written before the link.
  const std::string directory = paths_.MetaAgent(*latest);
  auto found = ReadRecord(directory + "/slave.info", &recovered_.record);
  if (!found.ok() || !*found) return found;
  wire::LeaderTerm term;
  found = ReadRecord(directory + "/reign", &term);
  if (!found.ok()) return found;
  if (*found) recovered_.term = std::move(term);
  return true;
}

absl::Status Reader::ReadRuns() {
  RETURN_IF_ERROR(CheckLayout(disk_, paths_, agent_id()));
  const std::string directory = paths_.MetaRuns(agent_id());
  const auto names = disk_.List(directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  // Files beside a journal remain from a conversion that was interrupted.
  const std::string journal = paths_.MetaJournal(agent_id());
  const bool has_journal = std::ranges::any_of(*names, [&](const auto& name) {
    return absl::StrCat(directory, "/", name) == journal;
  });
  RETURN_IF_ERROR(has_journal ? ReadJournal(journal)
                              : ReadLogFiles(directory, *names));
  for (auto& [id, executors] : runs_) {
    RETURN_IF_ERROR(ReadFramework(id, std::move(executors)));
  }
  RETURN_IF_ERROR(SecureRuns(*names));
  return ForgetFrameworks();
}

absl::Status Reader::ForgetFrameworks() {
  const std::string directory = paths_.MetaFrameworks(agent_id());
  ASSIGN_OR_RETURN(const auto ids, disk_.List(directory));
  for (const std::string& id : ids) {
    if (runs_.count(id) > 0) continue;
    RETURN_IF_ERROR(disk_.RemoveTree(absl::StrCat(directory, "/", id)));
  }
  return absl::OkStatus();
}

absl::Status Reader::ReadJournal(const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, disk_.ReadFile(path));
  const auto contents = DecodeJournal(file);
  if (!contents.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("cannot read ", path, ": ", contents.status().message()));
  }
  journal_ = file.substr(0, contents->valid_bytes);
  if (!contents->damage.ok()) RETURN_IF_ERROR(GiveUp(path, contents->damage));
  for (const auto& [container_id, log] : contents->logs) {
    RETURN_IF_ERROR(ReadRun(path, container_id, log));
  }
  return absl::OkStatus();
}

absl::Status Reader::ReadLogFiles(const std::string& directory,
                                  const std::vector<std::string>& names) {
  ASSIGN_OR_RETURN(const auto logs, ReadOlderLogs(disk_, directory, names));
  for (const OlderLog& log : logs)
    RETURN_IF_ERROR(ReadRun(log.path, log.container_id, log.content));
  return absl::OkStatus();
}

absl::Status Reader::ReadRun(const std::string& path,
                             const std::string& container_id,
                             absl::string_view log) {
  RecoveredExecutor run;
  run.container_id = container_id;
  size_t valid_bytes = 0;
  const absl::Status intact = ReadRunLog(log, &run, &valid_bytes);
  if (!intact.ok()) RETURN_IF_ERROR(GiveUp(path, intact));
  if (valid_bytes == 0) return absl::OkStatus();
  runs_[run.record.info().framework_id().value()].push_back(std::move(run));
  logs_[container_id] = std::string(log.substr(0, valid_bytes));
  return absl::OkStatus();
}

absl::Status Reader::ReadFramework(const std::string& id,
                                   std::vector<RecoveredExecutor> executors) {
  const std::string path = absl::StrCat(paths_.MetaFrameworks(agent_id()), "/",
                                        id, "/framework.info");
  RecoveredFramework framework;
  // The framework is written before its first run.
  ASSIGN_OR_RETURN(const auto found, ReadRecord(path, &framework.info));
  if (!found) {
    for (const RecoveredExecutor& run : executors)
      logs_.erase(run.container_id);
    return absl::OkStatus();
  }
  framework.executors = std::move(executors);
  recovered_.frameworks.push_back(std::move(framework));
  return absl::OkStatus();
}

absl::Status Reader::SecureRuns(const std::vector<std::string>& names) {
  const std::string directory = paths_.MetaRuns(agent_id());
  const std::string journal = paths_.MetaJournal(agent_id());
  // An intact journal stays in place, which needs no free space.
  if (journal_.has_value()) {
    RETURN_IF_ERROR(Secure(journal, *journal_));
    RETURN_IF_ERROR(disk_.SyncDirectory(directory));
  } else if (!names.empty()) {
    RETURN_IF_ERROR(disk_.WriteFileDurably(journal, EncodeJournal(logs_)));
  }
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (path == journal) continue;
    const absl::Status removed = disk_.Remove(path);
    if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  }
  // The previous process may have died between removing a log and this sync.
  return disk_.SyncDirectory(directory);
}

// The previous process may have died between writing the last record and
// syncing it, or because the sync failed. The page cache then shows data that
// is not durable, and another sync alone would not make it so.
absl::Status Reader::Secure(const std::string& path,
                            absl::string_view content) {
  ASSIGN_OR_RETURN(auto file, disk_.Open(path, io::Disk::Mode::kReadWrite));
  ASSIGN_OR_RETURN(const auto size, file->Size());
  // A needless truncation would release the reserved space.
  if (size != content.size() &&
      !Mutated(NamedBug("agent.journal_keeps_torn_record"))) {
    RETURN_IF_ERROR(file->Truncate(content.size()));
  }
  if (Mutated(NamedBug("agent.journal_trusts_page_cache")))
    return absl::OkStatus();
  RETURN_IF_ERROR(file->WriteAt(0, content));
  return file->Sync();
}

// Reads a file of one record that need not exist.
template <typename Record>
absl::Status ReadOptional(io::Disk& disk, const std::string& path, bool strict,
                          std::optional<Record>* record,
                          std::vector<std::string>* errors) {
  const auto content = disk.ReadFile(path);
  if (absl::IsNotFound(content.status())) return absl::OkStatus();
  if (!content.ok()) return content.status();
  const absl::Status decoded = DecodeRecord(*content, &record->emplace());
  if (!decoded.ok()) {
    record->reset();
    RETURN_IF_ERROR(GiveUpDamaged(path, decoded, strict, errors));
    RETURN_IF_ERROR(disk.Rename(path, path + ".damaged"));
  }
  // The previous process may have died between its rename and its sync.
  return disk.SyncDirectory(path.substr(0, path.rfind('/')));
}

}  // namespace

absl::StatusOr<RecoveredMachine> Checkpoints::RecoverMachine(bool strict) {
  RecoveredMachine machine;
  absl::Status status = ReadOptional(disk_, paths_.MetaReservations(), strict,
                                     &machine.resources, &machine.errors);
  if (status.ok()) {
    status = ReadOptional(disk_, paths_.MetaDrain(), strict, &machine.drain,
                          &machine.errors);
  }
  if (!status.ok()) return status;
  return machine;
}

absl::StatusOr<std::optional<RecoveredAgent>> Checkpoints::Recover(
    bool strict) {
  journal_.reset();  // Its file may be replaced.
  RecoveredAgent recovered;
  Reader reader(disk_, paths_, strict, &recovered);
  ASSIGN_OR_RETURN(const auto found, reader.ReadAgent());
  if (!found) return std::optional<RecoveredAgent>();
  RETURN_IF_ERROR(reader.ReadRuns());
  return std::optional<RecoveredAgent>(std::move(recovered));
}

}  // namespace quorate::agent
