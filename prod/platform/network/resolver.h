// Looks up the addresses of servers by their names, on a thread of its own:
// that takes a minute when no name server answers.
//
//   auto resolver = std::make_shared<Resolver>(&loop);
//   lookup_ = resolver->LookUp({"zk1:2181"}, [&] {
//     Use(resolver->Known({"zk1:2181"}));
//   });

#ifndef QUORATE_PROD_PLATFORM_NETWORK_RESOLVER_H_
#define QUORATE_PROD_PLATFORM_NETWORK_RESOLVER_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "io/disk.h"
#include "prod/event_loop.h"

namespace quorate::prod {

using Addresses = std::vector<std::string>;  // Numeric addresses.

// Returns the addresses of a host, or none if it has none or no name server
// answers. It runs on another thread and may block.
using LookUpHost = std::function<Addresses(const std::string& host)>;

// Resolves the host with getaddrinfo(3).
Addresses LookUpAddresses(const std::string& host);

// Returns whether all servers ("host:port") are numeric and need no look-up.
bool InDigits(const std::vector<std::string>& servers);

class Resolver {
 public:
  // Destroying the Lookup cancels its callback.
  using Lookup = std::shared_ptr<std::function<void()>>;
  using Servers = std::vector<std::string>;  // "host:port"

  // `loop` must outlive the resolver, whose destructor waits for a running
  // look-up.
  explicit Resolver(EventLoop* loop, LookUpHost look_up = &LookUpAddresses);

  // Calls back when the servers have been looked up, possibly by a look-up that
  // was already running. A host that is not found keeps its earlier addresses.
  Lookup LookUp(const Servers& servers, std::function<void()> done);

  // Returns "address:port" for every known address of every server. A numeric
  // address is always known.
  std::vector<std::string> Known(const Servers& servers) const;

 private:
  using Found = std::map<std::string, Addresses>;  // By host.

  void OnFound(const Servers& servers, const Found& found);

  EventLoop* const loop_;
  const LookUpHost look_up_;
  Found known_;
  // The callbacks that wait for each running look-up.
  std::map<Servers, std::vector<std::weak_ptr<std::function<void()>>>> waiting_;
  // Null before there is something to look up.
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_NETWORK_RESOLVER_H_
