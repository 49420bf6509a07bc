#include "core/protocol/problems/tracker.h"

#include <algorithm>
#include <utility>

namespace quorate::problems {
namespace {

std::vector<Entry> ByUrgency(std::vector<Entry> entries,
                             size_t limit = Tracker::kMaxTracked) {
  std::ranges::stable_sort(entries, {}, [](const Entry& each) {
    return std::pair(each.kind() != kHostDown, !each.critical());
  });
  entries.resize(std::min(entries.size(), limit));
  return entries;
}

}  // namespace

void Tracker::Restore(const Entry& entry, io::Instant now) {
  tracked_.try_emplace(entry.id(), Tracked{entry, now, now, now})
      .first->second.announced = true;
}

void Tracker::Update(std::vector<Entry> found,
                     const std::set<std::string>& silent, io::Instant now,
                     int64_t unix_seconds) {
  for (auto& [id, each] : tracked_) {
    const Entry& entry = each.entry;
    if (silent.contains(entry.source()) ||
        (each.listed() &&
         silent.contains(ReporterKey(entry.source(), entry.reporter())))) {
      each.last_found = now;
    } else {
      each.present = false;
    }
  }
  for (Entry& entry : found) {
    if (full() && !tracked_.contains(entry.id())) continue;
    const auto [at, is_new] = tracked_.try_emplace(entry.id());
    Tracked& each = at->second;
    if (is_new) each.first_found = now;
    entry.set_since(is_new ? unix_seconds
                           : std::min(unix_seconds, each.entry.since()));
    if (!each.listed_at &&
        now - each.first_found >= std::chrono::seconds(entry.grace_seconds()))
      each.listed_at = now;
    each.entry = std::move(entry);
    each.last_found = now;
    each.present = true;
  }
  std::erase_if(tracked_, [now](const auto& item) {
    const Tracked& each = item.second;
    return !each.present && !each.announced &&
           (!each.listed_at || now - each.last_found >= kSettling);
  });
  FindCauses(now);
}

void Tracker::FindCauses(io::Instant now) {
  // A host that has just returned still explains what has yet to recover.
  std::map<std::string, std::string> dead;
  for (const auto& [id, each] : tracked_) {
    if (IsSilentHost(each.entry.kind()) && each.listed_at)
      dead[each.entry.host()] = id;
  }
  for (auto& [id, each] : tracked_) {
    if (!each.present || IsSilentHost(each.entry.kind())) continue;
    const auto cause = dead.find(each.entry.host());
    each.entry.set_cause(cause == dead.end() ? "" : cause->second);
    // A warning that a dead host explains is never worth a message of its own.
    if (cause != dead.end() && !each.entry.critical() && each.listed_at)
      each.listed_at = now;
  }
}

Tracker::Changes Tracker::Due(io::Instant now) const {
  Changes changes;
  bool begins = false;
  bool more_will_end = false;
  bool end_is_overdue = false;
  for (const auto& [id, each] : tracked_) {
    if (!each.announced && each.present && each.listed_at) {
      changes.began.push_back(each.entry);
      begins |= now - *each.listed_at >= kGathering;
    } else if (each.announced && !each.present) {
      const io::Duration absence = now - each.last_found;
      if (absence >= kSettling) changes.ended.push_back(each.entry);
      more_will_end |= absence < kSettling;
      end_is_overdue |= absence >= 2 * kSettling;
    }
  }
  const bool ends = !more_will_end || end_is_overdue;
  return {ByUrgency(std::move(changes.began), begins ? kMaxAnnounced : 0),
          ByUrgency(std::move(changes.ended), ends ? kMaxAnnounced : 0)};
}

void Tracker::Commit(const Changes& changes, io::Instant now) {
  for (const Entry& entry : changes.began) Restore(entry, now);
  for (const Entry& entry : changes.ended) tracked_.erase(entry.id());
}

std::vector<Entry> Tracker::Listed() const {
  std::vector<Entry> entries;
  for (const auto& [id, each] : tracked_) {
    if (each.listed()) entries.push_back(each.entry);
  }
  return ByUrgency(std::move(entries));
}

std::vector<Entry> Tracker::Announced() const {
  std::vector<Entry> entries;
  for (const auto& [id, each] : tracked_) {
    if (each.announced) entries.push_back(each.entry);
  }
  return ByUrgency(std::move(entries));
}

}  // namespace quorate::problems
