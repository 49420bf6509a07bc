#include "core/agent/lifecycle/registration.h"

#include <glog/logging.h>

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/protocol/api/media.h"
#include "core/protocol/wire/leader_term.h"
#include "core/protocol/work_dir/ids.h"

namespace quorate::agent {
namespace {

using mesos::v1::MasterInfo;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr io::Duration kMaxBackoff = minutes(1);
constexpr io::Duration kMinPingTimeout = seconds(1);
constexpr io::Duration kMaxPingTimeout = std::chrono::hours(24);
constexpr io::Duration kDescribeRetry = std::chrono::milliseconds(20);
constexpr size_t kMaxDeferred = 100000;

auto Age(const wire::LeaderTerm& term) {
  return std::make_tuple(term.generation(), term.epoch());
}

bool IsSame(const wire::LeaderTerm& a, const wire::LeaderTerm& b) {
  return a.cluster_id() == b.cluster_id() && Age(a) == Age(b);
}

// Returns the term of a master's command, and null for any other message.
const wire::LeaderTerm* TermOf(const wire::AgentMessage& message) {
  switch (message.kind_case()) {
    case wire::AgentMessage::kPing:
      return &message.ping().term();
    case wire::AgentMessage::kRunTask:
      return &message.run_task().term();
    case wire::AgentMessage::kKillTask:
      return &message.kill_task().term();
    case wire::AgentMessage::kStatusUpdateAcknowledgement:
      return &message.status_update_acknowledgement().term();
    case wire::AgentMessage::kShutdownFramework:
      return &message.shutdown_framework().term();
    case wire::AgentMessage::kShutdownExecutor:
      return &message.shutdown_executor().term();
    case wire::AgentMessage::kShutdownAgent:
      return &message.shutdown_agent().term();
    case wire::AgentMessage::kReconcileTasks:
      return &message.reconcile_tasks().term();
    case wire::AgentMessage::kFrameworkMessage:
      return &message.framework_message().term();
    case wire::AgentMessage::kFrameworkReturned:
      return &message.framework_returned().term();
    case wire::AgentMessage::kApplyOperation:
      return &message.apply_operation().term();
    case wire::AgentMessage::kAcknowledgeOperationStatus:
      return &message.acknowledge_operation_status().term();
    case wire::AgentMessage::kDrainAgent:
      return &message.drain_agent().term();
    case wire::AgentMessage::kNetworkUpdate:
      return &message.network_update().term();
    case wire::AgentMessage::kTokenUpdate:
      return &message.token_update().term();
    case wire::AgentMessage::kLatestChanges:
      return &message.latest_changes().term();
    default:
      return nullptr;
  }
}

std::string Describe(const election::MasterLocation& location) {
  if (location.zookeeper) {
    return absl::StrCat("under the path '", location.zookeeper->path,
                        "' of the ZooKeeper servers '",
                        absl::StrJoin(location.zookeeper->servers, ","),
                        "'; the masters' --zk must name the same");
  }
  std::vector<std::string> masters;
  for (const election::NamedMaster& master : location.names) {
    masters.push_back(absl::StrCat(master.host, ":", master.port));
  }
  if (masters.empty()) {
    for (const io::Endpoint& master : location.masters) {
      masters.push_back(master.ToString());
    }
  }
  return absl::StrCat("among '", absl::StrJoin(masters, ","), "'");
}

bool IsSameMaster(const MasterInfo& a, const MasterInfo& b) {
  return a.id() == b.id() && a.address().ip() == b.address().ip() &&
         a.address().port() == b.address().port();
}

}  // namespace

Registration::Registration(io::Environment& environment,
                           const AgentOptions& options, Store& store,
                           Listener* listener)
    : environment_(environment),
      options_(options),
      store_(store),
      listener_(listener),
      random_(environment.random().Split("registration")),
      backoff_(options.registration_backoff_factor, kMaxBackoff) {}

void Registration::Start(const io::Endpoint& self, Identity identity) {
  self_ = self;
  identity_ = std::move(identity);
  newest_ = identity_.term;
  Detect();
}

void Registration::Stop() {
  stopped_ = true;
  register_.Cancel();
}

// -----------------------------------------------------------------------------
// Leader and link

void Registration::Detect() {
  auto on_leader = [this](const std::optional<MasterInfo>& leader) {
    OnLeader(leader);
  };
  detector_ = election::NewDetector(environment_, options_.master,
                                    identity_.cluster_id, on_leader);
}

void Registration::OnLeader(const std::optional<MasterInfo>& leader) {
  if (leader.has_value()) {
    LOG(INFO) << "master at " << leader->address().ip() << ":"
              << leader->address().port() << " leads";
  } else {
    LOG(WARNING) << "waiting for a leading master "
                 << Describe(options_.master);
  }
  leader_ = leader;
  // While no leader is known, the link to the last one is kept.
  if (!leader.has_value()) return;
  if (dialer_ != nullptr &&
      (IsSameMaster(*leader, dialed_) || Mutated(Bug::kFirstLeaderForEver))) {
    return;
  }
  HangUp();
  Dial(*leader);
}

void Registration::Dial(const MasterInfo& master) {
  dialed_ = master;
  const io::Endpoint to = {master.address().ip(),
                           static_cast<uint16_t>(master.address().port())};
  dialer_ = wire::NewDialer(
      environment_.clock(), environment_.network(), to,
      [this] {
        wire::Handshake mine;
        mine.purpose = wire::Purpose::kAgent;
        mine.versions = options_.master.protocol;
        mine.cluster_id = identity_.cluster_id;
        mine.node_id = identity_.agent_id;
        mine.address = self_;
        mine.authenticator = authenticator_;
        return mine;
      },
      wire::Dialer::Options{}, random_->Next(), this);
}

void Registration::HangUp() {
  const bool was_registered = registered();
  phase_ = Phase::kIdle;
  ++attempt_;
  register_.Cancel();
  ping_timer_.Cancel();
  deferred_.clear();
  if (was_registered) listener_->OnDisconnected();
  dialer_.reset();
}

void Registration::Reconnect() {
  if (!registered()) return;
  OnDown(absl::AbortedError("the agent reconnects to report its resources"));
  // The caller may be a callback of the dialer.
  register_ = environment_.clock().RunAfter(io::Duration::zero(), [this] {
    HangUp();
    Dial(MasterInfo(dialed_));
  });
}

void Registration::OnUp(const wire::Handshake& master) {
  // The master may have restarted with a new id since it was announced. Its
  // next announcement must not be taken for that of another master.
  dialed_.set_id(master.node_id);
  phase_ = Phase::kRegistering;
  backoff_.Reset();
  // The random delay spreads out the agents that see a new leader together. An
  // agent that has just started is not one of them.
  const io::Duration delay =
      std::exchange(has_had_link_, true)
          ? random_->Between(io::Duration::zero(), backoff_.delay())
          : io::Duration::zero();
  register_ = environment_.clock().RunAfter(delay, [this] { Register(); });
}

void Registration::OnDown(const absl::Status& reason) {
  LOG(WARNING) << "no link to the master: " << reason;
  const bool was_registered = registered();
  phase_ = Phase::kIdle;
  ++attempt_;
  register_.Cancel();
  ping_timer_.Cancel();
  deferred_.clear();
  if (was_registered) listener_->OnDisconnected();
}

// -----------------------------------------------------------------------------
// Registering

void Registration::Register() {
  if (stopped_) return;
  if (!listener_->CanDescribe()) {
    register_ =
        environment_.clock().RunAfter(kDescribeRetry, [this] { Register(); });
    return;
  }
  wire::AgentMessage message;
  wire::ReregisterAgent description;
  listener_->Describe(&description);
  if (identity_.agent_id.empty()) {
    wire::RegisterAgent& registration = *message.mutable_register_agent();
    registration.mutable_agent_info()->Swap(description.mutable_agent_info());
    registration.set_version(description.version());
    if (description.has_only_platform())
      registration.set_only_platform(description.only_platform());
    if (description.has_seen_changes())
      registration.set_seen_changes(description.seen_changes());
    registration.mutable_capabilities()->Swap(
        description.mutable_capabilities());
    registration.mutable_total_resources()->Swap(
        description.mutable_total_resources());
  } else {
    // The description lacks the id if the link broke while the id was being
    // made durable.
    description.mutable_agent_info()->mutable_id()->set_value(
        identity_.agent_id);
    if (newest_.has_epoch()) *description.mutable_newest_term() = newest_;
    message.mutable_reregister_agent()->Swap(&description);
  }
  dialer_->Send(api::SerializeBody(api::MediaType::kProtobuf, message));
  RegisterLater();
}

void Registration::RegisterLater() {
  register_ = environment_.clock().RunAfter(backoff_.NextWithJitter(*random_),
                                            [this] { Register(); });
}

absl::Status Registration::CheckId(const std::string& agent_id) const {
  if (identity_.agent_id.empty()) return ValidateId(agent_id);
  if (agent_id == identity_.agent_id) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("it assigned this agent the different id '", agent_id, "'"));
}

