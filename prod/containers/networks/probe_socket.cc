#include "prod/containers/networks/probe_socket.h"

#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <netinet/ip.h>
#include <netinet/ip_icmp.h>
#include <poll.h>
#include <sys/socket.h>

#include <cstddef>
#include <cstring>
#include <iterator>
#include <random>
#include <string>
#include <utility>

#include "core/network/addresses/addresses.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// Probes for a dead host count against the buffer while they wait for ARP.
constexpr int kProbeBufferBytes = 16 << 20;
constexpr int kMaxAnswersPerCall = 1 << 16;
constexpr size_t kMaxConnecting = 1024;
// Each request to a dead host is tracked for two minutes, and the kernel
// repeats a pending one ever more rarely.
constexpr int kRoundsPerConnection = 10;
// A firewall must leave this port of the gateway open for the resolver.
constexpr uint16_t kGatewayPort = 53;

struct Echo {
  icmphdr header;
  uint32_t magic;
  uint32_t address;
};

struct EchoPacket {
  iphdr ip;
  Echo echo;
};
static_assert(sizeof(EchoPacket) == io::kSmallProbeBytes);

// RFC 1071. The padding is zero, and so adds nothing.
uint16_t ChecksumOf(const Echo& echo) {
  uint16_t words[sizeof(echo) / 2];
  std::memcpy(words, &echo, sizeof(echo));
  uint32_t sum = 0;
  for (const uint16_t word : words) sum += word;
  while (sum > 0xffff) sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<uint16_t>(~sum);
}

// A task answers only for itself, and a gateway for its subnet.
bool IsEntitled(uint32_t sender, uint32_t address, uint16_t state) {
  using State = io::ProbeAnswer::State;
  if (sender == address) return state == static_cast<int>(State::kServing);
  return sender == overlay::SubnetOf(address) + overlay::kGatewayOffset &&
         state <= static_cast<int>(State::kEnded);
}

}  // namespace

