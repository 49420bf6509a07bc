// Keeps each notification in the store until it has been posted, so that the
// next leader posts what a crash has interrupted. That may repeat one.

#ifndef QUORATE_CORE_CHRONOS_STORED_NOTIFICATIONS_H_
#define QUORATE_CORE_CHRONOS_STORED_NOTIFICATIONS_H_

#include <cstdint>
#include <string>

#include "core/chronos/http/notifier.h"
#include "core/coordination/store/store.h"

namespace quorate::chronos {

class StoredNotifications {
 public:
  // Further ones wait only in memory, so that they cannot fill the store.
  static constexpr int kMaxStored = 1000;
  static constexpr size_t kMaxStoredBodyBytes = 16 << 10;

  struct Entry {
    std::string key;  // Empty if it is not stored.
    std::string body;
  };

  // Posts those that `store` has. Both arguments outlive the object.
  StoredNotifications(Notifier& notifier, store::Store& store);
  ~StoredNotifications() { notifier_.Clear(); }

  // Pass the result to Post once `changes` are durable.
  Entry Add(std::string body, store::Transaction& changes);
  void Post(Entry entry);

 private:
  Notifier& notifier_;
  store::Store& store_;
  uint64_t last_number_ = 0;
  int stored_ = 0;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_STORED_NOTIFICATIONS_H_