absl::Status Registration::CheckTerm(const wire::LeaderTerm& term) const {
  if (newest_.has_epoch() && term.cluster_id() != newest_.cluster_id()) {
    return absl::FailedPreconditionError("it belongs to another cluster");
  }
  if (Age(term) < Age(newest_) && !Mutated(Bug::kEpochIgnored)) {
    return absl::FailedPreconditionError(
        wire::DescribeStaleTerm(term, newest_));
  }
  return absl::OkStatus();
}

void Registration::OnAnswer(const std::string& agent_id,
                            const wire::LeaderTerm& term,
                            int64_t ping_timeout_ns) {
  // A repeated answer is ignored.
  if (phase_ != Phase::kRegistering) return;
  absl::Status checked = CheckId(agent_id);
  if (checked.ok()) checked = CheckTerm(term);
  if (!checked.ok()) {
    LOG(ERROR) << "ignoring master " << dialed_.address().ip() << ":"
               << dialed_.address().port() << ": " << checked.message();
    return;
  }
  register_.Cancel();
  ping_timeout_ = std::clamp(io::Duration(ping_timeout_ns), kMinPingTimeout,
                             kMaxPingTimeout);
  phase_ = Phase::kPersisting;
  newest_ = term;
  Persist(agent_id, term);
}

