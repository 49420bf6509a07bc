// mesos-init: pid 1 of a container with an image. It is linked statically,
// because it runs on the image's file system.
//
// A program that is pid 1 itself ignores SIGTERM unless it has a handler. tini
// and catatonit cure that, but they forward the signal that the agent has
// already sent to every process, and they exit with the first process, which
// ends the grace period of the others.
//
// With --forward, the agent signals only this process, as Docker does, and the
// command gets the signal from here. If the command dies of it, as a shell does
// that waits for a server, the other processes get the signal too.
//
// With --idle, it is the command, and keeps the container of `mesos run` alive.
//
// With --enter, it runs on the host, and starts a check or another process in a
// running container (enter.h).

#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>

#include "prod/cmd/init/enter.h"
#include "prod/containers/runc/exec_plan.h"
#include "prod/platform/runtime/helper_version.h"

namespace {

// As shells report them.
constexpr int kCannotExecute = 126;
constexpr int kNotFound = 127;
constexpr int kSignalBase = 128;

[[noreturn]] void BecomeCommand(char** argv, const sigset_t& mask) {
  // The command gets the terminal's signals, and this process does not.
  if (isatty(STDIN_FILENO) && setpgid(0, 0) == 0)
    tcsetpgrp(STDIN_FILENO, getpid());
  sigprocmask(SIG_SETMASK, &mask, nullptr);
  execvp(argv[0], argv);
  const int error = errno;
  fprintf(stderr, "Cannot execute '%s' in the image: %s\n", argv[0],
          strerror(error));
  _exit(error == ENOENT ? kNotFound : kCannotExecute);
}

// Reaps children until the command has ended or, after SIGTERM, until all have.
int Supervise(pid_t command, const sigset_t& signals) {
  bool terminating = false;
  int exit_code = -1;
  while (true) {
    siginfo_t info;
    if (sigwaitinfo(&signals, &info) < 0) continue;
    if (info.si_signo == SIGTERM) terminating = true;
    // The sender's pid is 0 if it is outside the container, as the agent is.
    if (info.si_signo != SIGCHLD && info.si_pid != 0 && exit_code < 0) {
      kill(command, info.si_signo);
    }
    int status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
      if (pid != command) continue;
      exit_code = WIFEXITED(status) ? WEXITSTATUS(status)
                                    : kSignalBase + WTERMSIG(status);
      // The agent's SIGTERM may reach the command before it reaches this
      // process.
      if (WIFSIGNALED(status) && WTERMSIG(status) == SIGTERM)
        terminating = true;
    }
    sigset_t pending;
    if (sigpending(&pending) == 0 && sigismember(&pending, SIGTERM) == 1)
      continue;
    if (exit_code >= 0 && (!terminating || pid < 0)) return exit_code;
  }
}

// Reaps children until the command has ended or, if it has died of a signal
// from outside, until all have.
int SuperviseForwarding(pid_t command, const sigset_t& signals) {
  sigset_t forwarded;
  sigemptyset(&forwarded);
  int exit_code = -1;
  while (true) {
    siginfo_t info;
    if (sigwaitinfo(&signals, &info) < 0) continue;
    if (info.si_signo != SIGCHLD) {
      if (info.si_pid == 0) sigaddset(&forwarded, info.si_signo);
      kill(exit_code < 0 ? command : -1, info.si_signo);
    }
    int status = 0;
    pid_t pid = 0;
    while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
      if (pid != command) continue;
      if (WIFEXITED(status)) return WEXITSTATUS(status);
      exit_code = kSignalBase + WTERMSIG(status);
      if (sigismember(&forwarded, WTERMSIG(status)) != 1) return exit_code;
      kill(-1, WTERMSIG(status));
    }
    if (exit_code >= 0 && pid < 0) return exit_code;
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-init", argc, argv)) return 0;
  if (argc == 2 && strcmp(argv[1], "--idle") == 0) {
    while (true) pause();
  }
  if (argc > 3 && strcmp(argv[1], quorate::prod::kEnterOption) == 0)
    return quorate::prod::EnterContainer(argv[2], argv + 3);
  const bool forward = argc > 1 && strcmp(argv[1], "--forward") == 0;
  char** const arguments = argv + (forward ? 2 : 1);
  if (argc < 2 || arguments[0] == nullptr || getpid() != 1) {
    fputs(
        "usage: mesos-init [--forward] PROGRAM [ARGUMENT...], as pid 1 of a "
        "container\n",
        stderr);
    return 1;
  }
  sigset_t all;
  sigset_t original;
  sigfillset(&all);
  sigprocmask(SIG_SETMASK, &all, &original);
  const pid_t command = fork();
  if (command < 0) {
    perror("mesos-init: fork");
    return kCannotExecute;
  }
  if (command == 0) BecomeCommand(arguments, original);
  return forward ? SuperviseForwarding(command, all) : Supervise(command, all);
}
