// Finds the agents that have the host paths of an app. The client drives a
// lookup by repeating its request, and nothing is stored.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_PATH_LOOKUPS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_PATH_LOOKUPS_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::marathon {

class CallQueue;

class PathLookups {
 public:
  static constexpr size_t kMaxAgents = 1000;
  static constexpr size_t kMaxLookups = 512;  // Further ones stay pending.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(15);

  PathLookups(Context& context, CallQueue& calls)
      : context_(context), calls_(calls) {}

  // Returns no value while the lookup `key` is pending, and then the ids of the
  // agents that have most. That list is empty if all agents have the same.
  // It fails if the files are divided among agents, or may be on a silent one.
  using Holders = absl::StatusOr<std::vector<std::string>>;
  std::optional<Holders> Poll(const std::string& key, const RunSpec& spec);
  // The paths that every agent has said it lacks. Requires that Poll has just
  // returned a value for these arguments.
  std::vector<std::string> MissingEverywhere(const std::string& key,
                                             const RunSpec& spec) const;
  // Ignores an answer to any other question.
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);
  // Whether the lookup `key` lacks the result of an agent.
  bool AwaitsAgent(const std::string& key) const;

  std::function<void()> on_answer;  // May be null.

 private:
  struct Lookup {
    io::Instant began;
    volumes::Question question;
    std::map<std::string, std::optional<std::vector<int>>> states;  // By agent.
    io::Timer abandoned;
  };

  Lookup NewLookup(const std::string& id, const RunSpec& spec) const;
  Holders Decide(const Lookup& lookup) const;

  Context& context_;
  CallQueue& calls_;
  std::map<std::string, Lookup> lookups_;  // By the id of the question.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_PATH_LOOKUPS_H_
