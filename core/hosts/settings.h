// The flags by which the daemons of `mesos init` and `mesos join` behave
// differently from their defaults. `program` is "master", "agent", "marathon"
// or "chronos". No flag here names a file or a host.

#ifndef QUORATE_CORE_HOSTS_SETTINGS_H_
#define QUORATE_CORE_HOSTS_SETTINGS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::hosts {

// Hosts that joined before 4.0 still have files with these flags, whose values
// are the defaults.
std::vector<std::string> FormerFlags(absl::string_view program);

// `cluster_network` is empty if there is none.
std::vector<std::string> PolicyFlags(absl::string_view program,
                                     const std::string& cluster_network);

// A cluster that is secured by hand has these too.
std::vector<std::string> SecurityFlags(absl::string_view program);

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_SETTINGS_H_
