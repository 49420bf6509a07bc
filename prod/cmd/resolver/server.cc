#include "prod/cmd/resolver/server.h"

#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <iostream>
#include <utility>

namespace quorate::prod {
namespace {

constexpr io::Duration kIdleTimeout = std::chrono::seconds(10);
constexpr io::Duration kResolvConfLifetime = std::chrono::seconds(1);

overlay::Address AddressOf(const sockaddr_in& peer) {
  return ntohl(peer.sin_addr.s_addr);
}

}  // namespace

ResolverServer::ResolverServer(EventLoop& loop, int updates)
    : loop_(loop), updates_(updates) {
  HostSettings();  // Only root may be able to read the file.
  watches_.emplace_back(&loop_, updates, EPOLLIN,
                        [this](uint32_t) { ReadUpdates(); });
}

void ResolverServer::Serve(overlay::Address subnet, int udp, int listener) {
  subnet_ = subnet;
  udp_ = udp;
  watches_.emplace_back(&loop_, udp, EPOLLIN,
                        [this](uint32_t) { OnDatagram(); });
  watches_.emplace_back(&loop_, listener, EPOLLIN,
                        [this, listener](uint32_t) { OnConnection(listener); });
}

void ResolverServer::ReadUpdates() {
  char buffer[16 << 10];
  for (ssize_t count = 0; (count = read(updates_, buffer, sizeof(buffer))) > 0;)
    table_.Read(absl::string_view(buffer, count));
}

const overlay::ResolvSettings& ResolverServer::HostSettings() {
  if (loop_.Now() < host_expires_) return host_;
  host_expires_ = loop_.Now() + kResolvConfLifetime;
  const absl::StatusOr<std::string> text = ReadSmallFile("/etc/resolv.conf");
  if (text.ok()) {
    host_ = overlay::ResolvSettings::Parse(*text, /*keep_loopback=*/true);
  } else if (text.status() != host_status_) {
    std::cerr << "keeping the name servers: " << text.status() << "\n";
  }
  host_status_ = text.status();
  return host_;
}

void ResolverServer::OnDatagram() {
  char buffer[4096];
  sockaddr_in peer = {};
  socklen_t size = sizeof(peer);
  const ssize_t count = recvfrom(udp_, buffer, sizeof(buffer), 0,
                                 reinterpret_cast<sockaddr*>(&peer), &size);
  if (count > 0 && overlay::SubnetOf(AddressOf(peer)) == subnet_)
    Begin(Open(peer), std::string(buffer, count));
}

void ResolverServer::OnConnection(int listener) {
  sockaddr_in peer = {};
  socklen_t size = sizeof(peer);
  UniqueFd fd(accept4(listener, reinterpret_cast<sockaddr*>(&peer), &size,
                      SOCK_NONBLOCK | SOCK_CLOEXEC));
  if (!fd || overlay::SubnetOf(AddressOf(peer)) != subnet_) return;
  const auto session = Open(peer);
  if (IsOverLimit(session)) return Close(session);
  session->connection =
      std::make_unique<DnsChannel>(loop_, std::move(fd), /*tcp=*/true);
  AwaitQuery(session, "");
}

ResolverServer::Handle ResolverServer::Open(const sockaddr_in& peer) {
  ++session_counts_[AddressOf(peer)];
  return sessions_.insert(sessions_.end(), Session{.peer = peer});
}

bool ResolverServer::IsOverLimit(Handle session) const {
  return sessions_.size() > kMaxSessions ||
         session_counts_.at(AddressOf(session->peer)) > kMaxSessionsPerTask;
}

void ResolverServer::Begin(Handle session, const std::string& query) {
  // The agent takes a change for applied as soon as it is in the pipe.
  ReadUpdates();
  session->lookup = std::make_unique<overlay::Lookup>(
      table_, HostSettings(),
      overlay::Lookup::Request{.caller = AddressOf(session->peer),
                               .bytes = query,
                               .over_tcp = session->connection != nullptr});
  if (!session->lookup->done() && IsOverLimit(session)) return Close(session);
  Advance(session);
}

void ResolverServer::Advance(Handle session) {
  const overlay::Lookup& lookup = *session->lookup;
  const bool tcp = session->connection != nullptr;
  session->upstream.reset();
  if (!lookup.done()) {
    // A socket of its own gives each query a random source port.
    session->upstream = std::make_unique<DnsChannel>(
        loop_, ConnectToNameServer(lookup.server(), tcp), tcp);
    return session->upstream->Exchange(
        lookup.query(), lookup.timeout(),
        [this, session](const std::string& response) {
          session->lookup->OnResponse(response);
          Advance(session);
        });
  }
  const std::string& reply = lookup.reply();
  if (reply.empty()) return Close(session);
  if (tcp) return AwaitQuery(session, reply);
  // If this fails, the task asks again, as after any lost datagram.
  sendto(udp_, reply.data(), reply.size(), 0,
         reinterpret_cast<const sockaddr*>(&session->peer),
         sizeof(session->peer));
  Close(session);
}

void ResolverServer::AwaitQuery(Handle session, const std::string& reply) {
  session->connection->Exchange(
      reply, kIdleTimeout,
      [this, session](const std::string& query) { Begin(session, query); });
}

void ResolverServer::Close(Handle session) {
  --session_counts_[AddressOf(session->peer)];
  sessions_.erase(session);
}

}  // namespace quorate::prod
