#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registrar.h"

namespace quorate::registry {
namespace {

// The overhead of a length-delimited field: its tag and its length.
constexpr size_t kFieldBytes = 6;
// The overhead of a log entry around the content of a snapshot part.
constexpr size_t kEnvelopeBytes = 2 * kFieldBytes + 4;

// Distributes the items that it is given over consecutive snapshot parts.
class Splitter {
 public:
  explicit Splitter(size_t bytes) : bytes_(bytes) { parts_.emplace_back(); }

  Registry& RoomFor(size_t field) {
    if (used_ > kEnvelopeBytes && used_ + field + kFieldBytes > bytes_) {
      parts_.emplace_back();
      used_ = kEnvelopeBytes;
    }
    used_ += field + kFieldBytes;
    return *parts_.back().mutable_registry();
  }

  std::vector<Snapshot> Finish() {
    parts_.front().set_first(true);
    parts_.back().set_last(true);
    return std::move(parts_);
  }

 private:
  const size_t bytes_;
  size_t used_ = kEnvelopeBytes;
  std::vector<Snapshot> parts_;
};

// As that operation describes it.
template <typename Message>
Registry::Agent Admitted(const Message& operation) {
  Registry::Agent agent;
  *agent.mutable_info() = operation.info();
  if (operation.has_address()) agent.set_address(operation.address());
  if (operation.has_principal()) agent.set_principal(operation.principal());
  return agent;
}

absl::Status DeleteSecret(const std::string& name,
                          std::map<std::string, Registry::Secret>& secrets) {
  return secrets.erase(name) > 0
             ? absl::OkStatus()
             : absl::NotFoundError("there is no such secret");
}

}  // namespace

absl::StatusOr<Batch> ParseBatch(absl::string_view entry) {
  Batch batch;
  if (!batch.ParseFromArray(entry.data(), static_cast<int>(entry.size()))) {
    return absl::DataLossError("the entry is not a valid registry entry");
  }
  const size_t bytes = batch.ByteSizeLong();
  batch.DiscardUnknownFields();
  bool known = batch.ByteSizeLong() == bytes;
  for (const Operation& operation : batch.operations()) {
    known = known && operation.kind_case() != Operation::KIND_NOT_SET;
  }
  if (known) return batch;
  return absl::UnimplementedError(
      "a newer release wrote this registry entry, which has unknown fields; "
      "upgrade this master");
}

absl::Status RegistryState::Apply(const Operation& operation) {
  switch (operation.kind_case()) {
    case Operation::kUpdateMaster:
      master_ = operation.update_master().info();
      return absl::OkStatus();
    case Operation::kAdmitAgent:
      return Admit(operation.admit_agent());
    case Operation::kMarkAgentReachable:
      return MarkReachable(operation.mark_agent_reachable());
    case Operation::kMarkAgentUnreachable:
      return MarkUnreachable(operation.mark_agent_unreachable());
    case Operation::kRemoveAgent:
      return Remove(operation.remove_agent().id().value());
    case Operation::kUpdateAgent:
      return Update(operation.update_agent());
    case Operation::kUpdateFramework:
      return Update(operation.update_framework());
    case Operation::kEndFramework:
      return End(operation.end_framework());
    case Operation::kMarkAgentGone:
      return MarkGone(operation.mark_agent_gone());
    case Operation::kPrune:
      return Forget(operation.prune());
    case Operation::kForgetFramework:
      return Forget(operation.forget_framework());
    case Operation::kUpdateWeights:
      return Update(operation.update_weights());
    case Operation::kUpdateQuotas:
      return Update(operation.update_quotas());
    case Operation::kDeactivateAgent:
      return Deactivate(operation.deactivate_agent());
    case Operation::kMarkAgentDrained:
      return MarkDrained(operation.mark_agent_drained().id().value());
    case Operation::kReactivateAgent:
      return Reactivate(operation.reactivate_agent().id().value());
    case Operation::kUpdateMaintenance:
      maintenance_ = operation.update_maintenance();
      return absl::OkStatus();
    case Operation::kAddToken:
      return AddToken(operation.add_token());
    case Operation::kPutHost:
    case Operation::kForgetHost:
    case Operation::kAddJoinToken:
    case Operation::kRevokeJoinToken:
      return ApplyToHosts(operation);
    case Operation::kRevokeToken:
      return RevokeToken(operation.revoke_token());
    case Operation::kUpdateNetwork:
      return Update(operation.update_network());
    case Operation::kPutSecret:
      return Put(operation.put_secret());
    case Operation::kPutReservationLimit:
      return Put(operation.put_reservation_limit());
    case Operation::kDeleteSecret:
      return DeleteSecret(operation.delete_secret(), secrets_);
    case Operation::KIND_NOT_SET:
      break;
  }
  LOG(FATAL) << "ParseBatch lets no such operation through";
}

absl::Status RegistryState::Unknown(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("agent ", id, " is not admitted"));
}

