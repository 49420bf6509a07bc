#include "core/marathon/volumes/transfer.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/http/message.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/rules/missing_migrations.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/state/slots.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/scheduler/call_queue.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using TransferRecord = records::Transfer;

constexpr io::Duration kTransferReviveInterval = std::chrono::seconds(2);
// A restore prefers the volume's own agent for this long.
constexpr io::Duration kWaitForOwnAgent = std::chrono::seconds(3);
// An agent that has another instance of the app is avoided for this long.
constexpr io::Duration kWaitForSpread = std::chrono::seconds(5);
constexpr io::Duration kWaitForTarget = std::chrono::seconds(20);
constexpr io::Duration kStallWhileStopped = std::chrono::minutes(10);
constexpr io::Duration kUploadStallWhileStopped = std::chrono::minutes(2);
// This outlasts a failover of the master.
constexpr io::Duration kWaitForFormerHost = std::chrono::seconds(15);
constexpr io::Duration kWaitForHostThatIsOff = std::chrono::seconds(3);
constexpr size_t kMaxUnfitHosts = 5;
constexpr char kMeetConstraint[] =
    "give a host with room that label ('mesos label set HOST KEY=VALUE'), join "
    "one with that name, or deploy without the constraint ('mesos deploy "
    "--detach'); then repeat this command";
// Bounds the restarts of a transfer that crashes each new leader.
constexpr int kMaxTransferRestarts = 20;

std::string CurrentCopyOf(const TransferRecord& record) {
  return record.switched()
             ? record.target().substr(0, record.target().find(','))
             : record.source();
}

std::unique_ptr<MovableVolume> OpenVolumeOf(const TransferContext& context,
                                            const TransferRecord& record) {
  if (!IsNamedSeries(record.series()))
    return NewMovableReservation(context, CurrentCopyOf(record));
  std::vector<std::string> names = {record.volume()};
  names.insert(names.end(), record.companions().begin(),
               record.companions().end());
  return NewMovableNamedVolume(context, std::move(names),
                               ReplacesReplicas(record));
}

bool HasUnfinishedCopy(const TransferRecord& record) {
  return record.has_target() && !record.switched() &&
         (record.kind() != TransferRecord::REVERT || record.has_new_name());
}

// Why a new leader cannot begin the transfer again, or null.
const char* ObstacleToRestart(const State& state,
                              const TransferRecord& record) {
  // Its target may have been in use since that backup was taken.
  if (state.unrecorded.searching) return "Marathon was restored or reverted";
  if (record.kind() == record.IMPORT || record.kind() == record.EXPORT)
    return "Marathon's leader has changed";
  return record.restarts() < kMaxTransferRestarts
             ? nullptr
             : "Marathon's leader has changed too often";
}

// A move takes no changed upload along, neither that of a user nor that of a
// service which shares a user's network.
absl::Status CheckChangedFiles(const State& state, const MovableVolume& volume,
                               const Agent& source) {
  for (const Workload* user : volume.Workloads()) {
    std::string owner = NetworkOwnerOf(*user->active);
    if (owner.empty()) owner = user->id;
    std::vector<const Workload*> moved = SidecarsOf(state, owner);
    moved.insert(moved.end(), {user, state.FindWorkload(owner)});
    for (const Workload* each : moved) {
      const std::string path = each ? ChangedFileOn(*each, source.id) : "";
      if (path.empty()) continue;
      return client::Because(
          client::kLosesDataCode,
          absl::FailedPreconditionError(absl::StrCat(
              each->id, " would lose what it has written to ", path, "; ",
              AdviceForWrittenFile(each->id, path),
              "; to drop it, run 'mesos volume move' with --force")));
    }
  }
  return absl::OkStatus();
}

}  // namespace

bool HasItsSource(const State& state, const TransferRecord& record) {
  const std::string copy = CurrentCopyOf(record);
  return std::ranges::count(SeriesOf(state, record.volume()), copy,
                            &VolumeSeries::copy) > 0 ||
         (record.has_kept_copy() &&
          FindKeptCopy(state, record.volume(), copy).agent);
}

