#include "core/master/testing/fake_agent.h"

#include <glog/logging.h>

#include <utility>

#include "core/base/version.h"
#include "core/resources/resources.h"

namespace quorate::master::testing {
namespace {

template <typename Registration>
void Describe(const FakeAgentState& agent, Registration& registration) {
  *registration.mutable_agent_info() = agent.info;
  registration.set_version(kVersion);
  for (const std::string& capability : agent.capabilities) {
    registration.add_capabilities(capability);
  }
}

}  // namespace

FakeAgentState::FakeAgentState(io::Endpoint address)
    : address_(std::move(address)) {
  info.set_hostname("host-" + address_.ip);
  info.set_port(address_.port);
}

void FakeAgentState::SetResources(const std::string& text) {
  info.clear_resources();
  Resources::ParseText(text)->ToProto(info.mutable_resources());
}

wire::Handshake FakeAgentState::MakeHandshake() const {
  return {.purpose = wire::Purpose::kAgent, .address = address_};
}

wire::AgentMessage FakeAgentState::MakeRegistration() const {
  wire::AgentMessage message;
  Describe(*this, *message.mutable_register_agent());
  return message;
}

wire::AgentMessage FakeAgentState::MakeReregistration() const {
  wire::AgentMessage message;
  *message.mutable_reregister_agent() = listing;
  Describe(*this, *message.mutable_reregister_agent());
  return message;
}

wire::AgentMessage FakeAgentState::MakePong() {
  wire::AgentMessage message;
  message.mutable_pong();
  return message;
}

wire::AgentMessage FakeAgentState::MakeUpdate(const std::string& framework_id,
                                              const std::string& task_id,
                                              mesos::v1::TaskState state,
                                              const std::string& uuid) {
  wire::AgentMessage message;
  wire::StatusUpdate& update = *message.mutable_status_update();
  update.mutable_framework_id()->set_value(framework_id);
  mesos::v1::TaskStatus& status = *update.mutable_status();
  status.mutable_task_id()->set_value(task_id);
  status.set_state(state);
  status.set_source(mesos::v1::TaskStatus::SOURCE_EXECUTOR);
  status.set_uuid(uuid);
  return message;
}

FakeAgent::FakeAgent(io::Environment& environment, io::Endpoint address)
    : FakeAgentState(std::move(address)), environment_(environment) {}

void FakeAgent::Dial(io::Endpoint master, uint64_t jitter_seed) {
  dialer_ = wire::NewDialer(
      environment_.clock(), environment_.network(), std::move(master),
      [this] {
        wire::Handshake mine = MakeHandshake();
        mine.cluster_id = term_.cluster_id();
        mine.node_id = id();
        return mine;
      },
      {}, jitter_seed, this);
}

void FakeAgent::Register() {
  Send(id().empty() ? MakeRegistration() : MakeReregistration());
}

void FakeAgent::Send(const wire::AgentMessage& message) {
  dialer_->Send(message.SerializeAsString());
}

void FakeAgent::OnRegistered(const std::string& assigned_id,
                             const wire::LeaderTerm& term, io::Duration) {
  CHECK(id().empty() || id() == assigned_id)
      << "the master changed the id of agent " << id() << " to " << assigned_id;
  info.mutable_id()->set_value(assigned_id);
  term_ = term;
}

void FakeAgent::OnMessage(absl::string_view payload) {
  wire::AgentMessage message;
  CHECK(
      message.ParseFromArray(payload.data(), static_cast<int>(payload.size())));
  const auto registered = [this](const auto& reply) {
    OnRegistered(reply.agent_id().value(), reply.term(),
                 io::Duration(reply.ping_timeout_ns()));
  };
  if (message.has_agent_registered()) {
    registered(message.agent_registered());
  } else if (message.has_agent_reregistered()) {
    registered(message.agent_reregistered());
  } else if (message.has_ping()) {
    OnPing(message.ping());
  } else {
    OnCommand(message);
  }
}

}  // namespace quorate::master::testing
