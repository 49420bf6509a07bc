#include "prod/containers/cgroups/paths.h"

#include <dirent.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "prod/containers/cgroups/hierarchies.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

std::array<std::string*, 6> CgroupPaths::Fields() {
  return {&unified, &cpu, &memory, &pids, &cpuacct, &freezer};
}

std::vector<std::string> CgroupPaths::Directories() const {
  CgroupPaths copy = *this;
  std::vector<std::string> directories;
  for (std::string* path : copy.Fields()) {
    if (path->empty() || std::ranges::count(directories, *path) > 0) continue;
    directories.push_back(std::move(*path));
  }
  return directories;
}

CgroupPaths CgroupPaths::Child(absl::string_view name) const {
  CgroupPaths child = *this;
  for (std::string* path : child.Fields()) {
    if (!path->empty()) absl::StrAppend(path, "/", name);
  }
  return child;
}

CgroupPaths FindCgroups(absl::string_view mountinfo, absl::string_view cgroup,
                        absl::string_view path) {
  auto found = CgroupDirectories(mountinfo, cgroup, path);
  return {.unified = found[""],
          .cpu = found["cpu"],
          .memory = found["memory"],
          .pids = found["pids"],
          .cpuacct = found["cpuacct"],
          .freezer = found["freezer"]};
}

absl::Status WriteCgroupFile(const std::string& directory,
                             absl::string_view name, absl::string_view value) {
  const std::string path = absl::StrCat(directory, "/", name);
  const UniqueFd fd(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (fd &&
      Retry([&] { return write(fd.get(), value.data(), value.size()); }) >= 0) {
    return absl::OkStatus();
  }
  const int error = errno;
  return ErrnoStatus(error, absl::StrCat("writing '", value, "' to ", path));
}

std::string ReadCgroupFile(const std::string& directory,
                           absl::string_view name) {
  if (directory.empty()) return "";
  return ReadSmallFile(absl::StrCat(directory, "/", name)).value_or("");
}

uint64_t CgroupNumber(absl::string_view text, absl::string_view key) {
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    if (!key.empty() &&
        !(absl::ConsumePrefix(&line, key) && absl::ConsumePrefix(&line, " "))) {
      continue;
    }
    uint64_t number = 0;
    return absl::SimpleAtoi(line, &number) ? number : 0;
  }
  return 0;
}

std::vector<std::string> ChildCgroups(const std::string& directory) {
  std::vector<std::string> names;
  DIR* const listing = opendir(directory.c_str());
  if (listing == nullptr) return names;
  while (const dirent* entry = readdir(listing)) {
    const absl::string_view name = entry->d_name;
    if (entry->d_type != DT_DIR || name == "." || name == "..") continue;
    names.emplace_back(name);
  }
  closedir(listing);
  return names;
}

}  // namespace quorate::prod
