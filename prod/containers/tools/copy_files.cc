#include "prod/containers/tools/copy_files.h"

#include <fcntl.h>
#include <iconv.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/containers/tools/archives.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

template <typename T, typename Result>
auto Own(T* object, Result (*release)(T*)) {
  return std::unique_ptr<T, Result (*)(T*)>(object, release);
}

// Changes to the directory above `path`, and returns the rest.
absl::StatusOr<std::string> EnterParent(fs::path path) {
  if (!path.has_filename()) path = path.parent_path();
  if (!path.has_filename() || path.filename() == "..") path /= ".";
  if (path.has_parent_path() && chdir(path.parent_path().c_str()) != 0)
    return ErrnoStatus(errno, path.parent_path().native());
  return path.filename().native();
}

// The container may have put a device in the file's place meanwhile.
absl::Status PackContent(const std::string& path, int64_t size, archive* out) {
  const UniqueFd file(
      open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY));
  struct stat info;
  if (!file || fstat(file.get(), &info) != 0) return ErrnoStatus(errno, path);
  char block[64 << 10];
  while (size > 0 && S_ISREG(info.st_mode)) {
    const ssize_t count =
        read(file.get(), block, std::min<int64_t>(size, sizeof block));
    if (count < 0) return ErrnoStatus(errno, path);
    if (count == 0) break;
    if (archive_write_data(out, block, count) != count)
      return ArchiveError(out, path);
    size -= count;
  }
  return size == 0
             ? absl::OkStatus()
             : absl::AbortedError(path + " has changed while it was read");
}

absl::Status PackTree(const std::string& path, archive* out,
                      archive_entry_linkresolver* links) {
  struct stat info;
  if (lstat(path.c_str(), &info) != 0) return ErrnoStatus(errno, path);
  if (S_ISSOCK(info.st_mode)) return absl::OkStatus();  // As with tar.
  const auto owned = Own(archive_entry_new(), archive_entry_free);
  archive_entry *entry = owned.get(), *unused = nullptr;
  archive_entry_copy_pathname(entry, path.c_str());
  archive_entry_copy_stat(entry, &info);
  std::error_code error;
  if (S_ISLNK(info.st_mode))
    archive_entry_copy_symlink(entry, fs::read_symlink(path, error).c_str());
  if (error) return ErrnoStatus(error.value(), path);
  archive_entry_linkify(links, &entry, &unused);
  if (archive_write_header(out, entry) != ARCHIVE_OK)
    return ArchiveError(out, path);
  if (S_ISREG(info.st_mode))
    return PackContent(path, archive_entry_size(entry), out);
  if (!S_ISDIR(info.st_mode)) return absl::OkStatus();
  for (fs::directory_iterator it(path, error), end; !error && it != end;
       it.increment(error))
    RETURN_IF_ERROR(PackTree(it->path(), out, links));
  return error ? ErrnoStatus(error.value(), path) : absl::OkStatus();
}

absl::Status PackPath(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string name, EnterParent(path));
  const auto out = Own(archive_write_new(), archive_write_free);
  const auto links =
      Own(archive_entry_linkresolver_new(), archive_entry_linkresolver_free);
  // This format keeps the bytes of names, whatever their encoding is.
  archive_write_set_format_gnutar(out.get());
  archive_entry_linkresolver_set_strategy(links.get(),
                                          archive_format(out.get()));
  if (archive_write_open_fd(out.get(), STDOUT_FILENO) != ARCHIVE_OK)
    return ArchiveError(out.get(), path);
  if (absl::Status packed = PackTree(name, out.get(), links.get());
      !packed.ok()) {
    archive_write_fail(out.get());  // The stream must not look complete.
    return packed;
  }
  return archive_write_close(out.get()) == ARCHIVE_OK
             ? absl::OkStatus()
             : ArchiveError(out.get(), path);
}

// Moves the entry from below `from` to below `to`. The sender must not choose
// which of the receiver's other files are replaced.
absl::Status Rebase(archive_entry* entry, const std::string& from,
                    const std::string& to) {
  bool is_inside = true;
  const auto moved = [&](const std::string& path) {
    if (from == "." || from == "-") return to + "/" + path;
    is_inside &= (path + "/").starts_with(from + "/");
    return is_inside ? to + path.substr(from.size()) : path;
  };
  archive_entry_copy_pathname(entry,
                              moved(archive_entry_pathname(entry)).c_str());
  if (const char* target = archive_entry_hardlink(entry)) {
    archive_entry_copy_hardlink(entry, moved(target).c_str());
    archive_entry_set_size(entry, 0);
  }
  return is_inside ? absl::OkStatus()
                   : absl::InvalidArgumentError(
                         "the stream has files outside " + from);
}

absl::Status CheckEntryType(archive_entry* entry) {
  const std::string path(absl::StripSuffix(archive_entry_pathname(entry), "/"));
  const mode_t type = archive_entry_filetype(entry);
  if (type == AE_IFCHR || type == AE_IFBLK)
    return absl::InvalidArgumentError(path +
                                      " is a device, and cannot be copied");
  struct stat info;
  if (lstat(path.c_str(), &info) != 0 ||
      S_ISDIR(info.st_mode) == (type == AE_IFDIR))
    return absl::OkStatus();
  return absl::FailedPreconditionError(
      path + " exists, and a directory and a file cannot replace each other");
}

