#include "prod/cmd/mesos/hosts/leave_command.h"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "core/cli/drain/drain_client.h"
#include "core/cli/table.h"
#include "core/client/hosts.h"
#include "core/client/volumes.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/drain_command.h"
#include "prod/cmd/mesos/hosts/host_files.h"
#include "prod/cmd/mesos/hosts/own_cluster.h"
#include "prod/cmd/mesos/hosts/units.h"

namespace quorate::prod {
namespace {

using Goal = log_tool::ReplicaChange::Goal;
using client::JoinedHost;

constexpr char kLeaveUsage[] = R"(usage: mesos leave [flags] [HOST]

Takes this host out of its cluster: moves its services to other agents, removes
it from the replicated logs, revokes it, stops its units, and removes its
settings and keys. Its data is moved aside in /var/lib. It refuses to break a
quorum or to strand a volume. If it is interrupted, run it again.

With HOST, a name or an address from 'mesos hosts', it removes that agent, or
that dead master. Only a master host can remove a master.

  --dead            the host's agent is down for good; its tasks are given up
  --leave_volumes   go on although the host has volumes; their apps stay down
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --force           only clear this host and kill its tasks, without asking the
                    cluster: for a host that was removed, or the last one. Its
                    keys are moved aside too
)";

struct LeaveFlags {
  bool dead = false;
  bool leave_volumes = false;
  bool force = false;
  std::optional<io::Duration> wait;
};

void RequireOk(Session& session, const absl::Status& status,
               absl::string_view advice = "") {
  if (!status.ok()) session.Fail(absl::StrCat(status.message(), advice));
}

// A profile may name another cluster, which must not decide about this host.
void RequireOwnCluster(Session& session, const LocalMember& member) {
  const char* const file = std::getenv("LIBPROCESS_SSL_CA_FILE");
  if (file == nullptr || ReadSmallFile(file).value_or("") != member.authority) {
    session.Fail(
        "the profile or the variables in use are not for this host's cluster; "
        "choose another --profile, or set them aside");
  }
}

absl::StatusOr<std::vector<JoinedHost>> AskForHosts(Session& session) {
  const auto list = session.AskMaster<client::HostList>({.target = "/hosts"});
  RETURN_IF_ERROR(list.status());
  return list->hosts;
}

// Only Marathon knows all volumes, so this waits for it through a failover.
void RequireNoVolumesOn(Session& session, const JoinedHost& host) {
  std::set<std::string> agents(host.agent_ids.begin(), host.agent_ids.end());
  const absl::Status known = AwaitAvailable(session, [&]() -> absl::Status {
    const auto list = session.AskMarathon<client::VolumeList>(
        {.target = "/v2/quorate/volumes"});
    RETURN_IF_ERROR(list.status());
    // The masters forget an agent that has shut down or was away for long.
    for (const client::VolumeRecord& volume : list->volumes) {
      if (volume.host == host.ip || volume.host == host.name)
        agents.insert(volume.agent_id);
    }
    return absl::OkStatus();
  });
  RequireOk(
      session, known,
      "\nThe host's volumes are unknown; --leave_volumes goes on regardless.");
  for (const std::string& id : agents) RequireNoVolumes(session, id);
}

void EmptyHost(Session& session, const JoinedHost& host,
               const LeaveFlags& flags) {
  if (host.connected && flags.dead) {
    session.Fail(host.name +
                 " is not dead: its agent is connected; omit --dead, or wait a "
                 "minute if the host has only just failed");
  }
  if (!host.connected && !host.agent_ids.empty() && !flags.dead) {
    session.Fail(absl::StrCat(
        "the agent of ", host.name,
        " is not connected, and may still run tasks; start it, or add --dead "
        "to give them up"));
  }
  if (!flags.leave_volumes) RequireNoVolumesOn(session, host);
  if (!host.connected) return;
  for (const std::string& id : host.agent_ids) {
    const auto agent =
        cli::DecodeAgentReport(session.Master(cli::ReportRequest(id)));
    if (absl::IsNotFound(agent.status())) continue;  // An earlier identity.
    if (session.Check(agent).connected) EmptyAgent(session, id, flags.wait);
  }
  // A volume may have been made just before the agent was deactivated.
  if (!flags.leave_volumes) RequireNoVolumesOn(session, host);
}

// A host that knows only the leaving master would lose the cluster.
absl::Status CheckMastersKnown(Session& session, const std::string& leaving) {
  const auto all = AskForHosts(session);
  RETURN_IF_ERROR(all.status());
  for (const JoinedHost& host : *all) {
    if (host.connected && !host.knows_masters && host.name != leaving) {
      return absl::UnavailableError(
          host.name +
          " has not learned the current masters; start mesos-renew there");
    }
  }
  return absl::OkStatus();
}

// Otherwise `mesos status` would miss the host's load balancer for an hour.
void RetireBalancer(Session& session, const JoinedHost& host,
                    const std::vector<io::Endpoint>& masters) {
  std::vector<io::Endpoint> marathons;
  for (const io::Endpoint& master : masters) {
    if (master.ip != host.ip)
      marathons.push_back({master.ip, hosts::kMarathonPort});
  }
  Session::Client marathon(session.loop(), session.environment().network(),
                           marathons, session.framework_timeout(),
                           session.authorization());
  const http::Request request{
      .method = "DELETE",
      .target = absl::StrCat("/v2/quorate/balancers/", host.name, "-external")};
  const absl::Status retired = AwaitAvailable(
      session, [&] { return session.Send(marathon, request).status(); });
  if (retired.ok()) return;
  session.Note(absl::StrCat(
      "'mesos status' may miss the host's load balancer for an hour: ",
      retired.message()));
}

void RemoveMaster(Session& session, const JoinedHost& host,
                  const std::optional<LocalMember>& member,
                  const LeaveFlags& flags) {
  if (!member || member->role != hosts::Role::kMaster) {
    session.Fail(host.name + " is a master; run this as root on a master host");
  }
  RequireOwnCluster(session, *member);
  if (host.ip != member->identity.enrollment.ip && !flags.dead) {
    session.Fail(host.name +
                 " is a master; run 'mesos leave' there, or add --dead if it "
                 "is down for good");
  }
  OwnCluster cluster(session, member->masters);
  RequireOk(session, cluster.ChangeLogs(Goal::kCheckRemoval, host.ip),
            member->masters.size() == 1
                ? "\nTo end the cluster, use 'mesos leave --force'."
                : "");
  EmptyHost(session, host, flags);
  RequireOk(session, AwaitAvailable(session, [&] {
              return CheckMastersKnown(session, host.name);
            }));
  session.Progress("leaving the logs of the masters, Marathon and Chronos");
  RequireOk(session, cluster.ChangeLogs(Goal::kRemove, host.ip),
            "\nLeave the host as it is, and run the command again.");
  RetireBalancer(session, host, member->masters);
}

// Returns false if the cluster has no host with this name or address.
bool RemoveHost(Session& session, const std::string& name,
                const std::optional<LocalMember>& member,
                const LeaveFlags& flags) {
  absl::StatusOr<std::vector<JoinedHost>> all;
  RequireOk(
      session,
      AwaitAvailable(session,
                     [&] {
                       all = AskForHosts(session);
                       return all.status();
                     }),
      "\nRemoving a host needs a leader and an administrator's login. 'mesos "
      "leave --force' clears only this host.");
  const auto host = std::ranges::find_if(*all, [&](const JoinedHost& one) {
    return one.name == name || one.ip == name;
  });
  if (host == all->end()) return false;
  if (host->role == hosts::RoleName(hosts::Role::kMaster)) {
    RemoveMaster(session, *host, member, flags);
  } else {
    EmptyHost(session, *host, flags);
  }
  const http::Request removal{
      .method = "DELETE",
      .target = "/hosts/" + http::PercentEncode(host->name)};
  RequireOk(session, AwaitAvailable(session, [&] {
              return session.Master(removal).status();
            }));
  return true;
}

// Returns a sentence that says where the data is.
std::string LeaveThisHost(Session& session, const LeaveFlags& flags) {
  const UniqueFd lock = session.Check(LockHost());
  const std::optional<LocalMember> member = session.Check(ReadLocalMember());
  if (!member) {
    session.Fail(
        "this host is in no cluster of 'mesos init' or 'mesos join'; to remove "
        "another host, name it");
  }
  const hosts::Enrollment& host = member->identity.enrollment;
  if (!flags.force && !PathExists(KeyPath(kLeavingFile))) {
    RequireOwnCluster(session, *member);
    if (session.authorization().empty()) {
      session.Fail(absl::StrCat(
          "an agent's host may not move services; run 'mesos leave ", host.name,
          "' on a master host, or 'mesos login' here. Once the host is "
          "removed, "
          "'mesos leave --force' clears it"));
    }
    // Its name may have been given to another host since it was removed.
    if (!RemoveHost(session, host.ip, member, flags)) {
      session.Progress("the cluster has already removed this host");
    }
  }
  // After --force, these keys may be the only ones that open the stored
  // secrets.
  RequireOk(session, InstallKeys({{kLeavingFile, flags.force ? "force" : ""}}));
  const bool keep_keys =
      !session.Check(ReadSmallFile(KeyPath(kLeavingFile))).empty();
  const std::string archive =
      kArchivePrefix +
      absl::FormatTime("%Y%m%d-%H%M%S", absl::Now(), absl::UTCTimeZone());
  RequireOk(session, StopUnits(session, member->role));
  RequireOk(session, RemoveHostFiles(member->role, archive, keep_keys));
  return absl::StrCat(
      host.name, " has left. Its data is in /var/lib/*/", archive,
      keep_keys ? absl::StrCat(", and its keys are in ",
                               hosts::kDefaultDirectory, ".", archive)
                : "");
}

}  // namespace

