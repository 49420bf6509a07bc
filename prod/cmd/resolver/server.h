// Connects overlay::Lookup to the sockets of the tasks and of other name
// servers.

#ifndef QUORATE_PROD_CMD_RESOLVER_SERVER_H_
#define QUORATE_PROD_CMD_RESOLVER_SERVER_H_

#include <netinet/in.h>

#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <string>

#include "core/network/overlay/resolver/lookup.h"
#include "prod/cmd/resolver/channel.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class ResolverServer {
 public:
  // The limits count TCP connections and forwarded UDP queries. Further ones
  // are dropped, but UDP queries for the cluster's names are always answered.
  static constexpr size_t kMaxSessionsPerTask = 256;
  static constexpr size_t kMaxSessions = 2000;

  // `updates` is a non-blocking pipe with the input of an overlay::NameTable.
  ResolverServer(EventLoop& loop, int updates);

  bool has_table() const { return !table_.empty(); }
  // Answers the callers in `subnet`. The sockets must outlive the server.
  void Serve(overlay::Address subnet, int udp, int listener);

 private:
  struct Session {
    sockaddr_in peer;
    std::unique_ptr<DnsChannel> connection;  // Null for UDP.
    std::unique_ptr<overlay::Lookup> lookup;
    std::unique_ptr<DnsChannel> upstream;
  };
  using Handle = std::list<Session>::iterator;

  void ReadUpdates();
  const overlay::ResolvSettings& HostSettings();
  void OnDatagram();
  void OnConnection(int listener);
  Handle Open(const sockaddr_in& peer);
  bool IsOverLimit(Handle session) const;
  void Begin(Handle session, const std::string& query);
  void Advance(Handle session);
  void AwaitQuery(Handle session, const std::string& reply);
  void Close(Handle session);

  EventLoop& loop_;
  const int updates_;
  int udp_ = -1;
  overlay::Address subnet_ = 0;
  overlay::NameTable table_;
  overlay::ResolvSettings host_;
  io::Instant host_expires_;
  absl::Status host_status_;
  std::list<Session> sessions_;
  std::map<overlay::Address, size_t> session_counts_;
  std::list<FdWatch> watches_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_RESOLVER_SERVER_H_