void SaveTransfer(const TransferContext& context,
                  const TransferRecord& record) {
  context.engine.journal.Put(kTransferKey + record.id(),
                             record.SerializeAsString());
}

Transfer::Transfer(const TransferContext& context, TransferRecord& record)
    : context_(context),
      record_(record),
      step_began_(context.Now()),
      next_revive_(step_began_) {
  OpenVolume();
  steps_ = Plan();
  if (record.switched()) return;
  roles_ = {volume_->Role(), context.engine.options.mesos_role};
  for (const std::string& role : roles_) context_.demand.Add(role);
  if ((record.kind() == record.RESTORE || record.kind() == record.REVERT) &&
      !record.has_new_name())
    presence_.emplace(context, TimeoutForHost());
  if (record.kind() != TransferRecord::MOVE) return;
  key_ = absl::BytesToHexString(context.keys.UuidBytes());
  key_ += absl::BytesToHexString(context.keys.UuidBytes());
}

void Transfer::OpenVolume() { volume_ = OpenVolumeOf(context_, record_); }

io::Duration Transfer::TimeoutForHost() const {
  return record_.host_is_off() ? kWaitForHostThatIsOff : kWaitForFormerHost;
}

Transfer::Steps Transfer::SwitchSteps() const {
  using T = Transfer;
  Steps steps;
  if (!record_.switched())
    steps = {{"switching", &T::Switch},
             {"starting its users", &T::ReleaseUsers}};
  steps.push_back({"waiting for its users", &T::VerifyUsers});
  if (ReplacesReplicas(record_))
    steps.push_back({"waiting for the other replicas", &T::AwaitOtherReplicas});
  return steps;
}

Transfer::Steps Transfer::Plan() const {
  using T = Transfer;
  if (record_.switched()) return SwitchSteps();
  switch (record_.kind()) {
    case TransferRecord::IMPORT:
      return ImportSteps();
    case TransferRecord::EXPORT:
      return ExportSteps();
    case TransferRecord::BACKUP:
      return BackupSteps();
    case TransferRecord::RESTORE:
    case TransferRecord::REVERT:
      return RestoreSteps();
    case TransferRecord::MOVE:
      break;
  }
  Steps steps = {
      {"finding the volume", &T::FindSource},
      {"choosing an agent", &T::ChooseTarget},
      {"preparing the target", &T::FindTarget},
      {"pulling the images", &T::PullImages},
      {"opening the source", &T::Serve, "serve"},
      {"copying", &T::WriteTarget, "copy"},
      {"waiting for its jobs", &T::AwaitJobs},
      {"waiting for the other instances", &T::AwaitOthers},
      {"stopping its users", &T::StopUsers},
      {"copying the last changes and verifying", &T::WriteTarget, "finish"}};
  std::ranges::copy(SwitchSteps(), std::back_inserter(steps));
  return steps;
}

Transfer::Steps Transfer::ImportSteps() const {
  using T = Transfer;
  Steps steps = {{"choosing an agent", &T::ChooseTarget},
                 {"preparing the target", &T::FindTarget},
                 {"receiving", &T::WriteTarget, "import"}};
  if (!AwaitsImport(context_.engine.state.volume_copies.at(record_.source()))) {
    steps.insert(steps.begin(), {"finding the volume", &T::FindSource});
    steps.push_back({"waiting for its jobs", &T::AwaitJobs});
    steps.push_back({"stopping its users", &T::StopUsers});
  }
  std::ranges::copy(SwitchSteps(), std::back_inserter(steps));
  return steps;
}

Transfer::Steps Transfer::ExportSteps() const {
  using T = Transfer;
  const Step find = {"finding the volume", &T::FindSource};
  const Step send = {"sending", &T::ReadSource, "export"};
  if (record_.settings().live()) return {find, send};
  return {find,
          {"waiting for its jobs", &T::AwaitJobs},
          {"stopping its users", &T::StopUsers},
          send,
          {"starting its users", &T::ReleaseUsers},
          {"waiting for its users", &T::AwaitUsers}};
}

