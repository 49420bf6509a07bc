#include "core/marathon/engine/transfers/transfer.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/http/message.h"
#include "core/marathon/engine/placement/offer_demand.h"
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
constexpr io::Duration kWaitForUsers = std::chrono::minutes(10);
// A restore does not read its source, whose agent may be lost.
constexpr io::Duration kWaitForReplacedUsers = std::chrono::seconds(15);
constexpr io::Duration kStallWhileStopped = std::chrono::minutes(10);
constexpr io::Duration kStallWhileRunning = std::chrono::hours(6);
constexpr size_t kMaxUnfitHosts = 5;

std::unique_ptr<MovableVolume> OpenVolumeOf(const TransferContext& context,
                                            const TransferRecord& record) {
  if (!IsNamedSeries(record.series()))
    return NewMovableReservation(context, record.source());
  std::vector<std::string> names = {record.volume()};
  names.insert(names.end(), record.companions().begin(),
               record.companions().end());
  return NewMovableNamedVolume(context, std::move(names));
}

bool HasUnfinishedCopy(const TransferRecord& record) {
  return record.has_target() && !record.switched() &&
         record.kind() != TransferRecord::REVERT;
}

// One running task for each app, and for each container of a pod, by its name.
std::map<std::string, std::string> RunningTasksOf(
    const std::vector<const Instance*>& users) {
  std::map<std::string, std::string> tasks;
  for (const Instance* user : users) {
    const Pod* pod = user->spec->pod();
    for (size_t i = 0; i < user->tasks.size(); ++i) {
      if (user->tasks[i].condition != Condition::kRunning) continue;
      tasks.emplace(pod ? pod->containers[i].name : user->spec->id,
                    user->tasks[i].id);
    }
  }
  return tasks;
}

}  // namespace

void SaveTransfer(const TransferContext& context,
                  const TransferRecord& record) {
  context.engine.journal.Put(kTransferKey + record.id(),
                             record.SerializeAsString());
}

Transfer::Transfer(const TransferContext& context, TransferRecord& record)
    : context_(context),
      record_(record),
      volume_(OpenVolumeOf(context, record)),
      roles_({volume_->Role(), context.engine.options.mesos_role}),
      steps_(Plan()),
      step_began_(context.Now()),
      next_revive_(step_began_) {
  for (const std::string& role : roles_) context_.demand.Add(role);
  if (record.kind() != TransferRecord::MOVE) return;
  key_ = absl::BytesToHexString(context.keys.UuidBytes());
  key_ += absl::BytesToHexString(context.keys.UuidBytes());
}

std::vector<Transfer::Step> Transfer::Plan() const {
  using T = Transfer;
  const Step find{"finding the volume", &T::FindSource};
  const Step choose{"choosing an agent", &T::ChooseTarget};
  const Step prepare{"preparing the target", &T::FindTarget};
  const Step stop{"stopping its users", &T::StopUsers};
  const Step change{"switching", &T::Switch};
  const Step release{"starting its users", &T::ReleaseUsers};
  const Step await{"waiting for its users", &T::AwaitUsers};
  const Step seal{"checking the repository", &T::ReadSource, "seal"};
  switch (record_.kind()) {
    case TransferRecord::MOVE:
      return {
          find,
          choose,
          prepare,
          {"opening the source", &T::Serve, "serve"},
          {"copying", &T::WriteTarget, "copy"},
          {"waiting for the other instances", &T::AwaitOthers},
          stop,
          {"copying the last changes and verifying", &T::WriteTarget, "finish"},
          change,
          release,
          await};
    case TransferRecord::RESTORE:
      return {choose,
              prepare,
              {"restoring and verifying", &T::WriteTarget, "download"},
              stop,
              change,
              release,
              await};
    case TransferRecord::REVERT:
      return {prepare, stop, change, release, await};
    case TransferRecord::BACKUP:
      break;
  }
  const Step live{"backing up", &T::ReadSource, "upload_live"};
  const records::BackupSettings& settings = record_.settings();
  // An app that is scaled to zero has no task for the command.
  const bool idle = volume_->Users().empty() && volume_->IsServing();
  if (!settings.before().empty() && !idle)
    return {find, {"running the command", &T::RunCommand}, live, seal};
  if (settings.live()) return {find, live, seal};
  return {find,    {"backing up", &T::ReadSource, "warm_up"},
          stop,    {"backing up the last changes", &T::ReadSource, "upload"},
          release, seal,
          await};
}

// The store may be from a backup, and the target in use since then. Resuming
// the transfer or destroying its target would then lose data.
absl::Status Transfer::Abandon(const TransferContext& context,
                               const TransferRecord& record) {
  if (record.switched()) return absl::OkStatus();
  const auto volume = OpenVolumeOf(context, record);
  std::string error = "Marathon's leader has changed; run the command again";
  if (HasUnfinishedCopy(record)) {
    if (Mutated(NamedBug("marathon.move_trusts_unfinished_copy"))) {
      volume->Switch(record.target());
    } else {
      volume->Retain(record.target());
    }
    absl::StrAppend(&error, " (the incomplete copy ", record.target(),
                    " stays until it expires or is deleted)");
  }
  volume->Release();
  return absl::AbortedError(error);
}

