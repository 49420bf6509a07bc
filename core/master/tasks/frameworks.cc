#include "core/master/tasks/frameworks.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/mutation.h"
#include "core/coordination/registry/records.h"
#include "core/master/offers/constraints.h"
#include "core/master/state/events.h"
#include "core/master/state/limits.h"
#include "core/master/state/subscriber.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/validation.h"
#include "core/protocol/api/media.h"
#include "core/resources/roles.h"
#include "core/security/auth/config.h"
#include "io/status_macros.h"

namespace quorate::master {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::scheduler::Call;

constexpr int kMaxMinimumsPerRole = 100;
constexpr char kFirstAttemptPrefix[] = "first-attempt/";
constexpr char kRemoved[] = "Framework has been removed";

std::vector<std::string> ToVector(
    const google::protobuf::RepeatedPtrField<std::string>& roles) {
  return {roles.begin(), roles.end()};
}

absl::Status ValidateMinimums(const FrameworkInfo& info) {
  for (const auto& entry : info.offer_filters()) {
    if (entry.second.min_allocatable_resources().quantities_size() >
        kMaxMinimumsPerRole) {
      return absl::InvalidArgumentError(
          absl::StrCat("'min_allocatable_resources' may list at most ",
                       kMaxMinimumsPerRole, " quantities for a role"));
    }
  }
  return absl::OkStatus();
}

// Validates a SUBSCRIBE or UPDATE_FRAMEWORK call. A framework that an agent
// reports is not checked here, and may have longer role names.
template <typename SubscribeOrUpdate>
absl::Status ValidateNew(const SubscribeOrUpdate& call, bool root_submissions) {
  const FrameworkInfo& info = call.framework_info();
  absl::Status valid = ValidateFrameworkInfo(
      info, ToVector(call.suppressed_roles()), root_submissions);
  if (valid.ok()) valid = ValidateMinimums(info);
  if (valid.ok()) {
    valid = CompileConstraints(call.offer_constraints(), info).status();
  }
  size_t longest = info.role().size();
  for (const std::string& role : info.roles()) {
    longest = std::max(longest, role.size());
  }
  if (!valid.ok() || longest <= kMaxRoleBytes) return valid;
  return absl::InvalidArgumentError(
      absl::StrCat("'FrameworkInfo' names a role of ", longest,
                   " bytes; at most ", kMaxRoleBytes, " are allowed"));
}

// Truncates `text` to kMaxEndedTextBytes without splitting a UTF-8 character.
std::string Shortened(absl::string_view text) {
  if (text.size() <= kMaxEndedTextBytes) return std::string(text);
  size_t end = kMaxEndedTextBytes;
  const auto continues = [&text](size_t at) {
    return (static_cast<unsigned char>(text[at]) & 0xc0) == 0x80;
  };
  while (end > kMaxEndedTextBytes - 4 && continues(end)) --end;
  return std::string(text.substr(0, end));
}

// Returns only the fields that identify the framework and its owner.
FrameworkInfo EssenceOf(const FrameworkInfo& info) {
  FrameworkInfo essence;
  *essence.mutable_id() = info.id();
  essence.set_user(Shortened(info.user()));
  essence.set_name(Shortened(info.name()));
  if (info.has_principal()) essence.set_principal(Shortened(info.principal()));
  return essence;
}

absl::Status Busy(const absl::Status& outcome) {
  return absl::UnavailableError(
      absl::StrCat("The registry cannot be changed now: ", outcome.message(),
                   "; try again"));
}

}  // namespace

Frameworks::Frameworks(Context& context, Offers& offers, Tasks& tasks)
    : context_(context), offers_(offers), tasks_(tasks) {}

void Frameworks::Start() {
  const registry::RegistryState& registry = context_.registry->state();
  for (const registry::Registry::EndedFramework& ended :
       registry.ended_frameworks()) {
    auto framework = std::make_unique<Framework>();
    framework->id = ended.info().id().value();
    framework->info = ended.info();
    framework->registered_time = ToWallTime(ended.registered());
    framework->unregistered_time = ToWallTime(ended.ended());
    context_.cluster.AddCompleted(std::move(framework),
                                  context_.options.max_completed_frameworks);
  }
  for (const auto& [id, known] : registry.frameworks()) {
    Framework& framework = Add(known.info(), ToWallTime(known.registered()));
    framework.recovered = true;
    AwaitReturn(framework, RecoveryTimeout(framework.info));
  }
}

