#include "prod/platform/process/fork_server.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstring>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/platform/process/fork_request.h"
#include "prod/platform/runtime/descriptors.h"

namespace quorate::prod {
namespace {

// The event loop waits for the answer, as it would for a fork of its own.
constexpr int kForkTimeoutMs = 3000;
// The server gets a blank argument, over which each supervisor writes its own.
constexpr size_t kTitleBytes = 200;

// Runs after vfork, so it makes only system calls.
[[noreturn]] void BecomeForkServer(int socket, const char* program,
                                   char** argv) {
  BlockSignals(true);
  RestoreDescriptorLimit();
  char* const no_variables[] = {nullptr};
  if (dup2(socket, STDIN_FILENO) == STDIN_FILENO &&
      fcntl(STDIN_FILENO, F_SETFD, 0) == 0) {
    execve(program, argv, no_variables);
  }
  _exit(EXIT_FAILURE);
}

// Empty without cgroup v2. After an error, the child joins by itself.
UniqueFd OpenUnifiedCgroup(const Command& command) {
  if (command.cgroup_files.empty()) return UniqueFd();
  absl::string_view path = command.cgroup_files.front();
  if (!absl::ConsumeSuffix(&path, "/cgroup.procs")) return UniqueFd();
  return UniqueFd(open(std::string(path).c_str(), O_PATH | O_CLOEXEC));
}

absl::StatusOr<int> AskToFork(int socket, ForkRequest request,
                              const std::vector<int>& fds) {
  CHECK_LE(fds.size(), kMaxForkDescriptors);
  const size_t bytes = fds.size() * sizeof(int);
  alignas(
      cmsghdr) char control[CMSG_SPACE(kMaxForkDescriptors * sizeof(int))] = {};
  iovec data = {&request, sizeof(request)};
  const msghdr message = {.msg_iov = &data,
                          .msg_iovlen = 1,
                          .msg_control = control,
                          .msg_controllen = CMSG_SPACE(bytes)};
  cmsghdr* const header = CMSG_FIRSTHDR(&message);
  *header = {CMSG_LEN(bytes), SOL_SOCKET, SCM_RIGHTS};
  std::memcpy(CMSG_DATA(header), fds.data(), bytes);
  if (Retry([&] { return sendmsg(socket, &message, MSG_NOSIGNAL); }) < 0) {
    return ErrnoStatus(errno, "sendmsg");
  }
  pollfd answered = {socket, POLLIN, 0};
  if (Retry([&] { return poll(&answered, 1, kForkTimeoutMs); }) <= 0) {
    return absl::DeadlineExceededError("it does not answer");
  }
  int answer = 0;
  if (read(socket, &answer, sizeof(answer)) == sizeof(answer)) return answer;
  return absl::UnavailableError("it has ended, or is of another release");
}

}  // namespace

absl::Status ForkServer::Start(const std::string& program) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return ErrnoStatus(errno, "socketpair");
  }
  UniqueFd ours(ends[0]);
  const UniqueFd theirs(ends[1]);
  std::vector<std::string> arguments = {kSupervisorName, kForkServerOption,
                                        std::string(kTitleBytes, ' ')};
  std::vector<char*> argv = ExecPointers(arguments);
  const pid_t pid = vfork();
  if (pid == 0) BecomeForkServer(theirs.get(), program.c_str(), argv.data());
  if (pid < 0) return ErrnoStatus(errno, "fork");
  pid_ = pid;
  socket_ = std::move(ours);
  return absl::OkStatus();
}

void ForkServer::Stop() {
  if (!socket_) return;
  socket_.reset();
  kill(pid_, SIGKILL);
  Retry([this] { return waitpid(pid_, nullptr, 0); });
}

absl::StatusOr<pid_t> ForkServer::Fork(const ForkPlan& plan) {
  if (!socket_) RETURN_IF_ERROR(Start(plan.command.supervisor));
  // Only the child reads the file, so the server's memory, which later children
  // inherit, never holds a task's secrets.
  std::vector<int> fds;
  const std::string bytes = EncodePlan(plan, &fds);
  const UniqueFd file(memfd_create("fork-plan", MFD_CLOEXEC));
  if (!file) return ErrnoStatus(errno, "memfd_create");
  if (write(file.get(), bytes.data(), bytes.size()) != std::ssize(bytes)) {
    return absl::ResourceExhaustedError("no memory for the launch's arguments");
  }
  fds.push_back(file.get());
  const UniqueFd cgroup = OpenUnifiedCgroup(plan.command);
  if (cgroup) fds.push_back(cgroup.get());
  const absl::StatusOr<int> answer = AskToFork(
      socket_.get(),
      {.private_pids = plan.isolation.pid == io::Isolation::Namespace::kPrivate,
       .has_cgroup = static_cast<bool>(cgroup)},
      fds);
  if (answer.ok()) return *answer > 0 ? answer : ErrnoStatus(-*answer, "fork");
  Stop();
  return absl::AbortedError(
      absl::StrCat("the fork server ", plan.command.supervisor,
                   " has failed: ", answer.status().message()));
}

}  // namespace quorate::prod
