#include "core/master/tasks/accept.h"

#include <glog/logging.h>

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/mutation.h"
#include "core/master/auth/checks.h"
#include "core/master/state/events.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/validation.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;
using mesos::v1::scheduler::Call;
using OfferOperation = mesos::v1::Offer::Operation;

// Resources without a mark are meant for the role of the offer.
void MarkAllocation(
    google::protobuf::RepeatedPtrField<mesos::v1::Resource>* resources,
    const std::string& role) {
  for (mesos::v1::Resource& resource : *resources) {
    if (!resource.allocation_info().has_role()) {
      resource.mutable_allocation_info()->set_role(role);
    }
  }
}

class Acceptance {
 public:
  Acceptance(Context& context, Offers& offers, Tasks& tasks,
             Framework& framework, Call::Accept& call)
      : context_(context),
        offers_(offers),
        tasks_(tasks),
        framework_(framework),
        call_(call) {}

  void Run() {
    if (call_.offer_ids().empty()) {
      return Reject(absl::InvalidArgumentError("No offers specified"));
    }
    const absl::Status valid = ValidateOffers();
    if (!valid.ok()) return Reject(valid);
    // The offers are removed only at the end, so that their resources are not
    // available to other frameworks in between.
    for (OfferOperation& operation : *call_.mutable_operations())
      Perform(operation);
    DeclineRest();
  }

 private:
  absl::Status ValidateOffers() {
    std::set<std::string> seen;
    for (const mesos::v1::OfferID& id : call_.offer_ids()) {
      const std::string& value = id.value();
      const Offer* offer = context_.cluster.FindOffer(value);
      if (offer == nullptr || offer->framework_id != framework_.id) {
        return absl::InvalidArgumentError(
            absl::StrCat("Offer ", value, " is no longer valid"));
      }
      if (!seen.insert(value).second) {
        return absl::InvalidArgumentError(
            absl::StrCat("Offer ", value, " is given twice"));
      }
      if (seen.size() == 1) {
        first_.framework_id = offer->framework_id;
        first_.agent_id = offer->agent_id;
        first_.role = offer->role;
      }
      if (offer->agent_id != first_.agent_id) {
        return absl::InvalidArgumentError(
            "The offers are of more than one agent");
      }
      if (offer->role != first_.role) {
        return absl::InvalidArgumentError(
            "The offers are for more than one role");
      }
      remaining_ += offer->allocated();
    }
    agent_ = context_.cluster.FindAgent(first_.agent_id);
    return absl::OkStatus();
  }

  void Reject(const absl::Status& reason) {
    LOG(WARNING) << "framework " << framework_.id
                 << " accepts invalid offers: " << reason;
    DiscardOffers();
    const std::string message =
        absl::StrCat("Task launched with invalid offers: ", reason.message());
    for (const OfferOperation& operation : call_.operations()) {
      for (const TaskInfo& task : operation.launch().task_infos()) {
        RefuseTask(task, LostState(framework_, mesos::v1::TASK_DROPPED),
                   TaskStatus::REASON_INVALID_OFFERS, message);
      }
      for (const TaskInfo& task :
           operation.launch_group().task_group().tasks()) {
        RefuseTask(task, LostState(framework_, mesos::v1::TASK_DROPPED),
                   TaskStatus::REASON_INVALID_OFFERS, message);
      }
      if (operation.type() != OfferOperation::LAUNCH &&
          operation.type() != OfferOperation::LAUNCH_GROUP) {
        RefuseOperation(operation, absl::StrCat("Operation on invalid offers: ",
                                                reason.message()));
      }
    }
  }

  void DiscardOffers() {
    for (const mesos::v1::OfferID& id : call_.offer_ids()) {
      const Offer* offer = context_.cluster.FindOffer(id.value());
      if (offer == nullptr || offer->framework_id != framework_.id) continue;
      offers_.Discard(id.value());
    }
  }

  void Perform(OfferOperation& operation) {
    switch (operation.type()) {
      case OfferOperation::LAUNCH:
        return Launch(operation);
      case OfferOperation::LAUNCH_GROUP:
        return LaunchGroup(operation);
      default:
        return Convert(operation);
    }
  }

  void Convert(const OfferOperation& operation) {
    if (!offered_) offered_ = remaining_;
    absl::Status applied =
        AuthorizeOperation(context_, framework_.info, *agent_, operation);
    if (applied.ok()) {
      applied = context_.operations->ApplyOffered(
          framework_, *agent_, first_.role, operation, remaining_);
    }
    if (!applied.ok())
      RefuseOperation(operation, std::string(applied.message()));
  }

  void Launch(OfferOperation& operation) {
    for (TaskInfo& info : *operation.mutable_launch()->mutable_task_infos()) {
      if (operation.has_id()) {
        RefuseTask(info, mesos::v1::TASK_ERROR, TaskStatus::REASON_TASK_INVALID,
                   "'operation.id' must not be set for LAUNCH");
        continue;
      }
      LaunchTask(info);
    }
  }

  void Normalize(mesos::v1::ExecutorInfo& executor) const {
    MarkAllocation(executor.mutable_resources(), first_.role);
    // Many frameworks omit the id. Filling it in makes equal executors compare
    // equal.
    if (!executor.has_framework_id()) {
      executor.mutable_framework_id()->set_value(framework_.id);
    }
  }

