// One link from an agent, before and after the agent has registered.
//
// A link serves one identity: it asks either for a new agent id or for
// reregistration under one id. The first request fixes that identity, even
// while the registry write is pending, so two agents never share a link.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_CONNECTION_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/master/state/context.h"
#include "core/protocol/link/link.h"

namespace quorate::master {

class AgentConnection final : public AgentPeer, public wire::Link::Listener {
 public:
  class Handler {
   public:
    virtual ~Handler() = default;
    virtual void OnMessage(AgentConnection& connection,
                           wire::AgentMessage message) = 0;
    // Returns the message into which `payload` is merged for OnMessage.
    virtual wire::AgentMessage BlankFor(absl::string_view /*payload*/) {
      return {};
    }
    // The agent has repeated, byte for byte, the reregistration that was last
    // completed on this link. Returns false if the message must be parsed and
    // passed to OnMessage after all.
    virtual bool OnRepeatedReregistration(AgentConnection& connection) = 0;
    // Called at most once, from the event loop.
    virtual void OnClosed(AgentConnection& connection,
                          const absl::Status& reason) = 0;
  };

  // `context` and `handler` outlive the connection.
  AgentConnection(Context& context, Handler& handler, uint64_t id,
                  std::unique_ptr<wire::Link> link);

  // Begins to deliver messages to the handler.
  void Start() { link_->Start(this); }

  uint64_t id() const { return id_; }
  // The address at which the agent itself listens.
  io::Endpoint address() const { return link_->peer().address; }
  // The authenticated principal, or empty if the link is anonymous.
  const std::string& principal() const { return link_->peer().principal; }
  // The id of the agent, or empty until the agent is registered.
  const std::string& agent_id() const { return agent_id_; }
  void set_agent_id(std::string id) { agent_id_ = std::move(id); }

  // Binds the link to `id`, which is empty for a new agent. Closes the link and
  // returns false if it has already asked for another identity.
  bool Claim(const std::string& id);

  // A hash of the message that is being handled.
  size_t fingerprint() const { return fingerprint_; }
  // Records that the reregistration with this fingerprint is complete, so that
  // a repetition only needs to be answered.
  void set_completed(size_t fingerprint) { completed_ = fingerprint; }

  void Send(const wire::AgentMessage& message) override;
  bool authenticated() const override { return !principal().empty(); }
  // Holds back further messages until the returned function gets the outcome of
  // a registry write. A failure breaks the link. It may outlive the connection.
  RegistryWriter::OnApplied Hold();
  // Orders the agent to kill its tasks and shut down.
  void SendShutdown(absl::string_view reason, bool temporary = false);
  void SendShutdown(absl::string_view reason, bool temporary, bool marked_gone);

  // Stops all traffic. The handler is notified in the next turn of the event
  // loop, because the caller may be using state that a disconnection changes.
  void Break(const absl::Status& reason);

 private:
  void Transmit(absl::string_view payload);
  void OnMessage(absl::string_view payload) override;
  void OnClosed(const absl::Status& reason) override { Break(reason); }

  Context& context_;
  Handler& handler_;
  const uint64_t id_;
  std::string agent_id_;
  std::optional<std::string> claim_;
  size_t fingerprint_ = 0;
  std::optional<size_t> completed_;
  bool broken_ = false;
  // For each pending Hold, oldest first, the messages that were sent after it.
  std::list<std::vector<std::string>> held_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  io::Timer timer_;
  const std::unique_ptr<wire::Link> link_;
};

// Returns the connection of `agent`, or null if the agent is disconnected.
inline AgentConnection* ConnectionOf(const Agent& agent) {
  return static_cast<AgentConnection*>(agent.peer);
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_CONNECTION_H_
