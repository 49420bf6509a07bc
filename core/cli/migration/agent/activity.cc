#include "core/cli/migration/agent/activity.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/cli/migration/agent/directories.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

constexpr size_t kProcChunkBytes = 16 << 10;

// The files of /proc report a size of 0.
absl::StatusOr<std::string> ReadProc(io::Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, disk.Open(path, io::Disk::Mode::kRead));
  std::string content;
  std::string chunk;
  do {
    RETURN_IF_ERROR(file->ReadAt(content.size(), kProcChunkBytes, &chunk));
    content += chunk;
  } while (chunk.size() == kProcChunkBytes);
  return content;
}

struct Mount {
  std::string source;  // Within its file system.
  std::string target;
};

std::vector<Mount> ParseMounts(absl::string_view mountinfo) {
  std::vector<Mount> mounts;
  for (const absl::string_view line : absl::StrSplit(mountinfo, '\n')) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ' ');
    Mount mount;
    if (fields.size() > 4 && absl::CUnescape(fields[3], &mount.source) &&
        absl::CUnescape(fields[4], &mount.target)) {
      mounts.push_back(mount);
    }
  }
  return mounts;
}

bool IsInAny(const std::string& path,
             const std::vector<std::string>& directories) {
  return std::ranges::any_of(directories, [&](const std::string& directory) {
    return absl::StartsWith(path + "/", directory + "/");
  });
}

// Finds a flag or a variable among `words`, which NUL bytes separate.
std::optional<std::string> ValueOf(absl::string_view words,
                                   absl::string_view prefix) {
  for (absl::string_view word : absl::StrSplit(words, '\0')) {
    if (absl::ConsumePrefix(&word, prefix)) return std::string(word);
  }
  return std::nullopt;
}

// A process may end at any time, so what cannot be read of it counts as empty.
class ProcessScan {
 public:
  ProcessScan(io::Disk& disk, const std::string& work_dir)
      : disk_(disk), work_dir_(work_dir) {
    for (const std::string& id :
         disk.List(work_dir + "/slaves").value_or(std::vector<std::string>())) {
      sandboxes_.push_back(absl::StrCat("/", id, "/frameworks/"));
    }
  }

  std::string NameOf(const std::string& process) {
    return std::string(absl::StripAsciiWhitespace(Read(process + "/comm")));
  }

  bool IsTheAgent(const std::string& process) {
    const std::string name = NameOf(process);
    if (!absl::EndsWith(name, "mesos-agent") &&
        !absl::EndsWith(name, "mesos-slave")) {
      return false;
    }
    const std::string command = Read(process + "/cmdline");
    // A zombie has no command line. Only Quorate's agent has --config_dir, and
    // that agent holds a lock.
    if (command.empty() || ValueOf(command, "--config_dir=")) return false;
    auto named = ValueOf(command, "--work_dir=");
    if (!named) named = ValueOf(Read(process + "/environ"), "MESOS_WORK_DIR=");
    if (!named || named->starts_with("file://")) return true;
    const std::string base = named->starts_with('/') ? "" : process + "/cwd/";
    return disk_.RealPath(base + *named).value_or("") == work_dir_;
  }

  bool Uses(const std::string& process,
            const std::vector<std::string>& directories) {
    return IsInAny(disk_.ReadLink(process + "/cwd").value_or(""),
                   directories) ||
           IsInAny(disk_.ReadLink(process + "/fd/1").value_or(""), directories);
  }

  // Answers only for the first process of each mount namespace.
  bool HasSandboxMounted(const std::string& process) {
    const absl::StatusOr<std::string> space =
        disk_.ReadLink(process + "/ns/mnt");
    if (!space.ok() || !seen_.insert(*space).second) return false;
    for (const Mount& mount : ParseMounts(Read(process + "/mountinfo"))) {
      for (const std::string& part : sandboxes_) {
        if (absl::StrContains(mount.source, part)) return true;
      }
    }
    return false;
  }

 private:
  std::string Read(const std::string& path) {
    return ReadProc(disk_, path).value_or("");
  }

  io::Disk& disk_;
  const std::string& work_dir_;
  std::vector<std::string> sandboxes_;  // "/<agent id>/frameworks/"
  std::set<std::string> seen_;
};

absl::Status CheckProcesses(io::Disk& disk, const std::string& work_dir,
                            const std::vector<std::string>& directories,
                            bool may_be_mesos) {
  ASSIGN_OR_RETURN(const auto pids, disk.List("/proc"));
  ProcessScan scan(disk, work_dir);
  for (const std::string& pid : pids) {
    if (!absl::ascii_isdigit(pid.front())) continue;
    const std::string process = "/proc/" + pid;
    if (may_be_mesos && scan.IsTheAgent(process)) {
      return absl::FailedPreconditionError(
          absl::StrCat("an agent still runs as process ", pid,
                       "; end it and its tasks with /machine/down or SIGUSR1, "
                       "and disable its service"));
    }
    if (scan.Uses(process, directories) || scan.HasSandboxMounted(process)) {
      return absl::FailedPreconditionError(
          absl::StrCat("process ", pid, " (", scan.NameOf(process),
                       ") still uses a sandbox or a volume of ", work_dir,
                       ". SIGTERM to an agent leaves its executors, tasks and "
                       "Docker containers "
                       "running; start the agent and end them with SIGUSR1, or "
                       "stop them by hand"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckIdle(io::Disk& disk, const std::string& work_dir,
                       const std::vector<std::string>& volumes,
                       bool may_be_mesos) {
  std::vector<std::string> renamed;
  for (const std::string name : kAgentDirectories) {
    for (const std::string& path :
         {work_dir + name, work_dir + name + kOldSuffix}) {
      renamed.push_back(disk.RealPath(path).value_or(path));
    }
  }
  for (const std::string& volume : volumes) {
    if (!IsInAny(volume, renamed)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the volume ", volume,
                     " is inside a directory that a migration renames"));
  }
  std::vector<std::string> used = volumes;
  used.insert(used.end(), renamed.begin(), renamed.end());
  RETURN_IF_ERROR(CheckProcesses(disk, work_dir, used, may_be_mesos));
  ASSIGN_OR_RETURN(const std::string mounts,
                   ReadProc(disk, "/proc/self/mountinfo"));
  for (const Mount& mount : ParseMounts(mounts)) {
    if (!IsInAny(mount.target, renamed)) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        mount.target,
        " is still mounted, so deleting an old sandbox could erase a "
        "volume; unmount it, and do not delete it"));
  }
  return absl::OkStatus();
}

}  // namespace quorate::migration
