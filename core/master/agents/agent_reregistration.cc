#include "core/master/agents/agent_reregistration.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/master/agents/registration_queue.h"
#include "core/master/state/host_records.h"
#include "core/master/state/host_settings.h"
#include "core/master/state/limits.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/validation.h"
#include "core/protocol/wire/leader_term.h"
#include "core/resources/operations.h"

namespace quorate::master {
namespace {

// An agent that is not answered repeats its request at least once a minute.
constexpr io::Duration kRefusalLifetime = std::chrono::minutes(3);

// The first byte of a serialized request.
constexpr char kReregisterTag =
    wire::AgentMessage::kReregisterAgentFieldNumber << 3 | 2;
// A reused message retains memory in proportion to the bytes parsed into it.
constexpr size_t kMaxReusedBytes = 1 << 20;

}  // namespace

AgentReregistration::AgentReregistration(Context& context, Offers& offers,
                                         Tasks& tasks, Frameworks& frameworks,
                                         AgentLinks& links, AgentHealth& health,
                                         AgentRecovery& recovery,
                                         AgentRemoval& removal,
                                         AgentAdmission& admission,
                                         const AgentRegistration& registration)
    : context_(context),
      offers_(offers),
      tasks_(tasks),
      frameworks_(frameworks),
      links_(links),
      health_(health),
      recovery_(recovery),
      removal_(removal),
      admission_(admission),
      registration_(registration) {}

void AgentReregistration::OnReregister(AgentConnection& connection,
                                       wire::AgentMessage message) {
  ++context_.metrics.AddCounter("master/messages_reregister_slave");
  const wire::ReregisterAgent& wanted = message.reregister_agent();
  const std::string id = wanted.agent_info().id().value();
  // The answer only shows the agent the term, so that it logs why it refuses.
  if (HasNewerGeneration(wanted)) {
    return connection.Send(ReregisteredMessage(id));
  }
  if (Reject(connection, wanted) || !connection.Claim(id)) return;
  // The agent will retry, and by then the pending write has settled its state.
  if (removal_.IsLeaving(id) || registration_.IsUndelivered(id)) return;
  const bool pending = IsPending(id);
  if (!pending && admission_.full() &&
      context_.registry->state().admitted().count(id) == 0) {
    // The agent will retry. A shutdown would kill its tasks.
    LOG(WARNING) << "ignoring agent " << id << ": there are too many agents";
    return;
  }
  if (!NoteLink(id, connection.id())) {
    return connection.Break(
        absl::AbortedError("the agent has registered on a newer link"));
  }
  pending_[id] = {connection.id(), connection.address(), std::move(message),
                  connection.fingerprint(), connection.principal()};
  if (pending) return;
  // The agent must not be marked unreachable while the write is pending.
  health_.CancelUnreachable(id);
  recovery_.StopExpecting(id);
  Write(id);
}

wire::AgentMessage AgentReregistration::BlankFor(absl::string_view payload) {
  wire::AgentMessage blank;
  if (payload.empty() || payload.front() != kReregisterTag) return blank;
  reused_bytes_ += payload.size();
  blank.Swap(&spare_);
  return blank;
}

void AgentReregistration::Recycle(wire::AgentMessage request) {
  spare_.Clear();
  if (reused_bytes_ > kMaxReusedBytes ||
      context_.cluster.recovered_agents().empty()) {
    reused_bytes_ = 0;
    return;
  }
  // Clearing the outer message would free this part.
  spare_.set_allocated_reregister_agent(request.release_reregister_agent());
  spare_.mutable_reregister_agent()->Clear();
}

// Returns false if the agent has used a newer link. The request is then a late
// one of an earlier process, and its list would revive ended tasks and lose
// newer ones. An agent that is alive connects again.
bool AgentReregistration::NoteLink(const std::string& id, uint64_t link) {
  const auto& admitted = context_.registry->state().admitted();
  if (newest_links_.size() > 2 * (admitted.size() + pending_.size())) {
    std::erase_if(newest_links_, [&](const auto& entry) {
      return admitted.count(entry.first) == 0 && !IsPending(entry.first);
    });
  }
  uint64_t& newest = newest_links_[id];
  if (link < newest) return false;
  newest = link;
  return true;
}

bool AgentReregistration::HasNewerGeneration(
    const wire::ReregisterAgent& message) {
  const wire::LeaderTerm& newest = message.newest_term();
  if (newest.generation() <= context_.term.generation() ||
      !wire::IsOlder(context_.term, newest)) {
    return false;
  }
  if (newest.generation() >= NewerGeneration().value_or(0)) {
    newer_generation_ = newest.generation();
    newer_generation_expiry_ = context_.clock().Now() + kRefusalLifetime;
  }
  return true;
}

std::optional<uint32_t> AgentReregistration::NewerGeneration() const {
  if (newer_generation_ == 0 ||
      context_.clock().Now() >= newer_generation_expiry_) {
    return std::nullopt;
  }
  return newer_generation_;
}

bool AgentReregistration::AnswerAgain(AgentConnection& connection) {
  Agent* agent = connection.agent();
  if (agent == nullptr || removal_.IsLeaving(agent->id) ||
      IsPending(agent->id)) {
    return false;
  }
  ++context_.metrics.AddCounter("master/messages_reregister_slave");
  health_.OnPong(*agent);  // The request shows that the agent is alive.
  SendReregistered(*agent);
  return true;
}

bool AgentReregistration::Reject(AgentConnection& connection,
                                 const wire::ReregisterAgent& message) {
  const mesos::v1::AgentInfo& info = message.agent_info();
  const std::string& id = info.id().value();
  absl::Status valid = ValidateId("Agent", id);
  if (valid.ok()) valid = ValidateAgentResources(message);
  if (valid.ok()) valid = admission_.AskListeners(info, connection.address());
  if (!valid.ok()) {
    connection.SendShutdown(valid.message());
    return true;
  }
  if (context_.registry->state().gone().count(id) > 0 &&
      !Mutated(Bug::kGoneReadmitted)) {
    connection.SendShutdown(kMarkedGone, /*temporary=*/false,
                            /*marked_gone=*/true);
    return true;
  }
  if (!IsSupportedAgentVersion(message.version())) {
    LOG(WARNING) << "ignoring agent " << id << " of version "
                 << message.version();
    return true;
  }
  // A shutdown would kill the agent's tasks because of a mistake in the flags.
  if (valid = CheckAgentDomain(info, context_.options); !valid.ok()) {
    LOG(WARNING) << "ignoring agent " << id << ": " << valid.message();
    return true;
  }
  const Agent* agent = context_.cluster.FindAgent(id);
  if (agent == nullptr) return false;
  if (agent->info.hostname() == info.hostname() &&
      agent->address.ip == connection.address().ip) {
    return false;
  }
  if (const HostRecord* host =
          HostOfPrincipal(context_.registry->state(), connection.principal())) {
    const bool is_elsewhere = host->ip() != connection.address().ip;
    LOG_IF(WARNING, is_elsewhere)
        << "ignoring agent " << id << " at " << connection.address().ip
        << " until 'mesos hosts readdress' has run there";
    return is_elsewhere;
  }
  connection.SendShutdown(
      absl::StrCat("Agent ", id, " was registered as ", agent->info.hostname(),
                   " at ", agent->address.ip, "; now it is ", info.hostname(),
                   " at ", connection.address().ip));
  return true;
}

void AgentReregistration::Write(const std::string& id) {
  const RegistrationRequest& newest = pending_.at(id);
  const Entry entry = RegistryEntryOf(newest, id);
  const auto& admitted = context_.registry->state().admitted();
  auto known = admitted.find(id);
  const bool joins = known == admitted.end();
  if (!joins && IsSameEntry(known->second, entry)) return OnReadmitted(id);
  registry::Operation operation;
  if (joins) {
    CopyEntry(entry, operation.mutable_mark_agent_reachable());
    admission_.ReserveSlot();
  } else {
    CopyEntry(entry, operation.mutable_update_agent());
  }
  context_.registry->Apply(
      std::move(operation),
      [this, id, joins, entry](const absl::Status& outcome) {
        if (joins) admission_.ReleaseSlot();
        if (written_.empty()) ScheduleTurn();
        written_.push_back({id, entry, outcome});
      });
}

void AgentReregistration::ScheduleTurn() {
  turn_ =
      context_.clock().RunAfter(io::Duration::zero(), [this] { RunTurn(); });
}

void AgentReregistration::RunTurn() {
  size_t bytes = 0;
  for (size_t i = 0;
       i < RegistrationQueue::kMessagesPerTurn &&
       bytes < RegistrationQueue::kBytesPerTurn && !written_.empty();
       ++i) {
    const Written next = std::move(written_.front());
    written_.pop_front();
    bytes += pending_.at(next.id).message.ByteSizeLong();
    OnWritten(next.id, next.entry, next.outcome);
  }
  if (!written_.empty()) ScheduleTurn();
}

void AgentReregistration::OnWritten(const std::string& id, const Entry& written,
                                    const absl::Status& outcome) {
  const RegistrationRequest& newest = pending_.at(id);
  // A later write may have removed the agent again.
  const bool admitted =
      outcome.ok() && context_.registry->state().admitted().count(id) > 0;
  if (!admitted && !Mutated(Bug::kGoneReadmitted)) {
    // The agent will retry.
    pending_.erase(id);
    return removal_.AwaitReturn(id);
  }
  if (links_.Find(newest.connection) != nullptr &&
      !IsSameEntry(RegistryEntryOf(newest, id), written)) {
    return Write(id);
  }
  OnReadmitted(id);
}

void AgentReregistration::OnReadmitted(const std::string& id) {
  RegistrationRequest request = std::move(pending_.extract(id).mapped());
  const wire::ReregisterAgent& message = request.message.reregister_agent();
  AgentConnection* connection = links_.Find(request.connection);
  // The checks are repeated, because the state may have changed meanwhile.
  if (connection == nullptr || removal_.IsLeaving(id) ||
      Reject(*connection, message)) {
    return removal_.AwaitReturn(id);
  }
  Agent* agent = context_.cluster.FindAgent(id);
  const bool is_new = agent == nullptr;
  const bool is_first = is_new || agent->peer != connection;
  if (is_new) {
    agent = &admission_.Add(message.agent_info(), TotalResourcesOf(message),
                            *connection);
  } else {
    links_.Attach(*agent, *connection);
    context_.cluster.SetAddress(*agent, connection->address());
    Refresh(*agent, message, is_first);
  }
  Readmit(*agent, message, is_first);
  if (is_new) {
    // Its tasks are read first, for which it matters whether it was expected.
    recovery_.Forget(id);
    health_.Ping(id);
  }
  connection->set_completed(request.fingerprint);
  Recycle(std::move(request.message));
}

void AgentReregistration::Refresh(Agent& agent,
                                  const wire::ReregisterAgent& message,
                                  bool is_first) {
  agent.info = WithLabels(context_, message.agent_info());
  Resources total = TotalResourcesOf(message);
  // A repetition may predate the operations that were sent on its link.
  if (is_first ? total == agent.total
               : WithoutOperations(total) == WithoutOperations(agent.total)) {
    return;
  }
  ++context_.metrics.AddCounter("master/messages_update_slave");
  offers_.RescindAll(agent);
  offers_.Forget(agent);
  context_.cluster.SetTotal(agent, std::move(total));
}

void AgentReregistration::Readmit(Agent& agent,
                                  const wire::ReregisterAgent& message,
                                  bool is_first) {
  ++context_.metrics.AddCounter("master/slave_reregistrations");
  agent.reregistered_time = context_.clock().WallNow();
  CopyVersionAndCapabilities(message, agent);
  context_.cluster.NoteChange(agent);
  LOG(INFO) << "agent " << agent.id << " at " << agent.address.ToString()
            << " (" << agent.info.hostname() << ") is registered again with "
            << message.tasks_size() << " tasks";
  SendReregistered(agent);
  RecoverFrameworks(agent, message);
  tasks_.OnReregistered(agent, message);
  if (is_first) context_.operations->OnRegistered(agent, message);
  admission_.NotifyRegistered(agent);
  // The agent may run more than was known when its offers were made.
  if (!agent.total.Contains(agent.used + agent.offered)) {
    offers_.RescindAll(agent);
  }
  offers_.Poke();
}

void AgentReregistration::RecoverFrameworks(
    Agent& agent, const wire::ReregisterAgent& message) {
  for (const mesos::v1::FrameworkInfo& info : message.frameworks()) {
    const std::string& id = info.id().value();
    if (!ValidateId("Framework", id).ok()) continue;
    if (context_.cluster.FindFramework(id) != nullptr) continue;
    if (context_.registry->state().HasEnded(id) &&
        !Mutated(Bug::kEndedRecovered)) {
      frameworks_.ShutDownOn(agent, id);
    } else if (context_.cluster.frameworks().size() < kMaxFrameworks) {
      frameworks_.Recover(info);
    }
  }
}

void AgentReregistration::SendReregistered(Agent& agent) {
  agent.peer->Send(ReregisteredMessage(agent.id));
}

wire::AgentMessage AgentReregistration::ReregisteredMessage(
    const std::string& id) const {
  wire::AgentMessage message;
  wire::AgentReregistered& registered = *message.mutable_agent_reregistered();
  registered.mutable_agent_id()->set_value(id);
  *registered.mutable_term() = context_.term;
  registered.set_ping_timeout_ns(admission_.PingTimeoutNs());
  return message;
}

}  // namespace quorate::master
