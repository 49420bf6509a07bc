// Runs a follower's tools, and ends whatever they have started. A build's steps
// leave their process group and outlive their parents, so this process adopts
// all orphans. It must start no children in another way.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOW_JOB_PROCESSES_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOW_JOB_PROCESSES_H_

#include <functional>
#include <memory>
#include <set>
#include <vector>

#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

class JobProcesses {
 public:
  explicit JobProcesses(EventLoop& loop);

  // One such tool runs at a time.
  void Run(ToolCall call, ToolRunner::Done done);
  // EndAll spares this tool. Destroying the job kills its process group.
  std::unique_ptr<io::Job> RunBeside(ToolCall call, ToolRunner::Done done);
  // Sends SIGTERM, and SIGKILL two seconds later. Drops the `done` of Run and
  // of an earlier EndAll, and calls its own once no process is left.
  void EndAll(std::function<void()> done);

 private:
  // Returns the descendants that remain and are not spared.
  std::vector<pid_t> ReapOrphans();
  void AwaitEnd(io::Instant deadline, const std::function<void()>& done);

  EventLoop& loop_;
  ToolRunner tools_{&loop_};
  std::unique_ptr<io::Job> tool_;
  pid_t tool_pid_ = 0;  // 0 once the tool is reaped.
  ToolRunner::Done done_;
  std::set<pid_t> spared_;
  io::Timer ending_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOW_JOB_PROCESSES_H_
