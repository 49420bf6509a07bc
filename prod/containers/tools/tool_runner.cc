#include "prod/containers/tools/tool_runner.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/process/fork_plan.h"

namespace quorate::prod {
namespace {

constexpr off_t kMaxOutputBytes = 1 << 20;
constexpr size_t kMaxMessageBytes = 2000;
constexpr int kCannotExecute = 127;
constexpr io::Duration kWrittenInterval = std::chrono::milliseconds(500);
constexpr io::Duration kOutputInterval = std::chrono::milliseconds(100);
constexpr const char* kInheritedVariables[] = {
    "HOME",       "SSL_CERT_FILE", "SSL_CERT_DIR", "http_proxy",
    "HTTP_PROXY", "https_proxy",   "HTTPS_PROXY",  "ftp_proxy",
    "all_proxy",  "ALL_PROXY",     "no_proxy",     "NO_PROXY"};

using Streams = std::array<UniqueFd, 3>;

std::string SearchPath() {
  const char* path = getenv("PATH");
  return absl::StrCat(
      path != nullptr ? path : "", path != nullptr && *path != '\0' ? ":" : "",
      "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin");
}

std::vector<std::string> EnvironmentOf(const ToolCall& call) {
  std::vector<std::string> environment = call.environment;
  environment.push_back("PATH=" + SearchPath());
  for (const char* name : kInheritedVariables) {
    if (const char* value = getenv(name)) {
      environment.push_back(absl::StrCat(name, "=", value));
    }
  }
  return environment;
}

// Runs after vfork, so it makes only system calls.
[[noreturn]] void BecomeTool(pid_t parent, const Streams& streams,
                             const char* directory, char** argv, char** envp) {
  setpgid(0, 0);
  ResetSignalHandlers();
  BlockSignals(false);
  bool ready = prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent;
  for (int fd = 0; fd < 3; ++fd)
    ready = ready && dup2(streams[fd].get(), fd) == fd;
  close_range(3, ~0U, 0);
  if (ready && chdir(directory) == 0) execve(argv[0], argv, envp);
  _exit(kCannotExecute);
}

// Anonymous files rather than pipes: the tool never blocks on its output.
absl::StatusOr<Streams> MakeStreams(absl::string_view input) {
  Streams streams;
  for (UniqueFd& stream : streams) {
    stream.reset(memfd_create("tool", MFD_CLOEXEC));
    if (!stream) return ErrnoStatus(errno, "memfd_create");
  }
  RETURN_IF_ERROR(WriteAll(streams[0].get(), input));
  lseek(streams[0].get(), 0, SEEK_SET);
  return streams;
}

absl::StatusOr<std::string> Tail(const UniqueFd& stream) {
  const off_t size = lseek(stream.get(), 0, SEEK_END);
  lseek(stream.get(), std::max<off_t>(0, size - kMaxOutputBytes), SEEK_SET);
  return ReadAll(stream.get(), kMaxOutputBytes);
}

absl::Status StatusOf(const std::string& program, int wait_status,
                      absl::string_view errors) {
  if (wait_status == 0) return absl::OkStatus();
  errors = absl::StripAsciiWhitespace(errors);
  errors.remove_prefix(errors.size() -
                       std::min(errors.size(), kMaxMessageBytes));
  if (WIFSIGNALED(wait_status)) {
    return absl::UnavailableError(
        absl::StrCat(program, " was killed by signal ", WTERMSIG(wait_status)));
  }
  if (!errors.empty()) return absl::UnavailableError(errors);
  return absl::UnavailableError(
      absl::StrCat(program, " exited with status ", WEXITSTATUS(wait_status)));
}

absl::StatusOr<uint64_t> WrittenBytes(pid_t pid) {
  ASSIGN_OR_RETURN(const auto counters,
                   ReadSmallFile(absl::StrCat("/proc/", pid, "/io")));
  for (absl::string_view line : absl::StrSplit(counters, '\n')) {
    uint64_t bytes = 0;
    if (absl::ConsumePrefix(&line, "wchar:") &&
        absl::SimpleAtoi(line, &bytes)) {
      return bytes;
    }
  }
  return absl::NotFoundError("the kernel does not count written bytes");
}

struct TimerJob final : io::Job {
  io::Timer timer;
};

}  // namespace

absl::StatusOr<std::string> FindTool(const std::string& name,
                                     std::vector<std::string> directories) {
  if (absl::StrContains(name, '/')) {
    if (access(name.c_str(), X_OK) == 0) return name;
    return absl::NotFoundError(ErrnoStatus(errno, name).message());
  }
  if (directories.empty()) directories = absl::StrSplit(SearchPath(), ':');
  for (const std::string& directory : directories) {
    std::string path = absl::StrCat(directory, "/", name);
    if (absl::StartsWith(directory, "/") && access(path.c_str(), X_OK) == 0)
      return path;
  }
  return absl::NotFoundError(absl::StrCat(name, " is not installed"));
}

absl::Status WithLoggedMessage(const absl::Status& status,
                               absl::string_view log) {
  constexpr absl::string_view kStart = " msg=\"";
  const size_t start = log.rfind(kStart);
  if (status.ok() || start == log.npos) return status;
  log.remove_prefix(start + kStart.size());
  log = log.substr(0, log.find('\n'));
  std::string message;
  if (!absl::CUnescape(log.substr(0, log.rfind('"')), &message)) return status;
  message.resize(std::min(message.size(), kMaxMessageBytes));
  return absl::Status(status.code(), absl::StripAsciiWhitespace(message));
}

class ToolRunner::ToolJob final : public io::Job {
 public:
  ToolJob(ToolRunner& runner, std::string program, ToolRunner::Done done)
      : runner_(runner), program_(std::move(program)), done_(std::move(done)) {}

