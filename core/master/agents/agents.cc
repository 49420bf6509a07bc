#include "core/master/agents/agents.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/agents/agent_connection.h"
#include "core/master/auth/checks.h"
#include "core/master/operations/operations.h"
#include "core/master/state/events.h"
#include "core/master/state/limits.h"

namespace quorate::master {
namespace {

constexpr char kValidMessages[] = "master/valid_executor_to_framework_messages";
constexpr char kInvalidMessages[] =
    "master/invalid_executor_to_framework_messages";

}  // namespace

Agents::Agents(Context& context, Offers& offers, Tasks& tasks,
               Frameworks& frameworks)
    : context_(context),
      offers_(offers),
      tasks_(tasks),
      frameworks_(frameworks),
      removals_(context.clock(), context.options.agent_removal_rate_limit),
      unreachables_(context.clock(),
                    context.options.agent_unreachable_rate_limit) {
  context_.metrics.AddGauge("master/recovery_slaves_withheld",
                            [this] { return static_cast<double>(withheld_); });
  context_.metrics.AddCounter(
      kValidMessages, "Messages of executors that reached their framework.");
  context_.metrics.AddCounter(
      kInvalidMessages,
      "Messages of executors for an unknown or disconnected framework.");
}

Agents::~Agents() {
  for (const auto& [id, agent] : context_.cluster.agents()) {
    context_.cluster.SetPeer(*agent, nullptr);
  }
}

void Agents::Start() {
  for (const auto& [id, agent] : context_.registry->state().admitted()) {
    AddRecovered(agent, {});
    expected_.insert(id);
  }
  inherited_ = expected_.size();
  recovery_timer_ = context_.clock().RunAfter(
      context_.options.agent_reregister_timeout, [this] { EndRecovery(); });
  garbage_timer_ = context_.clock().RunAfter(
      context_.options.registry_gc_interval, [this] { CollectGarbage(); });
}

void Agents::Accept(std::unique_ptr<wire::Link> link) {
  if (unregistered_ >= kMaxUnregisteredLinks) {
    LOG(WARNING) << "refusing a link from " << link->peer_address().ToString()
                 << ": too many agents wait for registration";
    return;
  }
  ++unregistered_;
  const uint64_t id = ++last_connection_;
  auto& connection = connections_[id];
  connection = std::make_unique<Connection>(*this, id, std::move(link));
  connection->Start();
}

// The agent is not told to shut down: a mistake in the ACLs must kill no task.
bool Agents::IsAuthorized(Connection& connection,
                          const mesos::v1::AgentInfo& info) {
  const absl::Status allowed =
      AuthorizeAgent(context_, connection.principal(), info);
  if (allowed.ok()) return true;
  LOG(WARNING) << "closing the link of the agent at "
               << connection.address().ToString() << ": " << allowed.message();
  connection.Break(allowed);
  return false;
}

void Agents::OnMessage(Connection& connection, wire::AgentMessage message) {
  switch (message.kind_case()) {
    case wire::AgentMessage::kRegisterAgent:
      if (!IsAuthorized(connection, message.register_agent().agent_info()))
        return;
      return OnRegister(connection, message);
    case wire::AgentMessage::kReregisterAgent:
      if (!IsAuthorized(connection, message.reregister_agent().agent_info()))
        return;
      return OnReregister(connection, std::move(message));
    default:
      break;
  }
  Agent* agent = connection.agent();
  if (agent == nullptr) {
    ++context_.metrics.AddCounter("master/dropped_messages");
    return;
  }
  OnRegisteredMessage(*agent, std::move(message));
}

void Agents::OnRegisteredMessage(Agent& agent, wire::AgentMessage message) {
  switch (message.kind_case()) {
    case wire::AgentMessage::kPong:
      return OnPong(agent);
    case wire::AgentMessage::kStatusUpdate:
      ++context_.metrics.AddCounter("master/messages_status_update");
      // Nobody would ever acknowledge it.
      if (const std::string& id =
              message.status_update().framework_id().value();
          context_.registry->state().HasEnded(id)) {
        frameworks_.ShutDownOn(agent, id);
      }
      return tasks_.OnStatusUpdate(agent,
                                   std::move(*message.mutable_status_update()));
    case wire::AgentMessage::kOperationStatusUpdate:
      return context_.operations->OnStatus(agent,
                                           message.operation_status_update());
    case wire::AgentMessage::kExecutorExited:
      ++context_.metrics.AddCounter("master/messages_exited_executor");
      return OnExecutorExited(agent, message.executor_exited());
    case wire::AgentMessage::kExecutorMessage: {
      ++context_.metrics.AddCounter("master/messages_executor_to_framework");
      const wire::FrameworkMessage& from = message.executor_message();
      Framework* framework =
          context_.cluster.FindFramework(from.framework_id().value());
      const bool valid = framework != nullptr && framework->connected();
      ++context_.metrics.AddCounter(valid ? kValidMessages : kInvalidMessages);
      if (!valid) return;
      return SendMessage(*framework, agent.id, from.executor_id().value(),
                         from.data());
    }
    case wire::AgentMessage::kUnregisterAgent:
      ++context_.metrics.AddCounter("master/messages_unregister_slave");
      return OnUnregister(agent);
    default:
      ++context_.metrics.AddCounter("master/dropped_messages");
      LOG(WARNING) << "agent " << agent.id
                   << " sent a message of unexpected kind "
                   << message.kind_case();
  }
}

void Agents::OnPong(Agent& agent) {
  agent.awaits_pong = false;
  agent.missed_pings = 0;
  CancelUnreachable(agent.id);
}

void Agents::OnExecutorExited(Agent& agent,
                              const wire::ExecutorExited& message) {
  const std::string& framework_id = message.framework_id().value();
  const std::string& executor_id = message.executor_id().value();
  auto executors = agent.executors.find(framework_id);
  // The command executor of a task shows to nobody.
  if (executors == agent.executors.end() ||
      executors->second.count(executor_id) == 0) {
    return;
  }
  context_.cluster.RemoveExecutor(agent, framework_id, executor_id);
  Framework* framework = context_.cluster.FindFramework(framework_id);
  if (framework == nullptr) return;
  std::optional<int> status;
  if (message.has_wait_status()) status = message.wait_status();
  SendExecutorFailure(*framework, agent.id, executor_id, status);
}

void Agents::OnUnregister(Agent& agent) {
  const bool is_down = agent.unavailability && agent.deactivated;
  RemoveFromRegistry(agent.id,
                     is_down ? Removal::kMachineDown : Removal::kUnregistered);
}

void Agents::OnClosed(Connection& connection, const absl::Status& reason) {
  if (Agent* agent = connection.agent()) {
    LOG(WARNING) << "agent " << agent->id << " at " << agent->address.ToString()
                 << " is disconnected: " << reason;
    Disconnect(*agent);
  }
  Drop(connection.id());
}

Agents::Connection* Agents::FindConnection(uint64_t id) {
  auto it = connections_.find(id);
  return it == connections_.end() ? nullptr : it->second.get();
}

void Agents::Drop(uint64_t id) {
  auto node = connections_.extract(id);
  if (node.empty()) return;
  if (node.mapped()->agent_id().empty()) --unregistered_;
  closed_.insert(std::move(node));
  cleanup_timer_ = context_.clock().RunAfter(io::Duration::zero(),
                                             [this] { closed_.clear(); });
}

void Agents::Disconnect(Agent& agent) {
  context_.cluster.SetPeer(agent, nullptr);
  offers_.RescindAll(agent);
  tasks_.LoseUncheckpointed(agent);
  AwaitLink(agent);
}

void Agents::AwaitLink(Agent& agent) {
  agent.reregister_timer = context_.clock().RunAfter(
      context_.options.agent_reregister_timeout,
      [this, id = agent.id] { MarkUnreachable(id, "did not come back"); });
}

// A disconnected agent misses pings too. Whoever is to become unreachable, and
// waits for its turn, may answer after all.
void Agents::Ping(const std::string& id) {
  Agent* agent = context_.cluster.FindAgent(id);
  if (agent == nullptr) return;
  if (agent->awaits_pong &&
      ++agent->missed_pings >= context_.options.max_agent_ping_timeouts) {
    MarkUnreachable(id, absl::StrCat("missed ", agent->missed_pings, " pings"));
    agent = context_.cluster.FindAgent(id);
    if (agent == nullptr || leaving_.count(id) > 0) return;
  }
  agent->awaits_pong = true;
  agent->ping_timer =
      context_.clock().RunAfter(context_.options.agent_ping_timeout,
                                [this, id] { Ping(std::string(id)); });
  if (!agent->connected()) return;
  wire::AgentMessage message;
  *message.mutable_ping()->mutable_term() = context_.term;
  message.mutable_ping()->set_connected(true);
  agent->peer->Send(message);
}

}  // namespace quorate::master
