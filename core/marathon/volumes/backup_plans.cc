#include "core/marathon/volumes/backup_plans.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <functional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"
#include "core/coordination/backup/schedule.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/volumes/repository.h"
#include "core/protocol/monitoring/exposition.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using SeriesHistory = records::BackupPlan::Series;

constexpr absl::string_view kBackupScopeKey = "backup-scope:";
constexpr char kBackupClusterKey[] = "backup-cluster";
constexpr char kBackupCopyKey[] = "backup-copy";
// Each attempt may stop the app, so a period has few of them.
constexpr int kBackupAttemptsPerPeriod = 4;
constexpr int64_t kMaxClockStepSeconds = 60;

absl::Status LoadBackupPlans(const store::State& stored,
                             absl::string_view prefix,
                             BackupPlans::Plans& plans) {
  for (const auto& [key, bytes] : store::WithPrefix(stored, prefix)) {
    if (!plans[key.substr(prefix.size())].ParseFromString(bytes))
      return absl::DataLossError("cannot load Marathon's record '" + key + "'");
  }
  return absl::OkStatus();
}

const records::BackupPlan& FindBackupPlan(const BackupPlans::Plans& plans,
                                          const std::string& key) {
  const auto it = plans.find(key);
  return it == plans.end() ? records::BackupPlan::default_instance()
                           : it->second;
}

void SetBackupSettings(const records::BackupSettings& settings, int64_t now,
                       records::BackupPlan& plan) {
  const records::BackupSettings& known = plan.settings();
  const int64_t every = settings.every_seconds();
  if (known.repository() != settings.repository()) plan.clear_series();
  if (known.every_seconds() != every ||
      known.has_at_seconds() != settings.has_at_seconds() ||
      known.at_seconds() != settings.at_seconds()) {
    const bool is_aligned = every > 0 && settings.has_at_seconds();
    plan.set_since(is_aligned
                       ? backup::FirstPeriod(every, settings.at_seconds(), now)
                       : now);
  }
  *plan.mutable_settings() = settings;
}

backup::Schedule ScheduleOfPlan(const records::BackupPlan& plan) {
  return backup::Schedule::OfVolume(plan.settings().every_seconds(),
                                    plan.since());
}

void ListKeptBackups(const records::Transfer& made, SeriesHistory& history) {
  const auto& ids = *history.mutable_backups() = made.kept_backups();
  history.mutable_foreign_backups()->Assign(
      ids.begin(), ids.begin() + std::min(made.foreign_count(), ids.size()));
}

template <typename Predicate>
void ForgetEmptiedVolumes(SeriesHistory& history, Predicate is_filled) {
  auto& names = *history.mutable_emptied_volumes();
  names.erase(std::remove_if(names.begin(), names.end(), is_filled),
              names.end());
}

bool CopiesVolume(const records::Transfer& transfer, const std::string& name) {
  return name == transfer.volume() ||
         std::ranges::count(transfer.companions(), name) > 0;
}

}  // namespace

const std::string& PlanOf(const records::Transfer& transfer) {
  return transfer.has_plan() ? transfer.plan() : transfer.volume();
}

const std::string& BackupSeriesOf(const records::Transfer& transfer) {
  return transfer.has_plan() ? transfer.plan() : transfer.series();
}

std::string AttemptOf(const records::Transfer& transfer) {
  return transfer.restarts() == 0
             ? transfer.id()
             : absl::StrCat(transfer.id(), "-", transfer.restarts() + 1);
}

const std::string& BackupIdOf(const records::Transfer& transfer) {
  return transfer.has_backup() ? transfer.backup() : transfer.id();
}

absl::Status BackupPlans::Load(const store::State& stored) {
  RETURN_IF_ERROR(LoadBackupPlans(stored, kBackupsKey, plans_));
  RETURN_IF_ERROR(LoadBackupPlans(stored, kBackupScopeKey, scopes_));
  if (stored.contains(kBackupClusterKey))
    cluster_ = stored.at(kBackupClusterKey);
  if (stored.contains(kBackupCopyKey)) copy_ = stored.at(kBackupCopyKey);
  return absl::OkStatus();
}

