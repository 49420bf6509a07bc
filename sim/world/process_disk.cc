#include "sim/world/process_disk.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "sim/world/errors.h"

namespace quorate::sim {
namespace {

using Node = FileSystem::Node;
using NodePtr = FileSystem::NodePtr;
using Type = io::FileInfo::Type;

constexpr io::Duration kCallCost = std::chrono::microseconds(2);
constexpr io::Duration kSyncCost = std::chrono::microseconds(100);
constexpr uint64_t kTotalBytes = uint64_t{100} << 30;

absl::Status WrongKind(absl::string_view path, absl::string_view wanted) {
  return absl::FailedPreconditionError(absl::StrCat(path, " is not ", wanted));
}

}  // namespace

class ProcessDisk::OpenFile final : public io::File {
 public:
  OpenFile(std::string path, NodePtr node, bool writable,
           std::shared_ptr<const Calls> calls)
      : files_(calls->files),
        path_(std::move(path)),
        node_(std::move(node)),
        writable_(writable),
        calls_(std::move(calls)) {}

  absl::Status ReadAt(uint64_t offset, size_t size,
                      std::string* out) const override {
    RETURN_IF_ERROR(calls_->Begin(kCallCost));
    return Named(files_.Read(*node_, offset, size, out));
  }

  absl::Status WriteAt(uint64_t offset, absl::string_view bytes) override {
    RETURN_IF_ERROR(calls_->Begin(kCallCost));
    RETURN_IF_ERROR(CheckWritable());
    if (absl::Status s = files_.Write(*node_, offset, bytes); !s.ok()) {
      return Named(s);
    }
    node_->modified = calls_->now();
    return absl::OkStatus();
  }

  absl::Status Append(absl::string_view bytes) override {
    return WriteAt(node_->content.size(), bytes);
  }

  absl::Status Sync() override {
    RETURN_IF_ERROR(calls_->Begin(kSyncCost));
    return Named(files_.Sync(*node_));
  }

  absl::Status Truncate(uint64_t size) override {
    RETURN_IF_ERROR(calls_->Begin(kCallCost));
    RETURN_IF_ERROR(CheckWritable());
    if (absl::Status s = files_.Truncate(*node_, size); !s.ok()) {
      return Named(s);
    }
    node_->modified = calls_->now();
    return absl::OkStatus();
  }

  absl::Status Reserve(uint64_t size) override {
    RETURN_IF_ERROR(calls_->Begin(kCallCost));
    RETURN_IF_ERROR(CheckWritable());
    return Named(files_.Reserve(*node_, size));
  }

  absl::StatusOr<uint64_t> Size() const override {
    RETURN_IF_ERROR(calls_->Begin(kCallCost));
    return node_->content.size();
  }

 private:
  absl::Status Named(const absl::Status& status) const {
    return status.ok()
               ? status
               : absl::Status(status.code(),
                              absl::StrCat(path_, ": ", status.message()));
  }
  absl::Status CheckWritable() const {
    return writable_ ? absl::OkStatus()
                     : absl::FailedPreconditionError("opened for reading");
  }

  FileSystem& files_;
  const std::string path_;
  const NodePtr node_;
  const bool writable_;
  const std::shared_ptr<const Calls> calls_;
};

class ProcessDisk::HeldLock final : public io::FileLock {
 public:
  explicit HeldLock(NodePtr node) : node_(std::move(node)) {
    node_->locked = true;
  }
  ~HeldLock() override { node_->locked = false; }

 private:
  const NodePtr node_;
};

ProcessDisk::ProcessDisk(FileSystem& files, OnCall on_call,
                         std::function<io::WallTime()> now)
    : files_(files),
      calls_(std::make_shared<const Calls>(
          Calls{files, std::move(on_call), std::move(now)})) {}

absl::StatusOr<NodePtr> ProcessDisk::FindOrCreate(const std::string& path) {
  ASSIGN_OR_RETURN(auto place, files_.Locate(path));
  if (place.node != nullptr) {
    if (place.node->type != Type::kSymlink) return std::move(place.node);
    auto target = files_.Find(path, true);
    if (!absl::IsNotFound(target.status())) return target;
  }
  RETURN_IF_ERROR(files_.BeginChange(*place.directory));
  auto file = std::make_shared<Node>();
  file->modified = calls_->now();
  file->mode = 0644 & ~file_mask;
  files_.Link(*place.directory, std::move(place.name), file);
  return file;
}

absl::StatusOr<std::unique_ptr<io::File>> ProcessDisk::Open(
    const std::string& path, Mode mode) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  const bool create = mode == Mode::kCreate || mode == Mode::kCreateEmpty;
  ASSIGN_OR_RETURN(auto node,
                   create ? FindOrCreate(path) : files_.Find(path, true));
  if (node->type != Type::kFile) return WrongKind(path, "a file");
  files_.Expose(path, *node);
  if (mode == Mode::kCreateEmpty && !node->content.empty()) {
    RETURN_IF_ERROR(files_.Truncate(*node, 0));
  }
  return std::make_unique<OpenFile>(path, std::move(node), mode != Mode::kRead,
                                    calls_);
}

absl::Status ProcessDisk::SyncDirectory(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kSyncCost));
  ASSIGN_OR_RETURN(auto node, files_.Find(path, true));
  if (node->type != Type::kDirectory) return WrongKind(path, "a directory");
  return files_.SyncDirectory(*node);
}

