#include "core/master/tasks/operations.h"

#include <glog/logging.h>

#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/master/state/events.h"
#include "core/master/tasks/operation_validation.h"
#include "core/resources/operations.h"
#include "core/resources/resource_codec.h"
#include "io/random.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::Operation;
using mesos::v1::OperationState;
using mesos::v1::OperationStatus;
using mesos::v1::scheduler::Call;
using Info = Operations::Info;

// How long an operator's request waits for the agent.
constexpr io::Duration kOperatorTimeout = std::chrono::seconds(30);
constexpr size_t kMaxResourceText = 300;

constexpr char kUpdates[] = "master/messages_operation_status_update";
constexpr char kValidUpdates[] = "master/valid_operation_status_updates";
constexpr char kInvalidUpdates[] = "master/invalid_operation_status_updates";
constexpr char kValidAcknowledgements[] =
    "master/valid_operation_status_update_acknowledgements";
constexpr char kInvalidAcknowledgements[] =
    "master/invalid_operation_status_update_acknowledgements";

constexpr Info::Type kTypes[] = {Info::RESERVE,     Info::UNRESERVE,
                                 Info::CREATE,      Info::DESTROY,
                                 Info::GROW_VOLUME, Info::SHRINK_VOLUME};
constexpr OperationState kStates[] = {
    mesos::v1::OPERATION_PENDING,    mesos::v1::OPERATION_FINISHED,
    mesos::v1::OPERATION_FAILED,     mesos::v1::OPERATION_ERROR,
    mesos::v1::OPERATION_DROPPED,    mesos::v1::OPERATION_UNREACHABLE,
    mesos::v1::OPERATION_RECOVERING, mesos::v1::OPERATION_GONE_BY_OPERATOR};

std::string LabelOf(OperationState state) {
  return absl::AsciiStrToLower(
      absl::StripPrefix(mesos::v1::OperationState_Name(state), "OPERATION_"));
}

std::string ResourceText(const Resources& resources) {
  return resources.ToText().substr(0, kMaxResourceText);
}

bool IsPending(const Operation& operation) {
  return operation.latest_status().state() == mesos::v1::OPERATION_PENDING;
}

// A status without a UUID, which frameworks do not acknowledge.
OperationStatus MasterStatusOf(const Operation& operation,
                               OperationState state) {
  OperationStatus status;
  if (operation.info().has_id()) {
    *status.mutable_operation_id() = operation.info().id();
  }
  status.set_state(state);
  *status.mutable_agent_id() = operation.agent_id();
  return status;
}

// In the form that the framework knows from its offers.
void SendStatus(Framework& framework, OperationStatus status) {
  const auto converted = Resources::FromProto(status.converted_resources());
  if (converted.ok() &&
      !framework.Has(
          mesos::v1::FrameworkInfo::Capability::RESERVATION_REFINEMENT)) {
    status.clear_converted_resources();
    converted->ToProto(status.mutable_converted_resources(),
                       Resources::Form::kClassic);
  }
  SendOperationStatus(framework, status);
}

absl::Status OutcomeOf(const OperationStatus& status) {
  if (status.state() == mesos::v1::OPERATION_FINISHED) return absl::OkStatus();
  if (status.state() == mesos::v1::OPERATION_FAILED) {
    return absl::FailedPreconditionError(absl::StrCat(
        "The agent could not apply the operation: ", status.message()));
  }
  return absl::UnavailableError(status.message());
}

// Volumes compare equal whatever their principal, and a resized volume is built
// from the request. This keeps a request from changing the volume's creator.
void KeepCreator(const Agent& agent, Info& info) {
  if (!info.has_grow_volume() && !info.has_shrink_volume()) return;
  mesos::v1::Resource& volume =
      info.has_grow_volume() ? *info.mutable_grow_volume()->mutable_volume()
                             : *info.mutable_shrink_volume()->mutable_volume();
  Resources::Protos existing;
  agent.total.ToProto(&existing);
  for (const mesos::v1::Resource& actual : existing) {
    if (actual.disk().has_persistence() &&
        actual.disk().persistence().id() == volume.disk().persistence().id() &&
        ReservationRole(actual) == ReservationRole(volume)) {
      *volume.mutable_disk()->mutable_persistence() =
          actual.disk().persistence();
    }
  }
}