bool Transfer::Then(const Steps& steps) {
  steps_.insert(steps_.begin() + static_cast<ptrdiff_t>(step_) + 1,
                steps.begin(), steps.end());
  return true;
}

absl::Status Transfer::Rewind(const TransferContext& context,
                              TransferRecord& record) {
  const auto volume = record.has_new_name()
                          ? NewMovableNamedVolume(context, {record.new_name()})
                          : OpenVolumeOf(context, record);
  const char* const obstacle = ObstacleToRestart(context.engine.state, record);
  std::string remains;
  if (HasUnfinishedCopy(record)) {
    if (Mutated(NamedBug("marathon.move_trusts_unfinished_copy"))) {
      volume->Switch(record.target(), /*has_later_writes=*/false);
    } else if (obstacle == nullptr && IsNamedSeries(record.series())) {
      // If the store is outdated after all, the agent's revision prevails.
      volume->Destroy(record.target());
    } else {
      volume->Retain(record.target());
      remains = absl::StrCat("the incomplete copy ", record.target(),
                             " stays until it expires or is deleted");
    }
    record.clear_target();
  }
  volume->Release();
  for (const std::string& name : record.held_volumes())
    context.named.Release(name);
  record.set_step("waiting for Marathon's new leader");
  if (obstacle != nullptr) {
    return client::Because(client::kSupersededCode,
                           absl::AbortedError(absl::StrCat(
                               obstacle, "; run the command again",
                               remains.empty() ? "" : " (" + remains + ")")));
  }
  record.set_state(record.QUEUED);
  record.set_restarts(record.restarts() + 1);
  if (record.has_requested_to()) record.set_to(record.requested_to());
  record.clear_held_volumes();
  record.clear_new_volumes();
  record.clear_bytes_done();
  record.clear_bytes_total();
  record.clear_warnings();
  if (!remains.empty()) record.add_warnings(remains);
  return absl::OkStatus();
}