absl::Status Transfer::CheckCopies() const {
  const std::string current =
      record_.switched()
          ? record_.target().substr(0, record_.target().find(','))
          : record_.source();
  if (std::ranges::count(SeriesOf(context_.engine.state, record_.volume()),
                         current, &VolumeSeries::copy) == 0 ||
      !volume_->AgentOf(current) ||
      (record_.has_target() && !volume_->AgentOf(record_.target()))) {
    return absl::AbortedError("the volume or its copy was deleted meanwhile");
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> Transfer::Advance() {
  RETURN_IF_ERROR(CheckCopies());
  if (server_) RETURN_IF_ERROR(server_->Poll().status());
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
  if (server_) server_->Kill();
  if (task_) task_->Kill();
  if (holds_) volume_->Release();
  if (HasUnfinishedCopy(record_)) volume_->Destroy(record_.target());
  for (const std::string& role : roles_) context_.demand.Remove(role);
}

void Transfer::OnOffer(OfferSlot& slot, const MatchContext& match) {
  if (!CheckCopies().ok()) return;
  if (server_) server_->OnOffer(slot);
  if (task_) task_->OnOffer(slot);
  if (steps_[step_].run != &Transfer::ChooseTarget || record_.has_target() ||
      slot.role() != volume_->Role())
    return;
  const Agent& agent = *slot.offer.agent();
  const bool is_own = agent.id == volume_->AgentOf(record_.source())->id;
  const bool moves = record_.kind() == TransferRecord::MOVE;
  const std::string& to = record_.to();
  if (moves && is_own) return;
  if (to.empty() ? !moves && !is_own && !Lasts(kWaitForOwnAgent)
                 : to != agent.id && to != agent.hostname)
    return;
  if (to.empty() && !is_own && !Lasts(kWaitForSpread)) {
    for (const auto& each : SeriesOf(context_.engine.state, record_.volume())) {
      if (each.agent->id == agent.id) return;
    }
  }
  const auto copy = volume_->AddCopy(slot, match, record_.original_layout());
  if (!copy.ok()) {
    if (unfit_.size() < kMaxUnfitHosts)
      unfit_[agent.hostname] = std::string(copy.status().message());
    return;
  }
  record_.set_target(*copy);
  record_.set_to(agent.hostname);
  SaveTransfer(context_, record_);
}

bool Transfer::OnStatus(const mesos::v1::TaskStatus& status) {
  return (server_ && server_->OnStatus(status)) ||
         (task_ && task_->OnStatus(status));
}

void Transfer::OnAnswer(const std::string& agent_id,
                        const volumes::Answer& answer) {
  if (inquiry_) inquiry_->OnAnswer(agent_id, answer);
  if (server_) server_->OnAnswer(agent_id, answer);
  if (task_) task_->OnAnswer(agent_id, answer);
}

void Transfer::AskForOffers() {
  if (context_.Now() < next_revive_) return;
  next_revive_ = context_.Now() + kTransferReviveInterval;
  for (const std::string& role : roles_) context_.demand.Revive(role);
}

Transfer::Done Transfer::Locate(const std::string& copy, Place& place) {
  if (!inquiry_) {
    place.agent = volume_->AgentOf(copy);
    inquiry_ = std::make_unique<Inquiry>(context_, place.agent,
                                         volume_->WhereIs(copy));
  }
  RETURN_IF_ERROR(inquiry_->Poll());
  const volumes::Answer* answer = inquiry_->answer();
  if (answer == nullptr) return false;
  const std::vector<std::string> names = volume_->Names();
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
  return Locate(record_.source(), source_);
}

Transfer::Done Transfer::ChooseTarget() {
  if (record_.has_target()) return true;
  AskForOffers();
  if (!Lasts(kWaitForTarget)) return false;
  if (!unfit_.empty()) {
    return absl::ResourceExhaustedError(
        absl::StrCat("no agent fits (",
                     absl::StrJoin(unfit_, "; ", absl::PairFormatter(": ")),
                     "); make room, or choose another agent"));
  }
  return absl::UnavailableError(
      absl::StrCat("no offer in the role '", volume_->Role(), "' came from ",
                   record_.to().empty() ? "another agent" : record_.to(),
                   "; see 'mesos status' for agents that are full or drained, "
                   "and check the role's quota"));
}

Transfer::Done Transfer::FindTarget() {
  if (volume_->MayExist(record_.target()))
    return Locate(record_.target(), target_);
  if (!Lasts(Inquiry::kPatience)) return false;
  return absl::UnavailableError(absl::StrCat(
      "the agent on ", volume_->AgentOf(record_.target())->hostname,
      " does not confirm the copy; see its log"));
}

Transfer::Done Transfer::Serve() {
  if (!server_) {
    server_ = std::make_unique<VolumeTask>(
        context_, record_,
        VolumeTask::Plan{steps_[step_].action, source_.agent, source_.arguments,
                         "", key_});
  }
  if (!server_->launched()) AskForOffers();
  return server_->launched();
}

Transfer::Done Transfer::WriteTarget() {
  if (holds_ && Mutated(NamedBug("marathon.move_skips_last_changes")))
    return true;
  return RunTask(target_,
                 IsNamedSeries(record_.series()) ? "" : record_.target());
}

Transfer::Done Transfer::RunTask(const Place& place,
                                 const std::string& reservation) {
  if (!task_) {
    task_ = std::make_unique<VolumeTask>(
        context_, record_,
        VolumeTask::Plan{steps_[step_].action, place.agent, place.arguments,
                         reservation, key_,
                         server_ ? server_->source_address() : ""});
  }
  if (!task_->launched()) AskForOffers();
  if (context_.Now() - task_->progressed_at() >
      (holds_ ? kStallWhileStopped : kStallWhileRunning)) {
    return absl::DeadlineExceededError(
        absl::StrCat("the task on ", place.agent->hostname,
                     " makes no progress; check its disk and its network"));
  }
  return task_->Poll();
}

Transfer::Done Transfer::RunCommand() {
  const records::BackupSettings& settings = record_.settings();
  if (!inquiry_) {
    auto tasks = RunningTasksOf(volume_->Users());
    if (!settings.before_in().empty())
      std::erase_if(tasks, [&](const auto& each) {
        return each.first != settings.before_in();
      });
    if (tasks.size() != 1) {
      return absl::FailedPreconditionError(
          tasks.empty() ? "no task runs in which the command could run; check "
                          "the app and --in"
                        : "the volume has several users; name the app or "
                          "container for the command with --in");
    }
    volumes::Question question;
    question.set_task_id(tasks.begin()->second);
    question.set_command("exec 2>&1; " + settings.before());
    inquiry_ = std::make_unique<Inquiry>(context_, source_.agent, question);
  }
  RETURN_IF_ERROR(inquiry_->Poll());
  if (Lasts(kStallWhileRunning))
    return absl::DeadlineExceededError("the command of --before does not end");
  const volumes::Answer* answer = inquiry_->answer();
  if (answer == nullptr || !answer->has_exit_code()) return false;
  if (answer->exit_code() == 0) return true;
  return absl::AbortedError(
      absl::StrCat("the command of --before exited with ", answer->exit_code(),
                   ": ", absl::StripAsciiWhitespace(answer->output())));
}

Transfer::Done Transfer::AwaitOthers() {
  if (record_.force() || !volume_->CoversForAnother()) return true;
  if (!Lasts(kWaitForUsers)) return false;
  return absl::FailedPreconditionError(
      "another instance of the app is down; repair it, or add --force");
}

Transfer::Done Transfer::StopUsers() {
  if (!std::exchange(holds_, true))
    volume_->Hold(
        "a move, backup or restore has stopped it (see 'mesos volume "
        "transfers')");
  if (!inquiry_) quiet_since_ = context_.Now();
  if (!source_.agent)
    return volume_->SeemsQuiet() || Lasts(kWaitForReplacedUsers);
  if (Lasts(kWaitForUsers))
    return absl::DeadlineExceededError(
        "a task still uses the volume; wait for its end, or kill it");
  if (!volume_->SeemsQuiet()) return false;
  // Marathon gives up an unreachable task, which may well go on writing.
  Done found = FindSource();
  if (!found.ok() || !*found) return found;
  return std::ranges::none_of(inquiry_->answer()->volumes(),
                              &volumes::Answer::Volume::in_use);
}

Transfer::Done Transfer::Switch() {
  if (server_) std::exchange(server_, nullptr)->Kill();
  volume_->Switch(record_.target());
  record_.set_to(target_.agent->hostname);
  record_.set_switched(true);
  SaveTransfer(context_, record_);
  return true;
}

Transfer::Done Transfer::ReleaseUsers() {
  holds_ = false;
  volume_->Release();
  record_.set_stopped_seconds(
      std::chrono::duration<double>(context_.Now() - quiet_since_).count());
  return true;
}

// The next transfer of the same app must not stop a second instance.
Transfer::Done Transfer::AwaitUsers() {
  if (volume_->IsServing()) return true;
  if (!Lasts(kWaitForUsers)) return false;
  if (!record_.switched()) return true;
  return absl::DeadlineExceededError(
      "its users have not become available; see 'mesos why'");
}

}  // namespace quorate::marathon
