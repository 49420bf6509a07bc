#include "core/definitions/catalog/overlay.h"

#include <algorithm>

#include "core/definitions/catalog/subtree.h"

namespace quorate::marathon {
namespace {

// Sorts `items`, whose first `middle` and whose remaining items are sorted.
template <typename Pointer>
void MergeById(std::vector<Pointer>& items, size_t middle) {
  std::inplace_merge(
      items.begin(), items.begin() + middle, items.end(),
      [](const Pointer& a, const Pointer& b) { return a->id < b->id; });
}

}  // namespace

RunSpecPtr Overlay::FindSpec(absl::string_view id) const {
  const auto it = change_.specs.find(std::string(id));
  return it == change_.specs.end() ? catalog_.FindSpec(id) : it->second.after;
}

const GroupSpec* Overlay::FindGroup(absl::string_view id) const {
  const auto it = change_.groups.find(std::string(id));
  if (it == change_.groups.end()) return catalog_.FindGroup(id);
  return it->second.after ? &*it->second.after : nullptr;
}

std::vector<RunSpecPtr> Overlay::SpecsBelow(absl::string_view group) const {
  std::vector<RunSpecPtr> specs;
  for (const auto& [id, spec] : Below(catalog_.specs(), group)) {
    if (!change_.specs.contains(id)) specs.push_back(spec);
  }
  const size_t unchanged = specs.size();
  for (const auto& [id, entry] : Below(change_.specs, group)) {
    if (entry.after) specs.push_back(entry.after);
  }
  MergeById(specs, unchanged);
  return specs;
}

std::vector<const GroupSpec*> Overlay::GroupsBelow(
    absl::string_view group) const {
  std::vector<const GroupSpec*> groups;
  for (const auto& [id, spec] : Below(catalog_.groups(), group)) {
    if (!change_.groups.contains(id)) groups.push_back(&spec);
  }
  const size_t unchanged = groups.size();
  for (const auto& [id, entry] : Below(change_.groups, group)) {
    if (entry.after) groups.push_back(&*entry.after);
  }
  MergeById(groups, unchanged);
  return groups;
}

}  // namespace quorate::marathon
