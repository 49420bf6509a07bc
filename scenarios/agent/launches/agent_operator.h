// The client, the master and the administrator of the agent in Swarm.Launches.
// It carries out the operations of the rules, and restarts the agent.

#ifndef QUORATE_SCENARIOS_AGENT_LAUNCHES_AGENT_OPERATOR_H_
#define QUORATE_SCENARIOS_AGENT_LAUNCHES_AGENT_OPERATOR_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "scenarios/agent/launches/task_ledger.h"

namespace quorate::scenarios {

class AgentOperator {
 public:
  // The references outlive the object.
  AgentOperator(sim::ExecutorWorld& w, ModelHost& host, TaskLedger& ledger,
                io::Random& random, uint64_t restart_percent);

  // Carries out a random operation on a steady task.
  void Operate(DrawnTask& first);

  // Sends an AgentMessage in text format, in which $TERM is the master's term.
  void Send(const std::string& text);
  // `request` is "METHOD TARGET [BODY]". A JSON answer is below "body".
  Facts Request(const std::string& request);

  // Kills the agent if it runs, boots its host if that is off, and starts it.
  void StartAgain(io::Duration downtime);
  // Also waits until it has recovered.
  void Restart();

 private:
  struct Exchange {
    std::unique_ptr<http::ClientConnection> connection;
    std::optional<absl::StatusOr<http::Response>> response;
  };

  void Act(const RuleLine& line, const std::string& text, DrawnTask& task);
  bool ActAsClient(const std::string& verb, const std::string& text);
  void Begin(const std::string& request, Exchange& exchange);
  Facts Finish(Exchange& exchange);
  bool ActAsMaster(const std::string& verb, const std::string& text);
  // Sends `question` to the agent itself, and fills in its last answer.
  void Ask(absl::string_view channel, const google::protobuf::Message& question,
           google::protobuf::Message& answer);
  // Returns what the master receives in the next 100 ms.
  std::vector<wire::AgentMessage> Listen();
  // Returns what it has received since the last call, and notes the executors.
  std::vector<wire::AgentMessage> TakeMessages();
  bool ActAsAdministrator(const std::string& verb, const std::string& text);
  Facts VariablesOf(const DrawnTask& task, const Facts& own) const;
  // These start an agent, and note the message with which it exits at once.
  void StartWith(const std::string& flag);
  void StartSecondAgent();
  void NoteExit();
  void AwaitRecovery();

  sim::ExecutorWorld& w_;
  ModelHost& host_;
  TaskLedger& ledger_;
  io::Random& random_;
  const uint64_t restart_percent_;
  int operations_ = 0;
  http::Headers headers_;  // They replace the defaults of the next request.
  std::string asker_;      // It replaces the framework of the next question.
  // The custom executors whose resources a master would count as used.
  std::set<std::string> executors_;
  Exchange background_;
  Facts result_;  // Of the latest action that has one.
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_LAUNCHES_AGENT_OPERATOR_H_
