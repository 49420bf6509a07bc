// `mesos hosts readdress`.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_READDRESS_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_READDRESS_COMMAND_H_

#include <string>

#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

// `ip` and `masters` are the values of those flags, and may be empty.
void ReaddressHost(Session& session, const std::string& ip,
                   const std::string& masters, bool is_copy);

// Names that command if this host has joined with an address that it has lost.
void NoteLostAddress(Session& session);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_READDRESS_COMMAND_H_