// A scheduler needs time to notice that there is a new leader, even if its
// failover timeout is zero.
io::Duration Frameworks::RecoveryTimeout(const FrameworkInfo& info) const {
  return std::max(FailoverTimeout(info),
                  context_.options.agent_reregister_timeout);
}

// -----------------------------------------------------------------------------
// Subscribing

void Frameworks::Refuse(Subscription subscription, const std::string& reason) {
  Subscriber refused(context_.clock(), subscription.type,
                     subscription.stream_id, std::move(subscription.stream),
                     nullptr);
  refused.Close(reason);
}

void Frameworks::Subscribe(const Call::Subscribe& call,
                           Subscription subscription) {
  SubscribeAgain(call, std::move(subscription), "", "");
}

std::string Frameworks::SubscribeAgain(const Call::Subscribe& call,
                                       Subscription subscription,
                                       const std::string& earlier_id,
                                       const std::string& key) {
  Waiting waiting{.call = call, .subscription = std::move(subscription)};
  FrameworkInfo& info = *waiting.call.mutable_framework_info();
  info.DiscardUnknownFields();
  const absl::Status valid = Check(waiting.call);
  if (!valid.ok()) {
    LOG(WARNING) << "refusing framework '" << absl::CHexEscape(info.name())
                 << "': " << valid.message();
    Refuse(std::move(waiting.subscription), std::string(valid.message()));
    return earlier_id;
  }
  waiting.is_new = info.id().value().empty();
  std::string id = info.id().value();
  if (id.empty() && !ending_.contains(earlier_id) &&
      !context_.registry->state().HasEnded(earlier_id))
    id = earlier_id;
  // A framework may subscribe with any id, also with one that is generated
  // later. A new framework must not be merged with it.
  while (id.empty()) {
    id = absl::StrFormat("%s-%04d", context_.id(), next_framework_++);
    if (context_.cluster.FindFramework(id) != nullptr ||
        waiting_.contains(id) || writes_.contains(id) ||
        context_.registry->state().frameworks().contains(id) ||
        context_.registry->state().HasEnded(id)) {
      id.clear();
    }
  }
  info.mutable_id()->set_value(id);
  if (Framework* known = context_.cluster.FindFramework(id)) {
    // These cannot change, because running tasks depend on them.
    info.set_user(known->info.user());
    info.set_checkpoint(known->info.checkpoint());
    known->failover_timer.Cancel();
  }
  waiting.subscription.stream->OnClosed([this, id] {
    auto it = waiting_.find(id);
    if (it != waiting_.end()) it->second.left = true;
  });
  auto former = waiting_.find(id);
  if (former != waiting_.end()) {
    waiting.writing = former->second.writing;
    Refuse(Take(former).subscription, "Framework failed over");
  }
  bytes_ += info.ByteSizeLong();
  waiting_.emplace(id, std::move(waiting));
  // The registry keeps the order, so the record precedes its framework.
  if (!key.empty() && StoredId(key) != id) StoreId(key, id);
  Proceed(id);
  return id;
}

std::string Frameworks::StoredId(const std::string& key) const {
  const auto id = registry::ReadRecord<mesos::v1::FrameworkID>(
      context_.registry->state(), kFirstAttemptPrefix + key);
  return id ? id->value() : "";
}

// Also erases the records of the frameworks that have gone.
void Frameworks::StoreId(const std::string& key, const std::string& id) {
  const registry::RegistryState& state = context_.registry->state();
  registry::Operation write;
  for (const auto& [other, known] :
       registry::ReadRecords<mesos::v1::FrameworkID>(state,
                                                     kFirstAttemptPrefix)) {
    if (other != key && !state.frameworks().contains(known.value()) &&
        !waiting_.contains(known.value()))
      registry::EraseRecord(kFirstAttemptPrefix + other, write);
  }
  mesos::v1::FrameworkID record;
  record.set_value(id);
  registry::PutRecord(kFirstAttemptPrefix + key, record, write);
  context_.registry->Apply(std::move(write), [id](const absl::Status& outcome) {
    LOG_IF(WARNING, !outcome.ok())
        << "cannot store the first attempt of " << id << ": " << outcome;
  });
}

Frameworks::Waiting Frameworks::Take(WaitingById::iterator it) {
  bytes_ -= it->second.call.framework_info().ByteSizeLong();
  return std::move(waiting_.extract(it).mapped());
}

