// A durable sequence of records that one leader at a time appends to.

#ifndef QUORATE_CORE_COORDINATION_STORE_JOURNAL_H_
#define QUORATE_CORE_COORDINATION_STORE_JOURNAL_H_

#include <cstdint>
#include <functional>
#include <string>

#include "core/coordination/store/replay.h"

namespace quorate::store {

class Journal {
 public:
  using OnAppended = std::function<void(uint64_t position)>;

  virtual ~Journal() = default;

  // All durable records, applied.
  virtual const Replay& replay() const = 0;

  // One append at a time. `done` runs when the record is durable and applied to
  // replay(), or never if the term ends first.
  virtual void Append(std::string record, OnAppended done) = 0;

  // Like an append, but writes nothing: `done` runs once it is known that no
  // later term had begun at the time of the call. A journal that cannot find
  // that out without a record returns false, and drops `done`.
  virtual bool Confirm(std::function<void()> /*done*/) { return false; }

  // Whether there are so many records that a snapshot must replace them,
  // however small they are.
  virtual bool IsCrowded() const { return false; }

  // Allows the records below `position` to be deleted.
  virtual void Truncate(uint64_t position) = 0;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_JOURNAL_H_
