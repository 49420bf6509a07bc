#include "core/cli/commands/hosts/leave_command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/hosts/client_removal.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/commands/hosts/units.h"
#include "core/cli/commands/operations_command.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

using client::JoinedHost;

constexpr char kLeaveUsage[] = R"(usage: mesos leave [flags] [HOST]
example: sudo mesos leave --move-volumes

Takes this host out of its cluster: moves its services to other hosts, removes
it from the replicated logs, revokes it, stops its units, and removes its
settings and keys. Its data is moved aside in /var/lib. It refuses to break a
quorum or to strand a volume. The masters go on if the command is interrupted;
see 'mesos operations', and run it again to clear this host.

With HOST, a name or an address from 'mesos hosts', it removes that host; a
master must be dead for this.

  --dead            the host is down for good; its instances are given up
  --move-volumes    first move its volumes, with their services, to other hosts
  --leave-volumes   go on although the host has volumes; their services stay
                    down
  --wait=TIME       exit with 3 if the moves take longer; they go on
  --force           only clear this host and kill its instances, without asking
                    the cluster: for a host that was removed, or the last one.
                    Its keys are moved aside too. On a terminal, it warns first
  --trial           clear this host of a trial, and delete its data and keys;
                    any other host refuses
)";

// Returns false if the cluster has no host with this name or address.
bool RemoveHost(Session& session, const std::string& name, bool is_this_host,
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
      "leave --force' clears only this host. If a majority of the masters is "
      "lost, first run 'mesos recover'.");
  const auto host = std::ranges::find_if(*all, [&](const JoinedHost& one) {
    return one.name == name || one.ip == name;
  });
  if (host == all->end()) return false;
  // Only the host itself can stop its units and delete the cluster's keys.
  if (host->role == hosts::RoleName(hosts::Role::kMaster) && !flags.dead &&
      !is_this_host) {
    session.Fail(host->name +
                 " is a master; run 'mesos leave' there, or add --dead if it "
                 "is down for good");
  }
  const answers::Operation removal =
      RunOnMaster(session,
                  {{"leave", json::Value(host->name)},
                   {"dead", json::Value(flags.dead)},
                   {"move_volumes", json::Value(flags.move_volumes)},
                   {"leave_volumes", json::Value(flags.leave_volumes)}},
                  {.wait = flags.wait});
  if (removal.state() == "unsupported" && !flags.move_volumes) {
    session.Note(
        "not every server can take part in a stored removal, so this command "
        "runs the steps; if it is interrupted, run it again");
    RemoveFromClient(session, *host, flags);
  } else {
    RequireNoFailure(session, removal);
  }
  if (host->role == hosts::RoleName(hosts::Role::kMaster)) {
    session.Note(host->name +
                 " knew the cluster's keys; 'mesos keys rotate' on a master "
                 "replaces them");
  }
  return true;
}

LocalMember RequireMember(Session& session) {
  std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!member) {
    session.Fail(
        "this host is in no cluster of 'mesos init' or 'mesos join'; to remove "
        "another host, name it");
  }
  return *std::move(member);
}

// A user who cannot lock this host may still remove another one.
bool FinishRemovalOfKeys(Session& session) {
  const auto lock = LockHost(session.host());
  return lock.ok() && session.Check(RemoveDraftKeys(session.host()));
}

// The keys go last, so that a repeated command still knows the trial.
std::string EndTrialHere(Session& session) {
  const auto lock = session.Check(LockHost(session.host()));
  const LocalMember member = RequireMember(session);
  const std::string& name = member.identity.enrollment.name;
  if (!HasKeyFile(session, kTrialFile)) {
    session.Fail(name +
                 " is not marked as a host of a trial, so nothing was changed; "
                 "a trial that release 3.4 has made needs --force");
  }
  RequireOk(session, InstallKeys(session.host(), {{kLeavingFile, ""}}));
  RequireOk(session, StopUnits(session, member.role));
  const auto kept =
      session.Check(DeleteDataOfTrial(session.host(), member.role));
  RequireOk(session, RemoveHostFiles(session.host(), member.role, "",
                                     /*keep_keys=*/false));
  if (kept.empty())
    return name + " has left the trial. Its data and keys are deleted.";
  return absl::StrCat(name,
                      " has left the trial. Its keys and data are deleted, "
                      "except for any in these paths, which are older: ",
                      Printable(absl::StrJoin(kept, ", ")));
}

