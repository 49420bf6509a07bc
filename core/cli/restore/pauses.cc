#include "core/cli/restore/pauses.h"

#include <algorithm>
#include <chrono>
#include <initializer_list>
#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/message.h"
#include "core/chronos/job/job.pb.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/one_off.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/projects/records/project.h"
#include "core/marathon/projects/records/project.pb.h"
#include "core/marathon/projects/source.pb.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"
#include "core/marathon/state/storage/load.h"
#include "core/marathon/volumes/transfer.pb.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/followers.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

namespace keys = marathon::keys;
namespace records = marathon::records;
using absl::StrCat;
using problems::Remedy;

constexpr size_t kMaxNamesInPause = 20;
constexpr io::Duration kRetentionOfDeleted = std::chrono::weeks(1);

// By the rest of their keys.
template <typename Record>
absl::StatusOr<std::map<std::string, Record>> RecordsBelow(
    const store::State& stored, absl::string_view prefix) {
  std::map<std::string, Record> found;
  for (const auto& [key, bytes] : store::WithPrefix(stored, prefix)) {
    if (!found[key.substr(prefix.size())].ParseFromString(bytes)) {
      return absl::DataLossError(StrCat("cannot read the backup's record '",
                                        key, "'; use another backup"));
    }
  }
  return found;
}

void EraseBelow(std::initializer_list<absl::string_view> prefixes,
                store::State& stored) {
  for (const absl::string_view prefix : prefixes) {
    const auto range = store::WithPrefix(stored, prefix);
    stored.erase(range.begin(), range.end());
  }
}

// This makes new versions, so each app's history has its former count.
absl::StatusOr<marathon::Change> ScaleToZero(io::WallTime now,
                                             marathon::State& state,
                                             store::State& stored) {
  marathon::InstanceCounts counts;
  for (const auto& [id, spec] : state.catalog.specs()) {
    if (spec->instances > 0) counts[id] = 0;
  }
  if (counts.empty()) return marathon::Change();
  ASSIGN_OR_RETURN(marathon::Change change,
                   Scale(state.catalog, counts,
                         marathon::NextVersion(state.catalog.version(), now)));
  state.catalog.Apply(change);
  const std::string version = marathon::FormatTimestamp(change.version);
  stored[StrCat(keys::kChange, version)] = EncodeChange(change);
  for (const auto& [id, group] : change.groups) {
    if (group.after)
      stored[StrCat(keys::kGroup, id)] = EncodeGroup(*group.after);
  }
  for (const auto& [id, spec] : change.specs)
    stored[StrCat(keys::kSpec, id, "@", version)] = EncodeSpec(*spec.after);
  return change;
}

// Leaves what the deployments would leave at their ends, when no task runs.
void SettleWorkloads(io::WallTime now, marathon::State& state,
                     store::State& stored) {
  using Goal = marathon::Reservation::Goal;
  EraseBelow({keys::kInstance, keys::kPlan, keys::kStep}, stored);
  for (auto& [id, each] : state.reservations) {
    const marathon::Workload* user = state.FindWorkload(each.spec_id);
    if (each.goal == Goal::kRelease || each.retained()) continue;
    each.goal = Goal::kKeep;
    if (user != nullptr && user->active && !state.catalog.FindSpec(user->id)) {
      each.spec = user->active;
      each.expires_at = now + kRetentionOfDeleted;
    }
    stored[StrCat(keys::kReservation, id)] = EncodeReservation(each);
  }
  for (auto& [id, workload] : state.workloads) {
    const marathon::RunSpecPtr spec = state.catalog.FindSpec(id);
    marathon::Workload settled{.active = spec,
                               .pinned_images = workload.pinned_images,
                               .time_to_readiness = workload.time_to_readiness,
                               .completed_config = workload.completed_config,
                               .created_at = workload.created_at,
                               .completed_at = workload.completed_at};
    settled.service_record.was_reachable =
        workload.service_record.was_reachable;
    stored[StrCat(keys::kWorkload, id)] = EncodeWorkload(settled, spec.get());
  }
}

