// Starts, lists and cancels the moves, backups and restores of volumes.

#include "core/marathon/engine/transfers/transfers.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/auth/secret_name.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/transfers.h"
#include "core/marathon/json/field.h"
#include "core/volume_protocol/inquiry/channel.h"
#include "core/volume_protocol/name.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

using TransferRecord = records::Transfer;

constexpr size_t kMaxTransferRequestBytes = 16 << 10;
constexpr int64_t kMinBackupPeriodSeconds = 10;
constexpr int64_t kMaxBackupPeriodSeconds = int64_t{366} * 24 * 3600;
constexpr int kDefaultKeptBackups = 7;

io::WallTime TimeOfSeconds(int64_t seconds) {
  return io::WallTime() + std::chrono::seconds(seconds);
}

template <typename Texts>
std::vector<std::string> TextsOf(const Texts& texts) {
  return {texts.begin(), texts.end()};
}

void WriteTransfer(const TransferRecord* transfer, ObjectWriter& out) {
  const TransferRecord& t = *transfer;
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
  out.PutIfSet("companions", TextsOf(t.companions()));
  out.PutIfSet("warnings", TextsOf(t.warnings()));
  out.PutIfSet("newVolumes", TextsOf(t.new_volumes()));
  out.PutIfSet("undoneBy", t.undone_by());
  if (t.has_paused_seconds()) out.Put("pausedSeconds", t.paused_seconds());
  out.Put("startedAt", TimeOfSeconds(t.started_at()));
  if (t.has_finished_at())
    out.Put("finishedAt", TimeOfSeconds(t.finished_at()));
  if (t.has_stopped_seconds()) out.Put("stoppedSeconds", t.stopped_seconds());
}

void CheckSecretOf(const Field& field, const std::string& name) {
  const absl::Status valid = auth::CheckSecretName(name);
  if (!valid.ok()) field.Fail(valid.message());
}

void ReadRepositorySettings(const Field& in, records::BackupSettings& out) {
  if (in["repository"].Read(*out.mutable_repository()) &&
      !out.repository().starts_with("/") &&
      out.repository().find(':') == std::string::npos) {
    in["repository"].Fail(
        "must be an absolute path, or a location such as s3:HOST/BUCKET");
  }
  if (in["secret"].Read(*out.mutable_secret())) {
    CheckSecretOf(in["secret"], out.secret());
    if (in["passwordFile"].present())
      in["secret"].Fail("excludes passwordFile");
    out.clear_password_file();
  } else if (in["passwordFile"].Read(*out.mutable_password_file())) {
    if (!out.password_file().starts_with("/"))
      in["passwordFile"].Fail("must be an absolute path on the agents");
    out.clear_secret();
  }
  if (in["secretEnv"].present()) out.clear_secret_variables();
  for (const Field& item : in["secretEnv"].Items()) {
    std::string& text = *out.add_secret_variables();
    item.Read(text);
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(text, absl::MaxSplits('=', 1));
    if (parts.first.empty() || !std::ranges::all_of(parts.first, [](char c) {
          return absl::ascii_isalnum(c) || c == '_';
        }))
      item.Fail("must be VARIABLE=SECRET");
    CheckSecretOf(item, parts.second);
  }
}

void ReadScheduleSettings(const Field& in, records::BackupSettings& out) {
  if (int64_t every = 0; in["everySeconds"].Read(every)) {
    if (every < kMinBackupPeriodSeconds || every > kMaxBackupPeriodSeconds)
      in["everySeconds"].Fail("must be between 10 seconds and 366 days");
    out.set_every_seconds(every);
    if (!out.has_keep()) out.set_keep(kDefaultKeptBackups);
  }
  if (int keep = 0; in["keep"].Read(keep)) {
    if (keep < 1) in["keep"].Fail("must be at least 1");
    out.set_keep(keep);
  }
}

void ReadMethodSettings(const Field& in, records::BackupSettings& out) {
  bool live = false, stop = false;
  const bool sets_live = in["live"].Read(live),
             sets_stop = in["stop"].Read(stop);
  if (live && stop) in["stop"].Fail("excludes live");
  if (sets_live || stop) out.set_live(live);
  if (sets_stop || live) out.set_stop(stop);
  if (int seconds = 0; in["maxPauseSeconds"].Read(seconds)) {
    if (seconds < 1 || seconds > volumes::kMaxPauseSeconds)
      in["maxPauseSeconds"].Fail("must be between 1 second and 10 minutes");
    out.set_max_pause_seconds(seconds);
  }
  if (bool only = false; in["only"].Read(only)) out.set_only(only);
  in["before"].Read(*out.mutable_before());
  if (in["in"].Read(*out.mutable_before_in()) && out.before().empty())
    in["in"].Fail("needs a command in 'before'");
}

