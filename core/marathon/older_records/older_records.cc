#include "core/marathon/older_records/older_records.h"

#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/older_records/history.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/sources.h"
#include "core/marathon/state/storage/keys.h"
#include "core/marathon/state/storage/records.pb.h"
#include "core/marathon/volumes/backup_plans.h"
#include "core/marathon/volumes/repository.h"
#include "core/marathon/volumes/transfer.h"

namespace quorate::marathon {
namespace {

// Releases up to 3.3 stored only in words that a failure's host was removed.
void ConvertOlderWorkload(records::Workload& workload) {
  if (!workload.last_failure().has_host_removed() &&
      workload.last_failure().message().ends_with("gone by operator"))
    workload.mutable_last_failure()->set_host_removed(true);
}

// Release 3.1 left passwords in errors.
void ConvertOlderTransfer(records::Transfer& transfer) {
  if (transfer.has_error())
    transfer.set_error(WithoutPasswords(transfer.error(), ""));
}

void ConvertOlderBackupPlan(records::BackupPlan& plan) {
  const std::string repository = plan.settings().repository();
  for (records::BackupPlan::Series& each : *plan.mutable_series()) {
    // Releases before 3.5 did not record the creation of the repository.
    if (each.has_last_success() || !each.backups().empty())
      plan.set_created_repository(repository);
    // Release 3.1 left passwords in errors.
    if (each.has_last_error())
      each.set_last_error(WithoutPasswords(each.last_error(), repository));
  }
}

// Adds those records below `prefix` that `convert` changes to `converted`.
template <typename Record>
void ConvertEachRecord(const store::State& stored, absl::string_view prefix,
                       void (*convert)(Record&), store::State& converted) {
  for (const auto& [key, bytes] : store::WithPrefix(stored, prefix)) {
    Record record;
    if (!record.ParseFromString(bytes)) continue;
    convert(record);
    std::string result = record.SerializeAsString();
    if (result != bytes) converted[key] = std::move(result);
  }
}

// Release 3.3 did not store which services of a verified deployment have yet to
// prove that they work. They are those without a record of their ports.
void MarkUnprovenServices(Context& context, const DeploymentPlan& plan) {
  if (!plan.verify || !plan.rollback_of.empty()) return;
  for (const auto& [id, entry] : plan.change->specs) {
    Workload& workload = context.state.WorkloadFor(id);
    const auto& [before, after] = entry;
    // tidy-allow(state-owner): its owner has not begun to watch it yet
    ServiceRecord& record = workload.service_record;
    if (record.unproven || !record.ports.empty() || !after ||
        !workload.active || workload.active->version != after->version ||
        !PoliciesOf(*after).must_answer || RunsOnce(*after))
      continue;
    // Scaling needs no proof, unless it starts a stopped service.
    if (before && (before->instances > 0 || after->instances == 0) &&
        !ConfigDiffers(*before, *after))
      continue;
    record.unproven = true;
    context.journal.Save(workload, context.state.catalog);
  }
}

// A leader of 3.3 changed a source without its progress, which then describes
// another commit or none. Returns whether it has replaced that progress.
bool ReplaceStaleProgress(const Project& project, records::Source& source) {
  if (source.progress().request() == source.request() &&
      source.progress().commit() == source.commit() &&
      source.progress().state() == source.state())
    return false;
  source.clear_progress();
  records::Source::Progress& progress = *source.mutable_progress();
  progress.set_request(source.request());
  progress.set_commit(source.commit());
  progress.set_state(source.state());
  const ProjectVersion* version = project.Find(project.current);
  if (source.state() == records::Source::DEPLOYED && version != nullptr &&
      version->source.commit != source.commit() &&
      project.current < project.versions.rbegin()->first)
    progress.set_is_rolled_back(true);
  if (source.state() == records::Source::FAILED)
    progress.set_error(std::string(Commits::FailureIn(source.log()).message()));
  return true;
}

// Up to release 3.5, stopping a project did not pause its commits.
void PauseCommitsIfStopped(const State& state, const std::string& id,
                           const Project& project,
                           const records::Source& source, Commits& commits) {
  if (!project.stopped.empty() && commits.Running(id) == nullptr &&
      source.state() != records::Source::DEPLOYING && !commits.AwaitsHead(id) &&
      !Commits::WillRetry(source) &&
      HasNoInstances(ServicesOf(state.catalog, id)))
    commits.OnStop(id);
}

}  // namespace

OlderRecords::OlderRecords(const store::State& stored) : stored_(stored) {
  ConvertEachRecord(stored, keys::kWorkload, ConvertOlderWorkload, converted_);
  ConvertEachRecord(stored, kTransferKey, ConvertOlderTransfer, converted_);
  ConvertEachRecord(stored, kBackupsKey, ConvertOlderBackupPlan, converted_);
  if (converted_.empty()) return;
  merged_ = converted_;
  for (const auto& [key, bytes] : stored) {
    if (!absl::StartsWith(key, keys::kFiles)) merged_.try_emplace(key, bytes);
  }
}

void OlderRecords::Complete(Context& context, Projects& projects,
                            Sources& sources, Commits& commits) const {
  State& state = context.state;
  for (const auto& [key, bytes] : converted_) context.journal.Put(key, bytes);
  for (const std::string& id : InferOlderHistory(
           stored_, state, projects.loaded(), context.clock.WallNow()))
    context.journal.Save(id, state.revisions.at(id));
  for (const auto& [id, deployment] : state.deployments)
    MarkUnprovenServices(context, *deployment.plan);
  for (const auto& [id, source] : sources.all()) {
    // Sources::Save could start a deployment, for which it is too early.
    if (ReplaceStaleProgress(projects.Get(id), sources.Edit(id).record))
      context.journal.Put(absl::StrCat(kSourcePrefix, id),
                          source.record.SerializeAsString());
    PauseCommitsIfStopped(state, id, projects.Get(id), source.record, commits);
  }
}

}  // namespace quorate::marathon