absl::Status RecordStops(const marathon::Change& change, store::State& stored,
                         backup::Trial& trial) {
  constexpr char kPrefix[] = "project:";
  ASSIGN_OR_RETURN(auto all, RecordsBelow<records::Project>(stored, kPrefix));
  std::map<std::string, std::string> lines;  // By the id of a project or app.
  for (const auto& [id, spec] : change.specs) {
    const std::string project = marathon::ProjectOf(spec.before);
    if (id.ends_with(wire::kFollowerSuffix)) {
      const absl::string_view name = marathon::ParentId(id).substr(1);
      lines[id] = StrCat("the Git follower of ", name, ": ",
                         Advice(Remedy::kDeployHead, name));
    } else if (!project.empty()) {
      records::Project::Count& count = *all[project].add_stopped();
      count.set_id(id);
      count.set_instances(spec.before->instances);
      lines[project] =
          StrCat("the services and jobs of ", project.substr(1), ": ",
                 Advice(Remedy::kStartProject, project.substr(1)));
    } else if (!IsOneOff(*spec.before)) {
      lines[id] = StrCat("the app ", id, ", which had ", spec.before->instances,
                         ": 'mesos scale APP N'");
    }
  }
  for (const auto& [id, line] : lines) {
    backup::Trial::Stopped& stopped = *trial.add_stopped();
    stopped.set_id(id);
    stopped.set_text(line);
  }
  for (const auto& [id, project] : all)
    stored[kPrefix + id] = project.SerializeAsString();
  return absl::OkStatus();
}

// Each plan keeps its repository and its history, which a restore needs.
absl::Status EndBackupSchedules(store::State& stored, backup::Trial& trial) {
  constexpr char kPlans[] = "backups:", kScopes[] = "backup-scope:";
  using Plan = records::BackupPlan;
  ASSIGN_OR_RETURN(auto plans, RecordsBelow<Plan>(stored, kPlans));
  ASSIGN_OR_RETURN(const auto scopes, RecordsBelow<Plan>(stored, kScopes));
  std::set<std::string> names, covered;
  for (const auto& [id, scope] : scopes) {
    ProtectRepository(scope.settings().repository(), trial);
    names.insert(id);
  }
  EraseBelow({kScopes}, stored);
  for (const auto& [key, plan] : plans) {
    ProtectRepository(plan.settings().repository(), trial);
    if (plan.settings().every_seconds() == 0) continue;
    if (!plan.has_scope()) names.insert(key);
    for (const Plan::Series& each : plan.series())
      covered.insert(each.replica_volumes().begin(),
                     each.replica_volumes().end());
  }
  for (auto& [key, plan] : plans) {
    plan.clear_scope();
    plan.mutable_settings()->clear_every_seconds();
    // Without its service's schedule, a replica's older plan would prevail.
    if (covered.contains(key)) plan.mutable_settings()->clear_every_replica();
    stored[kPlans + key] = plan.SerializeAsString();
  }
  NotePause("the backups of", names,
            "'mesos volume backup NAME --every=TIME' with another --repository",
            trial);
  return absl::OkStatus();
}

// The trial gets a framework id and a name for its backups of its own. Even at
// a wrong master or repository, it is then not taken for the original.
absl::Status MarkAsTrial(const std::string& framework_id, store::State& stored,
                         backup::Trial& trial) {
  ASSIGN_OR_RETURN(const auto transfers,
                   RecordsBelow<records::Transfer>(stored, "transfer:"));
  ASSIGN_OR_RETURN(auto marks,
                   RecordsBelow<backup::Trial>(stored, backup::kTrialKey));
  backup::Trial& mark = marks[""];
  const auto name = stored.extract("backup-cluster");
  if (!mark.has_original_name())
    mark.set_original_name(name ? name.mapped()
                                : http::PercentEncode(framework_id));
  stored[std::string(keys::kFramework)] = marathon::EncodeFramework("");
  for (const auto& [id, each] : transfers) {
    ProtectRepository(each.settings().repository(), trial);
    mark.set_last_transfer(std::max(mark.last_transfer(), each.number()));
  }
  *mark.mutable_repositories() = trial.repositories();
  stored[backup::kTrialKey] = mark.SerializeAsString();
  return absl::OkStatus();
}

}  // namespace

