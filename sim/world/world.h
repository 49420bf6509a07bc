// The simulated world: virtual time, one queue of events, one seed.
//
//   sim::World world(seed);
//   world.After(10ms, "hello", [] {...});
//   world.RunUntil([&] { return done; }, 10s);
//
// Everything that happens is an event. Events run one at a time, ordered by
// time and then by creation. All randomness comes from the seed in named
// streams, so drawing more numbers from one stream does not shift another. Each
// event is folded into a rolling hash, which differs between any two runs that
// differ.

#ifndef QUORATE_SIM_WORLD_WORLD_H_
#define QUORATE_SIM_WORLD_WORLD_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/clock.h"
#include "io/random.h"
#include "sim/world/faults.h"

namespace quorate::sim {

class EventQueue;
class Network;

// A message, callback or disk call that is delayed by more than this counts as
// trouble.
inline constexpr io::Duration kLate = std::chrono::milliseconds(10);

// Why a run failed.
enum class FailureKind {
  kViolation,    // A checker found a property violated.
  kExpectation,  // An expectation of the scenario does not hold.
  kStuck,        // The run makes no progress, or its events never end.
};

// Observes a run without changing it: a run is the same with and without an
// observer.
class WorldObserver {
 public:
  struct Note {
    io::Instant when;
    absl::string_view who;
    const char* what = "";
    absl::string_view whom;  // the other side, or empty
    uint64_t number = 0;     // the size, if bytes were noted
  };

  virtual ~WorldObserver() = default;
  // Called when an event begins. `kind` has static lifetime. `hash` is the hash
  // of the trace so far.
  virtual void OnEvent(io::Instant, const char* /*kind*/, uint64_t /*hash*/) {}
  virtual void OnNote(const Note&) {}
  // Called when a span begins or ends: "runs", "leads in epoch 3", "cut off
  // from replica1". Both calls pass the same name, and spans with the same name
  // and owner do not overlap. A process is named after its host, optionally
  // followed by a slash and a suffix.
  virtual void OnSpan(io::Instant, absl::string_view /*subject*/,
                      absl::string_view /*name*/, bool /*begins*/) {}
  // Called when a packet with a payload of `bytes` arrives. Its note follows.
  virtual void OnPacket(absl::string_view /*from*/, absl::string_view /*to*/,
                        io::Instant /*sent*/, io::Instant /*arrived*/,
                        uint64_t /*bytes*/) {}
};

// Formats a note as a line of a report.
std::string ToString(const WorldObserver::Note& note);

// The owner of events. It decides when their callbacks run: at once, later, or
// never.
class Runner {
 public:
  virtual ~Runner() = default;
  virtual void Run(std::function<void()>&& callback) = 0;
};

class World {
 public:
  static constexpr uint64_t kMaxEvents = 50'000'000;

  explicit World(uint64_t seed);
  ~World();
  World(const World&) = delete;
  World& operator=(const World&) = delete;

  // A run with more events than this is considered a livelock.
  uint64_t max_events = kMaxEvents;
  // The network of this world, or null until one is created.
  Network* network = nullptr;
  // May be null. The observer must outlive its use.
  WorldObserver* observer = nullptr;
  // Called whenever the scenario begins to wait, with the number of waits so
  // far. Each wait is one step of the scenario.
  std::function<void(uint64_t step)> on_step;
  // Called once, before the run fails for a missed expectation or a timed-out
  // wait. The callback may continue the run and fail it for another cause.
  std::function<void()> on_disappointment;
  // Set by the cluster in this world, if there is one. Heals all faults, and
  // fails the run unless the cluster then recovers as far as it can.
  std::function<void()> demand_recovery;

  uint64_t seed() const { return seed_; }
  io::Instant now() const { return now_; }
  // Time since the run began.
  io::Duration elapsed() const { return now_.time_since_epoch(); }
  // The wall clock time. Every run begins at 2026-01-01.
  io::WallTime wall_now() const;

  // Returns an independent random stream. The same name gives the same stream,
  // so changing a name changes the run of every seed.
  std::unique_ptr<io::Random> NewRandom(absl::string_view name) const;

  // Runs `callback` after `delay`, through `runner` unless that is null. `kind`
  // is a string literal for the trace.
  uint64_t After(io::Duration delay, const char* kind,
                 std::function<void()>&& callback,
                 std::shared_ptr<Runner> runner = nullptr);
  // Nothing happens if the event has run or was cancelled.
  void Cancel(uint64_t event);

  // Evaluates `condition` after each event. Returns false if it does not become
  // true within `at_most`, or if the run has failed.
  bool RunUntil(const std::function<bool()>& condition, io::Duration at_most);
  void RunFor(io::Duration time);

  // Notes something that happened, with a number or some bytes that must be
  // the same in every run of the seed.
  void Note(absl::string_view subject, const char* what, uint64_t number);
  // `peer` is the other side, if there is one: "is cut off from", "agent1".
  void Note(absl::string_view subject, const char* what,
            absl::string_view bytes, absl::string_view peer = "");
  // As Note, for a packet. LastNotes omits packets, which would displace all
  // other notes.
  void NotePacket(absl::string_view subject, const char* what,
                  absl::string_view bytes, absl::string_view peer);

  // Records that `fault` has taken effect on the host or process `subject`.
  void Took(Fault fault, absl::string_view subject);
  const FaultCounts& faults() const { return faults_; }
  // The faults that took effect on `subject`.
  const FaultCounts& faults_of(absl::string_view subject) const;

