#include "core/marathon/volumes/volume_task.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/coordination/backup/location.h"
#include "core/marathon/engine/instances/status.h"
#include "core/marathon/planning/tasks/containers.h"
#include "core/marathon/volumes/backup_plans.h"
#include "core/marathon/volumes/repository.h"
#include "core/marathon/volumes/volume_script.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/launch_spec/exit_status.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/scheduler/killer.h"
#include "core/security/auth/secret_name.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kVolumeTaskOfferTimeout = std::chrono::minutes(1);
// In thousandths. The task takes less on an agent that is nearly full.
constexpr std::pair<const char*, int64_t> kVolumeTaskRequests[] = {
    {"cpus", 100}, {"mem", 64'000}};

void SetPlainVariable(const std::string& name, const std::string& value,
                      mesos::v1::TaskInfo& task) {
  auto& variable =
      *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(name);
  variable.set_value(value);
}

mesos::v1::Secret& AddSecretVariable(const std::string& name,
                                     mesos::v1::Secret::Type type,
                                     mesos::v1::TaskInfo& task) {
  auto& variable =
      *task.mutable_command()->mutable_environment()->add_variables();
  variable.set_name(name);
  variable.set_type(variable.SECRET);
  variable.mutable_secret()->set_type(type);
  return *variable.mutable_secret();
}

void SetResticVariables(const records::Transfer& transfer,
                        mesos::v1::TaskInfo& task) {
  const records::BackupSettings& settings = transfer.settings();
  // Each volume has its own repository, because pruning locks a whole one. No
  // part of an id begins with '-'.
  SetPlainVariable(
      "RESTIC_REPOSITORY",
      backup::RepositoryBelow(settings.repository(),
                              absl::StrReplaceAll(PlanOf(transfer).substr(1),
                                                  {{"_", "_-"}, {"/", "_"}})),
      task);
  SetPlainVariable("VOLUME_SERIES", BackupSeriesOf(transfer), task);
  SetPlainVariable("VOLUME_BACKUP", BackupIdOf(transfer), task);
  // The script ends a list of tags with this value, so it can carry another.
  const records::BackupOwner& owner = transfer.owner();
  SetPlainVariable(
      "VOLUME_CLUSTER",
      absl::StrCat(owner.cluster(),
                   owner.copy().empty() ? "" : ",copy=", owner.copy()),
      task);
  SetPlainVariable("VOLUME_HOST", kLockHostPrefix + task.agent_id().value(),
                   task);
  std::vector<std::string> secrets(settings.secret_variables().begin(),
                                   settings.secret_variables().end());
  if (settings.secret().empty()) {
    SetPlainVariable("RESTIC_PASSWORD_FILE", settings.password_file(), task);
  } else {
    secrets.push_back("VOLUME_PASSWORD=" + settings.secret());
  }
  std::string scope;  // The deepest one, which includes those above it.
  for (const std::string& each : secrets) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(each, '=');
    AddSecretVariable(parts.first, mesos::v1::Secret::REFERENCE, task)
        .mutable_reference()
        ->set_name(parts.second);
    scope = std::max(scope, std::string(auth::ScopeOfSecret(parts.second)));
  }
  if (!scope.empty())
    SetLabels({{auth::kSecretScopeLabel, "/" + scope}}, task.mutable_labels());
}

}  // namespace

VolumeTask::VolumeTask(const TransferContext& context,
                       records::Transfer& transfer, Plan plan)
    : context_(context),
      transfer_(transfer),
      plan_(std::move(plan)),
      id_(absl::StrCat(
          kVolumeTaskPrefix, AttemptOf(transfer), ".", plan_.action,
          plan_.repetition > 0 ? absl::StrCat("-", plan_.repetition) : "")),
      progressed_at_(context.Now()) {}

void VolumeTask::Kill() {
  if (launched() && !ended_) context_.killer.Kill(id_, plan_.agent->id);
}