absl::Status PauseMarathon(io::WallTime now, store::State& stored,
                           backup::Trial& trial) {
  marathon::State state;
  RETURN_IF_ERROR(LoadState(stored, state));
  ASSIGN_OR_RETURN(const auto change, ScaleToZero(now, state, stored));
  SettleWorkloads(now, state, stored);
  RETURN_IF_ERROR(RecordStops(change, stored, trial));
  RETURN_IF_ERROR(EndBackupSchedules(stored, trial));
  EraseBelow({keys::kUnrecorded, "operation:", "balancer:", "name-server:"},
             stored);
  if (stored.contains("acme")) {
    stored.emplace(keys::kOrdersPaused, "");
    trial.add_pauses("orders of certificates: 'mesos https enable'");
  }
  if (const auto address = stored.extract(std::string(keys::kFloatingAddress));
      address && !address.mapped().empty()) {
    NotePause("the floating address", {address.mapped()},
              "'mesos balancer --floating-address=IP' with another address",
              trial);
  }
  return MarkAsTrial(state.framework_id, stored, trial);
}

absl::Status PauseChronos(store::State& stored, backup::Trial& trial) {
  constexpr char kPrefix[] = "job/";
  ASSIGN_OR_RETURN(auto jobs,
                   RecordsBelow<chronos::JobDefinition>(stored, kPrefix));
  // Even a finished run has the address of its agent.
  EraseBelow({"framework_id", "run/", "orphan/", "notification/"}, stored);
  stored.emplace(backup::kTrialKey, "");
  std::set<std::string> names;
  for (auto& [name, job] : jobs) {
    if (!job.disabled() && job.service_task().empty()) names.insert(name);
    job.set_disabled(true);
    job.clear_service_digest();  // Marathon then sends a project's job again.
    stored[kPrefix + name] = job.SerializeAsString();
  }
  NotePause("jobs", names,
            "'mesos deploy' with the output of 'mesos show JOB --json', "
            "without its field 'disabled'",
            trial);
  return absl::OkStatus();
}

absl::StatusOr<std::map<std::string, std::string>> FollowedCommits(
    const store::State& stored) {
  ASSIGN_OR_RETURN(const auto sources,
                   RecordsBelow<records::Source>(stored, "source:/"));
  std::map<std::string, std::string> commits;
  for (const auto& [name, each] : sources) {
    if (each.has_repository() && !each.hold() && !each.commit().empty())
      commits[name] = each.commit();
  }
  return commits;
}

void NotePause(absl::string_view what, const std::set<std::string>& names,
               absl::string_view how_to_start, backup::Trial& trial) {
  if (names.empty()) return;
  std::vector<std::string> shown(names.begin(), names.end());
  if (shown.size() > kMaxNamesInPause) {
    shown.resize(kMaxNamesInPause);
    shown.push_back(StrCat(names.size() - kMaxNamesInPause, " more"));
  }
  trial.add_pauses(
      StrCat(what, " ", absl::StrJoin(shown, ", "), ": ", how_to_start));
}

void ProtectRepository(absl::string_view location, backup::Trial& trial) {
  const std::string canonical = backup::CanonicalLocation(location);
  if (!location.empty() &&
      std::ranges::count(trial.repositories(), canonical) == 0)
    trial.add_repositories(canonical);
}

}  // namespace quorate::cli
