// Swarm.Writers: the only writer of a shared path is upgraded, restarted,
// renamed, stopped, deleted and killed, while its agent falls silent and random
// faults hit everything else. sim::OneWriter watches the path. After healing,
// the writer must run again, at the latest when an operator has followed the
// advice of Marathon.

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/marathon/marathon.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/remote.h"
#include "sim/models/provisioning/steps.h"
#include "sim/swarms/frameworks/framework_host_swarm.h"
#include "sim/swarms/frameworks/operator_work.h"
#include "sim/world/containers.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

// The group has one app at a time.
constexpr char kWriterGroup[] = "/v2/groups/writers";
constexpr char kWriterImage[] = "registry.test/writer:1";

sim::Plan DrawWriterPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("writer plan");
  sim::Plan plan = sim::DrawFrameworkHostPlan(*random, /*max_agents=*/3);
  plan.Add({"silence", Kind::kWork, 10 + random->Below(30), 0, 100000});
  for (const char* work :
       {"deploy", "restart-app", "delete-app", "kill-task"}) {
    const uint64_t rate = 1 + random->Below(30);
    plan.Add({work, Kind::kWork, random->Below(2) == 0 ? rate : 0, 0, 100000});
  }
  plan.Add({"suspicion", Kind::kOption, random->Below(2), 0, 1});
  sim::DrawOperatorWork(*random, plan);
  plan.Add({"rename", Kind::kWork, random->Below(2) * 15, 0, 100000});
  return plan;
}

class WriterSwarm {
 public:
  WriterSwarm(sim::World& world, const sim::Plan& plan)
      : world_(world),
        swarm_(
            world, plan, "Marathon",
            marathon::NewFactory({.engine = {.replace_on_suspicion =
                                                 plan.at("suspicion") != 0}})) {
    swarm_.cluster().checks().one_writer().subject_of =
        [this](const io::ContainerSpec& spec) -> std::string {
      const auto revision = spec.environment.find("REVISION");
      if (revision == spec.environment.end()) return "";
      container_ = spec.id;
      started_revision_ = revision->second;
      return "the shared path";
    };
  }
  ~WriterSwarm() {
    swarm_.cluster().checks().one_writer().subject_of = nullptr;
  }

  void Run() {
    PrepareAgents();
    AwaitWriter();
    AddWork();
    sim::OperatorWork operators(world_, swarm_);
    swarm_.InjectFaults();
    // An agent takes 90 s to become unreachable.
    world_.RunFor(4min);
    operators.Heal();
    AwaitWriter();
  }