void Registration::Persist(const std::string& agent_id,
                           const wire::LeaderTerm& term) {
  const uint64_t attempt = ++attempt_;
  if (!identity_.agent_id.empty() && IsSame(term, identity_.term)) {
    return OnPersisted(attempt);
  }
  std::optional<AgentRecord> record;
  if (identity_.agent_id.empty()) {
    wire::ReregisterAgent description;
    listener_->Describe(&description);
    record.emplace();
    record->mutable_info()->Swap(description.mutable_agent_info());
    record->mutable_info()->mutable_id()->set_value(agent_id);
    record->set_cluster_id(term.cluster_id());
  }
  store_.Write(
      [agent_id, term, record](Checkpoints& checkpoints) {
        const absl::Status status = checkpoints.WriteTerm(agent_id, term);
        if (!status.ok() || !record.has_value()) return status;
        return checkpoints.WriteAgent(*record);
      },
      [this, attempt, agent_id, term] {
        // The identity is durable now, even if the link has been replaced.
        identity_ = {agent_id, term.cluster_id(), term};
        OnPersisted(attempt);
      });
}

void Registration::OnPersisted(uint64_t attempt) {
  if (attempt != attempt_ || phase_ != Phase::kPersisting) return;
  phase_ = Phase::kRegistered;
  LOG(INFO) << "registered as " << identity_.agent_id << " in epoch "
            << identity_.term.epoch();
  ArmPingTimeout();
  listener_->OnRegistered(identity_.agent_id);
  while (registered() && attempt == attempt_ && !deferred_.empty()) {
    wire::AgentMessage message = std::move(deferred_.front());
    deferred_.pop_front();
    Dispatch(std::move(message));
  }
}

// -----------------------------------------------------------------------------
// Messages

void Registration::Send(const wire::AgentMessage& message) {
  if (registered())
    dialer_->Send(api::SerializeBody(api::MediaType::kProtobuf, message));
}

void Registration::OnMessage(absl::string_view payload) {
  wire::AgentMessage message;
  if (!message.ParseFromArray(payload.data(),
                              static_cast<int>(payload.size()))) {
    LOG(ERROR) << "ignoring a malformed message from the master";
    return;
  }
  if (message.has_agent_registered()) {
    const auto& answer = message.agent_registered();
    return OnAnswer(answer.agent_id().value(), answer.term(),
                    answer.ping_timeout_ns());
  }
  if (message.has_agent_reregistered()) {
    const auto& answer = message.agent_reregistered();
    return OnAnswer(answer.agent_id().value(), answer.term(),
                    answer.ping_timeout_ns());
  }
  if (phase_ != Phase::kPersisting) return Dispatch(std::move(message));
  if (deferred_.size() < kMaxDeferred) deferred_.push_back(std::move(message));
}

QueueSize Registration::queue() const {
  return {"deferred messages", deferred_.size(), kMaxDeferred};
}

void Registration::Dispatch(wire::AgentMessage message) {
  const wire::LeaderTerm* term = TermOf(message);
  if (term == nullptr) return;
  // A master may refuse to register an agent.
  const bool refused = message.has_shutdown_agent() &&
                       phase_ == Phase::kRegistering && CheckTerm(*term).ok();
  if (!refused && !(registered() && IsSame(*term, identity_.term))) {
    LOG(WARNING) << "dropping a message of epoch " << term->epoch();
    return;
  }
  if (refused && message.shutdown_agent().temporary()) {
    LOG(WARNING) << "the master does not admit this agent yet; retrying: "
                 << message.shutdown_agent().message();
    return;
  }
  if (message.has_ping()) return OnPing(message.ping());
  listener_->OnMessage(std::move(message));
}

void Registration::SendPong() {
  wire::AgentMessage message;
  listener_->DescribeCondition(message.mutable_pong());
  Send(message);
}

void Registration::OnPing(const wire::Ping& ping) {
  ArmPingTimeout();
  SendPong();
  if (ping.connected()) return;
  LOG(WARNING)
      << "the master lists this agent as disconnected; registering again";
  listener_->OnDisconnected();
  phase_ = Phase::kRegistering;
  ++attempt_;
  ping_timer_.Cancel();
  backoff_.Reset();
  Register();
}

void Registration::ArmPingTimeout() {
  ping_timer_.Start(environment_.clock(), ping_timeout_, [this] {
    LOG(WARNING) << "no ping from the master within the timeout; detecting the "
                    "leader again";
    HangUp();
    Detect();
  });
}

}  // namespace quorate::agent
