// A pool of objects that have stable addresses and are reused, each time under
// a new id. `T` has a uint64_t member `id`, which the pool manages.

#ifndef QUORATE_SIM_WORLD_POOL_H_
#define QUORATE_SIM_WORLD_POOL_H_

#include <glog/logging.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <vector>

namespace quorate::sim {

template <typename T>
class Pool {
 public:
  // Returns an object in the state in which it was put back, except for its id.
  // Ids are positive and increase.
  T& Take() {
    const uint64_t index = free_;
    if (index == objects_.size()) AddFree();
    T& object = *objects_[index];
    free_ = object.id;
    object.id = ++taken_ * kObjects + index;
    return object;
  }

  void PutBack(T& object) {
    DCHECK(IsTaken(object));
    const uint64_t index = object.id % kObjects;
    object.id = free_;
    free_ = index;
  }

  // Returns null if the object was put back.
  T* Find(uint64_t id) const {
    const uint64_t index = id % kObjects;
    if (id == 0 || objects_[index]->id != id) return nullptr;
    return objects_[index].get();
  }

  // Returns the ids of the objects in use, in ascending order.
  std::vector<uint64_t> ids() const {
    std::vector<uint64_t> ids;
    for (const auto& object : objects_) {
      if (IsTaken(*object)) ids.push_back(object->id);
    }
    std::sort(ids.begin(), ids.end());
    return ids;
  }

 private:
  // The maximum number of objects. The low bits of an id are the object's
  // index.
  static constexpr uint64_t kObjects = uint64_t{1} << 24;

  // The id of a free object is the index of the next free one.
  static bool IsTaken(const T& object) { return object.id >= kObjects; }

  void AddFree() {
    CHECK_LT(objects_.size() + 1, kObjects) << "too many at a time";
    objects_.push_back(std::make_unique<T>());
    objects_.back()->id = objects_.size();
  }

  uint64_t taken_ = 0;
  // The index of the first free object, or of the next to be created.
  uint64_t free_ = 0;
  std::vector<std::unique_ptr<T>> objects_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_POOL_H_
