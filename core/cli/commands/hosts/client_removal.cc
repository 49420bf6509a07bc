#include "core/cli/commands/hosts/client_removal.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/drain_command.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/drain/drain_client.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

using Goal = log_tool::ReplicaChange::Goal;
using client::JoinedHost;

// Only Marathon knows all volumes, so this waits for it through a failover.
void RequireNoVolumesOn(Session& session, const JoinedHost& host) {
  std::set<std::string> agents(host.agent_ids.begin(), host.agent_ids.end());
  const absl::Status known = AwaitAvailable(session, [&]() -> absl::Status {
    const auto list = session.AskMarathon<answers::VolumeList>(
        {.target = "/v2/quorate/volumes"});
    RETURN_IF_ERROR(list.status());
    // The masters forget an agent that has shut down or was away for long.
    for (const answers::Volume& volume : list->volumes()) {
      if (HostOf(volume) == host.ip || HostOf(volume) == host.name)
        agents.insert(volume.agent_id());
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
    const auto agent = DecodeAgentReport(session.Master(ReportRequest(id)));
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

void RemoveMaster(Session& session, const JoinedHost& host,
                  const std::optional<LocalMember>& member,
                  const LeaveFlags& flags) {
  if (!member || member->role != hosts::Role::kMaster) {
    session.Fail(host.name + " is a master; run this as root on a master host");
  }
  RequireOwnCluster(session, *member);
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
  RetireReporter(session, host.name + "-external", host.ip, member->masters);
}

}  // namespace

void RetireReporter(Session& session, const std::string& name,
                    const std::string& former_ip,
                    const std::vector<io::Endpoint>& masters) {
  std::vector<io::Endpoint> marathons;
  for (const io::Endpoint& master : masters) {
    if (master.ip != former_ip)
      marathons.push_back({master.ip, hosts::kMarathonPort});
  }
  Session::Client marathon(session.clock(), session.environment().network(),
                           marathons, session.framework_timeout(),
                           session.authorization());
  const http::Request request{.method = "DELETE",
                              .target = "/v2/quorate/balancers/" + name};
  const absl::Status retired = AwaitAvailable(
      session, [&] { return session.Send(marathon, request).status(); });
  if (retired.ok()) return;
  session.Note(
      absl::StrCat("'mesos status' may miss ", name, " until ",
                   problems::Advice(problems::Remedy::kForgetBalancer, name),
                   " is run: ", retired.message()));
}

void RemoveFromClient(Session& session, const JoinedHost& host,
                      const LeaveFlags& flags) {
  if (host.role == hosts::RoleName(hosts::Role::kMaster)) {
    RemoveMaster(session, host, session.Check(ReadLocalMember(session.host())),
                 flags);
  } else {
    EmptyHost(session, host, flags);
  }
  const http::Request removal{
      .method = "DELETE", .target = "/hosts/" + http::PercentEncode(host.name)};
  RequireOk(session, AwaitAvailable(session, [&] {
              return session.Master(removal).status();
            }));
}

void RequireOk(Session& session, const absl::Status& status,
               absl::string_view advice) {
  if (!status.ok()) session.Fail(absl::StrCat(status.message(), advice));
}

// A profile may name another cluster, which must not decide about this host.
void RequireOwnCluster(Session& session, const LocalMember& member) {
  const auto file = session.host().Variable("LIBPROCESS_SSL_CA_FILE");
  if (!file ||
      session.host().ReadFile(*file).value_or("") != member.authority) {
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

}  // namespace quorate::cli::commands