absl::StatusOr<Resources> TotalAfter(const Agent& agent,
                                     const Conversion& conversion) {
  absl::StatusOr<Resources> total = ApplyConversion(agent.total, conversion);
  if (!total.ok()) return total;
  RETURN_IF_ERROR(ValidateTotal(*total));
  return total;
}

}  // namespace

Operations::Operations(Context& context, Offers& offers)
    : context_(context), offers_(offers) {
  context_.operations = this;
  AddMetrics();
}

Operations::~Operations() { context_.operations = nullptr; }

void Operations::AddMetrics() {
  metrics::Metrics& metrics = context_.metrics;
  metrics.AddCounter(kUpdates, "Operation statuses received from agents.");
  metrics.AddCounter(kValidUpdates, "Statuses of known operations.");
  metrics.AddCounter(kInvalidUpdates, "Statuses of unknown operations.");
  metrics.AddCounter(kValidAcknowledgements,
                     "Acknowledgements of operation statuses that were "
                     "forwarded to the agent.");
  metrics.AddCounter(kInvalidAcknowledgements,
                     "Acknowledgements of an unknown operation status, or for "
                     "a disconnected agent.");
  const auto count = [this](Info::Type type, OperationState state) {
    return static_cast<double>(counts_[type][state]);
  };
  metrics.AddFamily(
      "master/operations/{state}", metrics::Kind::kGauge,
      "Operations that are pending, or that have ended in this state.",
      [count](const metrics::Metrics::Emit& emit) {
        double total = 0;
        for (OperationState state : kStates) {
          double sum = 0;
          for (Info::Type type : kTypes) sum += count(type, state);
          emit({LabelOf(state)}, sum);
          total += sum;
        }
        emit({"total"}, total);
      });
  metrics.AddFamily("master/operations/{type}/{state}", metrics::Kind::kGauge,
                    "The same for one type of operation.",
                    [count](const metrics::Metrics::Emit& emit) {
                      for (Info::Type type : kTypes) {
                        const std::string name =
                            absl::AsciiStrToLower(Info::Type_Name(type));
                        double total = 0;
                        for (OperationState state : kStates) {
                          emit({name, LabelOf(state)}, count(type, state));
                          total += count(type, state);
                        }
                        emit({name, "total"}, total);
                      }
                    });
}

// -----------------------------------------------------------------------------
// Requests

absl::Status Operations::ApplyOffered(Framework& framework, Agent& agent,
                                      const std::string& role,
                                      const Info& requested,
                                      Resources& remaining) {
  ASSIGN_OR_RETURN(Info info, Normalized(requested));
  RETURN_IF_ERROR(ValidateForFramework(info, framework, role));
  RETURN_IF_ERROR(ValidateForAgent(info, agent, framework.id));
  if (info.has_id() && places_.count({framework.id, info.id().value()}) > 0) {
    return absl::AlreadyExistsError(
        "Another operation with this ID is pending or not acknowledged");
  }
  KeepCreator(agent, info);
  const Conversion conversion = *ConversionOf(info);
  Conversion allocated = conversion;
  allocated.consumed.Allocate(role);
  allocated.converted.Allocate(role);
  if (!remaining.Contains(allocated.consumed)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "The operation needs resources (", ResourceText(conversion.consumed),
        ") that are not left in the offers (", ResourceText(remaining),
        "); reservations must match in principal and labels, too"));
  }
  ASSIGN_OR_RETURN(Resources total, TotalAfter(agent, conversion));
  remaining -= allocated.consumed;
  // What is reserved for a role below `role` is not this offer's any more.
  remaining += allocated.converted.VisibleTo(role);
  Start(agent, framework.id, std::move(info), std::move(total));
  return absl::OkStatus();
}

