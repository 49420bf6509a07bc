#include "core/definitions/catalog/catalog.h"

#include "core/definitions/catalog/subtree.h"
#include "core/definitions/spec/id.h"

namespace quorate::marathon {

Catalog::Catalog() {
  groups_.emplace(kRootId, GroupSpec{kRootId, {}, false, {}});
}

void Catalog::Apply(const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    const RunSpecPtr old = FindSpec(id);
    claims_.Replace(old, entry.after);
    if (old) {
      for (int port : ClaimedPorts(*old)) service_ports_.Remove(port);
    }
    if (entry.after) {
      for (int port : ClaimedPorts(*entry.after)) service_ports_.Add(port);
      specs_[id] = entry.after;
    } else {
      specs_.erase(id);
    }
  }
  for (const auto& [id, entry] : change.groups) {
    if (entry.after) {
      groups_[id] = *entry.after;
    } else if (id != kRootId) {
      groups_.erase(id);
    }
  }
}

void Catalog::HoldPorts(const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (!entry.before) continue;
    for (int port : ClaimedPorts(*entry.before)) service_ports_.Add(port);
  }
}

void Catalog::ReleasePorts(const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    if (!entry.before) continue;
    for (int port : ClaimedPorts(*entry.before)) service_ports_.Remove(port);
  }
}

Version Catalog::version() const { return FindGroup(kRootId)->version; }

RunSpecPtr Catalog::FindSpec(absl::string_view id) const {
  const auto it = specs_.find(id);
  return it == specs_.end() ? nullptr : it->second;
}

const GroupSpec* Catalog::FindGroup(absl::string_view id) const {
  const auto it = groups_.find(id);
  return it == groups_.end() ? nullptr : &it->second;
}

std::vector<RunSpecPtr> Catalog::SpecsBelow(absl::string_view group) const {
  std::vector<RunSpecPtr> specs;
  for (const auto& [id, spec] : Below(specs_, group)) specs.push_back(spec);
  return specs;
}

std::vector<const GroupSpec*> Catalog::GroupsBelow(
    absl::string_view group) const {
  std::vector<const GroupSpec*> groups;
  for (const auto& [id, spec] : Below(groups_, group)) groups.push_back(&spec);
  return groups;
}

}  // namespace quorate::marathon