const records::BackupPlan& BackupPlans::Of(const std::string& key) const {
  return FindBackupPlan(plans_, key);
}

const records::BackupPlan& BackupPlans::OfScope(const std::string& id) const {
  return FindBackupPlan(scopes_, id);
}

const SeriesHistory& BackupPlans::HistoryOf(const std::string& key,
                                            const std::string& series) const {
  const auto& all = Of(key).series();
  const auto it = std::ranges::find(all, series, &SeriesHistory::id);
  return it == all.end() ? SeriesHistory::default_instance() : *it;
}

bool BackupPlans::IsDue(const std::string& key,
                        const VolumeSeries& series) const {
  const records::BackupPlan& plan = Of(key);
  const int64_t every = plan.settings().every_seconds();
  if (every == 0 || series.deleted || !series.has_data) return false;
  const int64_t now = context_.WallSeconds();
  const SeriesHistory& history = HistoryOf(key, series.id);
  return ScheduleOfPlan(plan).IsDue(history.last_success(), now) &&
         std::abs(now - history.last_failure()) >=
             every / kBackupAttemptsPerPeriod;
}

int64_t BackupPlans::LastTimeOf(const std::string& key,
                                const VolumeSeries& series) const {
  const SeriesHistory& history = HistoryOf(key, series.id);
  return history.has_last_success()
             ? history.last_success()
             : std::max(Of(key).since(), EpochSeconds(series.created_at));
}

bool BackupPlans::IsOverdue(const std::string& key,
                            const VolumeSeries& series) const {
  const int64_t every = Of(key).settings().every_seconds();
  const VolumeCopy* copy = context_.engine.state.FindVolume(key);
  if (copy != nullptr && AwaitsImport(*copy)) return false;
  return every > 0 && !series.deleted &&
         ScheduleOfPlan(Of(key)).IsOverdue(LastTimeOf(key, series),
                                           context_.WallSeconds());
}

int64_t BackupPlans::ClockOffset() const {
  return context_.WallSeconds() -
         (context_.Now() - io::Instant()) / std::chrono::seconds(1);
}

// The jump to the clock of a new leader shows only in the gap that it leaves.
bool BackupPlans::IsUntimely(const records::Transfer& backup) const {
  const std::string& series = BackupSeriesOf(backup);
  const SeriesHistory& history = HistoryOf(PlanOf(backup), series);
  if (!backup.scheduled() || !history.has_last_success()) return false;
  const int64_t offset =
      offsets_.contains(series) ? offsets_.at(series) : first_offset_;
  return std::abs(ClockOffset() - offset) > kMaxClockStepSeconds ||
         ScheduleOfPlan(Of(PlanOf(backup)))
             .IsUntimely(history.last_success(), context_.WallSeconds());
}

std::string BackupPlans::Metrics() const {
  std::map<std::string, int64_t> ages;
  for (const auto& [key, plan] : plans_) {
    if (ages.size() == monitoring::kMaxLabelValues) break;
    for (const VolumeSeries& each : SeriesOfPlan(key)) {
      const int64_t age = context_.WallSeconds() - LastTimeOf(key, each);
      if (!each.deleted) ages[key] = std::max(ages[key], std::abs(age));
    }
  }
  monitoring::Exposition out;
  out.StartFamily("marathon_volume_backup_age_seconds", "gauge",
                  "The time since the last backup of the volume, or of the "
                  "instance that has waited longest.");
  for (const auto& [key, age] : ages)
    out.AddSample({{"volume", key}}, static_cast<double>(age));
  out.StartFamily("marathon_volume_backup_period_seconds", "gauge",
                  "The period of the volume's schedule, or 0 without one.");
  for (const auto& [key, age] : ages) {
    out.AddSample({{"volume", key}},
                  static_cast<double>(Of(key).settings().every_seconds()));
  }
  return out.Take();
}

