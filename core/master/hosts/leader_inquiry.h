// Finds out for `mesos recover` whether the other masters are lost, or only cut
// off from this one, by asking the hosts' agents which master leads.

#ifndef QUORATE_CORE_MASTER_HOSTS_LEADER_INQUIRY_H_
#define QUORATE_CORE_MASTER_HOSTS_LEADER_INQUIRY_H_

#include <cstddef>
#include <list>
#include <set>
#include <string>
#include <vector>

#include "core/base/http/client.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class LeaderInquiry {
 public:
  // In a larger cluster, each inquiry asks a new random sample.
  static constexpr size_t kMaxAskedHosts = 256;

  // Both arguments outlive this object.
  LeaderInquiry(Context& context, Dispatch& dispatch);

 private:
  void Serve(http::Responder responder);
  void AskAgents();
  void Finish();

  Context& context_;
  std::vector<http::Responder> callers_;
  std::list<http::ClientConnection> asked_;
  std::set<std::string> leaders_;
  std::vector<std::string> old_hosts_;  // Their answers lack the header.
  io::Timer end_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_LEADER_INQUIRY_H_
