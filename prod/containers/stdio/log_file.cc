#include "prod/containers/stdio/log_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdio>
#include <thread>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "core/base/files/log_index.h"

namespace quorate::prod {
namespace {

constexpr int kLockRetries = 50;
constexpr std::chrono::milliseconds kLockRetryInterval{2};
// A file is rotated at the first end of a line in its last eighth, or in this
// many last bytes if that is less. Only a longer line can be cut.
constexpr uint64_t kMaxWholeLineBytes = 64 << 10;

// The task controls the directory and may have fewer rights than the relay.
// Opening a device or a FIFO has effects, so the type is checked first.
absl::StatusOr<UniqueFd> OpenRegularFile(const std::string& path, int flags) {
  const UniqueFd handle(open(path.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
  struct stat info;
  if (!handle || fstat(handle.get(), &info) != 0) {
    return ErrnoStatus(errno, path);
  }
  if (!S_ISREG(info.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is not a regular file"));
  }
  // Without O_NONBLOCK, a lease on the file would hold up the call.
  UniqueFd file(open(absl::StrCat("/proc/self/fd/", handle.get()).c_str(),
                     flags | O_CLOEXEC | O_NONBLOCK));
  if (!file) return ErrnoStatus(errno, path);
  return file;
}

// Fails if the name exists, even as a link.
UniqueFd CreateNewFile(const std::string& path) {
  return UniqueFd(open(path.c_str(),
                       O_RDWR | O_APPEND | O_CREAT | O_EXCL | O_CLOEXEC, 0644));
}

absl::StatusOr<UniqueFd> OpenLog(const std::string& path) {
  absl::StatusOr<UniqueFd> file = OpenRegularFile(path, O_RDWR | O_APPEND);
  if (!absl::IsNotFound(file.status())) return file;
  if (UniqueFd created = CreateNewFile(path)) return created;
  if (errno != EEXIST) return ErrnoStatus(errno, path);
  return OpenRegularFile(path, O_RDWR | O_APPEND);
}

files::LogIndex LoadIndex(const std::string& log) {
  const auto file = OpenRegularFile(files::LogIndexPath(log), O_RDONLY);
  std::string text(files::kMaxLogIndexBytes, '\0');
  const ssize_t n = file.ok() ? read(file->get(), text.data(), text.size()) : 0;
  text.resize(std::max<ssize_t>(n, 0));
  return files::LogIndex::Parse(text);
}

// If the index cannot be written, as on a full disk, it is removed. Readers
// then start over, which is better than a log that is no longer rotated.
void StoreIndex(const std::string& log, const files::LogIndex& index) {
  const std::string path = files::LogIndexPath(log);
  const std::string temporary = path + ".new";
  const std::string text = index.ToString();
  unlink(temporary.c_str());
  const UniqueFd file = CreateNewFile(temporary);
  if (!file ||
      write(file.get(), text.data(), text.size()) != std::ssize(text) ||
      rename(temporary.c_str(), path.c_str()) != 0) {
    unlink(path.c_str());
  }
}

absl::Status ShiftFiles(const std::string& path, size_t max_files) {
  unlink(
      files::LogTimesPath(files::RotatedLogPath(path, max_files - 1)).c_str());
  if (max_files == 1 && unlink(path.c_str()) != 0) {
    return ErrnoStatus(errno, path);
  }
  for (size_t age = max_files - 1; age > 0; --age) {
    const std::string older = files::RotatedLogPath(path, age);
    const std::string newer = files::RotatedLogPath(path, age - 1);
    // Unlike a rename onto it, this does not make ext4 flush the newer file.
    if (age == max_files - 1) unlink(older.c_str());
    if (rename(newer.c_str(), older.c_str()) != 0 && errno != ENOENT) {
      return ErrnoStatus(errno, older);
    }
    // Readers estimate the times of a file that has none.
    rename(files::LogTimesPath(newer).c_str(),
           files::LogTimesPath(older).c_str());
  }
  return absl::OkStatus();
}

// Anything but a regular file with one name is replaced.
UniqueFd OpenTimes(const std::string& path, bool anew) {
  if (!anew) {
    absl::StatusOr<UniqueFd> file = OpenRegularFile(path, O_WRONLY | O_APPEND);
    struct stat info;
    if (file.ok() && fstat(file->get(), &info) == 0 && info.st_nlink == 1)
      return *std::move(file);
  }
  unlink(path.c_str());
  return CreateNewFile(path);
}

// `full` describes the file at `path`.
absl::Status Rotate(const std::string& path, const struct stat& full,
                    size_t max_files) {
  files::LogIndex index = LoadIndex(path);
  index.rotating = true;
  StoreIndex(path, index);
  const absl::Status shifted = ShiftFiles(path, max_files);
  if (shifted.ok()) {
    index.starts.insert(index.starts.begin(),
                        index.starts.front() + full.st_size);
    index.starts.resize(std::min(index.starts.size(), max_files));
    // The next write meets any error again. Only root can keep another owner.
    const UniqueFd next = CreateNewFile(path);
    if (next) (void)!fchown(next.get(), full.st_uid, full.st_gid);
  }
  index.rotating = false;
  StoreIndex(path, index);
  return shifted;
}

bool EndsWithNewline(const UniqueFd& file, uint64_t size) {
  char last = 0;
  return pread(file.get(), &last, 1, static_cast<off_t>(size) - 1) == 1 &&
         last == '\n';
}

// Returns how many of `bytes` belong in `file` before it is rotated.
size_t BytesBeforeRotation(const UniqueFd& file, uint64_t size,
                           uint64_t max_bytes, absl::string_view bytes) {
  if (max_bytes == 0) return bytes.size();
  const uint64_t enough =
      max_bytes - std::min(max_bytes / 8, kMaxWholeLineBytes);
  if (size >= max_bytes || (size >= enough && EndsWithNewline(file, size)))
    return 0;
  const uint64_t room = max_bytes - size;
  bytes = bytes.substr(0, room);
  const size_t newline =
      bytes.find('\n', size < enough ? enough - size - 1 : 0);
  if (newline != bytes.npos) return newline + 1;
  // The first byte of a UTF-8 character has as many leading ones as it has
  // bytes.
  for (size_t i = room - std::min<uint64_t>(room, 3); i < bytes.size(); ++i) {
    const int length = std::countl_one(static_cast<unsigned char>(bytes[i]));
    if (i + length > room && size + i > 0) return i;
  }
  return bytes.size();
}

absl::Status AppendToLog(const std::string& path, const Rotation& rotation,
                         LogLocker& locker, LogTimesWriter& times,
                         absl::string_view bytes) {
  while (!bytes.empty()) {
    const absl::StatusOr<UniqueFd> file = OpenLog(path);
    if (!file.ok()) return file.status();
    const bool locked = locker.Lock(*file);
    struct stat opened;
    if (fstat(file->get(), &opened) != 0) return ErrnoStatus(errno, path);
    // Another writer may have rotated the file while this one waited.
    struct stat current;
    if (lstat(path.c_str(), &current) != 0 || current.st_ino != opened.st_ino) {
      continue;
    }
    // The other name may be that of a file which the task must not write to.
    if (current.st_nlink > 1 && geteuid() == 0) {
      const absl::Status replaced = Rotate(path, current, rotation.max_files);
      if (!replaced.ok()) return replaced;
      continue;
    }
    absl::string_view part = bytes;
    const auto size = static_cast<uint64_t>(current.st_size);
    if (const size_t fitting =
            BytesBeforeRotation(*file, size, rotation.max_bytes, bytes)) {
      part = bytes.substr(0, fitting);
    } else if (locked && Rotate(path, current, rotation.max_files).ok()) {
      continue;
    }
    times.Mark(path, current, part.size());
    const ssize_t n =
        Retry([&] { return write(file->get(), part.data(), part.size()); });
    if (n < 0) return ErrnoStatus(errno, path);
    bytes.remove_prefix(static_cast<size_t>(n));
  }
  return absl::OkStatus();
}

}  // namespace

bool LogLocker::Lock(const UniqueFd& file) {
  for (int retries = failed_ ? 0 : kLockRetries;; --retries) {
    failed_ = flock(file.get(), LOCK_EX | LOCK_NB) != 0;
    if (!failed_ || retries == 0) return !failed_;
    std::this_thread::sleep_for(kLockRetryInterval);
  }
}

void LogTimesWriter::Mark(const std::string& path, const struct stat& log,
                          size_t size) {
  const auto offset = static_cast<uint64_t>(log.st_size);
  // Another process has written, or the log was rotated or emptied.
  if (!file_ || log.st_ino != inode_ || offset != end_) {
    file_ = OpenTimes(files::LogTimesPath(path), /*anew=*/offset == 0);
    encoder_ = {};
  }
  inode_ = log.st_ino;
  end_ = offset + size;
  const auto now = std::chrono::floor<std::chrono::milliseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  const std::string mark = encoder_.Encode({offset, now.count()});
  if (file_ && !mark.empty() &&
      write(file_.get(), mark.data(), mark.size()) != std::ssize(mark)) {
    file_.reset();
  }
}

absl::Status AppendRotating(const std::string& directory,
                            const std::string& name, const Rotation& rotation,
                            absl::string_view bytes) {
  LogLocker locker;
  LogTimesWriter times;
  return AppendToLog(absl::StrCat(directory, "/", name), rotation, locker,
                     times, bytes);
}

void LogFile::Create() const { CreateNewFile(path_); }

void LogFile::Append(absl::string_view bytes) {
  absl::Status status;
  if (lost_bytes_ > 0) {
    status = AppendToLog(
        path_, rotation_, locker_, times_,
        absl::StrCat("\n[up to ", lost_bytes_,
                     " bytes of output were lost: ", error_, "]\n"));
    if (status.ok()) lost_bytes_ = 0;
  }
  if (status.ok())
    status = AppendToLog(path_, rotation_, locker_, times_, bytes);
  if (status.ok()) return;
  lost_bytes_ += bytes.size();
  error_ = std::string(status.message());
}

}  // namespace quorate::prod
