// Which ports a new instance must open. There is one rule: what has steadily
// answered before, and the definition still asks for, must answer again.
//
//   before: "8201:80", and the program listened on 80 and 9100
//   now:    "8201:8000"
//   demand: 8000 is required, and 9100 is awaited for a while

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_DEMAND_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_DEMAND_H_

#include <map>
#include <set>
#include <string>

#include "core/marathon/state/service_record.h"

namespace quorate::marathon {

struct RunSpec;

using PortSet = std::set<int>;

// From here on, Linux chooses the ports, which differ between instances.
inline constexpr int kFirstEphemeralPort = 32768;

// The TCP ports in the container that a definition asks for.
struct AskedPorts {
  PortSet declared;
  PortSet published;  // A load balancer or a host port leads there.
  PortSet named;      // A host name leads there.
  std::map<std::string, int> routes;  // As in PortRecord.
  bool needs_balancer = false;
  bool has_udp = false;
};

struct PortDemand {
  // ---- Of each instance ----
  PortSet required;
  // ---- Of each instance that would replace another ----
  PortSet one_of;
  PortSet awaited;  // One of these that stays closed only gets a warning,
  bool needs_a_port = false;  // unless this is set, and all ports stay closed.
  // ---- Of any instance ----
  PortSet one_published;
  PortSet named;
  PortSet removed = {};  // Those of `awaited` that the file no longer names.
};

AskedPorts AskedPortsOf(const RunSpec& spec);

// For a definition that takes over from the configuration of `before`.
PortDemand DemandOfNew(const AskedPorts& asked, const PortRecord& before);
// A definition that has worked owes only what it did then. `own` is null if an
// earlier release ran it, and nothing is required then.
PortDemand DemandOfWorked(const AskedPorts& asked, const PortRecord& before,
                          const PortRecord* own);

// True if `port` is in a declared range that is only partly open, as the
// passive ports of an FTP server are.
bool IsInSparseRange(int port, const PortSet& declared, const PortSet& open);

PortSet PortsWithout(PortSet ports, const PortSet& others);
PortSet PortsAmong(PortSet ports, const PortSet& others);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_PORT_DEMAND_H_
