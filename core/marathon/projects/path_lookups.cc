#include "core/marathon/projects/path_lookups.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/planning/constraints.h"

namespace quorate::marathon {

void PathLookups::Begin(const RunSpec& spec, Lookup& lookup) {
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (volume.host_path.starts_with('/'))
      lookup.question.add_host_paths(volume.host_path);
  }
  const Constraints constraints(spec.constraints);
  for (const auto& [agent_id, known] : context_.state.agents.all()) {
    if (!known.registered || lookup.states.size() >= kMaxAgents ||
        !constraints.Allow(*known.agent, {}))
      continue;
    // A path for which the answer has no state counts as missing.
    const auto take = [this, &lookup, &states = lookup.states[agent_id]](
                          const volumes::Answer& answer) {
      states.emplace(answer.host_paths().begin(), answer.host_paths().end())
          .resize(lookup.question.host_paths_size());
      if (on_answer) on_answer();
    };
    lookup.inquiries.try_emplace(
        agent_id, inquiries_, agent_id, lookup.question,
        Inquiry::Options{.timeout = kWaitLimit, .on_answer = take});
  }
}

std::optional<PathLookups::Holders> PathLookups::Poll(const std::string& key,
                                                      const RunSpec& spec) {
  const std::string id = absl::StrCat(key, " ", spec.id);
  if (!lookups_.contains(id)) {
    if (lookups_.size() >= kMaxLookups || !inquiries_.can_ask())
      return std::nullopt;
    Begin(spec, lookups_[id]);
  }
  Lookup& lookup = lookups_.at(id);
  lookup.abandoned = context_.clock.RunAfter(
      kWaitLimit, [this, id] { lookups_.erase(lookups_.find(id)); });
  bool waits = false;
  for (auto& [agent_id, inquiry] : lookup.inquiries)
    waits |= !lookup.states.at(agent_id) && inquiry.Poll();
  if (waits) return std::nullopt;
  return Decide(lookup);
}

std::vector<std::string> PathLookups::MissingEverywhere(
    const std::string& key, const RunSpec& spec) const {
  const Lookup& lookup = lookups_.at(absl::StrCat(key, " ", spec.id));
  std::vector<std::string> paths;
  for (int i = 0; i < lookup.question.host_paths_size(); ++i) {
    if (!lookup.states.empty() &&
        std::ranges::all_of(lookup.states, [i](const auto& each) {
          return each.second && (*each.second)[i] == volumes::Answer::MISSING;
        }))
      paths.push_back(lookup.question.host_paths(i));
  }
  return paths;
}

PathLookups::Holders PathLookups::Decide(const Lookup& lookup) const {
  using volumes::Answer;
  std::map<std::pair<ptrdiff_t, ptrdiff_t>, std::vector<std::string>> ranked;
  for (const auto& [id, states] : lookup.states) {
    if (!states) continue;
    ranked[{std::ranges::count(*states, Answer::FILLED),
            std::ranges::count(*states, Answer::EMPTY_DIRECTORY)}]
        .push_back(id);
  }
  if (ranked.empty()) return std::vector<std::string>();
  std::vector<std::string> best = ranked.rbegin()->second;
  for (int i = 0; i < lookup.question.host_paths_size(); ++i) {
    if (lookup.states.at(best.front()).value()[i] == Answer::FILLED) continue;
    for (const auto& [id, states] : lookup.states) {
      if (states && (*states)[i] != Answer::FILLED) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          lookup.question.host_paths(i), states ? " is on " : " may be on ",
          context_.state.agents.NameOf(id),
          states ? ", which lacks another of the paths"
                 : ", which does not answer",
          "; choose the host with the constraint node.hostname == NAME"));
    }
  }
  if (ranked.size() == 1 && best.size() == lookup.states.size()) best.clear();
  std::ranges::stable_partition(best, [this](const std::string& id) {
    const KnownAgent* known = context_.state.agents.Find(id);
    return known != nullptr && !known->closed;
  });
  return best;
}

bool PathLookups::AwaitsAgent(const std::string& key) const {
  const std::string prefix = key + " ";
  for (auto it = lookups_.lower_bound(prefix);
       it != lookups_.end() && it->first.starts_with(prefix); ++it) {
    for (const auto& [agent_id, states] : it->second.states) {
      if (!states) return true;
    }
  }
  return false;
}

}  // namespace quorate::marathon