void Operations::Refuse(Framework& framework, const Info& requested,
                        const std::string& message) {
  LOG(WARNING) << "refusing operation " << Info::Type_Name(requested.type())
               << " of framework " << framework.id << ": " << message;
  ++counts_[requested.type()][mesos::v1::OPERATION_ERROR];
  if (!requested.has_id()) return;
  OperationStatus status;
  *status.mutable_operation_id() = requested.id();
  status.set_state(mesos::v1::OPERATION_ERROR);
  status.set_message(message);
  SendOperationStatus(framework, status);
}

void Operations::ApplyForOperator(const std::string& agent_id,
                                  const Info& requested,
                                  const std::string& principal, OnDone done) {
  const auto uuid = StartForOperator(agent_id, requested, principal);
  if (!uuid.ok()) return done(uuid.status());
  Waiter& waiter = waiters_[*uuid];
  waiter.done = std::move(done);
  waiter.timeout =
      context_.clock().RunAfter(kOperatorTimeout, [this, uuid = *uuid] {
        Answer(std::string(uuid),
               absl::UnavailableError(
                   "The agent has not confirmed the operation, which may still "
                   "take effect; check GET_OPERATIONS before trying again"));
      });
}

absl::StatusOr<std::string> Operations::StartForOperator(
    const std::string& agent_id, const Info& requested,
    const std::string& principal) {
  Agent* agent = context_.cluster.FindAgent(agent_id);
  if (agent == nullptr &&
      context_.cluster.recovered_agents().count(agent_id) == 0) {
    return absl::InvalidArgumentError("No agent found with specified ID");
  }
  ASSIGN_OR_RETURN(Info info, Normalized(requested));
  if (agent == nullptr || !agent->connected()) {
    return absl::UnavailableError(absl::StrCat(
        "Agent ", agent_id, " is not connected; try again when it is back"));
  }
  RETURN_IF_ERROR(ValidatePrincipal(info, principal));
  RETURN_IF_ERROR(ValidateForAgent(info, *agent, ""));
  KeepCreator(*agent, info);
  const Conversion conversion = *ConversionOf(info);
  ASSIGN_OR_RETURN(Resources total, TotalAfter(*agent, conversion));
  RETURN_IF_ERROR(Reclaim(*agent, conversion.consumed));
  return Start(*agent, "", std::move(info), std::move(total));
}

// Keeps each offer that is not needed.
absl::Status Operations::Reclaim(Agent& agent, const Resources& needed) {
  Resources unused;
  if (agent.total.Contains(agent.used)) unused = agent.total - agent.used;
  if (!unused.Contains(needed)) {
    return absl::FailedPreconditionError(
        absl::StrCat("Tasks on agent ", agent.id, " use some of ",
                     ResourceText(needed), "; stop them and try again"));
  }
  for (const std::string& id : std::set<std::string>(agent.offers)) {
    const Resources& offered = context_.cluster.FindOffer(id)->resources;
    if (unused.Contains(offered) && (unused - offered).Contains(needed)) {
      unused -= offered;
    } else {
      offers_.Rescind(id);
    }
  }
  return absl::OkStatus();
}

std::string Operations::Start(Agent& agent, const std::string& framework_id,
                              Info info, Resources total) {
  std::string uuid = context_.environment.random().UuidBytes();
  LOG(INFO) << "applying operation " << Info::Type_Name(info.type()) << " ("
            << io::UuidText(uuid) << ") of "
            << (framework_id.empty() ? "an operator" : "framework ")
            << framework_id << " on agent " << agent.id;
  wire::AgentMessage message;
  wire::ApplyOperation& apply = *message.mutable_apply_operation();
  *apply.mutable_term() = context_.term;
  *apply.mutable_info() = info;
  apply.set_operation_uuid(uuid);
  Operation operation;
  if (!framework_id.empty()) {
    apply.mutable_framework_id()->set_value(framework_id);
    operation.mutable_framework_id()->set_value(framework_id);
  }
  operation.mutable_agent_id()->set_value(agent.id);
  operation.mutable_uuid()->set_value(uuid);
  *operation.mutable_info() = std::move(info);
  *operation.mutable_latest_status() =
      MasterStatusOf(operation, mesos::v1::OPERATION_PENDING);
  ++counts_[operation.info().type()][mesos::v1::OPERATION_PENDING];
  Add(agent, std::move(operation));
  context_.cluster.SetTotal(agent, std::move(total));
  agent.peer->Send(message);
  return uuid;
}