struct TransferRequest {
  TransferRecord record;
  std::string instance;
  bool all = false;
  bool only = false;
};

void ReadRestoreChoices(const Field& in, TransferRequest& request) {
  TransferRecord& record = request.record;
  in["only"].Read(request.only);
  if (bool off = false; in["hostIsOff"].Read(off)) record.set_host_is_off(off);
  std::string name;
  if (!in["as"].Read(name)) return;
  if (const absl::Status valid = volumes::ValidateName(name); !valid.ok())
    in["as"].Fail(valid.message());
  if (request.all || record.host_is_off())
    in["as"].Fail("excludes 'all' and 'hostIsOff'");
  record.set_new_name(name);
}

absl::Status ReadBackupSettings(const Call& call, const Field& in,
                                TransferRecord& record) {
  const records::BackupSettings& known =
      call.engine.transfers().plans().Of(call.id).settings();
  records::BackupSettings& settings = *record.mutable_settings() = known;
  if (!known.has_repository()) settings.set_stop(false);
  // The tasks run as root, with any path and any secret.
  if (in.present()) RETURN_IF_ERROR(call.caller.Check(rights::kAdministerAll));
  const bool backs_up = record.kind() == record.BACKUP;
  RefuseOtherKeys(
      in,
      absl::StrCat(
          "repository secret passwordFile secretEnv",
          backs_up
              ? " everySeconds keep live stop maxPauseSeconds only before in"
              : ""));
  ReadRepositorySettings(in, settings);
  record.set_single(backs_up && known.every_seconds() > 0 &&
                    !in["everySeconds"].present());
  ReadMethodSettings(in, settings);
  // A backup of another kind is no replacement for those of the schedule.
  if (record.single() &&
      (settings.repository() != known.repository() ||
       settings.live() != known.live() || settings.only() != known.only() ||
       settings.before() != known.before()))
    settings.clear_keep();
  ReadScheduleSettings(in, settings);
  return absl::OkStatus();
}

absl::Status NoRepositoryFor(const Call& call) {
  for (const auto& [volume, plan] : call.engine.transfers().plans().all()) {
    for (const auto& history : plan.series()) {
      if (std::ranges::count(history.companions(), call.id) == 0 ||
          !call.Reads(volume))
        continue;
      return absl::FailedPreconditionError(
          absl::StrCat(call.id, " is part of the backups of ", volume,
                       "; name that volume, or give --repository"));
    }
  }
  return absl::FailedPreconditionError(
      absl::StrCat("No repository is known for ", call.id,
                   "; give --repository, and --secret or --password_file"));
}

absl::Status ReadTransferRequest(const Call& call, TransferRequest& request) {
  if (call.request.body.size() > kMaxTransferRequestBytes)
    return absl::InvalidArgumentError("The request is longer than 16 KiB");
  Problems problems;
  const Field in(call.body, problems);
  TransferRecord& record = request.record;
  TransferRecord::Kind kind = record.MOVE;
  std::string word;
  if (in["kind"].Required().Read(word) &&
      (!record.Kind_Parse(absl::AsciiStrToUpper(word), &kind) ||
       kind > record.REVERT)) {
    in["kind"].Fail("must be move, backup, restore or revert");
    return problems.ToStatus();
  }
  constexpr const char* kKeys[] = {
      "kind instance all to force", "kind instance force settings",
      "kind instance all to backup force as only hostIsOff settings",
      "kind copy force as only hostIsOff"};
  RefuseOtherKeys(in, kKeys[kind]);
  record.set_kind(kind);
  record.set_volume(call.id);
  record.set_actor(call.caller.principal().value_or(""));
  for (const auto& [key, text] : {std::pair("instance", &request.instance),
                                  std::pair("to", record.mutable_to())}) {
    if (in[key].Read(*text) && text->empty()) in[key].Fail("must not be empty");
  }
  in["all"].Read(request.all);
  if (bool force = false; in["force"].Read(force)) record.set_force(force);
  ReadRestoreChoices(in, request);
  if (kind == record.REVERT)
    in["copy"].Required().Read(*record.mutable_target());
  if (kind == record.RESTORE &&
      in["backup"].Required().Read(*record.mutable_backup()) && request.all &&
      record.backup() != "latest") {
    in["backup"].Fail("is that of one instance, so it excludes 'all'");
  }
  if (kind == record.MOVE || kind == record.REVERT) return problems.ToStatus();
  RETURN_IF_ERROR(ReadBackupSettings(call, in["settings"], record));
  RETURN_IF_ERROR(problems.ToStatus());
  const records::BackupSettings& settings = record.settings();
  if (settings.repository().empty() ||
      (settings.secret().empty() && settings.password_file().empty()))
    return NoRepositoryFor(call);
  return absl::OkStatus();
}

