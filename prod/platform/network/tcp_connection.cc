#include "prod/platform/network/tcp_connection.h"

#include <glog/logging.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::prod {
namespace {

// After which silence of the peer's kernel an urgent connection is given up.
// What is lost in a cut is sent again ever more rarely: after a cut of a minute
// the kernel may say nothing for another one, while a new connection works.
constexpr int kUrgentSilenceMilliseconds = 3'000;
// This much may close the peer's window before the next check.
constexpr size_t kSmallWindowBytes = 32 << 10;
constexpr io::Duration kPeerCheckInterval = std::chrono::seconds(5);
constexpr io::Duration kRelaxedPeerCheckInterval = 4 * kPeerCheckInterval;

// The longer interval applies if the silence cannot reach its limit within it.
io::Duration PeerCheckInterval(int fd) {
  tcp_info info = {};
  socklen_t size = sizeof(info);
  // CheckPeer reports the error.
  if (getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &size) != 0)
    return kPeerCheckInterval;
  const std::chrono::milliseconds silence(
      std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv));
  return silence + kRelaxedPeerCheckInterval <
                 std::chrono::milliseconds(kSilentPeerMilliseconds)
             ? kRelaxedPeerCheckInterval
             : kPeerCheckInterval;
}

// A peer that only does not read still answers the probes of its closed window,
// although these can be two minutes apart.
bool IsSilent(const tcp_info& info) {
  const uint32_t silence =
      std::min(info.tcpi_last_ack_recv, info.tcpi_last_data_recv);
  const bool is_data_unanswered =
      info.tcpi_unacked > 0 &&
      info.tcpi_last_data_sent > kUrgentSilenceMilliseconds &&
      info.tcpi_last_data_sent + kUrgentSilenceMilliseconds < silence;
  return silence >= kSilentPeerMilliseconds &&
         (is_data_unanswered || info.tcpi_probes > 1);
}

}  // namespace

TcpConnection::TcpConnection(EventLoop* loop, UniqueFd fd, io::Endpoint local,
                             io::Endpoint peer)
    : loop_(loop),
      local_(std::move(local)),
      peer_(std::move(peer)),
      fd_(std::move(fd)) {
  // Most connections are started in this turn. OnEvents corrects the others.
  watch_ = std::make_unique<FdWatch>(loop_, fd_.get(), EPOLLIN,
                                     [this](uint32_t now) { OnEvents(now); });
}

TcpConnection::~TcpConnection() {
  if (destroyed_ != nullptr) *destroyed_ = true;
  // From now on, only the kernel can give up on what is still unacknowledged.
  if (fd_) SetKernelTimeout(true);
}

void TcpConnection::Start(Listener* listener) {
  listener_ = listener;
  if (unreported_close_.has_value()) {
    report_close_ = loop_->RunAfter(io::Duration::zero(), [this] {
      const absl::Status reason =
          *std::exchange(unreported_close_, std::nullopt);
      listener_->OnClosed(reason);
    });
  }
  hung_up_ = false;
  UpdateWatch();
}

bool TcpConnection::Write(absl::string_view bytes) {
  if (!can_write()) return true;
  queued_bytes_ += bytes.size();
  while (!bytes.empty()) {
    if (queue_.empty() || queue_.back().size() == kPieceBytes) {
      queue_.emplace_back();
    }
    const absl::string_view part =
        bytes.substr(0, kPieceBytes - queue_.back().size());
    queue_.back().append(part.data(), part.size());
    bytes.remove_prefix(part.size());
  }
  ScheduleFlush();
  const bool above = queued_bytes() > kHighWaterBytes;
  writable_due_ = writable_due_ || above;
  return !above;
}

void TcpConnection::CloseWrite() {
  if (!can_write()) return;
  output_ = Output::kClosing;
  ScheduleFlush();
}

// The watch changes only if data arrives during the pause.
void TcpConnection::PauseReading() { paused_ = true; }

void TcpConnection::ResumeReading() {
  paused_ = false;
  hung_up_ = false;
  UpdateWatch();
}

