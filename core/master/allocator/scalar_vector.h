// Amounts of scalar resources that are fast to add and compare, for agents'
// totals and the allocations of roles and frameworks.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_SCALAR_VECTOR_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_SCALAR_VECTOR_H_

#include <array>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/master/allocator/quota.h"
#include "core/resources/resources.h"

namespace quorate::allocator {

class ScalarVector {
 public:
  ScalarVector() = default;
  explicit ScalarVector(const Resources& resources);
  static ScalarVector Unreserved(const Resources& resources);

  int64_t Get(absl::string_view name) const;
  int64_t cpus() const { return common_[0]; }
  int64_t mem() const { return common_[3]; }
  void Add(absl::string_view name, int64_t millis);
  ScalarVector& operator+=(const ScalarVector& other);
  ScalarVector& operator-=(const ScalarVector& other);
  friend bool operator==(const ScalarVector&, const ScalarVector&) = default;
  bool empty() const { return *this == ScalarVector(); }
  // Whether this has at least as much of each resource that `other` has.
  bool Covers(const ScalarVector& other) const;

  // Omits the amounts that are 0.
  Scalars ToScalars() const;

  // Returns the largest fraction that this holds of any resource in `total`.
  double DominantShare(const ScalarVector& total) const;

 private:
  // The amounts of "cpus", "disk", "gpus" and "mem".
  std::array<int64_t, 4> common_{};
  std::vector<std::pair<std::string, int64_t>> others_;  // By name; none is 0.
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_SCALAR_VECTOR_H_
