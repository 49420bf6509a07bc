// Moves a host with `mesos hosts readdress`, for scenarios and Swarm.Hosts.

#ifndef QUORATE_SCENARIOS_SECURITY_ADDRESS_SCENARIOS_H_
#define QUORATE_SCENARIOS_SECURITY_ADDRESS_SCENARIOS_H_

#include <string>

#include "sim/user/hosts/joined_cluster.h"

namespace quorate::scenarios {

struct MovedHost {
  sim::JoinedHost* host;
  hosts::Role role;
  std::string agent_id;
};

// The member of a healthy cluster reboots with another address.
MovedHost MoveHost(sim::JoinedCluster& c, sim::JoinedHost& host);
// Repeats the command until it succeeds, and fails the run if the host's agent
// has lost its id.
void Readdress(sim::JoinedCluster& c, const MovedHost& moved);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SECURITY_ADDRESS_SCENARIOS_H_
