#include "core/agent/http/executor_session.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/framework/v0/agent_id.h"
#include "core/framework/v0/messages.pb.h"

namespace quorate::v0 {
namespace {

namespace internal = mesos::internal;
using mesos::v1::TaskStatus;

// This leaves time for a second attempt within the default
// --executor_reregistration_timeout.
constexpr io::Duration kSupervisionInterval = std::chrono::seconds(1);

}  // namespace

ExecutorSession::ExecutorSession(Messenger& messenger, const AgentHooks& agent,
                                 agent::Run run, Sender sender,
                                 std::string agent_id,
                                 std::function<void()> on_ended)
    : messenger_(messenger),
      agent_(agent),
      run_(std::move(run)),
      sender_(std::move(sender)),
      self_{std::move(agent_id), messenger.self().address},
      on_ended_(std::move(on_ended)) {
  agent_id_.set_value(run_.agent_id);
}

void ExecutorSession::Resume() {
  has_registered_ = true;
  Supervise();
}

void ExecutorSession::Supervise() {
  io::Clock& clock = messenger_.environment().clock();
  const agent::Executor* executor = agent_.workload.FindRun(run_);
  if (executor == nullptr ||
      executor->state == agent::Executor::State::kTerminated) {
    supervision_ = clock.RunAfter(io::Duration::zero(), on_ended_);
    return;
  }
  supervision_ = clock.RunAfter(kSupervisionInterval, [this] { Supervise(); });
  const bool has_link = link_ != nullptr && !link_->broken();
  if (is_subscribed() && has_link &&
      (connection_open_ == nullptr || *connection_open_)) {
    return;
  }
  // The agent holds new tasks back while the executor is not subscribed.
  subscription_.reset();
  if (!has_link) Connect();
  if (has_registered_ && link_->queued_bytes() == 0) {
    internal::ReconnectExecutorMessage reconnect;
    *reconnect.mutable_slave_id() = agent_id_;
    link_->Send(reconnect);
  }
}

// A new executor subscribes only once it can be reached. Otherwise
// --executor_registration_timeout would not end it.
void ExecutorSession::Connect() {
  link_ = messenger_.Open(
      self_, sender_.upid,
      Link::Callbacks{.on_open =
                          [this] {
                            if (has_registered_) return;
                            Call call = NewCall(Call::SUBSCRIBE);
                            call.mutable_subscribe();
                            Subscribe(call);
                          },
                      .on_broken =
                          [this](const absl::Status& reason) {
                            // An executor that exits breaks its link.
                            if (!is_subscribed()) Warn("cannot reach", reason);
                          }});
}

// -----------------------------------------------------------------------------
// From the driver

void ExecutorSession::Receive(const Message& message,
                              const ExecutorRequest& request) {
  const Call& call = request.call;
  if (!has_registered_) {
    return messenger_.Drop(message, "the executor is not registered yet");
  }
  connection_open_ = message.connection_open;
  if (call.type() == Call::UPDATE) return Update(call.update().status());
  if (call.type() == Call::MESSAGE) return Submit(call);
  if (!is_subscribed()) return Subscribe(call);
  // This answers a repeated ReconnectExecutor. Its list of tasks may predate
  // the last launch, but it may hold an update that was lost on the way.
  link_->Send(*ToRegisteredMessage(subscribed_, agent_id_, /*again=*/true));
  for (const Call::Update& update : call.subscribe().unacknowledged_updates()) {
    Update(update.status());
  }
}

ExecutorSession::Call ExecutorSession::NewCall(Call::Type type) const {
  Call call;
  call.set_type(type);
  call.mutable_framework_id()->set_value(run_.framework_id);
  call.mutable_executor_id()->set_value(run_.executor_id);
  return call;
}

void ExecutorSession::Subscribe(const Call& call) {
  subscription_.reset();
  subscription_ = std::make_unique<Subscription>(
      messenger_.environment().clock(), *link_,
      Subscription::Callbacks{
          .on_event = std::bind_front(&ExecutorSession::OnEvent, this),
          .on_end = [this](const absl::Status& status) {
            if (!status.ok()) Warn("ending the subscription of", status);
          }});
  Submit(call, subscription_->TakeResponder());
}

void ExecutorSession::Update(const TaskStatus& status) {
  // The driver will list the update when it reregisters.
  if (!is_subscribed()) return;
  if (status.state() == mesos::v1::TASK_STAGING) {
    link_->Send(internal::ShutdownExecutorMessage());
  }
  Call call = NewCall(Call::UPDATE);
  *call.mutable_update()->mutable_status() = status;
  Submit(call);
}

void ExecutorSession::Submit(const Call& call) {
  Submit(call, OnRefusal([this, alive = std::weak_ptr(alive_),
                          type = call.type()](const absl::Status& reason) {
           if (alive.expired()) return;
           Warn(absl::StrCat("refusing ", Call::Type_Name(type), " of"),
                reason);
           // Later updates must not overtake this one.
           if (absl::IsUnavailable(reason)) subscription_.reset();
         }));
}

void ExecutorSession::Submit(const Call& call, http::Responder responder) {
  // The API names an executor by its id, which a later run has too.
  if (agent_.workload.FindRun(run_) == nullptr) {
    return responder.Send(http::Response::Text(400, "its run has ended"));
  }
  http::Request request = MakeApiRequest("/api/v1/executor", sender_, call);
  if (const absl::string_view token = TokenIn(self_.id); !token.empty()) {
    request.headers.Set("Authorization", absl::StrCat("Bearer ", token));
  }
  agent_.api(std::move(request), std::move(responder));
}

// -----------------------------------------------------------------------------
// To the driver

void ExecutorSession::OnEvent(absl::string_view bytes) {
  using Event = mesos::v1::executor::Event;
  Event event;
  CHECK(event.ParsePartialFromArray(bytes.data(),
                                    static_cast<int>(bytes.size())));
  if (event.type() == Event::SUBSCRIBED) {
    subscribed_ = std::move(*event.mutable_subscribed());
    return link_->Send(*ToRegisteredMessage(
        subscribed_, agent_id_, std::exchange(has_registered_, true)));
  }
  if (event.type() == Event::LAUNCH_GROUP) {
    for (const auto& task : event.launch_group().task_group().tasks()) {
      grouped_tasks_.push_back(task.task_id());
    }
    grouped_tasks_timer_ = messenger_.environment().clock().RunAfter(
        io::Duration::zero(), [this] { FailGroupedTasks(); });
  }
  const auto message =
      ToExecutorMessage(std::move(event), subscribed_, agent_id_);
  if (message != nullptr) link_->Send(*message);
}

void ExecutorSession::FailGroupedTasks() {
  for (const mesos::v1::TaskID& id : std::exchange(grouped_tasks_, {})) {
    TaskStatus status;
    *status.mutable_task_id() = id;
    status.set_state(mesos::v1::TASK_FAILED);
    status.set_source(TaskStatus::SOURCE_EXECUTOR);
    status.set_reason(TaskStatus::REASON_TASK_GROUP_INVALID);
    status.set_message(
        "The executor uses a v0 driver, which cannot run task groups; launch "
        "the tasks one by one");
    status.set_uuid(messenger_.environment().random().UuidBytes());
    Update(status);
  }
}

void ExecutorSession::Warn(absl::string_view problem,
                           const absl::Status& reason) {
  messenger_.Warn(absl::StrCat(problem, " executor '", run_.executor_id,
                               "' at ", sender_.upid.ToString(), ": ",
                               reason.message()));
}

}  // namespace quorate::v0
