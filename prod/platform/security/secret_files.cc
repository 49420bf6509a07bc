#include "prod/platform/security/secret_files.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <linux/magic.h>
#include <openssl/rand.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/security/auth/settings.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr size_t kSecretBytes = 24;
constexpr size_t kMinKeyBytes = 16;

}  // namespace

std::string RandomBytes(size_t size) {
  std::string bytes(size, '\0');
  CHECK_EQ(RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()),
                      static_cast<int>(size)),
           1);
  return bytes;
}

std::string NewSecret() {
  return absl::BytesToHexString(RandomBytes(kSecretBytes));
}

absl::StatusOr<std::string> ReadSecretFile(const std::string& path) {
  PosixDisk disk;
  std::error_code ignored;  // An empty path then gives NotFound.
  return auth::ReadSettingFile(
      disk, std::filesystem::absolute(path, ignored).string());
}

absl::Status CreateFile(const std::string& path, absl::string_view content,
                        mode_t mode) {
  std::string temporary = path + ".XXXXXX";
  const UniqueFd file(mkostemp(temporary.data(), O_CLOEXEC));
  if (file.get() < 0) return ErrnoStatus(errno, "cannot create " + path);
  const absl::Cleanup remove = [&temporary] { unlink(temporary.c_str()); };
  while (!content.empty()) {
    const ssize_t written = Retry(
        [&] { return write(file.get(), content.data(), content.size()); });
    if (written < 0) return ErrnoStatus(errno, "cannot write " + path);
    content.remove_prefix(static_cast<size_t>(written));
  }
  if (fchmod(file.get(), mode) != 0 || fsync(file.get()) != 0 ||
      link(temporary.c_str(), path.c_str()) != 0) {
    return ErrnoStatus(errno, "cannot create " + path);
  }
  return absl::OkStatus();
}

absl::Status ReplaceFileOrCreate(const std::string& path,
                                 absl::string_view content, mode_t mode) {
  struct stat old = {};
  const bool exists = stat(path.c_str(), &old) == 0;
  const std::string temporary = absl::StrCat(path, ".", getpid());
  unlink(temporary.c_str());  // A crash may have left it.
  RETURN_IF_ERROR(
      CreateFile(temporary, content, exists ? old.st_mode & 0777 : mode));
  const absl::Cleanup remove = [&temporary] { unlink(temporary.c_str()); };
  if ((exists && lchown(temporary.c_str(), old.st_uid, old.st_gid) != 0) ||
      rename(temporary.c_str(), path.c_str()) != 0) {
    return ErrnoStatus(errno, "cannot replace " + path);
  }
  return PosixDisk().SyncDirectory(path.substr(0, path.rfind('/') + 1));
}

absl::Status CreateIfMissing(const std::string& path) {
  const UniqueFd file(
      open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  return file.get() < 0 ? ErrnoStatus(errno, "cannot open " + path)
                        : absl::OkStatus();
}

absl::StatusOr<std::string> ReadKey(const std::string& path) {
  ASSIGN_OR_RETURN(std::string key, ReadSecretFile(path));
  if (key.size() >= kMinKeyBytes) return key;
  return absl::InvalidArgumentError(
      absl::StrCat("the key in ", path, " is shorter than ", kMinKeyBytes,
                   " bytes; make one with `openssl rand -hex 32`"));
}

absl::StatusOr<std::string> ReadOrCreateKey(const std::string& path) {
  absl::StatusOr<std::string> key = ReadKey(path);
  if (!absl::IsNotFound(key.status())) return key;
  const absl::Status created = CreateFile(path, NewSecret());
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  return ReadKey(path);
}

absl::StatusOr<std::string> MakeHeldSecretsDir(const std::string& runtime_dir) {
  std::filesystem::path existing = runtime_dir;
  struct statfs info = {};
  while (statfs(existing.c_str(), &info) != 0 && existing.has_relative_path()) {
    existing = existing.parent_path();
  }
  if (info.f_type != TMPFS_MAGIC && info.f_type != RAMFS_MAGIC) return "";
  RETURN_IF_ERROR(PosixDisk().MakeDirectories(runtime_dir));
  const std::string path = runtime_dir + "/held-secrets";
  if (mkdir(path.c_str(), S_IRWXU) != 0 && errno != EEXIST) {
    return ErrnoStatus(errno, "cannot create " + path);
  }
  return path;
}

}  // namespace quorate::prod
