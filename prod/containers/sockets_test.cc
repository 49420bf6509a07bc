#include "prod/containers/sockets.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

namespace quorate::prod {
namespace {

TEST(Sockets, AListenerForIpv6AloneDoesNotCount) {
  if (syscall(SYS_pidfd_getfd, -1, 0, 0) < 0 && errno != EBADF)
    GTEST_SKIP() << "this machine forbids pidfd_getfd";
  for (const int only_ipv6 : {0, 1}) {
    const int fd = socket(AF_INET6, SOCK_STREAM, 0);
    if (fd < 0) GTEST_SKIP() << "this kernel has no IPv6";
    ASSERT_EQ(
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &only_ipv6, sizeof only_ipv6),
        0);
    ASSERT_EQ(listen(fd, 1), 0);
    EXPECT_EQ(ReadSockets({getpid()}).listening.size(), 1 - only_ipv6);
    close(fd);
  }
}

}  // namespace
}  // namespace quorate::prod
