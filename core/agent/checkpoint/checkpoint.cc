#include "core/agent/checkpoint/checkpoint.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/disk_space.h"
#include "core/agent/checkpoint/journal.h"
#include "core/protocol/work_dir/records.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// Limits the cache of durable paths. A miss only costs one more sync.
constexpr size_t kMaxDurablePaths = 4096;
constexpr size_t kMaxDurableBytes = 8 << 20;

std::string ParentOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return slash == 0 ? "/" : path.substr(0, slash);
}

}  // namespace

std::string Paths::MetaAgent(absl::string_view agent_id) const {
  return absl::StrCat(MetaAgents(), "/", agent_id);
}

std::string Paths::MetaFrameworks(absl::string_view agent_id) const {
  return MetaAgent(agent_id) + "/frameworks";
}

std::string Paths::MetaRuns(absl::string_view agent_id) const {
  return MetaAgent(agent_id) + "/runs";
}

std::string Paths::MetaJournal(absl::string_view agent_id) const {
  return MetaRuns(agent_id) + "/journal";
}

std::string Paths::Runs(const Run& run) const {
  return absl::StrCat(work_dir_, "/slaves/", run.agent_id, "/frameworks/",
                      run.framework_id, "/executors/", run.executor_id,
                      "/runs");
}

std::string Paths::Sandbox(const Run& run) const {
  return absl::StrCat(Runs(run), "/", run.container_id);
}

Checkpoints::Checkpoints(io::Disk& disk, std::string work_dir)
    : Checkpoints(disk, std::move(work_dir), Journal::Options().long_bytes) {}

Checkpoints::Checkpoints(io::Disk& disk, std::string work_dir,
                         uint64_t long_journal_bytes)
    : disk_(disk),
      paths_(std::move(work_dir)),
      long_journal_bytes_(long_journal_bytes),
      spares_(disk, paths_.Meta() + "/spare") {}

Checkpoints::~Checkpoints() = default;

absl::Status Checkpoints::MakeDirectories(const std::string& path) {
  if (path == "/" || durable_.count(path)) return absl::OkStatus();
  const std::string parent = ParentOf(path);
  RETURN_IF_ERROR(MakeDirectories(parent));
  RETURN_IF_ERROR(disk_.MakeDirectories(path));
  // Sync even if the directory existed: a previous process may have created it
  // and died before the sync. Above the work directory, the agent may lack the
  // permission to sync.
  const absl::Status status = disk_.SyncDirectory(parent);
  const bool ours = path.size() > paths_.work_dir().size();
  if (!status.ok() && (ours || !absl::IsPermissionDenied(status))) {
    return status;
  }
  Remember(path, "");
  return absl::OkStatus();
}

void Checkpoints::Remember(const std::string& path, std::string content) {
  size_t bytes = content.size();
  for (const auto& [known, record] : durable_) bytes += record.size();
  if (durable_.size() >= kMaxDurablePaths || bytes > kMaxDurableBytes) {
    durable_.clear();
  }
  durable_[path] = std::move(content);
}

absl::Status Checkpoints::WriteFile(const std::string& directory,
                                    absl::string_view name,
                                    absl::string_view content) {
  RETURN_IF_ERROR(CommitJournal());
  RETURN_IF_ERROR(MakeDirectories(directory));
  return spares_.WriteDurably(absl::StrCat(directory, "/", name), content);
}

absl::Status Checkpoints::WriteLink(const std::string& directory,
                                    absl::string_view target) {
  RETURN_IF_ERROR(disk_.Symlink(std::string(target), directory + "/latest"));
  return disk_.SyncDirectory(directory);
}

absl::Status Checkpoints::Lock() {
  RETURN_IF_ERROR(MakeDirectories(paths_.Meta()));
  auto lock = disk_.Lock(paths_.Meta() + "/lock");
  if (absl::IsFailedPrecondition(lock.status())) {
    return absl::FailedPreconditionError(
        absl::StrCat("another agent runs with --work_dir=", paths_.work_dir()));
  }
  if (!lock.ok()) return lock.status();
  lock_ = *std::move(lock);
  return absl::OkStatus();
}

absl::Status Checkpoints::WriteResources(absl::string_view record) {
  return WriteFile(paths_.MetaResources(), "reservations", record);
}

absl::Status Checkpoints::WriteDrain(const DrainRecord& record) {
  return WriteFile(paths_.Meta(), "drain", EncodeRecord(record));
}

absl::Status Checkpoints::RemoveDrain() {
  RETURN_IF_ERROR(CommitJournal());
  const absl::Status removed = disk_.Remove(paths_.MetaDrain());
  if (!removed.ok() && !absl::IsNotFound(removed)) return removed;
  return disk_.SyncDirectory(paths_.Meta());
}

absl::Status Checkpoints::WriteBootId(absl::string_view boot_id) {
  return WriteFile(paths_.Meta(), "boot_id", boot_id);
}

