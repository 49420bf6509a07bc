#include "core/framework/history/entry_table.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/mutation.h"
#include "core/framework/history/history.pb.h"

namespace quorate::history {
namespace {

// An upper estimate of the record and its key.
size_t StoredSize(const Entry& entry) {
  constexpr size_t kOverhead = 100;
  const Event& event = entry.event;
  size_t size = kOverhead + event.subject.size() + event.kind.size() +
                event.message.size() + event.actor.size();
  for (const std::string& host : entry.hosts) size += host.size();
  if (const auto& task = event.task) {
    size += task->id.size() + task->framework_id.size() +
            task->agent_id.size() + task->executor_id.size() +
            task->directory.size();
  }
  return size;
}

std::string Encode(const Entry& entry) {
  Record record;
  record.set_subject(entry.event.subject);
  record.set_kind(entry.event.kind);
  record.set_message(entry.event.message);
  record.set_actor(entry.event.actor);
  for (const std::string& host : entry.hosts) record.add_hosts(host);
  record.set_count(entry.count);
  record.set_first_ms(entry.first_ms);
  record.set_last_ms(entry.last_ms);
  record.set_sequence(entry.sequence);
  if (const auto& task = entry.event.task) {
    Record::Task& stored = *record.mutable_task();
    stored.set_id(task->id);
    stored.set_framework_id(task->framework_id);
    stored.set_agent_id(task->agent_id);
    stored.set_executor_id(task->executor_id);
    stored.set_directory(task->directory);
  }
  return record.SerializeAsString();
}

Entry Decode(uint64_t id, const Record& record) {
  Entry entry{.event = {record.subject(), record.kind(), record.message(),
                        record.actor()},
              .id = id,
              .sequence = record.sequence(),
              .count = record.count(),
              .first_ms = record.first_ms(),
              .last_ms = record.last_ms(),
              .hosts = {record.hosts().begin(), record.hosts().end()}};
  if (!entry.hosts.empty()) entry.event.host = entry.hosts.back();
  if (record.has_task()) {
    const Record::Task& task = record.task();
    entry.event.task = {task.id(), task.framework_id(), task.agent_id(),
                        task.executor_id(), task.directory()};
  }
  return entry;
}

}  // namespace

void EntryTable::Load(const store::State& state, TeamOf team_of) {
  team_of_ = std::move(team_of);
  Series loaded;
  for (const auto& [key, value] : store::WithPrefix(state, key_prefix_)) {
    uint64_t id = 0;
    Record record;
    if (absl::SimpleAtoi(key.substr(key_prefix_.size()), &id) &&
        record.ParseFromString(value) && record.sequence() >= id &&
        loaded.emplace(record.sequence(), Decode(id, record)).second) {
      continue;
    }
    LOG(WARNING) << "dropping the unreadable record " << key;
    unsaved_[id] = nullptr;
  }
  for (auto& [sequence, entry] : loaded) Insert(std::move(entry));
}

void EntryTable::Add(Event event, uint64_t sequence, int64_t now_ms,
                     const Entry* earlier) {
  Entry entry = earlier == nullptr ? Entry{.id = sequence, .first_ms = now_ms}
                                   : Extract(*earlier);
  entry.sequence = sequence;
  entry.last_ms = now_ms;
  ++entry.count;
  if (!event.host.empty()) {
    std::erase(entry.hosts, event.host);
    if (entry.hosts.size() >= kMaxHosts) entry.hosts.erase(entry.hosts.begin());
    entry.hosts.push_back(event.host);
  }
  entry.event = std::move(event);
  const Series& series = Insert(std::move(entry));
  const Entry& added = series.at(sequence);
  unsaved_[added.id] = &added;
  while (surplus_ == Surplus::kDrop && series.size() > kMaxPerKind)
    Extract(series.begin()->second);
  while (bytes_ > max_bytes_) Extract(NextToDrop(now_ms));
}

const Entry& EntryTable::NextToDrop(int64_t now_ms) const {
  if (Mutated(NamedBug("history.oldest_goes_first")))
    return *by_sequence_.begin()->second;
  const auto bytes = [](const auto& each) { return each.second.bytes; };
  const Share& share = std::ranges::max_element(shares_, {}, bytes)->second;
  const Entry& oldest = *by_sequence_.at(*share.all.begin());
  return share.surplus.empty() || now_ms - oldest.last_ms > kStaleMs
             ? oldest
             : *by_sequence_.at(*share.surplus.begin());
}

const EntryTable::Series& EntryTable::Insert(Entry entry) {
  const std::string& subject = entry.event.subject;
  if (team_of_ && !subject.starts_with(kHostPrefix))
    entry.team = team_of_(std::string(absl::StripPrefix(subject, kJobPrefix)));
  Share& share = shares_[entry.team];
  share.all.insert(entry.sequence);
  share.bytes += StoredSize(entry);
  bytes_ += StoredSize(entry);
  Series& series = subjects_[subject][entry.event.kind];
  Entry& place = series[entry.sequence];
  place = std::move(entry);
  by_sequence_[place.sequence] = &place;
  if (series.size() > kMaxPerKind) {
    const Entry& passed = std::next(series.rbegin(), kMaxPerKind)->second;
    shares_[passed.team].surplus.insert(passed.sequence);
  }
  return series;
}

Entry EntryTable::Extract(const Entry& entry) {
  Share& share = shares_[entry.team];
  share.all.erase(entry.sequence);
  share.surplus.erase(entry.sequence);
  share.bytes -= StoredSize(entry);
  bytes_ -= StoredSize(entry);
  by_sequence_.erase(entry.sequence);
  unsaved_[entry.id] = nullptr;
  const auto subject = subjects_.find(entry.event.subject);
  const auto series = subject->second.find(entry.event.kind);
  const auto node = series->second.extract(entry.sequence);
  if (series->second.empty()) subject->second.erase(series);
  if (subject->second.empty()) subjects_.erase(subject);
  return std::move(node.mapped());
}

void EntryTable::TakeChanges(store::Transaction& transaction) {
  for (const auto& [id, entry] : std::exchange(unsaved_, {})) {
    if (entry == nullptr) {
      transaction.Delete(absl::StrCat(key_prefix_, id));
    } else if (entry->count == 1 ||
               !Mutated(NamedBug("history.repeats_not_stored"))) {
      transaction.Put(absl::StrCat(key_prefix_, id), Encode(*entry));
    }
  }
}

}  // namespace quorate::history
