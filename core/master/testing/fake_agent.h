// An agent that speaks the wire protocol but runs nothing, for tests and
// benchmarks of the master. It works in the simulator and over real sockets.
//
//   FakeAgent agent(environment, {"10.0.1.1", 5051});
//   agent.SetResources("cpus:2;mem:1024");
//   agent.Dial(master, environment.random().Next());

#ifndef QUORATE_CORE_MASTER_TESTING_FAKE_AGENT_H_
#define QUORATE_CORE_MASTER_TESTING_FAKE_AGENT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/protocol/link/link.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::master::testing {

// The state of a fake agent and the messages that it sends, without a link.
class FakeAgentState {
 public:
  // The master never connects to `address`, which only has to be unique.
  explicit FakeAgentState(io::Endpoint address);

  const std::string& id() const { return info.id().value(); }
  // `text` has the syntax of --resources and must be valid.
  void SetResources(const std::string& text);

  wire::Handshake MakeHandshake() const;
  wire::AgentMessage MakeRegistration() const;
  wire::AgentMessage MakeReregistration() const;
  static wire::AgentMessage MakePong();
  static wire::AgentMessage MakeUpdate(const std::string& framework_id,
                                       const std::string& task_id,
                                       mesos::v1::TaskState state,
                                       const std::string& uuid);

  mesos::v1::AgentInfo info;
  // The frameworks, executors and tasks that a reregistration reports.
  wire::ReregisterAgent listing;
  std::vector<std::string> capabilities;

 private:
  const io::Endpoint address_;
};

// By default it registers whenever its link comes up, keeps the id that the
// master assigns and answers pings. Subclasses override the hooks.
class FakeAgent : public FakeAgentState, private wire::Dialer::Listener {
 public:
  FakeAgent(io::Environment& environment, io::Endpoint address);

  // Keeps a link to `master`, in place of any earlier one, until HangUp().
  void Dial(io::Endpoint master, uint64_t jitter_seed);
  void HangUp() { dialer_.reset(); }
  bool dialing() const { return dialer_ != nullptr; }

 protected:
  // Registers, or reregisters if the agent has an id.
  void Register();
  // Drops the message while the link is down.
  void Send(const wire::AgentMessage& message);
  void SendBytes(absl::string_view payload) { dialer_->Send(payload); }

  virtual void OnConnected() { Register(); }
  virtual void OnDisconnected(const absl::Status& /*reason*/) {}
  // The master has confirmed a registration or a reregistration.
  virtual void OnRegistered(const std::string& assigned_id,
                            const wire::LeaderTerm& term,
                            io::Duration ping_timeout);
  virtual void OnPing(const wire::Ping& /*ping*/) { Send(MakePong()); }
  // Receives all other messages.
  virtual void OnCommand(const wire::AgentMessage& /*message*/) {}

  io::Environment& environment() const { return environment_; }
  // The term in which the agent last registered.
  const wire::LeaderTerm& term() const { return term_; }

 private:
  void OnUp(const wire::Handshake&) final { OnConnected(); }
  void OnDown(const absl::Status& reason) final { OnDisconnected(reason); }
  void OnMessage(absl::string_view payload) final;

  io::Environment& environment_;
  wire::LeaderTerm term_;
  std::unique_ptr<wire::Dialer> dialer_;
};

}  // namespace quorate::master::testing

#endif  // QUORATE_CORE_MASTER_TESTING_FAKE_AGENT_H_
