#include "core/log/hosts/replica_change.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/paxos/types.h"

namespace quorate::log_tool {
namespace {

constexpr io::Duration kPollInterval = std::chrono::milliseconds(100);
// A new leader takes its members for silent until they have answered it.
constexpr io::Duration kRefusalDelay = std::chrono::seconds(3);
constexpr io::Duration kStatusTimeout = std::chrono::seconds(3);
constexpr io::Duration kChangeTimeout = std::chrono::seconds(15);

log::AdminRequest StatusRequest() {
  log::AdminRequest request;
  request.mutable_status();
  return request;
}

// The leader's peers, and the leader itself.
std::vector<log::PeerStatus> ReplicasOf(const log::LogStatusProto& leader) {
  std::vector<log::PeerStatus> all(leader.peers().begin(),
                                   leader.peers().end());
  log::PeerStatus& self = all.emplace_back();
  self.set_id(leader.member_id());
  self.set_address(leader.leader_address());
  self.set_member(log::IsMember(leader.config(), leader.member_id()));
  self.set_state("ok");
  return all;
}

// Returns an empty string if no member is on this host. The port of a log may
// be changing.
std::string MemberAt(const log::LogStatusProto& leader,
                     const io::Endpoint& address) {
  for (const log::PeerStatus& replica : ReplicasOf(leader)) {
    if (replica.member() && replica.address().starts_with(address.ip + ":")) {
      return replica.id();
    }
  }
  return "";
}

// Returns an empty string if the log has a quorum without this member.
std::string WhyNeeded(const log::LogStatusProto& leader,
                      const std::string& id) {
  size_t remaining = 0;
  std::vector<std::string> unfit;
  for (const log::PeerStatus& replica : ReplicasOf(leader)) {
    if (!replica.member() || replica.id() == id) continue;
    ++remaining;
    if (replica.state() != "ok" && replica.state() != "behind") {
      unfit.push_back(absl::StrCat(replica.address(), ": ", replica.state()));
    }
  }
  if (remaining == 0) {
    return "it is the only master; join another master first";
  }
  if (remaining - unfit.size() >= log::WriteQuorum(remaining)) return "";
  return absl::StrCat(
      "only ", remaining - unfit.size(), " of the other ", remaining,
      " members can vote (", absl::StrJoin(unfit, ", "),
      "), which is no quorum; first start those hosts, or remove them with "
      "'mesos leave HOST --dead'");
}

}  // namespace

ReplicaChange::ReplicaChange(io::Environment& environment, HostLog log,
                             Options options, OnDone done)
    : environment_(environment),
      log_(std::move(log)),
      options_(std::move(options)),
      address_{options_.ip, log_.port},
      done_(std::move(done)) {
  deadline_ = environment_.clock().RunAfter(options_.timeout, [this] {
    Finish(absl::DeadlineExceededError(
        absl::StrCat(log_.name, " is not ready: ", obstacle_)));
  });
  Poll();
}

void ReplicaChange::Poll() {
  if (options_.goal == Goal::kAdd && replica_id_.empty()) {
    return Ask(address_, StatusRequest(), &ReplicaChange::OnOwnStatus);
  }
  const std::vector<std::string>& ips = options_.master_ips;
  Ask(leader_ ? *leader_
              : io::Endpoint{ips[next_master_++ % ips.size()], log_.port},
      StatusRequest(), &ReplicaChange::OnStatus);
}

void ReplicaChange::Ask(const io::Endpoint& server, log::AdminRequest request,
                        Handler handler) {
  std::vector<io::Endpoint> servers = {server};
  if (request.has_change_members()) {
    // A leader that removes itself may exit before it answers, and never learn
    // its successor.
    for (const std::string& ip : options_.master_ips) {
      if (ip != server.ip) servers.push_back({ip, log_.port});
    }
    client_.reset();
  }
  if (client_ == nullptr || server != server_) {
    server_ = server;
    // One dead master explains a few timeouts. More mean that the hosts are
    // slow.
    const io::Duration timeout =
        kStatusTimeout * std::clamp(timeouts_ - 1, 1, 5);
    client_ = std::make_unique<Client>(
        environment_, Client::Options{.servers = std::move(servers),
                                      .wait_limit = timeout,
                                      .timeout = timeout,
                                      .long_timeout = kChangeTimeout,
                                      .authenticator = log_.authenticator});
  }
  client_->Ask(std::move(request), [this, handler](const auto& reply) {
    // The client must not be destroyed inside its callback.
    step_ = environment_.clock().RunAfter({}, [this, handler, reply] {
      if (reply.ok()) return (this->*handler)(*reply);
      if (options_.goal == Goal::kAdd &&
          absl::IsDeadlineExceeded(reply.status()))
        ++timeouts_;
      client_.reset();
      leader_.reset();
      RetryLater(reply.status().message());
    });
  });
}

void ReplicaChange::OnOwnStatus(const log::AdminReply& reply) {
  if (reply.status().cluster_id().empty()) {
    return RetryLater(absl::StrCat(address_.ToString(), " has no log yet: ",
                                   reply.status().explanation()));
  }
  replica_id_ = reply.status().member_id();
  OnStatus(reply);
}

void ReplicaChange::OnStatus(const log::AdminReply& reply) {
  const log::LogStatusProto& status = reply.status();
  const auto leader = io::ParseEndpoint(status.leader_address());
  if (status.role() == "leading" && leader.ok()) {
    leader_ = *leader;
    if (options_.goal == Goal::kAwaitMember) return AwaitMember(status);
    return options_.goal == Goal::kAdd ? Add(status) : Remove(status);
  }
  // Following only one hint avoids a cycle of stale ones.
  leader_ = leader.ok() && !leader_ ? std::optional(*leader) : std::nullopt;
  if (leader_) return Poll();
  RetryLater(absl::StrCat(server_.ToString(),
                          " does not lead: ", status.explanation()));
}

void ReplicaChange::Add(const log::LogStatusProto& leader) {
  if (log::IsMember(leader.config(), replica_id_)) {
    return Finish(absl::OkStatus());
  }
  const auto peer =
      std::ranges::find(leader.peers(), replica_id_, &log::PeerStatus::id);
  if (peer == leader.peers().end() || peer->state() != "learner") {
    return RetryLater(absl::StrCat(
        "its leader ", leader.leader_address(), " sees the new replica as ",
        peer == leader.peers().end() ? "absent" : peer->state()));
  }
  log::AdminRequest request;
  log::ChangeMembers& change = *request.mutable_change_members();
  change.add_add(replica_id_);
  change.set_reason(options_.ip + " joins");
  const std::string former = MemberAt(leader, address_);
  if (!former.empty() && !Mutated(NamedBug("hosts.lost_disk_keeps_vote"))) {
    change.add_remove(former);
  }
  Ask(*leader_, std::move(request), &ReplicaChange::OnChanged);
}

void ReplicaChange::Remove(const log::LogStatusProto& leader) {
  std::string id = MemberAt(leader, address_);
  const std::string needed = id.empty() ? "" : WhyNeeded(leader, id);
  if (!needed.empty()) {
    const io::Instant now = environment_.clock().Now();
    if (!refused_since_) refused_since_ = now;
    if (now - *refused_since_ < kRefusalDelay) return RetryLater(needed);
    return Finish(absl::FailedPreconditionError(
        absl::StrCat(log_.name, " needs ", options_.ip, ": ", needed)));
  }
  refused_since_.reset();
  if (options_.goal == Goal::kCheckRemoval || (id.empty() && settled_)) {
    return Finish(absl::OkStatus());
  }
  // An interrupted command may have left a change pending or unsettled. The
  // leader answers the removal of a non-member only when that is over.
  if (id.empty()) {
    const auto& removed = leader.config().removed();
    id =
        removed.empty() ? environment_.random().UuidBytes() : *removed.rbegin();
  }
  settled_ = false;
  log::AdminRequest request;
  request.mutable_change_members()->add_remove(id);
  request.mutable_change_members()->set_reason(options_.ip + " leaves");
  Ask(*leader_, std::move(request), &ReplicaChange::OnChanged);
}

void ReplicaChange::AwaitMember(const log::LogStatusProto& leader) {
  const std::string address = address_.ToString();
  const std::vector<log::PeerStatus> replicas = ReplicasOf(leader);
  const auto own = std::ranges::find(replicas, MemberAt(leader, address_),
                                     &log::PeerStatus::id);
  if (own == replicas.end()) return RetryLater(address + " is no member");
  if (own->state() != "ok")
    return RetryLater(absl::StrCat(address, " is ", own->state()));
  for (const log::Member& member : leader.config().members()) {
    if (member.id() == own->id() && !member.address().empty() &&
        member.address() != address)
      return RetryLater(
          absl::StrCat(address, " is on record as ", member.address()));
  }
  Finish(absl::OkStatus());
}

void ReplicaChange::OnChanged(const log::AdminReply& reply) {
  client_.reset();  // It may have moved on to another server.
  const auto code = static_cast<absl::StatusCode>(reply.code());
  settled_ =
      code == absl::StatusCode::kOk || code == absl::StatusCode::kNotFound;
  if (code == absl::StatusCode::kOk) return Poll();
  RetryLater(reply.message());
}

void ReplicaChange::RetryLater(absl::string_view obstacle) {
  obstacle_ = std::string(obstacle);
  step_ = environment_.clock().RunAfter(kPollInterval, [this] { Poll(); });
}

void ReplicaChange::Finish(absl::Status status) {
  step_.Cancel();
  deadline_.Cancel();
  client_.reset();
  std::exchange(done_, nullptr)(std::move(status));
}

HostLogsChange::HostLogsChange(io::Environment& environment,
                               std::vector<HostLog> logs,
                               ReplicaChange::Options options,
                               ReplicaChange::OnDone done)
    : environment_(environment),
      logs_(std::move(logs)),
      options_(std::move(options)),
      done_(std::move(done)) {
  using Goal = ReplicaChange::Goal;
  for (const HostLog& log : logs_) {
    Start(log, options_.goal == Goal::kAdd ? Goal::kAdd : Goal::kCheckRemoval);
  }
}

void HostLogsChange::Start(const HostLog& log, ReplicaChange::Goal goal) {
  ReplicaChange::Options options = options_;
  options.goal = goal;
  ++pending_;
  changes_.push_back(std::make_unique<ReplicaChange>(
      environment_, log, std::move(options),
      [this](absl::Status status) { OnLogDone(std::move(status)); }));
}

void HostLogsChange::OnLogDone(absl::Status status) {
  if (status.ok() && --pending_ > 0) return;
  changes_.clear();
  if (status.ok() && options_.goal == ReplicaChange::Goal::kRemove &&
      next_removal_ < logs_.size()) {
    return Start(logs_[next_removal_++], options_.goal);
  }
  std::exchange(done_, nullptr)(std::move(status));
}

}  // namespace quorate::log_tool
