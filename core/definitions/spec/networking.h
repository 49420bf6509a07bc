// The ports that an app publishes, and its sidecars, which run in its network
// namespace.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_NETWORKING_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_NETWORKING_H_

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// A label of a port mapping. Its value is the port that the agents open.
inline constexpr char kPublishedUdpLabel[] = "QUORATE_PUBLISHED_UDP";

// 0 unless the mapping has that label with a valid port.
int PublishedUdpPortOf(const PortMapping& mapping);
// The container's ports, by published port.
std::map<int, int> PublishedUdpPortsOf(const RunSpec& spec);

// The container's TCP ports that a load balancer or a host port leads to.
std::set<int> PublishedTcpPortsOf(const RunSpec& spec);
// True if a UDP port is open on every agent, or on the instance's own.
bool PublishesUdp(const RunSpec& spec);

// By default, agents offer these ports.
inline constexpr int kFirstAgentPort = 31000;
inline constexpr int kLastAgentPort = 32000;

// The fixed host ports outside that range that `spec` takes whether or not they
// are offered, with their protocols. Marathon keeps its own instances from
// sharing one, and the agent checks that no other program has it.
using HostPorts = std::set<std::pair<int, std::string>>;
HostPorts UnofferedPortsOf(const RunSpec& spec);
bool HasPortNumber(const HostPorts& ports, int number);

// A sidecar has the Docker parameter network=container:NAME. Returns the id of
// the app NAME in the sidecar's group, or "" if `spec` is no sidecar.
std::string NetworkOwnerOf(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_NETWORKING_H_
