// Each checker of tasks, resources, updates, agents and queues sees what it is
// there for, and nothing in what is right.

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/agent/state/model.h"
#include "core/coordination/registry/registrar.h"
#include "core/coordination/registry/registry.pb.h"
#include "core/master/state/cluster.h"
#include "gtest/gtest.h"
#include "sim/checkers/cluster/admission.h"
#include "sim/checkers/cluster/framework_ends.h"
#include "sim/checkers/cluster/queue_bounds.h"
#include "sim/checkers/cluster/resource_accounting.h"
#include "sim/checkers/cluster/task_truth.h"
#include "sim/checkers/cluster/update_delivery.h"
#include "sim/checkers/testing/verdict.h"
#include "sim/world/containers.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using std::chrono::seconds;

constexpr int kFailed = 1 << 8;  // exit 1, as wait(2) has it
constexpr int kKilled = 9;

TEST(TaskTruthTest, ATaskThatIsLeftAlone) {
  EXPECT_EQ(Verdict<TaskTruth>([](TaskTruth& c) {
              c.Asked("f", "t");
              c.Reported("f", "t", "TASK_STARTING");
              c.Started("c1", "f", "t");
              c.Reported("f", "t", "TASK_RUNNING");
              c.Reported("f", "t", "TASK_UNREACHABLE");
              c.Reported("f", "t", "TASK_RUNNING");
              c.Ended("c1", 0);
              c.Reported("f", "t", "TASK_FINISHED");
              // Another framework's task of the same name.
              c.Asked("g", "t");
              c.Started("c2", "g", "t");
              c.Ended("c2", kFailed);
              c.Reported("g", "t", "TASK_FAILED");
            }),
            "");
}

TEST(TaskTruthTest, StartedAsOftenAsItWasAskedFor) {
  const auto started_twice = [](bool asked_twice) {
    return Verdict<TaskTruth>([asked_twice](TaskTruth& c) {
      c.Asked("f", "t");
      c.Started("c1", "f", "t");
      c.Ended("c1", 0);
      c.Reported("f", "t", "TASK_FINISHED");
      if (asked_twice) c.Asked("f", "t");
      c.Started("c2", "f", "t");
    });
  };
  EXPECT_NE(started_twice(false), "");
  EXPECT_EQ(started_twice(true), "");
  EXPECT_NE(Verdict<TaskTruth>([](TaskTruth& c) { c.Started("c1", "f", "t"); }),
            "");
}

TEST(TaskTruthTest, AnEndedTaskMustNotStart) {
  for (const char* state : {"TASK_LOST", "TASK_DROPPED", "TASK_KILLED"}) {
    const auto started_late = [state](bool asked_again) {
      return Verdict<TaskTruth>([&](TaskTruth& c) {
        c.Asked("f", "t");
        c.Reported("f", "t", state);
        if (asked_again) c.Asked("f", "t");
        c.Started("c1", "f", "t");
      });
    };
    EXPECT_NE(started_late(false), "") << state;
    EXPECT_EQ(started_late(true), "") << state;
  }
}

TEST(TaskTruthTest, EveryLaunchGetsAnUpdate) {
  World world(1);
  TaskTruth c(world);
  c.Asked("f", "t");
  EXPECT_EQ(c.Unsettled(), "no outcome was reported for t; ");
  c.Reported("f", "t", "TASK_STAGING");
  EXPECT_EQ(c.Unsettled(), "no outcome was reported for t but TASK_STAGING; ");
  c.Reported("f", "t", "TASK_LOST");
  EXPECT_EQ(c.Unsettled(), "");
  c.Asked("f", "t");
  EXPECT_NE(c.Unsettled(), "");
  c.FrameworkRemoved("f");
  EXPECT_EQ(c.Unsettled(), "");
  // Its framework does not know yet that it was removed.
  c.Asked("f", "v");
  EXPECT_EQ(c.Unsettled(), "");
  // What was only wanted to end was never asked for.
  c.KillWanted("f", "u");
  EXPECT_EQ(c.Unsettled(), "");
}

