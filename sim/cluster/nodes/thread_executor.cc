#include "sim/cluster/nodes/thread_executor.h"

#include <csignal>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::sim {
namespace {

// How long a thread that ignores SIGTERM takes to end.
constexpr io::Duration kStubbornness = std::chrono::seconds(2);

struct Work {
  double seconds = 0;
  int exit_code = 0;
  bool stubborn = false;
};

Work Parse(absl::string_view script) {
  Work work;
  for (absl::string_view step : absl::StrSplit(script, "; ")) {
    double seconds = 0;
    work.stubborn |= step == "trap '' TERM";
    if (absl::ConsumePrefix(&step, "sleep ") &&
        absl::SimpleAtod(step, &seconds)) {
      work.seconds += seconds;
    } else if (absl::ConsumePrefix(&step, "exit ") &&
               absl::SimpleAtoi(step, &work.exit_code)) {
      break;
    }
  }
  return work;
}

}  // namespace

ThreadExecutor::ThreadExecutor(io::Environment& environment, Host& host,
                               executor::ExecutorOptions options)
    : environment_(environment),
      host_(host),
      options_(std::move(options)),
      client_(MakeClient()) {
  std::visit([](auto& client) { client.Start(); }, client_);
}

ThreadExecutor::Client ThreadExecutor::MakeClient() {
  Listener* const listener = this;
  if (options_.environment.contains(kV0DriverVariable)) {
    return Client(std::in_place_type<V0ExecutorDriver>, environment_, options_,
                  listener);
  }
  return Client(std::in_place_type<executor::AgentClient>, environment_,
                options_, listener);
}

ThreadExecutor::~ThreadExecutor() {
  std::optional<int> status;  // None when its machine has lost power.
  if (host_.up() || host_.asleep()) status = SIGKILL;
  for (const auto& [task_id, thread] : threads_) ShowEnd(thread, status);
}

void ThreadExecutor::OnEvent(const Event& event) {
  switch (event.type()) {
    case Event::SUBSCRIBED:
      container_id_ = event.subscribed().container_id().value();
      return;
    case Event::LAUNCH:
      return Launch(event.launch().task());
    case Event::KILL:
      return Kill(event.kill().task_id().value());
    case Event::ACKNOWLEDGED:
      return ExitIfDone();
    case Event::SHUTDOWN:
      return Shutdown();
    default:
      return;
  }
}

void ThreadExecutor::Launch(const mesos::v1::TaskInfo& task) {
  const std::string& task_id = task.task_id().value();
  if (shutdown_) return;
  // A second launch of a task replaces the first. The checker knows whether the
  // framework requested it.
  if (threads_.count(task_id) > 0) ShowEnd(threads_[task_id], SIGTERM);
  std::visit([&task](auto& client) { client.AddTask(task); }, client_);
  const Work work = Parse(task.data());
  Thread& thread = threads_[task_id] = {};
  thread.id = absl::StrCat(container_id_, "/", next_thread_++);
  thread.exit_code = work.exit_code;
  thread.stubborn = work.stubborn;
  thread.end = environment_.clock().RunAfter(
      io::Duration(static_cast<io::Duration::rep>(work.seconds * 1e9)),
      [this, task_id] { End(task_id, mesos::v1::TASK_FINISHED); });
  ShowBegin(thread, task_id);
  Send(task_id, mesos::v1::TASK_RUNNING);
}

// Reports the thread to checkers as if it were a command.
void ThreadExecutor::ShowBegin(const Thread& thread,
                               const std::string& task_id) {
  if (!host_.containers().on_command) return;
  io::ContainerSpec command;
  command.id = thread.id;
  command.environment = {{"MESOS_FRAMEWORK_ID", options_.framework_id},
                         {"MESOS_EXECUTOR_ID", task_id}};
  host_.containers().on_command(command);
}

void ThreadExecutor::ShowEnd(const Thread& thread,
                             std::optional<int> wait_status) {
  if (!host_.containers().on_command_ended) return;
  host_.containers().on_command_ended(thread.id, wait_status);
}

void ThreadExecutor::Kill(const std::string& task_id) {
  auto thread = threads_.find(task_id);
  if (thread == threads_.end()) return;
  thread->second.kill = environment_.clock().RunAfter(
      thread->second.stubborn ? kStubbornness : io::Duration::zero(),
      [this, task_id] { End(task_id, mesos::v1::TASK_KILLED); });
}

void ThreadExecutor::End(const std::string& task_id,
                         mesos::v1::TaskState state) {
  auto thread = threads_.find(task_id);
  if (thread == threads_.end()) return;
  const int exit_code = thread->second.exit_code;
  const bool killed = state == mesos::v1::TASK_KILLED;
  ShowEnd(thread->second, killed ? SIGTERM : exit_code << 8);
  threads_.erase(thread);
  Send(task_id, killed || exit_code == 0 ? state : mesos::v1::TASK_FAILED);
}

void ThreadExecutor::Send(const std::string& task_id,
                          mesos::v1::TaskState state) {
  mesos::v1::TaskStatus status;
  status.mutable_task_id()->set_value(task_id);
  status.set_state(state);
  std::visit([&status](auto& client) { client.SendUpdate(std::move(status)); },
             client_);
}

void ThreadExecutor::Shutdown() {
  shutdown_ = true;
  for (const auto& [task_id, thread] : threads_) Kill(task_id);
  ExitIfDone();
}

void ThreadExecutor::ExitIfDone() {
  const auto waits = [](auto& client) { return client.HasUnacknowledged(); };
  if (!shutdown_ || !threads_.empty() || std::visit(waits, client_)) return;
  environment_.Exit(io::kExitOk, "received SHUTDOWN");
}

void ThreadExecutor::OnAbandoned(const absl::Status& why) {
  environment_.Exit(io::kExitFailure, why.message());
}

}  // namespace quorate::sim