 private:
  void PrepareAgents() {
    remote_.images[kWriterImage].layers = {"base"};
    agent::ProvisioningOptions provisioning;
    provisioning.images.docker_containerizer = true;
    for (sim::AgentNode* agent : swarm_.cluster().agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote_, provisioning, &flags);
      });
      agent->Kill();
      agent->Restart();
    }
    swarm_.cluster().AwaitRegistered(sim::Cluster::kAgentsBound);
  }

  // A host whose disk has died needs this again.
  void MountStorage() {
    for (sim::AgentNode* agent : swarm_.cluster().agents()) {
      sim::ProcessDisk disk(
          agent->files(), [](io::Duration) { return absl::OkStatus(); },
          [] { return io::WallTime(); });
      absl::Status status = disk.MakeDirectories("/mnt/nfs/rows");
      status.Update(disk.MakeDirectories("/proc/self"));
      status.Update(disk.WriteFileDurably("/proc/self/mountinfo",
                                          "2 1 0:9 / /mnt/nfs rw\n"));
      if (!status.ok()) world_.Fail(status.ToString());
    }
  }

  // The app asks to start first, and is slow to stop.
  std::string NextDefinition(int instances) {
    return absl::Substitute(
        R"({"apps":[{"id":"$3","instances":$0,"cpus":0.1,"mem":32,)"
        R"("cmd":"trap '' TERM; sleep 1000000","maxLaunchDelaySeconds":10,)"
        R"("env":{"REVISION":"$1"},"container":{"type":"DOCKER","docker":)"
        R"({"image":"$2","parameters":[{"key":"mountpoint","value":"/mnt/nfs"}]})"
        R"(,"volumes":[{"containerPath":"/rows","hostPath":"/mnt/nfs/rows",)"
        R"("mode":"RW"}]}}]})",
        instances, ++revision_, kWriterImage, AppId());
  }
  std::string AppId() const { return absl::StrCat("/writers/w", name_); }

  sim::AgentNode* HostOfWriter() {
    for (sim::AgentNode* agent : swarm_.cluster().agents()) {
      for (const io::ContainerInfo& each : agent->containers().Running()) {
        if (each.id == container_) return agent;
      }
    }
    return nullptr;
  }

  // A request with a body is for the group, and any other for its app.
  void Send(io::Random& random, const char* method, const char* suffix,
            const std::string& body = "") {
    const std::string path = body.empty() ? "/v2/apps" + AppId() : kWriterGroup;
    swarm_.client().Send(swarm_.group().Any(random).address(), method,
                         absl::StrCat(path, suffix, "?force=true"), body,
                         [](const http::Response&) {});
  }

  void AddWork() {
    swarm_.Recur("silence", [this](io::Random& random) {
      sim::AgentNode* agent = HostOfWriter();
      if (agent != nullptr && agent->running() && !agent->paused())
        agent->PauseFor(random.Between(10s, 200s));
    });
    swarm_.Recur("deploy", [this](io::Random& random) {
      const int instances = random.Below(4) == 0 ? 0 : 1;
      Send(random, "PUT", "", NextDefinition(instances));
    });
    swarm_.Recur("rename", [this](io::Random& random) {
      name_ = (name_ + 1) % 3;
      Send(random, "PUT", "", NextDefinition(1));
    });
    swarm_.Recur("restart-app", [this](io::Random& random) {
      Send(random, "POST", "/restart");
    });
    swarm_.Recur("delete-app",
                 [this](io::Random& random) { Send(random, "DELETE", ""); });
    swarm_.Recur("kill-task", [this](io::Random& random) {
      Send(random, "DELETE", "/tasks");
    });
  }

  http::Response Ask(const char* method, const std::string& target,
                     const std::string& body = "") {
    return swarm_.client().Call(swarm_.group().AwaitLeader().address(), method,
                                target, body);
  }

  // Deploys a new revision, and waits until it runs.
  void AwaitWriter() {
    MountStorage();
    const std::string definition = NextDefinition(1);
    const io::Instant deadline = world_.now() + 30min;
    bool is_accepted = false;
    while (!world_.failure() &&
           (HostOfWriter() == nullptr ||
            started_revision_ != absl::StrCat(revision_))) {
      const std::string apps = Ask("GET", "/v2/quorate/apps").body;
      if (world_.now() > deadline)
        return world_.FailStuck("the writer does not run: " + apps);
      is_accepted =
          is_accepted ||
          Ask("PUT", absl::StrCat(kWriterGroup, "?force=true"), definition)
                      .status /
                  100 ==
              2;
      sim::RetireAsAdvised(swarm_.cluster(), swarm_.client(), apps);
      world_.RunFor(10s);
    }
  }

  sim::World& world_;
  sim::Remote remote_;
  sim::FrameworkHostSwarm swarm_;
  int revision_ = 0;
  int name_ = 0;
  // Those of the command that has started last.
  std::string container_;
  std::string started_revision_;
};

const Registration writer_swarm({"Swarm.Writers", nullptr, DrawWriterPlan,
                                 [](sim::World& world, const sim::Plan& plan) {
                                   WriterSwarm(world, plan).Run();
                                 }});

}  // namespace
}  // namespace quorate::scenarios
