// The ways in which operators spell and mistype the masters' addresses.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_MASTER_URLS_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_MASTER_URLS_H_

#include <string>
#include <vector>

#include "core/coordination/election/master_url.h"
#include "io/random.h"
#include "sim/world/world.h"

namespace quorate::sim {

// Returns the parsed URL of the path /mesos on these servers. The run fails if
// a spelling that guides use is misread, if a mistake is accepted, or if a
// message shows the password. The same addresses are also tried as a list of
// masters.
election::ZooKeeperUrl ParseSpelledUrl(World& world,
                                       const std::vector<std::string>& ips,
                                       io::Random& random);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_MASTER_URLS_H_
