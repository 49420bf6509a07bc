// Keeps the records of named volumes, and has the agents follow them.
//
//   const std::string target = volumes.AddCopy(name, agent);
//   volumes.Hold(name, "it is being moved");
//   // When IsQuiet(name), and the target has all files:
//   volumes.Switch(target);
//   volumes.Release(name);
//
// Each change is journaled in the caller's turn. An agent that has a higher
// revision than the record knows better, since the store is then from a backup.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_NAMED_VOLUMES_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_NAMED_VOLUMES_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/marathon/engine/context/context.h"
#include "io/clock.h"

namespace quorate::scheduler {
class CallQueue;
}
namespace quorate::volumes {
class Copy;
class Report;
}  // namespace quorate::volumes

namespace quorate::marathon {

class OfferDemand;
class Tracker;

// Only a switch makes a copy's revision as high as this.
inline constexpr int64_t kFirstCurrentRevision = 1'000'000;

// False for a copy that a move or a restore has not completed.
inline bool WasCurrent(const VolumeCopy& copy) {
  return copy.revision >= kFirstCurrentRevision;
}

// True for the empty copy that keeps a volume closed until an import succeeds.
bool AwaitsImport(const VolumeCopy& copy);

class NamedVolumes {
 public:
  static constexpr io::Duration kPollInterval = std::chrono::seconds(5);
  // A new volume goes elsewhere if its agent has not created it in this time.
  static constexpr io::Duration kCreateTimeout = std::chrono::seconds(20);
  // Beyond this number, a top-level group loses its oldest deleted copies.
  static constexpr size_t kMaxDeletedInGroup = 200;

  NamedVolumes(Context& context, scheduler::CallQueue& calls,
               OfferDemand& demand, Tracker& tracker);

  // Creates the volume, which must not exist, with an empty current copy.
  void Create(const std::string& name, const AgentPtr& agent);
  // Likewise, but the volume opens only when Switch gives it another copy.
  void CreateForImport(const std::string& name, const AgentPtr& agent);
  // Records a volume of another cluster, so that its users wait for its data.
  // `copy_id` may be empty.
  void Expect(const std::string& name, std::string copy_id,
              const AgentPtr& agent);
  // Adds an empty spare copy, and returns its id.
  std::string AddCopy(const std::string& name, const AgentPtr& agent);

  // Kills the instances that use the volume, and admits no task to it until
  // Release. Both do nothing if it has no current copy.
  void Hold(const std::string& name, const std::string& reason);
  void Release(const std::string& name);
  // While its users are paused, no other replica of their apps is stopped.
  void SetPaused(const std::string& name, bool paused);
  // True if the agent has confirmed the hold, and the last user has ended.
  bool IsQuiet(const std::string& name) const;

  // The spare copy has the data of a backup from `time`, or else that of the
  // current copy. Call this just before Switch.
  void NoteContents(const std::string& copy_id,
                    std::optional<io::WallTime> time);
  // Makes a spare copy the current one, which takes over the hold. The former
  // one is kept for --volume_retention_seconds. Other ids are ignored.
  void Switch(const std::string& copy_id, bool former_has_later_writes = false);
  // Lets a spare copy expire after that time too.
  void Keep(const std::string& copy_id);
  // The files are deleted once no task uses them. An unknown id is ignored.
  void Destroy(const std::string& copy_id);

  // Frees the name, and keeps the data for --volume_retention_seconds, or for
  // good if it `has_later_writes`.
  void Delete(const std::string& name, bool has_later_writes = false);
  // Whether Delete keeps this copy. It destroys those without data.
  bool IsKeptByDelete(const VolumeCopy& copy) const;
  // The copies of deleted volumes of this name, the latest data first.
  std::vector<const VolumeCopy*> DeletedCopiesOf(const std::string& name) const;
  // Undoes the deletion of `copy`. No volume may have its name.
  void Undelete(const VolumeCopy& copy);

  void OnSubscribed();
  void OnReport(const AgentPtr& agent, const volumes::Report& report);
  // The ids of the copies whose agents do not answer, or do not have them, and
  // of those whose successor is unknown.
  std::set<std::string> Missing() const;
  // It runs at each poll while there are any.
  void set_on_missing(std::function<void()> callback) {
    on_missing_ = std::move(callback);
  }

  // It runs when a volume begins empty, and receives its name.
  void set_on_created(std::function<void(const std::string&)> callback) {
    on_created_ = std::move(callback);
  }

  void CheckInvariants(Invariants& check) const;

 private:
  VolumeCopy* Current(const std::string& name);
  int64_t NewRevision(const std::string& name) const;
  void Change(VolumeCopy& copy);
  void Learn(VolumeCopy& copy, const volumes::Copy& reported);
  void OnReported(const AgentPtr& agent, const volumes::Copy& reported);
  void StopUsers(const std::string& name);
  void WakeUsers(const std::string& name);
  void Ask(const std::string& agent_id);
  void Poll();

  Context& context_;
  scheduler::CallQueue& calls_;
  OfferDemand& demand_;
  Tracker& tracker_;
  const io::Instant started_;
  std::map<std::string, int> unanswered_;        // Polls, by agent id.
  std::map<std::string, io::Instant> creating_;  // Since when, by copy id.
  std::set<std::string> to_ask_;                 // At the end of this turn.
  std::function<void()> on_missing_ = [] {};
  std::function<void(const std::string&)> on_created_ = [](const auto&) {};
  bool polling_ = false;
  io::Timer poll_;
  io::Timer ask_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_NAMED_VOLUMES_H_