void RegistryState::Put(const Registry::Agent& agent) {
  const std::string& id = agent.info().id().value();
  admitted_[id] = agent;
  agent_principals_.erase(id);
  if (agent.has_principal()) agent_principals_[id] = agent.principal();
}

absl::Status RegistryState::Admit(const AdmitAgent& admit) {
  const std::string& id = admit.info().id().value();
  if (admitted_.count(id) != 0 || unreachable_.count(id) != 0 ||
      gone_.count(id) != 0) {
    return absl::AlreadyExistsError(absl::StrCat("agent ", id, " is known"));
  }
  Put(Admitted(admit));
  return absl::OkStatus();
}

// An agent that is no longer known also returns this way, because its tasks may
// still be running.
absl::Status RegistryState::MarkReachable(const MarkAgentReachable& mark) {
  const std::string& id = mark.info().id().value();
  if (gone_.count(id) != 0) {
    return absl::AlreadyExistsError(absl::StrCat("agent ", id, " is gone"));
  }
  if (admitted_.count(id) != 0) {
    return absl::AlreadyExistsError(
        absl::StrCat("agent ", id, " is reachable"));
  }
  unreachable_.erase(id);
  Put(Admitted(mark));
  return absl::OkStatus();
}

absl::Status RegistryState::MarkUnreachable(const MarkAgentUnreachable& mark) {
  const std::string& id = mark.id().value();
  if (admitted_.erase(id) == 0) return Unknown(id);
  unreachable_[id] = mark.timestamp();
  return absl::OkStatus();
}

absl::Status RegistryState::MarkGone(const MarkAgentGone& mark) {
  const std::string& id = mark.id().value();
  if (gone_.count(id) != 0) {
    return absl::AlreadyExistsError(absl::StrCat("agent ", id, " is gone"));
  }
  if (admitted_.erase(id) + unreachable_.erase(id) == 0) return Unknown(id);
  gone_[id] = mark.timestamp();
  agent_principals_.erase(id);
  deactivations_.erase(id);
  return absl::OkStatus();
}

absl::Status RegistryState::Remove(const std::string& id) {
  if (admitted_.erase(id) == 0) return Unknown(id);
  agent_principals_.erase(id);
  deactivations_.erase(id);
  return absl::OkStatus();
}

absl::Status RegistryState::Update(const UpdateAgent& update) {
  const std::string& id = update.info().id().value();
  if (!admitted_.contains(id)) return Unknown(id);
  Put(Admitted(update));
  return absl::OkStatus();
}

// Those that came back meanwhile are not in the lists any more.
absl::Status RegistryState::Forget(const Prune& prune) {
  size_t forgotten = 0;
  for (const mesos::v1::AgentID& id : prune.unreachable()) {
    if (unreachable_.erase(id.value()) == 0) continue;
    agent_principals_.erase(id.value());
    deactivations_.erase(id.value());
    ++forgotten;
  }
  for (const mesos::v1::AgentID& id : prune.gone()) {
    forgotten += gone_.erase(id.value());
  }
  return forgotten > 0 ? absl::OkStatus()
                       : absl::NotFoundError("nothing to be forgotten");
}

absl::Status RegistryState::Update(const UpdateFramework& update) {
  const std::string& id = update.info().id().value();
  if (HasEnded(id)) {
    return absl::AlreadyExistsError(
        absl::StrCat("framework ", id, " has ended"));
  }
  auto [known, first] = frameworks_.try_emplace(id);
  *known->second.mutable_info() = update.info();
  if (first) *known->second.mutable_registered() = update.timestamp();
  return absl::OkStatus();
}

// This also ends a framework that only its agents know.
absl::Status RegistryState::End(const EndFramework& end) {
  const std::string& id = end.framework().info().id().value();
  if (!ended_ids_.insert(id).second) {
    return absl::AlreadyExistsError(
        absl::StrCat("framework ", id, " has ended"));
  }
  frameworks_.erase(id);
  ended_.push_back(end.framework());
  while (ended_.size() > end.remembered()) {
    ended_ids_.erase(ended_.front().info().id().value());
    ended_.pop_front();
  }
  return absl::OkStatus();
}