// -----------------------------------------------------------------------------
// Statuses

void Operations::OnStatus(Agent& agent,
                          const wire::OperationStatusUpdate& update) {
  const std::string& uuid = update.operation_uuid();
  const auto known = agent.operations.find(uuid);
  ++context_.metrics.AddCounter(kUpdates);
  ++context_.metrics.AddCounter(
      known == agent.operations.end() ? kInvalidUpdates : kValidUpdates);
  // A repetition that has crossed the acknowledgement.
  if (known == agent.operations.end()) return AcknowledgeToAgent(agent, uuid);
  if (update.status().state() == mesos::v1::OPERATION_PENDING) return;
  Operation& operation = known->second;
  if (IsPending(operation)) Finish(operation, update.status());
  Framework* framework = RecipientOf(operation);
  if (framework == nullptr) return AcknowledgeToAgent(agent, uuid);
  framework->agents_with_others.insert(agent.id);
  SendStatus(*framework, operation.latest_status());
}

void Operations::Finish(Operation& operation, const OperationStatus& status) {
  auto& counts = counts_[operation.info().type()];
  --counts[mesos::v1::OPERATION_PENDING];
  ++counts[status.state()];
  LOG_IF(WARNING, status.state() != mesos::v1::OPERATION_FINISHED)
      << "operation " << Info::Type_Name(operation.info().type()) << " ("
      << io::UuidText(operation.uuid().value()) << ") on agent "
      << operation.agent_id().value() << " is "
      << mesos::v1::OperationState_Name(status.state()) << ": "
      << status.message();
  *operation.mutable_latest_status() = status;
  *operation.add_statuses() = status;
  Answer(operation.uuid().value(), OutcomeOf(status));
}

void Operations::Answer(const std::string& uuid, const absl::Status& outcome) {
  const auto waiter = waiters_.extract(uuid);
  if (!waiter.empty()) waiter.mapped().done(outcome);
}

void Operations::Acknowledge(const Framework& framework,
                             const Call::AcknowledgeOperationStatus& call) {
  Agent* agent = context_.cluster.FindAgent(call.agent_id().value());
  // A disconnected agent sends the status again when it is back.
  if (agent != nullptr && agent->connected()) {
    const auto known = agent->operations.find(call.uuid());
    if (known != agent->operations.end() && !IsPending(known->second) &&
        RecipientOf(known->second) == &framework &&
        known->second.info().id().value() == call.operation_id().value()) {
      ++context_.metrics.AddCounter(kValidAcknowledgements);
      return AcknowledgeToAgent(*agent, call.uuid());
    }
  }
  ++context_.metrics.AddCounter(kInvalidAcknowledgements);
}

void Operations::AcknowledgeToAgent(Agent& agent, const std::string& uuid) {
  if (agent.connected()) {
    wire::AgentMessage message;
    auto& acknowledgement = *message.mutable_acknowledge_operation_status();
    *acknowledgement.mutable_term() = context_.term;
    acknowledgement.set_operation_uuid(uuid);
    agent.peer->Send(message);
  }
  Remove(agent, uuid);
}

bool Operations::Reconcile(Framework& framework,
                           const std::string& operation_id) {
  const auto place = places_.find({framework.id, operation_id});
  if (place == places_.end()) return false;
  OperationStatus status = At(place->second).latest_status();
  status.clear_uuid();
  SendStatus(framework, std::move(status));
  return true;
}

