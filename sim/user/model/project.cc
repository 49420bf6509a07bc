#include "sim/user/model/project.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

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

std::vector<const State*> Project::RecentStates() const {
  std::vector<const State*> states = {&state};
  for (const Commit& each : commits) states.push_back(&each.before);
  return states;
}

bool Project::HasLately(
    const std::function<bool(const std::string&, const Service&)>& holds)
    const {
  return std::ranges::any_of(RecentStates(), [&](const State* services) {
    return std::ranges::any_of(*services, [&](const auto& each) {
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
           (HasWritten(old) && next.upload != old.upload);
  });
}

bool Project::MayDropMount(const Effect& effect) const {
  if (!effect) return true;
  State after = state;
  effect(after);
  return std::ranges::any_of(RecentStates(), [&](const State* each) {
    return DropsMount(*each, after);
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

bool Project::HasWorkedVersion() const {
  const specification::Project& rules = history.rules;
  return open_commands == 0 && rules.current != 0 &&
         !rules.versions.at(rules.current).is_interrupted;
}

bool Project::CanBeStarted() const {
  return std::ranges::any_of(history.rules.services, [](const auto& each) {
    return each.first != kMigration && each.second.exists &&
           each.second.stopped_with > 0;
  });
}

bool Project::has_lost_request() const {
  return std::ranges::any_of(requests, &Request::is_lost);
}

// No command changes the number of a migration's runs.
Service ServiceOf(const std::string& name, absl::string_view release_label,
                  int64_t instances) {
  const bool is_one = name == kMigration || (name == kGlobal && instances > 1);
  return {NumberIn(release_label), is_one ? 1 : static_cast<int>(instances)};
}

State StateOf(const Project& project, const json::Value& apps) {
  State state;
  for (const json::Value& app : apps.items()) {
    const std::string name = NameOf(app["id"].AsString());
    const bool is_pod = app["containers"].is_array();
    if (app["id"].AsString() == project.IdOf(name))
      state[name] =
          ServiceOf(name, app["labels"]["RELEASE"].AsString(),
                    (is_pod ? app["scaling"] : app)["instances"].AsInt());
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
