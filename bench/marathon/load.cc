// The two helpers of marathon_bench.py.
//
//   load --master=127.0.0.1:5050 --agents=500
//
// runs scripted agents, which report every task as running at once. It prints
// "registered" when all have registered. With --shapes=FILE, it runs one agent
// for each line of the file, such as "cpus:32;mem:4096".
//
//   load --master=127.0.0.1:5050 --launch=10000
//
// is a bare framework on the scheduler driver. It launches that many tasks,
// prints the seconds from its subscription until all are running.

#include <glog/logging.h>

#include <chrono>
#include <cstdio>
#include <deque>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/flags/flags.h"
#include "core/master/testing/fake_agent.h"
#include "core/resources/resources.h"
#include "core/scheduler/scheduler.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/program.h"

namespace quorate::bench {
namespace {

using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

// An agent holds 100 of the benchmark's tasks.
constexpr char kAgentResources[] = "cpus:10;mem:6400";
constexpr char kTaskResources[] = "cpus:0.1;mem:32";

class ScriptedAgent final : public master::testing::FakeAgent {
 public:
  ScriptedAgent(io::Environment& environment, const io::Endpoint& master,
                int number, const std::string& resources, int& unregistered)
      : FakeAgent(environment,
                  {"127.0.0.1", static_cast<uint16_t>(1 + number)}),
        unregistered_(unregistered) {
    info.set_hostname(absl::StrCat("agent", info.port()));
    SetResources(resources);
    Dial(master, environment.random().Next());
  }

 private:
  void OnDisconnected(const absl::Status& reason) override {
    LOG(FATAL) << "an agent has lost the master: " << reason;
  }

  void OnRegistered(const std::string& id, const wire::LeaderTerm& term,
                    io::Duration ping_timeout) override {
    FakeAgent::OnRegistered(id, term, ping_timeout);
    if (--unregistered_ != 0) return;
    std::puts("registered");
    std::fflush(stdout);
  }

  void OnCommand(const wire::AgentMessage& message) override {
    if (message.has_run_task()) {
      const wire::RunTask& run = message.run_task();
      const std::string& task_id = run.task().task_id().value();
      running_[task_id] = run.launch();
      Report(run.framework_info().id(), task_id, run.launch(),
             mesos::v1::TASK_RUNNING);
    } else if (message.has_kill_task()) {
      const wire::KillTask& kill = message.kill_task();
      const auto task = running_.extract(kill.task_id().value());
      if (task.empty()) return;
      Report(kill.framework_id(), task.key(), task.mapped(),
             mesos::v1::TASK_KILLED);
    }
  }

  void Report(const mesos::v1::FrameworkID& framework_id,
              const std::string& task_id, const wire::Launch& launch,
              mesos::v1::TaskState state) {
    wire::AgentMessage message =
        MakeUpdate(framework_id.value(), task_id, state,
                   environment().random().UuidBytes());
    wire::StatusUpdate& update = *message.mutable_status_update();
    *update.mutable_launch() = launch;
    *update.mutable_status()->mutable_agent_id() = info.id();
    Send(message);
  }

  std::map<std::string, wire::Launch> running_;  // By task id.
  int& unregistered_;
};

class BareFramework final : public scheduler::Scheduler {
 public:
  BareFramework(io::Environment& environment, scheduler::DriverOptions options,
                int tasks)
      : environment_(environment),
        tasks_(tasks),
        driver_(environment, std::move(options), this) {
    driver_.Start();
  }

  void OnSubscribed(const mesos::v1::FrameworkID&,
                    const mesos::v1::MasterInfo&) override {
    start_ = environment_.clock().Now();
  }
  void OnDisconnected() override { LOG(FATAL) << "disconnected"; }
  void OnError(const std::string& message) override { LOG(FATAL) << message; }

  void OnEvent(const Event& event) override {
    for (const mesos::v1::Offer& offer : event.offers().offers()) Use(offer);
    if (!event.has_update()) return;
    const mesos::v1::TaskStatus& status = event.update().status();
    CHECK_EQ(status.state(), mesos::v1::TASK_RUNNING) << status.message();
    driver_.Acknowledge(status);
    if (++running_ < tasks_) return;
    const std::chrono::duration<double> time =
        environment_.clock().Now() - start_;
    std::printf("%.3f\n", time.count());
    std::fflush(stdout);
  }

 private:
  void Use(const mesos::v1::Offer& offer) {
    Resources left = *Resources::FromProto(offer.resources());
    Call call;
    call.set_type(Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    for (; launched_ < tasks_ && left.Contains(size_); left -= size_) {
      auto& operation = *call.mutable_accept()->add_operations();
      operation.set_type(mesos::v1::Offer::Operation::LAUNCH);
      mesos::v1::TaskInfo& task = *operation.mutable_launch()->add_task_infos();
      task.set_name("bare");
      task.mutable_task_id()->set_value(absl::StrCat(launched_++));
      *task.mutable_agent_id() = offer.agent_id();
      task.mutable_command()->set_value("sleep 1000");
      size_.ToProto(task.mutable_resources(), Resources::Form::kClassic);
    }
    CHECK(driver_.Send(std::move(call)).ok());
  }

  io::Environment& environment_;
  const int tasks_;
  const Resources size_ = *Resources::ParseText(kTaskResources);
  int launched_ = 0;
  int running_ = 0;
  io::Instant start_;
  scheduler::Driver driver_;
};

void Main(int argc, char** argv) {
  std::string master;
  int agents = 0;
  int launch = 0;
  std::string shapes_file;
  std::string ports = "31000-32000";
  flags::FlagSet flags({.name = "load",
                        .summary = "scripted agents, or a bare framework",
                        .synopsis = "load --master=IP:PORT [flags]"});
  flags.Add(&master, "master", "The master's address.").Required();
  flags.Add(&agents, "agents", "How many agents to run.");
  flags.Add(&shapes_file, "shapes",
            "A file with the resources of more agents.");
  flags.Add(&ports, "ports", "The range of ports that each agent offers.");
  flags.Add(&launch, "launch", "How many tasks to launch.");
  prod::LoadFlags(argc, argv, &flags);
  prod::InitLogging("load", {.logging_level = "ERROR"});
  const absl::StatusOr<io::Endpoint> endpoint = io::ParseEndpoint(master);
  if (!endpoint.ok()) prod::FailUsage("load", endpoint.status().message());
  std::vector<std::string> shapes(agents, kAgentResources);
  if (!shapes_file.empty()) {
    std::ifstream file(shapes_file);
    if (!file) prod::FailUsage("load", "cannot read " + shapes_file);
    for (std::string line; std::getline(file, line);) shapes.push_back(line);
  }
  agents = static_cast<int>(shapes.size());

  prod::EventLoop loop;
  prod::Environment environment(&loop, {});
  int unregistered = agents;
  std::deque<ScriptedAgent> scripted;
  for (int i = 0; i < agents; ++i) {
    scripted.emplace_back(environment, *endpoint, i,
                          absl::StrCat(shapes[i], ";ports:[", ports, "]"),
                          unregistered);
  }
  std::optional<BareFramework> framework;
  if (launch > 0) {
    scheduler::DriverOptions options;
    options.master.masters = {*endpoint};
    options.framework.set_name("bare");
    options.framework.set_user("root");
    framework.emplace(environment, std::move(options), launch);
  }
  environment.Run();
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) { quorate::bench::Main(argc, argv); }
