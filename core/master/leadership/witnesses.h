// The leading master's part in core/protocol/witness: it passes the latest
// changes of all logs to the agents, and their reports to the logs' leaders.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_WITNESSES_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_WITNESSES_H_

#include <optional>
#include <string>

#include "core/log/log_node.h"
#include "core/master/state/agent_listener.h"
#include "core/master/state/context.h"
#include "core/protocol/witness/changes.pb.h"

namespace quorate::master {

class Witnesses final : public AgentListener {
 public:
  // Sets the callbacks of `context` and `log`, which outlive this object.
  Witnesses(Context& context, log::LogNode& log);

  // Takes the data of a framework's call on witness::kChannel.
  bool OnPublished(const Framework& from, const std::string& data);
  void OnAgentRegistered(Agent& agent) override;

 private:
  bool OnReport(const std::string& host, const std::string& data,
                const wire::LeaderTerm& newest);
  std::optional<witness::Change> LaterElection(
      const std::string& host, const wire::LeaderTerm& newest) const;
  void Report(Framework& to) const;
  void Publish(const witness::Change& change);
  void SendNews();
  wire::AgentMessage MessageOf(const witness::Changes& changes) const;

  Context& context_;
  log::LogNode& log_;
  // Only what a log's leader has published goes to the agents. A false report
  // therefore stays with the agent that has made it.
  witness::Changes published_;
  witness::Changes unsent_;
  witness::Changes seen_;  // Of the frameworks' logs, by anyone.
  bool pauses_ = false;
  io::Timer pause_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_WITNESSES_H_