TEST(TaskTruthTest, TasksOfAnAgentThatIsGoneAreKilled) {
  const auto killed = [](const char* gone) {
    return Verdict<TaskTruth>([gone](TaskTruth& c) {
      c.Asked("f", "t");
      c.Asked("f", "u");
      c.Started("c1", "f", "t", "agent0");
      c.AgentGone(gone);
      c.Reported("f", "t", "TASK_GONE_BY_OPERATOR");
      // It was on its way.
      c.Started("c2", "f", "u", "agent0");
      c.Ended("c1", kKilled);
      c.Ended("c2", kKilled);
    });
  };
  EXPECT_EQ(killed("agent0"), "");
  EXPECT_NE(killed("agent1"), "");
  EXPECT_NE(Verdict<TaskTruth>([](TaskTruth& c) {
              c.AgentGone("agent0");
              c.AgentBegins("agent0");
              c.Asked("f", "t");
              c.Started("c1", "f", "t", "agent0");
              c.Ended("c1", kKilled);
            }),
            "");
}

TEST(TaskTruthTest, ALaunchMayReachAnAgentThatIsGone) {
  const auto started = [](const char* gone) {
    return Verdict<TaskTruth>([gone](TaskTruth& c) {
      c.Asked("f", "t");
      c.AgentGone(gone);
      c.Reported("f", "t", "TASK_GONE_BY_OPERATOR");
      c.Started("c1", "f", "t", "agent0");
    });
  };
  EXPECT_EQ(started("agent0"), "");
  EXPECT_NE(started("agent1"), "");
}

TEST(TaskTruthTest, AnAgentThatIsShutDownMayBeGoneBeforeItsTasks) {
  const auto reported = [](const char* shut_down) {
    return Verdict<TaskTruth>([shut_down](TaskTruth& c) {
      c.Asked("f", "t");
      c.Started("c1", "f", "t", "agent0");
      c.AgentGone(shut_down);
      c.Reported("f", "t", "TASK_GONE");
    });
  };
  EXPECT_EQ(reported("agent0"), "");
  EXPECT_NE(reported("agent1"), "");
}

TEST(TaskTruthTest, TasksOfRemovedFrameworksAndGoneAgentsMustEnd) {
  World world(1);
  TaskTruth c(world);
  for (const char* framework : {"f", "g"}) {
    c.Asked(framework, "t");
    c.Started(framework, framework, "t", "agent0");
    c.Reported(framework, "t", "TASK_RUNNING");
  }
  EXPECT_EQ(c.Unsettled(), "");
  c.FrameworkRemoved("f");
  EXPECT_NE(c.Unsettled(), "");
  c.Ended("f", kKilled);
  EXPECT_EQ(c.Unsettled(), "");
  c.AgentGone("agent0");
  c.Reported("g", "t", "TASK_GONE_BY_OPERATOR");
  c.AgentBegins("agent0");
  EXPECT_NE(c.Unsettled(), "");
  c.Ended("g", kKilled);
  EXPECT_EQ(c.Unsettled(), "");
  EXPECT_EQ(world.failure(), std::nullopt);
}

TEST(TaskTruthTest, TheEndOfARunningTaskMustBeReported) {
  World world(1);
  TaskTruth c(world);
  c.Asked("f", "t");
  c.Started("c1", "f", "t");
  c.Reported("f", "t", "TASK_RUNNING");
  EXPECT_EQ(c.Unsettled(), "");
  c.Ended("c1", std::nullopt);
  EXPECT_NE(c.Unsettled(), "");
  c.Reported("f", "t", "TASK_FAILED");
  EXPECT_EQ(c.Unsettled(), "");
}

TEST(TaskTruthTest, ARemovedFrameworkMayLoseItsTasks) {
  World world(1);
  TaskTruth c(world);
  c.Asked("f", "t");
  c.Started("c1", "f", "t");
  c.Reported("f", "t", "TASK_RUNNING");
  c.FrameworkRemoved("f");
  c.Ended("c1", kKilled);
  EXPECT_EQ(world.failure(), std::nullopt);
  EXPECT_EQ(c.Unsettled(), "");
  // What was sent before that, and arrives after.
  c.Reported("f", "t", "TASK_RUNNING");
  EXPECT_EQ(c.Unsettled(), "");
}

