// Accounting of the time and memory that reads of the cluster's state take.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_BUDGET_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_BUDGET_H_

#include <algorithm>
#include <cstddef>
#include <limits>
#include <memory>

namespace quorate::master {

// The work that may still be done in this turn of the event loop. The unit is
// the work of encoding one byte. Counting work instead of measuring time keeps
// simulations deterministic.
class Budget {
 public:
  // The fixed cost of encoding one agent, task or framework.
  static constexpr size_t kPerObject = 256;

  explicit Budget(size_t units) : left_(units) {}
  static Budget Unlimited() {
    return Budget(std::numeric_limits<size_t>::max());
  }

  size_t left() const { return left_; }
  bool exhausted() const { return left_ == 0; }
  void Spend(size_t units) { left_ -= std::min(units, left_); }

 private:
  size_t left_;
};

// The sum of all live Charges that were made to it. Copies share the sum.
class Meter {
 public:
  size_t bytes() const { return *bytes_; }

 private:
  friend class Charge;
  std::shared_ptr<size_t> bytes_ = std::make_shared<size_t>(0);
};

// The estimated memory of the object that holds this.
class Charge {
 public:
  Charge() = default;
  Charge(const Charge&) = delete;
  Charge& operator=(const Charge&) = delete;
  ~Charge() {
    if (sum_ != nullptr) *sum_ -= bytes_;
  }

  // Always to the same meter.
  void Add(const Meter& meter, size_t bytes) {
    sum_ = meter.bytes_;
    Add(bytes);
  }
  // After the first form.
  void Add(size_t bytes) {
    *sum_ += bytes;
    bytes_ += bytes;
  }
  size_t bytes() const { return bytes_; }

 private:
  std::shared_ptr<size_t> sum_;
  size_t bytes_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_BUDGET_H_
