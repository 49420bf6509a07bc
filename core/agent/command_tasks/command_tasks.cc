#include "core/agent/command_tasks/command_tasks.h"

#include <utility>
#include <vector>

#include "io/isolation.h"

namespace quorate::agent {

CommandTasks::CommandTasks(io::Environment& environment,
                           const AgentOptions& options,
                           Containerizer& containerizer, Consoles& consoles,
                           decltype(CommandTask::Context::update) update)
    : records_(environment, options.work_dir),
      stand_in_(environment, options, records_.directory()),
      context_{.environment = environment,
               .options = options,
               .containerizer = containerizer,
               .consoles = consoles,
               .records = records_,
               .stand_in = stand_in_,
               .update = std::move(update)} {}

bool CommandTasks::enabled() const {
  io::Containers& containers = context_.environment.containers();
  // Only a supervisor keeps an exit status while the agent is down.
  return !context_.options.executor_processes &&
         containers.stdio() != nullptr && containers.Support().nesting;
}

CommandTask& CommandTasks::Add(const mesos::v1::FrameworkInfo& framework,
                               Executor& executor) {
  executor.command_task =
      std::make_shared<CommandTask>(context_, framework, executor);
  return *executor.command_task;
}

void CommandTasks::TakeOver(std::function<void()> done) {
  context_.environment.containers().List(
      [this, alive = std::weak_ptr<bool>(alive_),
       done = std::move(done)](const auto& listed) {
        if (alive.expired()) return;
        // The recovery meets an error again, and reports it.
        for (const io::ContainerInfo& container :
             listed.value_or(std::vector<io::ContainerInfo>())) {
          if (!IsStandIn(container.id)) continue;
          context_.environment.containers().Destroy(container.id);
        }
        records_.Load([this, done](executor::TaskRecords::Map records) {
          unclaimed_ = std::move(records);
          done();
        });
      });
}

executor::TaskRecord CommandTasks::Claim(const std::string& container_id) {
  auto node = unclaimed_.extract(container_id);
  return node.empty() ? executor::TaskRecord() : std::move(node.mapped());
}

void CommandTasks::RemoveUnclaimed() {
  for (const auto& [id, record] : std::exchange(unclaimed_, {})) {
    records_.Remove(id);
  }
}

}  // namespace quorate::agent
