#include "core/agent/launch_steps/fetch_cache.h"

#include <glog/logging.h>

#include "absl/strings/str_cat.h"

namespace quorate::agent {

FetchCache::FetchCache(io::Environment& environment, io::Fetcher& fetcher,
                       std::string directory, uint64_t capacity_bytes)
    : fetcher_(fetcher),
      directory_(std::move(directory)),
      capacity_bytes_(capacity_bytes),
      queue_(environment, "fetch-cache") {}

void FetchCache::Clear(std::function<void(absl::Status)> done) {
  queue_.Run(
      [this](io::Disk& disk) { return RemoveIfPresent(disk, directory_); },
      std::move(done));
}

void FetchCache::Acquire(const std::string& container_id,
                         const io::FetchSource& source, OnFile done) {
  const Key key(source.user, source.uri, source.networks);
  CHECK(held_.emplace(container_id, key).second);
  const auto [it, is_new] = entries_.try_emplace(key);
  Entry& entry = it->second;
  entry.last_use = ++uses_;
  if (entry.complete) {
    entry.users[container_id] = nullptr;
    return done(entry.path);
  }
  entry.users[container_id] = std::move(done);
  if (!is_new) return;
  entry.path = absl::StrCat(directory_, "/", uses_);
  entry.download = fetcher_.Download(
      source, entry.path,
      [this, key](const absl::Status& status) { OnDownloaded(key, status); });
}

void FetchCache::Release(const std::string& container_id, bool discard) {
  const auto held = held_.extract(container_id);
  if (held.empty()) return;
  Entry& entry = entries_.at(held.mapped());
  entry.users.erase(container_id);
  entry.discarded |= discard;
  if (entry.users.empty() && (!entry.complete || entry.discarded)) {
    Remove(held.mapped());
  }
  Evict();
}

void FetchCache::OnDownloaded(const Key& key, const absl::Status& status) {
  if (!status.ok()) return Finish(key, status);
  const std::string path = entries_.at(key).path;
  queue_.Run([path](io::Disk& disk) { return disk.Stat(path); },
             [this, key, path](const absl::StatusOr<io::FileInfo>& file) {
               const auto it = entries_.find(key);
               if (it == entries_.end() || it->second.path != path) return;
               Finish(key, file);
             });
}

void FetchCache::Finish(const Key& key,
                        const absl::StatusOr<io::FileInfo>& file) {
  Entry& entry = entries_.at(key);
  entry.download.reset();
  std::vector<OnFile> waiters;
  for (auto& [container_id, done] : entry.users) {
    waiters.push_back(std::exchange(done, nullptr));
    if (!file.ok()) held_.erase(container_id);
  }
  absl::StatusOr<std::string> result = entry.path;
  if (file.ok()) {
    entry.complete = true;
    entry.bytes = file->size;
    bytes_ += entry.bytes;
    // Keeping it would only evict every other file first.
    entry.discarded = entry.bytes > capacity_bytes_;
    if (!entry.discarded) Evict();
  } else {
    result = file.status();
    Remove(key);
  }
  for (const OnFile& done : waiters) done(result);
}

void FetchCache::Evict() {
  uint64_t kept = bytes_;
  std::map<uint64_t, Key> unused;  // By last use.
  for (const auto& [key, entry] : entries_) {
    if (entry.discarded) kept -= entry.bytes;
    if (entry.users.empty()) unused.emplace(entry.last_use, key);
  }
  for (const auto& [last_use, key] : unused) {
    if (kept <= capacity_bytes_ && entries_.size() <= kMaxFiles) return;
    kept -= entries_.at(key).bytes;
    Remove(key);
  }
}

void FetchCache::Remove(const Key& key) {
  const auto node = entries_.extract(key);
  bytes_ -= node.mapped().bytes;
  node.mapped().download.reset();
  queue_.Run([path = node.mapped().path](
                 io::Disk& disk) { return RemoveIfPresent(disk, path); },
             [](const absl::Status& removed) {
               LOG_IF(WARNING, !removed.ok())
                   << "failed to remove a file from the fetcher cache: "
                   << removed;
             });
}

}  // namespace quorate::agent
