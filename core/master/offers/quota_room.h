// What the quotas leave to each role at one moment. Unlike the allocator, this
// counts offered resources as free, because they return within moments.

#ifndef QUORATE_CORE_MASTER_OFFERS_QUOTA_ROOM_H_
#define QUORATE_CORE_MASTER_OFFERS_QUOTA_ROOM_H_

#include <map>
#include <string>
#include <vector>

#include "core/master/offers/fewest.h"
#include "core/master/offers/offers.h"
#include "core/master/state/context.h"

namespace quorate::master {

RoomSize SizeOf(const Resources& resources);
// "3 cpus and 64 mem": the amounts of `size` for which `which` is positive.
std::string RoomText(const RoomSize& size, const RoomSize& which);

// All roles here are top-level ones, and all amounts are unreserved.
class QuotaRoom {
 public:
  QuotaRoom(const Context& context, Offers& offers);

  // By how much `need` would exceed the role's limits.
  RoomSize Excess(const std::string& role, const RoomSize& need) const;
  // A role whose guarantee would keep `need` from being offered to `role` even
  // after the end of `ended`. Empty if there is none.
  std::string Rival(const std::string& role, const RoomSize& need,
                    const std::vector<const Task*>& ended) const;
  // Names the limit that `need` exceeds. Empty if there is none.
  std::string DescribeLimit(const std::string& role,
                            const RoomSize& need) const;
  // Names the role's unmet guarantee. Empty if there is none.
  std::string DescribeGuarantee(const std::string& role) const;

 private:
  struct Entry {
    RoomSize guarantee;
    RoomSize limit;
    RoomSize used;
  };

  std::map<std::string, Entry> roles_;  // Those with a quota.
  RoomSize free_ = {};
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_QUOTA_ROOM_H_
