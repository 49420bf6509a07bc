#include "core/master/http/scheduler_api.h"

#include <glog/logging.h>

#include <memory>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/http/framework_metrics.h"
#include "core/master/routing/calls.h"
#include "core/master/secrets/registry_logins.h"
#include "core/master/state/events.h"
#include "core/master/state/limits.h"
#include "core/master/state/subscriber.h"
#include "core/master/tasks/accept.h"
#include "core/master/tasks/reconciliation.h"
#include "core/master/tasks/validation.h"
#include "core/network/addresses/names.h"
#include "core/protocol/api/media.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/wire/agent_list.h"
#include "core/protocol/wire/leader_term.h"

namespace quorate::master {
namespace {

using http::Response;

constexpr char kStreamId[] = "Mesos-Stream-Id";

std::vector<std::string> ToVector(
    const google::protobuf::RepeatedPtrField<std::string>& roles) {
  return {roles.begin(), roles.end()};
}

// All agents that may hold data.
volumes::Report AgentsWithDisks(const Context& context) {
  volumes::Report report;
  const auto add = [&report](const std::string& id, const std::string& host) {
    volumes::Report::Agent& agent = *report.add_agents();
    agent.set_id(id);
    agent.set_hostname(host);
  };
  for (const auto& [id, agent] : context.cluster.agents())
    add(id, agent->info.hostname());
  for (const auto& [id, agent] : context.cluster.recovered_agents())
    add(id, agent.info.hostname());
  for (const auto& [id, time] : context.registry->state().unreachable())
    add(id, "");
  return report;
}

std::optional<wire::SubscribeAttempt> AttemptIn(
    const http::Request& request, const char* header = wire::kAttemptHeader) {
  return wire::SubscribeAttempt::Parse(
      request.headers.Get(header).value_or(""));
}

}  // namespace

SchedulerApi::SchedulerApi(Context& context, Offers& offers, Tasks& tasks,
                           Frameworks& frameworks)
    : context_(context),
      offers_(offers),
      tasks_(tasks),
      frameworks_(frameworks) {}

void SchedulerApi::Handle(const http::Request& request,
                          http::Responder responder) {
  Call& call = call_.Next(request.body.size());
  if (auto refusal = ParseCall(request, &call)) {
    return responder.Send(*std::move(refusal));
  }
  const absl::Status valid = ValidateCall(call);
  if (!valid.ok()) {
    return responder.Send(Response::Text(
        400,
        absl::StrCat("Failed to validate scheduler::Call: ", valid.message())));
  }
  const bool subscribes = call.type() == Call::SUBSCRIBE;
  Framework* const known =
      subscribes ? nullptr
                 : context_.cluster.FindFramework(call.framework_id().value());
  std::optional<Response> refusal;
  if (gate_ != nullptr) {
    refusal = gate_->CheckSchedulerCall(request, call, known, responder);
  }
  if (!refusal && !subscribes) refusal = Refusal(request, call, known);
  if (refusal) return responder.Send(*std::move(refusal));
  if (subscribes) return Subscribe(request, call, std::move(responder));
  Framework& framework = *known;
  CountCall(call.type());
  if (metrics_ != nullptr) metrics_->CountCall(framework, call);
  if (call.type() == Call::TEARDOWN) {
    return TearDown(framework, std::move(responder));
  }
  if (call.type() == Call::UPDATE_FRAMEWORK) {
    return Update(framework, call.update_framework(), std::move(responder));
  }
  Perform(framework, call);
  responder.Send({.status = 202});
}

void SchedulerApi::AddCall(Call::Type type,
                           Dispatch::SchedulerHandler handler) {
  handlers_[type] = std::move(handler);
}

void SchedulerApi::TearDown(Framework& framework, http::Responder responder) {
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  frameworks_.Remove(framework, [answer](const absl::Status& removed) {
    answer->Send(removed.ok() ? Response{.status = 202}
                              : Response::Text(503, removed.message()));
  });
}

void SchedulerApi::Update(Framework& framework,
                          const Call::UpdateFramework& call,
                          http::Responder responder) {
  auto answer = std::make_shared<http::Responder>(std::move(responder));
  frameworks_.Update(framework, call, [answer](const absl::Status& updated) {
    if (updated.ok()) return answer->Send(Response{});
    int status = 400;
    if (absl::IsFailedPrecondition(updated)) status = 409;
    if (absl::IsUnavailable(updated)) status = 503;
    answer->Send(Response::Text(status, updated.message()));
  });
}

void SchedulerApi::Subscribe(const http::Request& request, const Call& call,
                             http::Responder responder) {
  const api::Negotiation accept =
      api::NegotiateAccept(request.headers.GetJoined("Accept"));
  if (!accept.type) {
    return responder.Send(Response::Text(accept.http_status, accept.error));
  }
  if (request.headers.Has(kStreamId)) {
    return responder.Send(Response::Text(
        400,
        "Subscribe calls should not include the 'Mesos-Stream-Id' header"));
  }
  const mesos::v1::FrameworkInfo& info = call.subscribe().framework_info();
  Registration* const registration = RegistrationOf(request, info);
  if (registration != nullptr
          ? AttemptIn(request)->Precedes(registration->latest) ||
                !RecordAttempt(request, registration->framework_id)
          : !RecordAttempt(request, info.id().value())) {
    return responder.Send(Response::Text(
        503, "A later SUBSCRIBE of this scheduler has already arrived"));
  }
  ++context_.metrics.AddCounter(call.framework_id().value().empty()
                                    ? "master/messages_register_framework"
                                    : "master/messages_reregister_framework");
  Frameworks::Subscription subscription;
  subscription.type = *accept.type;
  subscription.stream_id = context_.environment.random().Uuid();
  subscription.stream = responder.StartStream(
      200, {{kStreamId, subscription.stream_id},
            {std::string(wire::kTermHeader), wire::TermText(context_.term)},
            {"Content-Type", std::string(api::MediaTypeName(*accept.type))}});
  if (registration == nullptr)
    return frameworks_.Subscribe(call.subscribe(), std::move(subscription));
  const bool is_repeated = request.headers.Has(wire::kFirstAttemptHeader);
  registration->latest = *AttemptIn(request);
  registration->framework_id = frameworks_.SubscribeAgain(
      call.subscribe(), std::move(subscription),
      is_repeated ? registration->framework_id : "", registration->key);
}

SchedulerApi::Registration* SchedulerApi::RegistrationOf(
    const http::Request& request, const mesos::v1::FrameworkInfo& info) {
  // Leaves room for the frameworks that still wait for the registry.
  constexpr size_t kExtraRegistrations = 1000;
  const auto attempt = AttemptIn(request);
  if (!attempt || !info.id().value().empty()) return nullptr;
  if (registrations_.size() >
      2 * context_.cluster.frameworks().size() + kExtraRegistrations) {
    std::erase_if(registrations_, [this](const auto& entry) {
      return context_.cluster.FindFramework(entry.second.framework_id) ==
             nullptr;
    });
  }
  const wire::SubscribeAttempt first =
      AttemptIn(request, wire::kFirstAttemptHeader).value_or(*attempt);
  const std::string key = absl::BytesToHexString(
      crypto::Sha256(absl::StrCat(first.ToString(), " ", info.name().size(),
                                  " ", info.name(), info.principal())));
  if (!registrations_.contains(key))
    registrations_[key] = {key, frameworks_.StoredId(key), *attempt};
  return &registrations_[key];
}

bool SchedulerApi::RecordAttempt(const http::Request& request,
                                 const std::string& framework_id) {
  const auto attempt = AttemptIn(request);
  if (!attempt || context_.cluster.FindFramework(framework_id) == nullptr) {
    return true;
  }
  if (attempts_.size() > 2 * context_.cluster.frameworks().size()) {
    std::erase_if(attempts_, [this](const auto& entry) {
      return context_.cluster.FindFramework(entry.first) == nullptr;
    });
  }
  wire::SubscribeAttempt& latest = attempts_[framework_id];
  if (attempt->Precedes(latest)) return false;
  latest = *attempt;
  return true;
}

std::optional<Response> SchedulerApi::Refusal(const http::Request& request,
                                              const Call& call,
                                              const Framework* framework) {
  if (call.type() == Call::UNKNOWN) {
    return Response::Text(501, "Calls of type UNKNOWN are not supported");
  }
  if (framework == nullptr) {
    return Response::Text(400, "Framework cannot be found");
  }
  if (!framework->connected()) {
    return Response::Text(403, "Framework is not subscribed");
  }
  const auto stream_id = request.headers.Get(kStreamId);
  if (!stream_id) {
    return Response::Text(
        400,
        "All non-subscribe calls should include the 'Mesos-Stream-Id' header");
  }
  if (*stream_id != framework->subscriber->stream_id()) {
    return Response::Text(
        400,
        absl::StrCat("The stream ID '",
                     absl::string_view(*stream_id).substr(0, kMaxStreamIdBytes),
                     "' included in this request didn't match the stream "
                     "ID currently associated with framework ID ",
                     framework->id));
  }
  return std::nullopt;
}

void SchedulerApi::Perform(Framework& framework, Call& call) {
  if (auto added = handlers_.find(call.type()); added != handlers_.end()) {
    return added->second(framework, call);
  }
  switch (call.type()) {
    case Call::ACCEPT:
      return Accept(context_, offers_, tasks_, framework,
                    *call.mutable_accept());
    case Call::DECLINE:
      return offers_.Decline(framework, call.decline());
    case Call::REVIVE:
      return offers_.Revive(framework, ToVector(call.revive().roles()));
    case Call::SUPPRESS:
      return offers_.Suppress(framework, ToVector(call.suppress().roles()));
    case Call::KILL:
      return tasks_.Kill(framework, call.kill());
    case Call::SHUTDOWN:
      return ShutDownExecutor(framework, call.shutdown());
    case Call::ACKNOWLEDGE:
      return tasks_.Acknowledge(framework, call.acknowledge());
    case Call::RECONCILE:
      return Reconcile(context_, framework, call.reconcile());
    case Call::RECONCILE_OPERATIONS:
      return ReconcileOperations(context_, framework,
                                 call.reconcile_operations());
    case Call::MESSAGE:
      return SendToExecutor(framework, call.message());
    // These calls are ignored unless a handler was added for them. Requests are
    // only hints.
    case Call::ACCEPT_INVERSE_OFFERS:
    case Call::DECLINE_INVERSE_OFFERS:
    case Call::ACKNOWLEDGE_OPERATION_STATUS:
    case Call::REQUEST:
    case Call::UNKNOWN:
    // These calls are handled before Perform is reached.
    case Call::SUBSCRIBE:
    case Call::TEARDOWN:
    case Call::UPDATE_FRAMEWORK:
      return;
  }
}

void SchedulerApi::SendToExecutor(Framework& framework,
                                  const Call::Message& call) {
  if (const auto own = messages_.find(call.executor_id().value());
      own != messages_.end() && call.agent_id().value().empty() &&
      own->second(framework, call.data())) {
    return;
  }
  if (call.agent_id().value().empty() && context_.on_network_services &&
      call.executor_id().value() == overlay::kPublicationId) {
    return context_.on_network_services(framework, call.data());
  }
  if (call.agent_id().value().empty() &&
      call.executor_id().value() == wire::kAgentList) {
    return agent_lists_.Answer(framework, call.data());
  }
  if (call.agent_id().value().empty() &&
      call.executor_id().value() == volumes::kVolumeReader) {
    return offers_.OfferToVolumeReader(framework.id, call.data());
  }
  const bool about_volumes = call.executor_id().value() == volumes::kChannel;
  if (about_volumes && call.agent_id().value().empty()) {
    return SendMessage(framework, "", volumes::kChannel,
                       AgentsWithDisks(context_).SerializeAsString());
  }
  Agent* agent = context_.cluster.FindAgent(call.agent_id().value());
  if (agent == nullptr || !agent->connected()) {
    ++context_.metrics.AddCounter(
        "master/invalid_framework_to_executor_messages");
    return;
  }
  ++context_.metrics.AddCounter("master/valid_framework_to_executor_messages");
  wire::AgentMessage message;
  wire::FrameworkMessage& to = *message.mutable_framework_message();
  *to.mutable_term() = context_.term;
  to.mutable_framework_id()->set_value(framework.id);
  *to.mutable_executor_id() = call.executor_id();
  to.set_data(call.data());
  AttachRegistryLogins(context_, *agent->peer, framework.info, to);
  if (about_volumes) {
    const std::string& principal = framework.info.principal();
    to.set_sender(
        absl::StrCat(principal.size(), ":", principal, framework.info.name()));
  }
  agent->peer->Send(message);
}

void SchedulerApi::ShutDownExecutor(Framework& framework,
                                    const Call::Shutdown& call) {
  Agent* agent = context_.cluster.FindAgent(call.agent_id().value());
  if (agent == nullptr || !agent->connected()) return;
  wire::AgentMessage message;
  wire::ShutdownExecutor& shutdown = *message.mutable_shutdown_executor();
  *shutdown.mutable_term() = context_.term;
  shutdown.mutable_framework_id()->set_value(framework.id);
  *shutdown.mutable_executor_id() = call.executor_id();
  agent->peer->Send(message);
}

void SchedulerApi::CountCall(Call::Type type) {
  static constexpr struct {
    Call::Type type;
    const char* name;
  } kNames[] = {
      {Call::TEARDOWN, "master/messages_unregister_framework"},
      {Call::ACCEPT, "master/messages_launch_tasks"},
      {Call::DECLINE, "master/messages_decline_offers"},
      {Call::REVIVE, "master/messages_revive_offers"},
      {Call::SUPPRESS, "master/messages_suppress_offers"},
      {Call::KILL, "master/messages_kill_task"},
      {Call::ACKNOWLEDGE, "master/messages_status_update_acknowledgement"},
      {Call::ACKNOWLEDGE_OPERATION_STATUS,
       "master/messages_operation_status_update_acknowledgement"},
      {Call::RECONCILE, "master/messages_reconcile_tasks"},
      {Call::RECONCILE_OPERATIONS, "master/messages_reconcile_operations"},
      {Call::MESSAGE, "master/messages_framework_to_executor"},
      {Call::REQUEST, "master/messages_resource_request"},
  };
  for (const auto& [counted, name] : kNames) {
    if (counted != type) continue;
    ++context_.metrics.AddCounter(name);
  }
}

}  // namespace quorate::master
