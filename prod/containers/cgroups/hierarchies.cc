#include "prod/containers/cgroups/hierarchies.h"

#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::prod {
namespace {

using Words = std::vector<absl::string_view>;

// Places in a line of mountinfo, before and after its " - ".
enum BeforeSeparator { kRoot = 3, kMountPoint };
enum AfterSeparator { kType, kSource, kSuperOptions };

// Mountinfo writes a space as \040.
std::string Unescape(absl::string_view text) {
  std::string result;
  return absl::CUnescape(text, &result) ? result : std::string(text);
}

// Empty if the mount does not show `path`.
std::string Below(const Words& mount, absl::string_view path) {
  const std::string root(absl::StripSuffix(Unescape(mount[kRoot]), "/"));
  path = absl::StripSuffix(path, "/");
  if (!absl::ConsumePrefix(&path, root) || absl::StartsWith(path, "/..") ||
      (!path.empty() && path[0] != '/')) {
    return "";
  }
  return absl::StrCat(Unescape(mount[kMountPoint]), path);
}

}  // namespace

std::map<std::string, std::string> CgroupMembership(absl::string_view cgroup) {
  std::map<std::string, std::string> paths;
  for (absl::string_view line : absl::StrSplit(cgroup, '\n')) {
    const Words fields = absl::StrSplit(line, absl::MaxSplits(':', 2));
    if (fields.size() != 3) continue;
    for (absl::string_view controller : absl::StrSplit(fields[1], ',')) {
      paths[std::string(controller)] = std::string(fields[2]);
    }
  }
  return paths;
}

std::map<std::string, std::string> CgroupDirectories(
    absl::string_view mountinfo, absl::string_view cgroup,
    absl::string_view path) {
  const std::map<std::string, std::string> own = CgroupMembership(cgroup);
  std::map<std::string, std::string> found;
  for (absl::string_view line : absl::StrSplit(mountinfo, '\n')) {
    const std::pair<absl::string_view, absl::string_view> halves =
        absl::StrSplit(line, " - ");
    const Words mount = absl::StrSplit(halves.first, ' ');
    const Words super = absl::StrSplit(halves.second, ' ');
    if (mount.size() <= kMountPoint || super.size() <= kSuperOptions) continue;
    Words controllers;
    if (super[kType] == "cgroup2") controllers = {""};
    if (super[kType] == "cgroup") {
      controllers = absl::StrSplit(super[kSuperOptions], ',');
    }
    for (absl::string_view controller : controllers) {
      const auto it = own.find(std::string(controller));
      if (it == own.end() || !found[it->first].empty()) continue;
      found[it->first] = Below(mount, path.empty() ? it->second : path);
    }
  }
  return found;
}

}  // namespace quorate::prod
