#include "sim/swarms/storage/stateful_framework.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/resources/resources.h"
#include "core/scheduler/scheduler.h"

namespace quorate::sim {
namespace {

using mesos::v1::Offer;
using mesos::v1::Resource;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;
using Operation = Offer::Operation;
using Source = Resource::DiskInfo::Source;
using Disk = StatefulNode::Disk;

// How long the framework waits for the feedback of a CREATE.
constexpr io::Duration kAttemptInterval = std::chrono::seconds(10);
constexpr double kTaskCpus = 0.1;

// Each reservation is labelled with the id of its volume.
bool IsReservedFor(const Resource& resource, const std::string& id) {
  return resource.reservations_size() == 1 &&
         resource.reservations(0).labels().labels_size() == 1 &&
         resource.reservations(0).labels().labels(0).value() == id;
}

template <typename Predicate>
const Resource* Find(const Resources::Protos& resources, Predicate predicate) {
  const auto it = std::find_if(resources.begin(), resources.end(), predicate);
  return it == resources.end() ? nullptr : &*it;
}

const Resource* FindReserved(const Resources::Protos& resources,
                             const std::string& id, bool is_volume) {
  return Find(resources, [&](const Resource& resource) {
    return IsReservedFor(resource, id) &&
           resource.disk().has_persistence() == is_volume;
  });
}

const Resource* FindUnreserved(const Offer& offer, const char* name,
                               double amount, Disk disk = Disk::kRoot) {
  const Source::Type type = disk == Disk::kRoot   ? Source::UNKNOWN
                            : disk == Disk::kPath ? Source::PATH
                                                  : Source::MOUNT;
  return Find(offer.resources(), [&](const Resource& resource) {
    return resource.name() == name && resource.reservations().empty() &&
           resource.disk().source().type() == type &&
           resource.scalar().value() >= amount;
  });
}

Resource Part(Resource resource, double amount) {
  resource.mutable_scalar()->set_value(amount);
  return resource;
}

Resource Reserved(Resource resource, const std::string& role,
                  const std::string& id) {
  Resource::ReservationInfo& reservation = *resource.add_reservations();
  reservation.set_type(Resource::ReservationInfo::DYNAMIC);
  reservation.set_role(role);
  mesos::v1::Label& label = *reservation.mutable_labels()->add_labels();
  label.set_key("volume");
  label.set_value(id);
  return resource;
}

Resource AsVolume(Resource resource, const std::string& id) {
  Resource::DiskInfo& disk = *resource.mutable_disk();
  disk.mutable_persistence()->set_id(id);
  disk.mutable_volume()->set_container_path("data");
  disk.mutable_volume()->set_mode(mesos::v1::Volume::RW);
  return resource;
}

// "<id>.<number>" names the tasks and operations of a volume.
std::string VolumeOf(const std::string& name) {
  return name.substr(0, name.rfind('.'));
}

}  // namespace

class StatefulNode::Scheduler final : public Program,
                                      public scheduler::Scheduler {
 public:
  Scheduler(io::Environment& environment, StatefulNode& node)
      : node_(node),
        environment_(environment),
        driver_(environment, Options(node), this) {
    driver_.Start();
  }

 private:
  static scheduler::DriverOptions Options(const StatefulNode& node) {
    using Capability = mesos::v1::FrameworkInfo::Capability;
    scheduler::DriverOptions options{.master = node.master_};
    mesos::v1::FrameworkInfo& info = options.framework;
    info.set_user("root");
    info.set_name(node.name());
    info.set_checkpoint(true);
    info.set_failover_timeout(7 * 24 * 3600);
    info.add_roles(node.role_);
    for (const auto type : {Capability::MULTI_ROLE, Capability::PARTITION_AWARE,
                            Capability::RESERVATION_REFINEMENT}) {
      info.add_capabilities()->set_type(type);
    }
    if (!node.framework_id_.empty())
      info.mutable_id()->set_value(node.framework_id_);
    return options;
  }

  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo&) override {
    node_.framework_id_ = id.value();
    Reconcile();
  }
  void OnDisconnected() override {}
  void OnError(const std::string& message) override {
    // A SUBSCRIBE that the driver has abandoned can arrive after its successor.
    if (message == "Framework failed over") {
      node_.world().Tolerate("a framework restarted: its SUBSCRIBE came late");
      node_.Supervise(std::chrono::seconds(1));
      return environment_.Exit(io::kExitOk, message);
    }
    node_.world().Fail(absl::StrCat(node_.name(), " was refused: ", message));
  }

  void OnEvent(const Event& event) override {
    for (const Offer& offer : event.offers().offers()) OnOffer(offer);
    if (event.has_update()) OnUpdate(event.update().status());
    if (event.has_update_operation_status()) {
      OnOperationStatus(event.update_operation_status().status());
    }
  }

