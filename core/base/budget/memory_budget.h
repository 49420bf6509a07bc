// One limit for the bytes that all peers together make a process hold.
//
//   MemoryBudget::Share share_{budget, {.measure = [this] { return queued(); },
//                                       .evict = [this] { Cut(); }}};
//   ...
//   connection_->Write(bytes);
//   share_.Set(queued());
//   budget->Enforce();
//
// A limit for each peer does not bound the sum, and refusing newcomers would
// let stalled peers lock everyone else out. So a budget that is exceeded evicts
// the holders whose shares have gone longest without shrinking.

#ifndef QUORATE_CORE_BASE_BUDGET_MEMORY_BUDGET_H_
#define QUORATE_CORE_BASE_BUDGET_MEMORY_BUDGET_H_

#include <cstddef>
#include <functional>
#include <list>
#include <memory>

namespace quorate {

class MemoryBudget {
 public:
  // Neither callback may create or destroy a share, or call Enforce.
  struct Holder {
    // Returns the current size. Only for a share that shrinks unobserved.
    std::function<size_t()> measure = nullptr;
    // Frees the bytes if it can, and then sets the share to 0.
    std::function<void()> evict = nullptr;
  };

  // What one holder has of the budget, until it is destroyed.
  class Share {
   public:
    Share(std::shared_ptr<MemoryBudget> budget, Holder holder);
    ~Share();

    Share(const Share&) = delete;
    Share& operator=(const Share&) = delete;

    // A share counts for at most half of the limit, so that a single large
    // message is never evicted for its own size.
    void Set(size_t bytes);
    size_t bytes() const { return bytes_; }

   private:
    friend class MemoryBudget;

    const std::shared_ptr<MemoryBudget> budget_;
    const Holder holder_;
    const std::list<Share*>::iterator place_;
    size_t bytes_ = 0;
  };

  explicit MemoryBudget(size_t limit_bytes) : limit_(limit_bytes) {}

  // Evicts holders if the limit is exceeded. Returns false if it still is.
  bool Enforce();

  size_t used_bytes() const { return used_; }

 private:
  const size_t limit_;
  size_t used_ = 0;
  std::list<Share*> shares_;  // The next one to be evicted comes first.
};

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BUDGET_MEMORY_BUDGET_H_
