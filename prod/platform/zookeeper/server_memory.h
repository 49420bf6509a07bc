// What the sessions of one process have learned about ZooKeeper's servers, so
// that a silent server delays the process only once.

#ifndef QUORATE_PROD_PLATFORM_ZOOKEEPER_SERVER_MEMORY_H_
#define QUORATE_PROD_PLATFORM_ZOOKEEPER_SERVER_MEMORY_H_

#include <algorithm>
#include <chrono>
#include <random>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "io/clock.h"

namespace quorate::prod {

// Servers are named by their addresses, as "ip:port".
class ServerMemory {
 public:
  void NoteAnswer(const std::string& server) {
    if (preferred_.empty()) preferred_ = server;
  }
  void NoteFailure(const std::string& server) {
    if (preferred_ == server) preferred_.clear();
  }
  void NoteSilence(const std::string& server, io::Instant now) {
    NoteFailure(server);
    silent_ = server;
    silent_until_ = now + std::chrono::seconds(2);
  }
  bool IsSilent(const std::string& server, io::Instant now) const {
    return server == silent_ && now < silent_until_;
  }

  // Returns the list for the C client, which tries it in order. The order is
  // random, to spread the load, except that a server that answers comes first.
  std::string ListOf(std::vector<std::string> servers) {
    std::ranges::shuffle(servers, random_);
    const auto first = std::ranges::find(servers, preferred_);
    if (first != servers.end()) std::iter_swap(servers.begin(), first);
    // The client goes on by two after a failure, so it needs an odd number to
    // reach every server.
    if (!servers.empty() && servers.size() % 2 == 0)
      servers.push_back(servers[1]);
    return absl::StrJoin(servers, ",");
  }

 private:
  std::minstd_rand random_{std::random_device()()};
  std::string preferred_;
  std::string silent_;
  io::Instant silent_until_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_ZOOKEEPER_SERVER_MEMORY_H_
