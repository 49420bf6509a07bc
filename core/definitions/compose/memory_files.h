// Files in memory, for tests.

#ifndef QUORATE_CORE_DEFINITIONS_COMPOSE_MEMORY_FILES_H_
#define QUORATE_CORE_DEFINITIONS_COMPOSE_MEMORY_FILES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/definitions/compose/build_sources.h"
#include "core/definitions/compose/project.h"

namespace quorate::cli::compose {

class MemoryFiles : public Files {
 public:
  std::string& operator[](const std::string& path) { return contents_[path]; }
  void Remove(const std::string& path) { contents_.erase(path); }

  Kind KindOf(const std::string& path) const override {
    if (contents_.contains(path)) return Kind::kFile;
    const auto next = contents_.lower_bound(path + "/");
    const bool has_files =
        next != contents_.end() && next->first.starts_with(path + "/");
    return has_files ? Kind::kDirectory : Kind::kMissing;
  }

  absl::StatusOr<std::string> Read(const std::string& path) const override {
    if (!contents_.contains(path)) return absl::NotFoundError("no such file");
    return contents_.at(path);
  }

  std::vector<Access> AccessOf(const std::string& path) const override {
    return access.contains(path) ? access.at(path) : std::vector<Access>();
  }

  std::map<std::string, std::vector<Access>> access;

 private:
  friend class MemorySources;

  std::map<std::string, std::string> contents_;
};

class MemorySources : public BuildSources {
 public:
  // `files` outlives this object.
  explicit MemorySources(const MemoryFiles& files) : files_(files) {}

  absl::StatusOr<std::vector<Entry>> List(
      const std::string& directory) override {
    std::vector<Entry> entries;
    for (const auto& [path, content] : files_.contents_) {
      if (!path.starts_with(directory + "/")) continue;
      const std::string rest = path.substr(directory.size() + 1);
      const std::string name = rest.substr(0, rest.find('/'));
      if (entries.empty() || entries.back().name != name)
        entries.push_back({name, name == rest ? Entry::Type::kFile
                                              : Entry::Type::kDirectory});
    }
    return entries;
  }
  absl::StatusOr<std::string> HashOf(const std::string& file) override {
    return files_.Read(file);
  }

 private:
  const MemoryFiles& files_;
};

}  // namespace quorate::cli::compose

#endif  // QUORATE_CORE_DEFINITIONS_COMPOSE_MEMORY_FILES_H_
