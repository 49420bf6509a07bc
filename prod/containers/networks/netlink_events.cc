#include "prod/containers/networks/netlink_events.h"

#include <linux/netlink.h>
#include <sys/socket.h>

#include <cerrno>

namespace quorate::prod {

UniqueFd SubscribeToNetlink(int protocol, uint32_t groups) {
  UniqueFd fd(
      socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
  const sockaddr_nl address = {.nl_family = AF_NETLINK, .nl_groups = groups};
  // One event says enough, so the kernel need not keep many.
  const int buffer_bytes = 4096;
  if (!fd ||
      setsockopt(fd.get(), SOL_SOCKET, SO_RCVBUF, &buffer_bytes,
                 sizeof(buffer_bytes)) != 0 ||
      bind(fd.get(), reinterpret_cast<const sockaddr*>(&address),
           sizeof(address)) != 0)
    return {};
  return fd;
}

std::optional<uint64_t> DiscardNetlinkEvents(const UniqueFd& socket) {
  uint64_t events = 0;
  char first_byte;
  // ENOBUFS stands for events that did not fit.
  while (recv(socket.get(), &first_byte, 1, 0) >= 0 || errno == ENOBUFS)
    ++events;
  if (errno != EAGAIN) return std::nullopt;
  return events;
}

}  // namespace quorate::prod
