#include "core/agent/http/executor_gateway.h"

#include <cstddef>
#include <optional>
#include <utility>

#include "core/base/crypto/secret.h"
#include "core/base/mutation.h"
#include "core/framework/v0/agent_id.h"
#include "core/framework/v0/messages.pb.h"
#include "core/security/auth/token.h"

namespace quorate::v0 {
namespace {

// Parsing can take 150 times the size of a message. One without a token is
// parsed only to be refused.
constexpr size_t kMaxTokenlessBytes = 16 << 10;
constexpr char kLacksToken[] =
    "it lacks that executor's token; the driver must use MESOS_SLAVE_PID as it "
    "is";

bool IsRegistration(const ExecutorRequest& request) {
  return request.call.type() == mesos::v1::executor::Call::SUBSCRIBE &&
         !request.reregisters;
}

}  // namespace

ExecutorGateway::ExecutorGateway(io::Environment& environment,
                                 const Options& options,
                                 const auth::Config& security,
                                 const io::Endpoint& address,
                                 agent::Store& store, AgentHooks agent)
    : options_(options),
      security_(security),
      agent_(std::move(agent)),
      messenger_(environment, options, {kAgentId, address}),
      addresses_(environment.disk(), store) {}

void ExecutorGateway::Reconnect() {
  if (!options_.enabled) return;
  addresses_.Load(std::bind_front(&ExecutorGateway::Resume, this));
}

void ExecutorGateway::Resume(ExecutorAddresses::ByContainer senders) {
  for (const auto& [framework_id, framework] : agent_.workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      const std::string& container_id = executor->run->container_id;
      const auto stored = senders.extract(container_id);
      if (stored && !sessions_.contains(container_id)) {
        Add(stored.mapped(), *executor).Resume();
        if (Mutated(NamedBug("v0.address_lasts_one_restart"))) {
          addresses_.Remove(container_id);
        }
      }
    }
  }
  for (const auto& [container_id, sender] : senders) {
    addresses_.Remove(container_id);
  }
}

void ExecutorGateway::Receive(http::Request request,
                              http::Responder responder) {
  const std::optional<Message> message =
      messenger_.Admit(std::move(request), std::move(responder));
  if (!message) return;
  if (security_.executors && message->body.size() > kMaxTokenlessBytes &&
      !auth::VerifyToken(security_.token_key, TokenIn(message->receiver))
           .ok()) {
    return messenger_.Drop(*message, kLacksToken);
  }
  const absl::StatusOr<ExecutorRequest> translated =
      ToExecutorRequest(*message);
  const absl::Status status =
      translated.ok() ? Dispatch(*message, *translated) : translated.status();
  if (status.ok()) return;
  messenger_.Drop(*message, status.message());
  // The driver would otherwise wait for an answer forever.
  if (translated.ok() && IsRegistration(*translated)) {
    messenger_.SendOnce(message->sender.upid,
                        mesos::internal::ShutdownExecutorMessage());
  }
}

absl::Status ExecutorGateway::Dispatch(const Message& message,
                                       const ExecutorRequest& request) {
  const agent::Executor* executor = agent_.workload.FindExecutor(
      request.call.framework_id().value(), request.call.executor_id().value());
  if (executor == nullptr) {
    return absl::NotFoundError("the agent does not run that executor");
  }
  if (security_.executors && !crypto::ConstantTimeEquals(
                                 message.receiver, AgentIdOf(*executor->run))) {
    return absl::UnauthenticatedError(kLacksToken);
  }
  const auto session = sessions_.find(executor->run->container_id);
  const bool registers = IsRegistration(request);
  if (session == sessions_.end()) {
    if (registers) return Register(message.sender, *executor);
    return absl::NotFoundError("that executor has not registered");
  }
  if (session->second.sender() != message.sender) {
    return absl::PermissionDeniedError("that executor has another UPID");
  }
  if (!registers) session->second.Receive(message, request);
  return absl::OkStatus();
}

absl::Status ExecutorGateway::Register(const Sender& sender,
                                       const agent::Executor& executor) {
  if (executor.generated ||
      executor.info.type() == mesos::v1::ExecutorInfo::DEFAULT ||
      executor.state != agent::Executor::State::kRegistering) {
    return absl::FailedPreconditionError(
        "that executor is built in, has subscribed already, or is ending");
  }
  ExecutorSession& session = Add(sender, executor);
  if (executor.checkpointed && !Mutated(NamedBug("v0.address_not_saved"))) {
    // A session ends only after it has started, so it still exists.
    addresses_.Save(executor.run->container_id, sender,
                    [&session] { session.Register(); });
  } else {
    session.Register();
  }
  return absl::OkStatus();
}

ExecutorSession& ExecutorGateway::Add(const Sender& sender,
                                      const agent::Executor& executor) {
  const agent::Run& run = *executor.run;
  const auto on_ended = [this, id = run.container_id,
                         stored = executor.checkpointed] {
    if (stored) addresses_.Remove(id);
    sessions_.erase(id);
  };
  return sessions_
      .try_emplace(run.container_id, messenger_, agent_, run, sender,
                   AgentIdOf(run), on_ended)
      .first->second;
}

std::string ExecutorGateway::AgentIdOf(const agent::Run& run) const {
  return AgentIdFor(options_, &security_,
                    {run.framework_id, run.executor_id, run.container_id});
}

}  // namespace quorate::v0