  void OnUpdate(const mesos::v1::TaskStatus& status) {
    Volume& volume = node_.volumes_.at(VolumeOf(status.task_id().value()));
    volume.updates.push_back(status);
    if (status.state() == mesos::v1::TASK_FINISHED) {
      ++volume.finished_jobs;
      volume.job.clear();
    }
    driver_.Acknowledge(status);
  }

  void Reconcile() {
    if (!node_.reconciles || node_.open_.empty()) return;
    Call call;
    call.set_type(Call::RECONCILE_OPERATIONS);
    for (const auto& [id, agent_id] : node_.open_) {
      auto& asked = *call.mutable_reconcile_operations()->add_operations();
      asked.mutable_operation_id()->set_value(id);
      asked.mutable_agent_id()->set_value(agent_id);
    }
    // The next subscription repeats this call if it is dropped.
    driver_.Send(std::move(call)).IgnoreError();
  }

  void NoteRequested(const Operation& operation, const Offer& offer) {
    if (!node_.reconciles || !operation.has_id()) return;
    node_.open_[operation.id().value()] = offer.agent_id().value();
    if (node_.outcomes == nullptr) return;
    node_.outcomes->OnRequested(node_.framework_id_, operation.id().value());
  }

  void OnOperationStatus(const mesos::v1::OperationStatus& status) {
    if (node_.outcomes) node_.outcomes->OnStatus(node_.framework_id_, status);
    if (IsOutcome(status.state())) {
      node_.open_.erase(status.operation_id().value());
    } else if (status.state() == mesos::v1::OPERATION_RECOVERING) {
      reconcile_ = environment_.clock().RunAfter(kAttemptInterval,
                                                 [this] { Reconcile(); });
    }
    const std::string id = VolumeOf(status.operation_id().value());
    Volume& volume = node_.volumes_.at(id);
    const Resource* created =
        FindReserved(status.converted_resources(), id, /*is_volume=*/true);
    if (status.state() == mesos::v1::OPERATION_FINISHED && created != nullptr &&
        !volume.created.has_value()) {
      volume.created = *created;
      if (node_.on_created) node_.on_created(id, volume);
    }
    if (!status.has_uuid()) return;
    Call call;
    call.set_type(Call::ACKNOWLEDGE_OPERATION_STATUS);
    auto& acknowledgement = *call.mutable_acknowledge_operation_status();
    *acknowledgement.mutable_agent_id() = status.agent_id();
    *acknowledgement.mutable_operation_id() = status.operation_id();
    acknowledgement.set_uuid(status.uuid().value());
    // The agent resends the status if this call is dropped.
    driver_.Send(std::move(call)).IgnoreError();
  }

  // One volume for each offer, so that no two compete for its resources.
  void OnOffer(const Offer& offer) {
    if (node_.on_offer) node_.on_offer(offer);
    Call call;
    call.set_type(Call::ACCEPT);
    Call::Accept& accept = *call.mutable_accept();
    *accept.add_offer_ids() = offer.id();
    for (auto& [id, volume] : node_.volumes_) {
      if (volume.agent->ip() != offer.hostname()) continue;
      Advance(offer, id, volume, &accept);
      if (!accept.operations().empty()) break;
    }
    for (const Operation& each : accept.operations())
      NoteRequested(each, offer);
    accept.mutable_filters()->set_refuse_seconds(
        accept.operations().empty() ? 3 : 0);
    // The offer is rescinded if this call is dropped.
    driver_.Send(std::move(call)).IgnoreError();
  }

  void Advance(const Offer& offer, const std::string& id, Volume& volume,
               Call::Accept* accept) {
    // Left by DESTROY, by SHRINK_VOLUME or by an attempt that failed halfway.
    if (const Resource* spare = FindReserved(offer.resources(), id, false)) {
      *Add(Operation::UNRESERVE, id, accept)
           .mutable_unreserve()
           ->add_resources() = *spare;
      return;
    }
    const Resource* existing = FindReserved(offer.resources(), id, true);
    if (existing == nullptr) return Create(offer, id, volume, accept);
    if (!volume.wanted) {
      *Add(Operation::DESTROY, id, accept).mutable_destroy()->add_volumes() =
          *existing;
    } else if (volume.disk != Disk::kMount &&
               existing->scalar().value() != volume.megabytes) {
      Resize(offer, *existing, volume, accept);
    } else {
      Launch(offer, *existing, volume, accept);
    }
  }

  void Create(const Offer& offer, const std::string& id, Volume& volume,
              Call::Accept* accept) {
    const io::Instant now = node_.world().now();
    const Resource* free =
        FindUnreserved(offer, "disk", volume.megabytes, volume.disk);
    if (!volume.wanted || volume.created.has_value() || free == nullptr ||
        (volume.last_attempt &&
         now - *volume.last_attempt < kAttemptInterval)) {
      return;
    }
    volume.last_attempt = now;
    const Resource reserved = Reserved(
        volume.disk == Disk::kMount ? *free : Part(*free, volume.megabytes),
        node_.role_, id);
    *Add(Operation::RESERVE, id, accept).mutable_reserve()->add_resources() =
        reserved;
    *Add(Operation::CREATE, id, accept).mutable_create()->add_volumes() =
        AsVolume(reserved, id);
    Launch(offer, AsVolume(reserved, id), volume, accept);
  }

