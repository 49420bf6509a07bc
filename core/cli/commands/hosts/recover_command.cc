#include "core/cli/commands/hosts/recover_command.h"

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/outdated_logs.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/commands/hosts/units.h"
#include "core/hosts/setting_values.h"
#include "core/log/hosts/loss_acceptance.h"
#include "core/log/hosts/majority_recovery.h"
#include "core/log/tool/offline.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/problems/remedies.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::cli::commands {
namespace {

using log_tool::RecoveryStep;

constexpr char kRecoverUsage[] = R"(usage: mesos recover [--yes]
example: sudo mesos recover

Revives a cluster that has lost a majority of its masters. Run it as root on ONE
surviving master host, which becomes the only member of the logs of the masters,
Marathon and Chronos. It first says what may be lost. Services keep running. It
refuses while a host that it reaches still sees the other masters lead, and
exits with 3 if a running host does not follow the recovered master.

On a former master of a cluster that was recovered elsewhere, it sets the
outdated logs aside, lists the changes that only they have, and makes the host a
master again.

On a host that has given way to a copy of itself, it revives this host's
history, once the copy is switched off.

After master hosts were reverted to a snapshot, it accepts the loss of the later
changes, which 'mesos status' reports. Start all other master hosts first.

It leaves a log alone that works. If it is interrupted, run it again.

  --yes   do not ask; without a terminal, nothing is given up without this
)";

struct SeenLeaders {
  static constexpr char kSubject[] = "the leaders that the agents see";
  std::vector<std::string> names;
  void Read(const client::Field& field) { field.Required("leaders", names); }
};

class LocalRecovery final : public log_tool::RecoveringHost {
 public:
  LocalRecovery(Session& session, const LocalMember& member, bool yes)
      : session_(session),
        ip_(member.identity.enrollment.ip),
        yes_(yes),
        cluster_(session, member.masters),
        logs_(session.Check(cluster_.Logs())) {
    for (const io::Endpoint& master : member.masters) ips_.push_back(master.ip);
    // The masters' log comes first, because it fences the other two.
    std::ranges::reverse(logs_);
  }

  // An interrupted command may have left files of root's in the log.
  absl::Status Start(const HostService& service) {
    io::LocalHost& host = session_.host();
    RETURN_IF_ERROR(
        host.SetOwnerOfTree(service.state, service.group, service.group));
    return WithJournal(session_, host.units().Start({service.unit}),
                       service.unit);
  }

  absl::StatusOr<Views> Survey() override {
    Views views(logs_.size());
    std::list<log_tool::LogSurvey> surveys;
    size_t pending = logs_.size();
    for (size_t i = 0; i < logs_.size(); ++i) {
      surveys.emplace_back(cluster_.environment(), logs_[i], ips_,
                           [&, i](const log_tool::LogView& view) {
                             views[i] = {logs_[i].name, view};
                             --pending;
                           });
    }
    session_.shell().RunLoopUntil([&pending] { return pending == 0; });
    silent_ips_ = {ips_.begin(), ips_.end()};
    for (const auto& [ip, status] : views.front().second.answers)
      silent_ips_.erase(ip);
    return views;
  }

  // Returns the masters that did not answer the last survey.
  const std::set<std::string>& silent_ips() const { return silent_ips_; }

  absl::StatusOr<std::vector<std::string>> LeadersOfAgents() override {
    const auto answer = client::DecodeText<SeenLeaders>(cluster_.AskServer(
        {ip_, hosts::kMasterPort}, {.target = "/join/recovery"}));
    RETURN_IF_ERROR(answer.status());
    return answer->names;
  }

  absl::Status Confirm(const std::string& consequences) override {
    for (const absl::string_view line :
         absl::StrSplit(consequences, '\n', absl::SkipEmpty())) {
      session_.Progress(line);
    }
    if (yes_ || session_.shell().Confirm("Continue?") == true)
      return absl::OkStatus();
    return absl::CancelledError("this was not done; add --yes to accept it");
  }

  absl::Status Perform(const RecoveryStep& step) override {
    if (step.action == RecoveryStep::Action::kJoin) return Join(step);
    if (step.action == RecoveryStep::Action::kAccept) return AcceptLoss(step);
    const std::vector<HostService> services = ServicesOf(hosts::Role::kMaster);
    const HostService& service =
        *std::ranges::find(services, step.log, &HostService::log);
    RETURN_IF_ERROR(session_.host().units().Stop({service.unit}));
    absl::Status status = Rewrite(step, service.state);
    status.Update(Start(service));
    return status;
  }

  void Pause(io::Duration time) override { session_.Sleep(time); }