// In a directory, each host of an inherited schedule may need a repository.
bool BackupPlans::MayCreateRepository(const records::Transfer& backup) const {
  const records::BackupPlan& plan = Of(PlanOf(backup));
  const std::string& location = backup.settings().repository();
  return location != plan.settings().repository() ||
         location != plan.created_repository() ||
         (plan.has_scope() && IsDirectory(location) &&
          !HistoryOf(PlanOf(backup), BackupSeriesOf(backup))
               .has_last_success());
}

bool BackupPlans::MayBeLocal(const std::string& location) const {
  const std::string path =
      absl::StrCat(absl::StripPrefix(location, "local:"), "/");
  return IsDirectory(location) &&
         std::ranges::none_of(context_.engine.options.shared_paths,
                              [&](const std::string& shared) {
                                return path.starts_with(absl::StrCat(
                                    absl::StripSuffix(shared, "/"), "/"));
                              });
}

void BackupPlans::WarnOfBackupsLeftBehind(records::Transfer& move,
                                          const Agent& from) {
  for (auto& [key, plan] : plans_) {
    if (!MayBeLocal(plan.settings().repository())) continue;
    for (SeriesHistory& history : *plan.mutable_series()) {
      if (history.backups().empty() ||
          (history.id() != move.series() && !CopiesVolume(move, history.id()) &&
           !CopiesVolume(move, history.last_volume())))
        continue;
      if (!history.has_host()) {
        history.set_host(from.name());
        Save(key);
      }
      move.add_warnings(absl::StrCat(
          "the backups of ", SubjectOfPlan(key), " are in a directory of ",
          history.host(),
          ", and do not move; unless the hosts share it, copy it to the new "
          "host or choose another --repository, or further backups fail"));
    }
  }
}

std::string BackupPlans::HintAtHostOfBackups(
    const records::Transfer& transfer) const {
  const std::string& location = transfer.settings().repository();
  const std::string& host =
      HistoryOf(PlanOf(transfer), BackupSeriesOf(transfer)).host();
  if (host.empty() || !MayBeLocal(location) ||
      location != Of(PlanOf(transfer)).settings().repository())
    return "";
  return absl::StrCat("; the last backup went to that directory on ", host,
                      ", so copy it from there",
                      transfer.kind() == transfer.RESTORE
                          ? ", or add --to=" + host
                          : ", or choose another --repository");
}

void BackupPlans::BecomeNewCopy() {
  int64_t former = 0;
  if (!absl::SimpleAtoi(copy_, &former)) former = 0;
  copy_ = absl::StrCat(std::max(former + 1, context_.WallSeconds()));
  context_.engine.journal.Put(kBackupCopyKey, copy_);
}

void BackupPlans::OnVolumeCreated(const std::string& name) {
  inherited_for_.reset();
  for (auto& [key, plan] : plans_) {
    for (SeriesHistory& history : *plan.mutable_series()) {
      const int64_t mentions =
          (key == name) + std::ranges::count(history.companions(), name) +
          std::ranges::count(history.replica_volumes(), name);
      if (mentions == 0 ||
          std::ranges::count(history.emptied_volumes(), name) > 0)
        continue;
      history.add_emptied_volumes(name);
      Save(key);
    }
  }
}

// The name is Marathon's first framework id, and not a random one, so that a
// store which is restored from before the first backup arrives at the same.
records::BackupOwner BackupPlans::OwnerOf(const std::string& key,
                                          const std::string& series,
                                          const std::string& repository) {
  if (Context& engine = context_.engine; cluster_.empty()) {
    const std::string& id = engine.state.framework_id;
    cluster_ = id.empty() ? engine.random.Uuid() : http::PercentEncode(id);
    engine.journal.Put(kBackupClusterKey, cluster_);
  }
  const SeriesHistory& history = HistoryOf(key, series);
  records::BackupOwner owner;
  owner.set_cluster(cluster_);
  owner.set_copy(copy_);
  *owner.mutable_foreign() = history.foreign_backups();
  for (const std::string& id : history.backups()) {
    if (std::ranges::count(owner.foreign(), id) == 0) owner.add_own(id);
  }
  // Any cluster's backups may have the empty origin, so it counts as this
  // cluster's only in the plan's own repository.
  if (!owner.own().empty() && (!history.origin().empty() ||
                               repository == Of(key).settings().repository()))
    owner.set_origin(history.origin());
  return owner;
}

