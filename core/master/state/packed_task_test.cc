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

}  // namespace
}  // namespace quorate::master
