#include "core/agent/operations/operations.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/operations/volume_users.h"
#include "core/base/mutation.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/protocol/work_dir/records.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::Operation;
using mesos::v1::Resource;

constexpr io::Duration kWriteDelay = std::chrono::seconds(1);

bool IsResultOfOperation(const Resource& resource) {
  return IsPersistentVolume(resource) ||
         (!resource.reservations().empty() &&
          resource.reservations().rbegin()->type() ==
              Resource::ReservationInfo::DYNAMIC);
}

std::vector<Resource> VolumesOf(const Resources& resources) {
  Resources::Protos protos;
  PersistentVolumes(resources).ToProto(&protos);
  return {protos.begin(), protos.end()};
}

// The volumes of `resources` whose directory no volume of `other` has.
std::vector<Resource> VolumesOnlyIn(const Resources& resources,
                                    const Resources& other) {
  std::vector<Resource> volumes = VolumesOf(resources);
  for (const Resource& kept : VolumesOf(other)) {
    std::erase_if(volumes, [&kept](const Resource& volume) {
      return IsSameVolume(volume, kept);
    });
  }
  return volumes;
}

}  // namespace

Operations::Operations(Context context)
    : context_(std::move(context)),
      statuses_(context_.environment.clock(), context_.send),
      storage_(context_.environment, context_.store.paths().work_dir(),
               {.is_in_use =
                    [this](const Resource& volume) {
                      return FindVolumeUser(context_.workload, volume) !=
                             nullptr;
                    },
                .on_deleted = [this] { WriteLater(); }}) {}

void Operations::Configure(Resources resources) {
  total_ = configured_ = std::move(resources);
}

absl::Status Operations::Restore(ResourcesRecord record) {
  const std::string path = context_.store.paths().MetaReservations();
  const absl::StatusOr<Resources> stored =
      Resources::FromProto(record.resources());
  if (!stored.ok()) return launch_spec::Annotate(path, stored.status());
  // The flag itself may name dynamic reservations; the record replaces them.
  const Resources available = WithoutOperations(configured_);
  const Resources needed = WithoutOperations(*stored);
  if (!available.Contains(needed)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "--resources is '", configured_.ToText(), "' and lacks some of '",
        needed.ToText(),
        "', which this agent's reservations and persistent volumes use. "
        "Restore --resources, or give up all reservations, which leaves the "
        "volumes' data on disk: rm -f ",
        path));
  }
  total_ = available - needed + *stored;
  if (Mutated(NamedBug("storage.reservations_not_recovered")))
    total_ = available;
  restored_ = std::move(record);
  return absl::OkStatus();
}

void Operations::OnRecovered(const std::string& agent_id) {
  agent_id_ = agent_id;
  if (!restored_.has_value()) return;
  const ResourcesRecord record = *std::exchange(restored_, std::nullopt);
  for (const Resource& volume : record.destroyed_volumes()) {
    if (Mutated(NamedBug("storage.deletion_not_resumed"))) break;
    storage_.Delete(volume);
  }
  if (record.agent_id() != agent_id) return;
  if (Mutated(NamedBug("storage.statuses_not_recovered"))) return;
  for (const Operation& operation : record.operations())
    statuses_.Add(operation);
}

void Operations::OnMasterUp(const std::string& agent_id) {
  agent_id_ = agent_id;
  statuses_.Resume();
}

void Operations::OnMasterDown() {
  statuses_.Pause();
  if (step_ != Step::kCreating) return;
  storage_.CancelCreate();
  step_ = Step::kIdle;
}

void Operations::AddTo(wire::ReregisterAgent* message) const {
  if (total_ != configured_) total_.ToProto(message->mutable_total_resources());
  for (const Operation& operation : unacknowledged()) {
    *message->add_operations() = operation;
  }
}

absl::StatusOr<Operations::Change> Operations::Plan(
    const mesos::v1::Offer::Operation& info) const {
  ASSIGN_OR_RETURN(const Conversion conversion, ConversionOf(info));
  ASSIGN_OR_RETURN(Resources total, ApplyConversion(total_, conversion));
  Change change{
      .total = std::move(total),
      .converted = conversion.converted,
      .created = VolumesOnlyIn(conversion.converted, conversion.consumed),
      .destroyed = VolumesOnlyIn(conversion.consumed, conversion.converted)};
  if (!change.destroyed.empty() && info.type() != info.DESTROY) {
    return absl::InvalidArgumentError(
        "Only DESTROY may remove a persistent volume");
  }
  for (const Resource& volume : change.destroyed) {
    const Executor* user = FindVolumeUser(context_.workload, volume);
    // The master may already have forgotten an executor that is being killed.
    if (user == nullptr || user->state == Executor::State::kTerminating)
      continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "Persistent volume '", volume.disk().persistence().id(),
        "' is in use by executor '", user->id(), "'; kill its tasks first"));
  }
  return change;
}

