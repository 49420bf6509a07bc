#include "core/log/hosts/majority_recovery.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/types.h"
#include "core/log/paxos/usage.h"
#include "core/log/tool/offline.h"
#include "io/status_macros.h"

namespace quorate::log_tool {
namespace {

using Action = RecoveryStep::Action;
using Replicas = std::map<std::string, log::LogStatusProto>;

// An obstacle is reported when so many surveys in a row have found one.
constexpr int kMaxSurveys = 8;
constexpr int kMaxRecoveryRounds = 10;
constexpr io::Duration kTimeForWitnesses = std::chrono::seconds(8);

constexpr char kForceWarning[] =
    "Changes that only the lost masters have stored are given up: "
    "deployments, jobs and their runs, secrets, users, tokens and hosts go "
    "back to this host's state. Tasks that this state lacks are stopped, and "
    "a job may run again. A login that was removed meanwhile works again.\n"
    "No host within this one's reach reports those masters, but they may only "
    "be "
    "cut off. If they run, repair the network instead: this recovery deposes "
    "them, also if one of them was recovered earlier.\n"
    "Until they reach this host, or an agent that has followed it, they may "
    "accept changes and report success. Those changes never apply here. They "
    "stay on those hosts, where 'mesos recover' lists them. Keep those hosts "
    "switched off until then.\n";

std::string StillLeads(const std::string& witness, const std::string& leader) {
  return absl::StrCat(witness, " still follows the leader ", leader,
                      ", so its majority is only cut off from this host; "
                      "repair the network, or switch those masters off");
}

Replicas NewestGeneration(const LogView& view, const std::string& cluster_id) {
  std::map<std::pair<bool, uint32_t>, Replicas> by_generation;
  for (const auto& [ip, status] : view.answers) {
    // A generation that has given way counts only if no other one answers.
    if (status.cluster_id() == cluster_id)
      by_generation[{!status.superseded(), status.generation()}][ip] = status;
  }
  return by_generation.rbegin()->second;
}

bool HearsForkAt(const log::LogStatusProto& replica, const std::string& ip) {
  return std::ranges::any_of(replica.forks(), [&](const std::string& address) {
    const auto fork = io::ParseEndpoint(address);
    return fork.ok() && fork->ip == ip;
  });
}

// Members with different histories do not vote together.
size_t CountVotersWith(const log::LogStatusProto& one, const Replicas& replicas,
                       const log::Config& config) {
  return std::ranges::count_if(replicas, [&](const auto& each) {
    return each.second.status() == log::ACTIVE &&
           log::IsMember(config, each.second.member_id()) &&
           !HearsForkAt(one, each.first);
  });
}

std::string ChangesOnlyIn(const log::LogStatusProto& one,
                          const log::LogStatusProto& other) {
  log::Standing own, theirs;
  if (one.has_usage()) *own.add_usage() = one.usage();
  if (other.has_usage()) *theirs.add_usage() = other.usage();
  return log::DescribeOwnChanges(own, theirs);
}

// Names the changes on each side, if `own` hears another history.
std::string DescribeFork(const log::LogStatusProto& own,
                         const Replicas& replicas) {
  const auto fork = std::ranges::find_if(
      replicas, [&](const auto& each) { return HearsForkAt(own, each.first); });
  if (fork == replicas.end()) return "";
  return absl::StrCat(". The master at ", fork->first,
                      " runs with another history; there, ",
                      ChangesOnlyIn(fork->second, own), "; here, ",
                      ChangesOnlyIn(own, fork->second));
}

// Whether an operator has accepted the loss of its latest change elsewhere.
bool IsGivenUp(const log::LogStatusProto& one, const Replicas& replicas) {
  auto change =
      log::LatestChange(one.usage(), one.generation(), one.learned_upto());
  if (!change) return false;
  change->set_log_id(one.cluster_id());
  return std::ranges::any_of(replicas, [&](const auto& each) {
    const log::Usage& usage = each.second.usage();
    return !log::HasChange(usage, one.generation(), *change) &&
           !log::Lacks(usage, one.generation(), *change);
  });
}

// Changes rank before length, because the longer of two histories may lack one.
const Replicas::value_type& BestOf(const Replicas& replicas,
                                   const std::string& preferred_ip) {
  return *std::ranges::max_element(replicas, {}, [&](const auto& each) {
    const auto& [ip, replica] = each;
    return std::tuple(!IsGivenUp(replica, replicas),
                      log::LastMark(replica.usage()).changes(),
                      replica.learned_upto(), ip == preferred_ip);
  });
}

RecoveryStep ForcingStep(const std::string& name,
                         const log::LogStatusProto& own,
                         const Replicas& replicas) {
  RecoveryStep step{name, Action::kForce};

  std::optional<uint64_t> silent_ms;
  for (const log::PeerStatus& peer : own.peers()) {
    const auto address = io::ParseEndpoint(peer.address());
    if (!peer.member() || !address.ok()) continue;
    step.other_ips.insert(address->ip);
    if (peer.has_silent_ms() && !replicas.contains(address->ip))
      silent_ms = std::min(peer.silent_ms(), silent_ms.value_or(UINT64_MAX));
  }
  if (own.superseded()) {
    step.description = absl::StrCat(
        name, " has given way to another history, which does not answer",
        own.rivals().empty() ? "" : " at ", absl::StrJoin(own.rivals(), " or "),
        ", and whose changes are given up",
        own.rival_changes().empty() ? "" : "; as of their meeting, ",
        own.rival_changes());
    return step;
  }
  step.description = absl::StrCat(
      name, " has ", CountVotersWith(own, replicas, own.config()), " of ",
      own.config().members_size(), " members, and goes on from position ",
      own.learned_upto(), step.other_ips.empty() ? "" : " without ",
      absl::StrJoin(step.other_ips, ", "), "; ",
      silent_ms ? absl::StrCat("a lost member was last heard ",
                               *silent_ms / 1000, " s ago")
                : "no lost member was heard since this replica started",
      DescribeFork(own, replicas));
  return step;
}

std::string DescribeLoss(const std::string& name,
                         const log::LogStatusProto& own,
                         const Replicas& replicas) {
  const bool is_whole = replicas.size() >= own.config().members_size();
  return absl::StrCat(
      name, " was reverted to an earlier state: ", own.missing_changes(),
      ". Those changes are given up, and tasks that this state lacks are "
      "stopped. No volume is deleted",
      DescribeFork(own, replicas),
      is_whole ? "" : ". A master that is down may have them; start it first");
}

bool HasMajority(const Replicas& replicas, const log::Config& config) {
  return std::ranges::any_of(replicas, [&](const auto& one) {
    return one.second.status() == log::ACTIVE &&
           CountVotersWith(one.second, replicas, config) >=
               log::WriteQuorum(config.members_size());
  });
}

// Whether a leader works with another history than that of the replica at `ip`.
// One that lacks changes may still give way to that replica.
bool HasForked(const std::string& ip, const Replicas& replicas) {
  return std::ranges::any_of(replicas, [&](const auto& each) {
    const log::LogStatusProto& other = each.second;
    return other.leader() == other.member_id() &&
           !other.has_missing_changes() && HearsForkAt(other, ip);
  });
}

std::string DescribeNoLeader(const log::LogStatusProto& own,
                             const Replicas& replicas) {
  const bool is_disputed = std::ranges::any_of(replicas, [&](const auto& each) {
    return each.second.has_missing_changes() && HearsForkAt(own, each.first);
  });
  if (!is_disputed)
    return absl::StrCat("a majority runs, but has no leader (",
                        own.explanation(), "); see 'mesos status'");
  return absl::StrCat(
      "the majority lacks changes, and has not given way to this host",
      DescribeFork(own, replicas),
      ". To keep that history, run 'mesos recover' there first. To keep this "
      "one, switch the other masters off, and repeat this command");
}

// Fails with Unavailable, since each obstacle may pass. Replicas that
// refuse this host may be a working majority that has removed it.
absl::StatusOr<RecoveryStep> NextStep(const std::string& name,
                                      const LogView& view,
                                      const std::string& ip) {
  const auto refuse = [&name](const auto&... reason) {
    return absl::UnavailableError(absl::StrCat(name, ": ", reason...));
  };
  if (!view.answers.contains(ip))
    return refuse("this host's replica does not answer; see its journal");
  const log::LogStatusProto& own = view.answers.at(ip);
  if (own.cluster_id().empty()) {
    return refuse("this host has no copy (", own.explanation(),
                  "); recover on another master, or use 'mesos restore'");
  }
  const Replicas replicas = NewestGeneration(view, own.cluster_id());
  const auto& [best_ip, best] = BestOf(replicas, ip);
  if (own.superseded() && !best.superseded() &&
      best.member_id() == own.member_id())
    return refuse("this host is a copy of ", best_ip,
                  ", which runs; to keep this one's history instead, switch "
                  "that host off first");
  RecoveryStep step{name};
  for (const auto& [other, status] : replicas) {
    if (other != ip) step.other_ips.insert(other);
  }
  if (!HasMajority(replicas, best.config())) {
    if (!view.refusals.empty()) {
      return refuse("the replica at ", view.refusals.begin()->first,
                    " runs, but gives this host no answer (",
                    view.refusals.begin()->second,
                    "); see 'mesos status' there, or switch that host off");
    }
    for (const auto& [other, status] : replicas) {
      if (other != ip && !status.leader_address().empty())
        return refuse(StillLeads(other, status.leader_address()));
    }
    if (best_ip == ip) return ForcingStep(name, own, replicas);
    return refuse(best_ip, " has newer data; run 'mesos recover' there first",
                  DescribeFork(own, replicas));
  }
  if (!replicas.contains(ip) || own.status() == log::QUARANTINED ||
      (own.leader_address().empty() && HasForked(ip, replicas))) {
    step.action = Action::kDiscard;
    step.description = absl::StrCat(
        name, " has gone on at ", absl::StrJoin(step.other_ips, ", "),
        "; this host sets its outdated copy aside, with any changes that only "
        "that has",
        DescribeFork(own, replicas));
  } else if (!log::IsMember(best.config(), own.member_id())) {
    step.action = Action::kJoin;
  } else if (own.leader_address().empty()) {
    return refuse(DescribeNoLeader(own, replicas));
  } else if (own.has_missing_changes()) {
    step.action = Action::kAccept;
    step.description = DescribeLoss(name, own, replicas);
  }
  return step;
}

absl::Status CheckAgentsSeeNoLeader(RecoveringHost& host) {
  const auto leaders = host.LeadersOfAgents();
  if (!leaders.ok()) {
    return absl::UnavailableError(
        absl::StrCat("this host's master cannot ask the agents whether the "
                     "other masters run: ",
                     leaders.status().message()));
  }
  return leaders->empty()
             ? absl::OkStatus()
             : absl::UnavailableError(StillLeads("an agent", leaders->front()));
}

absl::StatusOr<std::vector<RecoveryStep>> NextSteps(RecoveringHost& host,
                                                    const std::string& ip) {
  for (int survey = 1;; ++survey) {
    const auto views = host.Survey();
    RETURN_IF_ERROR(views.status());
    std::vector<RecoveryStep> steps;
    absl::Status obstacle;
    for (const auto& [name, view] : *views) {
      const absl::StatusOr<RecoveryStep> step = NextStep(name, view, ip);
      obstacle.Update(step.status());
      if (step.ok() && step->action != Action::kNone) steps.push_back(*step);
    }
    if (obstacle.ok() && !steps.empty() && steps[0].action == Action::kForce &&
        steps[0].log == views->front().first) {
      obstacle = CheckAgentsSeeNoLeader(host);
    }
    if (obstacle.ok()) return steps;
    if (survey == kMaxSurveys) return obstacle;
    host.Pause(std::chrono::seconds(2));
  }
}

}  // namespace

uint32_t RecoveryGeneration(io::WallTime now, const std::string& ip,
                            const RecoveryStep& step) {
  constexpr uint32_t kRanks = 20;  // A log has at most 19 members.
  const auto rank = static_cast<uint32_t>(std::ranges::count_if(
      step.other_ips, [&ip](const std::string& other) { return other < ip; }));
  return GenerationAt(now, "") / kRanks * kRanks + rank;
}

absl::StatusOr<std::vector<RecoveryStep>> RecoverLogs(RecoveringHost& host,
                                                      const std::string& ip) {
  std::vector<RecoveryStep> taken;
  std::set<std::pair<std::string, Action>> confirmed;
  bool follows = false;
  for (int round = 0; round < kMaxRecoveryRounds; ++round) {
    const auto steps = NextSteps(host, ip);
    RETURN_IF_ERROR(steps.status());
    if (steps->empty()) return taken;
    const bool forces =
        std::ranges::count(*steps, Action::kForce, &RecoveryStep::action) > 0;
    // A host that has set out to join others must not depose them.
    if (forces && follows) break;
    follows = !forces;
    std::string consequences;
    for (const RecoveryStep& step : *steps) {
      if (step.action != Action::kJoin &&
          confirmed.emplace(step.log, step.action).second)
        absl::StrAppend(&consequences, "  * ", step.description, "\n");
    }
    if (!consequences.empty()) {
      RETURN_IF_ERROR(
          host.Confirm(consequences + (forces ? kForceWarning : "")));
      continue;  // The masters may have returned while the operator read this.
    }
    for (const RecoveryStep& step : *steps) {
      RETURN_IF_ERROR(host.Perform(step));
      taken.push_back(step);
    }
    // Only now can the agents report what the other logs lack.
    if (std::ranges::count(*steps, Action::kAccept, &RecoveryStep::action) > 0)
      host.Pause(kTimeForWitnesses);
  }
  return absl::AbortedError(
      "the other masters came and went during the recovery; see 'mesos "
      "status', and run the command again");
}

}  // namespace quorate::log_tool
