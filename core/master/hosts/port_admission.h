// Tells the agents that guard host ports which public addresses to admit. See
// core/network/addresses/restricted_ports.h.

#ifndef QUORATE_CORE_MASTER_HOSTS_PORT_ADMISSION_H_
#define QUORATE_CORE_MASTER_HOSTS_PORT_ADMISSION_H_

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/master/state/context.h"
#include "core/network/addresses/addresses.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::master {

class PortAdmission {
 public:
  // A new host or load balancer is admitted within this time.
  static constexpr io::Duration kInterval = std::chrono::seconds(1);
  static constexpr size_t kMaxCallers = 1024;

  using Send =
      std::function<void(const std::string& agent_id, const overlay::Update&)>;

  // `context` outlives this object.
  PortAdmission(Context& context, Send send)
      : context_(context), send_(std::move(send)) {}

  // Must precede any other answer to the report.
  void OnReport(const std::string& agent_id, const overlay::Report& report);
  void AddCaller(overlay::Address address);

  // The agents with guarded ports, each with the reason why those are open, or
  // "".
  const std::map<std::string, std::string>& agents() const { return agents_; }

 private:
  void Refresh();

  Context& context_;
  const Send send_;
  std::map<std::string, std::string> agents_;
  std::set<overlay::Address> callers_;
  overlay::Update sent_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_PORT_ADMISSION_H_