absl::Status CheckNoReplicaIsSetBack(const Call& call,
                                     const TransferRecord& record) {
  if ((record.kind() != record.RESTORE && record.kind() != record.REVERT) ||
      record.force() || !ReplicatedUserOf(call.state(), call.id))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(call.id,
                   " belongs to one of several replicas, and the others may "
                   "rely on what it has acknowledged since; use 'mesos "
                   "replace', restore it with --as=NAME, or add --force"));
}

absl::Status CheckDestination(const Call& call, const TransferRecord& record) {
  const AgentTable& agents = call.state().agents;
  const std::string& to = record.to();
  if (!to.empty() && agents.detailed() &&
      std::ranges::none_of(agents.all(), [&](const auto& each) {
        return each.second.registered && each.second.agent->IsCalled(to);
      })) {
    return absl::NotFoundError(absl::StrCat("No agent has the name or id '", to,
                                            "'; see 'mesos agents'"));
  }
  if (!record.has_new_name()) return CheckNoReplicaIsSetBack(call, record);
  const std::string& name = record.new_name();
  RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
  if (SeriesOf(call.state(), name).empty()) return absl::OkStatus();
  return absl::AlreadyExistsError(absl::StrCat(
      "The volume ", name, " exists; delete it, or choose another name"));
}

// Adds the other volumes that a restore may set back to the same moment.
absl::Status AddRestoredCompanions(const Call& call, TransferRecord& record) {
  const State& state = call.state();
  std::set<std::string> names;
  if (record.kind() == record.REVERT) {
    for (const auto& [name, copy] :
         ReplacedTogetherWith(state, record.target())) {
      names.insert(name);
      absl::StrAppend(record.mutable_target(), ",", copy);
    }
  } else if (record.kind() == record.RESTORE) {
    names = UsedTogetherWith(state, call.id);
    for (const std::string& name : call.engine.transfers()
                                       .plans()
                                       .HistoryOf(call.id, call.id)
                                       .companions()) {
      if (state.FindVolume(name) != nullptr) names.insert(name);
    }
  }
  for (const std::string& name : names) {
    RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
    record.add_companions(name);
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<VolumeSeries>> SelectSeries(
    const Call& call, const TransferRequest& request) {
  const TransferRecord& record = request.record;
  std::vector<VolumeSeries> all = SeriesOf(call.state(), call.id);
  if (all.empty())
    return absl::NotFoundError(
        absl::StrCat("There is no volume '", call.id,
                     "'; see 'mesos volume list', or deploy its app first"));
  if (record.kind() == record.REVERT) {
    const KeptCopy kept = FindKeptCopy(call.state(), call.id, record.target());
    std::erase_if(all,
                  [&](const auto& each) { return each.id != kept.series; });
    if (!all.empty() && !kept.complete && !record.force())
      return absl::FailedPreconditionError(
          "That copy is incomplete; --force uses it anyway");
  } else if (!request.instance.empty()) {
    std::erase_if(all, [&](const auto& each) {
      return each.copy != request.instance && each.id != request.instance;
    });
  }
  const std::string hint =
      absl::StrCat("; see 'mesos volume show ", call.id, "'");
  if (all.empty())
    return absl::NotFoundError("There is no such instance or kept copy" + hint);
  if (all.size() > 1 && !request.all && record.kind() != record.BACKUP) {
    return absl::FailedPreconditionError(absl::StrCat(
        call.id, " has ", all.size(),
        " instances with volumes, so give --instance or --all", hint));
  }
  for (const VolumeSeries& each : all) {
    const TransferRecord* other = call.engine.transfers().UnfinishedOf(each.id);
    if (other != nullptr && !other->scheduled() && !other->switched() &&
        (other->volume() == call.id || other->kind() != other->BACKUP)) {
      return absl::FailedPreconditionError(absl::StrCat(
          "The transfer ", other->id(),
          " has not ended; wait for it, or run 'mesos volume cancel ", call.id,
          "'"));
    }
    if (record.kind() == record.MOVE && IsNamedSeries(each.id)) {
      for (const std::string& name : CompanionsOf(call.state(), each.id))
        RETURN_IF_ERROR(call.caller.Check(rights::Right::kAdminister, name));
    }
    if (!each.has_data)
      return absl::FailedPreconditionError("The volume is still being created" +
                                           hint);
    if (record.kind() == record.MOVE && each.agent->IsCalled(record.to())) {
      return absl::FailedPreconditionError(
          absl::StrCat("The volume is on ", record.to(), " already"));
    }
  }
  return all;
}

}  // namespace

http::Response TransferList(
    const Call& call, const std::vector<const TransferRecord*>& transfers) {
  const BackupPlans& plans = call.engine.transfers().plans();
  std::vector<std::pair<std::string, VolumeSeries>> backed_up;
  for (const auto& [volume, plan] : plans.all()) {
    if (!call.Reads(volume) || (call.id != "/" && call.id != volume)) continue;
    for (VolumeSeries& series : SeriesOf(call.state(), volume))
      backed_up.emplace_back(volume, std::move(series));
  }
  const auto write = [&](const auto& entry, ObjectWriter& out) {
    const auto& [volume, series] = entry;
    const records::BackupSettings& settings = plans.Of(volume).settings();
    const auto& history = plans.HistoryOf(volume, series.id);
    out.Put("volume", volume)
        .Put("instanceId", IsNamedSeries(series.id) ? "" : series.copy);
    // Its URL may hold a password.
    out.Put("repository", call.caller.MayAll(rights::Right::kAdminister)
                              ? settings.repository()
                              : "");
    out.Put("everySeconds", settings.every_seconds())
        .Put("keep", settings.keep());
    out.Put("stopsUsers", history.has_stopped_users()
                              ? history.stopped_users()
                              : !settings.live() && settings.before().empty());
    out.Put("sameDisk", history.same_disk());
    out.PutIfSet("companions", TextsOf(history.companions()));
    out.PutIfSet("warnings", TextsOf(history.warnings()));
    out.Put("overdue", plans.IsOverdue(volume, series))
        .Put("lastError", history.last_error());
    if (history.has_last_success())
      out.Put("lastSuccess", TimeOfSeconds(history.last_success()));
    out.Put("ids", TextsOf(history.backups()));
  };
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("transfers", transfers, WriteTransfer)
        .PutEach("backups", backed_up, write);
  });
}

