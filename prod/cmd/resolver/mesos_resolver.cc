// mesos-resolver: the name server of one agent's tasks on cluster networks. It
// outlives the agent, and reads the names from a pipe on its standard input.
//
// It prints "bound" once UDP queries reach it. Its predecessor can then be
// stopped, which frees the TCP port, and it prints "ready".

#include <fcntl.h>
#include <grp.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <thread>

#include "io/status_macros.h"
#include "prod/cmd/resolver/server.h"
#include "prod/platform/runtime/helper_version.h"

namespace quorate::prod {
namespace {

// Debian gives this id to no account. Tasks that run as `nobody` could signal a
// process of that user.
constexpr uid_t kResolverUser = 65533;
constexpr std::chrono::milliseconds kBindPause(10);
constexpr int kBindAttempts = 1000;

absl::StatusOr<UniqueFd> BindDnsPort(overlay::Address address, int type) {
  const sockaddr_in local = {.sin_family = AF_INET,
                             .sin_port = htons(kDnsPort),
                             .sin_addr = {htonl(address)}};
  UniqueFd fd(socket(AF_INET, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const int on = 1;
  if (!fd ||
      setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0)
    return ErrnoStatus(errno, "cannot open a socket");
  for (int attempt = 1;
       bind(fd.get(), reinterpret_cast<const sockaddr*>(&local),
            sizeof(local)) != 0;
       ++attempt) {
    if (errno != EADDRINUSE || attempt == kBindAttempts)
      return ErrnoStatus(
          errno, "cannot bind port 53 of " + overlay::AddressText(address));
    std::this_thread::sleep_for(kBindPause);
  }
  if (type == SOCK_STREAM && listen(fd.get(), SOMAXCONN) != 0)
    return ErrnoStatus(errno, "cannot listen");
  return fd;
}

absl::Status DropPrivileges() {
  constexpr rlim_t kFiles = 2 * ResolverServer::kMaxSessions + 64;
  const rlimit files = {kFiles, kFiles};
  if (setrlimit(RLIMIT_NOFILE, &files) != 0)
    return ErrnoStatus(errno, "cannot set the limit of open files");
  if (setgroups(0, nullptr) != 0 || setgid(kResolverUser) != 0 ||
      setuid(kResolverUser) != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0)
    return ErrnoStatus(errno, "cannot give up root");
  return absl::OkStatus();
}

absl::Status RunResolver(overlay::Address gateway) {
  if (fcntl(STDIN_FILENO, F_GETPIPE_SZ) < 0 ||
      fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK) != 0)
    return ErrnoStatus(errno, "the standard input must be a pipe");
  EventLoop loop;
  absl::StatusOr<UniqueFd> udp, listener;
  ResolverServer server(loop, STDIN_FILENO);
  while (!server.has_table()) loop.RunOnce();
  udp = BindDnsPort(gateway, SOCK_DGRAM);
  RETURN_IF_ERROR(udp.status());
  std::cerr << "bound\n";
  listener = BindDnsPort(gateway, SOCK_STREAM);
  RETURN_IF_ERROR(listener.status());
  RETURN_IF_ERROR(DropPrivileges());
  server.Serve(overlay::SubnetOf(gateway), udp->get(), listener->get());
  std::cerr << "ready\n";
  loop.Run();
  return absl::OkStatus();
}

}  // namespace
}  // namespace quorate::prod

int main(int argc, char** argv) {
  if (quorate::prod::PrintVersionIfAsked("mesos-resolver", argc, argv))
    return 0;
  const auto gateway = quorate::overlay::ParseAddress(argc == 2 ? argv[1] : "");
  if (!gateway) {
    std::cerr
        << "usage: mesos-resolver ADDRESS\nIt is started by mesos-agent.\n";
    return 2;
  }
  const absl::Status status = quorate::prod::RunResolver(*gateway);
  if (!status.ok()) std::cerr << status.message() << "\n";
  return status.ok() ? 0 : 1;
}
