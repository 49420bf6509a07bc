// Makes the logs of one host decide together between two histories.
//
// While the masters' replica hears another history, this reads the use of the
// host's other logs, so that the replica judges by all of them. Once the
// replica has given way, this tells the other logs to do so too. Until then
// they only wait (LogOptions::Rivalry::kAsHostDecides), so a crash at any point
// loses nothing.

#ifndef QUORATE_CORE_LOG_HOSTS_HOST_ARBITER_H_
#define QUORATE_CORE_LOG_HOSTS_HOST_ARBITER_H_

#include <functional>
#include <list>
#include <optional>
#include <string>
#include <vector>

#include "core/log/hosts/replica_change.h"
#include "core/log/log_node.h"
#include "core/log/tool/client.h"

namespace quorate::log_tool {

class HostArbiter {
 public:
  // Returns the host's other logs. Their authenticators last until the next
  // call.
  using OtherLogs = std::function<absl::StatusOr<std::vector<HostLog>>()>;

  // `environment` and `node` outlive this object.
  HostArbiter(io::Environment& environment, log::LogNode& node, std::string ip,
              OtherLogs other_logs);
  ~HostArbiter() { node_.DecideForHost(nullptr); }

 private:
  void OnDispute(const std::string& defeat);
  void OnReply(const std::string& name,
               const absl::StatusOr<log::AdminReply>& reply);

  io::Environment& environment_;
  log::LogNode& node_;
  const std::string ip_;
  const OtherLogs other_logs_;
  // These describe the latest round of requests.
  std::optional<io::Instant> asked_at_;
  std::string told_;
  std::list<Client> clients_;
  size_t unanswered_ = 0;
  std::vector<log::Usage> found_;
};

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_HOSTS_HOST_ARBITER_H_
