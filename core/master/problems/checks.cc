#include "core/master/problems/checks.h"

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/base/build/release.h"
#include "core/base/json/value.h"
#include "core/coordination/registry/records.h"
#include "core/master/hosts/host_authority.h"
#include "core/master/hosts/host_table.h"
#include "core/master/problems/cluster_backups.h"
#include "core/master/routing/protected_changes.h"
#include "core/master/state/events.h"
#include "core/master/state/host_records.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/problems/tracker.h"
#include "core/protocol/wire/followers.h"

namespace quorate::master {
namespace {

using problems::Problem;
using enum problems::Severity;

// An agent or a master that restarts is back within this time.
constexpr io::Duration kRestartGrace = std::chrono::seconds(8);
constexpr io::Duration kMaxClockOffset = std::chrono::seconds(10);
// A delayed pong looks like a slow clock until the next one arrives.
constexpr io::Duration kClockGrace = std::chrono::seconds(20);
constexpr io::Duration kCertificateNotice = std::chrono::days(7);

std::string Roughly(io::Duration time) {
  return absl::FormatDuration(
      absl::Seconds(std::abs(time / std::chrono::seconds(1))));
}

Problem AboutHost(const char* kind, const std::string& name,
                  std::string summary, std::string remedy) {
  return {.kind = kind,
          .subject = "host:" + name,
          .summary = std::move(summary),
          .remedy = std::move(remedy),
          .host = name};
}

std::string NameOfAgent(const Context& context, const Agent& agent) {
  return HostNameAt(context.registry->state(), agent.info.hostname());
}

bool Answers(const Agent& agent) {
  return agent.connected() && !agent.suspected && agent.missed_pings == 0;
}

bool IsDrained(const registry::RegistryState& state, const std::string& id) {
  const auto entry = state.deactivations().find(id);
  return entry != state.deactivations().end() &&
         entry->second.drain_info().state() == mesos::v1::DRAINED;
}

// `name` is empty for an unreachable agent that has not joined with a token.
// A host is drained so that it can be switched off, so that is only a warning.
Problem HostDown(const registry::RegistryState& state,
                 const std::string& agent_id, const std::string& name,
                 bool joined, io::Duration grace) {
  const std::string& shown = name.empty() ? agent_id : name;
  const bool is_drained = IsDrained(state, agent_id);
  Problem problem = AboutHost(
      is_drained ? problems::kHostDrained : problems::kHostDown, shown,
      absl::StrCat(name.empty() ? "agent " : "the agent on ", shown,
                   is_drained ? " is drained, and switched off or silent"
                              : " does not answer"),
      absl::StrCat(
          is_drained
              ? "after its maintenance, start the host and reactivate it; only "
                "if it will never return, restore any "
              : "start the host and its mesos-agent; if it is lost, restore "
                "any ",
          "volumes that it has, and run ",
          joined ? problems::Advice(problems::Remedy::kRemoveDeadHost, name)
                 : problems::Advice(problems::Remedy::kGiveUpAgent, agent_id)));
  problem.severity = is_drained ? kWarning : kCritical;
  problem.grace = grace;
  if (!joined) problem.part = agent_id;
  return problem;
}

void AddDeadHosts(Context& context, const std::vector<problems::Entry>& known,
                  ProblemList& out) {
  const registry::RegistryState& state = context.registry->state();
  std::map<std::string, std::string> joined;  // Names, by agent id.
  std::set<std::string> alive;
  for (const auto& [name, ids] : AgentsByHost(state)) {
    for (const std::string& id : ids) {
      joined[id] = name;
      const Agent* agent = context.cluster.FindAgent(id);
      if (agent != nullptr && Answers(*agent)) alive.insert(name);
    }
  }
  const auto add = [&](const std::string& id, const std::string& hostname,
                       io::Duration grace) {
    const auto host = joined.find(id);
    if (host == joined.end())
      return out.push_back(HostDown(state, id, hostname, false, grace));
    if (!alive.contains(host->second))
      out.push_back(HostDown(state, id, host->second, true, grace));
  };
  for (const auto& [id, agent] : context.cluster.agents()) {
    if (Answers(*agent)) continue;
    add(id, agent->info.hostname(),
        agent->suspected || agent->connected() ? io::Duration()
                                               : kRestartGrace);
  }
  for (const auto& [id, agent] : context.cluster.recovered_agents())
    add(id, agent.info.hostname(), kRestartGrace);
  // The registry forgets the host name of an unreachable agent.
  std::map<std::string, std::string> names;
  for (const problems::Entry& each : known) {
    const std::string id = each.id().substr(each.id().rfind(':') + 1);
    if (problems::IsSilentHost(each.kind()) && each.host() != id)
      names[id] = each.host();
  }
  for (const auto& [id, agent] : state.unreachable()) add(id, names[id], {});
}

// A joined host has no agent in the registry if none has ever registered, or if
// a release up to 3.3 has pruned it. A host that joined less than two weeks ago
// may still be joining, and the logs miss a master's host.
void AddHostsWithoutAgent(Context& context, ProblemList& out) {
  const registry::RegistryState& state = context.registry->state();
  const auto agents = AgentsByHost(state);
  std::set<std::string> in_maintenance;
  for (const auto& machine : state.maintenance().down())
    in_maintenance.insert({machine.ip(), machine.hostname()});
  for (const auto& [name, host] : state.hosts()) {
    const io::WallTime joined(io::Duration(host.joined().nanoseconds()));
    if (host.has_removed() || host.master() || agents.contains(name) ||
        in_maintenance.contains(host.ip()) ||
        context.clock().WallNow() < joined + std::chrono::weeks(2))
      continue;
    out.push_back(HostDown(state, "", name, true, std::chrono::minutes(1)));
  }
}

void AddConditions(Context& context, const Agent& agent, ProblemList& out) {
  if (agent.full_disk) {
    const std::string name = NameOfAgent(context, agent);
    out.push_back(AboutHost(
        "disk_full", name,
        absl::StrCat("the disk of ", name,
                     " is full: ", agent.full_disk->shortage()),
        "make space; 'mesos agents' names the task that uses the most"));
    out.back().severity = kCritical;
  } else if (agent.condition.has_filling_disk()) {
    const std::string name = NameOfAgent(context, agent);
    out.push_back(
        AboutHost("disk_filling", name,
                  absl::StrCat("the disk of ", name,
                               " is filling: ", agent.condition.filling_disk()),
                  "make space, or move volumes away with 'mesos volume move'"));
  }
}

// The leader's clock may be the wrong one, so the median counts as right.
void AddClocks(Context& context, ProblemList& out) {
  std::map<std::string, io::Duration> offsets = {{context.info.hostname(), {}}};
  for (const auto& [id, agent] : context.cluster.agents()) {
    if (!agent->condition.has_wall_time_ns() || !Answers(*agent)) continue;
    offsets[agent->info.hostname()] = agent->clock_offset;
  }
  std::vector<std::pair<io::Duration, std::string>> clocks;
  clocks.reserve(offsets.size() + 1);
  for (const auto& [host, offset] : offsets) clocks.emplace_back(offset, host);
  if (std::chrono::abs(offsets.at(context.info.hostname())) > kMaxClockOffset)
    clocks.emplace_back(io::Duration(), context.info.hostname());
  std::ranges::sort(clocks);
  // Of two medians, the one that is closer to the leader's clock is taken.
  const io::Duration median =
      std::clamp(io::Duration(), clocks[(clocks.size() - 1) / 2].first,
                 clocks[clocks.size() / 2].first);
  for (const auto& [offset, host] : clocks) {
    if (std::chrono::abs(offset - median) <= kMaxClockOffset) continue;
    const std::string name = HostNameAt(context.registry->state(), host);
    out.push_back(AboutHost(
        "clock", name,
        absl::StrCat("the clock of ", name, " is ", Roughly(offset - median),
                     offset > median ? " ahead of" : " behind", " the others"),
        "run 'timedatectl set-ntp true' on each host"));
    out.back().grace = kClockGrace;
  }
}

// Only an agent can say that these have ended, so they stay while it is silent.
void KeepReportsOfDeadHosts(const std::vector<problems::Entry>& known,
                            ProblemList& out) {
  constexpr absl::string_view kReportedKinds[] = {"disk_full", "disk_filling",
                                                  "clock", "host_certificate",
                                                  "certificate_expiring"};
  std::set<std::string> dead;
  for (const Problem& each : out) {
    if (problems::IsSilentHost(each.kind)) dead.insert(each.host);
  }
  for (const problems::Entry& each : known) {
    if (!dead.contains(each.host()) || !each.source().empty() ||
        std::ranges::count(kReportedKinds, each.kind()) == 0)
      continue;
    out.push_back(AboutHost(each.kind().c_str(), each.host(), each.summary(),
                            each.remedy()));
    if (each.critical()) out.back().severity = kCritical;
  }
}

// Marathon and Chronos subscribe under a new id after they have lost their
// state. The tasks of the old id then run on, and nobody looks after them.
void AddAbandonedFrameworks(Context& context, ProblemList& out) {
  std::set<std::pair<std::string, std::string>> connected;
  for (const auto& [id, framework] : context.cluster.frameworks()) {
    if (framework->connected())
      connected.emplace(framework->info.name(), framework->info.principal());
  }
  for (const auto& [id, framework] : context.cluster.frameworks()) {
    const std::string& name = framework->info.name();
    if (framework->connected() || framework->tasks.empty() ||
        !connected.contains({name, framework->info.principal()}))
      continue;
    out.push_back(
        {.kind = "framework_abandoned",
         .subject = "cluster",
         .summary = absl::StrCat(name,
                                 " runs under a new id, and its former "
                                 "framework ",
                                 id, " still has ", framework->tasks.size(),
                                 " of the tasks"),
         .remedy = absl::StrCat(
             "restore its backup, or end those tasks with 'curl -L -d "
             "frameworkId=",
             id, " ", context.info.hostname(), ":", context.info.port(),
             "/teardown'"),
         .part = id,
         .grace = kRestartGrace});
  }
}

}  // namespace

int64_t UnixSecondsOf(Context& context) {
  return context.clock().WallNow().time_since_epoch() / std::chrono::seconds(1);
}

void AddHostProblems(Context& context,
                     const std::vector<problems::Entry>& known,
                     ProblemList& out) {
  AddDeadHosts(context, known, out);
  AddHostsWithoutAgent(context, out);
  KeepReportsOfDeadHosts(known, out);
  for (const auto& [id, agent] : context.cluster.agents())
    AddConditions(context, *agent, out);
  AddClocks(context, out);
  AddOverdueBackups(context, out);
  AddAbandonedFrameworks(context, out);
}

void AddCertificateProblems(Context& context, const HostAuthority& authority,
                            ProblemList& out) {
  const auto check = [&](const std::string& host,
                         const io::CertificateExpiry& expiry) {
    // A host that has joined renews its certificate long before this.
    const io::Duration notice =
        authority.enabled()
            ? std::min(kCertificateNotice, authority.shared().lifetime / 10)
            : std::max(kCertificateNotice, monitoring::NoticeOf(expiry));
    const io::Duration left =
        std::max(expiry.time, io::WallTime()) - context.clock().WallNow();
    if (left > notice) return;
    const std::string name = HostNameAt(context.registry->state(), host);
    out.push_back(AboutHost(
        left > kCertificateNotice ? "certificate_expiring" : "host_certificate",
        name,
        absl::StrCat("the TLS certificate of ", name,
                     left > io::Duration() ? " expires in " + Roughly(left)
                                           : " has expired"),
        authority.enabled() ? "see 'journalctl -u mesos-renew' there"
                            : "replace the file"));
  };
  if (const auto own = io::FirstExpiryOf(context.environment.network()))
    check(context.info.hostname(), *own);
  for (const auto& [id, agent] : context.cluster.agents()) {
    if (!agent->condition.has_certificate_end_ns()) continue;
    check(
        agent->info.hostname(),
        {io::WallTime(io::Duration(agent->condition.certificate_end_ns())), "",
         io::WallTime(io::Duration(agent->condition.certificate_begin_ns()))});
  }
}

// Releases 3.1 to 3.5 share a protocol version, so no handshake refuses them.
void AddReleaseProblems(Context& context, const HostTable& table,
                        ProblemList& out) {
  const auto& joined = context.registry->state().hosts();
  // A remedy continues the summary's sentence.
  std::string remedy(absl::StripSuffix(UpgradePathAdvice(), "."));
  remedy[0] = absl::ascii_tolower(remedy[0]);
  for (const auto& [name, report] : table.reports()) {
    const auto host = joined.find(name);
    if (host == joined.end() || host->second.has_removed()) continue;
    // Only Quorate reports here, and its early releases did not name
    // themselves.
    if (!report.release.empty() && !IsReleaseTooOld(report.release)) continue;
    out.push_back(AboutHost(
        "release_too_old", name,
        absl::StrCat(
            name, " runs Quorate ",
            report.release.empty() ? "of an unknown release" : report.release,
            ", but ", kRelease, " works beside nothing older than ",
            kPreviousRelease),
        remedy));
  }
}

// A person's login, a follower's token and a short one are meant to lapse.
void AddTokenProblems(Context& context, ProblemList& out) {
  for (const auto& [id, token] : context.registry->state().tokens()) {
    const io::WallTime end = ToWallTime(token.expires());
    const io::Duration life = end - ToWallTime(token.created());
    const io::Duration left = end - context.clock().WallNow();
    if (left > life / 5 || left <= io::Duration() ||
        life <= std::chrono::weeks(1) || token.description() == kPlainLogin ||
        token.principal().starts_with(wire::kFollowerPrefix))
      continue;
    out.push_back(
        {.kind = "token_expiring",
         .subject = "cluster",
         .summary = absl::StrCat("the token '", token.description(), "' of ",
                                 token.principal(), " expires at ",
                                 TimeText(token.expires())),
         .remedy = "replace it wherever it is used, and then run " +
                   problems::Advice(problems::Remedy::kRevokeToken, id),
         .part = id});
  }
}

void AddQuorumProblems(Context& context, const QuorumReport& report,
                       ProblemList& out) {
  for (const QuorumReport::Problem& each : report.problems) {
    if (each.severity == QuorumReport::Severity::kNote ||
        each.kind == "certificate")
      continue;
    const bool critical = each.severity == QuorumReport::Severity::kCritical;
    const std::string address = problems::WithoutPort(each.master);
    const std::string name = HostNameAt(context.registry->state(), address);
    out.push_back(
        {.kind = critical ? "log_unavailable" : "log_member",
         .subject = "log:masters",
         .severity = critical ? kCritical : kWarning,
         .summary = absl::StrCat(
             "master ", name == address ? each.master : name, ": ", each.what),
         .remedy = each.remedy,
         .part = each.master,
         .host = name,
         .grace = kRestartGrace});
  }
}

void AddNetworkProblems(const std::string& report, ProblemList& out) {
  const json::Value parsed = json::Parse(report).value();
  for (const json::Value& each : parsed["problems"].items()) {
    const std::pair<std::string, std::string> text =
        absl::StrSplit(each.AsString(), absl::MaxSplits("; ", 1));
    // The grace outlasts the time until a dead peer is known to be dead.
    out.push_back(
        {.kind = "network",
         .subject = "network",
         .severity = kCritical,
         .summary = text.first,
         .remedy = text.second.empty()
                       ? "see the logs of that agent and of the leading master"
                       : text.second,
         // A cause may differ with each attempt, and would restart the grace.
         .part = text.first.substr(0, text.first.find(": ")),
         .grace = 2 * kRestartGrace});
  }
}

}  // namespace quorate::master
