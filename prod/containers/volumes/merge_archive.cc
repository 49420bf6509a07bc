#include "prod/containers/volumes/merge_archive.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <cstdio>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/crypto/secret.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {
namespace {

using volumes::FileEntry;
using Type = FileEntry::Type;

constexpr char kListName[] = ".quorate-upload";
constexpr char kTemporaryName[] = ".quorate-upload.new";
constexpr size_t kMaxListBytes = 16 << 20;
constexpr size_t kMaxRecords = 4 * volumes::kMaxFileEntries;
constexpr int kMaxReplacedCopies = 10000;
// The contents of a directory, and of what no upload can have.
constexpr char kDirectoryContent[] = "directory";
constexpr char kForeignContent[] = "foreign";

struct Record {
  bool MayHave(const std::string& found) const {
    const std::vector<std::string> all = absl::StrSplit(content, '|');
    return std::ranges::count(all, found) > 0;
  }

  // Empty if there is no such entry. During a merge, '|' separates the former
  // content and the next.
  std::string content;
  std::string access;
  bool operator==(const Record&) const = default;
};
using Records = std::map<std::string, Record>;  // By path.

std::string ContentOf(Type type, const std::string& data) {
  if (type == Type::kDirectory) return kDirectoryContent;
  return absl::StrCat(type == Type::kLink ? "link:" : "file:",
                      absl::BytesToHexString(auth::Sha256(data)));
}

std::string EncodeRecords(const Records& records) {
  std::string text;
  for (const auto& [path, record] : records) {
    absl::StrAppend(&text, record.content, " ", record.access, " ",
                    absl::CEscape(path), "\n");
  }
  return text;
}

// A container may have damaged the text. An entry without a record then counts
// as the service's own.
Records DecodeRecords(const std::string& text) {
  Records records;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 2));
    std::string path;
    if (words.size() == 3 && absl::CUnescape(words[2], &path) &&
        records.size() < kMaxRecords)
      records[path] = {words[0], words[1]};
  }
  return records;
}

std::string ParentOf(const std::string& path) {
  const size_t slash = path.rfind('/');
  return path.substr(0, slash == path.npos ? 0 : slash);
}

