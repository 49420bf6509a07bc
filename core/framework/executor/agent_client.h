// An executor's side of the executor API. The client subscribes to its agent,
// subscribes again after the agent restarts, and repeats each status update
// until the agent acknowledges it.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CLIENT_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CLIENT_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/backoff.h"
#include "core/base/http/client.h"
#include "core/framework/executor/command_executor.h"
#include "core/framework/executor/update_sink.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/api/subscription.h"
#include "io/environment.h"

namespace quorate::executor {

class AgentClient : public UpdateSink {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // Receives each event except HEARTBEAT, after the client has processed it.
    virtual void OnEvent(const mesos::v1::executor::Event& event) = 0;
    // The agent does not know this executor, or has not come back in time. No
    // callback follows this one.
    virtual void OnAbandoned(const absl::Status& why) = 0;
  };

  // All arguments outlive the client.
  AgentClient(io::Environment& environment, const ExecutorOptions& options,
              Listener* listener);

  void Start();

  // Records a task that the agent has sent. Each subscription lists the task
  // until the agent has acknowledged one of its updates.
  void AddTask(const mesos::v1::TaskInfo& task);

  // UpdateSink
  void SendUpdate(mesos::v1::TaskStatus status) override;
  bool HasUnacknowledged(const std::string& task_id) const override;

  // Whether any update waits for the agent's acknowledgement.
  bool HasUnacknowledged() const { return !updates_.empty(); }

 private:
  using Call = mesos::v1::executor::Call;
  using Event = mesos::v1::executor::Event;

  Call MakeCall(Call::Type type) const;
  void Subscribe();
  void OnRecord(absl::string_view record);
  void OnAcknowledged(const Event::Acknowledged& acknowledged);
  void OnRefused(const http::Response& answer);
  void Send(const Call& update);
  void OnUpdateAnswered(const absl::StatusOr<http::Response>& answer);
  void ResendLater();
  void Lose(const absl::Status& why);
  void Abandon(const absl::Status& why);
  // Returns how long the client tries to reconnect before it gives up.
  io::Duration ReconnectTimeout() const;

  io::Environment& environment_;
  const ExecutorOptions& options_;
  Listener* const listener_;
  const std::unique_ptr<io::Random> random_;

  std::unique_ptr<scheduler::Subscription> stream_;
  api::ReusedMessage<Event> event_;  // Holds the stream's current event.
  std::unique_ptr<http::ClientConnection> calls_;
  bool subscribed_ = false;
  bool was_subscribed_ = false;
  bool lost_ = false;  // True while disconnected, with `give_up_` armed.
  bool abandoned_ = false;
  Backoff backoff_;
  io::Timer retry_;
  io::Timer give_up_;
  io::Timer resend_;

  // The tasks without an acknowledged update, by id. They are stored encoded,
  // because few are needed again.
  std::map<std::string, std::string> tasks_;
  std::vector<Call> updates_;  // Unacknowledged, oldest first.
  // The number of `updates_` that the current SUBSCRIBE call carries.
  size_t in_subscription_ = 0;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_AGENT_CLIENT_H_
