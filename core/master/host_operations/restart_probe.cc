#include "core/master/host_operations/restart_probe.h"

#include <algorithm>

namespace quorate::master {
namespace {

constexpr io::Duration kInquiryTimeout = std::chrono::seconds(4);

bool IsSubscribed(const Cluster& cluster, const settings::HostState& state,
                  const std::string& program) {
  const auto name =
      state.flags.find(program == "marathon" ? "marathon.framework_name"
                                             : "chronos.mesos_framework_name");
  return name != state.flags.end() &&
         std::ranges::any_of(cluster.frameworks(), [&](const auto& each) {
           return each.second->connected() &&
                  each.second->info.name() == name->second.value();
         });
}

}  // namespace

std::string RestartProbe::Obstacle(const HostRecord& host,
                                   const settings::HostState& state,
                                   uint16_t marathon_port) {
  for (const settings::Program& program : settings::kPrograms) {
    const std::string name = program.name;
    if (std::ranges::count(state.report.restarted(), name) == 0) continue;
    if (name == "agent" && !table_.IsConnected(AgentsByHost(
                               context_.registry->state())[host.name()]))
      return "its agent does not register";
    if (!program.has_log) continue;
    std::string obstacle = ReplicaObstacle(
        name, {host.ip(), name == "marathon" ? marathon_port : program.port});
    if (!obstacle.empty()) return obstacle;
    if (name != "master" && !IsSubscribed(context_.cluster, state, name))
      return name + " does not register with the master";
  }
  return "";
}

std::string RestartProbe::ReplicaObstacle(const std::string& program,
                                          const io::Endpoint& address) {
  Replica& replica = replicas_[program];
  if (replica.inquiry) return replica.obstacle;
  log_tool::HostLog log{"the log of " + program, address.port,
                        context_.security->links()};
  if (program != "master") {
    const hosts::Files& files = authority_.shared().files;
    const std::string path = program + "/replica_credential.json";
    if (!files.contains(path)) return "the leader lacks " + path;
    replica.login = std::make_unique<ReplicaLogin>(
        files.at(path), context_.environment.random());
    const absl::Status loaded = replica.login->settings.Load();
    if (!loaded.ok()) return std::string(loaded.message());
    log.authenticator = &replica.login->links;
  }
  using log_tool::ReplicaChange;
  replica.inquiry.emplace(
      context_.environment, log,
      ReplicaChange::Options{ReplicaChange::Goal::kAwaitMember,
                             address.ip,
                             {address.ip},
                             kInquiryTimeout},
      [&replica](const absl::Status& status) {
        replica.obstacle = std::string(status.message());
        replica.inquiry.reset();
      });
  return replica.obstacle;
}

}  // namespace quorate::master