// As EnterParent, for a destination that is no directory. A copy is renamed
// into place, which must replace neither a link nor a device such as /dev/null.
absl::StatusOr<std::string> EnterDestination(const std::string& path) {
  struct stat info;
  if (stat(path.c_str(), &info) != 0) return EnterParent(path);
  if (!S_ISREG(info.st_mode))
    return absl::FailedPreconditionError(
        path +
        " is neither a regular file nor an accessible directory; name "
        "one, or '-' for a tar stream");
  std::error_code error;
  const fs::path file = fs::canonical(path, error);
  if (error) return ErrnoStatus(error.value(), path);
  return EnterParent(file);
}

absl::Status UnpackPath(const std::string& path, const std::string& name,
                        bool with_owners) {
  const bool is_directory = chdir(path.c_str()) == 0;
  if (!is_directory && name == "-") return ErrnoStatus(errno, path);
  ASSIGN_OR_RETURN(const std::string top, is_directory
                                              ? (name == "-" ? "." : name)
                                              : EnterDestination(path));
  ASSIGN_OR_RETURN(auto reader, ArchiveReader::Open(
                                    STDIN_FILENO, ArchiveReader::Format::kTar));
  // With safe writes, a broken stream leaves the file that it was replacing.
  ArchiveWriter writer(ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME |
                           ARCHIVE_EXTRACT_SAFE_WRITES |
                           ARCHIVE_EXTRACT_SECURE_NODOTDOT |
                           ARCHIVE_EXTRACT_SECURE_SYMLINKS |
                           (with_owners ? ARCHIVE_EXTRACT_OWNER : 0),
                       UINT64_MAX, absl::OkStatus());
  for (bool may_be_file = is_directory || !path.ends_with('/');;
       may_be_file = true) {
    ASSIGN_OR_RETURN(archive_entry* const entry, reader.Next());
    if (entry == nullptr) break;
    if (!may_be_file && archive_entry_filetype(entry) != AE_IFDIR)
      return ErrnoStatus(ENOTDIR, path);
    if (is_directory && *archive_entry_pathname(entry) == '\0') continue;
    RETURN_IF_ERROR(Rebase(entry, name, top));
    RETURN_IF_ERROR(CheckEntryType(entry));
    if (absl::Status written = writer.Extract(reader, entry); !written.ok()) {
      writer.Abandon();
      return written;
    }
  }
  if (archive_filter_bytes(reader.get(), 0) ==
      archive_read_header_position(reader.get()))
    return absl::DataLossError("the tar stream is incomplete");
  // The sender would otherwise fail to write the stream's padding.
  for (char rest[4096]; read(STDIN_FILENO, rest, sizeof rest) > 0;) {
  }
  return writer.Close();
}

absl::Status KeepOnlyFileCapabilities() {
  constexpr uint32_t kKept = 1 << CAP_CHOWN | 1 << CAP_DAC_OVERRIDE |
                             1 << CAP_FOWNER | 1 << CAP_FSETID;
  __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
  __user_cap_data_struct sets[2] = {{.effective = kKept, .permitted = kKept}};
  return syscall(SYS_capset, &header, sets) == 0 ? absl::OkStatus()
                                                 : ErrnoStatus(errno, "capset");
}

}  // namespace

absl::Status EnterContainerFiles(const std::string& rootfs) {
  struct stat wanted;
  if (stat(rootfs.c_str(), &wanted) != 0) return ErrnoStatus(errno, rootfs);
  // The C library must not load character sets from the container.
  iconv_close(iconv_open("UTF-16LE", "ISO-8859-1"));
  std::error_code error;
  // The agent knows no pid of a container that has a terminal.
  for (fs::directory_iterator it("/proc", error), end; !error && it != end;
       it.increment(error)) {
    if (!absl::ascii_isdigit(it->path().filename().native()[0])) continue;
    const UniqueFd root(open((it->path() / "root").c_str(), O_PATH));
    struct stat info;
    if (!root || fstat(root.get(), &info) != 0 ||
        info.st_dev != wanted.st_dev || info.st_ino != wanted.st_ino)
      continue;
    if (fchdir(root.get()) != 0 || chroot(".") != 0)
      return ErrnoStatus(errno, "cannot enter the container");
    return KeepOnlyFileCapabilities();
  }
  return absl::NotFoundError("the container is not running");
}

absl::Status CopyFiles(const std::vector<std::string>& words) {
  if (words.size() == 2 && words[0] == "pack") return PackPath(words[1]);
  const bool with_owners = words.size() == 4 && words[3] == "owners";
  if ((words.size() == 3 || with_owners) && words[0] == "unpack")
    return UnpackPath(words[1], words[2], with_owners);
  return absl::InvalidArgumentError(
      "expected 'pack PATH' or 'unpack PATH NAME [owners]'");
}

}  // namespace quorate::prod
