#include "fuzz/replica/report.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <new>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/str_format.h"

namespace quorate::fuzz {
namespace {

constexpr unsigned kMaxSecondsOfInput = 20;
constexpr time_t kMaxSecondsToMinimize = 60;

// The memory that a child shares with its parent.
struct Shared {
  Counts counts;
  char failure[200] = {};
};

Shared& SharedMemory() {
  static Shared* const shared = [] {
    void* const memory = mmap(nullptr, sizeof(Shared), PROT_READ | PROT_WRITE,
                              MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    PCHECK(memory != MAP_FAILED);
    return new (memory) Shared;
  }();
  return *shared;
}

pid_t Fork() {
  std::fflush(nullptr);
  const pid_t child = fork();
  PCHECK(child >= 0);
  return child;
}

void RedirectErrors(const std::string& path) {
  const int file = open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0644);
  PCHECK(file >= 0 && dup2(file, STDERR_FILENO) >= 0) << path;
}

std::optional<std::string> ReadInput(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (!std::filesystem::is_regular_file(path) || !file) return std::nullopt;
  return std::string(std::istreambuf_iterator<char>(file), {});
}

// Runs the input in a child. Returns the first line of its failure without the
// digits, or "" if it passes.
std::string KindOfFailure(const std::string& input, bool narrates) {
  Shared& shared = SharedMemory();
  shared.failure[0] = '\0';
  const pid_t child = Fork();
  if (child == 0) {
    if (!narrates) RedirectErrors("/dev/null");
    std::setvbuf(stdout, nullptr, _IOLBF, 0);
    alarm(kMaxSecondsOfInput);
    Counts counts;
    const auto failure = RunSteps(input, counts, narrates);
    if (failure && narrates) std::printf("\n%s\n", failure->c_str());
    absl::SNPrintF(shared.failure, sizeof(shared.failure), "%s",
                   failure.value_or(""));
    _exit(0);
  }
  int status = 0;
  PCHECK(waitpid(child, &status, 0) == child);
  if (status != 0) return "the replica crashes or hangs";
  std::string kind = shared.failure;
  kind.resize(std::min(kind.size(), kind.find('\n')));
  std::erase_if(kind, absl::ascii_isdigit);
  return kind;
}

// Removes ever shorter runs of steps, for as long as the failure stays the
// same.
std::string Minimize(std::string input, const std::string& kind) {
  const time_t deadline = std::time(nullptr) + kMaxSecondsToMinimize;
  for (size_t before = 0; input.size() != before;) {
    before = input.size();
    for (size_t bytes = 16 * kStepBytes; bytes >= kStepBytes; bytes /= 2) {
      for (size_t at = kStepBytes; at < input.size();) {
        if (std::time(nullptr) > deadline) return input;
        std::string shorter = std::string(input).erase(at, bytes);
        if (KindOfFailure(shorter, /*narrates=*/false) == kind) {
          input = std::move(shorter);
        } else {
          at += bytes;
        }
      }
    }
  }
  return input;
}

std::string Progress(time_t began) {
  const Counts counts = SharedMemory().counts;
  return absl::StrFormat(
      "%d s: %d inputs, %d elections, %d commits, %d crashes, %d changes of "
      "members",
      std::time(nullptr) - began, counts.inputs, counts.elections,
      counts.commits, counts.crashes, counts.changes);
}

// Returns the child's status. A terminal's line is rewritten in place.
int ShowProgress(pid_t child, bool is_live) {
  const time_t began = std::time(nullptr);
  int status = 0;
  while (waitpid(child, &status, WNOHANG) == 0) {
    if (is_live) std::printf("%s\r", Progress(began).c_str());
    std::fflush(stdout);
    usleep(100'000);
  }
  std::puts(Progress(began).c_str());
  return status;
}

int ReportFailure(const ReportOptions& options, const std::string& input) {
  const std::string path = FailurePath(options);
  const std::string kind = KindOfFailure(input, /*narrates=*/false);
  if (kind.empty()) {
    std::printf(
        "FAILED: libFuzzer has stopped at %s, which passes alone.\n"
        "Its output says why; --verbose shows that.\n",
        path.c_str());
    return 1;
  }
  std::puts("An input has failed. Minimizing it...\n");
  const std::string small = Minimize(input, kind);
  std::ofstream file(path, std::ios::binary);
  PCHECK(file << small << std::flush) << path;
  Replay(path);
  std::printf(
      "Replay it with:\n  ./dev fuzz log%s --replay=%s\n"
      "Once the bug is fixed, copy that file into fuzz/corpus/log.\n",
      options.replay_flags.c_str(), path.c_str());
  return 1;
}

}  // namespace

std::string FailurePath(const ReportOptions& options) {
  return options.directory + "/failure";
}

Counts& ForkAndReport(const ReportOptions& options) {
  Counts& counts = SharedMemory().counts;
  const std::string output = options.directory + "/libfuzzer.log";
  std::filesystem::remove(FailurePath(options));
  std::puts(kLogProperties);
  const pid_t child = Fork();
  if (child == 0) {
    if (!options.verbose) RedirectErrors(output);
    return counts;
  }
  std::signal(SIGINT, SIG_IGN);  // libFuzzer ends, and the verdict follows.
  const int status =
      ShowProgress(child, isatty(STDOUT_FILENO) && !options.verbose);
  std::signal(SIGINT, SIG_DFL);
  if (const auto input = ReadInput(FailurePath(options)))
    std::exit(ReportFailure(options, *input));
  constexpr int kInterrupted = 72;  // libFuzzer's exit code.
  if (status == 0 ||
      (WIFEXITED(status) && WEXITSTATUS(status) == kInterrupted)) {
    std::puts("PASSED: no input has broken a property.");
    std::exit(0);
  }
  std::printf("libFuzzer has failed without an input; see %s.\n",
              options.verbose ? "its output" : output.c_str());
  std::exit(2);
}

int Replay(const std::string& path) {
  const auto input = ReadInput(path);
  if (!input) {
    std::fprintf(stderr, "cannot read %s; name a file that the fuzzer wrote\n",
                 path.c_str());
    return 2;
  }
  const bool passes = KindOfFailure(*input, /*narrates=*/true).empty();
  std::puts(passes ? "PASSED" : "FAILED");
  return passes ? 0 : 1;
}

}  // namespace quorate::fuzz
