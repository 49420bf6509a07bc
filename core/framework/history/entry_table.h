// A bounded set of history entries, and the writes that keep a store equal to
// it. A full table drops entries of the team that has the most bytes in it.
//
// Entries before the latest kMaxPerKind of their subject and kind are *surplus*
// and go first, so a crash loop displaces neither other kinds of events nor
// other subjects.

#ifndef QUORATE_CORE_FRAMEWORK_HISTORY_ENTRY_TABLE_H_
#define QUORATE_CORE_FRAMEWORK_HISTORY_ENTRY_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/coordination/store/store.h"
#include "core/framework/history/event.h"

namespace quorate::history {

// An event and its repeats.
struct Entry {
  Event event;  // The latest one.
  // Events are numbered, because clocks differ between leaders. These are the
  // numbers of the first and the latest one.
  uint64_t id = 0;
  uint64_t sequence = 0;
  int64_t count = 0;
  int64_t first_ms = 0;  // Since the Unix epoch.
  int64_t last_ms = 0;
  std::vector<std::string> hosts;  // The latest one is last.
  std::string team = {};           // It is not stored.
};

// Names the team that owns an app, a pod, a volume or a job.
using TeamOf = std::function<std::string(const std::string& id)>;

class EntryTable {
 public:
  static constexpr size_t kMaxPerKind = 50;
  static constexpr size_t kMaxHosts = 8;
  // An entry of this age goes even before the surplus. It is the default of the
  // agents' --gc_delay.
  static constexpr int64_t kStaleMs = int64_t{7} * 24 * 3600 * 1000;

  // A table that keeps its surplus takes no repeats.
  enum class Surplus { kDrop, kKeepWhileItFits };

  using Series = std::map<uint64_t, Entry>;       // By sequence.
  using Kinds = std::map<std::string, Series>;    // None is empty.
  using Subjects = std::map<std::string, Kinds>;  // None is empty.

  EntryTable(std::string key_prefix, size_t max_bytes, Surplus surplus)
      : key_prefix_(std::move(key_prefix)),
        max_bytes_(max_bytes),
        surplus_(surplus) {}
  EntryTable(const EntryTable&) = delete;
  EntryTable& operator=(const EntryTable&) = delete;

  // An unreadable record is logged and dropped: it must not keep a framework
  // from leading. Without `team_of`, all entries belong to one team.
  void Load(const store::State& state, TeamOf team_of);
  // Adds `event` as a repeat of `earlier`, or as a new entry if that is null.
  // Drops the oldest entries that exceed a limit.
  void Add(Event event, uint64_t sequence, int64_t now_ms,
           const Entry* earlier);
  // Adds the writes since the last call, at most one for each entry.
  void TakeChanges(store::Transaction& transaction);

  const Subjects& subjects() const { return subjects_; }
  uint64_t last_sequence() const {
    return by_sequence_.empty() ? 0 : by_sequence_.rbegin()->first;
  }

 private:
  // The entries of one team, by sequence.
  struct Share {
    size_t bytes = 0;
    std::set<uint64_t> all;
    std::set<uint64_t> surplus;
  };

  const Entry& NextToDrop(int64_t now_ms) const;
  // `entry` has a higher sequence than all others.
  const Series& Insert(Entry entry);
  Entry Extract(const Entry& entry);

  const std::string key_prefix_;
  const size_t max_bytes_;
  const Surplus surplus_;
  TeamOf team_of_;
  std::map<std::string, Share> shares_;
  Subjects subjects_;
  std::map<uint64_t, const Entry*> by_sequence_;
  std::map<uint64_t, const Entry*> unsaved_;  // By id. Null if it was dropped.
  size_t bytes_ = 0;
};

}  // namespace quorate::history

#endif  // QUORATE_CORE_FRAMEWORK_HISTORY_ENTRY_TABLE_H_
