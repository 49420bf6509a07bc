#include "prod/platform/disk/disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

absl::Status ToStatus(int result, absl::string_view action,
                      const std::string& path) {
  if (result >= 0) return absl::OkStatus();
  return ErrnoStatus(errno, absl::StrCat(action, " ", path));
}

class PosixFile final : public io::File {
 public:
  PosixFile(UniqueFd fd, std::string path)
      : fd_(std::move(fd)), path_(std::move(path)) {}

  absl::Status ReadAt(uint64_t offset, size_t size,
                      std::string* out) const override {
    out->resize(size);
    size_t done = 0;
    while (done < size) {
      const ssize_t n = Retry([&] {
        return pread(fd_.get(), out->data() + done, size - done,
                     static_cast<off_t>(offset + done));
      });
      if (n < 0) return ToStatus(-1, "read", path_);
      if (n == 0) break;
      done += n;
    }
    out->resize(done);
    return absl::OkStatus();
  }

  absl::Status WriteAt(uint64_t offset, absl::string_view bytes) override {
    while (!bytes.empty()) {
      const ssize_t n = Retry([&] {
        return pwrite(fd_.get(), bytes.data(), bytes.size(),
                      static_cast<off_t>(offset));
      });
      if (n < 0) return ToStatus(-1, "write", path_);
      bytes.remove_prefix(n);
      offset += n;
    }
    return absl::OkStatus();
  }

  // Not O_APPEND, with which WriteAt would append as well.
  absl::Status Append(absl::string_view bytes) override {
    ASSIGN_OR_RETURN(const auto size, Size());
    return WriteAt(size, bytes);
  }

  absl::Status Sync() override {
    return ToStatus(Retry([&] { return fdatasync(fd_.get()); }), "sync", path_);
  }

  absl::Status Truncate(uint64_t size) override {
    return ToStatus(
        Retry([&] { return ftruncate(fd_.get(), static_cast<off_t>(size)); }),
        "truncate", path_);
  }

  absl::Status Reserve(uint64_t size) override {
    if (size == 0) return absl::OkStatus();
    const int result = Retry([&] {
      return fallocate(fd_.get(), FALLOC_FL_KEEP_SIZE, 0,
                       static_cast<off_t>(size));
    });
    if (result < 0 && errno == EOPNOTSUPP) return File::Reserve(size);
    return ToStatus(result, "reserve space for", path_);
  }

  absl::StatusOr<uint64_t> Size() const override {
    struct stat info;
    if (fstat(fd_.get(), &info) != 0) return ToStatus(-1, "stat", path_);
    return info.st_size;
  }

 private:
  const UniqueFd fd_;
  const std::string path_;
};

class PosixFileLock final : public io::FileLock {
 public:
  explicit PosixFileLock(UniqueFd fd) : fd_(std::move(fd)) {}

 private:
  const UniqueFd fd_;  // Closing it releases the lock.
};

constexpr size_t kNameBufferBytes = 16 << 10;

