#include "prod/platform/runtime/systemd.h"

#include <glog/logging.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <cstring>

#include "absl/strings/numbers.h"

namespace quorate::prod {
namespace {

// Several keep-alives in each timeout, so that one late one is not a hang.
constexpr int kFeedsPerTimeout = 3;
constexpr io::Duration kRetryDelay = std::chrono::milliseconds(100);

std::string Lookup(const std::map<std::string, std::string>& environment,
                   const std::string& name) {
  auto variable = environment.find(name);
  return variable == environment.end() ? "" : variable->second;
}

}  // namespace

SystemdNotifier::SystemdNotifier(
    EventLoop* loop, const std::map<std::string, std::string>& environment)
    : loop_(loop), address_(Lookup(environment, "NOTIFY_SOCKET")) {
  int64_t watchdog_us = 0;
  pid_t watched = getpid();
  const std::string pid = Lookup(environment, "WATCHDOG_PID");
  const bool ours =
      pid.empty() || (absl::SimpleAtoi(pid, &watched) && watched == getpid());
  if (ours &&
      absl::SimpleAtoi(Lookup(environment, "WATCHDOG_USEC"), &watchdog_us)) {
    interval_ = std::chrono::microseconds(watchdog_us) / kFeedsPerTimeout;
  }
  for (const char* name : {"NOTIFY_SOCKET", "WATCHDOG_USEC", "WATCHDOG_PID"}) {
    unsetenv(name);
  }
  if (address_.empty()) return;
  socket_ = UniqueFd(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (!socket_ || address_.size() >= sizeof(sockaddr_un::sun_path)) {
    LOG(WARNING) << "cannot notify systemd at " << address_;
    address_.clear();
  }
}

void SystemdNotifier::Ready() {
  if (!Send("READY=1")) {
    timer_ = loop_->RunAfter(kRetryDelay, [this] { Ready(); });
  } else if (interval_ > io::Duration::zero()) {
    Feed();
  }
}

void SystemdNotifier::Stopping() { Send("STOPPING=1"); }

void SystemdNotifier::Feed() {
  const bool sent = Send("WATCHDOG=1");
  // All daemons and their checks of connections share these instants, so that
  // the host wakes once for them.
  const io::Duration delay =
      interval_ - loop_->Now().time_since_epoch() % interval_;
  timer_ = loop_->RunAfter(sent ? delay : std::min(interval_, kRetryDelay),
                           [this] { Feed(); });
}

bool SystemdNotifier::Send(absl::string_view message) {
  if (address_.empty()) return true;
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  std::memcpy(to.sun_path, address_.data(), address_.size());
  // An abstract one.
  if (to.sun_path[0] == '@') to.sun_path[0] = '\0';
  const auto size =
      static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address_.size());
  if (sendto(socket_.get(), message.data(), message.size(),
             MSG_DONTWAIT | MSG_NOSIGNAL, reinterpret_cast<sockaddr*>(&to),
             size) >= 0) {
    return true;
  }
  if (errno == EAGAIN || errno == ENOBUFS || errno == EINTR) {
    LOG_EVERY_N(WARNING, 100)
        << "the socket of systemd is full; " << message << " is delayed";
    return false;
  }
  PLOG(WARNING) << "failed to notify systemd of " << message;
  return true;
}

}  // namespace quorate::prod
