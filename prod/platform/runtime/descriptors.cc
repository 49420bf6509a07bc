#include "prod/platform/runtime/descriptors.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

constexpr rlim_t kMaxReserve = 256;
constexpr absl::string_view kShortage = "out of file descriptors";

// The soft limit that the process started with; 0 if it was not raised.
rlim_t original_limit = 0;

rlimit CurrentLimit() {
  rlimit limit = {};
  getrlimit(RLIMIT_NOFILE, &limit);  // Cannot fail with these arguments.
  return limit;
}

}  // namespace

void RaiseDescriptorLimit() {
  rlimit limit = CurrentLimit();
  const rlim_t soft = limit.rlim_cur;
  if (soft == limit.rlim_max) return;
  limit.rlim_cur = limit.rlim_max;
  if (setrlimit(RLIMIT_NOFILE, &limit) == 0) {
    original_limit = soft;
  } else {
    std::perror("cannot raise the limit on open files");
  }
}

void RestoreDescriptorLimit() {
  if (original_limit == 0) return;
  rlimit limit = CurrentLimit();
  limit.rlim_cur = std::min(original_limit, limit.rlim_max);
  setrlimit(RLIMIT_NOFILE, &limit);  // A valid soft limit is never refused.
}

bool DescriptorsRunLow(int open_fd) {
  // The kernel hands out the lowest free number, so all below it are in use.
  const int lowest_free = fcntl(open_fd, F_DUPFD_CLOEXEC, 0);
  if (lowest_free < 0) return true;
  close(lowest_free);
  const rlim_t limit = CurrentLimit().rlim_cur;
  return static_cast<rlim_t>(lowest_free) >=
         limit - std::min(kMaxReserve, limit / 4);
}

std::string DescribeDescriptorShortage(int error) {
  if (error == ENFILE) {
    return absl::StrCat("the machine is ", kShortage, "; raise fs.file-max");
  }
  return absl::StrCat("the process is ", kShortage, " (its limit is ",
                      CurrentLimit().rlim_cur,
                      "); raise LimitNOFILE= or 'ulimit -Hn'");
}

}  // namespace quorate::prod
