// Lists and cancels the transfers of volumes, and their schedules.

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/transfers.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon::handlers {
namespace {

std::string TimestampOfSeconds(int64_t seconds) {
  return FormatTimestamp(io::WallTime() + std::chrono::seconds(seconds));
}

void WriteTransfer(const records::Transfer& t, answers::Transfer& out) {
  out.set_id(t.id());
  out.set_kind(absl::AsciiStrToLower(t.Kind_Name(t.kind())));
  out.set_volume(t.volume());
  if (!IsNamedSeries(t.series())) out.set_instance_id(t.source());
  out.set_source(t.source());
  out.set_from(t.from());
  out.set_to(t.to());
  out.set_state(absl::AsciiStrToLower(t.State_Name(t.state())));
  out.set_step(t.step());
  out.set_bytes_done(t.bytes_done());
  out.set_bytes_total(t.bytes_total());
  out.set_switched(t.switched());
  out.set_error(t.error());
  out.set_backup(t.backup());
  *out.mutable_codes() = t.codes();
  *out.mutable_companions() = t.companions();
  *out.mutable_warnings() = t.warnings();
  *out.mutable_new_volumes() = t.new_volumes();
  out.set_undone_by(t.undone_by());
  out.set_service(t.service());
  out.set_kept_for_good(t.kept_for_good());
  out.set_source_agent_id(t.source_agent());
  if (t.has_paused_seconds()) out.set_paused_seconds(t.paused_seconds());
  out.set_started_at(TimestampOfSeconds(t.started_at()));
  if (t.has_finished_at())
    out.set_finished_at(TimestampOfSeconds(t.finished_at()));
  if (t.has_stopped_seconds()) out.set_stopped_seconds(t.stopped_seconds());
}

// The id of the call is that of a volume, a service or a project.
std::vector<const records::Transfer*> TransfersOf(const Call& call) {
  const bool is_volume = !SeriesOf(call.state(), call.id).empty();
  const RunSpecPtr service = call.catalog().FindSpec(call.id);
  std::vector<const records::Transfer*> found;
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    if (call.Reads(each.volume()) &&
        (each.volume() == call.id || each.service() == call.id ||
         each.scope() == call.id ||
         (!is_volume && (IsWithin(each.volume(), call.id) ||
                         (service && UsesVolume(*service, each.volume()))))))
      found.push_back(&each);
  }
  return found;
}

void WriteBackups(const Call& call, const std::string& key,
                  const VolumeSeries& series, answers::Backups& out) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const records::BackupSettings& settings = plans.Of(key).settings();
  const auto& history = plans.HistoryOf(key, series.id);
  out.set_volume(SubjectOfPlan(key));
  if (!IsNamedSeries(series.id)) out.set_instance_id(series.copy);
  out.set_scope(plans.Of(key).scope());
  // Its URL may hold a password.
  if (call.caller.MayAll(rights::Right::kAdminister))
    out.set_repository(settings.repository());
  out.set_every_seconds(settings.every_seconds());
  out.set_keep(settings.keep());
  if (settings.has_at_seconds()) out.set_at_seconds(settings.at_seconds());
  out.set_stops_users(history.has_stopped_users()
                          ? history.stopped_users()
                          : !plans.Of(key).has_scope() && !settings.live() &&
                                settings.before().empty());
  out.set_same_disk(history.same_disk());
  out.set_second_copy(history.has_rival() && !series.deleted);
  *out.mutable_companions() = history.companions();
  *out.mutable_warnings() = history.warnings();
  out.set_overdue(plans.IsOverdue(key, series));
  // A deleted volume gets no further backup, which could end the error.
  if (!series.deleted) out.set_last_error(history.last_error());
  if (history.has_last_success())
    out.set_last_success(TimestampOfSeconds(history.last_success()));
  *out.mutable_ids() = history.backups();
  out.set_has_data(series.has_data && !series.deleted);
}

}  // namespace

http::Response TransferList(
    const Call& call, const std::vector<const records::Transfer*>& transfers,
    const std::vector<std::string>& left_out) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const bool is_volume = !SeriesOf(call.state(), call.id).empty();
  answers::TransferList out;
  for (const records::Transfer* each : transfers)
    WriteTransfer(*each, *out.add_transfers());
  for (const auto& [key, plan] : plans.all()) {
    const bool is_asked_for =
        is_volume
            ? key == call.id
            : IsWithin(SubjectOfPlan(key), call.id) || plan.scope() == call.id;
    if (!is_asked_for || !call.Reads(SubjectOfPlan(key))) continue;
    for (const VolumeSeries& series : plans.SeriesOfPlan(key))
      WriteBackups(call, key, series, *out.add_backups());
  }
  *out.mutable_left_out() = answers::Strings(left_out);
  return AnswerResponse(out);
}

http::Response ListTransfers(const Call& call) {
  return TransferList(call, TransfersOf(call));
}

http::Response CancelTransfers(const Call& call) {
  const absl::Status allowed =
      call.caller.Check(rights::Right::kAdminister, call.id);
  if (!allowed.ok()) return ErrorResponse(allowed);
  std::vector<const records::Transfer*> cancelled = TransfersOf(call);
  std::erase_if(cancelled, [&](const records::Transfer* each) {
    return each->has_finished_at() ||
           !call.caller.Check(rights::Right::kAdminister, each->volume()).ok();
  });
  // The restores of a service's replicas end together.
  for (const records::Transfer* each : cancelled) {
    if (!each->has_finished_at()) call.volumes.transfers.Cancel(*each);
  }
  if (cancelled.empty())
    return MessageResponse(
        404, absl::StrCat("No transfer of ", call.id, " is queued or runs"));
  return TransferList(call, cancelled);
}

http::Response DeleteBackupSchedule(const Call& call) {
  BackupPlans& plans = call.volumes.transfers.plans();
  if ((!plans.Of(call.id).has_scope() && plans.Unschedule(call.id)) ||
      plans.UnscheduleScope(call.id))
    return TransferList(call, {});
  for (const std::string& key : {call.id, ReplicasKey(call.id)}) {
    const std::string& scope = plans.Of(key).scope();
    if (scope.empty()) continue;
    return MessageResponse(
        409,
        absl::StrCat(call.id, " has the schedule of ", scope, "; ",
                     problems::Advice(problems::Remedy::kEndSchedule, scope),
                     " ends that"));
  }
  return MessageResponse(404,
                         absl::StrCat(call.id, " has no scheduled backups"));
}

}  // namespace quorate::marathon::handlers
