#include "core/chronos/stored_notifications.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::chronos {
namespace {

constexpr char kNotificationPrefix[] = "notification/";

}  // namespace

StoredNotifications::StoredNotifications(Notifier& notifier,
                                         store::Store& store)
    : notifier_(notifier), store_(store) {
  for (const auto& [key, body] :
       store::WithPrefix(store.state(), kNotificationPrefix)) {
    if (!absl::SimpleAtoi(absl::StripPrefix(key, kNotificationPrefix),
                          &last_number_))
      continue;
    ++stored_;
    Post({key, body});
  }
}

StoredNotifications::Entry StoredNotifications::Add(
    std::string body, store::Transaction& changes) {
  if (stored_ >= kMaxStored || body.size() > kMaxStoredBodyBytes)
    return {"", std::move(body)};
  ++stored_;
  std::string key = absl::StrCat(kNotificationPrefix,
                                 absl::Dec(++last_number_, absl::kZeroPad20));
  changes.Put(key, body);
  return {std::move(key), std::move(body)};
}

void StoredNotifications::Post(Entry entry) {
  notifier_.Post(std::move(entry.body), [this, key = std::move(entry.key)] {
    if (key.empty()) return;
    --stored_;
    store::Transaction removal;
    removal.Delete(key);
    store_.Commit(std::move(removal), [] {});
  });
}

}  // namespace quorate::chronos