  ~ToolJob() override {
    if (watch_ == nullptr) return;
    watch_.reset();
    Kill();
    runner_.ReapLater(pid_, std::move(process_));
  }

  absl::Status Start(const ToolCall& call) {
    ASSIGN_OR_RETURN(streams_, MakeStreams(call.input));
    std::vector<std::string> arguments = call.arguments;
    std::vector<std::string> environment = EnvironmentOf(call);
    std::vector<char*> argv = ExecPointers(arguments);
    std::vector<char*> envp = ExecPointers(environment);
    const pid_t parent = getpid();
    const pid_t pid = vfork();
    if (pid == 0) {
      BecomeTool(parent, streams_, call.directory.c_str(), argv.data(),
                 envp.data());
    }
    if (pid < 0) return ErrnoStatus(errno, "cannot start " + program_);
    pid_ = pid;
    process_.reset(syscall(SYS_pidfd_open, pid_, 0));
    if (!process_) {
      const int error = errno;
      Kill();
      Retry([&] { return waitpid(pid_, nullptr, 0); });
      return ErrnoStatus(error, "cannot watch " + program_);
    }
    watch_ = std::make_unique<FdWatch>(runner_.loop_, process_.get(), EPOLLIN,
                                       [this](uint32_t) { OnExit(); });
    if (call.on_written != nullptr) ReportWrittenLater(call.on_written);
    if (call.check_errors != nullptr) CheckErrorsLater(call.check_errors);
    if (call.on_start != nullptr) call.on_start(pid_);
    on_output_ = call.on_output;
    if (on_output_ != nullptr) PassOutputLater();
    return absl::OkStatus();
  }

  void FailLater(const absl::Status& status) {
    failure_ = runner_.loop_->RunAfter(
        {}, [status, done = std::move(done_)] { done({.status = status}); });
  }

 private:
  // The tool is not reaped yet, so neither id can have been reused.
  void Kill() const {
    kill(pid_, SIGKILL);
    kill(-pid_, SIGKILL);
  }

  void ReportWrittenLater(const ToolCall::OnWritten& report) {
    written_ = runner_.loop_->RunAfter(kWrittenInterval, [this, report] {
      report(WrittenBytes(pid_));
      ReportWrittenLater(report);
    });
  }

