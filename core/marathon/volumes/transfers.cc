#include "core/marathon/volumes/transfers.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/protocol/client/causes.h"
#include "core/scheduler/call_queue.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kTransferTick = std::chrono::milliseconds(100);
constexpr io::Duration kBackupScheduleTick = std::chrono::seconds(5);
// The tasks of the former leader are killed within this time.
constexpr io::Duration kTransferRestartDelay = std::chrono::seconds(5);

bool IsUnfinished(const records::Transfer& record) {
  return record.state() <= records::Transfer::RUNNING;
}

// An error may name the repository, which only administrators see.
history::Event EventOfTransfer(const records::Transfer& record) {
  const bool succeeded = record.state() == record.SUCCEEDED;
  std::string message =
      "volume " + absl::AsciiStrToLower(record.Kind_Name(record.kind()));
  if (record.has_backup())
    absl::StrAppend(&message, " of the backup ", record.backup());
  if (record.has_new_name())
    absl::StrAppend(&message, " as ", record.new_name());
  const bool moves = record.kind() == record.MOVE;
  if (moves && !record.to().empty())
    absl::StrAppend(&message, " to ", record.to());
  if (!succeeded) message += "; 'mesos volume show' has the error";
  return {
      .subject = record.volume(),
      .kind = succeeded ? history::kind::kTransferred : history::kind::kFailed,
      .message = message,
      .actor = record.actor(),
      .host = moves || record.to().empty() ? record.from() : record.to()};
}

// Returns the error of the peers of `ended`, or OK if they may go on. A replica
// that keeps its newer data must not meet restored ones.
absl::Status FateOfPeers(const records::Transfer& ended,
                         const absl::Status& status) {
  // Lost volumes are independent, so one must not hold up the others.
  if (status.ok() || ended.switched() || ended.scope() == kRootId)
    return absl::OkStatus();
  if (absl::IsCancelled(status)) return status;
  // A replica may be newer than the last backup.
  const bool lacks_backup =
      std::ranges::count(ended.codes(), client::kNoBackupCode) > 0;
  if (lacks_backup && ended.force()) return absl::OkStatus();
  return client::Because(
      client::CausesOf(status),
      absl::AbortedError(absl::StrCat(
          "replicas are restored together, and the restore of ", ended.volume(),
          " has failed",
          lacks_backup ? "; --force restores those that have a backup" : "")));
}

}  // namespace

Transfers::Transfers(TransferContext context) : context_(context) {
  context_.named.set_on_created(
      [this](const std::string& name) { plans_.OnVolumeCreated(name); });
}

absl::Status Transfers::Load(const store::State& stored) {
  for (const auto& [key, bytes] : store::WithPrefix(stored, kTransferKey)) {
    records::Transfer record;
    if (!record.ParseFromString(bytes))
      return absl::DataLossError("cannot load Marathon's record '" + key + "'");
    records_[record.number()] = record;
  }
  if (const auto mark = stored.find(backup::kTrialKey);
      mark != stored.end() && !trial_.ParseFromString(mark->second))
    return absl::DataLossError("cannot load Marathon's record 'trial'");
  return plans_.Load(stored);
}

void Transfers::Recover() {
  // A failure also ends the peers, which must have been rewound by then.
  std::vector<std::pair<uint64_t, absl::Status>> failures;
  for (auto& [number, record] : records_) {
    if (!IsUnfinished(record)) continue;
    if (record.switched()) {
      running_[number] = std::make_unique<Transfer>(context_, record);
    } else if (const absl::Status status = Transfer::Rewind(context_, record);
               !status.ok()) {
      failures.emplace_back(number, status);
      continue;
    }
    if (number <= trial_.last_transfer()) {
      failures.emplace_back(
          number, absl::AbortedError(
                      "a trial does not continue its original's transfers"));
      continue;
    }
    SaveTransfer(context_, record);
    AdvanceAfter(io::Duration::zero());
  }
  // Each keeps its own error, instead of a peer's.
  for (const auto& [number, status] : failures)
    records_.at(number).set_state(records::Transfer::FAILED);
  for (const auto& [number, status] : failures)
    Finish(records_.at(number), status);
  restart_at_ = context_.Now() + kTransferRestartDelay;
  StartDueBackups();
}