absl::Status RegistryState::Forget(const ForgetFramework& forget) {
  const std::string& id = forget.id().value();
  if (frameworks_.erase(id) > 0) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat("framework ", id, " is not known"));
}

absl::Status RegistryState::Update(const UpdateWeights& update) {
  weights_are_set_ = true;
  for (const Registry::Weight& weight : update.weights()) {
    if (weight.weight() == 1) {
      weights_.erase(weight.role());
    } else {
      weights_[weight.role()] = weight.weight();
    }
  }
  return absl::OkStatus();
}

absl::Status RegistryState::Update(const UpdateQuotas& update) {
  for (const Registry::Quota& quota : update.quotas()) {
    if (quota.guarantees().empty() && quota.limits().empty()) {
      quotas_.erase(quota.role());
    } else {
      quotas_[quota.role()] = quota;
    }
  }
  return absl::OkStatus();
}

absl::Status RegistryState::Deactivate(const DeactivateAgent& deactivate) {
  const std::string& id = deactivate.id().value();
  if (admitted_.count(id) + unreachable_.count(id) == 0) return Unknown(id);
  Registry::Deactivation& entry = deactivations_[id];
  *entry.mutable_id() = deactivate.id();
  if (!deactivate.has_drain()) return absl::OkStatus();
  if (entry.drain_info().state() != mesos::v1::DRAINING) {
    entry.mutable_drain_start_time()->set_nanoseconds(
        deactivate.timestamp().nanoseconds());
  }
  entry.mutable_drain_info()->set_state(mesos::v1::DRAINING);
  *entry.mutable_drain_info()->mutable_config() = deactivate.drain();
  return absl::OkStatus();
}

absl::Status RegistryState::MarkDrained(const std::string& id) {
  const auto entry = deactivations_.find(id);
  if (entry == deactivations_.end() ||
      entry->second.drain_info().state() != mesos::v1::DRAINING) {
    return absl::NotFoundError(absl::StrCat("agent ", id, " is not draining"));
  }
  entry->second.mutable_drain_info()->set_state(mesos::v1::DRAINED);
  return absl::OkStatus();
}

absl::Status RegistryState::Reactivate(const std::string& id) {
  const auto entry = deactivations_.find(id);
  if (entry == deactivations_.end()) {
    return absl::NotFoundError(
        absl::StrCat("agent ", id, " is not deactivated"));
  }
  if (entry->second.drain_info().state() == mesos::v1::DRAINING) {
    return absl::AlreadyExistsError(absl::StrCat("agent ", id, " is draining"));
  }
  deactivations_.erase(entry);
  return absl::OkStatus();
}

absl::Status RegistryState::AddToken(const Registry::Token& token) {
  if (tokens_.contains(token.id())) {
    return absl::AlreadyExistsError("a token with this id exists");
  }
  for (const std::string& id : token.ancestors()) {
    if (tokens_.contains(id)) continue;
    return absl::NotFoundError("the token of this request has been revoked");
  }
  std::erase_if(tokens_, [&token](const auto& entry) {
    return entry.second.expires().nanoseconds() <=
           token.created().nanoseconds();
  });
  tokens_[token.id()] = token;
  return absl::OkStatus();
}

absl::Status RegistryState::RevokeToken(const std::string& id) {
  if (tokens_.erase(id) == 0) {
    return absl::NotFoundError("there is no such token");
  }
  std::erase_if(tokens_, [&id](const auto& entry) {
    return std::ranges::count(entry.second.ancestors(), id) > 0;
  });
  return absl::OkStatus();
}

absl::Status RegistryState::Put(const PutSecret& put) {
  const auto stored = secrets_.find(put.secret().name());
  if (put.has_replaced_nonce() &&
      (stored == secrets_.end() ||
       stored->second.nonce() != put.replaced_nonce())) {
    return absl::NotFoundError("the secret has changed meanwhile");
  }
  secrets_[put.secret().name()] = put.secret();
  return absl::OkStatus();
}

absl::Status RegistryState::Update(const UpdateNetwork& update) {
  for (const NetworkEntry& entry : update.entries()) {
    network_.erase(entry.key());
    if (entry.has_value()) network_.emplace(entry.key(), entry.value());
  }
  return absl::OkStatus();
}

