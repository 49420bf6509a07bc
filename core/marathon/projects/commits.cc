#include "core/marathon/projects/commits.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/projects/project_jobs.h"
#include "core/marathon/projects/projects.h"

namespace quorate::marathon {
namespace {

// Each further delay is three times as long.
constexpr io::Duration kFirstCommitRetry = std::chrono::seconds(20);
// The log of a failure is complete only after the rollback.
constexpr io::Duration kTimeForLogOfSuccess = std::chrono::seconds(5);
constexpr io::Duration kTimeForLogOfFailure = std::chrono::minutes(1);
// A deployment that takes longer no longer keeps newer commits waiting.
constexpr io::Duration kMaxBusyTime = std::chrono::hours(1);
// A head that is found later may be younger than the rollback.
constexpr io::Duration kTimeToFindHead = std::chrono::seconds(5);
constexpr char kOverruled[] = "a user's command has overruled it";

void SetOutcome(const absl::Status& outcome, records::Source& source) {
  source.set_state(outcome.ok() ? source.DEPLOYED : source.FAILED);
  records::Source::Progress& progress = *source.mutable_progress();
  progress.set_error(std::string(outcome.message()));
  progress.set_is_cancelled(absl::IsCancelled(outcome));
  if (outcome.ok() || progress.is_cancelled()) progress.clear_failed_builds();
  if (outcome.ok()) source.clear_earlier();
}

// Makes `commit` the source's, as one that will not be deployed.
void Skip(const std::string& commit, records::Source& source) {
  source.set_commit(commit);
  source.clear_log();
  const bool is_paused = source.progress().is_paused();
  source.clear_progress();
  source.mutable_progress()->set_is_paused(is_paused);
  SetOutcome(absl::CancelledError(kOverruled), source);
}

}  // namespace

Commits::Commits(Context& context, Sources& sources,
                 StoredOperations& operations, const Projects& projects,
                 const ProjectJobs& jobs)
    : context_(context),
      sources_(sources),
      operations_(operations),
      projects_(projects),
      jobs_(jobs) {
  operations.set_commit_steps(std::bind_front(&Commits::RunStep, this));
}

void Commits::Recover() {
  for (const auto& [id, stored] : sources_.all()) {
    Source source = stored.record;
    if (source.state() != Source::DEPLOYING || Running(id) != nullptr) {
      RetryLater(id, source);
      continue;
    }
    // Only an operation ends a commit, so one that has none gets a new one.
    source.clear_progress();
    Begin(id, source, source.commit());
    Save(id, source);
    const std::set<std::string> running = DeploymentsOf(context_.state, id);
    const auto& proposed = projects_.Get(id).proposed;
    if (!running.empty() && proposed &&
        proposed->source.commit == source.commit())
      OnSubmitted(id, *running.begin());
  }
}

absl::Status Commits::FailureIn(absl::string_view log) {
  log = absl::StripTrailingAsciiWhitespace(log);
  return absl::AbortedError(log.substr(log.rfind('\n') + 1, 300));
}

bool Commits::OmitsHead(const Source& source, const Report& report) {
  return report.request == source.request() &&
         report.state == Source::DEPLOYING && !report.head && report.commit &&
         *report.commit != source.commit() &&
         *report.commit != source.progress().waiting_commit() &&
         report.after.value_or(source.commit()) == source.commit();
}

void Commits::OnRestored() {
  for (const auto& [id, stored] : sources_.all()) {
    if (!stored.record.has_repository() || stored.record.hold()) continue;
    if (AwaitsHead(id)) Overrule(id);
    // A project that was never deployed has no version to protect.
    if (stored.record.state() == Source::WAITING) continue;
    Source source = stored.record;
    source.set_is_restored(true);
    Save(id, source);
  }
}

bool Commits::WaitsAfterRestore(const Source& source) {
  return source.is_restored() && !source.progress().waiting_commit().empty();
}

void Commits::Request(const std::string& id, Source source,
                      const Source::Progress& wish) {
  CancelRunning(id, "a user has asked for a new deployment");
  const std::string former = source.commit().empty()
                                 ? source.progress().former_commit()
                                 : source.commit();
  // The number also exceeds those of a source that was deleted.
  source.set_request(std::max<int64_t>(
      source.request() + 1, io::ToUnixSeconds(context_.clock.WallNow())));
  source.clear_state();
  source.clear_commit();
  source.clear_log();
  source.clear_fetch_error();
  source.clear_is_restored();
  source.clear_is_obsolete();
  *source.mutable_progress() = wish;
  source.mutable_progress()->set_former_commit(former);
  Save(id, source);
}

void Commits::Begin(const std::string& id, Source& source,
                    const std::string& commit) {
  CancelRunning(id, "a newer commit has replaced it");
  Source::Progress progress;
  if (commit == source.commit()) {
    progress.set_failed_builds(source.progress().failed_builds());
    progress.set_error(source.progress().error());
  }
  // The user's consent does not extend to a commit that they have not seen.
  progress.set_replaces_volumes(
      source.progress().replaces_volumes() &&
      commit == (source.commit().empty() ? source.progress().former_commit()
                                         : source.commit()));
  const auto& proposed = projects_.Get(id).proposed;
  progress.set_overlaps(proposed && proposed->source.commit == commit);
  progress.set_operation(operations_.TrackCommit(id, commit).number());
  *source.mutable_progress() = progress;
  source.set_state(Source::DEPLOYING);
  source.set_commit(commit);
  source.clear_log();
}

void Commits::OnHead(Source& source, const std::string& head) const {
  const bool is_new = head != source.commit();
  if (!is_new) source.clear_is_restored();
  if (is_new && IsOverruling(source)) return Skip(head, source);
  source.mutable_progress()->clear_overrules_until();
  source.mutable_progress()->set_waiting_commit(is_new ? head : "");
}

void Commits::OnReport(const std::string& id, const Report& report) {
  Source source = sources_.Find(id)->record;
  if (report.request != source.request()) return;
  if (report.fetch_error) source.set_fetch_error(*report.fetch_error);
  if (report.known_hosts) source.set_known_hosts(*report.known_hosts);
  if (report.submodules) source.set_submodules(*report.submodules);
  const std::string commit = report.commit.value_or(source.commit());
  const bool is_new =
      commit != source.commit() || source.state() == Source::WAITING;
  if (is_new && report.after.value_or(source.commit()) != source.commit())
    return;
  const bool begins = report.state == Source::DEPLOYING && !source.hold();
  if (report.head || begins) {
    const bool is_held_back =
        source.progress().is_paused() ||
        (is_new && (IsOverruling(source) || source.is_restored()));
    OnHead(source, report.head.value_or(commit));
    if (!report.state || is_held_back) return Save(id, source);
  }
  if (begins) {
    if (source.progress().has_planned_commit() &&
        source.progress().planned_commit() != commit) {
      source.set_hold(true);
      return Request(id, source);
    }
    if (source.commit().empty() && source.progress().is_cancelled()) {
      source.set_commit(commit);  // It was overruled before it was known.
      source.mutable_progress()->clear_waiting_commit();
    } else if (is_new || WillRetry(source)) {
      Begin(id, source, commit);
    }
    return Save(id, source);
  }
  if (report.log) {
    source.set_log(*report.log);
    source.mutable_progress()->set_skipped_lines(report.skipped_lines);
  }
  if (!report.state && !report.fetch_error && !report.known_hosts &&
      !report.submodules) {
    // A running build's output is not worth a write to the replicated log.
    if (!source.progress().whole_log()) sources_.Edit(id).record = source;
    return;
  }
  source.set_commit(commit);
  if (report.state == Source::FAILED || report.state == Source::DEPLOYED) {
    source.mutable_progress()->set_whole_log(true);
    if (is_new || source.hold() || Building(id) != nullptr)
      OnBuildEnded(id, source, report.state == Source::DEPLOYED);
  } else if (report.state) {
    source.set_state(*report.state);
  }
  Save(id, source);
}

// Nothing was submitted, so a success means that nothing had to change.
void Commits::OnBuildEnded(const std::string& id, Source& source,
                           bool has_succeeded) {
  const absl::Status outcome =
      has_succeeded ? absl::OkStatus() : FailureIn(source.log());
  SetOutcome(outcome, source);
  if (Running(id) == nullptr) return;
  Operation operation = *Running(id);
  if (has_succeeded) {
    operation.clear_steps();
    RecordVersion(operation, source);
  } else if (!source.progress().overlaps()) {
    // Otherwise the failure may be that of the earlier deployment.
    source.mutable_progress()->set_failed_builds(
        source.progress().failed_builds() + 1);
    RetryLater(id, source);
  }
  operations_.Update(operation, outcome);
}

bool Commits::WillRetry(const Source& source) {
  const int failures = source.progress().failed_builds();
  return source.state() == Source::FAILED && source.has_repository() &&
         failures > 0 && failures < kMaxAttempts;
}

void Commits::RetryLater(const std::string& id, const Source& source) {
  if (!WillRetry(source)) return;
  io::Duration delay = kFirstCommitRetry;
  for (int i = 1; i < source.progress().failed_builds(); ++i) delay *= 3;
  sources_.Edit(id).retry = context_.clock.RunAfter(delay, [this, id] {
    Source again = sources_.Find(id)->record;
    if (!WillRetry(again)) return;
    again.set_request(again.request() + 1);
    Begin(id, again, again.commit());
    Save(id, again);
  });
}

void Commits::OnSubmitted(const std::string& id,
                          const std::string& deployment_id) {
  Operation operation = *Building(id);
  operation.mutable_steps()->erase(operation.steps().begin());
  operation.set_deployment(deployment_id);
  for (const auto& [service, spec] : ServicesOf(context_.state.catalog, id)) {
    const auto& container = spec->app()->container;
    if (container && container->image)
      operation.add_images(
          absl::StrCat(service, ": ", ImageToLaunch(*spec, *container->image)));
  }
  operations_.Update(operation);
  Source source = sources_.Find(id)->record;
  source.mutable_progress()->clear_failed_builds();
  source.mutable_progress()->clear_error();
  Save(id, source);
}

absl::StatusOr<bool> Commits::RunStep(Operation& operation) {
  const std::string& id = operation.subject();
  if (Running(id) != &operation)
    return absl::CancelledError("the project no longer follows that commit");
  if (!operation.has_deployment() ||
      context_.state.deployments.contains(operation.deployment()))
    return false;
  Source source = sources_.Find(id)->record;
  if (!operation.has_version()) {
    operation.set_version(0);
    if (AwaitDeployment(context_.state, operation.deployment()).ok())
      RecordVersion(operation, source);
    operations_.Update(operation);
    sources_.Edit(id).confirming_since.reset();
    Save(id, source);
  }
  absl::StatusOr<bool> is_confirmed = Confirm(operation);
  if (is_confirmed.ok() && !*is_confirmed) return false;
  SetOutcome(is_confirmed.status(), source);
  Save(id, source);
  return is_confirmed;
}

absl::StatusOr<bool> Commits::Confirm(const Operation& operation) {
  const State& state = context_.state;
  Sources::Source& source = sources_.Edit(operation.subject());
  if (!source.confirming_since) source.confirming_since = context_.clock.Now();
  absl::StatusOr<bool> outcome = AwaitDeployment(state, operation.deployment());
  if (!source.record.progress().whole_log() &&
      !absl::IsCancelled(outcome.status()) &&
      context_.clock.Now() - *source.confirming_since <
          (outcome.ok() ? kTimeForLogOfSuccess : kTimeForLogOfFailure))
    return false;
  if (!outcome.ok()) return outcome;
  // A deployment ends without these two.
  for (const auto& [id, spec] :
       ServicesOf(state.catalog, operation.subject())) {
    const ServiceVerdict verdict =
        IsScheduled(*spec)
            ? jobs_.VerdictOn(*spec)
            : context_.services->VerdictOn(*state.FindWorkload(id))
                  .value_or(ServiceVerdict());
    if (IsScheduled(*spec) ? verdict.text.empty()
                           : verdict.cause != ServiceCause::kPortTaken)
      continue;
    if (!verdict.HasExpired()) return false;
    return absl::AbortedError(
        absl::StrCat("it runs, except for ", id, ": ", verdict.text));
  }
  return true;
}

// While another deployment runs, the project has no version of the commit yet.
void Commits::RecordVersion(Operation& operation, Source& source) const {
  const std::string& id = operation.subject();
  if (!DeploymentsOf(context_.state, id).empty()) return;
  operation.set_version(projects_.Get(id).current);
  source.mutable_progress()->set_version(operation.version());
}

void Commits::Overrule(const std::string& id) {
  if (sources_.Find(id) == nullptr) return;
  Source source = sources_.Find(id)->record;
  const bool lacks_head =
      source.commit().empty() &&
      (AwaitsHead(id) || !source.progress().former_commit().empty());
  // After a restore, it waits for a request whatever else the user does.
  const std::string waiting =
      source.is_restored() ? "" : source.progress().waiting_commit();
  if (source.hold() ||
      (waiting.empty() &&
       (source.progress().is_cancelled() ||
        (!lacks_head && Building(id) == nullptr && !WillRetry(source)))))
    return;
  CancelRunning(id, kOverruled);
  // After a failed fetch, the next head may be much younger than this command.
  if (lacks_head && !AwaitsHead(id))
    source.set_commit(source.progress().former_commit());
  source.set_request(source.request() + 1);
  SetOutcome(absl::CancelledError(kOverruled), source);
  if (!waiting.empty()) Skip(waiting, source);
  Save(id, source);
}

void Commits::OverruleAllPushes(const std::string& id) {
  if (sources_.Find(id) == nullptr) return;
  Overrule(id);
  ForgetCutShort(id);
  Source source = sources_.Find(id)->record;
  if (!source.has_repository() || source.hold()) return;
  source.mutable_progress()->set_overrules_until(
      io::ToUnixSeconds(context_.clock.WallNow() + kTimeToFindHead));
  Save(id, source);
}

bool Commits::IsOverruling(const Source& source) const {
  // The second bound holds even if the clock has stepped back.
  const int64_t left = source.progress().overrules_until() -
                       io::ToUnixSeconds(context_.clock.WallNow());
  return left > 0 && std::chrono::seconds(left) <= kTimeToFindHead;
}

void Commits::SetPaused(const std::string& id, bool is_paused) {
  if (sources_.Find(id) == nullptr ||
      sources_.Find(id)->record.progress().is_paused() == is_paused)
    return;
  const bool cuts_short = is_paused && (Building(id) != nullptr || IsDue(id));
  if (cuts_short) Overrule(id);
  Source source = sources_.Find(id)->record;
  if (source.progress().is_cut_short() && !source.is_restored())
    return Request(id, source);
  source.mutable_progress()->set_is_paused(is_paused);
  source.mutable_progress()->set_is_cut_short(cuts_short);
  Save(id, source);
}

void Commits::OnStop(const std::string& id) {
  const Sources::Source* source = sources_.Find(id);
  if (source != nullptr && source->record.has_repository() &&
      !source->record.hold())
    SetPaused(id, true);
}

void Commits::OnRequest(const Submitted& submitted) {
  using enum Purpose::Kind;
  const Change& change = *submitted.change;
  const std::string& deployment_id = submitted.deployment_id;
  const Purpose::Kind kind = change.purpose.kind;
  const std::string& project = change.purpose.project;
  if (kind == kCommit) OnSubmitted(project, deployment_id);
  if (kind == kStop) OnStop(project);
  // Otherwise the end of the deployment lets the commits go on.
  if (kind == kStart && change.specs.empty()) SetPaused(project, false);
  if (kind == kRollback || kind == kUndo) OnRollback(project);
  if (kind == kFiles) OnFilesOfUser(project);
  std::set<std::string> changed;
  for (const auto& [service, entry] : change.specs) {
    const std::string id = ProjectOf(entry.after ? entry.after : entry.before);
    if (changed.insert(id).second) PlanAgain(id);
    const Operation* running = Running(id);
    if (running != nullptr && running->deployment() == deployment_id) continue;
    if (entry.before && entry.after && entry.after->instances > 0 &&
        !change.declares_replicas &&
        !ConfigDiffers(*entry.before, *entry.after))
      continue;
    Overrule(id);
    ForgetCutShort(id);
  }
}

// A plan says what a deployment would do to the project as it was then.
void Commits::PlanAgain(const std::string& id) {
  const Sources::Source* source = sources_.Find(id);
  if (source == nullptr || !source->record.hold()) return;
  Source::Progress wish;
  wish.set_replaces_volumes(source->record.progress().replaces_volumes());
  Request(id, source->record, wish);
}

void Commits::OnFilesOfUser(const std::string& id) {
  if (sources_.Find(id) == nullptr) return;
  if (sources_.Find(id)->record.has_repository()) return;
  Overrule(id);
  Source source = sources_.Find(id)->record;
  if (source.hold() || source.state() == Source::DEPLOYED) return;
  source.set_is_obsolete(true);
  Save(id, source);
}

// An earlier end of the pause would let a commit supersede the start. A start
// that is rolled back may leave services stopped, so its rollback decides.
void Commits::OnDeploymentEnded(const DeploymentPlan& plan) {
  if (!context_.state.outcomes.back().rollback_id.empty()) return;
  for (const auto& [service, entry] : plan.change->specs) {
    const RunSpecPtr now = context_.state.catalog.FindSpec(service);
    if (!now || now->instances == 0) continue;
    const std::string project = ProjectOf(now);
    const bool was_stopped = (entry.before && entry.before->instances == 0) ||
                             (!plan.rollback_of.empty() &&
                              projects_.Get(project).stopped.contains(service));
    if (was_stopped && !HasStoppedService(project)) SetPaused(project, false);
  }
}

// A user may start the database alone for its maintenance.
bool Commits::HasStoppedService(const std::string& id) const {
  return std::ranges::any_of(projects_.Get(id).stopped, [&](const auto& each) {
    const RunSpecPtr spec = context_.state.catalog.FindSpec(each.first);
    return spec && spec->instances == 0 && !RunsOnce(*spec);
  });
}

void Commits::ForgetCutShort(const std::string& id) {
  if (sources_.Find(id) == nullptr ||
      !sources_.Find(id)->record.progress().is_cut_short())
    return;
  Source source = sources_.Find(id)->record;
  source.mutable_progress()->clear_is_cut_short();
  Save(id, source);
}

void Commits::OnRollback(const std::string& id) {
  if (sources_.Find(id) == nullptr) return;
  OverruleAllPushes(id);
  Source source = sources_.Find(id)->record;
  // A commit that was cancelled has never run.
  source.mutable_progress()->set_is_rolled_back(
      !source.commit().empty() && !source.progress().is_cancelled());
  Save(id, source);
}

// A rollback may fail, or return to the commit's own version.
bool Commits::IsRolledBack(const std::string& id) const {
  const Source& source = sources_.Find(id)->record;
  return source.progress().is_rolled_back() &&
         (projects_.Get(id).current != source.progress().version() ||
          projects_.Get(id).restoring.number != 0);
}

const records::Operation* Commits::Running(const std::string& id) const {
  const Sources::Source* source = sources_.Find(id);
  if (source == nullptr) return nullptr;
  const auto found =
      operations_.all().find(source->record.progress().operation());
  return found != operations_.all().end() &&
                 found->second.state() == Operation::RUNNING
             ? &found->second
             : nullptr;
}

const records::Operation* Commits::Building(const std::string& id) const {
  const Operation* running = Running(id);
  return running != nullptr && !running->has_deployment() ? running : nullptr;
}

bool Commits::AwaitsHead(const std::string& id) const {
  const Sources::Source* source = sources_.Find(id);
  return source != nullptr && source->record.state() == Source::WAITING &&
         !source->record.hold() &&
         (!source->record.progress().former_commit().empty() ||
          projects_.Get(id).current != 0);
}

bool Commits::IsDue(const std::string& id) const {
  const Sources::Source* source = sources_.Find(id);
  return AwaitsHead(id) ||
         (source != nullptr && !source->record.hold() &&
          (WillRetry(source->record) ||
           (!source->record.progress().waiting_commit().empty() &&
            !source->record.progress().is_paused() &&
            !source->record.is_restored())));
}

std::string Commits::NewestCommit(const std::string& id) const {
  const Source& source = sources_.Find(id)->record;
  const std::string& waiting = source.progress().waiting_commit();
  return waiting.empty() ? source.commit() : waiting;
}

// The follower's command gives up on a definition that cannot run.
bool Commits::IsBusy(const std::string& id) const {
  const Operation* running = Running(id);
  if (running == nullptr || !running->has_deployment()) return false;
  if (io::ToUnixSeconds(context_.clock.WallNow()) - running->started_at() >
      kMaxBusyTime / std::chrono::seconds(1))
    return false;
  return !context_.state.deployments.contains(running->deployment()) ||
         (!sources_.Find(id)->record.progress().whole_log() &&
          HeldServices(id).empty());
}

std::vector<std::string> Commits::HeldServices(const std::string& id) const {
  std::vector<std::string> held;
  const auto& all = context_.state.workloads;
  for (auto each = all.lower_bound(id + "/");
       each != all.end() && each->first.starts_with(id + "/"); ++each) {
    const Workload& workload = each->second;
    if (workload.AwaitsPromotion() &&
        workload.canary->phase == Canary::Phase::kHeld &&
        !CanaryPolicyOf(*workload.active).promote_after)
      held.push_back(each->first);
  }
  return held;
}

void Commits::CancelRunning(const std::string& id, const std::string& reason) {
  if (const Operation* running = Running(id))
    operations_.Update(*running, absl::CancelledError(reason));
}

void Commits::Save(const std::string& id, Source& source) {
  source.mutable_progress()->set_request(source.request());
  source.mutable_progress()->set_commit(source.commit());
  source.mutable_progress()->set_state(source.state());
  sources_.Save(id, source);
}

}  // namespace quorate::marathon
