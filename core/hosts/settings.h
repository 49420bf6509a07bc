// The flags by which the daemons of `mesos init` and `mesos join` behave
// differently from their defaults. `program` is "master", "agent", "marathon"
// or "chronos". No flag here names a file or a host.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_H_
#define QUORATE_CORE_HOSTS_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::hosts {

// Lengthens the timers that would end a service or hide a problem. Earlier
// releases did not write these, so they are also a joined host's defaults.
std::vector<std::string> TimerFlags(absl::string_view program);

// Includes TimerFlags. `cluster_network` is empty if there is none.
std::vector<std::string> PolicyFlags(absl::string_view program,
                                     const std::string& cluster_network);

// A cluster that is secured by hand has these too.
std::vector<std::string> SecurityFlags(absl::string_view program);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_SETTINGS_H_