void Operations::Apply(const wire::ApplyOperation& message) {
  CHECK(!busy());
  Operation operation;
  if (message.has_framework_id()) {
    *operation.mutable_framework_id() = message.framework_id();
  }
  operation.mutable_agent_id()->set_value(agent_id_);
  *operation.mutable_info() = message.info();
  operation.mutable_uuid()->set_value(message.operation_uuid());
  absl::StatusOr<Change> change = Plan(message.info());
  if (!change.ok() || change->created.empty()) {
    return Commit(std::move(operation), std::move(change));
  }
  step_ = Step::kCreating;
  storage_.Create(change->created, total_,
                  [this, operation, change](const absl::Status& created) {
                    Commit(operation, created.ok() ? change : created);
                  });
}

void Operations::Commit(Operation operation, absl::StatusOr<Change> change) {
  mesos::v1::OperationStatus& status = *operation.mutable_latest_status();
  if (operation.info().has_id())
    *status.mutable_operation_id() = operation.info().id();
  *status.mutable_uuid() = operation.uuid();
  *status.mutable_agent_id() = operation.agent_id();
  if (change.ok()) {
    status.set_state(mesos::v1::OPERATION_FINISHED);
    change->converted.ToProto(status.mutable_converted_resources());
  } else {
    status.set_state(mesos::v1::OPERATION_FAILED);
    status.set_message(std::string(change.status().message()));
    change = Change{.total = total_};
  }
  *operation.add_statuses() = status;

  ResourcesRecord record = MakeRecord(change->total);
  *record.add_operations() = operation;
  for (const Resource& volume : change->destroyed) {
    *record.add_destroyed_volumes() = volume;
  }
  step_ = Step::kWriting;
  auto done = [this, operation = std::move(operation),
               change = *std::move(change)] { OnCommitted(operation, change); };
  if (Mutated(Bug::kOperationBeforeDurable)) {
    WriteLater();
    return context_.store.Write([](Checkpoints&) { return absl::OkStatus(); },
                                done);
  }
  Write(record, std::move(done));
}

void Operations::OnCommitted(Operation operation, Change change) {
  const mesos::v1::OperationStatus& status = operation.latest_status();
  const bool failed = status.state() == mesos::v1::OPERATION_FAILED;
  const std::string& type =
      mesos::v1::Offer::Operation::Type_Name(operation.info().type());
  if (failed) {
    LOG(ERROR) << "operation " << type << " failed: " << status.message();
    statuses_.Pause();
  } else {
    LOG(INFO) << "operation " << type << " produced "
              << change.converted.ToText();
  }
  step_ = Step::kIdle;
  total_ = std::move(change.total);
  for (Resource& volume : change.destroyed) storage_.Delete(std::move(volume));
  statuses_.Add(std::move(operation));
  context_.on_done(failed);
}

void Operations::Acknowledge(const std::string& operation_uuid) {
  if (statuses_.Acknowledge(operation_uuid)) WriteLater();
}

void Operations::RemoveFramework(const std::string& framework_id) {
  if (statuses_.RemoveFramework(framework_id)) WriteLater();
}

ResourcesRecord Operations::MakeRecord(const Resources& total) const {
  ResourcesRecord record;
  record.set_agent_id(agent_id_);
  total.Select(IsResultOfOperation).ToProto(record.mutable_resources());
  for (const Operation& operation : unacknowledged()) {
    *record.add_operations() = operation;
  }
  for (const Resource& volume : storage_.destroyed()) {
    *record.add_destroyed_volumes() = volume;
  }
  return record;
}

void Operations::Write(const ResourcesRecord& record,
                       std::function<void()> done) {
  context_.store.Write(
      [bytes = EncodeRecord(record)](Checkpoints& checkpoints) {
        return checkpoints.WriteResources(bytes);
      },
      std::move(done));
}

void Operations::WriteLater() {
  if (std::exchange(write_scheduled_, true)) return;
  write_timer_ = context_.environment.clock().RunAfter(kWriteDelay, [this] {
    write_scheduled_ = false;
    // total_ is older than the write in progress, and must not replace it.
    if (step_ == Step::kWriting) return WriteLater();
    Write(MakeRecord(total_), [] {});
  });
}

}  // namespace quorate::agent
