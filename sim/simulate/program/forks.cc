#include "sim/simulate/program/forks.h"

#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <list>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::whatif {
namespace {

// The exit status of a child that has written an error's message.
constexpr int kJobFailed = 100;

absl::Status SystemError(const char* call) {
  return absl::InternalError(absl::StrCat(call, ": ", std::strerror(errno)));
}

// Destroying it kills the process.
class Child {
 public:
  Child() = default;
  Child(const Child&) = delete;
  Child& operator=(const Child&) = delete;
  ~Child() {
    if (output_ >= 0) close(output_);
    if (pid_ <= 0) return;
    kill(pid_, SIGKILL);
    waitpid(pid_, nullptr, 0);
  }

  absl::Status Start(const std::function<absl::StatusOr<std::string>()>& job) {
    int ends[2];
    if (pipe(ends) != 0) return SystemError("pipe");
    pid_ = fork();
    if (pid_ == 0) Run(job, ends[1]);
    const absl::Status forked =
        pid_ < 0 ? SystemError("fork") : absl::OkStatus();
    close(ends[1]);
    output_ = ends[0];
    return forked;
  }

  absl::StatusOr<std::string> Finish() {
    std::string bytes;
    char buffer[1 << 16];
    while (const ssize_t size = read(output_, buffer, sizeof(buffer))) {
      if (size < 0) return SystemError("read");
      bytes.append(buffer, size);
    }
    int status = 0;
    if (waitpid(std::exchange(pid_, 0), &status, 0) < 0) {
      return SystemError("waitpid");
    }
    if (status == 0) return bytes;
    if (WIFEXITED(status) && WEXITSTATUS(status) == kJobFailed) {
      return absl::UnknownError(bytes);
    }
    return absl::InternalError(
        absl::StrCat("a simulation has crashed (wait status ", status,
                     "); if memory ran out, try --parallel=1"));
  }

 private:
  [[noreturn]] static void Run(
      const std::function<absl::StatusOr<std::string>()>& job, int output) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    const absl::StatusOr<std::string> result = job();
    absl::string_view rest =
        result.ok() ? absl::string_view(*result) : result.status().message();
    while (!rest.empty()) {
      const ssize_t size = write(output, rest.data(), rest.size());
      if (size < 0) _exit(1);
      rest.remove_prefix(size);
    }
    _exit(result.ok() ? 0 : kJobFailed);
  }

  pid_t pid_ = 0;
  int output_ = -1;
};

}  // namespace

absl::StatusOr<std::vector<std::string>> RunInForks(
    size_t count, size_t parallel,
    const std::function<absl::StatusOr<std::string>(size_t index)>& job,
    const std::function<void()>& on_done) {
  std::signal(SIGCHLD, SIG_DFL);  // A parent may have left it ignored.
  std::vector<std::string> results;
  std::list<Child> running;
  while (results.size() < count) {
    const size_t next = results.size() + running.size();
    if (next < count && running.size() < parallel) {
      RETURN_IF_ERROR(running.emplace_back().Start([&] { return job(next); }));
      continue;
    }
    absl::StatusOr<std::string> result = running.front().Finish();
    RETURN_IF_ERROR(result.status());
    results.push_back(*std::move(result));
    running.pop_front();
    on_done();
  }
  return results;
}

}  // namespace quorate::whatif
