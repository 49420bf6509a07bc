// The lasting history of a framework. Its writes join the transaction that
// stores the change which they describe, so they cost no sync, and a failover
// neither loses nor repeats an event.
//
//   history.Add({"/web", kind::kFailed, "Command exited with status 1"}, now);
//   history.TakeChanges(transaction);

#ifndef QUORATE_CORE_FRAMEWORK_HISTORY_HISTORY_H_
#define QUORATE_CORE_FRAMEWORK_HISTORY_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/framework/history/entry_table.h"
#include "io/clock.h"

namespace quorate::history {

class History {
 public:
  static constexpr size_t kMaxEventBytes = 6 << 20;
  static constexpr size_t kMaxTaskBytes = 2 << 20;
  static constexpr size_t kMaxMessageBytes = 500;
  // After a longer pause, or a change of the definition, a repeat gets a new
  // entry.
  static constexpr int64_t kMaxPauseMs = int64_t{30} * 60 * 1000;

  void Load(const store::State& state, const TeamOf& team_of = nullptr);
  void Add(Event event, io::WallTime now);
  void TakeChanges(store::Transaction& transaction);

  // The end of the task, or null if no entry of `subject` has it.
  const Event* FindTask(const std::string& subject,
                        const std::string& task_id) const;

  const EntryTable& events() const { return events_; }
  // The events that have a task once more, without folding.
  const EntryTable& tasks() const { return tasks_; }

 private:
  const Entry* FindRepeated(const Event& event, int64_t now_ms) const;

  EntryTable events_{"history:event:", kMaxEventBytes,
                     EntryTable::Surplus::kDrop};
  EntryTable tasks_{"history:task:", kMaxTaskBytes,
                    EntryTable::Surplus::kKeepWhileItFits};
  uint64_t sequence_ = 0;
};

}  // namespace quorate::history

#endif  // QUORATE_CORE_FRAMEWORK_HISTORY_HISTORY_H_
