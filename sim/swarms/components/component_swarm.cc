#include "sim/swarms/components/component_swarm.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::sim {

void ProgramHost::Supervise() {
  Boot();
  if (!factory || process() != nullptr) return;
  Start("program", factory).on_ended = [this](const Process::Ended& ended) {
    if (!ended.killed && ended.code == io::kExitFailure)
      world().Fail(absl::StrCat(name(), " exits: ", ended.message));
  };
}

void ProgramHost::Restart() {
  if (Process* running = process()) running->Terminate();
  if (up()) Supervise();
}

Process* ProgramHost::process() const {
  if (processes().empty() || !processes().back()->alive()) return nullptr;
  return processes().back().get();
}

void DrawGeneralKnobs(io::Random& random, Plan& plan) {
  plan.Add({"fault-phase-ms", Plan::Kind::kTime, 2000 + random.Below(58000), 0,
            3600000});
  FaultInjector::Draw(random, plan);
  FaultInjector::DrawRestarts(random, plan);
}

void DrawOptionalKnob(io::Random& random, Plan& plan, const char* name,
                      Plan::Kind kind, uint64_t most, uint64_t one_in) {
  const uint64_t value = 1 + random.Below(most);
  const bool on = random.Below(one_in) == 0;
  plan.Add({name, kind, on ? value : 0, 0, 100 * most});
}

ComponentSwarm::ComponentSwarm(World& world, const Plan& plan)
    : world_(world),
      plan_(plan),
      network_(world, {}),
      injector_(world, network_, plan) {}

ComponentSwarm::~ComponentSwarm() {
  *working_ = false;
  world_.EndScenario();
  // A program may use another host while it ends.
  for (const auto& host : hosts_) host->TurnOff();
}

ProgramHost& ComponentSwarm::AddHost(const std::string& name) {
  const std::string ip = absl::StrCat("10.0.0.", hosts_.size() + 1);
  return *hosts_.emplace_back(
      std::make_unique<ProgramHost>(world_, network_, name, ip));
}

void ComponentSwarm::AddVictim(ProgramHost& host) {
  FaultInjector::Victim victim{.host = &host,
                               .start = [&host] { host.Supervise(); }};
  if (host.factory) victim.process = [&host] { return host.process(); };
  injector_.Add(std::move(victim));
  host.Supervise();
}

void ComponentSwarm::Recurring(const char* knob,
                               std::function<void(io::Random&)> event) {
  Recur(world_, plan_.at(knob), world_.NewRandom(absl::StrCat("work ", knob)),
        working_, std::move(event));
}

void ComponentSwarm::RunFaults() {
  network_.SetOptions(FaultInjector::NetworkOf(plan_));
  injector_.Begin();
  world_.RunFor(std::chrono::milliseconds(plan_.at("fault-phase-ms")));
  *working_ = false;
  network_.SetOptions({});
  injector_.End();
  injector_.AwaitDisks();
}

void ComponentSwarm::Isolate(const Host& host) {
  for (const auto& other : hosts_) {
    if (other.get() == &host) continue;
    network_.Cut(host.ip(), other->ip());
    network_.Cut(other->ip(), host.ip());
  }
}

void ComponentSwarm::Await(absl::string_view what, io::Duration bound,
                           const std::function<std::string()>& missing) {
  // Polling costs less than a check after each event.
  constexpr io::Duration kPoll = 50ms;
  const io::Instant deadline = world_.now() + bound;
  while (!world_.failure()) {
    const std::string wrong = missing();
    if (wrong.empty()) return;
    if (world_.now() >= deadline) {
      return world_.FailStuck(
          absl::StrCat("not within ", bound / 1ms, " ms: ", what, "; ", wrong));
    }
    world_.RunFor(kPoll);
  }
}

}  // namespace quorate::sim
