#include "prod/platform/disk/memory_disk.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// Reported as the size of the disk; the real limit is the machine's memory.
constexpr uint64_t kNominalBytes = uint64_t{1} << 40;

struct Inode {
  bool is_directory = false;
  std::atomic<bool> locked = false;
  std::mutex mutex;  // Guards `content`.
  std::string content;
};

class MemoryFile final : public io::File {
 public:
  explicit MemoryFile(std::shared_ptr<Inode> inode)
      : inode_(std::move(inode)) {}

  absl::Status ReadAt(uint64_t offset, size_t size,
                      std::string* out) const override {
    const std::lock_guard lock(inode_->mutex);
    const std::string& content = inode_->content;
    out->assign(content, std::min<uint64_t>(offset, content.size()), size);
    return absl::OkStatus();
  }
  absl::Status WriteAt(uint64_t offset, absl::string_view bytes) override {
    const std::lock_guard lock(inode_->mutex);
    std::string& content = inode_->content;
    if (content.size() < offset) content.resize(offset);
    content.replace(offset, bytes.size(), bytes.data(), bytes.size());
    return absl::OkStatus();
  }
  absl::Status Append(absl::string_view bytes) override {
    const std::lock_guard lock(inode_->mutex);
    inode_->content.append(bytes.data(), bytes.size());
    return absl::OkStatus();
  }
  absl::Status Sync() override { return absl::OkStatus(); }
  absl::Status Truncate(uint64_t size) override {
    const std::lock_guard lock(inode_->mutex);
    inode_->content.resize(size);
    return absl::OkStatus();
  }
  absl::StatusOr<uint64_t> Size() const override {
    const std::lock_guard lock(inode_->mutex);
    return inode_->content.size();
  }

 private:
  const std::shared_ptr<Inode> inode_;
};

class MemoryLock final : public io::FileLock {
 public:
  explicit MemoryLock(std::shared_ptr<Inode> inode)
      : inode_(std::move(inode)) {}
  ~MemoryLock() override { inode_->locked = false; }

 private:
  const std::shared_ptr<Inode> inode_;
};

absl::Status NotFound(const std::string& path) {
  return absl::NotFoundError(absl::StrCat(path, " does not exist in memory"));
}

absl::Status NoSymlinks() {
  return absl::UnimplementedError("a disk in memory has no symlinks");
}

class MemoryDisk final : public io::Disk {
 public:
  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 Mode mode) override {
    ASSIGN_OR_RETURN(
        const auto inode,
        FindFile(path, mode == Mode::kCreate || mode == Mode::kCreateEmpty));
    auto file = std::make_unique<MemoryFile>(inode);
    if (mode != Mode::kCreateEmpty) return file;
    RETURN_IF_ERROR(file->Truncate(0));
    return file;
  }

  absl::Status SyncDirectory(const std::string&) override {
    return absl::OkStatus();
  }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    const std::lock_guard lock(mutex_);
    if (!inodes_.contains(from)) return NotFound(from);
    for (auto& [path, inode] : ExtractTree(from)) {
      inodes_[to + path.substr(from.size())] = std::move(inode);
    }
    return absl::OkStatus();
  }

  absl::Status Remove(const std::string& path) override {
    const absl::Status found = FindFile(path, false).status();
    return found.ok() ? RemoveTree(path) : found;
  }

  absl::Status RemoveTree(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    return ExtractTree(path).empty() ? NotFound(path) : absl::OkStatus();
  }

  absl::Status MakeDirectories(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    for (size_t end = 0; end != path.npos;) {
      end = path.find('/', end + 1);
      std::shared_ptr<Inode>& inode = inodes_[path.substr(0, end)];
      if (inode == nullptr) {
        inode = std::make_shared<Inode>();
        inode->is_directory = true;
      }
      if (!inode->is_directory) {
        return absl::FailedPreconditionError(
            absl::StrCat(path.substr(0, end), " is not a directory"));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Symlink(const std::string&, const std::string&) override {
    return NoSymlinks();
  }
  absl::StatusOr<std::string> ReadLink(const std::string&) override {
    return NoSymlinks();
  }

  absl::StatusOr<io::FileInfo> Stat(const std::string& path) override {
    const std::lock_guard lock(mutex_);
    const auto found = inodes_.find(path);
    if (found == inodes_.end()) return NotFound(path);
    io::FileInfo info;
    if (found->second->is_directory) info.type = io::FileInfo::Type::kDirectory;
    info.size = *MemoryFile(found->second).Size();
    return info;
  }

  absl::StatusOr<std::string> RealPath(const std::string& path) override {
    if (const auto info = Stat(path); !info.ok()) return info.status();
    return path;
  }

  absl::StatusOr<std::vector<std::string>> List(
      const std::string& path) override {
    const std::lock_guard lock(mutex_);
    if (!inodes_.contains(path)) return NotFound(path);
    const std::string prefix = path + "/";
    std::vector<std::string> names;
    for (const auto& [other, inode] : inodes_) {
      if (absl::StartsWith(other, prefix) &&
          other.find('/', prefix.size()) == other.npos) {
        names.push_back(other.substr(prefix.size()));
      }
    }
    return names;
  }

  absl::StatusOr<std::unique_ptr<io::File>> OpenReal(
      const std::string& path) override {
    return Open(path, Mode::kRead);
  }

  absl::StatusOr<std::vector<io::DirectoryEntry>> ListReal(
      const std::string& path) override {
    ASSIGN_OR_RETURN(const auto names, List(path));
    std::vector<io::DirectoryEntry> entries;
    for (const std::string& name : names) {
      const auto info = Stat(absl::StrCat(path, "/", name));
      if (info.ok()) entries.push_back({name, *info});
    }
    return entries;
  }

  absl::StatusOr<std::unique_ptr<io::FileLock>> Lock(
      const std::string& path) override {
    ASSIGN_OR_RETURN(const auto inode, FindFile(path, true));
    if (inode->locked.exchange(true)) {
      return absl::FailedPreconditionError(absl::StrCat(path, " is locked"));
    }
    return std::make_unique<MemoryLock>(inode);
  }

  absl::StatusOr<uint64_t> FreeBytes(const std::string&) override {
    return kNominalBytes;
  }
  absl::StatusOr<uint64_t> TotalBytes(const std::string&) override {
    return kNominalBytes;
  }

 private:
  using Inodes = std::map<std::string, std::shared_ptr<Inode>>;  // By path.

  absl::StatusOr<std::shared_ptr<Inode>> FindFile(const std::string& path,
                                                  bool create) {
    const std::lock_guard lock(mutex_);
    if (!create && !inodes_.contains(path)) return NotFound(path);
    std::shared_ptr<Inode>& inode = inodes_[path];
    if (inode == nullptr) inode = std::make_shared<Inode>();
    if (!inode->is_directory) return inode;
    return absl::FailedPreconditionError(absl::StrCat(path, " is a directory"));
  }

  // Removes and returns `root` and everything below it. Requires `mutex_`.
  Inodes ExtractTree(const std::string& root) {
    Inodes tree;
    for (auto at = inodes_.begin(); at != inodes_.end();) {
      const auto entry = at++;
      if (entry->first == root || absl::StartsWith(entry->first, root + "/")) {
        tree.insert(inodes_.extract(entry));
      }
    }
    return tree;
  }

  std::mutex mutex_;
  Inodes inodes_;
};

}  // namespace

std::unique_ptr<io::Disk> NewMemoryDisk() {
  return std::make_unique<MemoryDisk>();
}

}  // namespace quorate::prod
