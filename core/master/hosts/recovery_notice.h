// Stops the former masters of a recovered cluster, through any host that
// reaches them.
//
// The new leader gives each host a notice with the generations of the three
// logs. Hosts pass it on (core/hosts/recovery_relay.h), and a former master
// tells its host's replicas, which stop voting if theirs are earlier. A notice
// is signed with keys that only masters have, so that an agent's host cannot
// stop the cluster. A repeated or outdated notice has no effect.

#ifndef QUORATE_CORE_MASTER_HOSTS_RECOVERY_NOTICE_H_
#define QUORATE_CORE_MASTER_HOSTS_RECOVERY_NOTICE_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "core/base/json/value.h"
#include "core/log/tool/client.h"
#include "core/master/hosts/host_logs.h"
#include "core/master/routing/dispatch.h"

namespace quorate::master {

class RecoveryNotice {
 public:
  // All arguments outlive this object.
  RecoveryNotice(Context& context, Dispatch& dispatch,
                 const HostAuthority& authority);

  // Adds the former masters and the notice to the leader's answer to a host.
  void OnRenewal(json::Value::Object& answer);

 private:
  // A visit to one replica of each log, in the order of MasterHostLogs.
  struct Visit {
    std::list<ReplicaLogin> logins;
    std::vector<log_tool::HostLog> logs;
    std::list<log_tool::Client> clients;
    std::vector<uint32_t> generations;  // The newest that are known.
    bool running = false;
  };

  std::string FormerMasters() const;
  // One for each of the keys that encrypt secrets, the one in use first. Former
  // keys are among them, since a former master may have missed a replacement.
  std::vector<std::string> Signatures(const std::string& generations) const;
  http::Response Receive(const http::Request& request);
  void Begin(Visit& visit);
  void Continue(Visit& visit);

  Context& context_;
  const HostAuthority& authority_;
  std::string former_masters_;
  Visit learning_;  // The leader's.
  Visit telling_;   // A former master's.
  std::optional<io::Instant> learned_at_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_RECOVERY_NOTICE_H_
