// The agent's side of its link to the leading master. It finds the leader,
// registers, notices when the master is gone, and fences off deposed masters.
//
// A master's term is identified by the epoch of its entry in the replicated
// log. The agent accepts commands of an epoch only after that epoch is durable
// here, and never accepts a lower one again, so the messages of a deposed
// leader are dropped.

#ifndef QUORATE_CORE_AGENT_LIFECYCLE_REGISTRATION_H_
#define QUORATE_CORE_AGENT_LIFECYCLE_REGISTRATION_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/state/options.h"
#include "core/base/backoff.h"
#include "core/base/http/timeout.h"
#include "core/base/queue_size.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/link/link.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

class Registration final : private wire::Dialer::Listener {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Describes the agent and its workload for a registration message.
    virtual void Describe(wire::ReregisterAgent* message) = 0;
    // While this is false, the agent does not ask to be registered.
    virtual bool CanDescribe() const { return true; }
    // Adds the agent's condition to the answer to a ping.
    virtual void DescribeCondition(wire::Pong*) const {}
    virtual void OnRegistered(const std::string& agent_id) = 0;
    // The registration that OnRegistered announced has ended.
    virtual void OnDisconnected() = 0;
    // Delivers a message of the master with which the agent is registered.
    virtual void OnMessage(wire::AgentMessage message) = 0;
  };

  // The durable result of an earlier registration.
  struct Identity {
    std::string agent_id;
    std::string cluster_id;
    wire::LeaderTerm term;  // The newest term that the agent has accepted.
  };

  // All arguments outlive the object.
  Registration(io::Environment& environment, const AgentOptions& options,
               Store& store, Listener* listener);

  // Must be called before Start. `authenticator` outlives the object.
  void SetAuthenticator(wire::Authenticator* authenticator) {
    authenticator_ = authenticator;
  }

  // Starts looking for the leader. `self` is the agent's advertised address.
  void Start(const io::Endpoint& self, Identity identity);
  // Stops sending registration requests, even if the link is replaced.
  void Stop();

  // Replaces the link and registers again. Does nothing unless registered.
  void Reconnect();

  // Drops the message unless the agent is registered.
  void Send(const wire::AgentMessage& message);
  // Sends the agent's condition without waiting for the next ping.
  void SendPong();

  bool registered() const { return phase_ == Phase::kRegistered; }
  const Identity& identity() const { return identity_; }
  QueueSize queue() const;
  // Returns the leader that the detector last reported.
  const std::optional<mesos::v1::MasterInfo>& leader() const { return leader_; }

 private:
  enum class Phase {
    kIdle,         // There is no link.
    kRegistering,  // The agent repeats its request until it is answered.
    kPersisting,   // The master's answer is being made durable.
    kRegistered,
  };

  void Detect();
  void OnLeader(const std::optional<mesos::v1::MasterInfo>& leader);
  void Dial(const mesos::v1::MasterInfo& master);
  void HangUp();

  // wire::Dialer::Listener
  void OnUp(const wire::Handshake& peer) override;
  void OnMessage(absl::string_view payload) override;
  void OnDown(const absl::Status& reason) override;

  void Register();
  void RegisterLater();
  void Dispatch(wire::AgentMessage message);
  void OnAnswer(const std::string& agent_id, const wire::LeaderTerm& term,
                int64_t ping_timeout_ns);
  absl::Status CheckId(const std::string& agent_id) const;
  absl::Status CheckTerm(const wire::LeaderTerm& term) const;
  void Persist(const std::string& agent_id, const wire::LeaderTerm& term);
  void OnPersisted(uint64_t attempt);
  void OnPing(const wire::Ping& ping);
  void ArmPingTimeout();

  io::Environment& environment_;
  const AgentOptions& options_;
  Store& store_;
  Listener* const listener_;
  const std::unique_ptr<io::Random> random_;

  io::Endpoint self_;
  Identity identity_;  // Durable.
  // Older terms are rejected. This one may not be durable yet.
  wire::LeaderTerm newest_;
  std::unique_ptr<election::Detector> detector_;
  std::optional<mesos::v1::MasterInfo> leader_;
  mesos::v1::MasterInfo dialed_;  // The master that `dialer_` connects to.
  std::unique_ptr<wire::Dialer> dialer_;

  bool stopped_ = false;
  bool has_had_link_ = false;
  wire::Authenticator* authenticator_ = nullptr;
  Phase phase_ = Phase::kIdle;
  // Numbers the attempts to persist an answer, so that a write that began on an
  // earlier link does not complete the current registration.
  uint64_t attempt_ = 0;
  Backoff backoff_;
  io::Timer register_;
  io::Duration ping_timeout_;
  http::Timeout ping_timer_;
  // The messages that arrive while the answer is being made durable.
  std::deque<wire::AgentMessage> deferred_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LIFECYCLE_REGISTRATION_H_