 private:
  absl::Status Rewrite(const RecoveryStep& step, const std::string& work_dir) {
    io::Disk& disk = session_.host().disk();
    const std::string log = work_dir + "/replicated_log";
    if (step.action == RecoveryStep::Action::kForce) {
      session_.Progress("recovering " + step.log);
      return log_tool::Force(disk, log,
                             {.preferred = log_tool::RecoveryGeneration(
                                  session_.clock().WallNow(), ip_, step)})
          .status();
    }
    const std::string aside =
        absl::StrCat(work_dir, "/", kOutdatedLogPrefix,
                     TimeInName(session_.clock().WallNow()));
    session_.Progress(absl::StrCat("moving ", step.log, " to ", aside));
    RETURN_IF_ERROR(InstallSettings(
        session_.host(),
        {.role = hosts::Role::kMaster,
         .ip = ip_,
         .other_masters = {step.other_ips.begin(), step.other_ips.end()}}));
    RETURN_IF_ERROR(disk.Rename(log, aside));
    return disk.SyncDirectory(work_dir);
  }

  absl::Status AcceptLoss(const RecoveryStep& step) {
    session_.Progress("accepting the loss in " + step.log);
    std::optional<log_tool::LossAcceptance> acceptance;
    return session_.Await<absl::Status>([&](auto done) {
      acceptance.emplace(
          cluster_.environment(),
          *std::ranges::find(logs_, step.log, &log_tool::HostLog::name), ip_,
          done);
    });
  }

  absl::Status Join(const RecoveryStep& step) {
    session_.Progress("joining " + step.log);
    const log_tool::ReplicaChange::Options options{
        .ip = ip_,
        .master_ips = {step.other_ips.begin(), step.other_ips.end()}};
    std::optional<log_tool::ReplicaChange> change;
    return session_.Await<absl::Status>([&](auto done) {
      change.emplace(
          cluster_.environment(),
          *std::ranges::find(logs_, step.log, &log_tool::HostLog::name),
          options, done);
    });
  }

  Session& session_;
  const std::string ip_;
  const bool yes_;
  OwnCluster cluster_;
  std::vector<log_tool::HostLog> logs_;
  std::vector<std::string> ips_ = {ip_};
  std::set<std::string> silent_ips_;
};

LocalMember SurvivingMaster(Session& session) {
  const std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!member || member->role != hosts::Role::kMaster) {
    session.Fail(
        "this host is no master of 'mesos init' or 'mesos join'; run the "
        "command on one, or use 'mesos-log force' on a cluster that was set up "
        "by hand");
  }
  const auto renewer =
      session.Check(session.host().units().States({"mesos-renew"}));
  if (renewer.front().exit_status == Session::kFailed ||
      HasKeyFile(session, kLeavingFile)) {
    session.Fail(
        "this host was removed from its cluster; clear it with 'mesos leave "
        "--force', and then use 'mesos join'");
  }
  return *member;
}

// Waits until this host has stored the new members, and both frameworks have
// subscribed. Returns the names of the masters' hosts that are no members.
absl::StatusOr<std::vector<std::string>> FormerMasters(Session& session,
                                                       const std::string& ip) {
  OwnCluster cluster(session, {{ip, hosts::kMasterPort}});
  std::vector<std::string> names;
  RETURN_IF_ERROR(AwaitAvailable(session, [&]() -> absl::Status {
    const auto list =
        client::DecodeText<client::HostList>(cluster.Ask({.target = "/hosts"}));
    RETURN_IF_ERROR(list.status());
    const auto members = session.Check(ReadLocalMember(session.host()))
                             .value_or(LocalMember())
                             .masters;
    names.clear();
    for (const client::JoinedHost& host : list->hosts) {
      if (host.ip == ip && !host.knows_masters)
        return absl::UnavailableError("mesos-renew does not reach the leader");
      if (host.role == hosts::RoleName(hosts::Role::kMaster) &&
          std::ranges::count(members, host.ip, &io::Endpoint::ip) == 0)
        names.push_back(host.name);
    }
    const auto text = cluster.Ask({.target = "/state-summary"});
    RETURN_IF_ERROR(text.status());
    const json::Value summary = session.Check(json::Parse(*text));
    std::set<std::string> absent = {"marathon", "chronos"};
    for (const json::Value& framework : summary["frameworks"].items()) {
      if (framework["connected"].AsBool())
        absent.erase(std::string(framework["name"].AsString()));
    }
    if (absent.empty()) return absl::OkStatus();
    return absl::UnavailableError(*absent.begin() + " has not subscribed");
  }));
  return names;
}

// Returns the addresses of those hosts whose agents accept a connection.
std::set<std::string> RunningAgents(
    Session& session, const std::vector<client::JoinedHost>& hosts) {
  constexpr size_t kAtOnce = 256;
  std::set<std::string> ips;
  for (size_t next = 0; next < hosts.size();) {
    std::vector<std::unique_ptr<io::Connector>> probes;
    size_t ended = 0;
    while (next < hosts.size() && probes.size() < kAtOnce) {
      const std::string& ip = hosts[next++].ip;
      probes.push_back(io::WithoutTls(session.environment().network())
                           .Connect({ip, settings::FindProgram("agent")->port},
                                    std::chrono::seconds(2),
                                    [&ips, &ended, ip](const auto& connection) {
                                      if (connection.ok()) ips.insert(ip);
                                      ++ended;
                                    }));
    }
    session.shell().RunLoopUntil([&] { return ended == probes.size(); });
  }
  return ips;
}

