// One run of a v0 executor, and the v1 subscription that stands for it.
//
// A v1 executor subscribes again whenever something may have been lost. A v0
// driver does so only when it is sent ReconnectExecutor. The session therefore
// sends that after a restart of the agent, after the loss of either connection,
// and after the agent has refused an update for lack of room.

#ifndef QUORATE_CORE_AGENT_HTTP_EXECUTOR_SESSION_H_
#define QUORATE_CORE_AGENT_HTTP_EXECUTOR_SESSION_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/agent/state/model.h"
#include "core/base/http/server.h"
#include "core/framework/v0/executor_translation.h"
#include "core/framework/v0/link.h"
#include "core/framework/v0/local_api.h"
#include "core/framework/v0/message.h"
#include "core/framework/v0/messenger.h"

namespace quorate::v0 {

// What the gateway uses of its agent.
struct AgentHooks {
  const agent::Workload& workload;
  // Serves /api/v1/executor, including its authentication.
  http::Handler api;
};

class ExecutorSession {
 public:
  // `messenger` and `agent` outlive the session. `agent_id` is the result of
  // AgentIdFor. `on_ended` runs soon after the run has ended, and must destroy
  // the session.
  ExecutorSession(Messenger& messenger, const AgentHooks& agent, agent::Run run,
                  Sender sender, std::string agent_id,
                  std::function<void()> on_ended);

  // Call one of these once: the first for a driver that has asked to register,
  // the second for one that registered with an earlier agent process.
  void Register() { Supervise(); }
  void Resume();

  // `request` is the translation of `message`, which comes from sender().
  void Receive(const Message& message, const ExecutorRequest& request);

  const Sender& sender() const { return sender_; }

 private:
  using Call = mesos::v1::executor::Call;

  bool is_subscribed() const {
    return subscription_ != nullptr && subscription_->is_open();
  }
  // Repairs the subscription if need be, now and periodically.
  void Supervise();
  void Connect();
  Call NewCall(Call::Type type) const;
  void Subscribe(const Call& call);
  void Update(const mesos::v1::TaskStatus& status);
  void Submit(const Call& call);
  void Submit(const Call& call, http::Responder responder);
  void OnEvent(absl::string_view bytes);
  void FailGroupedTasks();
  void Warn(absl::string_view problem, const absl::Status& reason);

  Messenger& messenger_;
  const AgentHooks& agent_;
  const agent::Run run_;
  const Sender sender_;
  const Upid self_;
  const std::function<void()> on_ended_;
  mesos::v1::AgentID agent_id_;

  bool has_registered_ = false;
  mesos::v1::executor::Event::Subscribed subscribed_;
  std::shared_ptr<const bool> connection_open_;  // Of the last message.
  std::unique_ptr<Link> link_;
  std::unique_ptr<Subscription> subscription_;  // Refers to `link_`.
  io::Timer supervision_;
  // The tasks of task groups, which a driver cannot be given.
  std::vector<mesos::v1::TaskID> grouped_tasks_;
  io::Timer grouped_tasks_timer_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_AGENT_HTTP_EXECUTOR_SESSION_H_
