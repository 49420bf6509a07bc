// Accounts for the quota consumption of top-level roles, and computes how much
// more a role may be offered.
//
// Resources that are reserved to a role or its descendants always count against
// its quota; unreserved ones count for the role that they are allocated to. A
// role's unmet guarantees are withheld from all other roles as headroom, out of
// the free resources of the whole cluster. For offers from agents without GPUs,
// the headroom must fit on such agents, because the role's frameworks may not
// be offered any others.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_BOOK_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_BOOK_H_

#include <functional>
#include <map>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/master/allocator/quota.h"
#include "core/master/allocator/scalar_vector.h"

namespace quorate::allocator {

// Returns the top-level role, such as "eng" for "eng/ci".
absl::string_view TopLevel(absl::string_view role);

class QuotaBook {
 public:
  // All roles here are top-level ones.
  void SetQuota(const std::string& role, const Quota& quota);
  bool any() const { return !quotas_.empty(); }

  void Consume(absl::string_view role, const ScalarVector& amounts);
  void Release(absl::string_view role, const ScalarVector& amounts);
  ScalarVector Consumption(absl::string_view role) const;

  // These track the resources that are neither reserved nor allocated.
  void AddFree(const ScalarVector& amounts, bool has_gpus);
  void RemoveFree(const ScalarVector& amounts, bool has_gpus);

  // Returns whether any role has an unmet guarantee.
  bool LacksAny() const { return !lacking_.empty(); }
  bool Lacks(absl::string_view role) const {
    return lacking_.find(role) != lacking_.end();
  }
  // Returns whether `amounts` would bring the role closer to its guarantees.
  bool Helps(absl::string_view role, const ScalarVector& amounts) const;

  // Returns the further unreserved amounts that the role may get from agents
  // with or without GPUs. A resource that is not named is unlimited. The result
  // is valid until the next change.
  const Scalars& RoomOf(absl::string_view role, bool has_gpus) const;
  // Like RoomOf, but ignores the guarantees of other roles.
  Scalars RoomUnderLimits(absl::string_view role) const;

  // Returns whether any role has more room, or other unmet guarantees, than at
  // the last Mark.
  bool HasGrown() const;
  void Mark();

 private:
  using ByRole = std::map<std::string, Scalars, std::less<>>;

  // After a change of the role's quota or consumption.
  void UpdateLacking(absl::string_view role);
  Scalars LackingOf(absl::string_view role) const;
  Scalars ComputeRoom(absl::string_view role, const ScalarVector& free) const;
  void ForgetRooms();
  bool HasGrown(bool has_gpus) const;
  // Returns the room of every role whose room can differ from the others'.
  ByRole Rooms(bool has_gpus) const;

  std::map<std::string, Quota, std::less<>> quotas_;
  // Has no entry that is zero.
  absl::flat_hash_map<std::string, ScalarVector> consumption_;
  // Indexed by has_gpus: [0] covers the agents without GPUs, [1] all agents.
  ScalarVector free_[2];
  ByRole lacking_;  // The unmet guarantees. No entry is empty or contains a 0.
  ScalarVector held_back_;  // The sum of lacking_.
  // Caches RoomOf. The key "" stands for all roles without a quota.
  mutable ByRole rooms_[2];
  ByRole marked_rooms_[2];
  ByRole marked_lacking_;
  bool quotas_are_new_ = false;  // True if a quota was set since Mark.
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_QUOTA_BOOK_H_
