// The service ports that apps use. Several apps may name the same port.

#ifndef QUORATE_CORE_DEFINITIONS_CATALOG_SERVICE_PORTS_H_
#define QUORATE_CORE_DEFINITIONS_CATALOG_SERVICE_PORTS_H_

#include <array>
#include <cstdint>
#include <map>

namespace quorate::marathon {

class ServicePortIndex {
 public:
  static constexpr int kPorts = 65536;

  // Both ignore a number that is not a port.
  void Add(int port);
  void Remove(int port);

  // The lowest unused port from `first` on, or kPorts if there is none.
  int LowestUnused(int first) const;

 private:
  std::map<int, int> users_;
  std::array<uint64_t, kPorts / 64> used_ = {};  // One bit for each port.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_CATALOG_SERVICE_PORTS_H_