void BackupPlans::ChooseOrigin(records::Transfer& backup) {
  const std::string& key = PlanOf(backup);
  *backup.mutable_owner() =
      OwnerOf(key, BackupSeriesOf(backup), backup.settings().repository());
  if (backup.settings().every_seconds() > 0 && !backup.single()) {
    records::BackupPlan plan = Of(key);
    SetBackupSettings(backup.settings(), backup.started_at(), plan);
    backup.set_period(ScheduleOfPlan(plan).PeriodAt(context_.WallSeconds()));
  }
  const SeriesHistory& history = HistoryOf(key, BackupSeriesOf(backup));
  if (backup.settings().repository() != Of(key).settings().repository()) {
    // Nothing is recorded of such a single backup, so all have one origin.
    backup.set_origin(backup.single() ? "" : backup.id());
  } else if (std::ranges::any_of(history.emptied_volumes(),
                                 std::bind_front(CopiesVolume, backup))) {
    backup.set_origin(backup.id() + kEmptiedSuffix);
    backup.add_warnings(
        "a volume has begun empty since the last backup, so the earlier "
        "backups are kept for good");
  } else {
    backup.set_origin(history.backups().empty() ? backup.id()
                                                : history.origin());
  }
}

void BackupPlans::Remember(const records::Transfer& backup) {
  if (backup.has_scope() && backup.settings().every_seconds() > 0) {
    return ScheduleScope(backup.scope(), backup.settings(),
                         backup.started_at());
  }
  records::BackupPlan& plan = plans_[PlanOf(backup)];
  SetBackupSettings(backup.settings(), backup.started_at(), plan);
  plan.clear_scope();
  inherited_for_.reset();
}

void BackupPlans::OnBackupEnded(const records::Transfer& backup) {
  // A period is done once its backup is complete. A later failure, as in the
  // removal of old ones, is only reported.
  const bool succeeded = backup.state() == records::Transfer::SUCCEEDED ||
                         (backup.scheduled() && !backup.kept_backups().empty());
  const std::string& key = PlanOf(backup);
  // A backup that fails at its end is complete, and may have removed old ones.
  if (!succeeded && !backup.kept_backups().empty() && plans_.contains(key) &&
      Of(key).settings().repository() == backup.settings().repository()) {
    for (SeriesHistory& each : *plans_.at(key).mutable_series()) {
      if (each.id() == BackupSeriesOf(backup) && !each.backups().empty())
        ListKeptBackups(backup, each);
    }
    Save(key);
  }
  if (!succeeded && !backup.scheduled()) return;
  if (!backup.single() && !backup.scheduled()) Remember(backup);
  if (!plans_.contains(key) ||
      Of(key).settings().repository() != backup.settings().repository())
    return;
  auto& all = *plans_.at(key).mutable_series();
  const auto existing = SeriesOfPlan(key);
  for (auto it = all.begin(); it != all.end();) {
    it = it->id() == key ||
                 std::ranges::count(existing, it->id(), &VolumeSeries::id) > 0
             ? it + 1
             : all.erase(it);
  }
  const auto known =
      std::ranges::find(all, BackupSeriesOf(backup), &SeriesHistory::id);
  SeriesHistory& history = known == all.end() ? *all.Add() : *known;
  history.set_id(BackupSeriesOf(backup));
  history.set_last_error(backup.error());
  history.set_last_order(std::max(history.last_order(), backup.order()));
  if (succeeded) {
    plans_.at(key).set_created_repository(backup.settings().repository());
    history.set_has_rival(backup.found_rival());
    if (history.backups().empty()) history.set_origin(backup.origin());
    ListKeptBackups(backup, history);
    // The damaged part is checked again until it is repaired.
    history.set_checks(backup.check_number() + (backup.found_damage() ? 0 : 1));
    if (backup.found_damage()) history.set_last_error(kDamageBesideBackup);
  }
  if (succeeded && !backup.doubtful()) {
    offsets_[history.id()] = ClockOffset();
    NoteGoodBackup(backup, history);
  } else {
    history.set_last_failure(backup.finished_at());
    if (succeeded) history.set_last_error("its replica was not healthy");
  }
  Save(key);
}