// The names of the hosts that do not follow the recovered masters.
struct Strays {
  std::vector<std::string> running;
  std::vector<std::string> silent;  // They are off, or cut off.
};

Strays AwaitHosts(Session& session, const std::string& ip) {
  OwnCluster cluster(session, {{ip, hosts::kMasterPort}});
  Strays strays;
  const absl::Status waited = AwaitAvailable(session, [&] {
    auto others = session
                      .Check(client::DecodeText<client::HostList>(
                          cluster.Ask({.target = "/hosts"})))
                      .hosts;
    std::erase_if(others, [](const client::JoinedHost& host) {
      return host.connected && host.knows_masters;
    });
    const std::set<std::string> running = RunningAgents(session, others);
    strays = {};
    for (const client::JoinedHost& host : others)
      (running.contains(host.ip) ? strays.running : strays.silent)
          .push_back(host.name);
    if (strays.running.empty()) return absl::OkStatus();
    session.Sleep(std::chrono::seconds(1));
    return absl::UnavailableError("not every host follows the masters");
  });
  if (!waited.ok()) session.Progress(waited.message());
  return strays;
}

json::Value NameList(const std::vector<std::string>& names) {
  json::Value::Array list;
  for (const std::string& name : names) list.emplace_back(name);
  return json::Value(std::move(list));
}

// Ends the command with an error if a running host has not followed.
void ShowOutcome(Session& session, const hosts::Enrollment& self, bool changed,
                 const std::vector<std::string>& former) {
  const Strays strays = AwaitHosts(session, self.ip);
  std::vector<std::string> lines = {
      !changed ? "All three logs have a majority; nothing was changed."
      : strays.running.empty()
          ? "The cluster works, and " + self.name + " is a master."
          : "The three logs work, and " + self.name + " is a master."};
  for (const std::string& name : former) {
    lines.push_back(absl::StrCat(
        name,
        " has no vote. If it returns, run 'mesos recover' there; if not, ",
        problems::Advice(problems::Remedy::kRemoveDeadHost, name), "."));
  }
  for (const std::string& name : strays.silent) {
    if (std::ranges::count(former, name) > 0) continue;
    lines.push_back(name +
                    " does not answer. If it is only cut off, it may follow "
                    "other masters until it reaches this host.");
  }
  const std::vector<std::string> lost = DescribeOutdatedLogs(session, self.ip);
  lines.insert(lines.end(), lost.begin(), lost.end());
  session.Show(
      json::Value(json::Value::Object{{"changed", json::Value(changed)},
                                      {"former_masters", NameList(former)},
                                      {"silent_hosts", NameList(strays.silent)},
                                      {"stray_hosts", NameList(strays.running)},
                                      {"outdated_logs", NameList(lost)}}),
      lines);
  if (strays.running.empty()) return;
  session.Fail(
      absl::StrCat(
          "these hosts run, but do not follow this cluster's masters: ",
          absl::StrJoin(strays.running, ", "),
          ". On each, start mesos-renew, or else run 'mesos hosts readdress "
          "--masters=IP' with this host's address, ",
          self.ip, "; then run this command again"),
      Session::kFailed);
}

}  // namespace

void RecoverCluster(Session& session) {
  bool yes = false;
  session.AddFlag(&yes, "yes");
  session.Parse({kRecoverUsage});
  const auto lock = session.Check(LockHost(session.host()));
  const LocalMember member = SurvivingMaster(session);
  const hosts::Enrollment& self = member.identity.enrollment;
  LocalRecovery host(session, member, yes);
  for (const UnitState& unit : session.Check(ReadUnits(session, member.role))) {
    if (unit.running || unit.service.log.empty()) continue;
    const absl::Status started = host.Start(unit.service);
    if (!started.ok()) session.Fail(started.message());
  }
  session.Progress("asking the other masters");
  const auto steps = session.Check(log_tool::RecoverLogs(host, self.ip));
  const auto former = FormerMasters(session, self.ip);
  if (!former.ok()) {
    session.Fail(absl::StrCat("the three logs work, but ",
                              former.status().message(),
                              "; see 'mesos status'"));
  }
  if (steps.empty() && !host.silent_ips().empty()) {
    session.Note(absl::StrCat(
        "no answer came from ", absl::StrJoin(host.silent_ips(), ", "),
        ". If the cluster was recovered there, all changes that you make here "
        "will not apply; repair the network, and run this command again"));
  }
  ShowOutcome(session, self, !steps.empty(), *former);
}

}  // namespace quorate::cli::commands