absl::Status RegistryState::Put(const PutReservationLimit& put) {
  for (const std::string& id : put.forget()) reservation_limits_.erase(id);
  Registry::ReservationLimit& limit =
      reservation_limits_[put.limit().agent_id()];
  // The leader may not have seen an earlier operation yet, so no amount falls.
  std::map<std::string, std::map<std::string, int64_t>> amounts;
  limit.MergeFrom(put.limit());
  for (const Registry::Quota& role : limit.roles()) {
    for (const Registry::Quantity& each : role.limits()) {
      int64_t& amount = amounts[role.role()][each.resource()];
      amount = std::max(amount, each.thousandths());
    }
  }
  limit.clear_roles();
  for (const auto& [name, resources] : amounts) {
    Registry::Quota& role = *limit.add_roles();
    role.set_role(name);
    for (const auto& [resource, amount] : resources) {
      Registry::Quantity& quantity = *role.add_limits();
      quantity.set_resource(resource);
      quantity.set_thousandths(amount);
    }
  }
  return absl::OkStatus();
}

absl::Status RegistryState::ApplyToHosts(const Operation& operation) {
  if (operation.has_put_host()) {
    hosts_[operation.put_host().name()] = operation.put_host();
  } else if (operation.has_forget_host()) {
    hosts_.erase(operation.forget_host());
  } else if (operation.has_add_join_token()) {
    const Registry::JoinToken& token = operation.add_join_token();
    std::erase_if(join_tokens_, [&](const auto& old) {
      return old.second.expires().nanoseconds() <=
             token.created().nanoseconds();
    });
    join_tokens_[token.id()] = token;
  } else {
    join_tokens_.erase(operation.revoke_join_token());
  }
  return absl::OkStatus();
}

Registry RegistryState::ToProto() const {
  Registry registry;
  if (master_) *registry.mutable_master() = *master_;
  for (const auto& [id, agent] : admitted_) *registry.add_admitted() = agent;
  for (const auto& [id, time] : unreachable_) {
    Registry::Unreachable& agent = *registry.add_unreachable();
    agent.mutable_id()->set_value(id);
    *agent.mutable_timestamp() = time;
    if (const auto tied = agent_principals_.find(id);
        tied != agent_principals_.end()) {
      agent.set_principal(tied->second);
    }
  }
  for (const auto& [id, time] : gone_) {
    Registry::Gone& agent = *registry.add_gone();
    agent.mutable_id()->set_value(id);
    *agent.mutable_timestamp() = time;
  }
  for (const auto& [id, framework] : frameworks_) {
    *registry.add_frameworks() = framework;
  }
  for (const Registry::EndedFramework& ended : ended_) {
    *registry.add_ended_frameworks() = ended;
  }
  for (const auto& [role, weight] : weights_) {
    Registry::Weight& added = *registry.add_weights();
    added.set_role(role);
    added.set_weight(weight);
  }
  if (weights_are_set_) registry.set_weights_are_set(true);
  for (const auto& [role, quota] : quotas_) *registry.add_quotas() = quota;
  for (const auto& [id, entry] : deactivations_) {
    *registry.add_deactivations() = entry;
  }
  if (maintenance_.schedule().windows_size() > 0) {
    *registry.mutable_maintenance() = maintenance_;
  }
  for (const auto& [id, token] : tokens_) *registry.add_tokens() = token;
  for (const auto& [name, secret] : secrets_) *registry.add_secrets() = secret;
  for (const auto& [name, host] : hosts_) *registry.add_hosts() = host;
  for (const auto& [id, token] : join_tokens_) {
    *registry.add_join_tokens() = token;
  }
  for (const auto& [id, limit] : reservation_limits_) {
    *registry.add_reservation_limits() = limit;
  }
  for (const auto& [key, value] : network_) {
    NetworkEntry& entry = *registry.add_network();
    entry.set_key(key);
    entry.set_value(value);
  }
  return registry;
}