void RefuseOtherKeys(const Field& in, absl::string_view keys) {
  const std::vector<std::string> known = absl::StrSplit(keys, ' ');
  for (const auto& [key, member] : in.Members()) {
    if (std::ranges::count(known, key) == 0)
      member.Fail(absl::StrCat("is not one of: ", keys));
    if (member.value().AsString().find('\0') != std::string::npos)
      member.Fail("must not contain a NUL");
  }
}

http::Response ListTransfers(const Call& call) {
  std::vector<const TransferRecord*> found;
  for (const auto& [number, each] : call.engine.transfers().all()) {
    if (call.Reads(each.volume()) &&
        (call.id == "/" || call.id == each.volume()))
      found.push_back(&each);
  }
  return TransferList(call, found);
}

http::Response PostTransfers(const Call& call) {
  TransferRequest request;
  absl::Status status = call.caller.Check(rights::Right::kAdminister, call.id);
  if (status.ok()) status = ReadTransferRequest(call, request);
  if (status.ok()) status = CheckDestination(call, request.record);
  const auto selected = status.ok() ? SelectSeries(call, request) : status;
  if (!selected.ok()) return ErrorResponse(selected.status());
  Transfers& transfers = call.engine.transfers();
  std::vector<const TransferRecord*> added;
  std::vector<TransferRecord> wanted;
  for (const VolumeSeries& series : *selected) {
    TransferRecord& record = wanted.emplace_back(request.record);
    if (IsNamedSeries(series.id) && !request.only)
      status = AddRestoredCompanions(call, record);
    if (!status.ok()) return ErrorResponse(status);
    if (record.kind() == record.REVERT && record.has_new_name()) {
      record.set_kept_copy(record.target());
      record.clear_target();
    }
  }
  for (const VolumeSeries& series : *selected) {
    const TransferRecord* other = transfers.UnfinishedOf(series.id);
    if (other != nullptr && (other->scheduled() || other->switched()))
      transfers.Cancel(*other);
    added.push_back(&transfers.Add(wanted[added.size()], series));
  }
  return TransferList(call, added);
}

http::Response CancelTransfers(const Call& call) {
  const absl::Status allowed =
      call.caller.Check(rights::Right::kAdminister, call.id);
  if (!allowed.ok()) return ErrorResponse(allowed);
  std::vector<const TransferRecord*> cancelled;
  for (const auto& [number, each] : call.engine.transfers().all()) {
    if (each.volume() != call.id || each.has_finished_at()) continue;
    call.engine.transfers().Cancel(each);
    cancelled.push_back(&each);
  }
  if (cancelled.empty())
    return MessageResponse(
        404, absl::StrCat("No transfer of ", call.id, " is queued or runs"));
  return TransferList(call, cancelled);
}

http::Response DeleteBackupSchedule(const Call& call) {
  if (call.engine.transfers().plans().Unschedule(call.id))
    return TransferList(call, {});
  return MessageResponse(404,
                         absl::StrCat(call.id, " has no scheduled backups"));
}

}  // namespace quorate::marathon::handlers
