#include "core/master/state/packed_task.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

namespace quorate::master {
namespace {

// The statuses have the task's own agent, no agent and another agent.
mesos::v1::Task Example() {
  mesos::v1::Task task;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
      R"(name: "web" task_id { value: "t" } framework_id { value: "f" }
         agent_id { value: "a" } state: TASK_RUNNING user: "www"
         labels { labels { key: "k" value: "v" } }
         limits { key: "cpus" value { value: 2 } }
         status_update_state: TASK_STARTING status_update_uuid: "u"
         statuses { task_id { value: "t" } state: TASK_STAGING
                    agent_id { value: "a" } }
         statuses { task_id { value: "t" } state: TASK_STARTING }
         statuses { task_id { value: "" } state: TASK_RUNNING
                    agent_id { value: "b" } healthy: true })",
      &task));
  return task;
}

PackedTask PackedExample() {
  mesos::v1::Task task = Example();
  return PackedTask("t", std::make_shared<std::string>("f"),
                    std::make_shared<std::string>("a"), &task);
}

std::string TextOf(const PackedTask& packed) {
  mesos::v1::Task task = Example();  // To be replaced.
  packed.Unpack(&task);
  return task.DebugString();
}

TEST(PackedTaskTest, KeepsEveryFieldThroughEditsAndCopies) {
  PackedTask packed = PackedExample();
  const PackedTask copy = packed;
  packed.set_state(mesos::v1::TASK_FAILED);
  packed.Edit([](mesos::v1::Task& task) { task.clear_labels(); });
  mesos::v1::Task expected = Example();
  EXPECT_EQ(TextOf(copy), expected.DebugString());
  expected.set_state(mesos::v1::TASK_FAILED);
  expected.clear_labels();
  EXPECT_EQ(TextOf(packed), expected.DebugString());
}

TEST(PackedTaskTest, StillServesAsAMessage) {
  PackedTask packed = PackedExample();
  EXPECT_EQ(packed.statuses_size(), 3);
  packed.mutable_agent_id()->set_value("c");
  EXPECT_EQ(packed.agent(), "c");
  const mesos::v1::Task& message = packed;
  packed.set_state(mesos::v1::TASK_FAILED);
  packed.Edit([](mesos::v1::Task& task) { task.set_user("root"); });
  EXPECT_EQ(message.state(), mesos::v1::TASK_FAILED);
  EXPECT_EQ(message.user(), "root");
  EXPECT_EQ(TextOf(PackedTask(packed)), message.DebugString());
  packed = Example();
  EXPECT_EQ(TextOf(packed), Example().DebugString());
}

TEST(PackedTaskTest, StillHasTheAddressAndTheMethodsOfAMessage) {
  PackedTask packed = PackedExample();
  std::string bytes;
  ASSERT_TRUE(packed.SerializePartialToString(&bytes));
  PackedTask other;
  mesos::v1::Task* address = &other;
  ASSERT_TRUE(address->ParsePartialFromString(bytes));
  EXPECT_EQ(TextOf(other), TextOf(PackedExample()));
  other.Clear();
  packed.Swap(&other);
  EXPECT_EQ(packed.id(), "");
  EXPECT_EQ(other.id(), PackedExample().id());
}

TEST(PackedTaskTest, IsStillPassedAsAMessage) {
  using mesos::v1::Task;
  PackedTask packed = PackedExample();
  [](Task& task) { task.set_name("db"); }(packed);
  [](Task task) { task.clear_name(); }(packed);
  EXPECT_EQ([](const Task& task) { return task.name(); }(packed), "db");
  const google::protobuf::Message& any = std::as_const(packed);
  EXPECT_EQ(any.DebugString(), TextOf(packed));
  Task assigned;
  assigned = PackedTask(packed);
  EXPECT_EQ(assigned.name(), "db");
#ifdef __clang__
  EXPECT_EQ([](Task&& task) { return task.name(); }(std::move(packed)), "db");
#endif
}

}  // namespace
}  // namespace quorate::master
