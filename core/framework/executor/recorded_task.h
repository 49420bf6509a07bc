// A command task whose container was launched by the agent, and whose progress
// is kept in a TaskRecord so that another process can take it over. The agent
// and its stand-in each add their own access to the container.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_RECORDED_TASK_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_RECORDED_TASK_H_

#include <functional>
#include <memory>
#include <string>

#include "core/framework/executor/task_container.h"
#include "core/framework/executor/task_records.h"
#include "core/framework/executor/task_runner.h"
#include "core/framework/executor/update_sink.h"
#include "io/environment.h"

namespace quorate::executor {

class RecordedTask : protected TaskContainer, protected UpdateSink {
 public:
  RecordedTask(const RecordedTask&) = delete;
  RecordedTask& operator=(const RecordedTask&) = delete;

 protected:
  // `environment` and `records` outlive the task.
  RecordedTask(io::Environment& environment, TaskRecords& records,
               std::string container_id, TaskRecord record, bool sends_killing);

  // Sends SIGTERM, or aborts the launch.
  virtual void Signal() = 0;

  // Probes a port of the host's network.
  std::unique_ptr<Probe> ProbePort(uint16_t port, const std::string& http_path,
                                   Probe::Done done) override;

  // Calls `done` unless the task has been destroyed by then.
  void Save(std::function<void()> done = [] {});

  const std::string& container_id() const { return container_id_; }
  TaskRecord& record() { return record_; }
  TaskRunner& runner() { return runner_; }
  // Receives the events of the container. Null until the runner has begun.
  TaskContainer::Listener* listener() const { return listener_; }

 private:
  // TaskContainer
  void Launch(TaskContainer::Listener* listener) final { listener_ = listener; }
  void Terminate() final;

  io::Environment& environment_;
  TaskRecords& records_;
  const std::string container_id_;
  TaskRecord record_;
  TaskRunner runner_;
  TaskContainer::Listener* listener_ = nullptr;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_RECORDED_TASK_H_
