// Which memberships may call which tasks of one host: those that share a
// network. A project of N services has up to N * N such pairs, so they are not
// stored, and a change yields only the pairs of what has changed.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_CALLER_FILTER_H_
#define QUORATE_CORE_NETWORK_OVERLAY_CALLER_FILTER_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace quorate::overlay {

class CallerFilter {
 public:
  // A membership or a task. One without networks does not exist.
  struct Party {
    std::string value;  // The membership's number, or the task's address.
    std::vector<std::string> networks;
    bool operator==(const Party&) const = default;
  };
  // Each is "NUMBER . ADDRESS", and may occur more than once.
  using Pairs = std::vector<std::string>;
  // The pairs of the changed parties. A pair that is in both lists stays.
  struct Changes {
    Pairs before, after;
  };

  // Both take effect with TakeChanges.
  void SetCaller(const std::string& key, Party membership);
  void SetTask(const std::string& container_id, Party task);

  Changes TakeChanges();
  Pairs All() const;

 private:
  struct Side {
    void DropUnchanged();
    void ApplyPending();
    // The values of the parties that share a network with `other`.
    std::vector<absl::string_view> PeersOf(const Party& other) const;

    std::map<std::string, Party> parties;  // By key or container.
    std::map<std::string, Party> pending;
    std::map<std::string, std::multiset<std::string>> values;  // By network.
  };

  Pairs PairsOfPending() const;
  void AddPairsOfTask(const Party& task, Pairs& pairs) const;

  Side callers_, tasks_;
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_CALLER_FILTER_H_
