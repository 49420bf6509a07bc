#include "core/marathon/planner/plan.h"

#include <array>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/catalog/dependencies.h"

namespace quorate::marathon {

std::string Action::Name() const {
  static constexpr std::array kVerbs = {"Start", "Scale", "Restart", "Stop"};
  return absl::StrCat(kVerbs.at(static_cast<size_t>(type)),
                      is_pod ? "Pod" : "Application");
}

std::vector<Step> Plan(const Catalog& catalog, const Change& change) {
  const std::map<std::string, int> levels = DependencyLevels(catalog, change);
  std::map<int, Step, std::greater<>> stops;
  Step starts;
  std::map<int, Step> updates;
  for (const auto& [id, entry] : change.specs) {
    const int level = levels.at(id);
    const bool is_pod = (entry.after ? entry.after : entry.before)->pod();
    if (!entry.after) {
      stops[level].push_back({Action::Type::kStop, id, is_pod});
      continue;
    }
    if (!entry.before) starts.push_back({Action::Type::kStart, id, is_pod});
    updates[level].push_back(
        {entry.Restarts() ? Action::Type::kRestart : Action::Type::kScale, id,
         is_pod});
  }
  std::vector<Step> steps;
  for (auto& [level, step] : stops) steps.push_back(std::move(step));
  if (!starts.empty()) steps.push_back(std::move(starts));
  for (auto& [level, step] : updates) steps.push_back(std::move(step));
  return steps;
}

}  // namespace quorate::marathon
