#include "core/master/hosts/host_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/records.h"
#include "core/master/routing/change_log.h"
#include "core/master/state/events.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::master {
namespace {

void WarnIfFailed(const absl::Status& outcome) {
  LOG_IF(WARNING, !outcome.ok())
      << "cannot update the hosts yet: " << outcome.message();
}

// If `host` takes the name of a removed host at another address, that removal
// must go on record under its address. Returns the record while it is missing.
std::optional<HostRecord> DisplacedRemoval(const registry::RegistryState& state,
                                           const HostRecord& host) {
  const auto former = state.hosts().find(host.name());
  if (former == state.hosts().end() || former->second.ip() == host.ip())
    return std::nullopt;
  HostRecord removal = former->second;
  removal.set_name(removal.ip());
  const auto kept = state.hosts().find(removal.name());
  if (kept != state.hosts().end() &&
      (!kept->second.has_removed() || kept->second.removed().nanoseconds() >=
                                          removal.removed().nanoseconds())) {
    return std::nullopt;
  }
  return removal;
}

}  // namespace

void HostTable::Start() {
  if (!authority_.enabled()) return;
  timer_ =
      context_.clock().RunAfter(std::chrono::seconds(10), [this] { Start(); });
  if (state().hosts().empty()) {
    Put(RecordFor(authority_.shared().founder, /*master=*/true), WarnIfFailed);
  }
  for (const auto& [name, ids] : AgentsByHost(state())) {
    if (state().hosts().at(name).has_removed()) MarkGone(ids, WarnIfFailed);
  }
}

HostRecord HostTable::RecordFor(const hosts::Enrollment& host,
                                bool master) const {
  HostRecord record;
  record.set_name(host.name);
  record.set_ip(host.ip);
  record.set_master(master);
  record.set_signing_request(host.signing_request);
  record.set_verifier(host.verifier);
  record.set_password_hash(host.password_hash);
  *record.mutable_joined() = MakeTime(context_.clock().WallNow());
  return record;
}

bool HostTable::IsConnected(const std::vector<std::string>& agent_ids) const {
  return std::ranges::any_of(agent_ids, [this](const std::string& id) {
    const Agent* agent = context_.cluster.FindAgent(id);
    return agent != nullptr && agent->connected();
  });
}

absl::Status HostTable::CheckAgainst(const HostRecord& known,
                                     const HostRecord& host,
                                     const std::string& token_id) const {
  if (known.name() != host.name() && known.ip() != host.ip())
    return absl::OkStatus();
  const auto refuse = [&known](const auto&... reason) {
    return absl::FailedPreconditionError(
        absl::StrCat("The host ", known.name(), " at ", known.ip(), reason...));
  };
  if (known.has_removed()) {
    if (std::ranges::count(known.barred_tokens(), token_id) == 0)
      return absl::OkStatus();
    return refuse(
        " was removed after this token was made; to admit it again, "
        "make a new one with `mesos hosts token`");
  }
  if (known.name() != host.name() || known.ip() != host.ip()) {
    return refuse(
        " has this ", known.ip() == host.ip() ? "address" : "name",
        "; choose another, or remove that host with ",
        problems::Advice(problems::Remedy::kRemoveHost, known.name()));
  }
  if (known.master() && !host.master()) {
    return refuse(
        " is a master; use a master's token, or remove it with ",
        problems::Advice(problems::Remedy::kRemoveHost, known.name()));
  }
  const bool is_same = known.signing_request() == host.signing_request() &&
                       known.verifier() == host.verifier() &&
                       known.password_hash() == host.password_hash();
  if (!is_same && IsConnected(AgentsByHost(state())[known.name()])) {
    return refuse(
        " has joined already, and its agent is connected; if it was "
        "reinstalled just now, try again in two minutes");
  }
  return absl::OkStatus();
}

void HostTable::Admit(const HostRecord& host, const std::string& token_id,
                      Done done) {
  for (const auto& [name, known] : state().hosts()) {
    const absl::Status allowed = CheckAgainst(known, host, token_id);
    if (!allowed.ok()) return done(allowed);
  }
  if (!host.master() && authority_.IsMaster(host.ip())) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        "A master has the address ", host.ip(), "; use a master's token")));
  }
  if (state().hosts().size() >= kMaxHosts &&
      !state().hosts().contains(host.name())) {
    return done(absl::FailedPreconditionError(
        absl::StrCat("The masters record at most ", kMaxHosts,
                     " hosts; remove some with `mesos leave`")));
  }
  const std::optional<HostRecord> removal = DisplacedRemoval(state(), host);
  if (!removal) return Put(host, std::move(done));
  Put(*removal, [this, host, token_id, done](const absl::Status& outcome) {
    outcome.ok() ? Admit(host, token_id, done) : done(outcome);
  });
}

