// The options of a joined host's programs, from the files of flags in /etc. As
// for a real program, it is an error if one of those files is missing, or names
// a missing key or another host's address.

#ifndef QUORATE_SIM_USER_HOSTS_UNIT_FLAGS_H_
#define QUORATE_SIM_USER_HOSTS_UNIT_FLAGS_H_

#include <string>

#include "core/framework/host/framework_host.h"
#include "sim/user/hosts/joined_host.h"

namespace quorate::sim {

absl::StatusOr<master::MasterOptions> MasterFlags(JoinedHost& host);
absl::StatusOr<agent::AgentOptions> AgentFlags(JoinedHost& host);
// `unit` is "marathon" or "chronos".
absl::StatusOr<framework_host::FrameworkHostOptions> FrameworkFlags(
    JoinedHost& host, const std::string& unit);
// What that framework has without any file, for a single instance.
framework_host::FrameworkHostOptions DefaultFrameworkFlags(
    JoinedHost& host, const std::string& unit);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_HOSTS_UNIT_FLAGS_H_
