#include "sim/world/world.h"

#include <glog/logging.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sim/world/event_queue.h"

namespace quorate::sim {
namespace {

// 2026-01-01 00:00:00 UTC.
constexpr std::chrono::seconds kWallAtStart(1767225600);

}  // namespace

// Eight bytes at a time, as FNV-1a and with a shift that lets high bits reach
// low ones.
uint64_t StableHash(absl::string_view bytes) {
  uint64_t hash = 0xcbf29ce484222325 ^ bytes.size();
  const auto fold = [&hash](uint64_t word) {
    hash = (hash ^ word) * 0x9e3779b97f4a7c15;
    hash ^= hash >> 32;
  };
  static_assert(std::endian::native == std::endian::little);
  uint64_t word = 0;
  for (; bytes.size() >= sizeof(word); bytes.remove_prefix(sizeof(word))) {
    std::memcpy(&word, bytes.data(), sizeof(word));
    fold(word);
  }
  word = 0;
  if (!bytes.empty()) std::memcpy(&word, bytes.data(), bytes.size());
  fold(word);
  return hash;
}

std::string ToString(const WorldObserver::Note& note) {
  const double seconds =
      std::chrono::duration<double>(note.when.time_since_epoch()).count();
  return absl::StrFormat("%12.6f  %-14s %s%s%s %d", seconds, note.who,
                         note.what, note.whom.empty() ? "" : " ", note.whom,
                         note.number);
}

World::World(uint64_t seed)
    : seed_(seed), random_(seed), queue_(std::make_unique<EventQueue>()) {
  notes_.resize(kNotes);
}

World::~World() = default;

io::WallTime World::wall_now() const {
  return io::WallTime(kWallAtStart + elapsed());
}

std::unique_ptr<io::Random> World::NewRandom(absl::string_view name) const {
  return random_.Split(name);
}

uint64_t World::After(io::Duration delay, const char* kind,
                      std::function<void()>&& callback,
                      std::shared_ptr<Runner> runner) {
  return queue_->Add(now_ + std::max(delay, io::Duration::zero()), kind,
                     std::move(callback), std::move(runner));
}

void World::Cancel(uint64_t event) { queue_->Cancel(event); }

bool World::RunNext(io::Instant until) {
  const auto run = [this](EventQueue::Event& event) {
    now_ = event.when;
    Fold(static_cast<uint64_t>(now_.time_since_epoch().count()));
    Fold(HashOf(event.kind));
    if (observer != nullptr) observer->OnEvent(now_, event.kind, hash_);
    if (event.runner == nullptr) {
      event.callback();
    } else {
      event.runner->Run(std::move(event.callback));
    }
  };
  if (failure_) return false;
  in_event_ = true;
  const bool any = queue_->RunNext(until, run);
  if (any) {
    for (const auto& check : checks_) check();
  }
  in_event_ = false;
  ReportMiss();
  if (!any) return false;
  if (++events_run_ > max_events) {
    defer_until_ = 0;
    FailStuck("too many events: something spins");
  }
  return !failure_;
}

bool World::RunUntil(const std::function<bool()>& condition,
                     io::Duration at_most) {
  if (on_step) on_step(steps_);
  ++steps_;
  const io::Instant deadline = now_ + at_most;
  while (!failure_) {
    if (condition()) return true;
    if (!RunNext(deadline)) break;
  }
  if (!failure_) now_ = std::max(now_, deadline);
  return !failure_ && condition();
}

void World::RunFor(io::Duration time) {
  RunUntil([] { return false; }, time);
}

uint64_t World::HashOf(const char* kind) {
  auto& [known, hash] =
      kind_hashes_[reinterpret_cast<uintptr_t>(kind) / 8 % kind_hashes_.size()];
  if (known != kind) {
    known = kind;
    hash = StableHash(kind);
  }
  return hash;
}

void World::Fold(uint64_t value) {
  hash_ = (hash_ ^ value) * 0x100000001b3;
  hash_ ^= hash_ >> 29;
}

void World::Trace(absl::string_view subject, const char* what,
                  absl::string_view peer, uint64_t number) {
  Fold(StableHash(subject));
  Fold(HashOf(what));
  Fold(number);
  if (observer != nullptr) {
    observer->OnNote({now_, subject, what, peer, number});
  }
}

void World::Record(absl::string_view subject, const char* what,
                   absl::string_view peer, uint64_t number) {
  // After a failure, only teardown follows.
  if (failure_ || scenario_over_) return;
  Trace(subject, what, peer, number);
  NoteRecord& note = notes_[next_note_++ % kNotes];
  note.when = now_;
  note.who.assign(subject.data(), subject.size());
  note.what = what;
  note.whom.assign(peer.data(), peer.size());
  note.number = number;
}

void World::Note(absl::string_view subject, const char* what, uint64_t number) {
  Record(subject, what, "", number);
}

void World::EndScenario() {
  scenario_over_ = true;
  checks_.clear();
  observer = nullptr;
}

void World::Note(absl::string_view subject, const char* what,
                 absl::string_view bytes, absl::string_view peer) {
  if (failure_ || scenario_over_) return;
  Fold(StableHash(bytes));
  Record(subject, what, peer, bytes.size());
}

void World::NotePacket(absl::string_view subject, const char* what,
                       absl::string_view bytes, absl::string_view peer) {
  if (failure_ || scenario_over_) return;
  Fold(StableHash(bytes));
  Trace(subject, what, peer, bytes.size());
}

void World::Took(Fault fault, absl::string_view subject) {
  if (failure_ || scenario_over_) return;
  faults_.Add(fault);
  faults_of_[std::string(subject)].Add(fault);
  Record(subject, NameOf(fault), "", faults_.of(fault));
}

const FaultCounts& World::faults_of(absl::string_view subject) const {
  static const auto& none = *new FaultCounts;
  const auto found = faults_of_.find(std::string(subject));
  return found == faults_of_.end() ? none : found->second;
}

void World::Span(absl::string_view subject, absl::string_view name,
                 bool begins) {
  if (observer != nullptr) observer->OnSpan(now_, subject, name, begins);
}

void OpenSpan::Begin(std::string name) {
  if (name == name_) return;
  End();
  name_ = std::move(name);
  world_.Span(subject_, name_, true);
}

void OpenSpan::End() {
  if (!name_.empty()) world_.Span(subject_, name_, false);
  name_.clear();
}

void World::Fail(std::string cause) {
  if (failure_) return;
  absl::StrReplaceAll(named_ids_, &cause);
  failure_ = std::move(cause);
}

void World::FailExpectation(std::string cause) {
  Disappoint(FailureKind::kExpectation, std::move(cause));
}

void World::FailStuck(std::string cause) {
  if (failure_ || miss_) return;
  for (const auto& called : diagnostics_) {
    if (const DiagnosticsHandle handle = called.lock()) {
      if (const std::string text = (*handle)(); !text.empty())
        absl::StrAppend(&cause, cause.ends_with('\n') ? "" : "\n", text);
    }
  }
  Disappoint(FailureKind::kStuck, std::move(cause));
}

void World::Tolerate(absl::string_view reason) {
  if (!failure_ && !scenario_over_) ++tolerated_[std::string(reason)];
}

void World::DeferMissesUntil(uint64_t safety_checks) {
  defer_until_ = safety_checks;
  if (defers_misses() || !deferred_miss_) return;
  Miss miss = *std::exchange(deferred_miss_, std::nullopt);
  Disappoint(miss.kind, std::move(miss.cause));
}

void World::CountSafetyCheck() {
  ++safety_checks_;
  DeferMissesUntil(defer_until_);
}

void World::Disappoint(FailureKind kind, std::string cause) {
  if (defers_misses()) {
    if (!deferred_miss_) deferred_miss_ = {kind, std::move(cause)};
    return Tolerate("extra fault: the scenario continued past an expectation");
  }
  // A callback that observes a scenario expects nothing once that has ended.
  if (failure_ || miss_ || (in_event_ && disappointed_)) return;
  miss_ = {kind, std::move(cause)};
  if (!in_event_) ReportMiss();
}

void World::ReportMiss() {
  if (!miss_) return;
  const Miss miss = *std::exchange(miss_, std::nullopt);
  if (!std::exchange(disappointed_, true) && on_disappointment && !failure_) {
    on_disappointment();
  }
  if (failure_) return;
  failure_kind_ = miss.kind;
  Fail(miss.cause);
}

std::vector<std::string> World::LastNotes() const {
  std::vector<std::string> lines;
  const size_t count = std::min(next_note_, kNotes);
  for (size_t i = next_note_ - count; i < next_note_; ++i) {
    const NoteRecord& note = notes_[i % kNotes];
    lines.push_back(
        ToString({note.when, note.who, note.what, note.whom, note.number}));
  }
  return lines;
}

}  // namespace quorate::sim
