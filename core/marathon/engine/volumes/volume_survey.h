// Asks the agents which volumes they have, and how full these are.
//
// It asks each connected agent once in each term. It asks all agents after a
// restore from a backup (see UnrecordedVolumes), and while a named volume is
// missing, whose agent may have a new id.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_SURVEY_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_SURVEY_H_

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "io/clock.h"

namespace quorate::marathon {

class VolumeSurvey {
 public:
  struct Usage {
    std::optional<uint64_t> bytes;  // From the latest measurement.
    bool measuring = false;
    // How full the disk is, if it is nearly full and the volume has much of it.
    int fills_disk_percent = 0;
  };

  VolumeSurvey(Context& context, scheduler::CallQueue& calls,
               OfferDemand& demand, NamedVolumes& named);

  void OnSubscribed();
  void OnAgentsChanged();
  // The master names the agents to ask. Unlike the table of agents, it includes
  // the unreachable ones.
  void OnAgents(const volumes::Report& report);
  void OnReport(const std::string& id, const volumes::Report& report);

  // Has the agent measure its volumes, unless it has just done so.
  void Measure(const std::string& agent_id);
  // `id` is a copy's id or a persistence id.
  Usage UsageOf(const std::string& agent_id, const std::string& id) const;
  // True if the agent had no space for launches when it last reported.
  bool HasFullDisk(const std::string& agent_id) const;

  // Stops waiting for the agents that have not answered since the restore.
  void EndSearch();
  // Lets an app start without the persistent volumes that the search has found.
  // Returns the number of their instances.
  int Disregard(const std::string& spec_id);

 private:
  struct Measurement {
    io::Instant due = io::Instant::min();
    io::Instant busy_until = io::Instant::min();
    std::map<std::string, uint64_t> bytes;
    uint64_t disk_bytes = 0;
    int disk_percent_used = 0;
    io::Timer next_question;  // Runs while the disk is full.
  };

  void AwaitSpace(const std::string& agent_id, int questions_left);
  void Search();
  void PollResidents();
  void OnResidents(const Agent& agent, const volumes::Report& report);
  void UpdateSearch();
  void ReviveAll();
  std::set<std::string> RolesThatAwaitVolumes() const;
  void AskUnheard();
  void RepeatQuestions();
  void ReviveIfAllAreHeard();

  Context& context_;
  scheduler::CallQueue& calls_;
  OfferDemand& demand_;
  NamedVolumes& named_;
  std::set<std::string> missing_;  // The copies that `heard_` do not have.
  std::set<std::string> heard_;    // Agent ids.
  std::set<std::string> heard_in_term_;
  bool has_heard_all_ = false;
  std::set<std::string> mute_;            // They have ignored all repeats.
  std::map<std::string, int> questions_;  // How often each open one was sent.
  std::map<std::string, std::string> awaited_;       // Host names, by id.
  std::map<std::string, Measurement> measurements_;  // By agent id.
  io::Instant forget_heard_at_ = io::Instant::min();
  io::Timer next_search_;
  io::Timer next_poll_;
  io::Timer next_question_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_VOLUME_SURVEY_H_