absl::Status ProcessDisk::Rename(const std::string& from,
                                 const std::string& to) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  ASSIGN_OR_RETURN(auto source, files_.Locate(from));
  if (source.node == nullptr) return NoSuchPathError(from);
  ASSIGN_OR_RETURN(auto target, files_.Locate(to, source));
  if (target.node != nullptr) {
    const bool directory = source.node->type == Type::kDirectory;
    if ((target.node->type == Type::kDirectory) != directory) {
      return WrongKind(to, "of the same kind");
    }
    if (!target.node->children.empty()) {
      return WrongKind(to, "an empty directory");
    }
  }
  for (const auto* place : {&source, &target}) {
    RETURN_IF_ERROR(files_.BeginChange(*place->directory));
  }
  if (source.directory == target.directory) {
    files_.Rename(*source.directory, source.name, target.name);
    return absl::OkStatus();
  }
  files_.Link(*target.directory, std::move(target.name), source.node);
  files_.Link(*source.directory, std::move(source.name), nullptr);
  if (files_.commits_moves) {
    source.directory->unsynced_names.clear();
    target.directory->unsynced_names.clear();
  }
  return absl::OkStatus();
}

absl::Status ProcessDisk::Remove(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  return RemoveName(path, false);
}

absl::Status ProcessDisk::RemoveTree(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  return RemoveName(path, true);
}

absl::Status ProcessDisk::RemoveName(const std::string& path,
                                     bool directories) {
  ASSIGN_OR_RETURN(auto place, files_.Locate(path));
  if (place.node == nullptr) return NoSuchPathError(path);
  if (place.node->type == Type::kDirectory && !directories) {
    return WrongKind(path, "a file");
  }
  RETURN_IF_ERROR(files_.BeginChange(*place.directory));
  files_.Link(*place.directory, std::move(place.name), nullptr);
  return absl::OkStatus();
}

absl::Status ProcessDisk::MakeDirectories(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  return files_.MakeDirectories(path, calls_->now());
}

absl::Status ProcessDisk::Symlink(const std::string& target,
                                  const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  ASSIGN_OR_RETURN(auto place, files_.Locate(path));
  if (place.node != nullptr && place.node->type != Type::kSymlink) {
    return absl::AlreadyExistsError(absl::StrCat(path, " exists"));
  }
  RETURN_IF_ERROR(files_.BeginChange(*place.directory));
  auto link = std::make_shared<Node>();
  link->type = Type::kSymlink;
  link->target = target;
  link->modified = calls_->now();
  files_.Link(*place.directory, std::move(place.name), std::move(link));
  return absl::OkStatus();
}

absl::StatusOr<std::string> ProcessDisk::ReadLink(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  ASSIGN_OR_RETURN(auto node, files_.Find(path, false));
  if (node->type != Type::kSymlink) return WrongKind(path, "a symlink");
  return node->target;
}

absl::StatusOr<io::FileInfo> ProcessDisk::Stat(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  ASSIGN_OR_RETURN(auto node, files_.Find(path, false));
  io::FileInfo info;
  info.type = node->type;
  info.size = node->content.size();
  info.mode = node->mode.value_or(info.type == Type::kDirectory ? 0755 : 0644);
  info.user = info.group = "root";
  if (node->user_and_group)
    std::tie(info.user, info.group) = *node->user_and_group;
  info.modified = node->modified;
  return info;
}

absl::StatusOr<std::string> ProcessDisk::RealPath(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  return files_.RealPath(path);
}

absl::StatusOr<std::vector<std::string>> ProcessDisk::List(
    const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  ASSIGN_OR_RETURN(auto node, files_.Find(path, true));
  if (node->type != Type::kDirectory) return WrongKind(path, "a directory");
  std::vector<std::string> names;
  for (const auto& [name, child] : node->children) names.push_back(name);
  return names;
}

absl::Status ProcessDisk::CheckReal(const std::string& path) const {
  ASSIGN_OR_RETURN(auto real, files_.RealPath(path));
  return real == path ? absl::OkStatus() : WrongKind(path, "a real path");
}

absl::StatusOr<std::unique_ptr<io::File>> ProcessDisk::OpenReal(
    const std::string& path) {
  RETURN_IF_ERROR(CheckReal(path));
  return Open(path, Mode::kRead);
}

absl::StatusOr<std::vector<io::DirectoryEntry>> ProcessDisk::ListReal(
    const std::string& path) {
  RETURN_IF_ERROR(CheckReal(path));
  ASSIGN_OR_RETURN(auto names, List(path));
  std::vector<io::DirectoryEntry> entries;
  for (std::string& name : names) {
    ASSIGN_OR_RETURN(auto info, Stat(absl::StrCat(path, "/", name)));
    entries.push_back({std::move(name), std::move(info)});
  }
  return entries;
}

absl::StatusOr<std::unique_ptr<io::FileLock>> ProcessDisk::Lock(
    const std::string& path) {
  ASSIGN_OR_RETURN(auto file, Open(path, Mode::kCreate));
  ASSIGN_OR_RETURN(auto node, files_.Find(path, true));
  if (node->locked) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is locked: another process uses this directory"));
  }
  return std::make_unique<HeldLock>(node);
}

absl::StatusOr<uint64_t> ProcessDisk::FreeBytes(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  if (auto node = files_.Find(path, true); !node.ok()) return node.status();
  if (files_.full()) return 0;
  if (files_.capacity == 0) return kTotalBytes / 2;
  return files_.capacity - std::min(files_.capacity, files_.used());
}

absl::StatusOr<uint64_t> ProcessDisk::TotalBytes(const std::string& path) {
  RETURN_IF_ERROR(calls_->Begin(kCallCost));
  if (auto node = files_.Find(path, true); !node.ok()) return node.status();
  return files_.capacity == 0 ? kTotalBytes : files_.capacity;
}

}  // namespace quorate::sim
