#include "core/master/problems/cluster_backups.h"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/schedule.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/host_records.h"
#include "core/protocol/problems/second_copy.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

using problems::BackupSchedule;

constexpr size_t kMaxBackupScheduleBytes = 16 << 10;

auto SchedulesOfHosts(const registry::RegistryState& state) {
  return registry::ReadRecords<BackupSchedule>(state,
                                               backup::kHostSchedulePrefix);
}

auto ScheduleOfCluster(const registry::RegistryState& state) {
  return registry::ReadRecord<BackupSchedule>(state, backup::kClusterSchedule);
}

bool IsCurrentHost(const registry::RegistryState& state,
                   const std::string& name) {
  return state.hosts().contains(name) && !state.hosts().at(name).has_removed();
}

bool HasBackupSchedule(const registry::RegistryState& state) {
  return ScheduleOfCluster(state) ||
         std::ranges::any_of(SchedulesOfHosts(state), [&](const auto& each) {
           return IsCurrentHost(state, each.first);
         });
}

int64_t AgeOfClusterBackup(Context& context, const BackupSchedule& schedule) {
  return std::abs(UnixSecondsOf(context) - schedule.last_success());
}

bool IsRecentBackup(Context& context, const BackupSchedule& schedule) {
  return !backup::Schedule::OfCluster(schedule.every_seconds())
              .IsOverdue(schedule.last_success(), UnixSecondsOf(context));
}

std::string LastBackupText(Context& context, const BackupSchedule& schedule) {
  return absl::StrCat("the last one is ",
                      absl::FormatDuration(
                          absl::Seconds(AgeOfClusterBackup(context, schedule))),
                      " old");
}

void GetBackupSchedule(Context& context, const http::Request&,
                       http::Responder responder) {
  const registry::RegistryState& state = context.registry->state();
  const auto stored = ScheduleOfCluster(state);
  bool is_recent = stored && IsRecentBackup(context, *stored);
  for (const auto& [name, schedule] : SchedulesOfHosts(state))
    is_recent |= IsRecentBackup(context, schedule);
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("possible").Bool(!state.hosts().empty());
  out.Key("scheduled").Bool(HasBackupSchedule(state));
  out.Key("recent").Bool(is_recent);
  // One host takes each backup.
  out.Key("host").String(HostNameAt(state, context.info.hostname()));
  if (stored) {
    out.Key("settings").String(stored->settings());
    out.Key("lastSuccess").Int(stored->last_success());
    if (stored->removal_failed()) out.Key("removalFailed").Bool(true);
    if (stored->has_rival()) out.Key("secondCopy").Bool(true);
  }
  out.EndObject();
  responder.Send(http::Response::Json(std::move(body)));
}

// The repository receives all keys, and its settings may name any secret.
auth::Refusal CheckClusterSchedule(Context& context,
                                   const http::Request& request,
                                   const json::Value& body,
                                   http::Responder& responder) {
  if (auto refusal = context.security->guard().Authorize(
          request,
          {.action = "SCHEDULE_BACKUPS",
           .needs = {{auth::Action::kManageSecrets},
                     {auth::Action::kAccessLog}},
           .changes = true},
          responder))
    return refusal;
  const auto stored = ScheduleOfCluster(context.registry->state());
  if (body["ifUnchanged"].AsBool() &&
      (!stored || stored->settings() != body["settings"].AsString()))
    return http::Response::Text(409, "The schedule was changed meanwhile");
  const auto trial = registry::ReadRecord<backup::Trial>(
      context.registry->state(), backup::kTrialKey);
  const auto settings = json::Parse(body["settings"].AsString());
  if (trial && settings.ok()) {
    const absl::Status writable =
        CheckWritable(*trial, (*settings)["repository"].AsString());
    if (!writable.ok()) return ErrorResponse(writable);
  }
  return std::nullopt;
}

