#include "sim/checkers/cluster/registry_linearizability.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/log/paxos/log.pb.h"

namespace quorate::sim {
namespace {

using registry::Operation;

constexpr auto kKnown = absl::StatusCode::kAlreadyExists;
constexpr auto kUnknown = absl::StatusCode::kNotFound;

// Frameworks may have any id, also that of an agent.
std::string KeyOf(const mesos::v1::FrameworkID& id) {
  return absl::StrCat("framework ", id.value());
}
std::string KeyOf(const mesos::v1::FrameworkInfo& info) {
  return KeyOf(info.id());
}

// Roles may have any name as well.
std::string KeyOf(const registry::Registry::Weight& weight) {
  return absl::StrCat("weight of ", weight.role());
}
std::string KeyOf(const registry::Registry::Quota& quota) {
  return absl::StrCat("quota of ", quota.role());
}
constexpr char kAnyWeight[] = "weights";
constexpr char kSchedule[] = "maintenance schedule";

std::string DeactivationKey(const std::string& agent_id) {
  return absl::StrCat("deactivation of ", agent_id);
}

std::string TokenKey(const std::string& id) { return "token " + id; }
std::string NetworkKey(const std::string& key) { return "network " + key; }
std::string SecretKey(const std::string& name) { return "secret " + name; }
std::string LimitKey(const std::string& id) { return "limit of " + id; }
std::string PrincipalKey(const std::string& id) { return "principal of " + id; }
std::string HostKey(const std::string& name) { return "host " + name; }
std::string JoinTokenKey(const std::string& id) { return "join token " + id; }

// The new bytes of some keys; nullopt erases a key.
using Writes = std::map<std::string, std::optional<std::string>>;

// Returns what an operation writes that cannot fail, or nullopt for any other.
// `known` is RegistryModel::known_.
std::optional<Writes> WritesOf(const Operation& operation, const auto& known) {
  Writes writes;
  if (operation.has_update_network()) {
    for (const auto& entry : operation.update_network().entries()) {
      writes[NetworkKey(entry.key())] =
          entry.has_value() ? std::optional(entry.value()) : std::nullopt;
    }
  } else if (operation.has_put_host()) {
    writes[HostKey(operation.put_host().name())] =
        operation.put_host().SerializeAsString();
  } else if (operation.has_forget_host()) {
    writes[HostKey(operation.forget_host())] = std::nullopt;
  } else if (operation.has_revoke_join_token()) {
    writes[JoinTokenKey(operation.revoke_join_token())] = std::nullopt;
  } else if (operation.has_add_join_token()) {
    const registry::Registry::JoinToken& token = operation.add_join_token();
    for (const auto& [key, value] : known) {
      registry::Registry::JoinToken old;
      if (key.starts_with(JoinTokenKey("")) &&
          old.ParseFromString(value.bytes) &&
          old.expires().nanoseconds() <= token.created().nanoseconds()) {
        writes[key] = std::nullopt;
      }
    }
    writes[JoinTokenKey(token.id())] = token.SerializeAsString();
  } else {
    return std::nullopt;
  }
  return writes;
}

// Returns the entries of the state that the model keeps as plain bytes.
std::map<std::string, std::string> PlainEntriesOf(
    const registry::RegistryState& state) {
  std::map<std::string, std::string> entries;
  for (const auto& [key, value] : state.network())
    entries[NetworkKey(key)] = value;
  for (const auto& [id, principal] : state.agent_principals())
    entries[PrincipalKey(id)] = principal;
  for (const auto& [name, host] : state.hosts())
    entries[HostKey(name)] = host.SerializeAsString();
  for (const auto& [id, token] : state.join_tokens())
    entries[JoinTokenKey(id)] = token.SerializeAsString();
  return entries;
}

// Durable facts; anything else is unknown, or was not tried.
bool IsFact(absl::StatusCode code) {
  return code == absl::StatusCode::kOk ||
         code == absl::StatusCode::kAlreadyExists ||
         code == absl::StatusCode::kNotFound;
}

bool IsRefusal(absl::StatusCode code) {
  return code == absl::StatusCode::kFailedPrecondition ||
         code == absl::StatusCode::kResourceExhausted ||
         code == absl::StatusCode::kInvalidArgument;
}

}  // namespace

// -----------------------------------------------------------------------------

uint64_t RegistryModel::Fold(const std::string& id, Kind kind,
                             const std::string& bytes) {
  return StableHash(
      absl::StrCat(static_cast<int>(kind), " ", id.size(), " ", id, bytes));
}

bool RegistryModel::Is(const std::string& id, Kind kind) const {
  auto found = known_.find(id);
  return found != known_.end() && found->second.kind == kind;
}

void RegistryModel::Put(const std::string& id, Kind kind, std::string bytes) {
  Erase(id);
  digest_ += Fold(id, kind, bytes);
  known_[id] = {kind, std::move(bytes)};
}

void RegistryModel::Erase(const std::string& id) {
  auto found = known_.find(id);
  if (found == known_.end()) return;
  digest_ -= Fold(id, found->second.kind, found->second.bytes);
  known_.erase(found);
}

bool RegistryModel::Erase(const std::string& id, Kind kind) {
  if (!Is(id, kind)) return false;
  Erase(id);
  return true;
}

absl::StatusCode RegistryModel::Admit(const mesos::v1::AgentInfo& info,
                                      const std::string& address) {
  Put(info.id().value(), Kind::kAdmitted,
      absl::StrCat(info.SerializeAsString(), address));
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::MarkGone(const registry::MarkAgentGone& mark) {
  const std::string& id = mark.id().value();
  if (Is(id, Kind::kGone)) return kKnown;
  if (known_.count(id) == 0) return kUnknown;
  Erase(DeactivationKey(id));
  Erase(PrincipalKey(id));
  Put(id, Kind::kGone, mark.timestamp().SerializeAsString());
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Prune(const registry::Prune& prune) {
  bool any = false;
  for (const mesos::v1::AgentID& id : prune.unreachable()) {
    if (!Erase(id.value(), Kind::kUnreachable)) continue;
    Erase(DeactivationKey(id.value()));
    Erase(PrincipalKey(id.value()));
    any = true;
  }
  for (const mesos::v1::AgentID& id : prune.gone()) {
    any = Erase(id.value(), Kind::kGone) || any;
  }
  return any ? absl::StatusCode::kOk : kUnknown;
}

absl::StatusCode RegistryModel::Update(
    const registry::UpdateFramework& update) {
  const std::string key = KeyOf(update.info());
  if (Is(key, Kind::kEnded)) return kKnown;
  const std::string& since =
      registered_.try_emplace(key, update.timestamp().SerializeAsString())
          .first->second;
  Put(key, Kind::kFramework,
      absl::StrCat(update.info().SerializeAsString(), since));
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::End(const registry::EndFramework& end) {
  const std::string key = KeyOf(end.framework().info());
  if (Is(key, Kind::kEnded)) return kKnown;
  Put(key, Kind::kEnded, end.framework().SerializeAsString());
  registered_.erase(key);
  ended_.push_back(key);
  for (; ended_.size() > end.remembered(); ended_.pop_front()) {
    Erase(ended_.front());
  }
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Set(const registry::UpdateWeights& update) {
  Put(kAnyWeight, Kind::kWeight, "");
  for (const registry::Registry::Weight& weight : update.weights()) {
    Erase(KeyOf(weight));
    if (weight.weight() == 1) continue;
    Put(KeyOf(weight), Kind::kWeight, weight.SerializeAsString());
  }
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Set(const registry::UpdateQuotas& update) {
  for (const registry::Registry::Quota& quota : update.quotas()) {
    Erase(KeyOf(quota));
    if (quota.guarantees_size() + quota.limits_size() == 0) continue;
    Put(KeyOf(quota), Kind::kQuota, quota.SerializeAsString());
  }
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Set(
    const registry::Registry::Maintenance& maintenance) {
  Erase(kSchedule);
  if (maintenance.schedule().windows_size() > 0) {
    Put(kSchedule, Kind::kMaintenance, maintenance.SerializeAsString());
  }
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Remove(const std::string& id) {
  if (!Erase(id, Kind::kAdmitted)) return kUnknown;
  Erase(DeactivationKey(id));
  Erase(PrincipalKey(id));
  return absl::StatusCode::kOk;
}

registry::Registry::Deactivation RegistryModel::DeactivationOf(
    const std::string& id) const {
  registry::Registry::Deactivation entry;
  const auto found = known_.find(DeactivationKey(id));
  if (found != known_.end()) entry.ParseFromString(found->second.bytes);
  return entry;
}

absl::StatusCode RegistryModel::Deactivate(
    const registry::DeactivateAgent& deactivate) {
  const std::string& id = deactivate.id().value();
  if (!Is(id, Kind::kAdmitted) && !Is(id, Kind::kUnreachable)) return kUnknown;
  registry::Registry::Deactivation entry = DeactivationOf(id);
  *entry.mutable_id() = deactivate.id();
  if (deactivate.has_drain()) {
    if (entry.drain_info().state() != mesos::v1::DRAINING) {
      entry.mutable_drain_start_time()->set_nanoseconds(
          deactivate.timestamp().nanoseconds());
    }
    entry.mutable_drain_info()->set_state(mesos::v1::DRAINING);
    *entry.mutable_drain_info()->mutable_config() = deactivate.drain();
  }
  Put(DeactivationKey(id), Kind::kDeactivation, entry.SerializeAsString());
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::MarkDrained(const std::string& id) {
  registry::Registry::Deactivation entry = DeactivationOf(id);
  if (entry.drain_info().state() != mesos::v1::DRAINING) return kUnknown;
  entry.mutable_drain_info()->set_state(mesos::v1::DRAINED);
  Put(DeactivationKey(id), Kind::kDeactivation, entry.SerializeAsString());
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Reactivate(const std::string& id) {
  if (DeactivationOf(id).drain_info().state() == mesos::v1::DRAINING) {
    return kKnown;
  }
  return Erase(DeactivationKey(id), Kind::kDeactivation) ? absl::StatusCode::kOk
                                                         : kUnknown;
}

void RegistryModel::EraseTokens(
    const std::function<bool(const registry::Registry::Token&)>& matches) {
  std::vector<std::string> keys;
  for (const auto& [key, known] : known_) {
    registry::Registry::Token token;
    if (known.kind == Kind::kToken && token.ParseFromString(known.bytes) &&
        matches(token)) {
      keys.push_back(key);
    }
  }
  for (const std::string& key : keys) Erase(key);
}

absl::StatusCode RegistryModel::AddToken(
    const registry::Registry::Token& token) {
  if (Is(TokenKey(token.id()), Kind::kToken)) return kKnown;
  for (const std::string& id : token.ancestors()) {
    if (!Is(TokenKey(id), Kind::kToken)) return kUnknown;
  }
  EraseTokens([&token](const auto& other) {
    return other.expires().nanoseconds() <= token.created().nanoseconds();
  });
  Put(TokenKey(token.id()), Kind::kToken, token.SerializeAsString());
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::RevokeToken(const std::string& id) {
  if (!Erase(TokenKey(id), Kind::kToken)) return kUnknown;
  EraseTokens([&id](const auto& other) {
    return std::ranges::count(other.ancestors(), id) > 0;
  });
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Set(const registry::PutSecret& put) {
  const std::string key = SecretKey(put.secret().name());
  registry::Registry::Secret old;
  if (put.has_replaced_nonce() &&
      !(Is(key, Kind::kSecret) && old.ParseFromString(known_.at(key).bytes) &&
        old.nonce() == put.replaced_nonce())) {
    return kUnknown;
  }
  Put(key, Kind::kSecret, put.secret().SerializeAsString());
  return absl::StatusCode::kOk;
}

absl::StatusCode RegistryModel::Set(const registry::PutReservationLimit& put) {
  for (const std::string& id : put.forget())
    Erase(LimitKey(id), Kind::kReservationLimit);
  const std::string key = LimitKey(put.limit().agent_id());
  registry::Registry::ReservationLimit old;
  if (Is(key, Kind::kReservationLimit))
    old.ParseFromString(known_.at(key).bytes);
  std::map<std::string, std::map<std::string, std::set<int64_t>>> amounts;
  for (const auto* roles : {&old.roles(), &put.limit().roles()}) {
    for (const auto& role : *roles) {
      for (const auto& each : role.limits())
        amounts[role.role()][each.resource()].insert(each.thousandths());
    }
  }
  registry::Registry::ReservationLimit largest = put.limit();
  largest.clear_roles();
  for (const auto& [name, resources] : amounts) {
    auto& role = *largest.add_roles();
    role.set_role(name);
    for (const auto& [resource, all] : resources) {
      auto& quantity = *role.add_limits();
      quantity.set_resource(resource);
      quantity.set_thousandths(*all.rbegin());
    }
  }
  Put(key, Kind::kReservationLimit, largest.SerializeAsString());
  return absl::StatusCode::kOk;
}

// All plain entries have the kind of the network's; their keys differ.
absl::StatusCode RegistryModel::Apply(const Operation& operation) {
  if (const std::optional<Writes> writes = WritesOf(operation, known_)) {
    for (const auto& [key, bytes] : *writes)
      bytes ? Put(key, Kind::kNetwork, *bytes) : Erase(key);
    return absl::StatusCode::kOk;
  }
  switch (operation.kind_case()) {
    case Operation::kUpdateMaster:
      Put("", Kind::kMaster,
          operation.update_master().info().SerializeAsString());
      return absl::StatusCode::kOk;
    case Operation::kUpdateFramework:
      return Update(operation.update_framework());
    case Operation::kEndFramework:
      return End(operation.end_framework());
    case Operation::kMarkAgentGone:
      return MarkGone(operation.mark_agent_gone());
    case Operation::kPrune:
      return Prune(operation.prune());
    case Operation::kForgetFramework: {
      const std::string key = KeyOf(operation.forget_framework().id());
      registered_.erase(key);
      return Erase(key, Kind::kFramework) ? absl::StatusCode::kOk : kUnknown;
    }
    case Operation::kUpdateWeights:
      return Set(operation.update_weights());
    case Operation::kUpdateQuotas:
      return Set(operation.update_quotas());
    case Operation::kUpdateMaintenance:
      return Set(operation.update_maintenance());
    case Operation::kAddToken:
      return AddToken(operation.add_token());
    case Operation::kRevokeToken:
      return RevokeToken(operation.revoke_token());
    case Operation::kPutSecret:
      return Set(operation.put_secret());
    case Operation::kDeleteSecret:
      return Erase(SecretKey(operation.delete_secret()), Kind::kSecret)
                 ? absl::StatusCode::kOk
                 : kUnknown;
    default:
      return ApplyToAgent(operation);
  }
}

absl::StatusCode RegistryModel::ApplyToAgent(const Operation& operation) {
  const auto admit = [this](const auto& agent) {
    const std::string key = PrincipalKey(agent.info().id().value());
    Erase(key);
    if (agent.has_principal()) Put(key, Kind::kNetwork, agent.principal());
    return Admit(agent.info(), agent.address());
  };
  switch (operation.kind_case()) {
    case Operation::kAdmitAgent: {
      const mesos::v1::AgentInfo& info = operation.admit_agent().info();
      return known_.count(info.id().value()) != 0
                 ? kKnown
                 : admit(operation.admit_agent());
    }
    case Operation::kMarkAgentReachable: {
      const mesos::v1::AgentInfo& info =
          operation.mark_agent_reachable().info();
      const std::string& id = info.id().value();
      const bool refused = Is(id, Kind::kAdmitted) || Is(id, Kind::kGone);
      return refused ? kKnown : admit(operation.mark_agent_reachable());
    }
    case Operation::kMarkAgentUnreachable: {
      const registry::MarkAgentUnreachable& mark =
          operation.mark_agent_unreachable();
      if (!Is(mark.id().value(), Kind::kAdmitted)) return kUnknown;
      Put(mark.id().value(), Kind::kUnreachable,
          mark.timestamp().SerializeAsString());
      return absl::StatusCode::kOk;
    }
    case Operation::kRemoveAgent:
      return Remove(operation.remove_agent().id().value());
    case Operation::kUpdateAgent: {
      const mesos::v1::AgentInfo& info = operation.update_agent().info();
      return Is(info.id().value(), Kind::kAdmitted)
                 ? admit(operation.update_agent())
                 : kUnknown;
    }
    case Operation::kPutReservationLimit:
      return Set(operation.put_reservation_limit());
    case Operation::kDeactivateAgent:
      return Deactivate(operation.deactivate_agent());
    case Operation::kMarkAgentDrained:
      return MarkDrained(operation.mark_agent_drained().id().value());
    case Operation::kReactivateAgent:
      return Reactivate(operation.reactivate_agent().id().value());
    default:
      return absl::StatusCode::kUnimplemented;
  }
}

uint64_t RegistryModel::DigestOf(const registry::RegistryState& state) {
  uint64_t digest = 0;
  const registry::Registry proto = state.ToProto();
  if (proto.has_master()) {
    digest += Fold("", Kind::kMaster, proto.master().SerializeAsString());
  }
  for (const auto& agent : proto.admitted()) {
    digest +=
        Fold(agent.info().id().value(), Kind::kAdmitted,
             absl::StrCat(agent.info().SerializeAsString(), agent.address()));
  }
  for (const auto& agent : proto.unreachable()) {
    digest += Fold(agent.id().value(), Kind::kUnreachable,
                   agent.timestamp().SerializeAsString());
  }
  for (const auto& agent : proto.gone()) {
    digest += Fold(agent.id().value(), Kind::kGone,
                   agent.timestamp().SerializeAsString());
  }
  for (const auto& framework : proto.frameworks()) {
    digest += Fold(KeyOf(framework.info()), Kind::kFramework,
                   absl::StrCat(framework.info().SerializeAsString(),
                                framework.registered().SerializeAsString()));
  }
  for (const auto& ended : proto.ended_frameworks()) {
    digest +=
        Fold(KeyOf(ended.info()), Kind::kEnded, ended.SerializeAsString());
  }
  if (proto.weights_are_set()) digest += Fold(kAnyWeight, Kind::kWeight, "");
  for (const auto& weight : proto.weights()) {
    digest += Fold(KeyOf(weight), Kind::kWeight, weight.SerializeAsString());
  }
  for (const auto& quota : proto.quotas()) {
    digest += Fold(KeyOf(quota), Kind::kQuota, quota.SerializeAsString());
  }
  for (const auto& entry : proto.deactivations()) {
    digest += Fold(DeactivationKey(entry.id().value()), Kind::kDeactivation,
                   entry.SerializeAsString());
  }
  if (proto.has_maintenance()) {
    digest += Fold(kSchedule, Kind::kMaintenance,
                   proto.maintenance().SerializeAsString());
  }
  for (const auto& token : proto.tokens()) {
    digest +=
        Fold(TokenKey(token.id()), Kind::kToken, token.SerializeAsString());
  }
  for (const auto& [key, bytes] : PlainEntriesOf(state))
    digest += Fold(key, Kind::kNetwork, bytes);
  for (const auto& limit : proto.reservation_limits()) {
    digest += Fold(LimitKey(limit.agent_id()), Kind::kReservationLimit,
                   limit.SerializeAsString());
  }
  for (const auto& secret : proto.secrets()) {
    digest += Fold(SecretKey(secret.name()), Kind::kSecret,
                   secret.SerializeAsString());
  }
  return digest;
}

// -----------------------------------------------------------------------------

class RegistryLinearizability::Observer final
    : public registry::RegistryObserver {
 public:
  Observer(RegistryLinearizability& checker, std::string master)
      : checker_(checker), master_(std::move(master)) {}

  uint64_t OnAsked(const Operation& operation) override {
    return checker_.OnAsked(operation);
  }
  void OnAnswered(uint64_t ticket, const absl::Status& outcome,
                  uint64_t position, size_t index) override {
    checker_.OnAnswered(master_, ticket, outcome, {position, index});
  }
  void OnApplied(uint64_t position,
                 const std::vector<absl::Status>& outcomes) override {
    checker_.OnApplied(master_, position, outcomes);
  }
  void OnState(uint64_t position,
               const registry::RegistryState& state) override {
    checker_.OnState(master_, position, state);
  }

 private:
  RegistryLinearizability& checker_;
  const std::string master_;
};

RegistryLinearizability::RegistryLinearizability(World& world)
    : world_(world) {}
RegistryLinearizability::~RegistryLinearizability() = default;

registry::RegistryObserver* RegistryLinearizability::Observe(
    const std::string& master) {
  auto& observer = observers_[master];
  if (observer == nullptr) {
    observer = std::make_unique<Observer>(*this, master);
  }
  return observer.get();
}

void RegistryLinearizability::Entry(uint64_t position,
                                    const log::EntryProto& entry) {
  if (entry.type() != log::APPEND) return;
  for (const std::string& payload : entry.payload()) {
    registry::Batch batch;
    if (!batch.ParseFromString(payload)) {
      return world_.Fail(
          absl::StrCat("position ", position, " holds no batch of operations"));
    }
    if (batch.operations_size() > 0 && written_.count(position) != 0) {
      return world_.Fail(absl::StrCat(
          "the registry wrote two batches at once, at position ", position));
    }
    for (const Operation& operation : batch.operations()) {
      Write({position, written_[position].size()}, operation);
    }
  }
  digests_[position] = model_.digest();
}

void RegistryLinearizability::Write(const Place& place,
                                    const Operation& operation) {
  const std::string bytes = operation.SerializeAsString();
  Written written = {bytes, model_.Apply(operation)};
  if (written.outcome == absl::StatusCode::kOk) {
    written.ended_framework =
        operation.end_framework().framework().info().id().value();
  }
  written_[place.first].push_back(std::move(written));
  Equal& equal = equal_[bytes];
  if (++equal.unclaimed > equal.open.size() || *equal.open.begin() >= place) {
    world_.Fail(absl::StrCat("position ", place.first,
                             " holds an operation that was not requested, "
                             "requested fewer times, or requested only later: ",
                             operation.ShortDebugString()));
  }
}

uint64_t RegistryLinearizability::OnAsked(const Operation& operation) {
  const uint64_t ticket = next_ticket_++;
  const Asked& asked = asked_
                           .emplace(ticket, Asked{operation.SerializeAsString(),
                                                  highest_answered_, true})
                           .first->second;
  equal_[asked.operation].open.insert(asked.after);
  return ticket;
}

void RegistryLinearizability::Close(const Asked& asked) {
  Equal& equal = equal_[asked.operation];
  equal.open.erase(equal.open.find(asked.after));
}

void RegistryLinearizability::OnAnswered(const std::string& master,
                                         uint64_t ticket,
                                         const absl::Status& outcome,
                                         const Place& place) {
  auto found = asked_.find(ticket);
  if (found == asked_.end()) {
    return world_.Fail(absl::StrCat(master, " answered an operation twice"));
  }
  const Asked asked = std::move(found->second);
  asked_.erase(found);
  if (IsFact(outcome.code())) {
    Claim(master, asked, outcome, place);
  } else if (IsRefusal(outcome.code())) {
    Close(asked);
    const Equal& equal = equal_[asked.operation];
    if (equal.unclaimed <= equal.open.size()) return;
    world_.Fail(absl::StrCat(master, " refused an operation, ",
                             outcome.message(), ", that is in the log"));
  }
}

void RegistryLinearizability::Claim(const std::string& master,
                                    const Asked& asked,
                                    const absl::Status& outcome,
                                    const Place& place) {
  auto at = written_.find(place.first);
  if (at == written_.end() || place.second >= at->second.size() ||
      at->second[place.second].operation != asked.operation) {
    return world_.Fail(absl::StrCat(master,
                                    " answered an operation that is not at "
                                    "position ",
                                    place.first));
  }
  Written& written = at->second[place.second];
  const std::string where =
      absl::StrCat("operation ", place.second, " at position ", place.first);
  if (std::exchange(written.claimed, true)) {
    return world_.Fail(absl::StrCat("two operations are ", where));
  }
  if (written.outcome != outcome.code()) {
    return world_.Fail(absl::StrCat(master, " answered ", where, " with ",
                                    absl::StatusCodeToString(outcome.code()),
                                    "; in order it ", "is ",
                                    absl::StatusCodeToString(written.outcome)));
  }
  if (place <= asked.after) {
    return world_.Fail(absl::StrCat(where, " was asked for after position ",
                                    asked.after.first, " was answered"));
  }
  --equal_[asked.operation].unclaimed;
  Close(asked);
  highest_answered_ = std::max(highest_answered_, place);
  ++answered_;
}

void RegistryLinearizability::OnApplied(
    const std::string& master, uint64_t position,
    const std::vector<absl::Status>& outcomes) {
  auto at = written_.find(position);
  const bool same =
      at != written_.end() &&
      std::equal(at->second.begin(), at->second.end(), outcomes.begin(),
                 outcomes.end(),
                 [](const Written& written, const absl::Status& outcome) {
                   return written.outcome == outcome.code();
                 });
  if (!same) {
    return world_.Fail(absl::StrCat(master,
                                    " finds other outcomes at position ",
                                    position, " than there are in order"));
  }
  if (!on_framework_ended) return;
  for (const Written& written : at->second) {
    if (!written.ended_framework.empty()) {
      on_framework_ended(written.ended_framework);
    }
  }
}

void RegistryLinearizability::OnState(const std::string& master,
                                      uint64_t position,
                                      const registry::RegistryState& state) {
  auto after = digests_.upper_bound(position);
  const uint64_t digest =
      after == digests_.begin() ? 0 : std::prev(after)->second;
  if (RegistryModel::DigestOf(state) == digest) return;
  world_.Fail(absl::StrCat(master, " holds another registry at position ",
                           position, " than the log says"));
}

}  // namespace quorate::sim
