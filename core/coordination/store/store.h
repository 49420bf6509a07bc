// The durable state of a framework: a map from keys to values that only the
// elected instance can change.
//
//   store::Transaction change;
//   change.Put("apps/web", app.SerializeAsString());
//   change.Put("deployments/17", plan.SerializeAsString());
//   store.Commit(std::move(change), [this] { AnswerAndLaunch(); });
//
// A commit has no error path. Either its callback runs, or the term ends and
// the leader object is destroyed; the next leader then finds the transaction
// either whole or not at all. An instance that has been deposed cannot commit,
// even if it does not know yet that it has been deposed.
//
// candidate.h has the election that hands out a Store.

#ifndef QUORATE_CORE_COORDINATION_STORE_STORE_H_
#define QUORATE_CORE_COORDINATION_STORE_STORE_H_

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"

namespace quorate::store {

// Keys and values are arbitrary bytes. A transaction must stay below 2 GiB.
using State = std::map<std::string, std::string, std::less<>>;

// A state with this key may lack what the cluster has done since: it comes from
// a backup, or its log has lost changes. The value is empty only after a
// restore. The framework deletes the key once it has caught up.
inline constexpr absl::string_view kRestoredKey = "restored";

// The entries whose key begins with `prefix`, in key order.
std::ranges::subrange<State::const_iterator> WithPrefix(
    const State& state, absl::string_view prefix);

// Changes that take effect together. The last change of a key counts.
class Transaction {
 public:
  // A key without a value is deleted.
  using Changes = std::map<std::string, std::optional<std::string>>;

  void Put(std::string key, std::string value) {
    changes_.insert_or_assign(std::move(key), std::move(value));
  }
  // Deleting a key that does not exist is allowed.
  void Delete(std::string key) {
    changes_.insert_or_assign(std::move(key), std::nullopt);
  }

  bool empty() const { return changes_.empty(); }
  const Changes& changes() const { return changes_; }
  Changes Release() && { return std::move(changes_); }

 private:
  Changes changes_;
};

// Write access for the duration of one leader term.
class Store {
 public:
  virtual ~Store() = default;

  // The durable state. In a commit callback it includes that transaction, and
  // may include later ones. Iterators are valid until control returns to the
  // event loop.
  virtual const State& state() const = 0;

  // Makes `transaction` durable, atomically, and then calls `on_durable` (may
  // be null) from the event loop. Transactions become durable, and callbacks
  // run, in the order of the Commit calls. Waiting transactions share one
  // write, so many small commits are cheap.
  //
  // An empty transaction is a barrier: its callback proves that all earlier
  // commits are durable and that this instance still led after the call. It
  // adds no record, so a read that waits for one is current and still cheap.
  virtual void Commit(Transaction transaction,
                      std::function<void()> on_durable) = 0;

  // The size of the transactions that are not durable yet.
  virtual size_t pending_bytes() const = 0;
};

}  // namespace quorate::store

#endif  // QUORATE_CORE_COORDINATION_STORE_STORE_H_