const records::Transfer* Transfers::UnfinishedOf(
    const std::string& series) const {
  return InTheWayOf(records::Transfer::MOVE, series);  // It passes nothing.
}

const records::Transfer* Transfers::InTheWayOf(
    records::Transfer::Kind kind, const std::string& series) const {
  for (const auto& [number, record] : records_) {
    if (kind == record.BACKUP && OnlyWaits(record)) continue;
    if (IsUnfinished(record) &&
        (record.series() == series ||
         (IsNamedSeries(record.series()) && ClaimsOf(record).contains(series))))
      return &record;
  }
  return nullptr;
}

// True for a move that waits for another instance, and for the moves that are
// queued behind it.
bool Transfers::OnlyWaits(const records::Transfer& record) const {
  return record.kind() == record.MOVE && IsUnfinished(record) &&
         std::ranges::any_of(running_, [&](const auto& each) {
           return records_.at(each.first).volume() == record.volume() &&
                  each.second->OnlyWaits();
         });
}

// True while a later transfer runs with one of its volumes.
bool Transfers::IsPassed(const records::Transfer& record) const {
  if (record.kind() != record.MOVE) return false;
  const std::set<std::string> claims = ClaimsOf(record);
  for (auto it = running_.upper_bound(record.number()); it != running_.end();
       ++it) {
    for (const std::string& name : ClaimsOf(records_.at(it->first))) {
      if (claims.contains(name)) return true;
    }
  }
  return false;
}

// No two transfers work with the same volume or repository.
std::set<std::string> Transfers::ClaimsOf(
    const records::Transfer& record) const {
  std::set<std::string> names = {record.volume(), PlanOf(record)};
  names.insert(record.companions().begin(), record.companions().end());
  if (!SetsServiceBack(record)) return names;
  const State& state = context_.engine.state;
  names.insert(ReplicasKey(record.service()));
  if (const RunSpecPtr app = state.catalog.FindSpec(record.service())) {
    for (const VolumeCopy* copy : CopiesOfReplicas(state, *app))
      names.insert(copy->name);
  }
  return names;
}

const records::Transfer& Transfers::Add(records::Transfer request,
                                        const VolumeSeries& series) {
  const uint64_t number = records_.empty() ? 1 : records_.rbegin()->first + 1;
  records::Transfer& record = records_[number] = std::move(request);
  const std::string time = FormatTimestamp(context_.engine.clock.WallNow());
  record.set_id(absl::StrCat(absl::StrReplaceAll(time.substr(0, time.find('.')),
                                                 {{"-", ""}, {":", ""}}),
                             "Z-", number));
  record.set_number(number);
  record.set_requested_to(record.to());
  record.set_series(series.id);
  const State& state = context_.engine.state;
  if (IsReplicasKey(series.id)) {
    record.set_plan(series.id);
    record.set_service(SubjectOfPlan(series.id));
    record.set_volume(state.volume_copies.at(series.copy).name);
    record.set_series(record.volume());
  }
  const bool moves = record.kind() == record.MOVE;
  if (IsNamedSeries(series.id) && (moves || (record.kind() == record.BACKUP &&
                                             !record.settings().only()))) {
    for (const std::string& name : moves
                                       ? CompanionsOf(state, record.volume())
                                       : plans_.BackedUpWith(record.volume())) {
      if (state.FindVolume(name)->agent->id == series.agent->id)
        record.add_companions(name);
    }
  }
  if (moves && !record.has_undoes())
    plans_.WarnOfBackupsLeftBehind(record, *series.agent);
  record.set_source(series.copy);
  record.set_from(series.agent->hostname);
  record.set_started_at(context_.WallSeconds());
  if (record.kind() == record.BACKUP) record.set_order(NextOrderOf(record));
  record.set_step("waiting for other transfers");
  SaveTransfer(context_, record);
  AdvanceAfter(io::Duration::zero());
  return record;
}

