#include "prod/cmd/containerizer/log_pipes.h"

#include <grp.h>
#include <sys/fsuid.h>
#include <unistd.h>

#include <cerrno>
#include <cinttypes>
#include <cstdio>

namespace quorate::prod {
namespace {

// Not on the stack: a quiet task touches at most one page of it.
char buffer[64 << 10];

// More than a pipe holds by default. A process outside the container may have
// been given the pipe, and could write forever.
constexpr int kMaxDrainedBuffers = 64;

}  // namespace

std::optional<LogPipes> LogPipes::FromOption(const char* option) {
  Rotation rotation;
  uid_t uid = 0;
  gid_t gid = 0;
  if (sscanf(option, "--logs=%" SCNu64 ",%d,%u,%u", &rotation.max_bytes,
             &rotation.max_files, &uid, &gid) != 4 ||
      rotation.max_files < 0) {
    return std::nullopt;
  }
  // The agent's groups must not add to the user's access.
  if (uid != geteuid() && setgroups(0, nullptr) != 0) return std::nullopt;
  return LogPipes(rotation, uid, gid);
}

LogPipes::LogPipes(Rotation rotation, uid_t uid, gid_t gid)
    : files_{LogFile("./stdout", rotation), LogFile("./stderr", rotation)},
      discards_(rotation.max_files == 0),
      uid_(uid),
      gid_(gid) {}

bool LogPipes::Copy(int stream) {
  if (inputs_[stream] < 0) return false;
  const ssize_t n = read(inputs_[stream], buffer, sizeof(buffer));
  if (n == 0 || (n < 0 && errno != EAGAIN)) inputs_[stream] = -1;
  if (n <= 0 || discards_) return n > 0;
  const int own_gid = setfsgid(gid_);
  const int own_uid = setfsuid(uid_);
  files_[stream].Append({buffer, static_cast<size_t>(n)});
  setfsuid(own_uid);
  setfsgid(own_gid);
  return true;
}

void LogPipes::Drain() {
  for (const int stream : {0, 1}) {
    for (int i = 0; i < kMaxDrainedBuffers && Copy(stream); ++i) {
    }
  }
}

}  // namespace quorate::prod