TEST(TaskTruthTest, AnUnrequestedKillIsAViolation) {
  const auto killed = [](bool wanted) {
    return Verdict<TaskTruth>([wanted](TaskTruth& c) {
      c.Asked("f", "t");
      c.Started("c1", "f", "t");
      if (wanted) c.KillWanted("f", "t");
      c.Ended("c1", kKilled);
    });
  };
  EXPECT_NE(killed(false), "");
  EXPECT_EQ(killed(true), "");
  // With the power of its machine.
  EXPECT_EQ(Verdict<TaskTruth>([](TaskTruth& c) {
              c.Asked("f", "t");
              c.Started("c1", "f", "t");
              c.Ended("c1", std::nullopt);
              c.Reported("f", "t", "TASK_LOST");
            }),
            "");
}

TEST(TaskTruthTest, ToleratesTheEndOfATaskThatHadAFault) {
  const auto killed = [](const char* host, const char* container) {
    World world(1);
    TaskTruth c(world);
    c.Asked("f", "t");
    c.Started(container, "f", "t", host);
    world.Took(Fault::kContainerKilled, ContainerName("agent0", "c1"));
    c.Ended(container, kKilled);
    return world.failure().value_or("");
  };
  EXPECT_EQ(killed("agent0", "c1"), "");
  EXPECT_NE(killed("agent0", "c2"), "");
  EXPECT_NE(killed("agent1", "c1"), "");
}

TEST(TaskTruthTest, ToleratesTheEndOfOlderTasksAfterADiskLoss) {
  const auto killed = [](const char* before, const char* after) {
    World world(1);
    TaskTruth c(world);
    c.DiskReplaced(before);
    world.RunFor(std::chrono::seconds(1));
    c.Asked("f", "t");
    c.DiskReplaced(after);
    c.Started("c1", "f", "t", "agent0");
    c.Ended("c1", kKilled);
    return world.failure().value_or("");
  };
  EXPECT_EQ(killed("agent1", "agent0"), "");
  EXPECT_NE(killed("agent0", "agent1"), "");
}

TEST(TaskTruthTest, OnlyADiskThatKnewAnIdMayReportItsFormerTask) {
  const auto reported = [](bool replaced_later) {
    World world(1);
    TaskTruth c(world);
    c.DiskReplaced("agent0");
    world.RunFor(std::chrono::seconds(1));
    c.Asked("f", "t");
    if (replaced_later) c.DiskReplaced("agent0");
    c.Asked("f", "t");
    c.Started("c1", "f", "t", "agent1");
    c.Reported("f", "t", "TASK_FAILED");
    return world.failure().value_or("");
  };
  EXPECT_EQ(reported(true), "");
  EXPECT_NE(reported(false), "");
}

TEST(TaskTruthTest, AFalseUpdateIsAViolation) {
  const auto reported = [](const std::string& state) {
    return Verdict<TaskTruth>([&state](TaskTruth& c) {
      c.Asked("f", "t");
      c.Started("c1", "f", "t");
      c.Reported("f", "t", state);
    });
  };
  EXPECT_EQ(reported("TASK_RUNNING"), "");
  for (const char* state : {"TASK_FINISHED", "TASK_FAILED", "TASK_LOST",
                            "TASK_UNKNOWN", "TASK_GONE"}) {
    EXPECT_NE(reported(state), "") << state;
  }
  EXPECT_NE(Verdict<TaskTruth>(
                [](TaskTruth& c) { c.Reported("f", "t", "TASK_RUNNING"); }),
            "");
  EXPECT_NE(Verdict<TaskTruth>([](TaskTruth& c) {
              c.Asked("f", "t");
              c.Started("c1", "f", "t");
              c.Ended("c1", kFailed);
              c.Reported("f", "t", "TASK_FINISHED");
            }),
            "");
}

Resources Parse(absl::string_view text) { return *Resources::ParseText(text); }

std::string AccountsVerdict(const Accounts& accounts) {
  return Verdict<ResourceAccounting>(
      [&](ResourceAccounting& c) { c.Check("master0", accounts); });
}