// Whether the registry holds exactly this, and is not about to hold something
// else.
bool Frameworks::InRegistry(const FrameworkInfo& info) const {
  const std::string& id = info.id().value();
  const auto& frameworks = context_.registry->state().frameworks();
  auto known = frameworks.find(id);
  if (known == frameworks.end() || writes_.count(id) > 0) return false;
  // Compare the bytes, because a NaN field would differ from itself.
  const auto bytes = [](const FrameworkInfo& info) {
    return api::SerializeBody(api::MediaType::kProtobuf, info);
  };
  return bytes(known->second.info()) == bytes(info);
}

// Advances the waiting subscription as far as the registry allows now.
void Frameworks::Proceed(const std::string& id) {
  auto it = waiting_.find(id);
  if (it == waiting_.end() || it->second.writing || ending_.count(id) > 0 ||
      forgetting_.count(id) > 0) {
    return;
  }
  if (context_.registry->state().HasEnded(id)) {
    return Refuse(Take(it).subscription, kRemoved);
  }
  if (it->second.left) return GiveUp(Take(it));
  const FrameworkInfo& info = it->second.call.framework_info();
  if (InRegistry(info)) return Accept(Take(it));
  if (Mutated(Bug::kSubscribedUncommitted)) {
    Write(info, [](const absl::Status&) {});
    return Accept(Take(it));
  }
  it->second.writing = true;
  it->second.is_current = true;
  Write(info,
        [this, id](const absl::Status& outcome) { OnWritten(id, outcome); });
}

void Frameworks::OnWritten(const std::string& id, const absl::Status& outcome) {
  auto it = waiting_.find(id);
  Waiting& waiting = it->second;
  waiting.writing = false;
  const bool is_current = std::exchange(waiting.is_current, false);
  if (!RegistryWriter::IsDurable(outcome)) return PutOff(Take(it), outcome);
  // Do not compare with the registry again: if it did not store exactly what
  // was written, the write would be repeated forever.
  if (outcome.ok() && is_current && !waiting.left && ending_.count(id) == 0) {
    return Accept(Take(it));
  }
  Proceed(id);
}

void Frameworks::Accept(Waiting waiting) {
  const Call::Subscribe& call = waiting.call;
  const std::string id = call.framework_info().id().value();
  Framework* framework = context_.cluster.FindFramework(id);
  if (framework == nullptr) {
    framework = &Add(call.framework_info(), context_.clock().WallNow());
  } else {
    FailOver(*framework, call.framework_info());
  }
  framework->suppressed_roles = {call.suppressed_roles().begin(),
                                 call.suppressed_roles().end()};
  offers_.SetRequirements(*framework, call.offer_constraints());
  LOG(INFO) << "framework " << id << " ('"
            << absl::CHexEscape(framework->info.name()) << "') is subscribed";
  Subscription& subscription = waiting.subscription;
  context_.cluster.SetSubscriber(
      *framework,
      std::make_unique<Subscriber>(
          context_.clock(), subscription.type, subscription.stream_id,
          std::move(subscription.stream), [this, id] { OnDisconnected(id); }));
  SendSubscribed(context_, *framework);
  framework->subscriber->StartHeartbeats();
  offers_.Poke();
}

// Closes the stream without an ERROR event, which would end the framework: it
// may subscribe again.
void Frameworks::PutOff(Waiting waiting, const absl::Status& reason) {
  const std::string& id = waiting.call.framework_info().id().value();
  LOG(WARNING) << "framework " << id
               << " has to subscribe again: " << Busy(reason).message();
  Refuse(std::move(waiting.subscription), "");
  if (Framework* known = context_.cluster.FindFramework(id)) {
    FollowRegistry(*known);
    AwaitReturn(*known);
  }
}

// The framework disconnected before its subscription could be answered.
void Frameworks::GiveUp(const Waiting& waiting) {
  const FrameworkInfo& info = waiting.call.framework_info();
  Framework* known = context_.cluster.FindFramework(info.id().value());
  if (known == nullptr && waiting.is_new) return Forget(info);
  if (known == nullptr) {
    known = &Add(info, context_.clock().WallNow());
    known->recovered = true;
  }
  FollowRegistry(*known);
  AwaitReturn(*known);
}

// A FrameworkInfo that a subscription has written to the registry takes effect
// even if the subscription was not accepted.
void Frameworks::FollowRegistry(Framework& framework) {
  const auto& frameworks = context_.registry->state().frameworks();
  auto held = frameworks.find(framework.id);
  if (held == frameworks.end()) return;
  SetInfo(framework, held->second.info());
  offers_.RescindForeign(framework);
}

