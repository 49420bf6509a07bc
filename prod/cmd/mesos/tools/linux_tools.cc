#include "prod/cmd/mesos/tools/linux_tools.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <utility>

#include "io/status_macros.h"
#include "prod/cmd/agent/agent_options.h"
#include "prod/cmd/agent/systemd_daemons.h"
#include "prod/cmd/mesos/follow/confinement.h"
#include "prod/cmd/mesos/follow/git_workspace.h"
#include "prod/cmd/mesos/tools/host_cleanup.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

using cli::commands::HostTools;
using cli::commands::PipedProgram;

std::vector<char*> ArgumentVector(const HostTools::Words& words) {
  std::vector<char*> argv(words.size() + 1);
  for (size_t i = 0; i < words.size(); ++i)
    argv[i] = const_cast<char*>(words[i].c_str());
  return argv;
}

class PipedChild final : public PipedProgram {
 public:
  PipedChild(pid_t pid, UniqueFd pipe) : pid_(pid), pipe_(std::move(pipe)) {}

  int pipe() const override { return pipe_.get(); }
  absl::StatusOr<bool> Finish(bool kills) override {
    if (kills) kill(pid_, SIGKILL);
    pipe_.reset();
    int status = 0;
    if (waitpid(pid_, &status, 0) < 0) return ErrnoStatus(errno, "waitpid");
    return status == 0;
  }

 private:
  const pid_t pid_;
  UniqueFd pipe_;
};

class LinuxTools final : public HostTools {
 public:
  explicit LinuxTools(EventLoop& loop) : loop_(loop) {}

  absl::StatusOr<std::unique_ptr<PipedProgram>> StartPiped(
      const Words& words, int stream) override {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe");
    const UniqueFd theirs(ends[stream]);
    UniqueFd ours(ends[1 - stream]);
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, theirs.get(), stream);
    pid_t pid = 0;
    const int error = posix_spawnp(&pid, words[0].c_str(), &actions, nullptr,
                                   ArgumentVector(words).data(), environ);
    posix_spawn_file_actions_destroy(&actions);
    if (error != 0) return ErrnoStatus(error, "cannot run " + words[0]);
    return std::make_unique<PipedChild>(pid, std::move(ours));
  }

  absl::Status ReplaceProcess(const Words& words) override {
    const std::vector<char*> argv = ArgumentVector(words);
    execv(argv[0], argv.data());
    return ErrnoStatus(errno, "cannot run " + words[0]);
  }

  absl::StatusOr<std::unique_ptr<settings::Daemons>> NewDaemons(
      const std::string& directory) override {
    return std::make_unique<SystemdDaemons>(&loop_, directory);
  }

  absl::StatusOr<std::string> FileInMemory(
      const std::string& content) override {
    return prod::FileInMemory(content);
  }

  absl::StatusOr<std::string> ReadLargeFile(const std::string& path,
                                            size_t limit) override {
    const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file) return ErrnoStatus(errno, "cannot open it");
    std::string bytes;
    std::vector<char> buffer(1 << 20);
    // Doubling from a power of two, the string never outgrows the limit.
    bytes.reserve(buffer.size());
    while (true) {
      const ssize_t count =
          Retry([&] { return read(file.get(), buffer.data(), buffer.size()); });
      if (count < 0) return ErrnoStatus(errno, "cannot read it");
      if (count == 0) return bytes;
      if (bytes.size() + count > limit)
        return absl::OutOfRangeError("it is too large");
      bytes.append(buffer.data(), static_cast<size_t>(count));
    }
  }

  size_t UsableMemory() override {
    rlimit limit{};
    if (getrlimit(RLIMIT_AS, &limit) != 0) limit.rlim_cur = RLIM_INFINITY;
    return std::min<size_t>(limit.rlim_cur,
                            sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  }

  absl::StatusOr<Words> ContinueConfined(const std::string& program) override {
    return prod::ContinueConfined(program);
  }

  absl::Status ContinueAsNobody() override { return prod::ContinueAsNobody(); }

  absl::StatusOr<std::unique_ptr<cli::follow::Workspace>> NewGitWorkspace(
      cli::follow::GitWorkspaceOptions options) override {
    return prod::NewGitWorkspace(loop_, std::move(options));
  }

  absl::StatusOr<std::string> DefaultAgentResources(
      const std::string& work_dir) override {
    ASSIGN_OR_RETURN(const auto machine, options::MeasureMachine(work_dir));
    return options::CompleteResources("", machine);
  }

  absl::Status CleanUpAfterAgent(const std::string& work_dir,
                                 const std::string& runtime_dir,
                                 const std::vector<std::string>& volumes,
                                 std::vector<std::string>& report) override {
    RETURN_IF_ERROR(ReopenVolumes(volumes));
    return RemoveContainerFiles(work_dir, runtime_dir, report);
  }

 private:
  EventLoop& loop_;
};

}  // namespace

std::unique_ptr<HostTools> NewLinuxTools(EventLoop& loop) {
  return std::make_unique<LinuxTools>(loop);
}

}  // namespace quorate::prod
