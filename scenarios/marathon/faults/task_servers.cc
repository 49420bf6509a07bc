#include "scenarios/marathon/faults/task_servers.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "core/base/http/server.h"
#include "sim/world/world.h"

namespace quorate::scenarios {
namespace {

constexpr io::Duration kFollowInterval = std::chrono::milliseconds(500);

class TaskListeners final : public sim::Program {
 public:
  TaskListeners(io::Environment& environment, const sim::Host& host,
                const sim::RunningTasks& tasks)
      : environment_(environment),
        host_(host),
        tasks_(tasks),
        server_(environment.clock(), {},
                [](const http::Request&, http::Responder responder) {
                  responder.Send(http::Response::Text(200, "ok"));
                }) {
    Follow();
  }

 private:
  void Follow() {
    auto former = std::exchange(acceptors_, {});
    for (const sim::RunningTasks::Task& task : tasks_.On(host_)) {
      if (former.contains(task.id)) {
        acceptors_.insert(former.extract(task.id));
      } else if (task.address.port != 0) {
        // The port of a task that has just ended is free at the next attempt.
        auto acceptor = environment_.network().Listen(
            task.address, [this](std::unique_ptr<io::Connection> connection) {
              server_.Adopt(std::move(connection), "");
            });
        if (acceptor.ok()) acceptors_[task.id] = *std::move(acceptor);
      }
    }
    timer_ =
        environment_.clock().RunAfter(kFollowInterval, [this] { Follow(); });
  }

  io::Environment& environment_;
  const sim::Host& host_;
  const sim::RunningTasks& tasks_;
  http::Server server_;
  std::map<std::string, std::unique_ptr<io::Acceptor>> acceptors_;  // By task.
  io::Timer timer_;
};

}  // namespace

TaskServers::TaskServers(sim::Host& host, const sim::RunningTasks& tasks)
    : host_(host), tasks_(tasks) {
  Supervise();
}

TaskServers::~TaskServers() {
  host_.world().Cancel(next_event_);
  if (process_ != nullptr && process_->alive()) process_->Terminate();
}

void TaskServers::Supervise() {
  if (host_.up() && (process_ == nullptr || !process_->alive())) {
    process_ = &host_.Start(
        host_.name() + "-servers", [this](io::Environment& environment) {
          return std::make_unique<TaskListeners>(environment, host_, tasks_);
        });
  }
  next_event_ = host_.world().After(kFollowInterval, "supervises task servers",
                                    [this] { Supervise(); });
}

}  // namespace quorate::scenarios
