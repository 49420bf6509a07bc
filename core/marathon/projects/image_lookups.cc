#include "core/marathon/projects/image_lookups.h"

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/planning/constraints.h"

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
    sources.push_back({agent->id, FactsInState(ImageFacts::PENDING)});
    if (sources.size() == kMaxAgents) break;
  }
  return sources;
}

ImageFacts ImageLookups::Poll(const std::string& key, const RunSpec& spec) {
  const ImageSpec& image = spec.app()->container.value().image.value();
  const std::string id = absl::StrCat(key, " ", image.name);
  if (!lookups_.contains(id) && lookups_.size() >= kMaxLookups)
    return FactsInState(ImageFacts::PENDING);
  const io::Instant now = context_.clock.Now();
  Lookup& lookup = lookups_.try_emplace(id, Lookup{now}).first->second;
  lookup.abandoned = context_.clock.RunAfter(
      kWaitLimit, [this, id] { lookups_.erase(lookups_.find(id)); });
  std::vector<Source>& sources = lookup.sources;
  if (sources.empty()) {
    sources = ChooseSources(spec);
    for (Source& each : sources) Prepare(spec, each);
  }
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
  for (Source& each : std::span(sources).first(asks_all ? sources.size() : 1)) {
    if (each.facts.state() == ImageFacts::PENDING && !each.inquiry->Poll())
      each.facts =
          FactsInState(ImageFacts::UNREACHABLE,
                       "the agent does not answer; see 'mesos status'");
  }
  return facts;
}

void ImageLookups::Prepare(const RunSpec& spec, Source& source) {
  const ImageSpec& image = spec.app()->container.value().image.value();
  volumes::Question question;
  NameLogins(spec, image, *question.mutable_inspect());
  question.mutable_inspect()->set_name(image.name);
  question.mutable_inspect()->set_force_pull(image.force_pull);
  const auto take = [this, &source](const volumes::Answer& answer) {
    if (source.facts.state() == ImageFacts::PENDING)
      source.facts = answer.image();
    if (on_answer) on_answer();
  };
  source.inquiry = std::make_unique<Inquiry>(
      inquiries_, source.agent_id, std::move(question),
      Inquiry::Options{.timeout = kWaitLimit, .on_answer = take});
}

bool ImageLookups::AwaitsAgent(const std::string& key) const {
  const std::string prefix = key + " ";
  for (auto it = lookups_.lower_bound(prefix);
       it != lookups_.end() && it->first.starts_with(prefix); ++it) {
    const std::vector<Source>& sources = it->second.sources;
    if (!sources.empty() &&
        sources.front().facts.state() == ImageFacts::PENDING)
      return true;
  }
  return false;
}

}  // namespace quorate::marathon
