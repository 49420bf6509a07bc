#include "core/master/maintenance/machines.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/master/state/host_records.h"

namespace quorate::master {
namespace {

using mesos::v1::Unavailability;

constexpr size_t kMaxPendingChanges = 100;

constexpr char kMachineDown[] =
    "The machine is down for maintenance; bring it up with /machine/up";

bool IsSame(const std::optional<Unavailability>& a,
            const std::optional<Unavailability>& b) {
  if (!a || !b) return !a && !b;
  return a->SerializeAsString() == b->SerializeAsString();
}

// A window that the new address has already takes precedence.
MaintenanceState WithMachineMoved(MaintenanceState state,
                                  const std::string& from,
                                  const std::string& to) {
  if (MachineIndex(state).Find(to, to) != nullptr) return state;
  const auto readdress = [&](MachineIds& machines) {
    for (mesos::v1::MachineID& id : machines) {
      if (id.hostname() == from) id.set_hostname(to);
      if (id.ip() == from) id.set_ip(to);
    }
  };
  for (auto& window : *state.mutable_schedule()->mutable_windows())
    readdress(*window.mutable_machine_ids());
  readdress(*state.mutable_down());
  return state;
}

}  // namespace

Machines::Machines(Context& context, Offers& offers, Agents& agents,
                   InverseOffers& inverse_offers)
    : context_(context),
      offers_(offers),
      agents_(agents),
      inverse_offers_(inverse_offers) {
  agents_.AddListener(this);
}

void Machines::Start() { FollowRegistry(); }

void Machines::Change(Edit edit, OnDone done) {
  if (changes_.size() >= kMaxPendingChanges) {
    return done(absl::UnavailableError(
        "Too many changes of the schedule wait for the registry; try again"));
  }
  changes_.push_back({std::move(edit), std::move(done)});
  if (changes_.size() == 1) WriteNext();
}

void Machines::WriteNext() {
  if (changes_.empty()) return;
  absl::StatusOr<MaintenanceState> after =
      changes_.front().edit(context_.registry->state().maintenance());
  if (!after.ok()) return Finish(after.status());
  registry::Operation operation;
  *operation.mutable_update_maintenance() = *std::move(after);
  context_.registry->Apply(
      std::move(operation), [this](const absl::Status& outcome) {
        if (!outcome.ok()) {
          return Finish(absl::UnavailableError(absl::StrCat(
              "The registry cannot be changed now: ", outcome.message(),
              "; try again")));
        }
        FollowRegistry();
        LOG(INFO) << "the maintenance schedule has " << index_.machines().size()
                  << " machines, of which "
                  << context_.registry->state().maintenance().down_size()
                  << " are down";
        Finish(outcome);
      });
}

// `done` may add a change, which must find this one still in the queue.
void Machines::Finish(const absl::Status& outcome) {
  const OnDone done = std::move(changes_.front().done);
  done(outcome);
  changes_.pop_front();
  WriteNext();
}

void Machines::FollowRegistry() {
  index_ = MachineIndex(context_.registry->state().maintenance());
  for (const auto& [id, agent] : context_.cluster.agents()) ApplyTo(*agent);
}

absl::Status Machines::CheckAgent(const mesos::v1::AgentInfo& info,
                                  const io::Endpoint& address) const {
  const auto* machine = index_.Find(info.hostname(), address.ip);
  if (machine == nullptr || !machine->is_down) return absl::OkStatus();
  return absl::FailedPreconditionError(kMachineDown);
}

// The window of a joined host follows it to a new address.
void Machines::OnAgentRegistered(Agent& agent) {
  ApplyTo(agent);
  if (agent.unavailability || index_.machines().empty()) return;
  const registry::RegistryState& state = context_.registry->state();
  const auto principal = state.agent_principals().find(agent.id);
  if (principal == state.agent_principals().end()) return;
  const HostRecord* host = HostOfPrincipal(state, principal->second);
  if (host == nullptr) return;
  for (const std::string& from : FormerAddresses(state, host->name())) {
    const auto is_there = [&](const auto& other) {
      return other.second->address.ip == from;
    };
    if (index_.Find(from, from) == nullptr ||
        std::ranges::any_of(context_.cluster.agents(), is_there))
      continue;
    Change(
        [from, to = host->ip()](const MaintenanceState& before) {
          return WithMachineMoved(before, from, to);
        },
        [from](const absl::Status& outcome) {
          LOG_IF(WARNING, !outcome.ok())
              << "the maintenance window of " << from
              << " has not followed its host: " << outcome;
        });
  }
}

// A disconnected agent of a machine that is down may still run its tasks, so
// it is not removed: it becomes unreachable, or is refused when it returns.
void Machines::ApplyTo(Agent& agent) {
  const auto* machine = index_.Find(agent.info.hostname(), agent.address.ip);
  std::optional<Unavailability> unavailability;
  if (machine != nullptr) unavailability = machine->unavailability;
  if (!IsSame(agent.unavailability, unavailability)) {
    agent.unavailability = std::move(unavailability);
    offers_.Reconsider(agent);
    inverse_offers_.Reset(agent);
  }
  if (machine != nullptr && machine->is_down && agent.connected()) {
    agents_.ShutDownForMaintenance(agent, kMachineDown);
  }
}

mesos::v1::maintenance::ClusterStatus Machines::Status() const {
  using Machine = MachineIndex::Machine;
  std::map<MachineIndex::Key, std::vector<InverseOffers::Status>> answers;
  for (const auto& [id, agent] : context_.cluster.agents()) {
    if (!agent->unavailability) continue;
    const Machine& machine =
        *CHECK_NOTNULL(index_.Find(agent->info.hostname(), agent->address.ip));
    for (InverseOffers::Status& status : inverse_offers_.StatusesOf(id)) {
      answers[{machine.id.hostname(), machine.id.ip()}].push_back(
          std::move(status));
    }
  }
  mesos::v1::maintenance::ClusterStatus status;
  for (const auto& [key, machine] : index_.machines()) {
    if (machine.is_down) {
      *status.add_down_machines() = machine.id;
      continue;
    }
    auto& draining = *status.add_draining_machines();
    *draining.mutable_id() = machine.id;
    for (InverseOffers::Status& answer : answers[key]) {
      *draining.add_statuses() = std::move(answer);
    }
  }
  return status;
}

}  // namespace quorate::master
