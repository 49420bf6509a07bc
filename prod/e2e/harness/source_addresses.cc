// Gives each connection over loopback a source address of its own, as agents on
// their own machines have. With a single one, the kernel's search for a free
// port takes most of the CPU from about 14,000 connections on.

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <cstdint>

// The linker's --wrap=connect dictates these names.
int RealConnect(int fd, const sockaddr* to,
                socklen_t size) asm("__real_connect");
int WrapConnect(int fd, const sockaddr* to,
                socklen_t size) asm("__wrap_connect");

int WrapConnect(int fd, const sockaddr* to, socklen_t size) {
  constexpr uint32_t kFirstSource = 0x7f400000;  // 127.64.0.0
  static uint16_t connections = 0;
  if (to->sa_family == AF_INET &&
      reinterpret_cast<const sockaddr_in*>(to)->sin_addr.s_addr ==
          htonl(INADDR_LOOPBACK)) {
    const int on = 1;
    const sockaddr_in from = {
        .sin_family = AF_INET,
        .sin_addr = {htonl(kFirstSource + ++connections)}};
    if (setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof(on)) !=
            0 ||
        bind(fd, reinterpret_cast<const sockaddr*>(&from), sizeof(from)) != 0) {
      return -1;
    }
  }
  return RealConnect(fd, to, size);
}
