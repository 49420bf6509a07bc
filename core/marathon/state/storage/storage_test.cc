#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "core/coordination/store/testing/memory_store.h"
#include "core/definitions/testing/test_catalog.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/journal.h"
#include "core/marathon/state/storage/load.h"

namespace quorate::marathon {
namespace {

// The journal has one timer, which ends the turn.
class TurnClock final : public io::Clock {
 public:
  io::Instant Now() const override { return {}; }
  io::WallTime WallNow() const override { return {}; }
  void EndTurn() { std::exchange(callback_, nullptr)(); }

 private:
  uint64_t Schedule(io::Duration, std::function<void()> callback) override {
    callback_ = std::move(callback);
    return 0;
  }
  void Cancel(uint64_t) override {}

  std::function<void()> callback_;
};

class StorageTest : public testing::Test {
 protected:
  // Stores an app with one instance and its deployment, and returns the
  // instance.
  Instance StoreApp() {
    TestCatalog source;
    EXPECT_EQ(
        source.PostApp("{'id': '/a/b', 'cmd': 'run', 'healthChecks': [{}]}"),
        "ok");
    const auto change = std::make_shared<const Change>(source.last_change());
    const RunSpecPtr spec = source.catalog().FindSpec("/a/b");
    const Workload workload{
        .id = spec->id,
        .active = spec,
        .last_failure =
            TaskFailure{.message = "not UTF-8: \xff", .host_removed = true},
        .suspended = true};
    const Instance instance{
        .id = "i",
        .spec = spec,
        .agent = std::make_shared<Agent>(
            Agent{.id = "S0", .zone = "z", .attributes = {{"rack", "r1"}}}),
        .tasks = {{.id = "t",
                   .condition = Condition::kRunning,
                   .host_ports = {31000},
                   .health = {{.alive = true}}}},
        .awaits_readiness = true};
    const auto plan = std::make_shared<const DeploymentPlan>(DeploymentPlan{
        .id = "d", .change = change, .steps = Plan(Catalog(), *change)});
    journal_.SaveFrameworkId("F");
    for (const auto& [id, group] : change->groups) journal_.Save(*group.after);
    journal_.Save(*spec);
    journal_.Save(workload, source.catalog());
    journal_.Save(instance);
    journal_.Save(*plan);
    journal_.SaveStep({.plan = plan, .step = 1});
    clock_.EndTurn();
    store_.CompleteAll();
    return instance;
  }

  static absl::Status Load(const store::State& stored) {
    State state;
    return LoadState(stored, state);
  }

  TurnClock clock_;
  store::MemoryStore store_;
  Journal journal_{clock_, store_, [] {}};
};

TEST_F(StorageTest, EffectsWaitForAllEarlierWrites) {
  std::string effects;
  journal_.After([&] { effects += "a"; });
  journal_.SaveFrameworkId("1");
  clock_.EndTurn();
  journal_.After([&] { effects += "b"; });
  clock_.EndTurn();
  journal_.SaveFrameworkId("2");
  journal_.After([&] { effects += "c"; });
  clock_.EndTurn();
  EXPECT_EQ(effects, "");
  store_.CompleteOne();
  EXPECT_EQ(effects, "ab");
  EXPECT_FALSE(journal_.idle());
  store_.CompleteOne();
  EXPECT_EQ(effects, "abc");
  EXPECT_TRUE(journal_.idle());
}

TEST_F(StorageTest, LoadsWhatWasWritten) {
  const Instance written = StoreApp();
  State state;
  ASSERT_EQ(LoadState(store_.state(), state), absl::OkStatus());
  EXPECT_EQ(state.framework_id, "F");
  EXPECT_EQ(*state.catalog.FindSpec("/a/b"), *written.spec);
  EXPECT_EQ(state.catalog.version(), written.spec->version);
  const Workload& workload = *state.FindWorkload("/a/b");
  EXPECT_TRUE(workload.suspended);
  EXPECT_TRUE(workload.last_failure->host_removed);
  EXPECT_EQ(workload.last_failure->message, "not UTF-8: \xff");
  EXPECT_EQ(
      workload.instances.Count(Config::kCurrent, Availability::kUnconfirmed),
      1);
  const Instance& read = *state.FindByTask("t");
  EXPECT_EQ(*read.agent, *written.agent);
  EXPECT_EQ(read.healthy(), true);
  EXPECT_TRUE(read.awaits_readiness);
  EXPECT_EQ(state.deployments.at("d").step, 1);
  EXPECT_EQ(state.deployments.at("d").plan->steps[1][0].Name(),
            "ScaleApplication");
}

TEST_F(StorageTest, NamesADamagedRecord) {
  Instance instance = StoreApp();
  for (const auto& [key, value] : store_.state()) {
    store::State damaged = store_.state();
    damaged[key] = "\xff\xff";
    const absl::Status status = Load(damaged);
    EXPECT_TRUE(absl::IsDataLoss(status)) << key;
    EXPECT_TRUE(absl::StrContains(status.message(), key)) << status;
  }
  store::State damaged = store_.state();
  instance.tasks[0].host_ports.clear();
  damaged["instance:i"] = EncodeInstance(instance);
  EXPECT_TRUE(absl::IsDataLoss(Load(damaged)));
}

TEST_F(StorageTest, RefusesANewerFormat) {
  EXPECT_TRUE(absl::IsFailedPrecondition(Load({{"framework", "\x08\x02"}})));
}

}  // namespace
}  // namespace quorate::marathon
