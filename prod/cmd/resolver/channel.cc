#include "prod/cmd/resolver/channel.h"

#include <netdb.h>
#include <sys/socket.h>

#include "core/network/overlay/resolver/message.h"

namespace quorate::prod {

UniqueFd ConnectToNameServer(const std::string& address, bool tcp) {
  const addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
                          .ai_socktype = tcp ? SOCK_STREAM : SOCK_DGRAM};
  addrinfo* found = nullptr;
  if (getaddrinfo(address.c_str(), std::to_string(kDnsPort).c_str(), &hints,
                  &found) != 0)
    return {};
  UniqueFd fd(socket(found->ai_family,
                     found->ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (fd && connect(fd.get(), found->ai_addr, found->ai_addrlen) != 0 &&
      errno != EINPROGRESS)
    fd.reset();
  freeaddrinfo(found);
  return fd;
}

void DnsChannel::Exchange(const std::string& message, io::Duration timeout,
                          OnMessage done) {
  done_ = std::move(done);
  deadline_ = loop_.RunAfter(socket_ ? timeout : io::Duration(),
                             [this] { Finish(""); });
  if (!socket_) return;
  received_.clear();
  unsent_ = tcp_ && !message.empty()
                ? overlay::EncodeUint16(message.size()) + message
                : message;
  watch_ = std::make_unique<FdWatch>(
      &loop_, socket_.get(), unsent_.empty() ? EPOLLIN : EPOLLOUT,
      [this](uint32_t) { unsent_.empty() ? Read() : Write(); });
}

void DnsChannel::Write() {
  const ssize_t sent = send(socket_.get(), unsent_.data(), unsent_.size(), 0);
  if (sent < 0 && errno == EAGAIN) return;
  if (sent < 0) return Finish("");
  unsent_.erase(0, sent);
  if (unsent_.empty()) watch_->SetEvents(EPOLLIN);
}

// On TCP, a message follows its length. Any further one stays in the socket.
void DnsChannel::Read() {
  const auto missing = [this] {
    const size_t have = received_.size();
    return 2 + (have < 2 ? 0 : overlay::Uint16At(received_, 0)) - have;
  };
  char buffer[overlay::kMaxMessageBytes];
  const ssize_t count =
      recv(socket_.get(), buffer, tcp_ ? missing() : sizeof(buffer), 0);
  if (count < 0 && errno == EAGAIN) return;
  if (count <= 0) return Finish("");
  received_.append(buffer, count);
  if (!tcp_ || missing() == 0) Finish(received_.substr(tcp_ ? 2 : 0));
}

void DnsChannel::Finish(const std::string& message) {
  watch_.reset();
  deadline_ = {};
  std::exchange(done_, nullptr)(message);
}

}  // namespace quorate::prod