void Operations::ReconcileAll(Framework& framework) {
  for (auto place = places_.lower_bound({framework.id, ""});
       place != places_.end() && place->first.first == framework.id; ++place) {
    Reconcile(framework, place->first.second);
  }
}

// -----------------------------------------------------------------------------
// Agents and frameworks that come and go

void Operations::OnRegistered(Agent& agent,
                              const wire::ReregisterAgent& message) {
  std::set<std::string> unlisted;
  for (const auto& [uuid, operation] : agent.operations) unlisted.insert(uuid);
  // The agent sends the status of each of these again, for the framework.
  for (Operation listed : message.operations()) {
    if (IsPending(listed)) continue;
    const auto known = agent.operations.find(listed.uuid().value());
    if (known == agent.operations.end()) {
      listed.mutable_agent_id()->set_value(agent.id);
      Add(agent, std::move(listed));
      continue;
    }
    unlisted.erase(known->first);
    if (IsPending(known->second)) Finish(known->second, listed.latest_status());
  }
  for (const std::string& uuid : unlisted) {
    Abandon(agent, uuid, mesos::v1::OPERATION_DROPPED,
            "The operation was lost on its way to the agent and has no effect; "
            "try again");
  }
}

void Operations::OnAgentLost(Agent& agent, OperationState state) {
  while (!agent.operations.empty()) {
    Abandon(agent, std::string(agent.operations.begin()->first), state,
            "The agent was removed before it confirmed the operation, which "
            "may have taken effect");
  }
}

void Operations::Abandon(Agent& agent, const std::string& uuid,
                         OperationState state, const std::string& message) {
  Operation& operation = agent.operations.at(uuid);
  if (IsPending(operation)) {
    OperationStatus status = MasterStatusOf(operation, state);
    status.set_message(message);
    Finish(operation, status);
    Framework* framework = RecipientOf(operation);
    if (framework != nullptr) SendOperationStatus(*framework, status);
  }
  Remove(agent, uuid);
}

// Pending operations are acknowledged when their status arrives.
void Operations::OnFrameworkRemoved(const Framework& framework) {
  std::vector<Place> ended;
  for (auto place = places_.lower_bound({framework.id, ""});
       place != places_.end() && place->first.first == framework.id; ++place) {
    if (!IsPending(At(place->second))) ended.push_back(place->second);
  }
  for (const Place& place : ended) {
    AcknowledgeToAgent(*context_.cluster.FindAgent(place.agent_id), place.uuid);
  }
}

// -----------------------------------------------------------------------------
// Bookkeeping

void Operations::Add(Agent& agent, Operation operation) {
  const std::string uuid = operation.uuid().value();
  if (operation.info().has_id()) {
    // An agent that was away may list an id that the framework has used again.
    places_.try_emplace(
        {operation.framework_id().value(), operation.info().id().value()},
        Place{agent.id, uuid});
  }
  agent.operations.emplace(uuid, std::move(operation));
  context_.cluster.Notify(&ClusterObserver::OnAgentChanged, agent);
}

void Operations::Remove(Agent& agent, const std::string& uuid) {
  const auto removed = agent.operations.extract(uuid);
  if (removed.empty()) return;
  const Operation& operation = removed.mapped();
  const auto place = places_.find(
      {operation.framework_id().value(), operation.info().id().value()});
  if (place != places_.end() && place->second.agent_id == agent.id &&
      place->second.uuid == removed.key()) {
    places_.erase(place);
  }
  context_.cluster.Notify(&ClusterObserver::OnAgentChanged, agent);
}

Framework* Operations::RecipientOf(const Operation& operation) const {
  if (!operation.info().has_id()) return nullptr;
  return context_.cluster.FindFramework(operation.framework_id().value());
}

Operation& Operations::At(const Place& place) const {
  return CHECK_NOTNULL(context_.cluster.FindAgent(place.agent_id))
      ->operations.at(place.uuid);
}

}  // namespace quorate::master