  // Forwards to WorldObserver::OnSpan.
  void Span(absl::string_view subject, absl::string_view name, bool begins);

  // Registers a check. Checks run after every event, in order of registration.
  void AfterEachEvent(std::function<void()> check) {
    checks_.push_back(std::move(check));
  }
  // Marks the rest of the run as teardown, which is not checked, noted or
  // observed, and in which no faults are counted.
  void EndScenario();

  // Fails the run because a property was violated. Only the first cause is
  // kept.
  void Fail(std::string cause);
  // Fails the run for a missed expectation, which an extra fault may waive.
  void FailExpectation(std::string cause);
  // Fails the run because it makes no progress.
  void FailStuck(std::string cause);
  // Wherever the cause of a failure has `id`, `name` will stand before it, as
  // in "replica3:57bfc649". Programs know each other only by such ids.
  void NameId(const std::string& id, const std::string& name) {
    named_ids_[id] = name + ":" + id;
  }
  // Counts a failure that a checker accepts because of a fault. The runner
  // prints the counts by `reason`, so it must not contain names or numbers.
  void Tolerate(absl::string_view reason);
  const std::map<std::string, uint64_t>& tolerated() const {
    return tolerated_;
  }
  // Lets the scenario continue past missed expectations until it has passed
  // `safety_checks` checks in total. The first miss is reported then. A smaller
  // number ends the deferral early.
  void DeferMissesUntil(uint64_t safety_checks);
  bool defers_misses() const { return safety_checks_ < defer_until_; }
  // Called by EXPECT_SAFE when its condition holds.
  void CountSafetyCheck();
  uint64_t safety_checks() const { return safety_checks_; }
  // Registers a callback whose text is added to the report of a stuck run. It
  // stays registered for as long as the returned handle exists.
  using DiagnosticsHandle = std::shared_ptr<const std::function<std::string()>>;
  [[nodiscard]] DiagnosticsHandle AddDiagnostics(
      std::function<std::string()> describe) {
    auto handle = std::make_shared<const std::function<std::string()>>(
        std::move(describe));
    diagnostics_.push_back(handle);
    return handle;
  }
  const std::optional<std::string>& failure() const { return failure_; }
  // Meaningful only if the run has failed.
  FailureKind failure_kind() const { return failure_kind_; }

  uint64_t trace_hash() const { return hash_; }
  uint64_t events() const { return events_run_; }
  // Returns the latest notes, one line each, oldest first. In a failed run they
  // end at the failure.
  std::vector<std::string> LastNotes() const;

 private:
  struct NoteRecord {
    io::Instant when;
    std::string who;
    const char* what = "";
    std::string whom;
    uint64_t number = 0;
  };
  // A missed expectation or a timed-out wait.
  struct Miss {
    FailureKind kind;
    std::string cause;
  };
  static constexpr size_t kNotes = 20;

  // False when no event is due by then, or the run has failed.
  bool RunNext(io::Instant until);
  void Disappoint(FailureKind kind, std::string cause);
  void ReportMiss();
  void Fold(uint64_t value);
  uint64_t HashOf(const char* kind);
  void Trace(absl::string_view subject, const char* what,
             absl::string_view peer, uint64_t number);
  void Record(absl::string_view subject, const char* what,
              absl::string_view peer, uint64_t number);

  const uint64_t seed_;
  io::SeededRandom random_;
  io::Instant now_;
  const std::unique_ptr<EventQueue> queue_;
  // Caches the hashes of recent event kinds, by the literal's address.
  std::array<std::pair<const char*, uint64_t>, 256> kind_hashes_{};
  uint64_t events_run_ = 0;
  uint64_t hash_ = 0xcbf29ce484222325;
  std::vector<std::weak_ptr<const std::function<std::string()>>> diagnostics_;
  std::vector<NoteRecord> notes_;
  size_t next_note_ = 0;
  std::vector<std::function<void()>> checks_;
  bool in_event_ = false;
  std::optional<Miss> miss_;
  std::optional<Miss> deferred_miss_;
  uint64_t defer_until_ = 0;
  uint64_t safety_checks_ = 0;
  std::map<std::string, uint64_t> tolerated_;
  bool disappointed_ = false;  // on_disappointment was called.
  std::map<std::string, std::string> named_ids_;
  std::optional<std::string> failure_;
  FailureKind failure_kind_ = FailureKind::kViolation;
  FaultCounts faults_;
  std::map<std::string, FaultCounts> faults_of_;
  uint64_t steps_ = 0;
  bool scenario_over_ = false;
};

// Holds at most one open span, and ends it on destruction:
//
//   OpenSpan leads(world, "master0");
//   leads.Begin("leads in epoch 3");
class OpenSpan {
 public:
  // `world` outlives the span.
  OpenSpan(World& world, std::string subject)
      : world_(world), subject_(std::move(subject)) {}
  ~OpenSpan() { End(); }
  OpenSpan(const OpenSpan&) = delete;
  OpenSpan& operator=(const OpenSpan&) = delete;

  // Ends the open span, if any, and begins a new one.
  void Begin(std::string name);
  void End();
  bool open() const { return !name_.empty(); }

 private:
  World& world_;
  const std::string subject_;
  std::string name_;  // Empty: none is open.
};

// A 64-bit hash that is the same on every platform.
uint64_t StableHash(absl::string_view bytes);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_WORLD_H_
