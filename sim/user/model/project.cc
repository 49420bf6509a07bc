#include "sim/user/model/project.h"

#include <algorithm>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"

namespace quorate::sim::stack::model {
namespace {

bool HasCount(const Service& predicted, int replicas) {
  return predicted.replicas == Service::kAnyCount ||
         predicted.replicas == replicas;
}

}  // namespace

bool IsOptional(const std::string& service) {
  return service == kScheduled || service == kMigration || service == kGlobal;
}

bool IsOneShot(const std::string& service) {
  return service == kScheduled || service == kMigration;
}

bool RestartsStartFirst(const Release& release) {
  return release.order == "start-first" && !release.has_secret;
}

int Project::PortOf(const std::string& service) const {
  return first_port +
         static_cast<int>(std::ranges::find(kServices, service) - kServices);
}

bool Project::MayHave(const std::function<bool(const std::string&,
                                               const Service&)>& holds) const {
  return std::ranges::any_of(possible, [&](const State& services) {
    return std::ranges::any_of(services, [&](const auto& each) {
      return holds(each.first, each.second);
    });
  });
}

bool Project::DropsMount(const State& before, const State& after) const {
  return std::ranges::any_of(before, [&](const auto& each) {
    if (!after.contains(each.first)) return false;
    const Release& old = ReleaseOf(each.second);
    const Release& next = ReleaseOf(after.at(each.first));
    return (old.storage != Storage::kNone && next.storage != old.storage) ||
           (written_uploads.contains(old.container) &&
            next.container != old.container);
  });
}

int Project::Remaining(const Service& before, const Service& after) const {
  const Release &old = ReleaseOf(before), &next = ReleaseOf(after);
  if (old.storage != next.storage) return 0;
  const bool keeps_all = next.is_app && next.storage == Storage::kNone;
  return std::min(before.replicas, after.replicas) -
         (keeps_all ? 0 : std::max(old.parallelism, next.parallelism));
}

bool Project::IsDefective(const Service& service) const {
  return ContainerOf(service).defect != Defect::kNone ||
         ReleaseOf(service).is_misrouted;
}

bool Project::IsDefective(const State& services) const {
  return std::ranges::any_of(
      services, [this](const auto& each) { return IsDefective(each.second); });
}

void Project::Allow(const Effect& effect) {
  for (State next : std::set(possible)) {
    effect(next);
    possible.insert(std::move(next));
  }
  may_mix |= ++open_commands > 1;
  history.predicted.reset();
}

void Project::Require(const Effect& effect) {
  for (State next : std::exchange(possible, {})) {
    effect(next);
    possible.insert(std::move(next));
  }
}

bool Project::Allows(const State& shown) const {
  const auto some = [this](const auto& holds) {
    return std::ranges::any_of(possible, holds);
  };
  if (!may_mix)
    return some([&](const State& each) { return Matches(each, shown); });
  return std::ranges::all_of(kServices, [&](const std::string& id) {
    if (!shown.contains(id))
      return some([&](const State& each) { return !each.contains(id); });
    return some([&](const State& each) {
             return each.contains(id) &&
                    each.at(id).release == shown.at(id).release;
           }) &&
           some([&](const State& each) {
             return each.contains(id) &&
                    HasCount(each.at(id), shown.at(id).replicas);
           });
  });
}

void Project::Learn(const State& shown) {
  state = shown;
  possible = {shown};
  open_commands = 0;
  may_mix = false;
}

bool Project::HasWorkedVersion() const {
  const specification::Project& rules = history.rules;
  return open_commands == 0 && rules.current != 0 &&
         !rules.versions.at(rules.current).is_interrupted;
}

State StateOf(const Project& project, const json::Value& apps) {
  State state;
  for (const json::Value& app : apps.items()) {
    absl::string_view name = app["id"].AsString();
    if (!absl::ConsumePrefix(&name, project.IdOf(""))) continue;
    const bool is_pod = app["containers"].is_array();
    Service& service = state[std::string(name)] = {
        NumberIn(app["labels"]["RELEASE"].AsString()),
        static_cast<int>((is_pod ? app["scaling"] : app)["instances"].AsInt())};
    if (name == kMigration || (name == kGlobal && service.replicas > 1))
      service.replicas = 1;
  }
  return state;
}

int NumberIn(absl::string_view text) {
  int number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

std::string NameOf(absl::string_view id) {
  return std::string(id.substr(id.rfind('/') + 1));
}

bool HaveSameReleases(const State& a, const State& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.release == y.second.release;
  });
}

bool Matches(const State& predicted, const State& shown) {
  return HaveSameReleases(predicted, shown) &&
         std::ranges::all_of(predicted, [&](const auto& each) {
           return HasCount(each.second, shown.at(each.first).replicas);
         });
}

std::string ToString(const State& state) {
  const auto write = [](std::string* out, const auto& each) {
    absl::StrAppend(out, each.first, " r", each.second.release);
    if (each.second.replicas != Service::kAnyCount)
      absl::StrAppend(out, " x", each.second.replicas);
  };
  return absl::StrCat("[", absl::StrJoin(state, ", ", write), "]");
}

}  // namespace quorate::sim::stack::model