TEST(ResourceAccountingTest, NothingIsGivenAwayTwice) {
  Accounts accounts{.agent = "a", .total = Parse("cpus:4;mem:100;ports:[1-9]")};
  EXPECT_EQ(AccountsVerdict(accounts), "");
  accounts.held["task f t"] = Parse("cpus:3;ports:[1-5]");
  accounts.held["offer 1"] = Parse("cpus:1;ports:[6-9]");
  EXPECT_EQ(AccountsVerdict(accounts), "");
  accounts.held["offer 2"] = Parse("cpus:0.001");
  EXPECT_NE(AccountsVerdict(accounts), "");
  // A sum would say that ports 1 to 5 are in use, which they may be.
  accounts.held["offer 2"] = Parse("ports:[5-5]");
  EXPECT_NE(AccountsVerdict(accounts), "");
  accounts.held["offer 2"] = Parse("disk:1");
  EXPECT_NE(AccountsVerdict(accounts), "");
}

TEST(ResourceAccountingTest, WhatIsMissingIsAViolation) {
  Accounts accounts{.agent = "a", .total = Parse("cpus:4")};
  accounts.wrong = "task f t is there and not known; ";
  EXPECT_NE(AccountsVerdict(accounts), "");
}

// An agent that holds a task of unreadable resources.
TEST(ResourceAccountingTest, WhatCannotBeReadIsAViolation) {
  agent::Workload workload;
  mesos::v1::FrameworkInfo info;
  info.mutable_id()->set_value("f");
  agent::Framework& framework = workload.AddFramework(info);
  auto executor = std::make_unique<agent::Executor>();
  executor->run = std::make_shared<agent::Run>(agent::Run{"a", "f", "e", "c"});
  executor->generated = true;
  executor->state = agent::Executor::State::kRunning;
  mesos::v1::Resource& resource = *executor->tasks["t"].info.add_resources();
  resource.set_name("cpus");
  resource.set_type(mesos::v1::Value::SCALAR);
  resource.mutable_scalar()->set_value(-1);
  framework.executors["e"] = std::move(executor);
  EXPECT_NE(AccountsVerdict(AccountsOf("a", Parse("cpus:4"), workload)), "");
}

// What is ended with its framework belongs to others already, but has to end.
TEST(ResourceAccountingTest, OfAFrameworkThatWasRemoved) {
  agent::Workload workload;
  mesos::v1::FrameworkInfo info;
  info.mutable_id()->set_value("f");
  agent::Framework& framework = workload.AddFramework(info);
  auto executor = std::make_unique<agent::Executor>();
  executor->run = std::make_shared<agent::Run>(agent::Run{"a", "f", "e", "c"});
  executor->generated = true;
  executor->state = agent::Executor::State::kRunning;
  Parse("cpus:5").ToProto(executor->tasks["t"].info.mutable_resources());
  framework.executors["e"] = std::move(executor);
  const auto accounts = [&] {
    return AccountsOf("a", Parse("cpus:4"), workload);
  };
  EXPECT_NE(AccountsVerdict(accounts()), "");
  framework.terminating = true;
  EXPECT_EQ(AccountsVerdict(accounts()), "");
  const Accounts master{.agent = "a", .total = Parse("cpus:4")};
  EXPECT_NE(ResourceAccounting::Differences(master, accounts()), "");
}

TEST(ResourceAccountingTest, Conservation) {
  Accounts master{.agent = "a", .total = Parse("cpus:4")};
  Accounts agent = master;
  master.held["task f t"] = agent.held["task f t"] = Parse("cpus:1");
  // Of no concern to the agent.
  master.held["offer 1"] = Parse("cpus:3");
  EXPECT_EQ(ResourceAccounting::Differences(master, agent), "");
  agent.held["task f u"] = Parse("cpus:1");
  EXPECT_NE(ResourceAccounting::Differences(master, agent), "");
  master.held["task f u"] = Parse("cpus:2");
  EXPECT_NE(ResourceAccounting::Differences(master, agent), "");
  master.held["task f u"] = Parse("cpus:1");
  EXPECT_EQ(ResourceAccounting::Differences(master, agent), "");
  agent.total = Parse("cpus:5");
  EXPECT_NE(ResourceAccounting::Differences(master, agent), "");
}

using Delivery = UpdateDelivery;