std::string NameOf(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

// An entry of the volume. Opening it has no effect on a device or a pipe.
struct Found {
  bool exists() const { return static_cast<bool>(fd); }
  std::string Path() const { return absl::StrCat("/proc/self/fd/", fd.get()); }

  UniqueFd fd;
  struct stat info = {};
};

absl::StatusOr<Found> Find(int directory, const std::string& name) {
  auto fd = OpenBeneath(directory, name, O_PATH | O_NOFOLLOW);
  if (absl::IsNotFound(fd.status())) return Found();
  if (!fd.ok()) return fd.status();
  Found found = {*std::move(fd)};
  if (fstat(found.fd.get(), &found.info) != 0) return ErrnoStatus(errno, name);
  return found;
}

absl::StatusOr<std::string> ReadFound(const Found& file, size_t limit) {
  if (!S_ISREG(file.info.st_mode)) return "";
  const UniqueFd fd(open(file.Path().c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return ErrnoStatus(errno, "cannot read");
  return ReadAll(fd.get(), limit);
}

absl::StatusOr<std::string> ContentOf(const Found& found) {
  if (!found.exists()) return "";
  if (S_ISDIR(found.info.st_mode)) return kDirectoryContent;
  if (S_ISLNK(found.info.st_mode)) {
    char target[PATH_MAX];
    const ssize_t size = readlinkat(found.fd.get(), "", target, sizeof(target));
    if (size < 0) return ErrnoStatus(errno, "cannot read the link");
    return ContentOf(Type::kLink, std::string(target, size));
  }
  if (!S_ISREG(found.info.st_mode)) return kForeignContent;
  const auto data = ReadFound(found, volumes::kMaxFileBytes + 1);
  return data.ok() ? ContentOf(Type::kFile, *data) : data;
}

absl::Status SetAccess(int parent, const std::string& name,
                       const FileEntry& entry) {
  const auto found = Find(parent, name);
  if (!found.ok()) return found.status();
  const mode_t type = entry.type == Type::kFile ? S_IFREG : S_IFDIR;
  if (entry.type == Type::kLink || (found->info.st_mode & S_IFMT) != type)
    return absl::OkStatus();
  if (chown(found->Path().c_str(), entry.uid, entry.gid) != 0 ||
      chmod(found->Path().c_str(), entry.mode) != 0)
    return ErrnoStatus(errno, "cannot set the owner and mode");
  return absl::OkStatus();
}

absl::Status CreateTemporary(int parent, const FileEntry& entry) {
  if (unlinkat(parent, kTemporaryName, 0) != 0 && errno != ENOENT)
    return ErrnoStatus(errno, kTemporaryName);
  if (entry.type == Type::kFile) {
    const auto file =
        OpenBeneath(parent, kTemporaryName, O_WRONLY | O_CREAT | O_EXCL, 0600);
    RETURN_IF_ERROR(file.ok() ? WriteAll(file->get(), entry.data)
                              : file.status());
  } else if (symlinkat(entry.data.c_str(), parent, kTemporaryName) != 0) {
    return ErrnoStatus(errno, kTemporaryName);
  }
  return SetAccess(parent, kTemporaryName, entry);
}

// Replaces anything but a directory. A reader sees the old or the new file.
absl::Status Create(int parent, const std::string& name,
                    const FileEntry& entry) {
  if (entry.type == Type::kDirectory) {
    if ((unlinkat(parent, name.c_str(), 0) != 0 && errno != ENOENT) ||
        mkdirat(parent, name.c_str(), 0700) != 0)
      return ErrnoStatus(errno, "cannot make the directory");
    return SetAccess(parent, name, entry);
  }
  RETURN_IF_ERROR(CreateTemporary(parent, entry));
  if (renameat(parent, kTemporaryName, parent, name.c_str()) != 0)
    return ErrnoStatus(errno, "cannot replace it");
  return absl::OkStatus();
}

absl::Status AtPath(const std::string& path, const absl::Status& status) {
  if (status.ok()) return status;
  return {status.code(),
          absl::StrCat("'", absl::CHexEscape(path), "': ", status.message())};
}

class Merger {
 public:
  Merger(const volumes::Archive& archive, const std::string& volume, int root)
      : archive_(archive), volume_(volume), root_(root) {
    for (const auto& [path, entry] : archive) {
      // A directory that was exported from such a volume has its list.
      if (path == kListName || path.starts_with(kListName + std::string("/")))
        continue;
      wanted_[path] = {
          ContentOf(entry.type, entry.data),
          absl::StrCat(entry.mode, ":", entry.uid, ":", entry.gid)};
    }
  }

  absl::Status Run() {
    const auto list = Find(root_, kListName);
    const auto text =
        list.ok() ? ReadFound(*list, kMaxListBytes) : list.status();
    if (!text.ok()) return AtPath(kListName, text.status());
    merged_ = DecodeRecords(*text);
    if (merged_ == wanted_) return absl::OkStatus();
    RETURN_IF_ERROR(WriteList(RecordsInDoubt()));
    for (const auto& [path, record] : std::views::reverse(merged_)) {
      if (!wanted_.contains(path))
        RETURN_IF_ERROR(AtPath(path, Remove(path, record)));
    }
    for (const auto& [path, record] : wanted_) {
      if (merged_[path] != record) RETURN_IF_ERROR(AtPath(path, Update(path)));
    }
    return WriteList(wanted_);
  }

 private:
  // With these, a merge of any upload can follow one that was interrupted.
  Records RecordsInDoubt() const {
    Records records = merged_;
    for (auto& [path, record] : records) {
      if (!wanted_.contains(path)) record = {record.content + "|", "unknown"};
    }
    for (const auto& [path, next] : wanted_) {
      Record& record = records[path];
      if (record == next) continue;
      record.access = "unknown";
      if (!record.MayHave(next.content)) record.content += "|" + next.content;
    }
    return records;
  }

  // The list is durable after the earlier changes, and before the later ones.
  absl::Status WriteList(const Records& records) const {
    RETURN_IF_ERROR(AtPath(
        kListName, CreateTemporary(
                       root_, {.mode = 0600, .data = EncodeRecords(records)})));
    if (syncfs(root_) != 0 ||
        renameat(root_, kTemporaryName, root_, kListName) != 0 ||
        fsync(root_) != 0)
      return ErrnoStatus(errno, kListName);
    return absl::OkStatus();
  }

  // Leaves an entry that the service has changed, moved or put files into.
  absl::Status Remove(const std::string& path, const Record& record) const {
    const std::string name = NameOf(path);
    const auto parent = OpenBeneath(root_, ParentOf(path), O_DIRECTORY);
    if (!parent.ok() || name.empty() || name == "." || name == "..")
      return absl::OkStatus();
    const auto found = Find(parent->get(), name);
    const auto content = found.ok() ? ContentOf(*found) : found.status();
    if (!content.ok() || !record.MayHave(*content)) return content.status();
    const int flags = *content == kDirectoryContent ? AT_REMOVEDIR : 0;
    if (unlinkat(parent->get(), name.c_str(), flags) == 0 || errno == ENOENT ||
        errno == ENOTEMPTY)
      return absl::OkStatus();
    return ErrnoStatus(errno, "cannot remove it");
  }

  absl::Status Update(const std::string& path) {
    if (merged_[path].content != wanted_.at(path).content) return Put(path);
    const auto parent = OpenBeneath(root_, ParentOf(path), O_DIRECTORY);
    if (!parent.ok()) return absl::OkStatus();  // The service has removed it.
    return SetAccess(parent->get(), NameOf(path), archive_.at(path));
  }

  absl::Status Put(const std::string& path) {
    auto parent = OpenBeneath(root_, ParentOf(path), O_DIRECTORY);
    if (!parent.ok() && !ParentOf(path).empty()) {
      RETURN_IF_ERROR(Put(ParentOf(path)));
      parent = OpenBeneath(root_, ParentOf(path), O_DIRECTORY);
    }
    if (!parent.ok()) return parent.status();
    const std::string name = NameOf(path);
    const auto found = Find(parent->get(), name);
    const auto content = found.ok() ? ContentOf(*found) : found.status();
    if (!content.ok()) return content.status();
    if (*content == wanted_.at(path).content)
      return SetAccess(parent->get(), name, archive_.at(path));
    const bool is_in_the_way =
        *content == kDirectoryContent
            ? unlinkat(parent->get(), name.c_str(), AT_REMOVEDIR) != 0
            : found->exists() && !merged_[path].MayHave(*content);
    if (is_in_the_way) RETURN_IF_ERROR(SetAside(parent->get(), path));
    return Create(parent->get(), name, archive_.at(path));
  }

  absl::Status SetAside(int parent, const std::string& path) const {
    const std::string name = NameOf(path);
    for (int number = 1;; ++number) {
      const std::string aside =
          absl::StrCat(".", name.substr(0, 200), ".replaced-", number);
      if (renameat2(parent, name.c_str(), parent, aside.c_str(),
                    RENAME_NOREPLACE) == 0) {
        LOG(WARNING) << "an upload replaces '" << absl::CHexEscape(path)
                     << "' in " << volume_ << "; the service's version is now '"
                     << absl::CHexEscape(aside) << "'";
        return absl::OkStatus();
      }
      if (errno != EEXIST || number == kMaxReplacedCopies)
        return ErrnoStatus(errno, "cannot keep the service's version");
    }
  }

  const volumes::Archive& archive_;
  const std::string& volume_;
  const int root_;
  Records wanted_;
  Records merged_;  // What the volume got from the previous upload.
};

}  // namespace

absl::Status MergeArchive(const volumes::Archive& archive,
                          const std::string& volume) {
  if (!archive.contains("") || archive.at("").type != Type::kDirectory)
    return absl::InvalidArgumentError("the upload is not a directory");
  const UniqueFd root(open(volume.c_str(), O_DIRECTORY | O_CLOEXEC));
  if (!root) return ErrnoStatus(errno, volume);
  return Merger(archive, volume, root.get()).Run();
}

}  // namespace quorate::prod
