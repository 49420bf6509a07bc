#include "prod/containers/stdio/log_relay.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "prod/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr size_t kReadBytes = 64 << 10;

absl::Status Rotate(const std::string& path, int max_files) {
  const auto numbered = [&](int n) {
    return n == 0 ? path : absl::StrCat(path, ".", n);
  };
  if (max_files == 1 && unlink(path.c_str()) != 0) {
    return ErrnoStatus(errno, path);
  }
  for (int n = max_files - 1; n > 0; --n) {
    if (rename(numbered(n - 1).c_str(), numbered(n).c_str()) != 0 &&
        errno != ENOENT) {
      return ErrnoStatus(errno, numbered(n));
    }
  }
  return absl::OkStatus();
}

// The task controls the directory and may have fewer rights than the relay, so
// only a regular file with no other name is accepted. The file is locked.
absl::StatusOr<UniqueFd> OpenLog(const std::string& path, struct stat* info) {
  constexpr int kFlags =
      O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK;
  UniqueFd file(open(path.c_str(), kFlags, 0644));
  if (!file || Retry([&] { return flock(file.get(), LOCK_EX); }) != 0 ||
      fstat(file.get(), info) != 0) {
    return ErrnoStatus(errno, path);
  }
  if (S_ISREG(info->st_mode) && info->st_nlink <= 1) return file;
  return absl::FailedPreconditionError(
      absl::StrCat(path, " is not a regular file with a single name"));
}

// One stream, and what was lost of it since the last successful write.
struct Log {
  void Append(const std::string& directory, const Rotation& rotation,
              absl::string_view bytes) {
    absl::Status status;
    if (lost_bytes > 0) {
      status = AppendRotating(
          directory, name, rotation,
          absl::StrCat("\n[up to ", lost_bytes,
                       " bytes of output were lost: ", error, "]\n"));
      if (status.ok()) lost_bytes = 0;
    }
    if (status.ok()) status = AppendRotating(directory, name, rotation, bytes);
    if (status.ok()) return;
    lost_bytes += bytes.size();
    error = std::string(status.message());
  }

  std::string name;
  uint64_t lost_bytes = 0;
  std::string error;
};

}  // namespace

absl::Status AppendRotating(const std::string& directory,
                            const std::string& name, const Rotation& rotation,
                            absl::string_view bytes) {
  const std::string path = absl::StrCat(directory, "/", name);
  while (!bytes.empty()) {
    struct stat opened;
    const absl::StatusOr<UniqueFd> file = OpenLog(path, &opened);
    if (!file.ok()) return file.status();
    // Another writer may have rotated the file while this one waited.
    struct stat current;
    if (lstat(path.c_str(), &current) != 0 || current.st_ino != opened.st_ino) {
      continue;
    }
    absl::string_view part = bytes;
    const auto size = static_cast<uint64_t>(opened.st_size);
    if (size < rotation.max_bytes) {
      part = bytes.substr(0, rotation.max_bytes - size);
    } else if (rotation.max_bytes > 0 &&
               Rotate(path, rotation.max_files).ok()) {
      continue;
    }
    const ssize_t n =
        Retry([&] { return write(file->get(), part.data(), part.size()); });
    if (n < 0) return ErrnoStatus(errno, path);
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return absl::OkStatus();
}

void RelayLogs(int out, int err, const std::string& directory,
               const Rotation& rotation) {
  std::array<pollfd, 2> inputs = {
      {{.fd = out, .events = POLLIN}, {.fd = err, .events = POLLIN}}};
  std::array<Log, 2> logs = {{{.name = "stdout"}, {.name = "stderr"}}};
  for (const Log& log : logs) {
    // A silent task has empty files. The first write meets any error again.
    struct stat info;
    OpenLog(absl::StrCat(directory, "/", log.name), &info).IgnoreError();
  }
  std::string buffer(kReadBytes, '\0');
  while (inputs[0].fd >= 0 || inputs[1].fd >= 0) {
    if (poll(inputs.data(), inputs.size(), -1) < 0) continue;
    for (size_t i = 0; i < inputs.size(); ++i) {
      if (inputs[i].revents == 0) continue;
      const ssize_t n = read(inputs[i].fd, buffer.data(), buffer.size());
      if (n > 0) {
        logs[i].Append(directory, rotation,
                       {buffer.data(), static_cast<size_t>(n)});
      } else if (n == 0 || (errno != EAGAIN && errno != EINTR)) {
        inputs[i].fd = -1;
      }
    }
  }
}

}  // namespace quorate::prod
