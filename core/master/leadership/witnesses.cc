#include "core/master/leadership/witnesses.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/state/events.h"
#include "core/protocol/witness/changes.h"

namespace quorate::master {
namespace {

// Each agent writes a file for each message, so a series of changes shares one.
constexpr io::Duration kNewsPause = std::chrono::seconds(1);
constexpr io::Duration kNewsPausePerAgent = std::chrono::milliseconds(1);
// Agents that were away for different times remember different leaders.
constexpr int kSeenLeadersPerOwner = 64;
// No log reaches this, and an offset of this size cannot overflow an epoch.
constexpr uint64_t kMaxEpoch = uint64_t{1} << 48;

// A reverted store may lack the framework's id. The principal is authenticated,
// so no framework can speak for the log of another.
std::string OwnerOfLog(const Framework& framework) {
  return absl::StrCat(framework.info.principal().size(), ":",
                      framework.info.principal(), framework.info.name())
      .substr(0, witness::kMaxTextBytes);
}

}  // namespace

Witnesses::Witnesses(Context& context, log::LogNode& log)
    : context_(context), log_(log) {
  context.on_witness = std::bind_front(&Witnesses::OnReport, this);
  context.on_subscribed = std::bind_front(&Witnesses::Report, this);
  log.WatchChanges([this](const witness::Change& change) { Publish(change); });
}

bool Witnesses::OnPublished(const Framework& from, const std::string& data) {
  const witness::Changes parsed = witness::Parse(data);
  if (parsed.changes_size() != 1) return false;
  witness::Change change = parsed.changes(0);
  change.set_owner(OwnerOfLog(from));
  change.clear_witness();
  Publish(change);
  change.set_witness("the leading master");
  witness::Add(change, seen_, kSeenLeadersPerOwner);
  return true;
}

void Witnesses::OnAgentRegistered(Agent& agent) {
  if (!published_.changes().empty() && agent.connected())
    agent.peer->Send(MessageOf(published_));
}

std::optional<witness::Change> Witnesses::LaterElection(
    const std::string& host, const wire::LeaderTerm& newest) const {
  const wire::LeaderTerm& own = context_.term;
  if (newest.cluster_id() != own.cluster_id() ||
      newest.generation() != own.generation() ||
      newest.epoch() <= own.epoch() || newest.epoch() > kMaxEpoch)
    return std::nullopt;
  witness::Change election;
  election.set_log_id(own.cluster_id());
  election.set_generation(own.generation());
  election.set_mark(newest.epoch());
  election.set_witness(host.substr(0, witness::kMaxTextBytes));
  return election;
}

bool Witnesses::OnReport(const std::string& host, const std::string& data,
                         const wire::LeaderTerm& newest) {
  witness::Changes reported = witness::Parse(data);
  if (reported.changes_size() > witness::kMaxOwners * witness::kLeadersPerOwner)
    return true;
  witness::Changes own;
  std::set<std::string> owners;
  for (witness::Change& change : *reported.mutable_changes()) {
    change.set_witness(host.substr(0, witness::kMaxTextBytes));
    if (!change.owner().empty()) {
      if (witness::Add(change, seen_, kSeenLeadersPerOwner))
        owners.insert(change.owner());
    } else if (change.generation() <= context_.term.generation()) {
      // An agent of a later generation refuses this master by itself.
      *own.add_changes() = std::move(change);
    }
  }
  // One record has both kinds, so that one acceptance covers them. An agent
  // that only knows a later epoch refuses this master by itself.
  if (const auto election = LaterElection(host, newest)) {
    witness::Changes all = own;
    *all.add_changes() = *election;
    log_.CheckWitness(all);
  }
  if (!log_.CheckWitness(own)) return false;
  if (owners.empty()) return true;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (owners.contains(OwnerOfLog(*framework))) Report(*framework);
  }
  return true;
}

void Witnesses::Report(Framework& to) const {
  const std::string owner = OwnerOfLog(to);
  witness::Changes seen;
  for (const witness::Change& change : seen_.changes()) {
    if (change.owner() == owner) *seen.add_changes() = change;
  }
  if (!seen.changes().empty())
    SendMessage(to, "", witness::kChannel, seen.SerializeAsString());
}

void Witnesses::Publish(const witness::Change& change) {
  if (!witness::Add(change, published_)) return;
  witness::Add(change, unsent_);
  if (!pauses_) SendNews();
}

void Witnesses::SendNews() {
  pauses_ = !unsent_.changes().empty();
  if (!pauses_) return;
  const wire::AgentMessage message = MessageOf(std::exchange(unsent_, {}));
  const auto& agents = context_.cluster.agents();
  for (const auto& [id, agent] : agents) {
    if (agent->connected()) agent->peer->Send(message);
  }
  pause_ = context_.clock().RunAfter(
      std::max<io::Duration>(kNewsPause,
                             kNewsPausePerAgent * std::ssize(agents)),
      [this] { SendNews(); });
}

wire::AgentMessage Witnesses::MessageOf(const witness::Changes& changes) const {
  wire::AgentMessage message;
  *message.mutable_latest_changes()->mutable_term() = context_.term;
  message.mutable_latest_changes()->set_changes(changes.SerializeAsString());
  return message;
}

}  // namespace quorate::master