bool HostTable::Answers(const HostRecord& host) const {
  return std::ranges::any_of(
      AgentsByHost(state())[host.name()], [&](const std::string& id) {
        const Agent* agent = context_.cluster.FindAgent(id);
        return agent != nullptr && agent->connected() && !agent->suspected &&
               agent->address.ip == host.ip();
      });
}

void HostTable::Readdress(const HostRecord& host, const std::string& ip,
                          const Done& done) {
  if (const HostRecord* other = FindHost(state(), ip);
      other != nullptr && other->name() != host.name()) {
    return done(absl::FailedPreconditionError(absl::StrCat(
        "The host ", other->name(), " has the address ", ip,
        "; first run `mesos hosts readdress` there, or remove it "
        "with ",
        problems::Advice(problems::Remedy::kRemoveDeadHost, other->name()))));
  }
  if (pending_.contains(host.name()) || pending_.contains(ip))
    return done(
        absl::UnavailableError("This host is being changed; try again"));
  mesos::v1::Value::Set former;
  for (const std::string& each : FormerAddresses(state(), host.name()))
    former.add_item(each);
  former.add_item(host.ip());
  // Definitions are most likely to name the first address, so that one stays.
  if (former.item_size() > kMaxFormerAddresses)
    former.mutable_item()->DeleteSubrange(1, 1);
  registry::Operation write;
  registry::PutRecord(FormerAddressesKey(host.name()), former, write);
  RecordChange(context_,
               {.subject = history::kHostPrefix + host.name(),
                .kind = history::kind::kChanged,
                .message = absl::StrCat("its address changes from ", host.ip(),
                                        " to ", ip),
                .host = ip},
               write);
  HostRecord moved = host;
  moved.set_ip(ip);
  // The registry keeps the order, so the former address is never lost.
  context_.registry->Apply(std::move(write), WarnIfFailed);
  Put(moved, done);
}

void HostTable::Put(const HostRecord& host, Done done) {
  if (pending_.contains(host.name()) || pending_.contains(host.ip())) {
    return done(absl::UnavailableError(
        "A host with this name or address is joining or leaving; try again"));
  }
  pending_.insert({host.name(), host.ip()});
  registry::Operation operation;
  *operation.mutable_put_host() = host;
  context_.registry->Apply(
      std::move(operation),
      [this, name = host.name(), ip = host.ip(),
       done = std::move(done)](const absl::Status& outcome) {
        pending_.erase(name);
        pending_.erase(ip);
        reports_.erase(name);
        done(outcome.ok() ? outcome
                          : absl::UnavailableError(outcome.message()));
      });
}

void HostTable::Remove(const std::string& name, const Done& done) {
  const auto found = state().hosts().find(name);
  if (found == state().hosts().end()) {
    return done(
        absl::NotFoundError("No host has this name; `mesos hosts` lists them"));
  }
  HostRecord host = found->second;
  if (!host.has_removed()) {
    if (authority_.IsMaster(host.ip())) {
      return done(absl::FailedPreconditionError(absl::StrCat(
          "The master of ", name, " is still a member of the log; use ",
          problems::Advice(problems::Remedy::kRemoveHost, name))));
    }
    *host.mutable_removed() = MakeTime(context_.clock().WallNow());
    for (const auto& [id, token] : state().join_tokens()) {
      host.add_barred_tokens(id);
    }
  }
  Put(host, [this, name, done](const absl::Status& outcome) {
    if (!outcome.ok()) return done(outcome);
    MarkGone(AgentsByHost(state())[name], done);
    ForgetOldRemovals();
    if (!state().network().contains(FormerAddressesKey(name))) return;
    registry::Operation write;
    registry::EraseRecord(FormerAddressesKey(name), write);
    context_.registry->Apply(std::move(write), WarnIfFailed);
  });
}

void HostTable::MarkGone(std::vector<std::string> agent_ids, const Done& done) {
  if (agent_ids.empty()) return done(absl::OkStatus());
  const std::string id = agent_ids.back();
  agent_ids.pop_back();
  agents_.MarkGone(id, [this, rest = std::move(agent_ids),
                        done](const absl::Status& outcome) {
    if (absl::IsUnavailable(outcome)) return done(outcome);
    MarkGone(rest, done);
  });
}

void HostTable::ForgetOldRemovals() {
  std::set<std::pair<int64_t, std::string>> removed;
  for (const auto& [name, host] : state().hosts()) {
    if (host.has_removed() && !pending_.contains(name)) {
      removed.emplace(host.removed().nanoseconds(), name);
    }
  }
  for (; removed.size() > kMaxRemovedHosts; removed.erase(removed.begin())) {
    registry::Operation operation;
    operation.set_forget_host(removed.begin()->second);
    context_.registry->Apply(std::move(operation), WarnIfFailed);
  }
}

}  // namespace quorate::master
