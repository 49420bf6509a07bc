// The flags that `mesos settings` gives to the programs of all hosts.
//
//   agent.gc_delay=2days
//   agent.gc_delay@host3=1days

#ifndef QUORATE_CORE_HOSTS_SETTING_VALUES_H_
#define QUORATE_CORE_HOSTS_SETTING_VALUES_H_

#include <array>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::settings {

// By "PROGRAM.FLAG", or by "PROGRAM.FLAG@HOST" for one host.
using Values = std::map<std::string, std::string>;

// These are below hosts::kDefaultDirectory. The first has the host's values,
// and the second the ports that the load balancer leaves to Marathon.
inline constexpr char kValuesFile[] = "settings";
inline constexpr char kPortsFile[] = "marathon-ports";
// A shared file, with the values of a new cluster.
inline constexpr char kFirstValuesFile[] = "master/first-settings";
// Tells a program the path of its kValuesFile.
inline constexpr char kFileVariable[] = "QUORATE_SETTINGS";

inline constexpr char kMarathonPortName[] = "marathon.http_port";
// Marathon moves here when a service publishes its usual port.
inline constexpr int kSpareMarathonPort = 5080;
inline constexpr char kEncryptionName[] = "master.cluster_network_encryption";

struct Program {
  const char* name;
  const char* unit;  // Also the name of its executable.
  uint16_t port;     // The default. It is 0 if other daemons do not dial it.
  bool has_log;
};
inline constexpr std::array<Program, 6> kPrograms = {{
    {"agent", "mesos-agent", 5051, false},
    {"chronos", "chronos", 4400, true},
    {"dns", "marathon-dns", 0, false},
    {"haproxy", "marathon-haproxy", 0, false},
    {"marathon", "marathon", 8080, true},
    {"master", "mesos-master", 5050, true},
}};
// Takes the name of a program, of its unit, or of one of its settings. Returns
// null for any other.
const Program* FindProgram(absl::string_view name);

// One line "NAME=VALUE" for each.
std::string ValuesText(const Values& values);
Values ParseValues(absl::string_view text);

// Those that apply to the programs of one host, without "@HOST".
Values ValuesOfHost(const Values& all, const std::string& host, bool is_master);
// The names of the programs for which the two differ.
std::set<std::string> ChangedPrograms(const Values& before,
                                      const Values& after);
uint16_t MarathonPort(const Values& values);

}  // namespace quorate::settings

#endif  // QUORATE_CORE_HOSTS_SETTING_VALUES_H_