bool VolumeTask::WasLaunchLost() const {
  using mesos::v1::TaskStatus;
  constexpr TaskStatus::Reason kLosses[] = {
      TaskStatus::REASON_AGENT_RESTARTED, TaskStatus::REASON_AGENT_DISCONNECTED,
      TaskStatus::REASON_INVALID_OFFERS, TaskStatus::REASON_RECONCILIATION};
  return end_.state() == mesos::v1::TASK_DROPPED &&
         std::ranges::count(kLosses, end_.reason()) > 0;
}

bool VolumeTask::TakeResources(OfferSlot& slot, ResourceList* taken) {
  OpenOffer& offer = slot.offer;
  if (!plan_.reservation.empty()) {
    const auto reserved = offer.reserved().find(plan_.reservation);
    if (reserved == offer.reserved().end()) return false;
    size_t volumes = 0;
    for (const mesos::v1::Resource& each : reserved->second) {
      volumes += each.disk().has_persistence();
      if (each.disk().has_persistence() || each.name() == "cpus" ||
          each.name() == "mem")
        *taken->Add() = each;
    }
    if (2 * volumes != plan_.arguments.size()) return false;
  }
  const AcceptedRoles roles = {"*", slot.role()};
  const auto has = [&](const char* name) {
    return std::ranges::count(*taken, name, &mesos::v1::Resource::name) > 0;
  };
  const bool listens = !plan_.key.empty() && plan_.source_address.empty();
  if (listens && offer.PortCount(roles) == 0) return false;
  for (const auto& [name, millis] : kVolumeTaskRequests) {
    if (!has(name) && offer.Millis(name, roles) == 0) return false;
  }
  for (const auto& [name, millis] : kVolumeTaskRequests) {
    if (!has(name))
      offer.TakeScalar(name, std::min(millis, offer.Millis(name, roles)), roles,
                       taken);
  }
  if (listens)
    plan_.source_address =
        absl::StrCat(offer.agent()->ip, ":", offer.TakePort(0, roles, taken));
  return true;
}

void VolumeTask::OnOffer(OfferSlot& slot) {
  mesos::v1::TaskInfo task;
  if (launched() || slot.offer.agent()->id != plan_.agent->id ||
      (!plan_.only_reads && IsForVolumeReader(*slot.offer.offer())) ||
      !TakeResources(slot, task.mutable_resources()))
    return;
  task.set_name("volume-" + plan_.action);
  task.mutable_task_id()->set_value(id_);
  task.mutable_agent_id()->set_value(plan_.agent->id);
  for (const auto& [name, millis] : kVolumeTaskRequests) {
    (*task.mutable_limits())[name].set_value(
        std::numeric_limits<double>::infinity());
  }
  SetCommand(task);
  Labels labels;
  if (plan_.only_reads) labels[volumes::kVolumeReader] = "true";
  if (plan_.pause_limit_seconds > 0)
    labels[volumes::kPauseLimitLabel] = absl::StrCat(plan_.pause_limit_seconds);
  SetLabels(labels, task.mutable_labels());
  mesos::v1::Offer::Operation& operation = *slot.operations()->Add();
  operation.set_type(operation.LAUNCH);
  *operation.mutable_launch()->add_task_infos() = std::move(task);
  ++slot.launches;
  FollowOutput();
}

void VolumeTask::SetCommand(mesos::v1::TaskInfo& task) const {
  mesos::v1::CommandInfo& command = *task.mutable_command();
  command.set_shell(false);
  command.set_value("/bin/bash");
  for (const char* word :
       {"bash", "-c", R"(eval "$VOLUME_SCRIPT")", "volume_task.sh"})
    command.add_arguments(word);
  command.add_arguments(plan_.action);
  for (const std::string& word : plan_.arguments) command.add_arguments(word);
  SetPlainVariable("VOLUME_SCRIPT", VolumeScript(), task);
  for (const auto& [name, value] : plan_.variables)
    SetPlainVariable(name, value, task);
  if (transfer_.has_settings()) SetResticVariables(transfer_, task);
  if (plan_.key.empty()) return;
  SetPlainVariable("VOLUME_SOURCE", plan_.source_address, task);
  AddSecretVariable("VOLUME_KEY", mesos::v1::Secret::VALUE, task)
      .mutable_value()
      ->set_data(plan_.key);
}

