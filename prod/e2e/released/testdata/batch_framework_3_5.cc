// A minimal framework: runs a shell command a number of times and exits.
//
//   batch_framework --master=127.0.0.1:5050 --command='echo hello' --count=3
//
// It exits with 0 when that many tasks have finished, and with 1 when a task
// fails. A task that is lost is launched again, so the command may run more
// often than requested. See docs/mesos/writing-a-framework.md.

#include <pwd.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <cstdio>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/flags/flags.h"
#include "core/resources/resources.h"
#include "core/scheduler/scheduler.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/common.h"
#include "prod/program.h"

namespace quorate {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::Offer;
using mesos::v1::TaskStatus;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

constexpr char kProgram[] = "batch_framework";
constexpr char kRole[] = "*";
constexpr io::Duration kReconcileInterval = std::chrono::seconds(30);
// How long the master keeps the tasks while this framework is disconnected.
constexpr double kFailoverSeconds = 60;

class BatchFramework final : public scheduler::Scheduler {
 public:
  BatchFramework(io::Environment& environment, election::MasterLocation master,
                 std::string command, uint32_t count)
      : environment_(environment),
        command_(std::move(command)),
        remaining_(count),
        driver_(environment, {.master = std::move(master), .framework = Info()},
                this) {
    task_resources_.Allocate(kRole);
    driver_.Start();
  }

  void OnSubscribed(const mesos::v1::FrameworkID&,
                    const mesos::v1::MasterInfo&) override {
    Reconcile();
  }

  // The driver subscribes again by itself.
  void OnDisconnected() override {}

  void OnError(const std::string& message) override {
    // After TEARDOWN, the master refuses the driver's next subscription.
    if (remaining_ == 0) return;
    environment_.Exit(io::kExitFailure, message);
  }

  void OnEvent(const Event& event) override {
    for (const Offer& offer : event.offers().offers()) OnOffer(offer);
    if (event.type() == Event::UPDATE) OnUpdate(event.update().status());
  }

 private:
  static FrameworkInfo Info() {
    FrameworkInfo info;
    info.set_name(kProgram);
    const passwd* user = getpwuid(geteuid());
    info.set_user(user == nullptr ? "nobody" : user->pw_name);
    info.add_roles(std::string(kRole));
    info.set_checkpoint(true);
    info.set_failover_timeout(kFailoverSeconds);
    info.add_capabilities()->set_type(FrameworkInfo::Capability::MULTI_ROLE);
    return info;
  }

  // An ACCEPT without operations declines the offer.
  void OnOffer(const Offer& offer) {
    Call call;
    call.set_type(Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    Resources left =
        Resources::FromProto(offer.resources()).value_or(Resources());
    while (active_.size() < remaining_ && left.Contains(task_resources_)) {
      left -= task_resources_;
      AddLaunch(offer, call.mutable_accept()->add_operations());
    }
    Send(std::move(call));
  }

  void AddLaunch(const Offer& offer, Offer::Operation* operation) {
    const std::string id = absl::StrCat("task-", launched_++);
    active_.insert(id);
    operation->set_type(Offer::Operation::LAUNCH);
    mesos::v1::TaskInfo& task = *operation->mutable_launch()->add_task_infos();
    task.set_name(id);
    task.mutable_task_id()->set_value(id);
    *task.mutable_agent_id() = offer.agent_id();
    task.mutable_command()->set_value(command_);
    task_resources_.ToProto(task.mutable_resources());
  }

  void OnUpdate(const TaskStatus& status) {
    // A framework that stores its state acknowledges only after storing.
    driver_.Acknowledge(status);
    const std::string& id = status.task_id().value();
    // An update can arrive more than once.
    if (active_.count(id) == 0) return;
    std::printf("%s %s\n", id.c_str(), TaskState_Name(status.state()).c_str());
    std::fflush(stdout);
    switch (status.state()) {
      case mesos::v1::TASK_STAGING:
      case mesos::v1::TASK_STARTING:
      case mesos::v1::TASK_RUNNING:
        return;
      case mesos::v1::TASK_LOST:
        break;
      case mesos::v1::TASK_FINISHED:
        if (--remaining_ == 0) return Finish(io::kExitOk, "all tasks finished");
        break;
      default:
        return Finish(io::kExitFailure,
                      absl::StrCat(id, " failed: ", status.message()));
    }
    active_.erase(id);
  }

  // Asks for the state of every active task, because a launch or an update can
  // be lost in a failover.
  void Reconcile() {
    Call call;
    call.set_type(Call::RECONCILE);
    Call::Reconcile& reconcile = *call.mutable_reconcile();
    for (const std::string& id : active_) {
      reconcile.add_tasks()->mutable_task_id()->set_value(id);
    }
    Send(std::move(call));
    timer_ = environment_.clock().RunAfter(kReconcileInterval,
                                           [this] { Reconcile(); });
  }

  // Removes the framework and its tasks. If the call is lost, the master does
  // that after the failover timeout.
  void Finish(int code, const std::string& message) {
    active_.clear();
    remaining_ = 0;
    Call call;
    call.set_type(Call::TEARDOWN);
    Send(std::move(call));
    timer_ = environment_.clock().RunAfter(
        std::chrono::milliseconds(200),
        [this, code, message] { environment_.Exit(code, message); });
  }

  // Reconciliation repairs what a dropped call leaves undone.
  void Send(Call call) {
    const absl::Status sent = driver_.Send(std::move(call));
    if (!sent.ok()) std::fprintf(stderr, "%s\n", sent.ToString().c_str());
  }

  io::Environment& environment_;
  const std::string command_;
  Resources task_resources_ = Resources::ParseText("cpus:0.1;mem:32").value();
  uint32_t remaining_;  // Tasks that have yet to finish.
  std::set<std::string>
      active_;  // Tasks that were launched and have not ended.
  uint64_t launched_ = 0;
  io::Timer timer_;
  scheduler::Driver driver_;
};

}  // namespace
}  // namespace quorate

int main(int argc, char** argv) {
  using namespace quorate;
  std::string master;
  std::string command;
  uint32_t count = 1;
  flags::FlagSet flags(
      {.name = kProgram, .summary = "runs a shell command on the cluster"});
  flags.Add(&master, "master", "The masters, or a zk:// URL.").Required();
  flags.Add(&command, "command", "The shell command to run.").Required();
  flags.Add(&count, "count", "How many times to run it.");
  prod::LoadFlags(argc, argv, &flags);
  if (count == 0) prod::FailUsage(kProgram, "--count must be at least 1");
  auto location = options::ResolveMasters(master, std::chrono::seconds(10));
  if (!location.ok()) prod::FailUsage(kProgram, location.status().message());
  prod::InitLogging(kProgram, {.logging_level = "ERROR"});

  prod::EventLoop loop;
  prod::Environment environment(&loop, {});
  BatchFramework framework(environment, *std::move(location), command, count);
  environment.Run();
}
