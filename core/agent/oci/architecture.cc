#include "core/agent/oci/architecture.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/launch_steps/launches.h"
#include "core/protocol/launch_spec/values.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

bool IsElfFor(io::Disk& disk, const std::string& path, char machine) {
  constexpr size_t kMachineOffset = 18;
  const auto file = disk.OpenReal(path);
  std::string head;
  return file.ok() && (*file)->ReadAt(0, kMachineOffset + 1, &head).ok() &&
         head.starts_with("\177ELF") && head.back() == machine;
}

// The places of the container's program, of which none leads out of its root.
std::vector<std::string> ProgramPathsOf(const OciContainer& oci) {
  if (oci.arguments.empty()) return {};
  const std::string& program = oci.arguments.front();
  std::vector<std::string> paths = {program.starts_with('/') ? ""
                                                             : oci.directory};
  if (!absl::StrContains(program, '/') && oci.environment.contains("PATH"))
    paths = absl::StrSplit(oci.environment.at("PATH"), ':');
  for (std::string& path : paths)
    path = launch_spec::NormalizePath(absl::StrCat("/", path, "/", program))
               .value_or("/");
  return paths;
}

}  // namespace

// An emulator registers itself with the magic number of ELF files.
bool HasEmulator(io::Disk& disk) {
  const std::string directory = "/proc/sys/fs/binfmt_misc/";
  const auto names = disk.List(directory);
  return names.ok() &&
         std::ranges::any_of(*names, [&](const std::string& name) {
           const auto file = disk.OpenReal(directory + name);
           std::string text;
           return file.ok() && (*file)->ReadAt(0, 4096, &text).ok() &&
                  text.starts_with("enabled") &&
                  absl::StrContains(text, "magic 7f454c46");
         });
}

absl::Status CheckArchitecture(io::Disk& disk, const std::string& platform,
                               const std::string& own,
                               const std::string& rootfs,
                               const OciContainer& oci) {
  const bool is_arm = own == "arm64";
  if ((!is_arm && own != "amd64") || platform.empty() ||
      platform == "linux/" + own ||
      platform == (is_arm ? "linux/arm" : "linux/386") || HasEmulator(disk))
    return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::string root, disk.RealPath(rootfs));
  for (const std::string& path : ProgramPathsOf(oci)) {
    if (IsElfFor(disk, root + path, is_arm ? '\xb7' : '\x3e'))
      return absl::OkStatus();
  }
  return absl::FailedPreconditionError(
      absl::StrCat("The image is for ", platform.substr(0, 64),
                   ", but the host has the architecture linux/", own,
                   "; build it with --platform=linux/", own,
                   ", or constrain it to other hosts"));
}

}  // namespace quorate::agent
