// Learns from the agents which uploaded files the instances have changed, and
// stores that in Workload::written_uploads. Such a change stays on its host,
// and reaches the later instances of the same replica there that have the same
// upload.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_

#include <chrono>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {

class WrittenFiles {
 public:
  static constexpr io::Duration kPause = std::chrono::seconds(5);
  static constexpr io::Duration kMaxRefreshTime = std::chrono::seconds(2);
  static constexpr size_t kMaxInstances = 16;  // That are asked about at once.

  // The paths are those in the container.
  struct Changes {
    std::set<std::string> live;
    // Those of ended instances that none has taken over, by the agent's id.
    std::map<std::string, std::set<std::string>> left_behind;
  };

  WrittenFiles(Context& context, Inquiries& inquiries)
      : context_(context), inquiries_(inquiries) {}

  // Returns what the last answers said, and asks again if the pause is over.
  Changes Poll(const Workload& workload);
  // Asks about the service or project `id` at once. Calls `done` when the
  // agents have answered or kMaxRefreshTime has passed, and during this call if
  // there is nothing to ask.
  void Refresh(const std::string& id, std::function<void()> done);
  // The same for the services that have an instance on one of these agents.
  void RefreshOn(const std::set<std::string>& agent_ids,
                 std::function<void()> done);

 private:
  struct Finding {
    RunSpecPtr spec;
    std::string task_id;
    std::string agent_id;
    int slot = 0;
    std::set<std::string> paths;
    bool outlasts_upgrade = false;  // The agent has said so of `paths`.
    bool has_ended = false;
    std::unique_ptr<Inquiry> inquiry;  // A new one follows `has_ended`.
    io::Timer expiry;
  };

  struct Refreshing {
    std::set<std::string> awaited;  // The keys of findings.
    std::function<void()> finish;
    io::Timer timer;
  };

  // Has a finding for each live instance that may write, and returns the keys.
  std::set<std::string> Follow(const Workload& workload);
  void AskNow(const Workload& workload, std::set<std::string>& awaited);
  void Await(std::set<std::string> awaited, std::function<void()> done);
  void ExpireAfter(const std::string& key, io::Duration lifetime);
  void Ask(const std::string& key, io::Duration pause);
  void OnAnswer(const std::string& key, const volumes::Answer& answer);
  void Store(const Finding& finding);

  Context& context_;
  Inquiries& inquiries_;
  std::map<std::string, Finding> findings_;  // By "APP TASK".
  std::list<Refreshing> refreshing_;
};

// Updates the records of the changes on an agent that the master no longer has.
// They are given up if an operator has retired it, and otherwise pass to a new
// agent on the same host. Returns the roles of the services that this concerns.
std::set<std::string> ReleaseHome(Context& context, const std::string& agent_id,
                                  bool is_retired);

// False if the agent that has reported these changes keeps them only for the
// same definition, as agents before 4.0 do.
bool OutlastsUpgrade(const WrittenUploads& written);

// Says how to keep the change of `path` in the app `id`.
std::string AdviceForWrittenFile(const std::string& id, const std::string& path,
                                 const problems::Obstacles& found = {});

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_WRITTEN_FILES_H_