void BackupPlans::NoteGoodBackup(const records::Transfer& backup,
                                 SeriesHistory& history) const {
  history.set_last_success(backup.finished_at());
  history.set_original_layout(backup.original_layout());
  history.set_same_disk(backup.same_disk());
  if (!backup.single()) history.set_stopped_users(backup.has_stopped_seconds());
  if (!backup.single() || !backup.settings().only())
    *history.mutable_companions() = backup.companions();
  *history.mutable_warnings() = backup.warnings();
  history.set_origin(backup.origin());
  const State& state = context_.engine.state;
  for (const VolumeSeries& each : SeriesOf(state, backup.volume())) {
    if (each.copy == backup.source()) history.set_host(each.agent->name());
  }
  const RunSpecPtr app =
      backup.has_plan() ? state.catalog.FindSpec(backup.service()) : nullptr;
  // A replica that is healthy beside the one that was backed up has its data.
  ForgetEmptiedVolumes(history, [&](const std::string& name) {
    return CopiesVolume(backup, name) ||
           (app && ReplicaServes(*state.FindWorkload(app->id), name));
  });
  if (!app) return;
  history.set_last_volume(backup.volume());
  history.clear_replica_volumes();
  for (const VolumeCopy* copy : CopiesOfReplicas(state, *app))
    history.add_replica_volumes(copy->name);
}

// The next backups continue those before the restored one.
void BackupPlans::OnRestored(const records::Transfer& restore) {
  const auto plan = plans_.find(PlanOf(restore));
  if (plan == plans_.end() ||
      plan->second.settings().repository() != restore.settings().repository())
    return;
  for (SeriesHistory& history : *plan->second.mutable_series()) {
    if (history.id() != BackupSeriesOf(restore)) continue;
    history.set_origin(restore.origin());
    ForgetEmptiedVolumes(history, std::bind_front(CopiesVolume, restore));
    // A failure while the volume was lost need not delay the next attempt.
    history.clear_last_failure();
  }
  Save(plan->first);
}

void BackupPlans::ScheduleScope(const std::string& id,
                                const records::BackupSettings& settings,
                                int64_t now) {
  SetBackupSettings(settings, now, scopes_[id]);
  context_.engine.journal.Put(absl::StrCat(kBackupScopeKey, id),
                              scopes_.at(id).SerializeAsString());
  inherited_for_.reset();
  Inherit();
}

bool BackupPlans::UnscheduleScope(const std::string& id) {
  if (scopes_.erase(id) == 0) return false;
  context_.engine.journal.Erase(absl::StrCat(kBackupScopeKey, id));
  inherited_for_.reset();
  Inherit();
  return true;
}

bool BackupPlans::Unschedule(const std::string& key) {
  if (Of(key).settings().every_seconds() == 0) return false;
  plans_.at(key).mutable_settings()->clear_every_seconds();
  Save(key);
  inherited_for_.reset();
  return true;
}

void BackupPlans::Save(const std::string& key) {
  context_.engine.journal.Put(std::string(kBackupsKey) + key,
                              plans_.at(key).SerializeAsString());
}

}  // namespace quorate::marathon
