#include "prod/platform/process/process.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {
namespace {

// Places in /proc/<pid>/stat after the name, which may hold anything.
enum Field {
  kState,
  kParent,
  kGroup,
  kSession,
  kUserTime = 11,
  kSystemTime,
  kChildrenUserTime,
  kChildrenSystemTime,
  kThreads = 17,
  kStartTime = 19,
  kResidentPages = 21,
  kFields
};

}  // namespace

absl::StatusOr<ProcessStat> ReadProcessStat(pid_t pid) {
  const std::string path = absl::StrCat("/proc/", pid, "/stat");
  ASSIGN_OR_RETURN(const auto text, ReadSmallFile(path));
  const size_t name_end = text.rfind(") ");
  if (name_end == std::string::npos) return absl::DataLossError(path);
  const std::vector<absl::string_view> fields =
      absl::StrSplit(absl::string_view(text).substr(name_end + 2), ' ');
  ProcessStat stat;
  stat.pid = pid;
  if (fields.size() < kFields || fields[kState].empty() ||
      !absl::SimpleAtoi(fields[kParent], &stat.parent) ||
      !absl::SimpleAtoi(fields[kGroup], &stat.group) ||
      !absl::SimpleAtoi(fields[kSession], &stat.session) ||
      !absl::SimpleAtoi(fields[kStartTime], &stat.start_time)) {
    return absl::DataLossError(path);
  }
  const auto number = [&fields](Field field) {
    uint64_t value = 0;
    return absl::SimpleAtoi(fields[field], &value) ? value : 0;
  };
  stat.user_ticks = number(kUserTime) + number(kChildrenUserTime);
  stat.system_ticks = number(kSystemTime) + number(kChildrenSystemTime);
  stat.threads = static_cast<uint32_t>(number(kThreads));
  stat.resident_pages = number(kResidentPages);
  stat.state = fields[kState][0];
  return stat;
}

absl::StatusOr<std::vector<ProcessStat>> AllProcesses() {
  ASSIGN_OR_RETURN(const auto names, PosixDisk().List("/proc"));
  std::vector<ProcessStat> result;
  for (const std::string& name : names) {
    pid_t pid;
    if (!absl::SimpleAtoi(name, &pid)) continue;
    auto stat = ReadProcessStat(pid);
    if (stat.ok()) {
      result.push_back(*stat);
    } else if (!absl::IsNotFound(stat.status()) &&
               !absl::IsPermissionDenied(stat.status())) {
      return stat.status();
    }
  }
  return result;
}

absl::StatusOr<UniqueFd> OpenProcess(pid_t pid, uint64_t start_time) {
  UniqueFd process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  if (!process) return ErrnoStatus(errno, absl::StrCat("process ", pid));
  // From here on the pid cannot pass to another process unnoticed.
  ASSIGN_OR_RETURN(const auto stat, ReadProcessStat(pid));
  if (stat.start_time != start_time) {
    return absl::NotFoundError(absl::StrCat("process ", pid, " is another"));
  }
  return process;
}

absl::Status SignalProcess(const UniqueFd& process, int signal) {
  if (syscall(SYS_pidfd_send_signal, process.get(), signal, nullptr, 0) == 0) {
    return absl::OkStatus();
  }
  if (errno == ESRCH) return absl::NotFoundError("the process has ended");
  if (errno == EINVAL) {
    return absl::InvalidArgumentError(absl::StrCat("no signal ", signal));
  }
  return ErrnoStatus(errno, absl::StrCat("signal ", signal));
}

std::string AutogroupOf(pid_t pid) {
  // "/autogroup-83 nice 0"
  const auto text = ReadSmallFile(absl::StrCat("/proc/", pid, "/autogroup"));
  if (!text.ok()) return "-";
  const std::string name = text->substr(0, text->find(' '));
  return absl::StartsWith(name, "/autogroup-") ? name : "-";
}

std::string BootId() {
  const auto text = ReadSmallFile("/proc/sys/kernel/random/boot_id");
  return text.ok() ? std::string(absl::StripAsciiWhitespace(*text)) : "-";
}

}  // namespace quorate::prod