// Also forgets the schedules of the hosts that have left.
void PutBackupSchedule(Context& context, const http::Request& request,
                       http::Responder responder) {
  const registry::RegistryState& state = context.registry->state();
  const json::Value body =
      request.body.size() > kMaxBackupScheduleBytes
          ? json::Value()
          : json::Parse(request.body).value_or(json::Value());
  const std::string host(body["host"].AsString());
  BackupSchedule schedule;
  schedule.set_every_seconds(body["everySeconds"].AsInt(-1));
  schedule.set_last_success(body["lastSuccess"].AsInt(-1));
  if (!state.hosts().contains(host) || schedule.every_seconds() < 0 ||
      schedule.last_success() < 0) {
    return responder.Send(
        http::Response::Text(400,
                             "The body needs 'everySeconds', 'lastSuccess' and "
                             "a 'host' that 'mesos hosts' lists"));
  }
  std::string key = backup::kHostSchedulePrefix + host;
  if (!body["settings"].is_null()) {
    if (auto refusal = CheckClusterSchedule(context, request, body, responder))
      return responder.Send(*std::move(refusal));
    key = backup::kClusterSchedule;
    if (body["removalFailed"].AsBool()) schedule.set_removal_failed(true);
    if (body["secondCopy"].AsBool()) schedule.set_has_rival(true);
    schedule.set_settings(std::string(body["settings"].AsString()));
  }
  registry::Operation write;
  for (const auto& [name, old] : SchedulesOfHosts(state)) {
    // A restore gives the time 0 to a schedule that it has lost.
    const std::string other = backup::kHostSchedulePrefix + name;
    if (other != key &&
        (!IsCurrentHost(state, name) || old.last_success() == 0))
      registry::EraseRecord(other, write);
  }
  if (schedule.every_seconds() == 0) {
    registry::EraseRecord(key, write);
  } else {
    registry::PutRecord(key, schedule, write);
  }
  ApplyAndRespond(context, std::move(write), std::move(responder),
                  [](const absl::Status& outcome) {
                    return RegistryWriter::IsDurable(outcome)
                               ? http::Response::Json("{}")
                               : ErrorResponse(outcome);
                  });
}

}  // namespace

bool ClusterBackupsNeed(const registry::RegistryState& state,
                        const std::string& secret) {
  const auto stored = ScheduleOfCluster(state);
  if (!stored) return false;
  const json::Value settings =
      json::Parse(stored->settings()).value_or(json::Value());
  return settings["secret"].AsString() == secret ||
         std::ranges::any_of(
             settings["secretEnv"].items(), [&](const json::Value& each) {
               return absl::EndsWith(each.AsString(), "=" + secret);
             });
}

void AddOverdueBackups(Context& context, ProblemList& out) {
  constexpr char kKind[] = "cluster_backup_overdue";
  const registry::RegistryState& state = context.registry->state();
  if (const auto stored = ScheduleOfCluster(state);
      stored && !IsRecentBackup(context, *stored)) {
    out.push_back({.kind = kKind,
                   .subject = "cluster",
                   .summary = "the cluster's backup is overdue: " +
                              LastBackupText(context, *stored),
                   .remedy = "see 'journalctl -u mesos-backup' on " +
                             HostNameAt(state, context.info.hostname())});
  } else if (stored && stored->removal_failed()) {
    out.push_back({.kind = "backup_failing",
                   .subject = "cluster",
                   .summary = "the cluster's backup is recent, but older ones "
                              "could not be removed",
                   .remedy = "see 'journalctl -u mesos-backup' on " +
                             HostNameAt(state, context.info.hostname())});
  }
  if (ScheduleOfCluster(state).value_or(BackupSchedule()).has_rival()) {
    out.push_back({.kind = "second_copy",
                   .subject = "cluster",
                   .severity = problems::Severity::kCritical,
                   .summary = problems::kSecondCopy,
                   .remedy = problems::kSecondCopyRemedy});
  }
  for (const auto& [name, schedule] : SchedulesOfHosts(state)) {
    if (IsRecentBackup(context, schedule) && HasBackupSchedule(state)) continue;
    const bool has_ended =
        !IsCurrentHost(state, name) || schedule.last_success() == 0;
    out.push_back(
        {.kind = kKind,
         .subject = "host:" + name,
         .summary =
             absl::StrCat("the cluster's backup on ", name, " is overdue: ",
                          has_ended ? "its schedule has ended with that host"
                                    : LastBackupText(context, schedule)),
         .remedy = has_ended ? "run 'mesos backup' with --every or "
                               "--unschedule on a master host"
                             : "see 'journalctl -u mesos-backup' and 'mesos "
                               "backup --schedule' there",
         .host = name});
  }
}

void AddBackupScheduleRoutes(Dispatch& dispatch, Context& context) {
  dispatch.AddRoute(
      {"GET", "/ui/backup-schedule", Scope::kLeader,
       "Says whether the cluster has a recent backup, and has the "
       "schedule that is stored in it."},
      std::bind_front(GetBackupSchedule, std::ref(context)));
  dispatch.AddRoute({"PUT", "/ui/backup-schedule", Scope::kLeader,
                     "`mesos backup --every` reports its schedule and its last "
                     "success here."},
                    std::bind_front(PutBackupSchedule, std::ref(context)));
}

}  // namespace quorate::master
