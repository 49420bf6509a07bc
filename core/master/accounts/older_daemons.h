// Finds the running daemons of version 3.1. They know only their files, and so
// would accept a removed user or an old password.

#ifndef QUORATE_CORE_MASTER_ACCOUNTS_OLDER_DAEMONS_H_
#define QUORATE_CORE_MASTER_ACCOUNTS_OLDER_DAEMONS_H_

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/http/client.h"
#include "core/master/state/context.h"
#include "core/problems/problem.h"

namespace quorate::master {

class OlderDaemons {
 public:
  static constexpr io::Duration kInterval = std::chrono::seconds(30);
  // A new leader waits this long for the others to connect, before it answers.
  static constexpr io::Duration kReconnectTime = std::chrono::seconds(3);

  // `context` outlives this object.
  explicit OlderDaemons(Context& context) : context_(context) {}

  // This master has begun to lead.
  void Start();
  // `done` gets FailedPrecondition with their hosts, or OK. It may run at once.
  void Check(std::function<void(const absl::Status&)> done);
  // A daemon that was down during a change may return with version 3.1.
  void AddProblems(std::vector<problems::Problem>& out) const;

 private:
  void AskLater();
  void AskMasters();
  void Answer();
  // The names of the programs, by host.
  std::map<std::string, std::set<std::string>> Find() const;

  Context& context_;
  std::list<http::ClientConnection> questions_;
  std::map<std::string, std::string> older_masters_;  // IPs by address.
  std::vector<std::function<void(const absl::Status&)>> waiting_;
  bool is_new_leader_ = false;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ACCOUNTS_OLDER_DAEMONS_H_
