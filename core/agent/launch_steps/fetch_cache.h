// The fetcher's cache: one file for each user and URI.
//
// Concurrent requests share one download. When the files exceed the capacity,
// the least recently used ones are removed, except those in use. The index is
// kept in memory only, so the cache is empty after an agent restart.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_CACHE_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_CACHE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "absl/status/statusor.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/environment.h"
#include "io/fetcher.h"

namespace quorate::agent {

class FetchCache {
 public:
  using OnFile = std::function<void(const absl::StatusOr<std::string>& path)>;

  // The cache owns `directory`. The references outlive it.
  FetchCache(io::Environment& environment, io::Fetcher& fetcher,
             std::string directory, uint64_t capacity_bytes);

  // Removes the files of a previous agent. Call before Acquire.
  void Clear(std::function<void(absl::Status)> done);

  // Provides the file of `source`, which stays until Release. A container holds
  // at most one file. `done` may run before Acquire returns.
  void Acquire(const std::string& container_id, const io::FetchSource& source,
               OnFile done);
  // Also abandons a pending Acquire. A download without a container stops.
  // `discard` removes the file as soon as possible, because it was unusable.
  void Release(const std::string& container_id, bool discard = false);

  uint64_t used_bytes() const { return bytes_; }

 private:
  static constexpr size_t kMaxFiles = 4096;

  // The user, the URI and the networks.
  using Key = std::tuple<std::string, std::string, std::string>;

  struct Entry {
    std::string path;
    bool complete = false;
    bool discarded = false;
    uint64_t bytes = 0;
    uint64_t last_use = 0;
    std::unique_ptr<io::Job> download;
    // By container. The callback is null once it has run.
    std::map<std::string, OnFile> users;
  };

  void OnDownloaded(const Key& key, const absl::Status& status);
  void Finish(const Key& key, const absl::StatusOr<io::FileInfo>& file);
  void Evict();
  void Remove(const Key& key);

  io::Fetcher& fetcher_;
  const std::string directory_;
  const uint64_t capacity_bytes_;
  uint64_t bytes_ = 0;
  uint64_t uses_ = 0;  // Orders entries and names their files.
  std::map<Key, Entry> entries_;
  std::map<std::string, Key> held_;  // By container.
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_FETCH_CACHE_H_
