// Lists and cancels the transfers of volumes, and their schedules.

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/transfers.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon::handlers {
namespace {

io::WallTime TimeOfSeconds(int64_t seconds) {
  return io::WallTime() + std::chrono::seconds(seconds);
}

template <typename Texts>
std::vector<std::string> TextsOf(const Texts& texts) {
  return {texts.begin(), texts.end()};
}

void WriteTransfer(const records::Transfer* transfer, ObjectWriter& out) {
  const records::Transfer& t = *transfer;
  out.Put("id", t.id())
      .Put("kind", absl::AsciiStrToLower(t.Kind_Name(t.kind())));
  out.Put("volume", t.volume())
      .Put("instanceId", IsNamedSeries(t.series()) ? "" : t.source());
  out.Put("source", t.source()).Put("from", t.from()).Put("to", t.to());
  out.Put("state", absl::AsciiStrToLower(t.State_Name(t.state())))
      .Put("step", t.step());
  out.Put("bytesDone", t.bytes_done()).Put("bytesTotal", t.bytes_total());
  out.Put("switched", t.switched())
      .Put("error", t.error())
      .PutIfSet("backup", t.backup());
  out.PutIfSet("codes", TextsOf(t.codes()));
  out.PutIfSet("companions", TextsOf(t.companions()));
  out.PutIfSet("warnings", TextsOf(t.warnings()));
  out.PutIfSet("newVolumes", TextsOf(t.new_volumes()));
  out.PutIfSet("undoneBy", t.undone_by()).PutIfSet("service", t.service());
  if (t.kept_for_good()) out.Put("keptForGood", true);
  out.PutIfSet("sourceAgentId", t.source_agent());
  if (t.has_paused_seconds()) out.Put("pausedSeconds", t.paused_seconds());
  out.Put("startedAt", TimeOfSeconds(t.started_at()));
  if (t.has_finished_at())
    out.Put("finishedAt", TimeOfSeconds(t.finished_at()));
  if (t.has_stopped_seconds()) out.Put("stoppedSeconds", t.stopped_seconds());
}

bool IsAbout(const records::Transfer& transfer, const std::string& id) {
  return transfer.volume() == id || transfer.service() == id ||
         transfer.scope() == id;
}

void WriteBackups(const Call& call, const std::string& key,
                  const VolumeSeries& series, ObjectWriter& out) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const records::BackupSettings& settings = plans.Of(key).settings();
  const auto& history = plans.HistoryOf(key, series.id);
  out.Put("volume", SubjectOfPlan(key))
      .Put("instanceId", IsNamedSeries(series.id) ? "" : series.copy);
  out.PutIfSet("scope", plans.Of(key).scope());
  // Its URL may hold a password.
  out.Put("repository", call.caller.MayAll(rights::Right::kAdminister)
                            ? settings.repository()
                            : "");
  out.Put("everySeconds", settings.every_seconds())
      .Put("keep", settings.keep());
  if (settings.has_at_seconds()) out.Put("atSeconds", settings.at_seconds());
  out.Put("stopsUsers", history.has_stopped_users()
                            ? history.stopped_users()
                            : !plans.Of(key).has_scope() && !settings.live() &&
                                  settings.before().empty());
  out.Put("sameDisk", history.same_disk());
  if (history.has_rival() && !series.deleted) out.Put("secondCopy", true);
  out.PutIfSet("companions", TextsOf(history.companions()));
  out.PutIfSet("warnings", TextsOf(history.warnings()));
  // A deleted volume gets no further backup, which could end the error.
  out.Put("overdue", plans.IsOverdue(key, series))
      .Put("lastError", series.deleted ? "" : history.last_error());
  if (history.has_last_success())
    out.Put("lastSuccess", TimeOfSeconds(history.last_success()));
  out.Put("ids", TextsOf(history.backups()))
      .Put("hasData", series.has_data && !series.deleted);
}

}  // namespace

http::Response TransferList(
    const Call& call, const std::vector<const records::Transfer*>& transfers,
    const std::vector<std::string>& left_out) {
  const BackupPlans& plans = call.volumes.transfers.plans();
  const bool is_volume = !SeriesOf(call.state(), call.id).empty();
  std::vector<std::pair<std::string, VolumeSeries>> backed_up;
  for (const auto& [key, plan] : plans.all()) {
    const bool is_asked_for =
        is_volume
            ? key == call.id
            : IsWithin(SubjectOfPlan(key), call.id) || plan.scope() == call.id;
    if (!is_asked_for || !call.Reads(SubjectOfPlan(key))) continue;
    for (VolumeSeries& series : plans.SeriesOfPlan(key))
      backed_up.emplace_back(key, std::move(series));
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("transfers", transfers, WriteTransfer)
        .PutEach("backups", backed_up,
                 [&](const auto& each, ObjectWriter& item) {
                   WriteBackups(call, each.first, each.second, item);
                 });
    out.PutIfSet("leftOut", left_out);
  });
}

http::Response ListTransfers(const Call& call) {
  const bool is_volume = !SeriesOf(call.state(), call.id).empty();
  std::vector<const records::Transfer*> found;
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    if (call.Reads(each.volume()) &&
        (IsAbout(each, call.id) ||
         (!is_volume && IsWithin(each.volume(), call.id))))
      found.push_back(&each);
  }
  return TransferList(call, found);
}

http::Response CancelTransfers(const Call& call) {
  const absl::Status allowed =
      call.caller.Check(rights::Right::kAdminister, call.id);
  if (!allowed.ok()) return ErrorResponse(allowed);
  std::vector<const records::Transfer*> cancelled;
  for (const auto& [number, each] : call.volumes.transfers.all()) {
    if (IsAbout(each, call.id) && !each.has_finished_at())
      cancelled.push_back(&each);
  }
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
