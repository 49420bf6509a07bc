#include "core/master/offers/fewest.h"

#include <algorithm>
#include <numeric>

#include "core/base/mutation.h"

namespace quorate::master {
namespace {

constexpr int kMaxSearchSteps = 20'000;

// A depth-first search that gives up a branch as soon as even the largest
// remaining tasks could not cover the rest.
class CoverSearch {
 public:
  explicit CoverSearch(const std::vector<RoomSize>& sizes)
      : sizes_(sizes), largest_from_(sizes) {
    for (size_t i = sizes.size(); i-- > 1;) {
      for (size_t r = 0; r < kRoomNames.size(); ++r) {
        largest_from_[i - 1][r] =
            std::max(sizes[i - 1][r], largest_from_[i][r]);
      }
    }
  }

  bool Find(size_t from, int64_t count, const RoomSize& shortage) {
    if (!shortage.HasPositive()) return true;
    for (size_t i = from; i < sizes_.size() && ++steps_ < kMaxSearchSteps;
         ++i) {
      for (size_t r = 0; r < kRoomNames.size(); ++r) {
        if (largest_from_[i][r] * count < shortage[r]) return false;
      }
      if (i > from && sizes_[i] == sizes_[i - 1]) continue;
      chosen_.push_back(i);
      if (Find(i + 1, count - 1, shortage - sizes_[i])) return true;
      chosen_.pop_back();
    }
    return false;
  }
  const std::vector<size_t>& chosen() const { return chosen_; }

 private:
  const std::vector<RoomSize>& sizes_;
  std::vector<RoomSize> largest_from_;
  std::vector<size_t> chosen_;
  int steps_ = 0;
};

// Starts with all tasks, and spares the least useful ones first.
std::optional<std::vector<size_t>> GreedyCover(
    const std::vector<RoomSize>& sizes, const RoomSize& shortage) {
  RoomSize left = shortage;
  for (const RoomSize& size : sizes) left -= size;
  if (left.HasPositive()) return std::nullopt;
  std::vector<size_t> order(sizes.size()), chosen;
  std::iota(order.rbegin(), order.rend(), 0);
  std::ranges::stable_sort(order, {},
                           [&](size_t i) { return sizes[i].PartOf(shortage); });
  for (const size_t i : order) {
    left += sizes[i];
    if (!left.HasPositive()) continue;
    left -= sizes[i];
    chosen.push_back(i);
  }
  return chosen;
}

}  // namespace

RoomSize& RoomSize::operator+=(const RoomSize& other) {
  for (size_t r = 0; r < size(); ++r) at(r) += other[r];
  return *this;
}

RoomSize& RoomSize::operator-=(const RoomSize& other) {
  for (size_t r = 0; r < size(); ++r) at(r) -= other[r];
  return *this;
}

bool RoomSize::HasPositive() const { return std::ranges::max(*this) > 0; }

double RoomSize::PartOf(const RoomSize& whole) const {
  double sum = 0;
  for (size_t r = 0; r < size(); ++r) {
    if (whole[r] <= 0) continue;
    sum += static_cast<double>(std::clamp<int64_t>(at(r), 0, whole[r])) /
           static_cast<double>(whole[r]);
  }
  return sum;
}

std::optional<std::vector<size_t>> FewestCovering(
    const std::vector<RoomSize>& sizes, const RoomSize& shortage) {
  constexpr int64_t kMaxDepth = 100;
  std::optional<std::vector<size_t>> greedy = GreedyCover(sizes, shortage);
  if (!greedy) return std::nullopt;
  if (Mutated(NamedBug("room.preempts_too_many")) && !greedy->empty()) {
    greedy->resize(sizes.size());
    std::iota(greedy->begin(), greedy->end(), 0);
    return greedy;
  }
  CoverSearch search(sizes);
  for (int64_t count = 1; count <= std::min(std::ssize(*greedy), kMaxDepth);
       ++count) {
    if (search.Find(0, count, shortage)) return search.chosen();
  }
  return greedy;
}

}  // namespace quorate::master
