// The frameworks' allocations on one agent, for tasks, executors and offers.
//
//   holdings.Add("f1", "eng", task);
//   holdings.Remove("f1", "eng", task);

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_HOLDINGS_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_HOLDINGS_H_

#include <string>
#include <vector>

#include "core/master/allocator/scalar_vector.h"
#include "core/resources/resources.h"

namespace quorate::allocator {

// A framework's scalars in one role: all of them, and the unreserved part.
struct Holding {
  std::string framework_id;
  std::string role;
  ScalarVector all;
  ScalarVector unreserved;

  friend bool operator==(const Holding&, const Holding&) = default;
};

class Holdings {
 public:
  void Add(const std::string& framework_id, const std::string& role,
           const Resources& resources) {
    Add(framework_id, role, resources, 1);
  }
  // Removes resources that were added before.
  void Remove(const std::string& framework_id, const std::string& role,
              const Resources& resources) {
    Add(framework_id, role, resources, -1);
  }

  // Iterates over the non-empty holdings, sorted by framework and role.
  std::vector<Holding>::const_iterator begin() const { return list_.begin(); }
  std::vector<Holding>::const_iterator end() const { return list_.end(); }
  friend bool operator==(const Holdings&, const Holdings&) = default;

 private:
  // `times` is 1 or -1.
  void Add(const std::string& framework_id, const std::string& role,
           const Resources& resources, int times);

  std::vector<Holding> list_;
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_HOLDINGS_H_
