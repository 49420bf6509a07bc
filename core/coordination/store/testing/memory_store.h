// A Store for unit tests. Commits become durable when the test says so.

#ifndef QUORATE_CORE_COORDINATION_STORE_TESTING_MEMORY_STORE_H_
#define QUORATE_CORE_COORDINATION_STORE_TESTING_MEMORY_STORE_H_

#include <deque>
#include <functional>
#include <utility>

#include "core/coordination/store/store.h"

namespace quorate::store {

class MemoryStore final : public Store {
 public:
  explicit MemoryStore(State state = {}) : state_(std::move(state)) {}

  const State& state() const override { return state_; }

  void Commit(Transaction transaction,
              std::function<void()> on_durable) override {
    pending_.emplace_back(std::move(transaction), std::move(on_durable));
  }

  size_t pending_bytes() const override {
    size_t bytes = 0;
    for (const auto& [transaction, on_durable] : pending_) {
      for (const auto& [key, value] : transaction.changes()) {
        bytes += key.size() + (value ? value->size() : 0);
      }
    }
    return bytes;
  }

  // Completes the oldest pending commit. Returns false if there is none.
  bool CompleteOne() {
    if (pending_.empty()) return false;
    const auto [transaction, on_durable] = std::move(pending_.front());
    pending_.pop_front();
    for (const auto& [key, value] : transaction.changes()) {
      if (value) {
        state_[key] = *value;
      } else {
        state_.erase(key);
      }
    }
    if (on_durable) on_durable();
    return true;
  }

  // Completes all commits, including those that the callbacks make.
  void CompleteAll() {
    while (CompleteOne()) {
    }
  }

  // Drops the pending commits, as the end of a term may.
  void DropPending() { pending_.clear(); }

 private:
  State state_;
  std::deque<std::pair<Transaction, std::function<void()>>> pending_;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_TESTING_MEMORY_STORE_H_