void VolumeTask::FollowOutput() {
  volumes::Question question;
  question.set_task_id(id_);
  question.set_long_output(ended_);
  output_ = std::make_unique<HostInquiry>(
      context_, plan_.agent, question, [this](const volumes::Answer& answer) {
        if (!output_->refused()) Read(answer.output());
      });
}

bool VolumeTask::OnStatus(const mesos::v1::TaskStatus& status) {
  if (status.task_id().value() != id_) return false;
  if (ended_ || ConditionOf(status.state()) < Condition::kUnreachable)
    return true;
  ended_ = true;
  end_ = status;
  FollowOutput();  // An earlier answer may lack the last lines.
  return true;
}

void VolumeTask::Read(const std::string& output) {
  const int64_t before = transfer_.bytes_done();
  // The last line may be incomplete.
  lines_ = output.substr(0, output.rfind('\n') + 1);
  for (absl::string_view line : absl::StrSplit(lines_, '\n')) {
    if (!absl::ConsumePrefix(&line, "progress ")) continue;
    const std::pair<std::string, std::string> words = absl::StrSplit(line, ' ');
    int64_t done = 0, total = 0;
    if (!absl::SimpleAtoi(words.first, &done) ||
        !absl::SimpleAtoi(words.second, &total))
      continue;
    transfer_.set_bytes_done(done);
    transfer_.set_bytes_total(total);
  }
  if (transfer_.bytes_done() != before) progressed_at_ = context_.Now();
}

std::optional<std::string> VolumeTask::Said(absl::string_view word) const {
  for (absl::string_view line : absl::StrSplit(lines_, '\n')) {
    if (absl::ConsumePrefix(&line, word) && absl::ConsumePrefix(&line, " "))
      return std::string(line);
  }
  return std::nullopt;
}

absl::StatusOr<bool> VolumeTask::Poll() {
  if (!launched()) {
    if (context_.Now() - progressed_at_ < kVolumeTaskOfferTimeout) return false;
    return client::Because(
        client::kNoRoomCode,
        absl::UnavailableError(absl::StrCat(
            plan_.agent->name(),
            " offers no room for the task that copies; it needs some free CPU "
            "and "
            "memory, within the role's quota (see 'mesos status')")));
  }
  const bool succeeded = end_.state() == mesos::v1::TASK_FINISHED;
  if (ended_ && !succeeded &&
      (end_.state() != mesos::v1::TASK_FAILED || output_->answer() ||
       output_->refused()))
    return Failure();
  RETURN_IF_ERROR(output_->PollOrFail());
  return ended_ && output_->answer() != nullptr;
}

absl::Status VolumeTask::Failure() const {
  constexpr int kFullDisk = 28;  // As in volume_task.sh.
  absl::Status cause = absl::AbortedError(Said("error").value_or(
      launch_spec::HasExitedWith(end_, kFullDisk)
          ? "the target disk is full; free some space, or choose another agent"
          : absl::StrCat("the task ", id_, " is ", TaskState_Name(end_.state()),
                         ": ", end_.message())));
  if (const auto text = Said("unsupported"))
    cause = absl::UnimplementedError(*text);
  if (const auto text = Said("exceeded"))
    cause = absl::ResourceExhaustedError(*text);
  const std::pair<std::string, std::string> restic =
      absl::StrSplit(Said("restic").value_or(""), absl::MaxSplits(' ', 1));
  if (int code = 0; absl::SimpleAtoi(restic.first, &code))
    cause = ResticError(code, restic.second);
  return client::Because(
      client::CodesOf(cause).empty() ? client::Causes{client::kCopyFailedCode}
                                     : client::CausesOf(cause),
      {cause.code(),
       absl::StrCat("on ", plan_.agent->name(), ", ", cause.message())});
}

}  // namespace quorate::marathon