// Deletes the framework instead of recording it as ended, which would push
// another out of the bounded list of ended frameworks.
void Frameworks::Forget(const FrameworkInfo& info) {
  const std::string id = info.id().value();
  forgetting_.insert(id);
  registry::Operation operation;
  operation.mutable_forget_framework()->mutable_id()->set_value(id);
  context_.registry->Apply(
      std::move(operation), [this, id, info](const absl::Status& outcome) {
        forgetting_.erase(id);
        if (!RegistryWriter::IsDurable(outcome) &&
            context_.cluster.FindFramework(id) == nullptr) {
          // The framework will time out, as it would under the next leader.
          Framework& kept = Add(info, context_.clock().WallNow());
          kept.recovered = true;
          AwaitReturn(kept);
        }
        Proceed(id);
      });
}

void Frameworks::Write(const FrameworkInfo& info, OnDone done) {
  const std::string id = info.id().value();
  ++writes_[id];
  registry::Operation operation;
  auto& update = *operation.mutable_update_framework();
  *update.mutable_info() = info;
  *update.mutable_timestamp() = MakeTime(context_.clock().WallNow());
  context_.registry->Apply(
      std::move(operation),
      [this, id, done = std::move(done)](const absl::Status& outcome) {
        if (--writes_[id] == 0) writes_.erase(id);
        done(outcome);
      });
}

absl::Status Frameworks::Check(const Call::Subscribe& call) const {
  const FrameworkInfo& info = call.framework_info();
  RETURN_IF_ERROR(ValidateNew(call, context_.options.root_submissions));
  const std::string& id = info.id().value();
  if (context_.registry->state().HasEnded(id)) {
    return absl::InvalidArgumentError(kRemoved);
  }
  const Framework* known = context_.cluster.FindFramework(id);
  if (known == nullptr &&
      context_.cluster.frameworks().size() + waiting_.size() >=
          kMaxFrameworks) {
    return absl::ResourceExhaustedError("There are too many frameworks");
  }
  // A framework may gain a principal, so that authentication can be switched
  // on.
  if (known != nullptr && !known->info.principal().empty() &&
      known->info.principal() != info.principal()) {
    return absl::InvalidArgumentError(
        "The principal of a framework must not change");
  }
  return CheckRoom(info);
}

// A framework whose FrameworkInfo does not grow may always subscribe again.
absl::Status Frameworks::CheckRoom(const FrameworkInfo& info) const {
  const Framework* known = context_.cluster.FindFramework(info.id().value());
  const size_t before = known == nullptr ? 0 : known->info.ByteSizeLong();
  const size_t after = info.ByteSizeLong();
  if (after <= before || bytes_ - before + after <= kMaxFrameworkBytes) {
    return absl::OkStatus();
  }
  return absl::ResourceExhaustedError(absl::StrCat(
      "The descriptions of all frameworks would take more than ",
      kMaxFrameworkBytes >> 20,
      " MiB of the masters' registry: make this one smaller, or tear down "
      "frameworks that are not needed any more"));
}

Framework& Frameworks::Add(const FrameworkInfo& info,
                           io::WallTime registered_time) {
  auto framework = std::make_unique<Framework>();
  framework->id = info.id().value();
  SetInfo(*framework, info);
  framework->registered_time = registered_time;
  return context_.cluster.AddFramework(std::move(framework));
}

void Frameworks::SetInfo(Framework& framework, const FrameworkInfo& info) {
  bytes_ -= framework.info.ByteSizeLong();
  framework.info = info;
  bytes_ += framework.info.ByteSizeLong();
  // Observers first learn of a new framework from AddFramework.
  if (context_.cluster.FindFramework(framework.id) == nullptr) return;
  context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, framework);
}

void Frameworks::FailOver(Framework& framework, const FrameworkInfo& info) {
  framework.failover_timer.Cancel();
  if (framework.connected()) {
    framework.subscriber->Close("Framework failed over");
    context_.cluster.SetSubscriber(framework, nullptr);
  }
  // The offers and filters belonged to the previous connection.
  offers_.DiscardAll(framework);
  offers_.Forget(framework);
  SetInfo(framework, info);
  framework.recovered = false;
  framework.reregistered_time = context_.clock().WallNow();
  NotifyAgentsOfReturn(framework);
}