TEST(UpdateDeliveryTest, InOrderAndAtLeastOnce) {
  World world(1);
  Delivery c(world);
  c.Taken("a", "f", "t", "1", true);
  c.Taken("a", "f", "t", "2", true);
  EXPECT_NE(c.Undelivered(), "");
  c.Delivered("a", "f", "t", "1");
  // A restarted agent takes again what it finds, and repeats.
  c.Taken("a", "f", "t", "1", true);
  c.Delivered("a", "f", "t", "1");
  c.Delivered("a", "f", "t", "2");
  c.Delivered("a", "f", "t", "1");
  EXPECT_EQ(c.Undelivered(), "");
  EXPECT_EQ(world.failure(), std::nullopt);
  EXPECT_EQ(c.delivered(), 2u);
}

TEST(UpdateDeliveryTest, NothingIsLeftOutNorMadeUp) {
  EXPECT_NE(Verdict<Delivery>([](Delivery& c) {
              c.Taken("a", "f", "t", "1", true);
              c.Taken("a", "f", "t", "2", true);
              c.Delivered("a", "f", "t", "2");
            }),
            "");
  EXPECT_NE(
      Verdict<Delivery>([](Delivery& c) { c.Delivered("a", "f", "t", "1"); }),
      "");
  // Another task's.
  EXPECT_NE(Verdict<Delivery>([](Delivery& c) {
              c.Taken("a", "f", "t", "1", true);
              c.Delivered("a", "f", "u", "1");
            }),
            "");
}

TEST(UpdateDeliveryTest, WhatIsNotDurableMayBeSkipped) {
  EXPECT_EQ(Verdict<Delivery>([](Delivery& c) {
              c.Taken("a", "f", "t", "1", false);
              c.Taken("a", "f", "t", "2", false);
              c.Delivered("a", "f", "t", "2");
            }),
            "");
}

TEST(UpdateDeliveryTest, WhatMayBeLost) {
  World world(1);
  Delivery c(world);
  c.Taken("a", "f", "t", "1", false);
  c.Taken("b", "f", "u", "2", true);
  c.Taken("b", "g", "v", "3", true);
  EXPECT_NE(c.Undelivered(), "");
  c.Forgotten("b");
  EXPECT_EQ(c.Undelivered(), "");
  c.Taken("a", "g", "w", "4", true);
  EXPECT_NE(c.Undelivered(), "");
  c.FrameworkRemoved("g");
  EXPECT_EQ(c.Undelivered(), "");
  c.Taken("a", "g", "x", "5", true);
  EXPECT_EQ(c.Undelivered(), "");
}

registry::RegistryState StateWith(const char* field, const std::string& id) {
  registry::Snapshot part;
  registry::Registry& registry = *part.mutable_registry();
  if (std::string(field) == "admitted") {
    registry.add_admitted()->mutable_info()->mutable_id()->set_value(id);
    registry.mutable_admitted(0)->mutable_info()->set_hostname("h");
  } else if (std::string(field) == "unreachable") {
    auto& unreachable = *registry.add_unreachable();
    unreachable.mutable_id()->set_value(id);
    unreachable.mutable_timestamp()->set_nanoseconds(1);
  } else {
    auto& gone = *registry.add_gone();
    gone.mutable_id()->set_value(id);
    gone.mutable_timestamp()->set_nanoseconds(1);
  }
  registry::RegistryState state;
  state.Add(part);
  return state;
}

TEST(AdmissionTest, OnlyTheAdmittedAreRegistered) {
  EXPECT_EQ(Verdict<Admission>([](Admission& c) {
              c.Registered("m", "a", StateWith("admitted", "a"));
            }),
            "");
  EXPECT_NE(Verdict<Admission>([](Admission& c) {
              c.Registered("m", "a", StateWith("admitted", "b"));
            }),
            "");
}

TEST(AdmissionTest, TheGoneStayGone) {
  EXPECT_NE(Verdict<Admission>([](Admission& c) {
              c.Committed(StateWith("gone", "a"));
              c.Registered("m", "a", StateWith("admitted", "a"));
            }),
            "");
}