// A backup that has failed may still be complete in its repository.
int64_t Transfers::NextOrderOf(const records::Transfer& backup) const {
  const auto& history =
      plans_.HistoryOf(PlanOf(backup), BackupSeriesOf(backup));
  int64_t last = history.last_order();
  for (const std::string& id : history.backups())
    last = std::max(last, TimeOfBackup(id).value_or(0));
  for (const auto& [number, other] : records_) {
    if (BackupSeriesOf(other) == BackupSeriesOf(backup))
      last = std::max(last, other.order());
  }
  return std::max(backup.started_at(), last + 1);
}

void Transfers::Cancel(const records::Transfer& record) {
  Finish(records_.at(record.number()), absl::CancelledError(kCancelled));
}

void Transfers::OnOffer(OfferSlot& slot, const MatchContext& match) {
  for (const auto& [number, transfer] : running_)
    transfer->OnOffer(slot, match);
}

bool Transfers::OnStatus(const mesos::v1::TaskStatus& status) {
  return std::ranges::any_of(running_, [&](const auto& each) {
    return each.second->OnStatus(status);
  });
}

void Transfers::OnAgents(const volumes::Report& report) {
  for (const auto& [number, transfer] : running_) transfer->OnAgents(report);
}

void Transfers::AdvanceSoon() {
  if (!running_.empty()) AdvanceAfter(io::Duration::zero());
}

void Transfers::AdvanceAfter(io::Duration delay) {
  advance_ = context_.engine.clock.RunAfter(delay, [this] { Advance(); });
}

void Transfers::Advance() {
  if (!context_.calls.subscribed())
    restart_at_ = context_.Now() + kTransferRestartDelay;
  std::set<std::string> busy, busy_for_backups;
  for (auto& [number, record] : records_) {
    if (!IsUnfinished(record)) continue;
    bool is_first = true;
    const bool only_waits = OnlyWaits(record);
    const auto& taken =
        record.kind() == record.BACKUP ? busy_for_backups : busy;
    for (const std::string& name : ClaimsOf(record)) {
      is_first &= !taken.contains(name);
      busy.insert(name);
      if (!only_waits) busy_for_backups.insert(name);
    }
    if (is_first && record.state() == record.QUEUED && MayBegin(record))
      Begin(record);
    if (record.state() != record.RUNNING) continue;
    if (AwaitsOtherRestores(record)) {
      running_.at(number)->ExcuseUsers();
      continue;
    }
    running_.at(number)->set_is_passed(IsPassed(record));
    running_.at(number)->set_meetings_of_peers(MeetingsOfPeers(record));
    const absl::StatusOr<bool> done = running_.at(number)->Advance();
    if (running_.at(number)->should_be_undone()) Undo(record);
    if (!done.ok() || *done) Finish(record, done.status());
  }
  ForgetOldest();
  if (!busy.empty()) AdvanceAfter(kTransferTick);
}

// The numbers of those that have yet to switch.
std::vector<uint64_t> Transfers::PeersOf(
    const records::Transfer& record) const {
  const State& state = context_.engine.state;
  const std::string group = PeerGroupOf(state, record);
  std::vector<uint64_t> peers;
  if (group.empty()) return peers;
  for (const auto& [number, other] : records_) {
    if (IsUnfinished(other) && !other.switched() &&
        other.volume() != record.volume() && other.scope() == record.scope() &&
        PeerGroupOf(state, other) == group)
      peers.push_back(number);
  }
  return peers;
}

int Transfers::MeetingsOfPeers(const records::Transfer& record) const {
  int least = std::numeric_limits<int>::max();
  for (const uint64_t number : PeersOf(record)) {
    least = std::min(
        least, running_.contains(number) ? running_.at(number)->meetings() : 0);
  }
  return least;
}

bool Transfers::MayBegin(const records::Transfer& record) const {
  if (record.restarts() > 0 && context_.Now() < restart_at_) return false;
  if (IsPassed(record)) return false;
  // A running peer waits for this one, and would never make room.
  for (const uint64_t number : PeersOf(record)) {
    if (running_.contains(number)) return true;
  }
  const size_t copying = std::ranges::count_if(running_, [&](const auto& each) {
    return !records_.at(each.first).switched() &&
           !(record.kind() == record.BACKUP && each.second->OnlyWaits());
  });
  // Scheduled backups leave room for what an operator waits for.
  return copying < (record.scheduled() ? kMaxRunning / 2 : kMaxRunning);
}

