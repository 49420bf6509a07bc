#include "core/framework/executor/stand_in.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/framework/executor/command_probe.h"
#include "core/framework/executor/recorded_task.h"
#include "io/isolation.h"

namespace quorate::executor {
namespace {

// A check that only the agent can run.
class SkippedProbe final : public Probe {
 public:
  SkippedProbe(io::Clock& clock, Done done)
      : timer_(clock.RunAfter(io::Duration::zero(), [done = std::move(done)] {
          const Done callback = done;  // It may destroy this lambda.
          callback({.error = "the agent is down", .inconclusive = true});
        })) {}

 private:
  const io::Timer timer_;
};

// A container inside `parent`, with the rights of the task.
io::ContainerSpec SpecInside(const std::string& parent,
                             const TaskRecord::Surroundings& task) {
  io::ContainerSpec spec{
      .directory = task.directory(), .user = task.user(), .parent = parent};
  const int count =
      std::min(task.variable_names_size(), task.variable_values_size());
  for (int i = 0; i < count; ++i) {
    spec.environment[task.variable_names(i)] = task.variable_values(i);
  }
  io::Isolation isolation{.enter_parent = true,
                          .no_new_privileges = task.no_new_privileges()};
  if (task.has_bounding_capabilities()) {
    isolation.capabilities = {.effective = task.effective_capabilities(),
                              .bounding = task.bounding_capabilities()};
  }
  spec.isolation = std::make_shared<io::Isolation>(std::move(isolation));
  return spec;
}

// Likewise for a program of the host, which the task's variables could hide or
// break.
io::ContainerSpec SpecBeside(const std::string& parent,
                             const TaskRecord::Surroundings& task) {
  io::ContainerSpec spec = SpecInside(parent, task);
  spec.environment = {
      {"MESOS_DIRECTORY", spec.directory},
      {"PATH", "/usr/local/bin:/usr/bin:/bin:" + spec.environment["PATH"]}};
  return spec;
}

}  // namespace

class StandIn::Task final : public RecordedTask {
 public:
  Task(io::Environment& environment, TaskRecords& records,
       const std::string& id, TaskRecord recorded)
      : RecordedTask(environment, records, id, std::move(recorded),
                     /*sends_killing=*/false),
        world_(environment) {
    if (Mutated(NamedBug("agent.stand_in_restarts_time_limit"))) {
      record().mutable_progress()->set_start_time(
          environment.clock().Now().time_since_epoch().count());
    }
    runner().Restore(record().progress());
    runner().Resume();
    abandon_ = environment.clock().RunAfter(
        io::Duration(record().recovery_timeout_ns()), [this] {
          if (runner().killing()) return;
          record().set_abandoned(true);
          runner().Kill(runner().Grace());
        });
  }

 private:
  // RecordedTask
  void Signal() override {
    const absl::Status sent = world_.containers().Terminate(container_id());
    LOG_IF(WARNING, !sent.ok() && !absl::IsNotFound(sent))
        << "failed to signal container " << container_id() << ": " << sent;
  }

  // TaskContainer
  void Destroy() override { world_.containers().Destroy(container_id()); }

  std::unique_ptr<Probe> RunCommand(const mesos::v1::CommandInfo& command,
                                    Probe::Done done) override {
    return Run(SpecInside(container_id(), record().surroundings()), command,
               std::move(done));
  }

  std::unique_ptr<Probe> RunInNetwork(const mesos::v1::CommandInfo& command,
                                      Probe::Done done) override {
    return Run(SpecBeside(container_id(), record().surroundings()), command,
               std::move(done));
  }

  std::unique_ptr<Probe> ProbePort(uint16_t port, const std::string& http_path,
                                   Probe::Done done) override {
    if (record().has_own_network()) return Skip(std::move(done));
    return RecordedTask::ProbePort(port, http_path, std::move(done));
  }

  // UpdateSink
  void SendUpdate(mesos::v1::TaskStatus) override {}
  bool HasUnacknowledged(const std::string&) const override { return false; }

  std::unique_ptr<Probe> Run(io::ContainerSpec spec,
                             const mesos::v1::CommandInfo& command,
                             Probe::Done done) {
    if (!record().has_surroundings()) return Skip(std::move(done));
    spec.id = absl::StrCat(container_id(), ".check-", world_.random().Uuid());
    return NewCommandProbe(world_.containers(), std::move(spec), command,
                           std::move(done));
  }

  std::unique_ptr<Probe> Skip(Probe::Done done) {
    return std::make_unique<SkippedProbe>(world_.clock(), std::move(done));
  }

  io::Environment& world_;
  io::Timer abandon_;
};

StandIn::StandIn(io::Environment& environment, const std::string& work_dir)
    : environment_(environment), records_(environment, work_dir) {}

StandIn::~StandIn() = default;

void StandIn::Start() {
  records_.Load([this](TaskRecords::Map records) {
    environment_.containers().List(
        [this, records = std::move(records)](const auto& containers) {
          if (containers.ok()) return Adopt(records, *containers);
          environment_.Exit(io::kExitFailure, containers.status().message());
        });
  });
}

void StandIn::Adopt(TaskRecords::Map records,
                    const std::vector<io::ContainerInfo>& containers) {
  for (const io::ContainerInfo& container : containers) {
    const std::string& id = container.id;
    TaskRecord& record = records[id];
    if (container.pid == 0 || !record.has_version()) continue;
    tasks_[id] =
        std::make_unique<Task>(environment_, records_, id, std::move(record));
    // The container keeps its exit for the next agent.
    environment_.containers().Wait(id, [this, id](const io::ContainerExit&) {
      if (Mutated(NamedBug("agent.stand_in_drops_exit_status"))) {
        environment_.containers().Destroy(id);
      }
      tasks_.erase(id);
      ExitIfDone();
    });
  }
  ExitIfDone();
}

void StandIn::ExitIfDone() {
  if (tasks_.empty()) environment_.Exit(io::kExitOk, "no task is left");
}

}  // namespace quorate::executor
