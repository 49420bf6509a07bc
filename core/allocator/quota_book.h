// What counts against the quotas of top-level roles, and what a role may still
// be given.
//
// What is reserved to a role, or to one below it, counts always; what is not
// reserved counts for whom it is allocated to. What a role lacks of its
// guarantees is held back from all others, out of what is free in the whole
// cluster; on agents without GPUs, out of what is free on those: it may be for
// frameworks that are not offered any others.

#ifndef QUORATE_CORE_ALLOCATOR_QUOTA_BOOK_H_
#define QUORATE_CORE_ALLOCATOR_QUOTA_BOOK_H_

#include <functional>
#include <map>
#include <string>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "core/allocator/quota.h"
#include "core/allocator/scalar_vector.h"

namespace quorate::allocator {

// "eng" of "eng/ci".
absl::string_view TopLevel(absl::string_view role);

class QuotaBook {
 public:
  // All roles here are top-level ones.
  void SetQuota(const std::string& role, const Quota& quota);
  bool any() const { return !quotas_.empty(); }

  void Consume(absl::string_view role, const ScalarVector& amounts);
  void Release(absl::string_view role, const ScalarVector& amounts);
  ScalarVector Consumption(absl::string_view role) const;

  // What is unreserved and allocated to nobody.
  void AddFree(const ScalarVector& amounts, bool has_gpus);
  void RemoveFree(const ScalarVector& amounts, bool has_gpus);

  // Whether some role lacks some of its guarantees.
  bool LacksAny() const { return !lacking_.empty(); }
  bool Lacks(absl::string_view role) const {
    return lacking_.find(role) != lacking_.end();
  }
  // Whether these amounts bring it nearer to its guarantees.
  bool Helps(absl::string_view role, const ScalarVector& amounts) const;

  // The role may have so much more that is not reserved, of agents with or
  // without GPUs; as much as there is of what is not named. Good until
  // something changes.
  const Scalars& RoomOf(absl::string_view role, bool has_gpus) const;
  // The same by the role's limits alone, without the guarantees of others.
  Scalars RoomUnderLimits(absl::string_view role) const;

  // Whether any role may have more, or lacks something else, than at the last
  // Mark.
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
  // Of all that differ.
  ByRole Rooms(bool has_gpus) const;

  std::map<std::string, Quota, std::less<>> quotas_;
  absl::flat_hash_map<std::string, ScalarVector> consumption_;  // None is 0.
  // By has_gpus: of agents without GPUs; of all.
  ScalarVector free_[2];
  ByRole lacking_;          // Of guarantees. None is empty or holds a 0.
  ScalarVector held_back_;  // The sum of these.
  // As far as they have been asked for. "" is for roles without a quota.
  mutable ByRole rooms_[2];
  ByRole marked_rooms_[2];
  ByRole marked_lacking_;
  bool quotas_are_new_ = false;  // Since then.
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_ALLOCATOR_QUOTA_BOOK_H_