// Makes the agents resend their unacknowledged updates now. Their next regular
// retry may be ten minutes away.
void Frameworks::NotifyAgentsOfReturn(Framework& framework) {
  wire::AgentMessage message;
  wire::FrameworkReturned& returned = *message.mutable_framework_returned();
  *returned.mutable_term() = context_.term;
  returned.mutable_framework_id()->set_value(framework.id);
  const std::set<std::string> others =
      std::exchange(framework.agents_with_others, {});
  for (const auto& [id, agent] : context_.cluster.agents()) {
    if (!agent->connected()) continue;
    if (agent->tasks.count(framework.id) == 0 && others.count(id) == 0) {
      continue;
    }
    agent->peer->Send(message);
  }
}

void Frameworks::OnDisconnected(const std::string& framework_id) {
  Framework* framework = context_.cluster.FindFramework(framework_id);
  if (framework == nullptr || !framework->connected()) return;
  LOG(INFO) << "framework " << framework_id
            << " is disconnected; removing it unless it subscribes within "
            << framework->info.failover_timeout() << " seconds";
  context_.cluster.SetSubscriber(*framework, nullptr);
  offers_.DiscardAll(*framework);
  offers_.Forget(*framework);
  AwaitReturn(*framework);
}

// Starts the failover timeout, unless the framework is connected.
void Frameworks::AwaitReturn(Framework& framework) {
  if (framework.connected()) return;
  AwaitReturn(framework, framework.recovered ? RecoveryTimeout(framework.info)
                                             : FailoverTimeout(framework.info));
}

void Frameworks::AwaitReturn(Framework& framework, io::Duration timeout) {
  // A new subscription is already waiting for the registry.
  if (waiting_.count(framework.id) > 0) return;
  framework.failover_timer = context_.clock().RunAfter(
      timeout, [this, id = framework.id] { OnTimeout(id); });
}

void Frameworks::OnTimeout(const std::string& id) {
  const Framework* gone = context_.cluster.FindFramework(id);
  if (gone == nullptr) return;
  LOG(INFO) << "framework " << id
            << " did not subscribe within its failover timeout";
  Remove(*gone, [this, id](const absl::Status& removed) {
    if (removed.ok()) return;
    LOG(WARNING) << "framework " << id
                 << " is not removed yet: " << removed.message();
    AwaitReturn(*context_.cluster.FindFramework(id), kRegistryRetry);
  });
}

void Frameworks::Update(Framework& framework,
                        const Call::UpdateFramework& wanted, OnDone done) {
  Call::UpdateFramework call = wanted;
  call.mutable_framework_info()->DiscardUnknownFields();
  const FrameworkInfo& info = call.framework_info();
  absl::Status valid = ValidateNew(call, context_.options.root_submissions);
  if (!valid.ok()) return done(valid);
  if (info.user() != framework.info.user() ||
      info.checkpoint() != framework.info.checkpoint() ||
      info.principal() != framework.info.principal()) {
    return done(absl::InvalidArgumentError(
        "'user', 'checkpoint' and 'principal' of a framework must not change"));
  }
  valid = CheckRoom(info);
  if (!valid.ok()) return done(valid);
  if (ending_.count(framework.id) == 0 && InRegistry(info)) {
    Change(framework, call);
    return done(absl::OkStatus());
  }
  const size_t bytes = info.ByteSizeLong();
  bytes_ += bytes;
  Write(info, [this, call, bytes,
               done = std::move(done)](const absl::Status& outcome) {
    bytes_ -= bytes;
    if (!RegistryWriter::IsDurable(outcome)) return done(Busy(outcome));
    Framework* framework =
        context_.cluster.FindFramework(call.framework_info().id().value());
    if (!outcome.ok() || framework == nullptr) {
      return done(absl::FailedPreconditionError(kRemoved));
    }
    Change(*framework, call);
    done(absl::OkStatus());
  });
}

void Frameworks::Change(Framework& framework,
                        const Call::UpdateFramework& call) {
  SetInfo(framework, call.framework_info());
  framework.suppressed_roles = {call.suppressed_roles().begin(),
                                call.suppressed_roles().end()};
  offers_.SetRequirements(framework, call.offer_constraints());
  offers_.RescindForeign(framework);
  offers_.Poke();
}

// -----------------------------------------------------------------------------
// Removal