std::string UserName(uid_t id) {
  std::vector<char> buffer(kNameBufferBytes);
  passwd entry;
  passwd* found = nullptr;
  getpwuid_r(id, &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr ? found->pw_name : absl::StrCat(id);
}

std::string GroupName(gid_t id) {
  std::vector<char> buffer(kNameBufferBytes);
  group entry;
  group* found = nullptr;
  getgrgid_r(id, &entry, buffer.data(), buffer.size(), &found);
  return found != nullptr ? found->gr_name : absl::StrCat(id);
}

io::FileInfo::Type TypeOf(mode_t mode) {
  if (S_ISREG(mode)) return io::FileInfo::Type::kFile;
  if (S_ISDIR(mode)) return io::FileInfo::Type::kDirectory;
  if (S_ISLNK(mode)) return io::FileInfo::Type::kSymlink;
  return io::FileInfo::Type::kOther;
}

// Names in the directory that is open as `fd`, unsorted.
absl::StatusOr<std::vector<std::string>> ListDirectory(
    UniqueFd fd, const std::string& path) {
  DIR* const directory = fdopendir(fd.get());
  if (directory == nullptr) return ToStatus(-1, "list", path);
  fd.release();  // closedir closes it.
  std::vector<std::string> names;
  errno = 0;
  while (const dirent* entry = readdir(directory)) {
    const absl::string_view name = entry->d_name;
    if (name != "." && name != "..") names.emplace_back(name);
  }
  const int error = errno;
  closedir(directory);
  if (error != 0) return ErrnoStatus(error, absl::StrCat("list ", path));
  return names;
}

io::FileInfo InfoOf(const struct stat& info) {
  io::FileInfo result;
  result.type = TypeOf(info.st_mode);
  result.size = info.st_size;
  result.mode = info.st_mode & 07777;
  result.links = info.st_nlink;
  result.user = UserName(info.st_uid);
  result.group = GroupName(info.st_gid);
  result.modified = io::WallTime(std::chrono::seconds(info.st_mtim.tv_sec) +
                                 io::Duration(info.st_mtim.tv_nsec));
  return result;
}

// O_NONBLOCK: opening a pipe must not wait for its other end.
constexpr int kOpenFlags = O_CLOEXEC | O_NOCTTY | O_NONBLOCK;

absl::StatusOr<std::unique_ptr<io::File>> ToFile(UniqueFd fd,
                                                 const std::string& path) {
  if (!fd) return ToStatus(-1, "open", path);
  struct stat info;
  if (fstat(fd.get(), &info) != 0) return ToStatus(-1, "stat", path);
  if (!S_ISREG(info.st_mode)) {
    return absl::FailedPreconditionError(
        absl::StrCat("open ", path, ": not a regular file"));
  }
  return std::make_unique<PosixFile>(std::move(fd), path);
}

// Part by part: no symlink is followed, wherever it appears.
UniqueFd OpenPartByPart(const std::string& path, int flags) {
  UniqueFd fd(open("/", O_PATH | O_DIRECTORY | O_CLOEXEC));
  size_t begin = 1;
  while (fd && begin <= path.size()) {
    const size_t end = std::min(path.find('/', begin), path.size());
    const std::string part =
        end == begin ? std::string(".") : path.substr(begin, end - begin);
    const int how = end == path.size() ? flags : O_PATH | O_DIRECTORY;
    fd = UniqueFd(openat(fd.get(), part.c_str(), how | O_NOFOLLOW | O_CLOEXEC));
    begin = end + 1;
  }
  return fd;
}

UniqueFd OpenDirectoryAt(int parent, const char* name) {
  return UniqueFd(
      openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

// Directories of more levels than this are moved up before they are removed:
// tasks can nest them deeper than there are descriptors.
constexpr int kMaxDepth = 100;

// Removes a tree. It uses descriptors instead of paths, so that the tree's
// owner cannot redirect it with a symlink, even in a race.
class TreeRemover {
 public:
  TreeRemover(UniqueFd top, std::string path)
      : top_(std::move(top)), path_(std::move(path)) {}

  // Removes the contents of the directory.
  absl::Status Remove() {
    absl::Status removed;
    do {
      moved_ = false;
      removed = RemoveEntries(top_.get(), path_, 1);
    } while (removed.ok() && moved_);
    return removed;
  }

 private:
  absl::Status RemoveEntries(int fd, const std::string& path, int depth) {
    // A descriptor of its own: a second look begins at the first entry again.
    ASSIGN_OR_RETURN(const auto names,
                     ListDirectory(OpenDirectoryAt(fd, "."), path));
    for (const std::string& name : names) {
      RETURN_IF_ERROR(RemoveEntry(fd, path, name, depth));
    }
    return absl::OkStatus();
  }

  absl::Status RemoveEntry(int fd, const std::string& path,
                           const std::string& name, int depth) {
    const std::string child = absl::StrCat(path, "/", name);
    if (unlinkat(fd, name.c_str(), 0) == 0 || errno == ENOENT) {
      return absl::OkStatus();
    }
    if (errno != EISDIR) return ToStatus(-1, "remove", child);
    if (depth == kMaxDepth) return MoveUp(fd, name, child);
    const UniqueFd directory = OpenDirectoryAt(fd, name.c_str());
    if (!directory) return ToStatus(-1, "remove", child);
    RETURN_IF_ERROR(RemoveEntries(directory.get(), child, depth + 1));
    return ToStatus(unlinkat(fd, name.c_str(), AT_REMOVEDIR), "remove", child);
  }

  absl::Status MoveUp(int fd, const std::string& name,
                      const std::string& child) {
    moved_ = true;
    int result = -1;
    do {
      const std::string target = absl::StrCat("moved-up-", ++names_);
      result = renameat(fd, name.c_str(), top_.get(), target.c_str());
    } while (result != 0 &&
             (errno == EEXIST || errno == ENOTEMPTY || errno == ENOTDIR));
    return ToStatus(result, "move", child);
  }

  const UniqueFd top_;
  const std::string path_;
  bool moved_ = false;
  uint64_t names_ = 0;
};

bool IsDirectory(const std::string& path) {
  struct stat info;
  return stat(path.c_str(), &info) == 0 && S_ISDIR(info.st_mode);
}

bool IsSymlink(const std::string& path) {
  struct stat info;
  return lstat(path.c_str(), &info) == 0 && S_ISLNK(info.st_mode);
}

absl::StatusOr<struct statvfs> FileSystem(const std::string& path) {
  struct statvfs info;
  if (Retry([&] { return statvfs(path.c_str(), &info); }) != 0) {
    return ToStatus(-1, "statvfs", path);
  }
  return info;
}

}  // namespace

absl::StatusOr<std::unique_ptr<io::File>> PosixDisk::Open(
    const std::string& path, Mode mode) {
  int flags = kOpenFlags;
  switch (mode) {
    case Mode::kRead:
      flags |= O_RDONLY;
      break;
    case Mode::kReadWrite:
      flags |= O_RDWR;
      break;
    case Mode::kCreate:
      flags |= O_RDWR | O_CREAT;
      break;
    case Mode::kCreateEmpty:
      flags |= O_RDWR | O_CREAT | O_TRUNC;
      break;
  }
  return ToFile(
      UniqueFd(Retry([&] { return open(path.c_str(), flags, 0600); })), path);
}

absl::Status PosixDisk::SyncDirectory(const std::string& path) {
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd) return ToStatus(-1, "open", path);
  return ToStatus(Retry([&] { return fsync(fd.get()); }), "sync", path);
}

absl::Status PosixDisk::Rename(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  // A directory that is not empty; some file systems say EEXIST.
  if (errno == EEXIST) errno = ENOTEMPTY;
  return ToStatus(-1, absl::StrCat("rename ", from, " to"), to);
}

absl::Status PosixDisk::Remove(const std::string& path) {
  return ToStatus(unlink(path.c_str()), "remove", path);
}

absl::Status PosixDisk::RemoveTree(const std::string& path) {
  if (unlink(path.c_str()) == 0) return absl::OkStatus();
  if (errno != EISDIR) return ToStatus(-1, "remove", path);
  UniqueFd directory = OpenDirectoryAt(AT_FDCWD, path.c_str());
  if (!directory) return ToStatus(-1, "remove", path);
  RETURN_IF_ERROR(TreeRemover(std::move(directory), path).Remove());
  return ToStatus(rmdir(path.c_str()), "remove", path);
}

absl::Status PosixDisk::MakeDirectories(const std::string& path) {
  int error = mkdir(path.c_str(), 0755) == 0 ? 0 : errno;
  const size_t slash = path.rfind('/');
  if ((error == ENOENT || error == ENOTDIR) && slash != 0 &&
      slash != path.npos) {
    RETURN_IF_ERROR(MakeDirectories(path.substr(0, slash)));
    error = mkdir(path.c_str(), 0755) == 0 ? 0 : errno;
  }
  if (error == 0 || IsDirectory(path)) return absl::OkStatus();
  return ErrnoStatus(error == EEXIST ? ENOTDIR : error,
                     absl::StrCat("create directory ", path));
}

absl::Status MakeStateDirectory(const std::string& path) {
  RETURN_IF_ERROR(PosixDisk().MakeDirectories(path));
  struct stat info;
  RETURN_IF_ERROR(ToStatus(stat(path.c_str(), &info), "stat", path));
  if (info.st_uid != geteuid() || (info.st_mode & S_ISVTX) != 0 ||
      (info.st_mode & (S_IRWXG | S_IRWXO)) == 0) {
    return absl::OkStatus();
  }
  return ToStatus(chmod(path.c_str(), info.st_mode & S_IRWXU), "chmod", path);
}

absl::Status PosixDisk::Symlink(const std::string& target,
                                const std::string& path) {
  if (symlink(target.c_str(), path.c_str()) == 0) return absl::OkStatus();
  if (errno != EEXIST || !IsSymlink(path)) {
    return ToStatus(-1, "create symlink", path);
  }
  // There is no moment at which the name is missing.
  const std::string temporary = absl::StrCat(path, ".tmp");
  if (unlink(temporary.c_str()) != 0 && errno != ENOENT) {
    return ToStatus(-1, "remove", temporary);
  }
  if (symlink(target.c_str(), temporary.c_str()) != 0) {
    return ToStatus(-1, "create symlink", temporary);
  }
  return ToStatus(rename(temporary.c_str(), path.c_str()), "create symlink",
                  path);
}

absl::StatusOr<std::string> PosixDisk::ReadLink(const std::string& path) {
  char buffer[PATH_MAX];
  const ssize_t n = readlink(path.c_str(), buffer, sizeof(buffer));
  if (n < 0) return ToStatus(-1, "read symlink", path);
  return std::string(buffer, n);
}

absl::StatusOr<io::FileInfo> PosixDisk::Stat(const std::string& path) {
  struct stat info;
  if (lstat(path.c_str(), &info) != 0) return ToStatus(-1, "stat", path);
  return InfoOf(info);
}

absl::StatusOr<std::string> PosixDisk::RealPath(const std::string& path) {
  char buffer[PATH_MAX];
  if (realpath(path.c_str(), buffer) == nullptr) {
    return ToStatus(-1, "resolve", path);
  }
  return std::string(buffer);
}

absl::StatusOr<std::vector<std::string>> PosixDisk::List(
    const std::string& path) {
  UniqueFd fd(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd) return ToStatus(-1, "list", path);
  auto names = ListDirectory(std::move(fd), path);
  if (names.ok()) std::sort(names->begin(), names->end());
  return names;
}

absl::StatusOr<std::unique_ptr<io::File>> PosixDisk::OpenReal(
    const std::string& path) {
  return ToFile(OpenPartByPart(path, O_RDONLY | kOpenFlags), path);
}

absl::StatusOr<std::vector<io::DirectoryEntry>> PosixDisk::ListReal(
    const std::string& path) {
  const UniqueFd directory = OpenPartByPart(path, O_RDONLY | O_DIRECTORY);
  if (!directory) return ToStatus(-1, "list", path);
  // A descriptor of its own, which the listing closes.
  ASSIGN_OR_RETURN(auto names,
                   ListDirectory(OpenDirectoryAt(directory.get(), "."), path));
  std::sort(names.begin(), names.end());
  std::vector<io::DirectoryEntry> entries;
  for (std::string& name : names) {
    struct stat info;
    // Gone since it was listed.
    if (fstatat(directory.get(), name.c_str(), &info, AT_SYMLINK_NOFOLLOW)) {
      continue;
    }
    entries.push_back({std::move(name), InfoOf(info)});
  }
  return entries;
}

absl::StatusOr<std::unique_ptr<io::FileLock>> PosixDisk::Lock(
    const std::string& path) {
  UniqueFd fd(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!fd) return ToStatus(-1, "open", path);
  if (Retry([&] { return flock(fd.get(), LOCK_EX | LOCK_NB); }) != 0) {
    if (errno != EWOULDBLOCK) return ToStatus(-1, "lock", path);
    return absl::FailedPreconditionError(
        absl::StrCat("lock ", path, ": held, by this process or another one"));
  }
  return std::make_unique<PosixFileLock>(std::move(fd));
}

absl::StatusOr<uint64_t> PosixDisk::FreeBytes(const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, FileSystem(path));
  return static_cast<uint64_t>(info.f_bavail) * info.f_frsize;
}

absl::StatusOr<uint64_t> PosixDisk::TotalBytes(const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, FileSystem(path));
  return static_cast<uint64_t>(info.f_blocks) * info.f_frsize;
}

absl::StatusOr<io::InodeCounts> PosixDisk::Inodes(const std::string& path) {
  ASSIGN_OR_RETURN(const auto info, FileSystem(path));
  return io::InodeCounts{.free = info.f_favail, .total = info.f_files};
}

}  // namespace quorate::prod