  void CheckErrorsLater(const decltype(ToolCall::check_errors)& check) {
    checked_ = runner_.loop_->RunAfter(kWrittenInterval, [this, check] {
      // The tool shares the file's offset, which this must not move.
      constexpr off_t kCheckedBytes = 4096;
      std::string tail(kCheckedBytes, '\0');
      const int fd = streams_[2].get();
      const off_t from =
          std::max<off_t>(0, lseek(fd, 0, SEEK_CUR) - kCheckedBytes);
      tail.resize(
          std::max<ssize_t>(0, pread(fd, tail.data(), tail.size(), from)));
      verdict_ = check(tail);
      verdict_.ok() ? CheckErrorsLater(check) : Kill();
    });
  }

  void PassOutputLater() {
    passing_ = runner_.loop_->RunAfter(kOutputInterval, [this] {
      PassOutput();
      PassOutputLater();
    });
  }

  void PassOutput() {
    for (const int stream : {1, 2}) {
      const int fd = streams_[stream].get();
      const off_t end = lseek(fd, 0, SEEK_CUR);
      for (off_t& from = passed_[stream]; from < end;) {
        std::string text(std::min(end - from, kMaxOutputBytes), '\0');
        const ssize_t size = pread(fd, text.data(), text.size(), from);
        if (size <= 0) break;
        from += size;
        on_output_(absl::string_view(text.data(), size));
      }
      // The result needs only the end, so the memory of the rest is freed.
      if (end > kMaxOutputBytes) {
        fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                  end - kMaxOutputBytes);
      }
    }
  }

  void OnExit() {
    passing_.Cancel();
    if (on_output_ != nullptr) PassOutput();
    written_.Cancel();
    checked_.Cancel();
    watch_.reset();
    ToolResult result{.status = verdict_};
    int wait_status = 0;
    if (Retry([&] { return waitpid(pid_, &wait_status, 0); }) < 0) {
      result.status = ErrnoStatus(errno, "waiting for " + program_);
    }
    if (WIFSIGNALED(wait_status)) result.signal = WTERMSIG(wait_status);
    const absl::StatusOr<std::string> output = Tail(streams_[1]);
    result.output = output.value_or("");
    result.errors = Tail(streams_[2]).value_or("");
    result.status.Update(StatusOf(program_, wait_status, result.errors));
    result.status.Update(output.status());
    std::exchange(done_, nullptr)(result);
  }

  ToolRunner& runner_;
  const std::string program_;
  ToolRunner::Done done_;
  Streams streams_;
  pid_t pid_ = 0;
  UniqueFd process_;
  std::unique_ptr<FdWatch> watch_;  // Null unless the tool runs.
  io::Timer failure_;
  io::Timer written_;
  io::Timer checked_;
  io::Timer passing_;
  decltype(ToolCall::on_output) on_output_;
  std::array<off_t, 3> passed_ = {};  // The bytes that on_output_ has got.
  absl::Status verdict_;              // Of ToolCall::check_errors.
};

std::unique_ptr<io::Job> ToolRunner::Run(const ToolCall& call, Done done) {
  auto job =
      std::make_unique<ToolJob>(*this, call.arguments.front(), std::move(done));
  const absl::Status started = job->Start(call);
  if (!started.ok()) job->FailLater(started);
  return job;
}

std::unique_ptr<io::Job> ToolRunner::Report(absl::Status status,
                                            io::Job::Done done) {
  auto job = std::make_unique<TimerJob>();
  job->timer = loop_->RunAfter({}, [status = std::move(status),
                                    done = std::move(done)] { done(status); });
  return job;
}

void ToolRunner::ReapLater(pid_t pid, UniqueFd process) {
  Killed& killed = killed_[pid];
  killed.process = std::move(process);
  killed.watch = std::make_unique<FdWatch>(
      loop_, killed.process.get(), EPOLLIN, [this, pid](uint32_t) {
        Retry([&] { return waitpid(pid, nullptr, 0); });
        killed_.erase(pid);
      });
}

}  // namespace quorate::prod
