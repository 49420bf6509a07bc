// Keeps the addresses of masters that were given by name up to date.
//
// A name that has no address yet is looked up every few seconds. The others are
// looked up again when the owner calls Refresh, typically because a connection
// failed. A name that stops resolving keeps its last address.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_MASTER_NAMES_H_
#define QUORATE_CORE_COORDINATION_ELECTION_MASTER_NAMES_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/coordination/election/master_url.h"
#include "io/environment.h"

namespace quorate::election {

// The minimum time between two look-ups of one name.
inline constexpr io::Duration kLookupInterval = std::chrono::seconds(5);

// The masters that have an address, in their order and without duplicates.
std::vector<io::Endpoint> EndpointsOf(const std::vector<NamedMaster>& masters);

class MasterNames {
 public:
  // `environment` outlives the object. `on_change` runs after Endpoints has
  // changed, and must not destroy the object.
  MasterNames(io::Environment& environment, std::vector<NamedMaster> masters,
              std::function<void()> on_change);

  std::vector<io::Endpoint> Endpoints() const { return EndpointsOf(masters_); }

  // Looks all names up again within kLookupInterval. Cheap to call often.
  void Refresh();

 private:
  void LookUpDue();
  void OnResolved(size_t index,
                  const absl::StatusOr<std::vector<std::string>>& ips);

  io::Environment& environment_;
  std::vector<NamedMaster> masters_;
  const std::function<void()> on_change_;
  // Look-ups in flight, by index in `masters_`.
  std::map<size_t, std::unique_ptr<io::Connector>> lookups_;
  bool refresh_wanted_ = false;
  // True for kLookupInterval after a round of look-ups has started.
  bool resting_ = false;
  io::Timer rest_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_MASTER_NAMES_H_
