#include "sim/cluster/hosts/recovering_host.h"

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/hosts/calls.h"
#include "core/log/hosts/loss_acceptance.h"
#include "core/log/tool/offline.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"
#include "sim/cluster/hosts/model_tls.h"

namespace quorate::sim {
namespace {

using log_tool::RecoveryStep;

constexpr char kMastersLogName[] = "the masters' log";

// Starts a tool that connects with the replica's secret of the process' host.
template <typename Tool, typename... Arguments>
std::shared_ptr<void> StartLogTool(Process& process, Arguments&&... arguments) {
  const auto security = std::make_shared<auth::Security>(
      process,
      std::make_shared<auth::Config>(
          auth::Config{.replica_credential = auth::Source{HostFile(
                           process.host(), "master/replica_credential.json")}}),
      "");
  const absl::Status started = security->Start();
  if (!started.ok()) process.world().Fail(started.ToString());
  return MakeWith<Tool>(
      security, process,
      log_tool::HostLog{kMastersLogName, hosts::kMasterPort, security->links()},
      std::forward<Arguments>(arguments)...);
}

class SimulatedRecovery final : public log_tool::RecoveringHost {
 public:
  SimulatedRecovery(JoinedHost& host, bool may_force)
      : host_(host), may_force_(may_force) {
    const auto masters =
        hosts::ParseEndpoints(HostFile(host, hosts::kMastersFile));
    for (const io::Endpoint& master : masters.value())
      ips_.push_back(master.ip);
  }

  absl::StatusOr<Views> Survey() override {
    Views views;
    RETURN_IF_ERROR(host_.Run([&](Process& own, const JoinedHost::Done& done) {
      return StartLogTool<log_tool::LogSurvey>(
          own, ips_, [&views, done](const log_tool::LogView& view) {
            views = {{kMastersLogName, view}};
            done(absl::OkStatus());
          });
    }));
    return views;
  }

  absl::StatusOr<std::vector<std::string>> LeadersOfAgents() override {
    const auto body = SendFrom(host_, host_, {.target = "/join/recovery"});
    RETURN_IF_ERROR(body.status());
    const json::Value answer = json::Parse(*body).value();
    std::vector<std::string> leaders;
    for (const json::Value& name : answer["leaders"].items())
      leaders.emplace_back(name.AsString());
    return leaders;
  }

  absl::Status Confirm(const std::string& consequences) override {
    return may_force_ || !absl::StrContains(consequences, "are given up")
               ? absl::OkStatus()
               : absl::CancelledError(consequences);
  }

  absl::Status Perform(const RecoveryStep& step) override {
    if (step.action == RecoveryStep::Action::kJoin)
      return JoinMastersLog(host_,
                            {step.other_ips.begin(), step.other_ips.end()});
    if (step.action == RecoveryStep::Action::kAccept) {
      return host_.Run([&](Process& own, const JoinedHost::Done& done) {
        return StartLogTool<log_tool::LossAcceptance>(own, host_.ip(), done);
      });
    }
    host_.master_is_stopped = true;
    if (Process* master = host_.process(JoinedHost::kMaster))
      master->Terminate();
    absl::Status rewritten;
    absl::Status status =
        host_.Run([&](Process& own, const JoinedHost::Done& done) {
          std::shared_ptr<io::WorkQueue> queue = own.NewWorkQueue("recover");
          queue->Run([&] { rewritten = Rewrite(step, own.disk()); },
                     [&rewritten, done] { done(rewritten); });
          return queue;
        });
    host_.master_is_stopped = false;
    if (host_.has_power()) host_.StartUnits();
    return status;
  }

  void Pause(io::Duration time) override { host_.world().RunFor(time); }

 private:
  absl::Status Rewrite(const RecoveryStep& step, io::Disk& disk) {
    const std::string work_dir = "/var/lib/mesos-master";
    const std::string log = work_dir + "/replicated_log";
    const io::WallTime now = host_.clock().WallNow();
    if (step.action == RecoveryStep::Action::kForce) {
      return log_tool::Force(disk, log,
                             {.preferred = log_tool::RecoveryGeneration(
                                  now, host_.ip(), step)})
          .status();
    }
    host_.first_masters = {{host_.ip(), hosts::kMasterPort}};
    for (const std::string& ip : step.other_ips)
      host_.first_masters.push_back({ip, hosts::kMasterPort});
    RETURN_IF_ERROR(disk.Rename(
        log, absl::StrCat(log, ".", now.time_since_epoch().count())));
    return disk.SyncDirectory(work_dir);
  }

  JoinedHost& host_;
  const bool may_force_;
  std::vector<std::string> ips_ = {host_.ip()};
};

}  // namespace

absl::StatusOr<std::string> SendFrom(JoinedHost& host, const JoinedHost& master,
                                     const http::Request& request) {
  absl::StatusOr<std::string> body;
  const absl::Status status =
      host.Run([&](Process& process, const JoinedHost::Done& done) {
        std::shared_ptr<client::Channel> channel =
            hosts::NewLeaderChannel(process.clock(), process.network(),
                                    {{master.ip(), hosts::kMasterPort}});
        channel->Send(
            request, client::Channel::Retry::kNever,
            [&body, done](const client::Origin& from, const auto& response) {
              body = hosts::BodyOf(from, response);
              done(body.status());
            });
        return channel;
      });
  if (!status.ok()) return status;
  return body;
}

absl::Status JoinMastersLog(JoinedHost& host,
                            std::vector<std::string> masters) {
  const log_tool::ReplicaChange::Options options{
      .ip = host.ip(), .master_ips = std::move(masters)};
  return host.Run([&](Process& own, const JoinedHost::Done& done) {
    return StartLogTool<log_tool::ReplicaChange>(own, options, done);
  });
}

absl::StatusOr<std::vector<RecoveryStep>> RunRecovery(JoinedHost& host,
                                                      bool may_force) {
  SimulatedRecovery recovery(host, may_force);
  return log_tool::RecoverLogs(recovery, host.ip());
}

}  // namespace quorate::sim