std::vector<Snapshot> RegistryState::ToParts(size_t bytes) const {
  Registry whole = ToProto();
  Splitter parts(bytes);
  if (whole.has_master()) {
    *parts.RoomFor(whole.master().ByteSizeLong()).mutable_master() =
        whole.master();
  }
  for (Registry::Agent& agent : *whole.mutable_admitted()) {
    *parts.RoomFor(agent.ByteSizeLong()).add_admitted() = std::move(agent);
  }
  for (Registry::Unreachable& agent : *whole.mutable_unreachable()) {
    *parts.RoomFor(agent.ByteSizeLong()).add_unreachable() = std::move(agent);
  }
  for (Registry::Gone& agent : *whole.mutable_gone()) {
    *parts.RoomFor(agent.ByteSizeLong()).add_gone() = std::move(agent);
  }
  for (Registry::Framework& entry : *whole.mutable_frameworks()) {
    *parts.RoomFor(entry.ByteSizeLong()).add_frameworks() = std::move(entry);
  }
  for (Registry::EndedFramework& ended : *whole.mutable_ended_frameworks()) {
    *parts.RoomFor(ended.ByteSizeLong()).add_ended_frameworks() =
        std::move(ended);
  }
  for (Registry::Weight& weight : *whole.mutable_weights()) {
    *parts.RoomFor(weight.ByteSizeLong()).add_weights() = std::move(weight);
  }
  if (weights_are_set_) parts.RoomFor(0).set_weights_are_set(true);
  for (Registry::Quota& quota : *whole.mutable_quotas()) {
    *parts.RoomFor(quota.ByteSizeLong()).add_quotas() = std::move(quota);
  }
  for (Registry::Deactivation& entry : *whole.mutable_deactivations()) {
    *parts.RoomFor(entry.ByteSizeLong()).add_deactivations() = std::move(entry);
  }
  if (whole.has_maintenance()) {
    *parts.RoomFor(maintenance_.ByteSizeLong()).mutable_maintenance() =
        maintenance_;
  }
  for (Registry::Token& token : *whole.mutable_tokens()) {
    *parts.RoomFor(token.ByteSizeLong()).add_tokens() = std::move(token);
  }
  for (Registry::Secret& secret : *whole.mutable_secrets()) {
    *parts.RoomFor(secret.ByteSizeLong()).add_secrets() = std::move(secret);
  }
  for (NetworkEntry& entry : *whole.mutable_network()) {
    *parts.RoomFor(entry.ByteSizeLong()).add_network() = std::move(entry);
  }
  for (const auto& limit : whole.reservation_limits()) {
    *parts.RoomFor(limit.ByteSizeLong()).add_reservation_limits() = limit;
  }
  for (Registry::Host& host : *whole.mutable_hosts()) {
    *parts.RoomFor(host.ByteSizeLong()).add_hosts() = std::move(host);
  }
  for (Registry::JoinToken& token : *whole.mutable_join_tokens()) {
    *parts.RoomFor(token.ByteSizeLong()).add_join_tokens() = std::move(token);
  }
  return parts.Finish();
}

void RegistryState::Add(const Snapshot& snapshot) {
  const Registry& part = snapshot.registry();
  if (part.has_master()) master_ = part.master();
  for (const Registry::Agent& agent : part.admitted()) Put(agent);
  for (const Registry::Unreachable& agent : part.unreachable()) {
    unreachable_[agent.id().value()] = agent.timestamp();
    if (agent.has_principal()) {
      agent_principals_[agent.id().value()] = agent.principal();
    }
  }
  for (const Registry::Gone& agent : part.gone()) {
    gone_[agent.id().value()] = agent.timestamp();
  }
  for (const Registry::Framework& framework : part.frameworks()) {
    frameworks_[framework.info().id().value()] = framework;
  }
  for (const Registry::EndedFramework& ended : part.ended_frameworks()) {
    ended_.push_back(ended);
    ended_ids_.insert(ended.info().id().value());
  }
  for (const Registry::Weight& weight : part.weights()) {
    weights_[weight.role()] = weight.weight();
  }
  weights_are_set_ = weights_are_set_ || part.weights_are_set();
  for (const Registry::Quota& quota : part.quotas()) {
    quotas_[quota.role()] = quota;
  }
  for (const Registry::Deactivation& entry : part.deactivations()) {
    deactivations_[entry.id().value()] = entry;
  }
  if (part.has_maintenance()) maintenance_ = part.maintenance();
  for (const Registry::Token& token : part.tokens()) {
    tokens_[token.id()] = token;
  }
  for (const auto& limit : part.reservation_limits()) {
    reservation_limits_[limit.agent_id()] = limit;
  }
  for (const Registry::Secret& secret : part.secrets()) {
    secrets_[secret.name()] = secret;
  }
  for (const Registry::Host& host : part.hosts()) hosts_[host.name()] = host;
  for (const Registry::JoinToken& token : part.join_tokens()) {
    join_tokens_[token.id()] = token;
  }
  for (const NetworkEntry& entry : part.network()) {
    network_[entry.key()] = entry.value();
  }
}

std::optional<RegistryState> SnapshotAssembly::Add(const Snapshot& part) {
  if (part.first()) staged_.emplace();
  // This part continues a snapshot that was dropped.
  if (!staged_) return std::nullopt;
  staged_->Add(part);
  if (!part.last()) return std::nullopt;
  return std::exchange(staged_, std::nullopt);
}

}  // namespace quorate::registry
