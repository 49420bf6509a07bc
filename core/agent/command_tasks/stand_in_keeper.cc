#include "core/agent/command_tasks/stand_in_keeper.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "core/base/mutation.h"
#include "core/framework/executor/task_records.h"
#include "io/isolation.h"

namespace quorate::agent {
namespace {

constexpr char kStandInSuffix[] = "-stand-in";
// A series of short tasks shares one stand-in.
constexpr io::Duration kIdleTime = std::chrono::seconds(1);
constexpr io::Duration kRelaunchDelay = std::chrono::seconds(1);

}  // namespace

bool IsStandIn(absl::string_view container_id) {
  return absl::EndsWith(container_id, kStandInSuffix) &&
         !absl::StrContains(container_id, '.');
}

StandInKeeper::StandInKeeper(io::Environment& environment,
                             const AgentOptions& options, std::string directory)
    : environment_(environment),
      options_(options),
      directory_(std::move(directory)) {}

void StandInKeeper::AddTask() {
  if (tasks_++ > 0) return;
  timer_.Cancel();
  if (id_.empty()) Launch();
}

void StandInKeeper::RemoveTask() {
  if (--tasks_ > 0) return;
  timer_ = environment_.clock().RunAfter(kIdleTime, [this] { Dismiss(); });
}

void StandInKeeper::Dismiss() {
  if (!id_.empty()) environment_.containers().Destroy(id_);
}

void StandInKeeper::Launch() {
  auto stdio = environment_.containers().stdio()->Open(std::nullopt);
  if (!stdio.ok()) return OnEnded(stdio.status().message());
  lifeline_ = *std::move(stdio);
  id_ = environment_.random().Uuid() + kStandInSuffix;
  const io::ContainerSpec spec = {
      .id = id_,
      .program = options_.launcher_dir + "/mesos-executor",
      .arguments = {"mesos-executor", executor::kStandInCommand,
                    options_.work_dir, options_.runtime_dir},
      // Tools find the processes of an agent by this variable.
      .environment = {{"MESOS_DIRECTORY", directory_}},
      .directory = options_.work_dir,
      .stdout_path = "/dev/null",
      .stderr_path = options_.work_dir + "/meta/stand-in.log",
      .isolation = std::make_shared<io::Isolation>(
          io::Isolation{.stdio = {lifeline_->container_ends()[0], -1, -1}})};
  environment_.containers().Launch(
      spec, [this, alive = std::weak_ptr<bool>(alive_)](const auto& info) {
        if (alive.expired()) return;
        info.ok() ? Watch() : OnEnded(info.status().message());
      });
}

void StandInKeeper::Watch() {
  environment_.containers().Wait(
      id_, [this, alive = std::weak_ptr<bool>(alive_)](const auto&) {
        if (!alive.expired()) OnEnded("it has ended");
      });
}

void StandInKeeper::OnEnded(absl::string_view why) {
  id_.clear();
  lifeline_.reset();
  if (tasks_ == 0 || Mutated(NamedBug("agent.stand_in_not_replaced"))) return;
  LOG(WARNING) << "starting another stand-in for the command tasks: " << why;
  timer_ = environment_.clock().RunAfter(kRelaunchDelay, [this] { Launch(); });
}

}  // namespace quorate::agent