  void Resize(const Offer& offer, const Resource& existing,
              const Volume& volume, Call::Accept* accept) {
    const std::string& id = existing.disk().persistence().id();
    const double more = volume.megabytes - existing.scalar().value();
    if (more < 0) {
      auto& shrink =
          *Add(Operation::SHRINK_VOLUME, id, accept).mutable_shrink_volume();
      *shrink.mutable_volume() = existing;
      shrink.mutable_subtract()->set_value(-more);
      return;
    }
    const Resource* free = FindUnreserved(offer, "disk", more, volume.disk);
    if (free == nullptr) return;
    const Resource addition = Reserved(Part(*free, more), node_.role_, id);
    *Add(Operation::RESERVE, id, accept).mutable_reserve()->add_resources() =
        addition;
    auto& grow = *Add(Operation::GROW_VOLUME, id, accept).mutable_grow_volume();
    *grow.mutable_volume() = existing;
    *grow.mutable_addition() = addition;
  }

  void Launch(const Offer& offer, const Resource& data, const Volume& volume,
              Call::Accept* accept) {
    const Resource* cpus = FindUnreserved(offer, "cpus", 2 * kTaskCpus);
    if (volume.job.empty() || cpus == nullptr) return;
    Operation& launch = *accept->add_operations();
    launch.set_type(Operation::LAUNCH);
    for (int i = 0; i < (volume.greedy ? 2 : 1); ++i) {
      mesos::v1::TaskInfo& task = *launch.mutable_launch()->add_task_infos();
      task.set_name(NewName(data.disk().persistence().id()));
      task.mutable_task_id()->set_value(task.name());
      *task.mutable_agent_id() = offer.agent_id();
      *task.add_resources() = Part(*cpus, kTaskCpus);
      *task.add_resources() = data;
      task.mutable_command()->set_value(volume.job);
      if (!volume.grace_period.has_value()) continue;
      task.mutable_kill_policy()->mutable_grace_period()->set_nanoseconds(
          volume.grace_period->count());
    }
  }

  Operation& Add(Operation::Type type, const std::string& id,
                 Call::Accept* accept) {
    Operation& operation = *accept->add_operations();
    operation.set_type(type);
    operation.mutable_id()->set_value(NewName(id));
    return operation;
  }

  std::string NewName(const std::string& id) {
    return absl::StrCat(id, ".", node_.next_id_++);
  }

  StatefulNode& node_;
  io::Environment& environment_;
  scheduler::Driver driver_;
  io::Timer reconcile_;
};

const mesos::v1::TaskStatus* StatefulNode::Volume::Find(
    mesos::v1::TaskState state) const {
  const auto it = std::find_if(
      updates.rbegin(), updates.rend(),
      [state](const auto& status) { return status.state() == state; });
  return it == updates.rend() ? nullptr : &*it;
}

StatefulNode::StatefulNode(World& world, Network& network, Ensemble& ensemble,
                           std::string name, std::string ip,
                           election::MasterLocation master, std::string role)
    : Node(world, network, ensemble, std::move(name), std::move(ip)),
      master_(std::move(master)),
      role_(std::move(role)) {}

StatefulNode::Volume& StatefulNode::Want(const std::string& id,
                                         AgentNode& agent, Disk disk) {
  return volumes_[id] = {.agent = &agent, .disk = disk};
}

ProgramFactory StatefulNode::MakeFactory() {
  return [this](io::Environment& environment) {
    return std::make_unique<Scheduler>(environment, *this);
  };
}

std::string StatefulNode::Unsettled() {
  std::string pending = outcomes ? outcomes->Unsettled(framework_id_) : "";
  for (const auto& [id, volume] : volumes_) {
    if (volume.agent->role() == nullptr) continue;  // The cluster reports it.
    Resources::Protos total;
    volume.agent->role()->total().ToProto(&total);
    const Resource* existing = FindReserved(total, id, /*is_volume=*/true);
    const char* problem = nullptr;
    if (FindReserved(total, id, /*is_volume=*/false) != nullptr) {
      problem = "has a spare reservation";
    } else if (!volume.wanted) {
      if (existing != nullptr) problem = "is not destroyed";
    } else if (existing == nullptr || !volume.created.has_value()) {
      problem = "is not reported as created";
    } else if (volume.disk != Disk::kMount &&
               existing->scalar().value() != volume.megabytes) {
      problem = "is not resized";
    }
    if (problem != nullptr)
      absl::StrAppend(&pending, "volume ", id, " ", problem, "; ");
  }
  return pending;
}

}  // namespace quorate::sim
