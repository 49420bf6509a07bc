#include "sim/tests/executor/executor_world.h"

#include <glog/logging.h>

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/server.h"
#include "core/protocol/api/media.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskInfo;

class StatusServer final : public Program {
 public:
  StatusServer(io::Environment& environment, uint16_t port, const int* status)
      : server_(
            environment.clock(), {},
            [this, status](const http::Request&, http::Responder responder) {
              if (*status == 0) return held_.push_back(std::move(responder));
              responder.Send(http::Response::Text(*status, "body"));
            }),
        acceptor_(*environment.network().Listen(
            {"0.0.0.0", port},
            [this](auto peer) { server_.Adopt(std::move(peer), ""); })) {}

 private:
  std::vector<http::Responder> held_;
  http::Server server_;
  std::unique_ptr<io::Acceptor> acceptor_;
};

class DiskJob final : public Program {
 public:
  DiskJob(io::Environment& environment,
          const std::function<void(io::Disk&)>& work)
      : work_queue_(environment.NewWorkQueue("job")) {
    work_queue_->Run([&environment, work] { work(environment.disk()); },
                     [&environment] { environment.Exit(io::kExitOk, "done"); });
  }

 private:
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

void AppendTree(io::Disk& disk, const std::string& path, std::string* text) {
  const io::FileInfo::Type type = disk.Stat(path)->type;
  if (type == io::FileInfo::Type::kFile) *text += *disk.ReadFile(path);
  if (type != io::FileInfo::Type::kDirectory) return;
  const absl::StatusOr<std::vector<std::string>> names = disk.List(path);
  for (const std::string& name : *names) {
    AppendTree(disk, absl::StrCat(path, "/", name), text);
  }
}

}  // namespace

TaskInfo MakeTask(const std::string& id, const std::string& script,
                  const std::string& fields) {
  TaskInfo task;
  const absl::Status parsed = api::ParseBody(
      api::MediaType::kJson,
      absl::StrCat(R"({"name":"","task_id":{"value":")", id,
                   R"("},"agent_id":{"value":"master-S0"},"resources":[
                       {"name":"cpus","type":"SCALAR","scalar":{"value":0.5},
                        "allocation_info":{"role":"*"}}])",
                   fields.empty() ? "" : ",", fields, "}"),
      &task);
  CHECK(parsed.ok()) << parsed;
  task.mutable_command()->set_value(script);
  return task;
}

wire::AgentMessage ExecutorWorld::RunMessage(const TaskInfo& task) {
  wire::AgentMessage message;
  wire::RunTask& run = *message.mutable_run_task();
  *run.mutable_term() = master().Term();
  *run.mutable_framework_info() = Framework();
  *run.mutable_task() = task;
  run.mutable_launch()->set_number(++number_);
  return message;
}

void ExecutorWorld::Run(const TaskInfo& task) {
  master().Send(RunMessage(task));
}

void ExecutorWorld::RunGroup(const std::vector<TaskInfo>& tasks, size_t sent) {
  for (size_t i = 0; i < tasks.size(); ++i) {
    wire::AgentMessage message = RunMessage(tasks[i]);
    wire::RunTask& run = *message.mutable_run_task();
    run.mutable_launch()->set_group_size(tasks.size());
    run.mutable_launch()->set_group_index(i);
    run.set_launch_executor(!std::exchange(has_pod_, true));
    mesos::v1::ExecutorInfo& executor = *run.mutable_task()->mutable_executor();
    executor.set_type(mesos::v1::ExecutorInfo::DEFAULT);
    executor.mutable_executor_id()->set_value("pod");
    if (i < sent) master().Send(message);
  }
}

void ExecutorWorld::ShutDownFramework() {
  wire::AgentMessage message;
  *message.mutable_shutdown_framework()->mutable_term() = master().Term();
  *message.mutable_shutdown_framework()->mutable_framework_id() =
      Framework().id();
  master().Send(message);
}

std::string ExecutorWorld::History(const std::string& task_id) const {
  std::string history;
  for (const mesos::v1::TaskStatus& status : script.updates) {
    if (status.task_id().value() != task_id) continue;
    absl::StrAppend(&history, history.empty() ? "" : " ",
                    TaskState_Name(status.state()).substr(sizeof("TASK_") - 1));
    if (status.has_healthy()) history += status.healthy() ? '+' : '-';
  }
  return history;
}

std::string ExecutorWorld::AwaitHistory(const std::string& task_id,
                                        const std::string& expected) {
  RunUntil([&] { return History(task_id) == expected; },
           std::chrono::minutes(2));
  return History(task_id);
}

void ExecutorWorld::OnAgentHost(const std::function<void(io::Disk&)>& work) {
  const Process& job = agent_host.Start("job", [&](io::Environment& host) {
    return std::make_unique<DiskJob>(host, work);
  });
  CHECK(RunUntil([&] { return !job.alive(); }));
}

void ExecutorWorld::WriteFile(const std::string& path,
                              const std::string& content) {
  OnAgentHost([&](io::Disk& disk) {
    CHECK(disk.MakeDirectories(path.substr(0, path.rfind('/'))).ok());
    CHECK(disk.WriteFileDurably(path, content).ok());
  });
}

void ExecutorWorld::RemoveFile(const std::string& path) {
  OnAgentHost([&](io::Disk& disk) { CHECK(disk.Remove(path).ok()); });
}

std::string ExecutorWorld::ReadTree(const std::string& directory) {
  std::string text;
  OnAgentHost([&](io::Disk& disk) { AppendTree(disk, directory, &text); });
  return text;
}

Process& ExecutorWorld::Serve(uint16_t port, const int* status) {
  return agent_host.Start("server", [=](io::Environment& environment) {
    return std::make_unique<StatusServer>(environment, port, status);
  });
}

}  // namespace quorate::sim