bool TcpConnection::HasPeerEnded() const {
  pollfd wanted = {.fd = fd_.get(), .events = POLLRDHUP};
  return !fd_ || poll(&wanted, 1, 0) > 0;
}

void TcpConnection::Prioritize() {
  if (!fd_) return;
  PLOG_IF(WARNING, setsockopt(fd_.get(), IPPROTO_TCP, TCP_USER_TIMEOUT,
                              &kUrgentSilenceMilliseconds,
                              sizeof(kUrgentSilenceMilliseconds)) != 0)
      << "TCP_USER_TIMEOUT";
  priority_ = FdWatch::Priority::kUrgent;
  watch_.reset();
  UpdateWatch();
}

// Everything that is written in one turn of the loop goes out in the next, in
// as few packets as it fits into.
void TcpConnection::ScheduleFlush() {
  if (flush_scheduled_ || kernel_full_) return;
  flush_scheduled_ = true;
  flush_ = loop_->RunAfter(io::Duration::zero(), [this] {
    flush_scheduled_ = false;
    if (Flush()) UpdateWatch();
  });
}

void TcpConnection::SchedulePeerCheck() {
  if (std::exchange(peer_check_scheduled_, true)) return;
  const io::Duration interval = PeerCheckInterval(fd_.get());
  // All connections share the instants, and so one wake-up.
  peer_check_ =
      loop_->RunAfter(interval - loop_->Now().time_since_epoch() % interval,
                      [this] { CheckPeer(); });
}

// TCP_USER_TIMEOUT also ends the connection to a live peer that does not read.
// While data waits for the peer, CheckPeer therefore takes its place.
void TcpConnection::SetKernelTimeout(bool on) {
  if (priority_ == FdWatch::Priority::kUrgent ||
      std::exchange(has_kernel_timeout_, on) == on)
    return;
  const unsigned timeout = on ? kSilentPeerMilliseconds : 0;
  PLOG_IF(WARNING, setsockopt(fd_.get(), IPPROTO_TCP, TCP_USER_TIMEOUT,
                              &timeout, sizeof(timeout)) != 0)
      << "TCP_USER_TIMEOUT";
}

void TcpConnection::CheckPeer() {
  peer_check_scheduled_ = false;
  int unacknowledged = 0;
  tcp_info info = {};
  socklen_t size = sizeof(info);
  if (ioctl(fd_.get(), TIOCOUTQ, &unacknowledged) != 0 ||
      getsockopt(fd_.get(), IPPROTO_TCP, TCP_INFO, &info, &size) != 0) {
    PLOG(WARNING) << "cannot check the connection to " << peer_.ToString();
    return SetKernelTimeout(true);
  }
  if (unacknowledged == 0) {
    sent_since_idle_ = 0;
    return SetKernelTimeout(true);
  }
  // Data that waits although none is in flight shows a closed window.
  if (info.tcpi_unacked == 0) SetKernelTimeout(false);
  if (!IsSilent(info)) return SchedulePeerCheck();
  // The kernel must not deliver the rest after this side has given up.
  const linger discard = {.l_onoff = 1, .l_linger = 0};
  PLOG_IF(WARNING, setsockopt(fd_.get(), SOL_SOCKET, SO_LINGER, &discard,
                              sizeof(discard)) != 0)
      << "SO_LINGER";
  Close(ErrnoStatus(ETIMEDOUT, peer_.ToString()));
}

void TcpConnection::UpdateWatch() {
  if (!fd_ || hung_up_) return watch_.reset();
  const uint32_t events =
      (wants_input() ? EPOLLIN : 0u) | (kernel_full_ ? EPOLLOUT : 0u);
  if (watch_ != nullptr) return watch_->SetEvents(events);
  watch_ = std::make_unique<FdWatch>(
      loop_, fd_.get(), events, [this](uint32_t now) { OnEvents(now); },
      priority_);
}