void LeaveCluster(Session& session) {
  LeaveFlags flags;
  session.AddFlag(&flags.dead, "dead");
  session.AddFlag(&flags.leave_volumes, "leave_volumes");
  session.AddFlag(&flags.force, "force");
  session.AddFlag(&flags.wait, "wait");
  const std::vector<std::string> words = session.Parse({kLeaveUsage, 0, 1});
  if (flags.force &&
      (!words.empty() || flags.dead || flags.leave_volumes || flags.wait)) {
    session.FailUsage("--force clears only this host, and takes nothing else");
  }
  const std::optional<LocalMember> member = session.Check(ReadLocalMember());
  std::string result;
  if (words.empty() ||
      (member && (words[0] == member->identity.enrollment.name ||
                  words[0] == member->identity.enrollment.ip))) {
    result = LeaveThisHost(session, flags);
  } else if (RemoveHost(session, words[0], member, flags)) {
    result = words[0] +
             " was removed. Before it is used again, run 'mesos leave --force' "
             "there.";
  } else {
    session.Fail(absl::StrCat("the cluster has no host '",
                              cli::Printable(words[0]),
                              "'; see 'mesos hosts'"));
  }
  session.Show(
      json::Value(json::Value::Object{{"message", json::Value(result)}}),
      {result});
}

}  // namespace quorate::prod