absl::Status Transfer::CheckCopies() const {
  if (!HasItsSource(context_.engine.state, record_) ||
      !volume_->AgentOf(CurrentCopyOf(record_)) ||
      (record_.has_kept_copy() && !volume_->AgentOf(record_.kept_copy())) ||
      (record_.has_target() && !destination().AgentOf(record_.target()))) {
    return client::Because(
        client::kSupersededCode,
        absl::AbortedError("the volume or its copy was deleted meanwhile"));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Transfer::Advance() {
  RETURN_IF_ERROR(CheckCopies());
  if (record_.kind() == TransferRecord::MOVE && !record_.force() && !holds_ &&
      !record_.switched()) {
    RETURN_IF_ERROR(CheckChangedFiles(context_.engine.state, *volume_,
                                      *volume_->AgentOf(record_.source())));
  }
  if (server_) RETURN_IF_ERROR(server_->Poll().status());
  if (snapshot_) RETURN_IF_ERROR(snapshot_->PollOrFail());
  // AwaitJobs and StopUsers each judge a silent agent themselves.
  if (jobs_) jobs_->PollOrFail().IgnoreError();
  if (presence_)
    former_host_ = presence_->Poll(volume_->AgentOf(record_.source()));
  PollOtherHosts();
  while (step_ < steps_.size()) {
    record_.set_step(steps_[step_].text);
    Done done = (this->*steps_[step_].run)();
    if (!done.ok() || !*done) return done;
    LOG(INFO) << "transfer " << record_.id() << " is done " << record_.step();
    ++step_;
    next_revive_ = step_began_ = context_.Now();
    inquiry_.reset();
    task_.reset();
    record_.clear_bytes_done();
    record_.clear_bytes_total();
  }
  return true;
}

void Transfer::End() {
  record_.clear_owner();
  if (server_) server_->Kill();
  if (task_) task_->Kill();
  if (holds_) volume_->Release();
  for (const std::string& name : record_.held_volumes())
    context_.named.Release(name);
  ReleaseSnapshot();
  if (HasUnfinishedCopy(record_)) destination().Destroy(record_.target());
  for (const std::string& role : roles_) context_.demand.Remove(role);
}

void Transfer::OnOffer(OfferSlot& slot, const MatchContext& match) {
  if (!CheckCopies().ok()) return;
  if (server_) server_->OnOffer(slot);
  if (task_) task_->OnOffer(slot);
  const auto step = steps_[step_].run;
  const Agent& agent = *slot.offer.agent();
  has_offer_of_target_ |= step == &Transfer::AwaitOfferOfTarget &&
                          agent.id == target_.agent->id &&
                          !IsForVolumeReader(*slot.offer.offer());

  if ((step != &Transfer::ChooseTarget && step != &Transfer::ChooseReader) ||
      record_.has_target() || slot.role() != volume_->Role() ||
      IsForVolumeReader(*slot.offer.offer()) || !MayHostTarget(agent))
    return;
  if (step == &Transfer::ChooseReader) {
    if (!reader_.agent && slot.offer.Left("cpus") > 0 &&
        slot.offer.Left("mem") > 0)
      reader_.agent = slot.offer.agent();
    return;
  }
  const absl::StatusOr<std::string> copy =
      new_volumes_ ? AddNewVolumes(slot.offer.agent())
                   : volume_->AddCopy(slot, match, record_.original_layout());
  if (!copy.ok()) {
    is_excluded_ |= absl::IsOutOfRange(copy.status());
    if (unfit_.size() < kMaxUnfitHosts)
      unfit_[agent.name()] = std::string(copy.status().message());
    return;
  }
  record_.set_target(*copy);
  record_.set_to(agent.hostname);
  SaveTransfer(context_, record_);
}

bool Transfer::MayHostTarget(const Agent& agent) const {
  const bool is_own = agent.id == volume_->AgentOf(record_.source())->id;
  const bool moves = record_.kind() == TransferRecord::MOVE;
  const std::string& to = record_.to();
  if (moves && is_own) return false;
  if (!to.empty()) return agent.IsCalled(to);
  // The master goes on offering a lost agent for some seconds.
  if (is_own)
    return !presence_ || former_host_ == HostPresence::Verdict::kAnswers;
  if (!moves && !FormerHostIsOff() && !Lasts(kWaitForOwnAgent)) return false;
  return Lasts(kWaitForSpread) ||
         std::ranges::none_of(
             SeriesOf(context_.engine.state, record_.volume()),
             [&](const auto& each) { return each.agent->id == agent.id; });
}

bool Transfer::OnStatus(const mesos::v1::TaskStatus& status) {
  return (server_ && server_->OnStatus(status)) ||
         (task_ && task_->OnStatus(status));
}

void Transfer::OnAgents(const volumes::Report& report) {
  if (presence_) presence_->OnAgents(report);
  for (auto& [id, host] : other_hosts_) host.presence.OnAgents(report);
}

void Transfer::AskForOffers() {
  if (context_.Now() < next_revive_) return;
  next_revive_ = context_.Now() + kTransferReviveInterval;
  for (const std::string& role : roles_) context_.demand.Revive(role);
  const VolumeTask* task = task_ ? task_.get() : server_.get();
  if (task == nullptr || !task->plan().only_reads) return;
  context_.calls.Send(PrivateMessage(
      "", volumes::kVolumeReader,
      absl::StrCat(task->plan().agent->id, " ", volume_->Role())));
}

Transfer::Done Transfer::Locate(const MovableVolume& volume,
                                const std::string& copy, Place& place) {
  if (!inquiry_) {
    place.agent = volume.AgentOf(copy);
    inquiry_ = std::make_unique<HostInquiry>(context_, place.agent,
                                             volume.WhereIs(copy));
  }
  RETURN_IF_ERROR(inquiry_->PollOrFail());
  const volumes::Answer* answer = inquiry_->answer();
  if (answer == nullptr) return false;
  const std::vector<std::string> names = volume.Names();
  if (answer->volumes_size() != std::ssize(names))
    return absl::InternalError("the agent's answer lacks a volume");
  place.arguments.clear();
  for (int i = 0; i < answer->volumes_size(); ++i) {
    // The path tells the two layouts of a pod apart.
    const std::string& path = answer->volumes(i).container_path();
    place.arguments.push_back(
        http::PercentEncode(path.empty() ? names[i] : path));
    place.arguments.push_back(answer->volumes(i).directory());
    record_.set_original_layout(path == names[i]);
  }
  return true;
}

Transfer::Done Transfer::FindSource() {
  return Locate(*volume_, record_.source(), source_);
}

Transfer::Done Transfer::ChooseTarget() {
  if (record_.has_target()) return true;
  AskForOffers();
  if (!Lasts(kWaitForTarget)) return false;
  if (!unfit_.empty()) {
    return client::Because(
        client::kNoRoomCode,
        absl::ResourceExhaustedError(absl::StrCat(
            "no agent fits (",
            absl::StrJoin(unfit_, "; ", absl::PairFormatter(": ")), "); ",
            is_excluded_ ? kMeetConstraint
                         : "make room, or choose another agent")));
  }
  return client::Because(
      client::kNoRoomCode,
      absl::UnavailableError(absl::StrCat(
          "no offer in the role '", volume_->Role(), "' came from ",
          record_.to().empty() ? "another agent" : record_.to(),
          "; see 'mesos status' for agents that are down, full or "
          "drained, and check the role's quota")));
}

// A volume does not return to a drained host. Its users could not start there,
// and the host may be about to be retired.
Transfer::Done Transfer::AwaitOfferOfTarget() {
  if (has_offer_of_target_ || record_.has_undoes() ||
      target_.agent->id == volume_->AgentOf(record_.source())->id)
    return true;
  AskForOffers();
  if (!Lasts(kWaitForTarget)) return false;
  return client::Because(client::kNoRoomCode,
                         absl::UnavailableError(absl::StrCat(
                             "the copy is on ", target_.agent->name(),
                             ", which is drained or full; reactivate that "
                             "host, or make room there")));
}

Transfer::Done Transfer::FindTarget() {
  if (destination().MayExist(record_.target()))
    return Locate(destination(), record_.target(), target_);
  if (!Lasts(HostInquiry::kWaitLimit)) return false;
  return client::Because(
      client::kSilentHostCode,
      absl::UnavailableError(absl::StrCat(
          "the agent on ", destination().AgentOf(record_.target())->name(),
          " does not confirm the copy; see its log")));
}

Transfer::Done Transfer::PullImages() {
  // Only users that work have an outage to shorten.
  if (!volume_->IsServing() || FormerHostIsOff()) return true;
  if (!inquiry_) {
    volumes::Question question;
    for (const Workload* user : volume_->Workloads()) {
      if (!user->instances.all().empty())
        question.MergeFrom(QuestionForNewHost(*user->active));
    }
    if (question.images().empty() ||
        target_.agent->id == volume_->AgentOf(record_.source())->id)
      return true;
    inquiry_ = std::make_unique<HostInquiry>(context_, target_.agent, question);
  }
  if (inquiry_->refused()) {
    const std::string cause =
        absl::StrCat("on ", target_.agent->name(), ", ", inquiry_->refusal());
    if (std::ranges::all_of(volume_->Workloads(), [&](const Workload* user) {
          return LaunchWouldFail(*user->active, cause);
        }))
      return client::Because(client::kNoImageCode, absl::AbortedError(cause));
    record_.add_warnings("an image could not be pulled in advance: " + cause);
    return true;
  }
  RETURN_IF_ERROR(inquiry_->PollOrFail());
  const volumes::Answer* answer = inquiry_->answer();
  return answer != nullptr && (!answer->has_pulled() || answer->pulled());
}

Transfer::Done Transfer::Serve() {
  if (!server_) {
    server_ = std::make_unique<VolumeTask>(
        context_, record_,
        VolumeTask::Plan{.action = steps_[step_].action,
                         .agent = source_.agent,
                         .arguments = source_.arguments,
                         .key = key_,
                         .only_reads = true});
  }
  if (!server_->launched()) AskForOffers();
  return server_->launched();
}

Transfer::Done Transfer::WriteTarget() {
  if (holds_ && Mutated(NamedBug("marathon.move_skips_last_changes")))
    return true;
  return RunTask(target_);
}

Transfer::Done Transfer::RunTask(const Place& place, Variables variables) {
  constexpr int kMaxLostLaunches = 5;
  if (task_ && task_->WasLaunchLost() && ++lost_launches_ <= kMaxLostLaunches)
    task_.reset();
  if (!task_) {
    const std::string action = steps_[step_].action;
    const bool writes = &place == &target_;
    const bool is_named = IsNamedSeries(record_.series()) || new_volumes_;
    task_ = std::make_unique<VolumeTask>(
        context_, record_,
        VolumeTask::Plan{
            .action = action,
            .agent = place.agent,
            .arguments = place.arguments,
            .reservation = writes && !is_named ? record_.target() : "",
            .key = key_,
            .source_address = server_ ? server_->source_address() : "",
            .variables = std::move(variables),
            .repetition = launches_[action]++,
            .only_reads = !writes,
            .pause_limit_seconds =
                snapshot_ ? record_.settings().max_pause_seconds() : 0});
  }
  if (!task_->launched()) AskForOffers();
  const io::Duration while_stopped = record_.kind() == record_.BACKUP
                                         ? kUploadStallWhileStopped
                                         : kStallWhileStopped;
  if (context_.Now() - task_->progressed_at() >
      (holds_ ? while_stopped : kStallWhileRunning)) {
    return client::Because(
        client::kCopyFailedCode,
        absl::DeadlineExceededError(absl::StrCat(
            "the task on ", place.agent->name(),
            " makes no progress; check its disk and its network")));
  }
  return task_->Poll();
}

bool Transfer::OnlyWaits() const {
  return record_.kind() == record_.MOVE && step_ < steps_.size() &&
         steps_[step_].run == &Transfer::AwaitOthers && CheckCopies().ok() &&
         volume_->CoversForAnother();
}

// Marathon cannot stop a job's run, so the services go on until that has ended.
Transfer::Done Transfer::AwaitJobs() {
  if (!IsNamedSeries(record_.series())) return true;
  if (presence_) {
    Done known = CheckFormerHost();
    if (!known.ok() || !*known || FormerHostIsOff()) return known;
  }
  if (!jobs_) {
    volumes::Question question = volume_->WhereIs(record_.source());
    question.mutable_snapshot()->set_holds_jobs(true);
    jobs_ = std::make_unique<HostInquiry>(
        context_, volume_->AgentOf(record_.source()), question);
  }
  RETURN_IF_ERROR(jobs_->PollOrFail());
  if (jobs_->answer() == nullptr) return false;
  if (jobs_->answer()->jobs().empty()) return true;
  absl::string_view name = jobs_->answer()->jobs(0);
  const std::string run =
      absl::ConsumePrefix(&name, "ChronosTask:")
          ? absl::StrCat("the run of the job ", name, ", which ",
                         problems::Advice(problems::Remedy::kStopOtherWriter,
                                          absl::StrCat("job:", name)),
                         " ends")
          : absl::StrCat("the task ", name, " of another framework");
  if (!Lasts(kStallWhileRunning)) {
    record_.set_step("waiting for " + run);
    return false;
  }
  return client::Because(
      client::kInUseCode,
      absl::DeadlineExceededError("the volume is still used by " + run));
}

Transfer::Done Transfer::AwaitOthers() {
  if (record_.force() || !volume_->CoversForAnother()) {
    // The wait for a backup does not use up the time for the other instances.
    if (is_passed_) step_began_ = context_.Now();
    return !is_passed_;
  }
  if (!Lasts(kWaitForUsers)) return false;
  return client::Because(
      client::kNotRunningCode,
      absl::FailedPreconditionError(
          "another instance of the app is down; repair it, or add --force"));
}

Transfer::Done Transfer::StopUsers() {
  if (presence_) {
    Done known = CheckFormerHost();
    if (!known.ok() || !*known) return known;
  }
  if (!std::exchange(holds_, true)) {
    record_.set_was_serving(volume_->IsServing() && !FormerHostIsOff());
    volume_->Hold(
        "a move, backup or restore has stopped it (see 'mesos volume "
        "transfers')");
  }
  if (!inquiry_) quiet_since_ = context_.Now();
  const bool others_are_quiet = StopOtherReplicas();
  if (FormerHostIsOff()) {
    for (const Instance* user : volume_->Users())
      context_.tracker.GiveUp(*user);
    if (others_are_quiet) return true;
  }
  if (Lasts(kWaitForUsers))
    return client::Because(
        client::kSilentHostCode,
        absl::DeadlineExceededError(
            "a task still uses the volume; wait for its end, or kill it"));
  if (!others_are_quiet || !volume_->SeemsQuiet()) return false;
  // Marathon gives up an unreachable task, which may well go on writing.
  Done found = FindSource();
  // A restore also replaces a volume that its agent has lost.
  if (presence_ && inquiry_->refused()) return true;
  if (!found.ok() || !*found) return found;
  return std::ranges::none_of(inquiry_->answer()->volumes(),
                              &volumes::Answer::Volume::in_use);
}

void Transfer::NoteContentsOfTarget() {
  std::optional<io::WallTime> time;
  // The id has whole seconds, and the files are read more than a second later.
  if (const std::optional<int64_t> seconds = TimeOfBackup(backup_.id))
    time = io::WallTime(std::chrono::seconds(*seconds + 1));
  if (!time && record_.kind() != record_.MOVE) return;
  if (!IsNamedSeries(record_.series())) {
    return context_.reservations.NoteContents(record_.source(),
                                              record_.target(), time);
  }
  for (const absl::string_view id : absl::StrSplit(record_.target(), ','))
    context_.named.NoteContents(std::string(id), time);
}

void Transfer::WarnOfMissingMigrations() {
  if (record_.kind() == record_.MOVE) return;
  const std::vector<std::string> names = IsNamedSeries(record_.series())
                                             ? volume_->Names()
                                             : std::vector{record_.volume()};
  for (const MissingMigration& each :
       MissingMigrations(context_.engine.state)) {
    if (std::ranges::any_of(names, [&](const std::string& name) {
          return each.volumes.contains(name);
        }))
      record_.add_warnings(absl::StrCat(each.Summary(), "; ", each.Remedy()));
  }
}

Transfer::Done Transfer::Switch() {
  if (server_) std::exchange(server_, nullptr)->Kill();
  record_.set_source_agent(volume_->AgentOf(record_.source())->id);
  const bool drops_writes =
      record_.has_undoes() && record_.kind() == record_.REVERT;
  record_.set_kept_for_good((FormerHostIsOff() && !record_.in_trial()) ||
                            drops_writes);
  EmptyOtherReplicas(drops_writes);
  NoteContentsOfTarget();
  volume_->Switch(record_.target(), record_.kept_for_good());
  WarnOfMissingMigrations();
  if (record_.kind() == record_.IMPORT && !holds_) {
    record_.clear_source();  // The volume had no earlier data.
    quiet_since_ = context_.Now();
  }
  presence_.reset();
  jobs_.reset();
  record_.set_to(target_.agent->hostname);
  record_.set_switched(true);
  SaveTransfer(context_, record_);
  return true;
}

Transfer::Done Transfer::ReleaseUsers() {
  holds_ = false;
  jobs_.reset();
  volume_->Release();
  record_.set_stopped_seconds(
      std::chrono::duration<double>(context_.Now() - quiet_since_).count());
  return true;
}

Transfer::Done Transfer::VerifyUsers() {
  if (!watch_)
    watch_.emplace(context_, *volume_, volume_->AgentOf(record_.target())->id);
  Done done = watch_->Poll();
  should_be_undone_ = !done.ok() && record_.was_serving() &&
                      !record_.has_undoes() && watch_->blames_the_copy() &&
                      (record_.kind() == record_.MOVE || !record_.force());
  return done;
}

}  // namespace quorate::marathon
