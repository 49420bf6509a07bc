#include "core/chronos/mesos/volume_finder.h"

#include <optional>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/volumes/name.h"

namespace quorate::chronos {
namespace {

constexpr io::Duration kPauseBetweenQuestions = std::chrono::seconds(2);

std::vector<std::string> NamedVolumesOf(const Job& job) {
  std::vector<std::string> names;
  for (const Container::Volume& volume : job.definition.container().volumes()) {
    if (volume.external().provider() == volumes::kProvider)
      names.push_back(volume.external().name());
  }
  return names;
}

}  // namespace

bool VolumeFinder::Allows(const Job& job, const std::string& agent_id) {
  const io::Instant now = clock_.Now();
  for (const std::string& name : NamedVolumesOf(job)) {
    const auto place = places_.find(name);
    if (place != places_.end() && now < place->second.valid_until) {
      if (place->second.open && place->second.agent_id == agent_id) continue;
      return false;
    }
    if (asked_at_.size() > kMaxEntries) asked_at_.clear();
    const auto [asked, is_new] = asked_at_.try_emplace(agent_id, now);
    if (is_new || now - asked->second >= kPauseBetweenQuestions) {
      asked->second = now;
      calls_.SendNow(volumes::CallOf(agent_id, {}));
    }
    return false;
  }
  return true;
}

bool VolumeFinder::OnEvent(const mesos::v1::scheduler::Event& event) {
  const std::optional<volumes::Report> report = volumes::ReportOf(event);
  if (!report || report->agents().empty()) return false;
  const std::string& agent_id = event.message().agent_id().value();
  if (places_.size() > kMaxEntries) places_.clear();
  std::erase_if(places_, [&](const auto& each) {
    return each.second.agent_id == agent_id;
  });
  bool found = false;
  for (const volumes::Copy& copy : report->copies()) {
    const bool open = copy.state() == volumes::Copy::OPEN;
    if (!open && copy.state() != volumes::Copy::HELD) continue;
    // An agent that was away may not know yet that its copy has been replaced.
    Place& place = places_[copy.name()];
    if (copy.revision() < place.revision) continue;
    place = {agent_id, report->agents(0).hostname(), copy.revision(), open,
             clock_.Now() + kLifetime};
    found |= open;
  }
  if (found) revive_();
  return true;
}

std::string VolumeFinder::Explain(const Job& job) const {
  std::string text;
  for (const std::string& name : NamedVolumesOf(job)) {
    absl::StrAppend(&text, text.empty() ? "" : "; ", "the volume ", name);
    const auto it = places_.find(name);
    if (it == places_.end()) {
      absl::StrAppend(&text,
                      " does not exist, or its host is down or full; see ",
                      problems::Advice(problems::Remedy::kShowVolume, name));
    } else if (!it->second.open) {
      absl::StrAppend(&text, " on ", it->second.hostname,
                      " is closed for a move or a backup");
    } else {
      absl::StrAppend(&text, " is on ", it->second.hostname,
                      ", which must be up and have room");
    }
  }
  return text;
}

}  // namespace quorate::chronos
