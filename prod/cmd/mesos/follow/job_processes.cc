#include "prod/cmd/mesos/follow/job_processes.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <map>
#include <sstream>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"

namespace quorate::prod {
namespace {

std::map<pid_t, std::vector<pid_t>> ChildrenByParent() {
  std::map<pid_t, std::vector<pid_t>> children;
  std::error_code error;
  for (std::filesystem::directory_iterator each("/proc", error), end;
       !error && each != end; each.increment(error)) {
    pid_t pid = 0;
    if (!absl::SimpleAtoi(each->path().filename().string(), &pid)) continue;
    // The process may have ended meanwhile.
    const std::string line = ReadSmallFile(each->path() / "stat").value_or("");
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    char state = 0;
    if (pid_t parent = 0; fields >> state >> parent)
      children[parent].push_back(pid);
  }
  return children;
}

}  // namespace

JobProcesses::JobProcesses(EventLoop& loop) : loop_(loop) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);
}

void JobProcesses::Run(ToolCall call, ToolRunner::Done done) {
  done_ = std::move(done);
  call.on_start = [this](pid_t pid) { tool_pid_ = pid; };
  tool_ = tools_.Run(call, [this](const ToolResult& result) {
    tool_pid_ = 0;
    if (done_ != nullptr) std::exchange(done_, nullptr)(result);
  });
}

std::unique_ptr<io::Job> JobProcesses::RunBeside(ToolCall call,
                                                 ToolRunner::Done done) {
  ReapOrphans();
  call.on_start = [this](pid_t pid) { spared_.insert(pid); };
  return tools_.Run(call, std::move(done));
}

void JobProcesses::EndAll(std::function<void()> done) {
  done_ = nullptr;
  for (const pid_t pid : ReapOrphans()) kill(pid, SIGTERM);
  ending_ = loop_.RunAfter({}, [this, done = std::move(done)] {
    AwaitEnd(loop_.Now() + std::chrono::seconds(2), done);
  });
}

void JobProcesses::AwaitEnd(io::Instant deadline,
                            const std::function<void()>& done) {
  const std::vector<pid_t> left = ReapOrphans();
  if (left.empty()) return done();
  if (loop_.Now() >= deadline) {
    for (const pid_t pid : left) kill(pid, SIGKILL);
  }
  ending_ =
      loop_.RunAfter(std::chrono::milliseconds(50),
                     [this, deadline, done] { AwaitEnd(deadline, done); });
}

std::vector<pid_t> JobProcesses::ReapOrphans() {
  auto children = ChildrenByParent();
  std::vector<pid_t> left = children[getpid()];
  std::erase_if(spared_, [&](pid_t pid) { return std::erase(left, pid) == 0; });
  for (size_t i = 0; i < left.size(); ++i) {
    const std::vector<pid_t> next = std::exchange(children[left[i]], {});
    left.insert(left.end(), next.begin(), next.end());
  }
  std::erase_if(left, [this](pid_t pid) {
    return pid != tool_pid_ && waitpid(pid, nullptr, WNOHANG) == pid;
  });
  return left;
}

}  // namespace quorate::prod
