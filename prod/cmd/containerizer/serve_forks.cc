#include "prod/cmd/containerizer/serve_forks.h"

#include <fcntl.h>
#include <linux/sched.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <vector>

#include "prod/platform/process/fork_request.h"

namespace quorate::prod {
namespace {

// A plan's descriptors have to be above those that a child assigns.
bool OccupyLowDescriptors() {
  close_range(STDOUT_FILENO, ~0u, 0);
  for (int fd = STDOUT_FILENO; fd <= kSupervisorReportFd; ++fd) {
    if (open("/dev/null", O_RDWR) != fd) return false;
  }
  return true;
}

bool ReceiveRequest(ForkRequest* request, std::vector<int>* fds) {
  alignas(cmsghdr) char control[CMSG_SPACE(kMaxForkDescriptors * sizeof(int))];
  iovec data = {request, sizeof(*request)};
  msghdr message = {.msg_iov = &data,
                    .msg_iovlen = 1,
                    .msg_control = control,
                    .msg_controllen = sizeof(control)};
  if (recvmsg(STDIN_FILENO, &message, MSG_CMSG_CLOEXEC) != sizeof(*request) ||
      (message.msg_flags & MSG_CTRUNC) != 0) {
    return false;
  }
  const cmsghdr* const header = CMSG_FIRSTHDR(&message);
  if (header == nullptr) return false;
  fds->resize((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
  std::memcpy(fds->data(), CMSG_DATA(header), fds->size() * sizeof(int));
  return fds->size() > 1;
}

// Moving a process into a cgroup v2 waits for an RCU grace period, which takes
// longer than the rest of a launch. Creating it there does not.
pid_t ForkIntoCgroup(int flags, int cgroup) {
  clone_args arguments = {.flags = flags | CLONE_INTO_CGROUP,
                          .cgroup = static_cast<uint64_t>(cgroup)};
  return static_cast<pid_t>(syscall(SYS_clone3, &arguments, sizeof(arguments)));
}

[[noreturn]] void RunPlan(std::vector<int>& fds, ForkPlan& plan) {
  const int file = fds.back();
  fds.pop_back();
  const auto size = static_cast<size_t>(lseek(file, 0, SEEK_END));
  void* const bytes = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file, 0);
  // The copy of /dev/null takes the place of the server's socket.
  if (bytes == MAP_FAILED || dup2(STDOUT_FILENO, STDIN_FILENO) < 0 ||
      !DecodePlan({static_cast<const char*>(bytes), size}, fds, &plan)) {
    std::abort();
  }
  munmap(bytes, size);
  RunChild(plan);
}

}  // namespace

int ServeForks(SupervisorMain supervise) {
  if (!OccupyLowDescriptors()) return EXIT_FAILURE;
  ResetSignalHandlers();
  ForkRequest request;
  std::vector<int> fds;
  while (ReceiveRequest(&request, &fds)) {
    const int flags = CLONE_PARENT | (request.private_pids ? CLONE_NEWPID : 0);
    pid_t pid = -1;
    if (request.has_cgroup) {
      pid = ForkIntoCgroup(flags, fds.back());
      fds.pop_back();
    }
    const bool in_cgroup = pid >= 0;
    // Docker's seccomp profile, for one, refuses clone3.
    if (!in_cgroup) pid = RawFork(flags);
    if (pid == 0) {
      ForkPlan plan{.in_first_cgroup = in_cgroup, .supervise = supervise};
      RunPlan(fds, plan);
    }
    const int answer = pid > 0 ? pid : -errno;
    close_range(kSupervisorReportFd + 1, ~0u, 0);
    if (send(STDIN_FILENO, &answer, sizeof(answer), MSG_NOSIGNAL) < 0) break;
  }
  return EXIT_SUCCESS;
}

}  // namespace quorate::prod
