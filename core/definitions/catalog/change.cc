#include "core/definitions/catalog/change.h"

#include <utility>

namespace quorate::marathon {

void Append(const Change& later, Change& change) {
  change.version = later.version;
  for (const auto& [id, entry] : later.specs) {
    change.specs.try_emplace(id, entry).first->second.after = entry.after;
  }
  for (const auto& [id, entry] : later.groups) {
    change.groups.try_emplace(id, entry).first->second.after = entry.after;
  }
}

Change Inverse(Change change) {
  for (auto& [id, entry] : change.specs) std::swap(entry.before, entry.after);
  for (auto& [id, entry] : change.groups) std::swap(entry.before, entry.after);
  return change;
}

}  // namespace quorate::marathon