absl::Status ProbeSocket::Open() {
  if (socket_) return absl::OkStatus();
  UniqueFd fd(
      socket(AF_INET, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_ICMP));
  const auto set = [&fd](int level, int name, const auto& value) {
    return setsockopt(fd.get(), level, name, &value, sizeof(value)) == 0;
  };
  id_ = static_cast<uint16_t>(std::random_device()());
  // Other ICMP traffic must not fill the buffer.
  sock_filter own_replies[] = {
      BPF_STMT(BPF_LD | BPF_B | BPF_ABS, sizeof(iphdr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ICMP_ECHOREPLY, 0, 3),
      BPF_STMT(BPF_LD | BPF_H | BPF_ABS, sizeof(iphdr) + offsetof(icmphdr, un)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, id_, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, sizeof(EchoPacket)),
      BPF_STMT(BPF_RET | BPF_K, 0)};
  // Only the initial user namespace may exceed the system's limit.
  const auto enlarge = [&set](int forced, int limited) {
    return set(SOL_SOCKET, forced, kProbeBufferBytes) ||
           set(SOL_SOCKET, limited, kProbeBufferBytes);
  };
  if (!fd ||
      !set(SOL_SOCKET, SO_ATTACH_FILTER,
           sock_fprog{std::size(own_replies), own_replies}) ||
      !set(IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_DO) ||
      !enlarge(SO_RCVBUFFORCE, SO_RCVBUF) ||
      !enlarge(SO_SNDBUFFORCE, SO_SNDBUF)) {
    return ErrnoStatus(errno, "cannot open an ICMP socket");
  }
  socket_ = std::move(fd);
  return absl::OkStatus();
}

void ProbeSocket::Send(uint32_t address, uint32_t bytes) {
  send_error_.Update(Open());
  if (!socket_) return;
  Echo echo{{.type = ICMP_ECHO}, htonl(io::kProbeMagic), htonl(address)};
  echo.header.un.echo.id = htons(id_);
  echo.header.checksum = ChecksumOf(echo);
  std::string packet(reinterpret_cast<const char*>(&echo), sizeof(echo));
  if (bytes > io::kSmallProbeBytes) packet.resize(bytes - sizeof(iphdr));
  const sockaddr_in to{.sin_family = AF_INET, .sin_addr = {htonl(address)}};
  const ssize_t sent =
      sendto(socket_.get(), packet.data(), packet.size(), 0,
             reinterpret_cast<const sockaddr*>(&to), sizeof(to));
  // Other errors are faults of the path, which the missing answer reports.
  if (sent < 0 && (errno == EAGAIN || errno == ENOBUFS || errno == ENOMEM))
    send_error_ = ErrnoStatus(errno, "cannot send a probe");
  if (address != overlay::SubnetOf(address) + overlay::kGatewayOffset) return;
  awaited_.insert(address);
  if (silent_.contains(address)) Connect(address);
}

void ProbeSocket::Connect(uint32_t gateway) {
  if (connecting_.contains(gateway) || connecting_.size() >= kMaxConnecting)
    return;
  UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  const linger reset_on_close{.l_onoff = 1, .l_linger = 0};
  if (!fd || setsockopt(fd.get(), SOL_SOCKET, SO_LINGER, &reset_on_close,
                        sizeof(reset_on_close)) != 0) {
    return send_error_.Update(ErrnoStatus(errno, "cannot open a TCP socket"));
  }
  const sockaddr_in to{.sin_family = AF_INET,
                       .sin_port = htons(kGatewayPort),
                       .sin_addr = {htonl(gateway)}};
  const int result =
      connect(fd.get(), reinterpret_cast<const sockaddr*>(&to), sizeof(to));
  if (result == 0 || errno == EINPROGRESS)
    connecting_[gateway].socket = std::move(fd);
}

void ProbeSocket::CollectConnections() {
  silent_ = awaited_;
  for (auto& [gateway, attempt] : connecting_) ++attempt.rounds;
  std::erase_if(connecting_, [this](const auto& each) {
    const uint32_t gateway = each.first;
    const auto& [fd, rounds] = each.second;
    if (!silent_.contains(gateway)) return true;
    pollfd settled{.fd = fd.get(), .events = POLLOUT};
    if (poll(&settled, 1, 0) <= 0) return rounds >= kRoundsPerConnection;
    int error = 0;
    socklen_t size = sizeof(error);
    if (getsockopt(fd.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 &&
        (error == 0 || error == ECONNREFUSED)) {
      answers_.try_emplace({gateway, false},
                           io::ProbeAnswer{.address = gateway, .bytes = 0});
    }
    return true;
  });
}

absl::Status ProbeSocket::CheckRoom() {
  uint32_t memory[SK_MEMINFO_VARS] = {};
  socklen_t size = sizeof(memory);
  if (getsockopt(socket_.get(), SOL_SOCKET, SO_MEMINFO, memory, &size) != 0)
    return ErrnoStatus(errno, "SO_MEMINFO");
  if (memory[SK_MEMINFO_RMEM_ALLOC] < memory[SK_MEMINFO_RCVBUF] / 10 * 9)
    return absl::OkStatus();
  return absl::ResourceExhaustedError("ICMP replies flood this host");
}

absl::StatusOr<std::vector<io::ProbeAnswer>> ProbeSocket::TakeAnswers() {
  RETURN_IF_ERROR(Open());
  absl::Status status = std::exchange(send_error_, absl::OkStatus());
  status.Update(CheckRoom());
  for (int i = 0; i < kMaxAnswersPerCall; ++i) {
    EchoPacket packet{};
    if (recv(socket_.get(), &packet, sizeof(packet), 0) < 0) {
      if (errno == EAGAIN) break;
      return ErrnoStatus(errno, "cannot read the answers to probes");
    }
    const uint32_t address = ntohl(packet.echo.address);
    const uint16_t state = ntohs(packet.echo.header.un.echo.sequence);
    if (ntohl(packet.echo.magic) != io::kProbeMagic ||
        !IsEntitled(ntohl(packet.ip.saddr), address, state))
      continue;
    answers_[{address, ntohs(packet.ip.tot_len) > io::kSmallProbeBytes}] = {
        address, static_cast<io::ProbeAnswer::State>(state),
        ntohs(packet.ip.tot_len)};
    awaited_.erase(address);
  }
  CollectConnections();
  RETURN_IF_ERROR(status);
  std::vector<io::ProbeAnswer> answers;
  answers.reserve(answers_.size());
  for (const auto& [key, answer] : std::exchange(answers_, {})) {
    answers.push_back(answer);
  }
  return answers;
}

}  // namespace quorate::prod