// A service may fail until the others of its project have their data. A queued
// restore may be waiting for this one.
bool Transfers::AwaitsOtherRestores(const records::Transfer& record) const {
  return record.switched() && record.has_scope() &&
         std::ranges::any_of(running_, [&](const auto& each) {
           const records::Transfer& other = records_.at(each.first);
           return other.kind() == other.RESTORE && !other.switched() &&
                  other.scope() == record.scope();
         });
}

void Transfers::Begin(records::Transfer& record) {
  if (!HasItsSource(context_.engine.state, record)) {
    return Finish(record,
                  client::Because(
                      client::kSupersededCode,
                      absl::NotFoundError("the volume was deleted meanwhile")));
  }
  const records::BackupSettings& known = plans_.Of(PlanOf(record)).settings();
  if (record.scheduled()) *record.mutable_settings() = known;
  const auto& history =
      plans_.HistoryOf(PlanOf(record), BackupSeriesOf(record));
  // A trial restores its original's backups until it has made its own.
  if (record.kind() == record.RESTORE && trial_.has_original_name() &&
      !backup::CheckWritable(trial_, known.repository()).ok()) {
    record.mutable_owner()->set_cluster(trial_.original_name());
    record.mutable_owner()->clear_copy();
  }
  if (is_trial()) record.set_in_trial(true);
  if (record.kind() == record.BACKUP) {
    const absl::Status writable =
        backup::CheckWritable(trial_, record.settings().repository());
    if (!writable.ok()) return Finish(record, writable);
    const bool is_known = record.settings().repository() == known.repository();
    record.set_creates_repository(plans_.MayCreateRepository(record));
    record.set_needs_neighbor(is_known &&
                              (record.scheduled() || record.single()));
    record.set_untimely(plans_.IsUntimely(record));
    plans_.ChooseOrigin(record);
    // An earlier attempt may have completed a backup.
    if (record.restarts() > 0) {
      record.set_backup(AttemptOf(record));
      record.set_order(NextOrderOf(record));
    }
  }
  record.set_original_layout(history.original_layout());
  record.set_check_number(record.creates_repository() ? record.number()
                                                      : history.checks());
  record.set_refuses_torn(!known.before().empty() && !known.live());
  record.set_state(record.RUNNING);
  running_[record.number()] = std::make_unique<Transfer>(context_, record);
}

void Transfers::Finish(records::Transfer& record, const absl::Status& status) {
  if (const auto node = running_.extract(record.number())) node.mapped()->End();
  record.set_state(status.ok() ? record.SUCCEEDED : record.FAILED);
  for (const std::string& code : client::CausesOf(status))
    record.add_codes(code);
  std::string error(status.message());
  if (absl::IsNotFound(status) &&
      std::ranges::count(record.codes(), client::kNoBackupCode) > 0)
    error += plans_.HintAtHostOfBackups(record);
  record.set_error(WithoutPasswords(error, record.settings().repository()));
  record.set_finished_at(context_.WallSeconds());
  LOG(INFO) << "transfer " << record.id() << " of " << record.volume()
            << " has ended: "
            << (status.ok() ? "OK" : absl::CHexEscape(record.error()));
  if (Recorder* recorder = context_.engine.recorder)
    recorder->Add(EventOfTransfer(record));
  if (record.kind() == record.BACKUP) {
    plans_.OnBackupEnded(record);
    if (!record.scheduled()) StartDueBackupsSoon();
  }
  if (record.kind() == record.RESTORE && record.switched() &&
      !record.has_undone_by())
    plans_.OnRestored(record);
  if (record.kind() == record.MOVE && record.switched() &&
      !record.has_undone_by())
    RedirectBackups(record);
  record.clear_kept_backups();
  record.clear_settings();
  SaveTransfer(context_, record);
  const absl::Status fate = FateOfPeers(record, status);
  if (fate.ok()) return;
  const std::vector<uint64_t> peers = PeersOf(record);
  // All are marked first, so that they do not end each other.
  for (const uint64_t peer : peers) records_.at(peer).set_state(record.FAILED);
  for (const uint64_t peer : peers) Finish(records_.at(peer), fate);
}