  void Normalize(TaskInfo& info) const {
    MarkAllocation(info.mutable_resources(), first_.role);
    if (info.has_executor()) Normalize(*info.mutable_executor());
  }

  absl::StatusOr<std::vector<TaskDemand>> NormalizeAndValidateGroup(
      OfferOperation& operation) const {
    if (operation.has_id()) {
      return absl::InvalidArgumentError(
          "'operation.id' must not be set for LAUNCH_GROUP");
    }
    auto& group = *operation.mutable_launch_group()->mutable_task_group();
    auto& executor = *operation.mutable_launch_group()->mutable_executor();
    RETURN_IF_ERROR(ValidateGroupSize(group, executor));
    Normalize(executor);
    for (TaskInfo& info : *group.mutable_tasks()) {
      if (!info.has_executor()) *info.mutable_executor() = executor;
      Normalize(info);
      RETURN_IF_ERROR(AuthorizeTask(context_, framework_.info, info));
    }
    return ValidateTaskGroup(group, executor, framework_, *agent_, remaining_,
                             context_.options.root_submissions);
  }

  void LaunchGroup(OfferOperation& operation) {
    auto demands = NormalizeAndValidateGroup(operation);
    const auto& group = operation.launch_group().task_group();
    if (demands.ok()) {
      for (const TaskDemand& demand : *demands) {
        remaining_ -= demand.task + demand.executor;
      }
      return tasks_.LaunchGroup(framework_, *agent_, group, *std::move(demands),
                                first_.role);
    }
    for (const TaskInfo& info : group.tasks()) {
      RefuseTask(info, mesos::v1::TASK_ERROR,
                 absl::IsPermissionDenied(demands.status())
                     ? TaskStatus::REASON_TASK_GROUP_UNAUTHORIZED
                     : TaskStatus::REASON_TASK_GROUP_INVALID,
                 std::string(demands.status().message()));
    }
  }

  void LaunchTask(TaskInfo& info) {
    Normalize(info);
    const absl::Status allowed = AuthorizeTask(context_, framework_.info, info);
    if (!allowed.ok()) {
      return RefuseTask(info, mesos::v1::TASK_ERROR,
                        TaskStatus::REASON_TASK_UNAUTHORIZED,
                        std::string(allowed.message()));
    }
    absl::StatusOr<TaskDemand> demand =
        ValidateTask(info, framework_, *agent_, remaining_,
                     context_.options.root_submissions);
    if (!demand.ok()) {
      return RefuseTask(info, mesos::v1::TASK_ERROR,
                        TaskStatus::REASON_TASK_INVALID,
                        std::string(demand.status().message()));
    }
    // Both may name the same port.
    remaining_ -= demand->task + demand->executor;
    if (Mutated(Bug::kVolumeSharedByTasks)) {
      remaining_ += PersistentVolumes(demand->task);
    }
    tasks_.Launch(framework_, *agent_, info, *std::move(demand), first_.role);
  }

  void RefuseTask(const TaskInfo& task, mesos::v1::TaskState state,
                  TaskStatus::Reason reason, const std::string& message) {
    LOG(WARNING) << "not launching task "
                 << absl::CHexEscape(task.task_id().value()) << " of framework "
                 << framework_.id << ": " << absl::CHexEscape(message);
    TaskStatus status =
        MakeStatus(context_, {.task_id = task.task_id().value(),
                              .agent_id = task.agent_id().value(),
                              .state = state,
                              .reason = reason,
                              .message = message});
    ++context_.metrics.AddCounter(absl::StrCat(
        "master/tasks_", absl::AsciiStrToLower(absl::StripPrefix(
                             mesos::v1::TaskState_Name(state), "TASK_"))));
    context_.cluster.Notify(&ClusterObserver::OnTaskEnded, framework_, status);
    SendUpdate(framework_, std::move(status));
  }

  void RefuseOperation(const OfferOperation& operation,
                       const std::string& message) {
    context_.operations->Refuse(framework_, operation, message);
  }

  // The filters do not apply to what the operations have produced: a framework
  // that reserves resources wants them offered.
  void DropConverted() {
    Resources::Protos protos;
    remaining_.ToProto(&protos);
    remaining_ = Resources();
    for (mesos::v1::Resource& resource : protos) {
      Resources::Protos one;
      *one.Add() = std::move(resource);
      const absl::StatusOr<Resources> part = Resources::FromProto(one);
      if (part.ok() && offered_->Contains(*part)) remaining_ += *part;
    }
  }

  void DeclineRest() {
    if (offered_) DropConverted();
    if (!remaining_.empty()) {
      remaining_.Unallocate();
      offers_.Refuse(first_, remaining_, call_.filters().refuse_seconds());
    }
    DiscardOffers();
  }

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  Framework& framework_;
  Call::Accept& call_;
  Offer first_;  // All accepted offers have the role and the agent of this one.
  Agent* agent_ = nullptr;
  Resources remaining_;
  // What was left before the first operation that converts resources.
  std::optional<Resources> offered_;
};

}  // namespace

void Accept(Context& context, Offers& offers, Tasks& tasks,
            Framework& framework, Call::Accept& call) {
  if (call.operations().empty()) {
    Call::Decline decline;
    *decline.mutable_offer_ids() = call.offer_ids();
    *decline.mutable_filters() = call.filters();
    return offers.Decline(framework, decline);
  }
  Acceptance(context, offers, tasks, framework, call).Run();
}

}  // namespace quorate::master