void TcpConnection::OnEvents(uint32_t events) {
  constexpr uint32_t kEnded = EPOLLERR | EPOLLHUP;
  if ((events & (EPOLLIN | kEnded)) != 0 && wants_input() && !Read()) return;
  if ((events & EPOLLOUT) != 0) {
    kernel_full_ = false;
    if (!Flush()) return;
  }
  // A reader gets to the end, and to an error, by reading.
  if ((events & kEnded) != 0 && !wants_input()) {
    int error = 0;
    socklen_t size = sizeof(error);
    getsockopt(fd_.get(), SOL_SOCKET, SO_ERROR, &error, &size);
    if (error != 0) {
      return Close(ErrnoStatus(error, peer_.ToString()));
    }
    if (input_ended_ || !write_error_.ok()) {
      return Close(absl::UnavailableError(
          absl::StrCat(peer_.ToString(), ": connection lost")));
    }
    hung_up_ = true;
  }
  UpdateWatch();
}

bool TcpConnection::Read() {
  char buffer[kReadBytes];
  for (size_t total = 0; wants_input() && total < kReadBytesPerTurn;) {
    const ssize_t n =
        Retry([&] { return recv(fd_.get(), buffer, sizeof(buffer), 0); });
    if (n == 0) return OnInputEnd();
    if (n < 0) {
      if (errno == EAGAIN) return true;
      Close(ErrnoStatus(errno, peer_.ToString()));
      return false;
    }
    total += n;
    const absl::string_view bytes(buffer, n);
    if (!Notify([&](Listener* listener) { listener->OnData(bytes); })) {
      return false;
    }
    if (n < sizeof(buffer)) break;  // The watch reports any more.
  }
  return true;
}

bool TcpConnection::OnInputEnd() {
  input_ended_ = true;
  if (!write_error_.ok()) {
    Close(write_error_);
    return false;
  }
  return Notify([](Listener* listener) { listener->OnEnd(); }) &&
         CloseIfBothEnded();
}

bool TcpConnection::Flush() {
  SchedulePeerCheck();
  while (!queue_.empty()) {
    const std::string& piece = queue_.front();
    const ssize_t n = Retry([&] {
      return send(fd_.get(), piece.data() + sent_, piece.size() - sent_,
                  MSG_NOSIGNAL);
    });
    if (n >= 0) {
      sent_since_idle_ += n;
      if (sent_since_idle_ > kSmallWindowBytes) SetKernelTimeout(false);
      sent_ += n;
      queued_bytes_ -= n;
      if (sent_ == piece.size()) {
        queue_.pop_front();
        sent_ = 0;
      }
      continue;
    }
    if (errno == EAGAIN) {
      kernel_full_ = true;
      break;
    }
    return OnWriteError(errno);
  }
  if (output_ == Output::kClosing && queue_.empty()) {
    // This fails only if the stream has ended, which the watch will report.
    shutdown(fd_.get(), SHUT_WR);
    output_ = Output::kClosed;
    return CloseIfBothEnded();
  }
  if (writable_due_ && queued_bytes() <= kLowWaterBytes) {
    writable_due_ = false;
    return Notify([](Listener* listener) { listener->OnWritable(); });
  }
  return true;
}

void TcpConnection::DropQueue() {
  queue_.clear();
  sent_ = queued_bytes_ = 0;
}

bool TcpConnection::OnWriteError(int error) {
  write_error_ = ErrnoStatus(error, peer_.ToString());
  DropQueue();
  // The peer may have answered before it went away; reading leads to the end.
  if (wants_input() && (error == EPIPE || error == ECONNRESET)) return true;
  Close(write_error_);
  return false;
}

bool TcpConnection::CloseIfBothEnded() {
  if (!input_ended_ || output_ != Output::kClosed) return true;
  Close(absl::OkStatus());
  return false;
}

bool TcpConnection::Notify(const std::function<void(Listener*)>& event) {
  if (listener_ == nullptr) return true;
  bool destroyed = false;
  destroyed_ = &destroyed;
  event(listener_);
  if (destroyed) return false;
  destroyed_ = nullptr;
  return true;
}

void TcpConnection::Close(absl::Status reason) {
  watch_.reset();
  fd_.reset();
  flush_.Cancel();
  peer_check_.Cancel();
  DropQueue();
  if (listener_ == nullptr) {
    unreported_close_ = std::move(reason);
  } else {
    listener_->OnClosed(reason);
  }
}

}  // namespace quorate::prod