absl::Status Checkpoints::WriteAgent(const AgentRecord& record) {
  const std::string& id = record.info().id().value();
  RETURN_IF_ERROR(
      WriteFile(paths_.MetaAgent(id), "slave.info", EncodeRecord(record)));
  return WriteLink(paths_.MetaAgents(), id);
}

absl::Status Checkpoints::WriteTerm(absl::string_view agent_id,
                                    const wire::LeaderTerm& term) {
  return WriteFile(paths_.MetaAgent(agent_id), "reign", EncodeRecord(term));
}

absl::Status Checkpoints::WriteFramework(const Run& run,
                                         const std::string& record) {
  const std::string directory =
      absl::StrCat(paths_.MetaFrameworks(run.agent_id), "/", run.framework_id);
  const std::string path = directory + "/framework.info";
  const auto written = durable_.find(path);
  if (written != durable_.end() && written->second == record) {
    return absl::OkStatus();
  }
  const absl::Status status = WriteFile(directory, "framework.info", record);
  if (status.ok()) Remember(path, record);
  return status;
}

absl::Status Checkpoints::CommitJournal() {
  return journal_ == nullptr ? absl::OkStatus() : journal_->Commit();
}

absl::Status Checkpoints::EndBatch() {
  is_in_batch_ = false;
  return CommitJournal();
}

template <typename Change>
absl::Status Checkpoints::ChangeJournal(const Run& run, const Change& change) {
  if (journal_ == nullptr || journal_agent_id_ != run.agent_id) {
    RETURN_IF_ERROR(CommitJournal());
    RETURN_IF_ERROR(MakeDirectories(paths_.MetaRuns(run.agent_id)));
    journal_agent_id_ = run.agent_id;
    journal_ = std::make_unique<Journal>(
        disk_, paths_.MetaJournal(run.agent_id),
        Journal::Options{long_journal_bytes_, &spares_});
  }
  RETURN_IF_ERROR(change(*journal_));
  return is_in_batch_ ? absl::OkStatus() : journal_->Commit();
}

absl::Status Checkpoints::BeginRun(const Run& run, absl::string_view record) {
  return ChangeJournal(run, [&](Journal& journal) {
    return journal.Begin(run.container_id, record);
  });
}

absl::Status Checkpoints::Append(const Run& run, absl::string_view record) {
  return ChangeJournal(run, [&](Journal& journal) {
    return journal.Append(run.container_id, record);
  });
}

absl::Status Checkpoints::EndRun(const Run& run) {
  return ChangeJournal(
      run, [&](Journal& journal) { return journal.End(run.container_id); });
}

absl::Status Checkpoints::ForgetFramework(absl::string_view agent_id,
                                          absl::string_view framework_id) {
  RETURN_IF_ERROR(CommitJournal());
  const std::string directory =
      absl::StrCat(paths_.MetaFrameworks(agent_id), "/", framework_id);
  durable_.erase(directory);
  durable_.erase(directory + "/framework.info");
  return disk_.RemoveTree(directory);
}

absl::Status Checkpoints::WriteRetired() {
  return WriteFile(paths_.Meta(), "retired",
                   "An operator has marked this agent as gone.\n");
}

absl::Status Checkpoints::Forget() {
  RETURN_IF_ERROR(CommitJournal());
  const absl::Status removed = disk_.Remove(paths_.MetaAgents() + "/latest");
  if (absl::IsNotFound(removed)) return absl::OkStatus();
  if (!removed.ok()) return removed;
  return disk_.SyncDirectory(paths_.MetaAgents());
}

absl::Status Checkpoints::CheckSpace() {
  ASSIGN_OR_RETURN(const auto space, DiskSpace::Of(disk_, paths_.work_dir()));
  const DiskSupply* shortage = space.Shortage();
  if (shortage == nullptr) return absl::OkStatus();
  return absl::ResourceExhaustedError(shortage->Describe(paths_.work_dir()));
}

absl::Status Checkpoints::MakeSandbox(const Run& run) {
  RETURN_IF_ERROR(disk_.MakeDirectories(paths_.Sandbox(run)));
  return disk_.Symlink(run.container_id, paths_.Runs(run) + "/latest");
}

void Checkpoints::TidyExecutor(const std::string& sandbox) {
  if (!absl::IsNotFound(disk_.Stat(sandbox).status())) return;
  const std::string runs = ParentOf(sandbox);
  const std::string latest = runs + "/latest";
  const auto target = disk_.ReadLink(latest);
  if (target.ok() && absl::StrCat(runs, "/", *target) == sandbox) {
    disk_.Remove(latest).IgnoreError();
  }
  RemoveIfEmpty(ParentOf(runs), "runs");
}

void Checkpoints::RemoveIfEmpty(const std::string& directory,
                                absl::string_view below) {
  const auto names = disk_.List(absl::StrCat(directory, "/", below));
  const bool empty =
      names.ok() ? names->empty() : absl::IsNotFound(names.status());
  if (empty) disk_.RemoveTree(directory).IgnoreError();
}

}  // namespace quorate::agent
