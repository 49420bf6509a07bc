#include "scenarios/mutate/fork_server.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <iostream>

#include "scenarios/mutate/switches.h"

namespace quorate::mutate {
namespace {

// A mutant that allocates without end crashes before the machine swaps.
constexpr rlim_t kMaxBytes = rlim_t{4} << 30;
// A run that uses no CPU time for this many seconds is blocked.
constexpr int kMaxIdleSeconds = 30;
// Separates what a run prints from its result.
constexpr char kResultMark = '\0';

struct Request {
  std::string swarm;
  uint64_t seed = 0;
  int mutant = 0;
  rlim_t cpu_seconds = 0;
};

void Require(bool succeeded, const char* call) {
  if (succeeded) return;
  std::perror(call);
  std::exit(1);
}

std::string CauseField(const std::string& text) {
  std::string line = text.substr(0, text.find('\n'));
  std::replace_if(
      line.begin(), line.end(), [](unsigned char c) { return c < ' '; }, ' ');
  return line;
}

void Limit(int resource, rlim_t soft, rlim_t hard) {
  const rlimit limit = {soft, hard};
  Require(setrlimit(resource, &limit) == 0, "setrlimit");
}

[[noreturn]] void RunChild(const RunSeed& run, const Request& request,
                           int output) {
  Require(prctl(PR_SET_PDEATHSIG, SIGKILL) == 0, "prctl");
  Limit(RLIMIT_CORE, 0, 0);
  Limit(RLIMIT_DATA, kMaxBytes, kMaxBytes);
  Limit(RLIMIT_CPU, request.cpu_seconds, request.cpu_seconds + 1);
  Require(dup2(output, STDOUT_FILENO) >= 0 && dup2(output, STDERR_FILENO) >= 0,
          "dup2");
  EnableMutant(request.mutant);
  const RunEnd end = run(request.swarm, request.seed);
  std::cout << kResultMark << end.ending << '\t' << end.trace_hash << '\t'
            << ReachedSwitches() << '\t' << CauseField(end.cause) << std::flush;
  _exit(0);
}

// Reads until the child has ended, and ends a blocked one as the CPU limit
// would. A limit on real time would mistake a busy machine for a hang.
std::string ReadOutput(pid_t child, int output) {
  clockid_t clock = 0;
  Require(clock_getcpuclockid(child, &clock) == 0, "clock_getcpuclockid");
  std::string text;
  timespec last = {};
  for (int idle = 0;;) {
    pollfd ready = {output, POLLIN, 0};
    if (poll(&ready, 1, 1000) > 0) {
      char bytes[1 << 16];
      const ssize_t size = read(output, bytes, sizeof bytes);
      if (size <= 0) return text;
      text.append(bytes, size);
      continue;
    }
    timespec now = {};
    Require(clock_gettime(clock, &now) == 0, "clock_gettime");
    const bool ran = now.tv_sec != last.tv_sec || now.tv_nsec != last.tv_nsec;
    idle = ran ? 0 : idle + 1;
    last = now;
    if (idle == kMaxIdleSeconds) kill(child, SIGXCPU);
  }
}

// Returns the fields of the answer that follow the CPU time.
std::string EndingFields(int status, const std::string& output) {
  const size_t mark = output.rfind(kResultMark);
  if (status == 0 && mark != std::string::npos) return output.substr(mark + 1);
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGXCPU)
    return "hang\t0\t\tthe run does not end";
  std::string cause = CauseField(output);
  if (cause.empty()) {
    cause = WIFSIGNALED(status) ? strsignal(WTERMSIG(status))
                                : "the process exits during the run";
  }
  return "crash\t0\t\t" + cause;
}

double SecondsOf(const timeval& time) {
  return static_cast<double>(time.tv_sec) +
         static_cast<double>(time.tv_usec) / 1e6;
}

void Answer(const RunSeed& run, const Request& request) {
  int ends[2];
  Require(pipe(ends) == 0, "pipe");
  const pid_t child = fork();
  Require(child >= 0, "fork");
  if (child == 0) RunChild(run, request, ends[1]);
  close(ends[1]);
  const std::string output = ReadOutput(child, ends[0]);
  close(ends[0]);
  int status = 0;
  rusage usage = {};
  Require(wait4(child, &status, 0, &usage) == child, "wait4");
  std::cout << SecondsOf(usage.ru_utime) + SecondsOf(usage.ru_stime) << '\t'
            << EndingFields(status, output) << '\n'
            << std::flush;
}

}  // namespace

int Serve(const RunSeed& run) {
  Request request;
  while (std::cin >> request.swarm >> request.seed >> request.mutant >>
         request.cpu_seconds) {
    Answer(run, request);
  }
  if (std::cin.eof()) return 0;
  std::cerr << "a request must be: SWARM SEED MUTANT CPU_SECONDS\n";
  return 2;
}

}  // namespace quorate::mutate
