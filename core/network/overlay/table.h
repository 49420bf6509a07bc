// The table of the cluster network, of which the master and each agent have a
// copy.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_TABLE_H_
#define QUORATE_CORE_NETWORK_OVERLAY_TABLE_H_

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::overlay {

inline constexpr char kSettingsKey[] = "settings";
inline constexpr char kCursorsKey[] = "cursors";
inline constexpr char kHostPrefix[] = "host ";  // Then the agent's id.
// Then the framework's id, a blank, and the service's id.
inline constexpr char kServicePrefix[] = "service ";
inline constexpr char kMembershipPrefix[] = "membership ";

template <typename Names>
Membership MembershipOf(const Names& networks) {
  std::vector<std::string> sorted(networks.begin(), networks.end());
  std::ranges::sort(sorted);
  Membership membership;
  membership.mutable_networks()->Add(sorted.begin(), sorted.end());
  return membership;
}

inline std::string KeyOf(const Membership& membership) {
  return absl::StrCat(
      kMembershipPrefix, absl::StrJoin(membership.networks(), " "),
      membership.has_service() ? " of " : "", membership.service());
}

inline bool HasValue(const Entry& entry) {
  return entry.value_case() != Entry::VALUE_NOT_SET;
}

inline Entry EntryFor(const std::string& key) {
  Entry entry;
  entry.set_key(key);
  return entry;
}

class Table {
 public:
  // An empty entry if there is none.
  const Entry& operator[](const std::string& key) const {
    const auto found = entries_.find(key);
    return found == entries_.end() ? Entry::default_instance() : found->second;
  }
  const Settings& settings() const { return (*this)[kSettingsKey].settings(); }

  // The entry whose number marks the packets of a task. A master that is short
  // of numbers, makes none for a single service.
  const Entry& Granted(const Membership& wanted) const {
    const Entry& own = (*this)[KeyOf(wanted)];
    return HasValue(own) ? own
                         : (*this)[KeyOf(MembershipOf(wanted.networks()))];
  }

  // Each pointer is valid until its key is removed.
  std::vector<const Entry*> WithPrefix(const std::string& prefix) const {
    std::vector<const Entry*> found;
    for (auto it = entries_.lower_bound(prefix);
         it != entries_.end() && it->first.starts_with(prefix); ++it) {
      found.push_back(&it->second);
    }
    return found;
  }

  void Apply(const Entry& change) {
    if (HasValue(change)) {
      entries_[change.key()] = change;
    } else {
      entries_.erase(change.key());
    }
  }

  // The whole table, for the host with the key `self`.
  Update ToUpdate(const std::string& self) const {
    Update update;
    update.set_self(self);
    for (const auto& [key, entry] : entries_) *update.add_changes() = entry;
    return update;
  }

 private:
  std::map<std::string, Entry> entries_;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_TABLE_H_
