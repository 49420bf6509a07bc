// A kind of node that Cluster does not know joins through Cluster::Add.

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "core/scheduler/scheduler.h"
#include "gtest/gtest.h"
#include "sim/cluster.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;
using Call = mesos::v1::scheduler::Call;
using Event = mesos::v1::scheduler::Event;

constexpr int kRetiredExitCode = 42;

// A framework on the scheduler driver that runs one task and kills it.
class OneTask final : public Program, public scheduler::Scheduler {
 public:
  OneTask(io::Environment& environment, const election::MasterLocation& master)
      : driver_(environment, Options(master), this) {
    driver_.Start();
  }

  bool subscribed() const { return driver_.subscribed(); }
  bool killed() const { return killed_; }

 private:
  static scheduler::DriverOptions Options(
      const election::MasterLocation& master) {
    scheduler::DriverOptions options{.master = master};
    options.framework.set_user("root");
    options.framework.set_name("one-task");
    options.framework.set_checkpoint(true);
    return options;
  }

  void OnEvent(const Event& event) override {
    if (event.has_offers() && !std::exchange(launched_, true)) {
      Launch(event.offers().offers(0));
    }
    if (!event.has_update()) return;
    const mesos::v1::TaskStatus& status = event.update().status();
    driver_.Acknowledge(status);
    killed_ |= status.state() == mesos::v1::TASK_KILLED;
    if (status.state() != mesos::v1::TASK_RUNNING) return;
    Call kill;
    kill.set_type(Call::KILL);
    *kill.mutable_kill()->mutable_task_id() = status.task_id();
    EXPECT_TRUE(driver_.Send(std::move(kill)).ok());
  }

  void Launch(const mesos::v1::Offer& offer) {
    Call call;
    call.set_type(Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    auto* operation = call.mutable_accept()->add_operations();
    operation->set_type(mesos::v1::Offer::Operation::LAUNCH);
    mesos::v1::TaskInfo* task = operation->mutable_launch()->add_task_infos();
    task->set_name("task");
    task->mutable_task_id()->set_value("task");
    *task->mutable_agent_id() = offer.agent_id();
    *task->mutable_resources() = offer.resources();
    task->mutable_command()->set_value("sleep 1000");
    EXPECT_TRUE(driver_.Send(std::move(call)).ok());
  }

  void OnSubscribed(const mesos::v1::FrameworkID&,
                    const mesos::v1::MasterInfo&) override {}
  void OnDisconnected() override {}
  void OnError(const std::string& message) override {
    ADD_FAILURE() << message;
  }

  scheduler::Driver driver_;
  bool launched_ = false;
  bool killed_ = false;
};

class OneTaskNode final : public Node {
 public:
  OneTaskNode(World& world, Network& network, Ensemble& ensemble,
              std::string name, std::string ip, election::MasterLocation master)
      : Node(world, network, ensemble, std::move(name), std::move(ip)),
        master_(std::move(master)) {}

  OneTask* role() { return static_cast<OneTask*>(program()); }

  bool MayExit(const Process::Ended& ended) override {
    return ended.code == kRetiredExitCode;
  }
  void Check() override {
    if (forbids_subscription && role()->subscribed()) {
      world().Fail("subscribed against the rule");
    }
  }
  std::string Unsettled() override {
    return running() && role()->killed() ? "" : "its task has not ended";
  }
  std::string Describe() override { return "waits for its task"; }

  bool forbids_subscription = false;

 private:
  ProgramFactory MakeFactory() override {
    return [this](io::Environment& environment) {
      return std::make_unique<OneTask>(environment, master_);
    };
  }

  election::MasterLocation master_;
};

class AddedNodeTest : public testing::Test {
 protected:
  std::string failure() const { return world.failure().value_or(""); }

  World world{1};
  Cluster cluster{world, {.agents = 1, .frameworks = 0}};
  const std::string announced_ip = cluster.UpcomingIp(0);
  OneTaskNode& node =
      cluster.Add<OneTaskNode>("added0", cluster.master_location());
};

TEST_F(AddedNodeTest, RunsTasksWithoutTrippingTheBuiltInCheckers) {
  EXPECT_EQ(node.ip(), announced_ip);
  cluster.AwaitSettled();
  ASSERT_EQ(failure(), "");
  EXPECT_TRUE(node.role()->killed());
}

TEST_F(AddedNodeTest, ItsCheckerFailsTheRun) {
  node.forbids_subscription = true;
  world.RunFor(60s);
  EXPECT_EQ(failure(), "subscribed against the rule");
}

TEST_F(AddedNodeTest, APartitionKeepsTheClusterUnsettled) {
  cluster.Cut({node}, cluster.Others(node));
  cluster.AwaitSettled();
  EXPECT_NE(failure().find("added0: its task has not ended"), std::string::npos)
      << failure();
  EXPECT_NE(failure().find("added0: waits for its task"), std::string::npos);
}

TEST_F(AddedNodeTest, RecoversFromACrashAndAPause) {
  cluster.Supervise();
  node.LosePower();
  EXPECT_TRUE(world.RunUntil([&] { return node.running(); }, 5s));
  node.Pause();
  world.RunFor(60s);
  cluster.EndDisturbances();
  cluster.AwaitSettled();
  EXPECT_EQ(failure(), "");
}

TEST_F(AddedNodeTest, OnlyTheExitsThatItDeclaresAreAccepted) {
  world.RunFor(1s);
  node.process()->Exit(kRetiredExitCode, "retired");
  EXPECT_TRUE(world.RunUntil([&] { return !node.running(); }, 60s));
  EXPECT_EQ(failure(), "");
  node.Restart();
  world.RunFor(1s);
  node.process()->Exit(1, "broken");
  world.RunFor(60s);
  EXPECT_EQ(failure(), "added0 exits with 1: broken");
}

}  // namespace
}  // namespace quorate::sim
