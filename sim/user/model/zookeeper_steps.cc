// What goes wrong with ZooKeeper, and what its operator does wrong. Each step
// begins on a working cluster, so that it can say what must happen.

#include <glog/logging.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kSessionTimeout = 10s;
// What a command or an election takes without any fault.
constexpr io::Duration kUsualDelay = 500ms;

Ensemble& EnsembleOf(Model& m) { return m.stack.product.cluster.zookeeper(); }

// The output and the status are judged by the caller alone.
Exit RunAsAdmin(Model& m, const std::string& line) {
  return m.stack.mesos.Run(line, {.user = "admin"});
}

http::Response CallAsAdmin(Model& m, const io::Endpoint& server,
                           const std::string& method,
                           const std::string& target) {
  m.client.set_authorization(LoginOf("admin"));
  return m.client.Call(server, method, target);
}

FrameworkHostGroup& AnyFramework(Model& m) {
  return m.Chance(70) ? m.stack.product.marathon : m.stack.product.chronos;
}

template <typename Service>
void KillLeader(Model& m, Service& service, io::Duration allowance) {
  Node* const old = service.Leader();
  if (old == nullptr) return;
  m.Note(old->name() + " is killed");
  m.stack.faults.KillUntilEnd(*old);
  m.checks.Always(
      "a killed leader is replaced at once",
      m.stack.world.RunUntil([&] { return service.Leader() != nullptr; },
                             kUsualDelay + allowance),
      old->name());
  old->Restart();
}

void KillAnyLeader(Model& m, io::Duration allowance) {
  m.Chance(40) ? KillLeader(m, m.stack.product.cluster, allowance)
               : KillLeader(m, AnyFramework(m), allowance);
}

void CrashLeader(Model& m) { KillAnyLeader(m, 0s); }

void SilenceServer(Model& m) {
  const Host& server = *EnsembleOf(m).AnyFollower(m.random());
  m.Note(server.name() + " answers nothing");
  EnsembleOf(m).Pause(server);
  if (m.Chance(60)) m.stack.world.RunFor(m.Draw(0, 10000) * 1ms);
  for (int i = 0; i < 3; ++i) {
    const Exit exit = RunAsAdmin(m, "quorum");
    m.checks.Always("a silent ZooKeeper server delays no command",
                    exit.status.ok() && m.now() < exit.began + kUsualDelay + 1s,
                    exit.output);
  }
  KillAnyLeader(m, 1s);
  EnsembleOf(m).Rejoin(server);
}

void ReinstallServer(Model& m) {
  Product& product = m.stack.product;
  const Host& server = *EnsembleOf(m).AnyFollower(m.random());
  m.Note(server.name() + " is reinstalled, and runs standalone");
  const Ensemble& alone = EnsembleOf(m).Reinstall(
      server, m.stack.world.seed() % 4 == 3 ? Ensemble::LoneConfig::kOwnLine
                                            : Ensemble::LoneConfig::kEmpty);
  for (int i = 0; i < 6; ++i) {
    m.Restart(m.Chance(30)
                  ? static_cast<Node&>(*m.OneOf(product.cluster.masters()))
                  : AnyFramework(m).Any(m.random()));
    m.stack.world.RunFor(2s);
  }
  Recover(m);
  m.checks.Always("a standalone server gets no second history",
                  alone.List("/") == std::vector<std::string>{"zookeeper"});
  const Exit exit = RunAsAdmin(m, "status");
  m.checks.Always(
      "the status names a server that disagrees",
      exit.output.starts_with("zookeeper  degraded") &&
          absl::StrContains(exit.output, server.ip() + ":2181 runs standalone"),
      exit.output);
  EnsembleOf(m).Rejoin(server);
}

// Its flags differ from this cluster's only in the path of its masters.
void StartOtherCluster(Model& m) {
  struct Other final : Program {
    Other(io::Environment& process,
          framework_host::FrameworkHostOptions options)
        : host(process, std::move(options)) {}
    framework_host::FrameworkHost host;
  };
  m.Note("another cluster's Marathon starts on the same ZooKeeper");
  Product& product = m.stack.product;
  auto options = product.marathon.instances()[0]->options();
  Host& host = *product.cluster.zookeepers()[0];
  host.ensemble = &EnsembleOf(m);
  options.bind.ip = options.advertise.ip = options.hostname = host.ip();
  options.master.zookeeper->path = "/test/mesos";
  Process& process = host.Start("marathon", [&](io::Environment& own) {
    auto instance = std::make_unique<Other>(own, options);
    CHECK(instance->host.Start(product.marathon_factory).ok());
    return instance;
  });
  m.stack.world.RunFor(2s);
  m.checks.Always(
      "another cluster's Marathon refuses to start",
      process.ended() && absl::StrContains(process.ended()->message,
                                           "belongs to the masters at /mesos"));
  process.Terminate();
}

