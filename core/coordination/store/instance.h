// How the instances of a framework know each other.

#ifndef QUORATE_CORE_COORDINATION_STORE_INSTANCE_H_
#define QUORATE_CORE_COORDINATION_STORE_INSTANCE_H_

#include <string>

#include "io/network.h"

namespace quorate::store {

struct Instance {
  std::string name;       // "hostname:port", for clients.
  io::Endpoint endpoint;  // For the other instances.

  friend bool operator==(const Instance&, const Instance&) = default;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_INSTANCE_H_
