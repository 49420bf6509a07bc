#include "prod/containers/cgroups/oom_watch.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// v1 notifies before it has chosen a victim, so an event is followed by checks
// at doubling intervals between these two.
constexpr io::Duration kLastCheck = std::chrono::seconds(2);
constexpr Backoff kChecks(std::chrono::milliseconds(5), kLastCheck);

}  // namespace

OomWatch::OomWatch(EventLoop* loop, const CgroupPaths& paths,
                   std::function<void()> on_kill)
    : loop_(loop),
      cgroup_(paths),
      v2_(paths.IsV2(paths.memory)),
      on_kill_(std::move(on_kill)) {
  const absl::Status subscribed = Subscribe(paths);
  if (!subscribed.ok()) {
    LOG_FIRST_N(WARNING, 1) << "polling for OOM kills, because notifications "
                            << "are not available: " << subscribed;
  }
  if (!subscribed.ok() || cgroup_.HadOomKill()) CheckAfter(kChecks);
}

absl::Status OomWatch::Subscribe(const CgroupPaths& paths) {
  const std::string path =
      paths.memory + (v2_ ? "/memory.events" : "/memory.oom_control");
  UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!file) return ErrnoStatus(errno, path);
  if (v2_) {
    events_ = std::move(file);
  } else {
    events_.reset(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    if (!events_) return ErrnoStatus(errno, "eventfd");
    RETURN_IF_ERROR(
        WriteCgroupFile(paths.memory, "cgroup.event_control",
                        absl::StrCat(events_.get(), " ", file.get())));
  }
  watch_ =
      std::make_unique<FdWatch>(loop_, events_.get(), v2_ ? EPOLLPRI : EPOLLIN,
                                [this](uint32_t) { OnEvent(); });
  return absl::OkStatus();
}

void OomWatch::OnEvent() {
  // Reading clears the event.
  char buffer[512];
  const ssize_t n = v2_ ? pread(events_.get(), buffer, sizeof(buffer), 0)
                        : read(events_.get(), buffer, sizeof(uint64_t));
  // The cgroup was removed, and the event would be reported forever.
  if (n < 0 && errno == ENODEV) watch_.reset();
  // A stream of events must not postpone the check.
  if (!std::exchange(check_soon_, true)) CheckAfter(kChecks);
}

void OomWatch::CheckAfter(Backoff backoff) {
  const io::Duration delay = backoff.Next();
  check_ = loop_->RunAfter(delay, [this, delay, backoff] {
    check_soon_ = false;
    if (cgroup_.HadOomKill()) {
      watch_.reset();
      return std::exchange(on_kill_, nullptr)();
    }
    if (delay < kLastCheck || watch_ == nullptr) CheckAfter(backoff);
  });
}

}  // namespace quorate::prod
