// Chooses the fewest tasks whose resources cover a shortage.

#ifndef QUORATE_CORE_MASTER_OFFERS_FEWEST_H_
#define QUORATE_CORE_MASTER_OFFERS_FEWEST_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace quorate::master {

// Thousandths of each of kRoomNames. An amount may be negative.
struct RoomSize : std::array<int64_t, 4> {
  RoomSize& operator+=(const RoomSize& other);
  RoomSize& operator-=(const RoomSize& other);
  friend RoomSize operator-(RoomSize a, const RoomSize& b) { return a -= b; }
  bool HasPositive() const;
  // The sum, over the resources of `whole`, of the part that this has of each.
  double PartOf(const RoomSize& whole) const;
};
inline constexpr std::array kRoomNames = {"cpus", "mem", "disk", "gpus"};

// Returns indices of `sizes`, or nothing if all of them together are too small.
// Among equally few, the earlier ones are chosen. The problem is NP-hard, so
// after a bounded search the result is a greedy choice from which no task can
// be left out.
std::optional<std::vector<size_t>> FewestCovering(
    const std::vector<RoomSize>& sizes, const RoomSize& shortage);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_FEWEST_H_
