#include "core/marathon/projects/path_lookups.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/planning/constraints.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::marathon {

PathLookups::Lookup PathLookups::NewLookup(const std::string& id,
                                           const RunSpec& spec) const {
  Lookup lookup = {context_.clock.Now()};
  lookup.question.set_id(id);
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (volume.host_path.starts_with('/'))
      lookup.question.add_host_paths(volume.host_path);
  }
  const Constraints constraints(spec.constraints);
  for (const auto& [agent_id, known] : context_.state.agents.all()) {
    if (known.registered && lookup.states.size() < kMaxAgents &&
        constraints.Allow(*known.agent, {}))
      lookup.states.try_emplace(agent_id);
  }
  return lookup;
}

std::optional<PathLookups::Holders> PathLookups::Poll(const std::string& key,
                                                      const RunSpec& spec) {
  const std::string id = absl::StrCat("paths ", key, " ", spec.id);
  if (!lookups_.contains(id)) {
    if (lookups_.size() >= kMaxLookups || !calls_.subscribed())
      return std::nullopt;
    lookups_.emplace(id, NewLookup(id, spec));
  }
  Lookup& lookup = lookups_.at(id);
  lookup.abandoned = context_.clock.RunAfter(
      kWaitLimit, [this, id] { lookups_.erase(lookups_.find(id)); });
  bool waits = false;
  for (const auto& [agent_id, states] : lookup.states) {
    if (states || context_.clock.Now() - lookup.began >= kWaitLimit) continue;
    waits = true;
    calls_.Send(PrivateMessage(agent_id, volumes::kInquiryChannel,
                               lookup.question.SerializeAsString()));
  }
  if (waits) return std::nullopt;
  return Decide(lookup);
}

std::vector<std::string> PathLookups::MissingEverywhere(
    const std::string& key, const RunSpec& spec) const {
  const Lookup& lookup = lookups_.at(absl::StrCat("paths ", key, " ", spec.id));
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
  const std::string prefix = absl::StrCat("paths ", key, " ");
  for (auto it = lookups_.lower_bound(prefix);
       it != lookups_.end() && it->first.starts_with(prefix); ++it) {
    for (const auto& [agent_id, states] : it->second.states) {
      if (!states) return true;
    }
  }
  return false;
}

// A path for which the answer has no state counts as missing.
void PathLookups::OnAnswer(const std::string& agent_id,
                           const volumes::Answer& answer) {
  const auto found = lookups_.find(answer.id());
  if (found == lookups_.end() || !found->second.states.contains(agent_id))
    return;
  Lookup& lookup = found->second;
  lookup.states[agent_id]
      .emplace(answer.host_paths().begin(), answer.host_paths().end())
      .resize(lookup.question.host_paths_size());
  if (on_answer) on_answer();
}

}  // namespace quorate::marathon
