// POST /api/v1/scheduler: the calls of frameworks.

#ifndef QUORATE_CORE_MASTER_HTTP_SCHEDULER_API_H_
#define QUORATE_CORE_MASTER_HTTP_SCHEDULER_API_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/http/server.h"
#include "core/master/http/agent_lists.h"
#include "core/master/offers/offers.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/master/tasks/frameworks.h"
#include "core/master/tasks/tasks.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/wire/subscribe_attempt.h"

namespace quorate::master {

class FrameworkMetrics;

class SchedulerApi {
 public:
  SchedulerApi(Context& context, Offers& offers, Tasks& tasks,
               Frameworks& frameworks);

  // Requires that this master leads.
  void Handle(const http::Request& request, http::Responder responder);

  // See Dispatch::AddSchedulerCall.
  void AddCall(mesos::v1::scheduler::Call::Type type,
               Dispatch::SchedulerHandler handler);
  // `handler` gets the data of each MESSAGE call with this executor id and an
  // empty agent id, and returns whether it was valid.
  using MessageHandler =
      std::function<bool(const Framework&, const std::string& data)>;
  void AddMessage(const std::string& executor_id, MessageHandler handler) {
    messages_[executor_id] = std::move(handler);
  }
  AgentListener& agent_listener() { return agent_lists_; }
  void SetGate(Gate* gate) { gate_ = gate; }
  // Calls are counted in `metrics`, unless it is null.
  void SetFrameworkMetrics(FrameworkMetrics* metrics) { metrics_ = metrics; }

 private:
  using Call = mesos::v1::scheduler::Call;

  void Subscribe(const http::Request& request, const Call& call,
                 http::Responder responder);
  // The attempts of one scheduler to get an id.
  struct Registration {
    std::string
        key;  // A hash of the first attempt, the name and the principal.
    std::string framework_id;
    wire::SubscribeAttempt latest;
  };
  // Null if the framework has an id, or if `request` names no attempt.
  Registration* RegistrationOf(const http::Request& request,
                               const mesos::v1::FrameworkInfo& info);
  // Records the attempt that `request` names. False if the same process has
  // sent a later SUBSCRIBE for this framework.
  bool RecordAttempt(const http::Request& request,
                     const std::string& framework_id);
  // Returns the error response, if any, for a call that requires a
  // subscription. `framework` is null if it is unknown.
  static std::optional<http::Response> Refusal(const http::Request& request,
                                               const Call& call,
                                               const Framework* framework);
  void Perform(Framework& framework, Call& call);
  // These calls are answered once they are durable.
  void TearDown(Framework& framework, http::Responder responder);
  void Update(Framework& framework, const Call::UpdateFramework& call,
              http::Responder responder);
  void SendToExecutor(Framework& framework, const Call::Message& call);
  void ShutDownExecutor(Framework& framework, const Call::Shutdown& call);
  void CountCall(Call::Type type);

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  Frameworks& frameworks_;
  AgentLists agent_lists_{context_};
  Gate* gate_ = nullptr;
  FrameworkMetrics* metrics_ = nullptr;
  std::map<Call::Type, Dispatch::SchedulerHandler> handlers_;
  std::map<std::string, MessageHandler> messages_;
  std::map<std::string, wire::SubscribeAttempt> attempts_;  // By framework id.
  std::map<std::string, Registration> registrations_;       // By key.
  api::ReusedMessage<Call> call_;  // The call that is being handled.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_SCHEDULER_API_H_
