#include "core/marathon/projects/image_lookups.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/planning/constraints.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::marathon {
namespace {

using volumes::ImageFacts;

ImageFacts FactsInState(ImageFacts::State state, const char* message = "") {
  ImageFacts facts;
  facts.set_state(state);
  facts.set_message(message);
  return facts;
}

// Of several answers, the one with the lowest rank counts.
ptrdiff_t RankOfAnswer(const ImageFacts& facts) {
  constexpr ImageFacts::State kOrder[] = {
      ImageFacts::FOUND,   ImageFacts::PENDING,     ImageFacts::FOREIGN,
      ImageFacts::REFUSED, ImageFacts::UNREACHABLE, ImageFacts::UNSUPPORTED};
  return std::ranges::find(kOrder, facts.state()) - kOrder;
}

}  // namespace

// The agents that run the app come first. If the constraints exclude all
// agents, any will do, and admission reports the constraints.
std::vector<ImageLookups::Source> ImageLookups::ChooseSources(
    const RunSpec& spec) const {
  std::set<std::string> running;
  if (const Workload* workload = context_.state.FindWorkload(spec.id)) {
    for (const auto& [id, instance] : workload->instances.all())
      running.insert(instance.agent->id);
  }
  const Constraints constraints(spec.constraints);
  std::vector<const Agent*> allowed, others;
  for (const auto& [id, known] : context_.state.agents.all()) {
    if (known.listed)
      (constraints.Allow(*known.agent, {}) ? allowed : others)
          .push_back(known.agent.get());
  }
  std::ranges::stable_partition(
      allowed, [&](const Agent* agent) { return running.contains(agent->id); });
  std::vector<Source> sources;
  for (const Agent* agent : allowed.empty() ? others : allowed) {
    sources.push_back(
        {agent->id, context_.clock.Now(), FactsInState(ImageFacts::PENDING)});
    if (sources.size() == kMaxAgents) break;
  }
  return sources;
}

ImageFacts ImageLookups::Poll(const std::string& key, const RunSpec& spec) {
  const ImageSpec& image = spec.app()->container.value().image.value();
  const std::string id = absl::StrCat("image ", key, " ", image.name);
  if (!lookups_.contains(id) && lookups_.size() >= kMaxLookups)
    return FactsInState(ImageFacts::PENDING);
  const io::Instant now = context_.clock.Now();
  Lookup& lookup = lookups_.try_emplace(id, Lookup{now}).first->second;
  lookup.abandoned = context_.clock.RunAfter(
      kWaitLimit, [this, id] { lookups_.erase(lookups_.find(id)); });
  std::vector<Source>& sources = lookup.sources;
  if (sources.empty()) sources = ChooseSources(spec);
  if (sources.empty()) {
    return FactsInState(
        now - lookup.began < kWaitLimit ? ImageFacts::PENDING
                                        : ImageFacts::UNREACHABLE,
        "no agent is connected that could look it up; see 'mesos status'");
  }
  const Source& best = *std::ranges::min_element(
      sources, {}, [](const Source& each) { return RankOfAnswer(each.facts); });
  ImageFacts facts = best.facts;
  if (!facts.message().empty()) {
    const std::string place =
        absl::StrCat("on ", context_.state.agents.NameOf(best.agent_id), ": ");
    facts.set_message(place + facts.message());
    if (facts.has_summary()) facts.set_summary(place + facts.summary());
  }
  if (facts.state() != ImageFacts::PENDING) return facts;
  const bool asks_all =
      &best != &sources.front() || now - lookup.began >= kHeadStart;
  for (size_t i = 0; i < (asks_all ? sources.size() : 1); ++i)
    Ask(id, spec, sources[i]);
  return facts;
}

void ImageLookups::Ask(const std::string& id, const RunSpec& spec,
                       Source& source) {
  if (source.facts.state() != ImageFacts::PENDING) return;
  if (context_.clock.Now() - source.heard_at >= kWaitLimit) {
    source.facts =
        FactsInState(ImageFacts::UNREACHABLE,
                     "the agent does not answer; see 'mesos status'");
    return;
  }
  const ImageSpec& image = spec.app()->container.value().image.value();
  volumes::Question question;
  NameLogins(spec, image, *question.mutable_inspect());
  question.set_id(id);
  question.mutable_inspect()->set_name(image.name);
  question.mutable_inspect()->set_force_pull(image.force_pull);
  calls_.Send(PrivateMessage(source.agent_id, volumes::kInquiryChannel,
                             question.SerializeAsString()));
}

bool ImageLookups::AwaitsAgent(const std::string& key) const {
  const std::string prefix = absl::StrCat("image ", key, " ");
  for (auto it = lookups_.lower_bound(prefix);
       it != lookups_.end() && it->first.starts_with(prefix); ++it) {
    const std::vector<Source>& sources = it->second.sources;
    if (!sources.empty() &&
        sources.front().facts.state() == ImageFacts::PENDING)
      return true;
  }
  return false;
}

void ImageLookups::OnAnswer(const std::string& agent_id,
                            const volumes::Answer& answer) {
  const auto lookup = lookups_.find(answer.id());
  if (lookup == lookups_.end()) return;
  for (Source& source : lookup->second.sources) {
    if (source.agent_id == agent_id &&
        source.facts.state() == ImageFacts::PENDING)
      source = {agent_id, context_.clock.Now(), answer.image()};
  }
  if (on_answer) on_answer();
}

}  // namespace quorate::marathon
