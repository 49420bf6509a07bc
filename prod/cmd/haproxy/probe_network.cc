#include "prod/cmd/haproxy/probe_network.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

class PortProbe final : public io::Connector {
 public:
  PortProbe(EventLoop* loop, const io::Endpoint& to, io::Duration timeout,
            io::Network::OnConnected done)
      : done_(std::move(done)) {
    if (const int error = Begin(to); error != 0 && error != EINPROGRESS) {
      timer_ = loop->RunAfter({}, [this, error] { Finish(error); });
      return;
    }
    timer_ = loop->RunAfter(timeout, [this] { Finish(ETIMEDOUT); });
    watch_ = std::make_unique<FdWatch>(loop, socket_.get(), EPOLLOUT,
                                       [this](uint32_t) { Finish(Outcome()); });
  }

 private:
  // These two return an error number, or 0.
  int Begin(const io::Endpoint& to) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(to.port)};
    if (inet_pton(AF_INET, to.ip.c_str(), &address.sin_addr) != 1)
      return EINVAL;
    socket_.reset(
        socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int fd = socket_.get();
    const int off = 0;
    const linger reset{.l_onoff = 1, .l_linger = 0};
    const bool failed =
        fd < 0 ||
        setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &off, sizeof(off)) != 0 ||
        setsockopt(fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset)) != 0 ||
        connect(fd, reinterpret_cast<sockaddr*>(&address), sizeof(address)) !=
            0;
    return failed ? errno : 0;
  }

  int Outcome() const {
    int error = 0;
    socklen_t size = sizeof(error);
    return getsockopt(socket_.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0
               ? error
               : errno;
  }

  void Finish(int error) {
    watch_.reset();
    timer_.Cancel();
    socket_.reset();
    const auto done = std::move(done_);  // The call may destroy this.
    if (error != 0) return done(ErrnoStatus(error, "the probe failed"));
    done(std::unique_ptr<io::Connection>());
  }

  io::Network::OnConnected done_;
  UniqueFd socket_;
  std::unique_ptr<FdWatch> watch_;
  io::Timer timer_;
};

}  // namespace

std::unique_ptr<io::Connector> ProbeNetwork::Connect(const io::Endpoint& to,
                                                     io::Duration timeout,
                                                     OnConnected done) {
  return std::make_unique<PortProbe>(loop_, to, timeout, std::move(done));
}

}  // namespace quorate::prod
