#include "core/definitions/catalog/change.h"

#include <memory>
#include <utility>

namespace quorate::marathon {
namespace {

Restored::Config RestoredConfigOf(const Change& change, const std::string& id) {
  const auto found = change.restored.find(id);
  return found == change.restored.end() ? Restored::Config::kNone
                                        : found->second.config;
}

}  // namespace

bool Change::Introduces(const std::string& id) const {
  const SpecChange& entry = specs.at(id);
  return entry.after && (!entry.before || entry.Restarts()) &&
         RestoredConfigOf(*this, id) == Restored::Config::kNone;
}

bool Change::GoesBack(const std::string& id) const {
  return RestoredConfigOf(*this, id) == Restored::Config::kEarlier;
}

bool Change::Upgrades(const std::string& id) const {
  return specs.at(id).Restarts() && !GoesBack(id);
}

void RestoreConfig(const RunSpec& kept, Change& change) {
  SpecChange& entry = change.specs.at(kept.id);
  if (entry.after->config != kept.config) {
    auto spec = std::make_shared<RunSpec>(*entry.after);
    spec->config = kept.config;
    entry.after = std::move(spec);
  }
  if (entry.before && !entry.Restarts()) return;
  change.restored[kept.id].config =
      entry.before && entry.before->config < kept.config
          ? Restored::Config::kUndone
          : Restored::Config::kEarlier;
}

void UpgradeFrom(const RunSpecPtr& running, Change& change) {
  SpecChange& entry = change.specs.at(running->id);
  if (entry.after->config <= running->config) return;
  entry.before = running;
  if (change.GoesBack(running->id))
    change.restored[running->id].config = Restored::Config::kUndone;
}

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
  change.restored.clear();
  for (auto& [id, entry] : change.specs) {
    std::swap(entry.before, entry.after);
    if (entry.after) RestoreConfig(*entry.after, change);
  }
  for (auto& [id, entry] : change.groups) std::swap(entry.before, entry.after);
  return change;
}

}  // namespace quorate::marathon