void Frameworks::Remove(const Framework& framework, OnDone done) {
  auto [it, first] = ending_.try_emplace(framework.id);
  it->second.push_back(std::move(done));
  if (!first) return;
  LOG(INFO) << "removing framework " << framework.id << " ('"
            << absl::CHexEscape(framework.info.name()) << "')";
  registry::Operation operation;
  operation.mutable_end_framework()->set_remembered(kMaxEndedFrameworks);
  auto& ended = *operation.mutable_end_framework()->mutable_framework();
  *ended.mutable_info() = EssenceOf(framework.info);
  *ended.mutable_registered() = MakeTime(framework.registered_time);
  *ended.mutable_ended() = MakeTime(context_.clock().WallNow());
  context_.registry->Apply(
      std::move(operation),
      [this, id = framework.id](const absl::Status& end) { OnEnded(id, end); });
}

void Frameworks::OnEnded(const std::string& id, const absl::Status& outcome) {
  const bool ended = RegistryWriter::IsDurable(outcome);
  Framework* framework = context_.cluster.FindFramework(id);
  if (ended && framework != nullptr) Complete(*framework);
  const auto waiting = std::move(ending_.extract(id).mapped());
  for (const OnDone& done : waiting) {
    done(ended ? absl::OkStatus() : Busy(outcome));
  }
  Proceed(id);
}

void Frameworks::Complete(Framework& framework) {
  const std::string id = framework.id;
  for (const auto& [agent_id, agent] : context_.cluster.agents()) {
    if (agent->tasks.count(id) == 0 && agent->executors.count(id) == 0) {
      continue;
    }
    context_.cluster.RemoveExecutors(*agent, id);
    agent->kills.erase(id);
    if (agent->connected()) ShutDownOn(*agent, id);
  }
  tasks_.EndAll(framework);
  context_.operations->OnFrameworkRemoved(framework);
  offers_.DiscardAll(framework);
  offers_.Forget(framework);
  if (framework.connected()) {
    framework.subscriber->Close("");
    context_.cluster.SetSubscriber(framework, nullptr);
  }
  framework.failover_timer.Cancel();
  bytes_ -= framework.info.ByteSizeLong();
  framework.unregistered_time = context_.clock().WallNow();
  context_.cluster.CompleteFramework(framework,
                                     context_.options.max_completed_frameworks);
}

void Frameworks::Recover(const FrameworkInfo& reported) {
  FrameworkInfo info = reported;
  // Clients send their logins to this address, so no agent may choose it.
  if (context_.options.security != nullptr &&
      context_.options.security->frameworks)
    info.clear_webui_url();
  info.DiscardUnknownFields();
  absl::Status valid = ValidateFrameworkInfo(info, {}, true);
  if (valid.ok()) valid = CheckRoom(info);
  if (!valid.ok()) {
    LOG(WARNING)
        << "an agent reported an invalid or oversized FrameworkInfo for "
        << info.id().value()
        << "; keeping only id, name, user, principal, checkpoint and "
           "failover_timeout: "
        << valid.message();
    info = EssenceOf(reported);
    info.set_checkpoint(reported.checkpoint());
    if (FailoverTimeout(reported) > io::Duration::zero()) {
      info.set_failover_timeout(reported.failover_timeout());
    }
  }
  LOG(INFO) << "framework " << info.id().value() << " ('"
            << absl::CHexEscape(info.name())
            << "') was reported by an agent and has not subscribed yet";
  Framework& framework = Add(info, context_.clock().WallNow());
  framework.recovered = true;
  AwaitReturn(framework, RecoveryTimeout(info));
}

void Frameworks::CheckInvariants() const {
  size_t bytes = 0;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    bytes += framework->info.ByteSizeLong();
  }
  for (const auto& [id, waiting] : waiting_) {
    bytes += waiting.call.framework_info().ByteSizeLong();
    CHECK(!waiting.writing || writes_.count(id) > 0) << id;
    CHECK(waiting.writing || !waiting.is_current) << id;
  }
  CHECK_GE(bytes_, bytes);
  // While writes are pending, `bytes_` also includes UPDATE_FRAMEWORK calls.
  if (writes_.empty()) CHECK_EQ(bytes_, bytes);
}

void Frameworks::ShutDownOn(Agent& agent, const std::string& framework_id) {
  wire::AgentMessage message;
  wire::ShutdownFramework& shutdown = *message.mutable_shutdown_framework();
  *shutdown.mutable_term() = context_.term;
  shutdown.mutable_framework_id()->set_value(framework_id);
  agent.peer->Send(message);
}

}  // namespace quorate::master
