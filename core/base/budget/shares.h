// How the callers of a server divide a pool, such as its event streams, so that
// none of them can take all of it.
//
//   Usage usage;
//   for (const Stream& each : streams) usage.Add(1, each.party == party);
//   RETURN_IF_ERROR(party.Check({"event streams", 1000, "close some"}, usage));
//
// A quarter of the pool is guaranteed to the teams in equal parts. A team gets
// more than its part while the pool is at most half full. The teams together
// thus leave the last quarter to administrators and bridges.

#ifndef QUORATE_CORE_BASE_BUDGET_SHARES_H_
#define QUORATE_CORE_BASE_BUDGET_SHARES_H_

#include <compare>
#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::budget {

struct Pool {
  absl::string_view units;  // "event streams"
  size_t size = 0;
  absl::string_view remedy;  // "close unused ones"
};

struct Usage {
  void Add(size_t amount, bool is_own) {
    total += amount;
    if (is_own) own += amount;
  }

  size_t own = 0;
  size_t total = 0;  // Including `own`.
};

// Those whose use of a pool counts together.
struct Party {
  enum class Kind {
    kEveryone,  // There are no teams, and the pool is not divided.
    kTeam,
    // An administrator or a bridge. It has a team's guarantee, and may also
    // fill the pool.
    kReserved,
    // A principal of a server that knows no teams. It gets three quarters of
    // what the others have left.
    kLogin,
  };

  // The most that the party may hold in a pool of `size` now.
  size_t Share(size_t size, Usage usage) const;
  bool MayTake(size_t size, Usage usage, size_t amount = 1) const {
    return amount == 0 || usage.own + amount <= Share(size, usage);
  }
  // ResourceExhausted, with the share and the remedy, unless MayTake.
  absl::Status Check(const Pool& pool, Usage usage, size_t amount = 1) const;

  bool operator==(const Party& other) const { return name == other.name; }
  auto operator<=>(const Party& other) const { return name <=> other.name; }

  Kind kind = Kind::kEveryone;
  std::string name = {};  // "the team shop"
  size_t teams = 1;       // How many parties divide the guaranteed quarter.
};

}  // namespace quorate::budget

#endif  // QUORATE_CORE_BASE_BUDGET_SHARES_H_