// A backup that is still queued behind `move` reads the new copy.
void Transfers::RedirectBackups(const records::Transfer& move) {
  const std::set<std::string> moved = ClaimsOf(move);
  for (auto& [number, next] : records_) {
    if (next.state() != next.QUEUED || next.kind() != next.BACKUP ||
        !moved.contains(next.volume()))
      continue;
    for (const VolumeSeries& series :
         SeriesOf(context_.engine.state, next.volume())) {
      if (series.id != next.series()) continue;
      next.set_source(series.copy);
      next.set_from(series.agent->hostname);
      SaveTransfer(context_, next);
    }
  }
}

records::Transfer Transfers::ReversalOf(
    const records::Transfer& restore) const {
  records::Transfer back;
  back.set_kind(back.REVERT);
  back.set_volume(restore.volume());
  back.set_target(restore.source());
  for (const auto& [name, copy] :
       ReplacedTogetherWith(context_.engine.state, restore.source())) {
    back.add_companions(name);
    absl::StrAppend(back.mutable_target(), ",", copy);
  }
  if (restore.has_service()) back.set_service(restore.service());
  if (restore.keeps_others()) back.set_keeps_others(true);
  *back.mutable_returning_copies() = restore.emptied_copies();
  return back;
}

// A move is undone by another move, since the users may have written meanwhile.
void Transfers::Undo(records::Transfer& failed) {
  const State& state = context_.engine.state;
  for (auto& [number, next] : records_) {
    if (next.state() == next.QUEUED && next.volume() == failed.volume() &&
        next.kind() == failed.kind())
      Finish(next, client::Because(client::kCancelledCode,
                                   absl::AbortedError(
                                       "the instance before it has failed")));
  }
  records::Transfer back;
  if (failed.kind() == failed.MOVE) {
    back.set_volume(failed.volume());
    back.set_to(failed.source_agent());
  } else {
    back = ReversalOf(failed);
  }
  back.set_undoes(failed.id());
  back.set_force(true);
  for (const VolumeSeries& series : SeriesOf(state, failed.volume())) {
    if (series.id == failed.series())
      failed.set_undone_by(Add(back, series).id());
  }
}

// Forgets the one that ended first, since its command has seen the result.
void Transfers::ForgetOldest() {
  if (records_.size() <= kMaxFinished) return;
  std::set<std::pair<int64_t, uint64_t>> ended;
  for (const auto& [number, record] : records_) {
    if (!IsUnfinished(record)) ended.emplace(record.finished_at(), number);
  }
  for (; ended.size() > kMaxFinished; ended.erase(ended.begin())) {
    context_.engine.journal.Erase(
        kTransferKey + records_.extract(ended.begin()->second).mapped().id());
  }
}

void Transfers::StartDueBackupsSoon() {
  schedule_ = context_.engine.clock.RunAfter(io::Duration::zero(),
                                             [this] { StartDueBackups(); });
}

void Transfers::StartDueBackups() {
  plans_.Inherit();
  bool any = !plans_.scopes().empty();
  for (const auto& [volume, plan] : plans_.all()) {
    if (plan.settings().every_seconds() == 0) continue;
    any = true;
    if (!context_.calls.subscribed()) break;
    const auto all = plans_.SeriesOfPlan(volume);
    // An empty volume of the same name would push the good backups out. A
    // restored Marathon may know only a former copy for a while.
    if (all.empty() && context_.engine.state.CopiesOf(volume).empty() &&
        std::ranges::none_of(context_.engine.state.catalog.specs(),
                             [&](const auto& app) {
                               return ReplicaOfVolume(*app.second, volume) > 0;
                             }))
      plans_.Unschedule(volume);
    for (const VolumeSeries& series : all) {
      if (!plans_.IsDue(volume, series) ||
          InTheWayOf(records::Transfer::BACKUP, series.id))
        continue;
      records::Transfer backup;
      backup.set_kind(backup.BACKUP);
      backup.set_volume(volume);
      backup.set_scheduled(true);
      *backup.mutable_settings() = plan.settings();
      Add(std::move(backup), series);
    }
  }
  if (any)
    schedule_ = context_.engine.clock.RunAfter(kBackupScheduleTick,
                                               [this] { StartDueBackups(); });
}

}  // namespace quorate::marathon