void CopyZnodes(Model& m) {
  m.Note("the znodes are copied to new servers");
  EnsembleOf(m).MoveByCopying();
  m.stack.faults.NoteZooKeeperOutage(kSessionTimeout);
  Recover(m);
  m.checks.Always("no copied candidate remains",
                  EnsembleOf(m).List("/marathon/candidates").size() == 3);
}

void MistypePassword(Model& m) {
  Cluster& cluster = m.stack.product.cluster;
  const auto set_writer = [&](const std::string& writer) {
    for (const char* path : {"/mesos", "/mesos/log_replicas"})
      EnsembleOf(m).Restrict(path, writer);
  };
  m.Note("the masters restart with a password that ZooKeeper does not know");
  set_writer("mesos:old");
  m.stack.faults.NoteZooKeeperOutage(2 * kSessionTimeout);
  for (MasterNode* master : cluster.masters()) m.Restart(*master);
  m.stack.world.RunFor(2 * kSessionTimeout);
  for (const std::string& report :
       {RunAsAdmin(m, "quorum").output,
        CallAsAdmin(m, cluster.masters()[0]->address(), "GET", "/quorum")
            .body}) {
    m.checks.Always("a refusal of ZooKeeper is named, and not a lost log",
                    absl::StrContains(report, "ZooKeeper refuse") &&
                        !absl::StrContains(report, "mesos-log force"),
                    report);
  }
  set_writer("");
}

// Marathon writes when it subscribes again.
void ExceedQuota(Model& m) {
  Product& product = m.stack.product;
  FrameworkHostNode& leader = product.marathon.AwaitLeader();
  const uint64_t epoch = leader.epoch();
  m.Note("ZooKeeper's quota is exceeded");
  EnsembleOf(m).faults.exceeds_quota = true;
  m.stack.faults.NoteZooKeeperOutage(kSessionTimeout);
  product.cluster.network().ResetConnections(
      leader.ip(), product.cluster.AwaitLeader(1min).ip());
  m.stack.world.RunFor(m.Seconds(8, 20));
  const http::Response change =
      CallAsAdmin(m, leader.address(), "DELETE", "/v2/apps/none");
  m.checks.Always(
      "a refused change names its cause",
      change.status == 503 && absl::StrContains(change.body, "quota"),
      change.body);
  for (const char* command : {"apps", "projects", "jobs"}) {
    const Exit exit = RunAsAdmin(m, command);
    m.checks.Always("reads work while changes are refused", exit.status.ok(),
                    exit.output);
  }
  m.checks.Always("an error that no election cures starts none",
                  leader.epoch() == epoch);
  EnsembleOf(m).faults.exceeds_quota = false;
}

template <void (*kStep)(Model&)>
bool WithZooKeeper(Model& m) {
  if (!m.stack.product.has_zookeeper()) return false;
  const OnWorkingHosts working(m);
  // A standby removes at most one znode in this time.
  m.stack.world.RunFor(kSessionTimeout);
  if (!m.stack.world.failure()) kStep(m);
  Recover(m);
  return true;
}

}  // namespace

std::vector<Step> ZooKeeperSteps() {
  return {{"step-zookeeper-crash", 2, WithZooKeeper<CrashLeader>},
          {"step-zookeeper-silent", 2, WithZooKeeper<SilenceServer>},
          {"step-zookeeper-reinstall", 2, WithZooKeeper<ReinstallServer>},
          {"step-zookeeper-share", 1, WithZooKeeper<StartOtherCluster>},
          {"step-zookeeper-copy", 1, WithZooKeeper<CopyZnodes>},
          {"step-zookeeper-password", 1, WithZooKeeper<MistypePassword>},
          {"step-zookeeper-quota", 2, WithZooKeeper<ExceedQuota>}};
}

}  // namespace quorate::sim::stack::model