// --force asks no master, so it cannot know what depends on this host. A
// question would stop the scripts that run it on a terminal, so it only pauses.
void WarnOfForce(Session& session, const LocalMember& member) {
  if (!session.shell().IsInteractive() || HasKeyFile(session, kTrialFile) ||
      std::ranges::none_of(session.Check(ReadUnits(session, member.role)),
                           &UnitState::running))
    return;
  session.Note(absl::StrCat(
      "warning: ", member.identity.enrollment.name,
      " runs in a cluster, and is not marked as a trial. --force kills its "
      "instances",
      member.role == hosts::Role::kMaster
          ? ", and can leave the masters without a quorum"
          : "",
      ".\nPress Ctrl-C within 15 s to cancel."));
  session.Sleep(std::chrono::seconds(15));
}

// Returns a sentence that says where the data is.
std::string LeaveThisHost(Session& session, const LeaveFlags& flags) {
  const auto lock = session.Check(LockHost(session.host()));
  const LocalMember member = RequireMember(session);
  const hosts::Enrollment& host = member.identity.enrollment;
  if (flags.force) WarnOfForce(session, member);
  if (!flags.force && !HasKeyFile(session, kLeavingFile)) {
    RequireOwnCluster(session, member);
    if (session.authorization().empty()) {
      session.Fail(absl::StrCat(
          "an agent's host may not move services; run ",
          problems::Advice(problems::Remedy::kRemoveHost, host.name),
          " on a master host, or 'mesos login' here. Once the host is "
          "removed, "
          "'mesos leave --force' clears it"));
    }
    // Its name may have been given to another host since it was removed.
    if (!RemoveHost(session, host.ip, /*is_this_host=*/true, flags)) {
      session.Progress("the cluster has already removed this host");
    }
  }
  // After --force, these keys may be the only ones that open the stored
  // secrets.
  RequireOk(session, InstallKeys(session.host(),
                                 {{kLeavingFile, flags.force ? "force" : ""}}));
  const bool keep_keys =
      !session.Check(session.host().ReadFile(KeyPath(kLeavingFile))).empty();
  // A repeated command uses the same name.
  const std::string archive =
      kArchivePrefix +
      TimeInName(
          session.Check(session.host().disk().Stat(KeyPath(kLeavingFile)))
              .modified);
  RequireOk(session, StopUnits(session, member.role));
  RequireOk(session,
            RemoveHostFiles(session.host(), member.role, archive, keep_keys));
  return absl::StrCat(
      host.name, " has left. Its data is in /var/lib/*/", archive,
      keep_keys ? absl::StrCat(", and its keys are in ",
                               hosts::kDefaultDirectory, ".", archive)
                : "");
}

}  // namespace

void LeaveCluster(Session& session) {
  LeaveFlags flags;
  bool trial = false;
  session.AddFlag(&trial, "trial");
  session.AddFlag(&flags.dead, "dead");
  session.AddFlag(&flags.leave_volumes, "leave_volumes");
  session.AddFlag(&flags.move_volumes, "move_volumes");
  session.AddFlag(&flags.force, "force");
  session.AddFlag(&flags.wait, "wait");
  const std::vector<std::string> words = session.Parse({kLeaveUsage, 0, 1});
  if ((flags.force || trial) &&
      (!words.empty() || flags.dead || flags.leave_volumes ||
       flags.move_volumes || flags.wait || (flags.force && trial))) {
    session.FailUsage(
        absl::StrCat(trial ? "--trial" : "--force",
                     " clears only this host, and takes nothing else"));
  }
  const std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  std::string result;
  // The last step of an earlier command may have been interrupted.
  if (!member && FinishRemovalOfKeys(session) &&
      (words.empty() ||
       words[0] == absl::AsciiStrToLower(session.host().Name()))) {
    result = "This host is in no cluster. Its remaining keys are deleted.";
  } else if (trial) {
    result = EndTrialHere(session);
  } else if (words.empty() ||
             (member && (words[0] == member->identity.enrollment.name ||
                         words[0] == member->identity.enrollment.ip))) {
    result = LeaveThisHost(session, flags);
  } else if (RemoveHost(session, words[0], /*is_this_host=*/false, flags)) {
    result = words[0] +
             " was removed. Before it is used again, run 'mesos leave --force' "
             "there.";
  } else {
    session.Fail(absl::StrCat("the cluster has no host '", Printable(words[0]),
                              "'; see 'mesos hosts'"));
  }
  session.Show(
      json::Value(json::Value::Object{{"message", json::Value(result)}}),
      {result});
}

}  // namespace quorate::cli::commands
