// The production world for the contract suites: two environments on one event
// loop, at 127.0.0.1 and 127.0.0.2.

#ifndef QUORATE_PROD_PLATFORM_CONTRACT_CONTRACT_WORLD_H_
#define QUORATE_PROD_PLATFORM_CONTRACT_CONTRACT_WORLD_H_

#include <memory>

#include "io/contract/world.h"

namespace quorate::prod {

// Coordination needs ZooKeeper servers of its own, whose tree is emptied for
// each world. The process that starts them sets these variables:
// * QUORATE_TEST_ZOOKEEPER: the ip:port of each, separated by commas;
// * QUORATE_TEST_ZOOKEEPER_REQUESTS: the descriptor of a socket that takes the
//   lines "stop 0" (as SIGKILL does) and "start 0" (unless it runs), and
//   answers each with a byte when that is done.
std::unique_ptr<io::contract::ContractWorld> NewContractWorld();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_CONTRACT_CONTRACT_WORLD_H_
