#include "core/definitions/catalog/service_ports.h"

#include <algorithm>
#include <bit>

namespace quorate::marathon {

void ServicePortIndex::Add(int port) {
  if (port <= 0 || port >= kPorts) return;
  ++users_[port];
  used_[port / 64] |= uint64_t{1} << (port % 64);
}

void ServicePortIndex::Remove(int port) {
  const auto it = users_.find(port);
  if (it == users_.end() || --it->second > 0) return;
  users_.erase(it);
  used_[port / 64] &= ~(uint64_t{1} << (port % 64));
}

int ServicePortIndex::LowestUnused(int first) const {
  int port = std::max(first, 1);
  while (port < kPorts) {
    const int used = std::countr_one(used_[port / 64] >> (port % 64));
    if (used == 0) return port;
    port += used;
  }
  return kPorts;
}

}  // namespace quorate::marathon