TEST(AdmissionTest, UnreachableByACommittedEntryOnly) {
  EXPECT_NE(Verdict<Admission>([](Admission& c) { c.Unreachable("m", "a"); }),
            "");
  EXPECT_EQ(Verdict<Admission>([](Admission& c) {
              c.Committed(StateWith("unreachable", "a"));
              c.Committed(StateWith("admitted", "a"));
              // The notification arrives late.
              c.Unreachable("f", "a");
            }),
            "");
}

// However often it was unreachable before.
TEST(AdmissionTest, AnAgentIsDroppedByACommittedEntryOnly) {
  const auto dropped = [](const char* now, uint64_t next_look) {
    return Verdict<Admission>([=](Admission& c) {
      c.Committed(StateWith("unreachable", "a"));
      master::Cluster cluster;
      auto agent = std::make_unique<master::Agent>();
      agent->id = "a";
      master::Agent& added = cluster.AddAgent(std::move(agent));
      c.Check("m", 1, cluster, StateWith("admitted", "a"));
      cluster.RemoveAgent(added);
      c.Check("m", next_look, cluster, StateWith(now, "a"));
    });
  };
  EXPECT_EQ(dropped("unreachable", 1), "");
  EXPECT_NE(dropped("admitted", 1), "");
  // It leads in a new term, and its agents have not reregistered yet.
  EXPECT_EQ(dropped("admitted", 2), "");
}

TEST(AdmissionTest, GoneByACommittedEntryOnly) {
  EXPECT_NE(
      Verdict<Admission>([](Admission& c) { c.GoneByOperator("f", "a"); }), "");
  EXPECT_EQ(Verdict<Admission>([](Admission& c) {
              c.Committed(StateWith("gone", "a"));
              c.GoneByOperator("f", "a");
            }),
            "");
}

TEST(FrameworkEndsTest, TheSubscribedAreInTheRegistry) {
  const auto known = [](bool subscribed, bool in_registry) {
    return Verdict<FrameworkEnds>(
        [=](FrameworkEnds& c) { c.Known("m", "f", subscribed, in_registry); });
  };
  EXPECT_EQ(known(true, true), "");
  EXPECT_EQ(known(false, true), "");
  // Only its agents have reported it.
  EXPECT_EQ(known(false, false), "");
  EXPECT_NE(known(true, false), "");
}

TEST(FrameworkEndsTest, AReportedEndIsInTheRegistry) {
  for (bool ended : {false, true}) {
    const std::string verdict = Verdict<FrameworkEnds>([=](FrameworkEnds& c) {
      if (ended) c.Ended("f");
      c.EndReported("the operator", "f");
    });
    EXPECT_EQ(verdict.empty(), ended);
  }
}

TEST(FrameworkEndsTest, TheEndedStayEnded) {
  EXPECT_EQ(Verdict<FrameworkEnds>([](FrameworkEnds& c) {
              c.Known("m", "f", true, true);
              c.Ended("f");
              c.Known("m", "g", true, true);
            }),
            "");
  for (bool subscribed : {false, true}) {
    EXPECT_NE(Verdict<FrameworkEnds>([=](FrameworkEnds& c) {
                c.Ended("f");
                c.Known("next", "f", subscribed, true);
              }),
              "");
  }
}

// What becomes of a queue whose size is so at each second.
std::string BoundsVerdict(const std::function<size_t(int second)>& size,
                          bool fills) {
  World world(1);
  QueueBounds c(world);
  for (int second = 0; second < 1000 && !world.failure(); ++second) {
    c.Sample("m", {{"things", size(second), 1000, fills}});
    world.RunFor(seconds(1));
  }
  return world.failure().value_or("");
}

TEST(QueueBoundsTest, LimitsAndGrowth) {
  const auto saw = [](int second) { return size_t(second % 120); };
  const auto slope = [](int second) { return size_t(second); };
  const auto steep = [](int second) { return size_t(2 * second); };
  EXPECT_EQ(BoundsVerdict(saw, false), "");
  EXPECT_NE(BoundsVerdict(slope, false), "");
  EXPECT_EQ(BoundsVerdict(slope, true), "");
  EXPECT_NE(BoundsVerdict(steep, true), "");
}

}  // namespace
}  // namespace quorate::sim
