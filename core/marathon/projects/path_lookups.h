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
#include "core/marathon/engine/context/inquiry.h"

namespace quorate::marathon {

class PathLookups {
 public:
  static constexpr size_t kMaxAgents = 1000;
  static constexpr size_t kMaxLookups = 512;  // Further ones stay pending.
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(15);

  PathLookups(Context& context, Inquiries& inquiries)
      : context_(context), inquiries_(inquiries) {}

  // Returns no value while the lookup `key` is pending, and then the ids of the
  // agents that have most. That list is empty if all agents have the same.
  // It fails if the files are divided among agents, or may be on a silent one.
  using Holders = absl::StatusOr<std::vector<std::string>>;
  std::optional<Holders> Poll(const std::string& key, const RunSpec& spec);
  // The paths that every agent has said it lacks. Requires that Poll has just
  // returned a value for these arguments.
  std::vector<std::string> MissingEverywhere(const std::string& key,
                                             const RunSpec& spec) const;
  // Whether the lookup `key` lacks the result of an agent.
  bool AwaitsAgent(const std::string& key) const;

  std::function<void()> on_answer;  // May be null.

 private:
  struct Lookup {
    volumes::Question question;
    // Both are by agent.
    std::map<std::string, std::optional<std::vector<int>>> states;
    std::map<std::string, Inquiry> inquiries;
    io::Timer abandoned;
  };

  void Begin(const RunSpec& spec, Lookup& lookup);
  Holders Decide(const Lookup& lookup) const;

  Context& context_;
  Inquiries& inquiries_;
  std::map<std::string, Lookup> lookups_;  // By "KEY APP".
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_PATH_LOOKUPS_H_
