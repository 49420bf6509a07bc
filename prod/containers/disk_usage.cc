#include "prod/containers/disk_usage.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <charconv>

#include "absl/strings/str_cat.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

absl::StatusOr<uint64_t> RunDu(const char* unit, const std::string& path) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return ErrnoStatus(errno, "pipe");
  const UniqueFd output(ends[0]);
  UniqueFd write_end(ends[1]);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, write_end.get(), STDOUT_FILENO);
  posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null",
                                   O_WRONLY, 0);
  const char* const argv[] = {"du", "-s", "-x", unit, path.c_str(), nullptr};
  char* const no_variables[] = {nullptr};
  pid_t pid = 0;
  const int error = posix_spawn(&pid, "/usr/bin/du", &actions, nullptr,
                                const_cast<char**>(argv), no_variables);
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return ErrnoStatus(error, "/usr/bin/du");
  write_end.reset();
  // The single line of output fits into the pipe. The exit code is 1 whenever a
  // file disappears during the walk, so only the output counts.
  Retry([&] { return waitpid(pid, nullptr, 0); });
  char text[32] = {};
  (void)!read(output.get(), text, sizeof(text));
  uint64_t amount = 0;
  if (std::from_chars(text, text + sizeof(text), amount).ec != std::errc()) {
    return absl::NotFoundError(absl::StrCat("du cannot measure ", path));
  }
  return amount;
}

}  // namespace

absl::StatusOr<uint64_t> DiskUsage(const std::string& path) {
  return RunDu("-B1", path);
}

absl::StatusOr<uint64_t> InodeUsage(const std::string& path) {
  return RunDu("--inodes", path);
}

}  // namespace quorate::prod
