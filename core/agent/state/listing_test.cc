#include "core/agent/state/listing.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskInfo;

constexpr size_t kMebibyte = 1 << 20;

// With a label of that size, which masters read, and as much data, which they
// do not.
TaskInfo MakeTask(const std::string& id, size_t bytes) {
  TaskInfo task;
  task.set_name(id);
  task.mutable_task_id()->set_value(id);
  task.mutable_agent_id()->set_value("agent");
  mesos::v1::Label& label = *task.mutable_labels()->add_labels();
  label.set_key("key");
  label.set_value(std::string(bytes, 'x'));
  task.set_data(std::string(bytes, 'x'));
  return task;
}

class ListingTest : public ::testing::Test {
 protected:
  ListingTest() {
    mesos::v1::FrameworkInfo info;
    info.mutable_id()->set_value("framework");
    info.set_user("nobody");
    info.set_name("framework");
    framework_ = &workload_.AddFramework(info);
    auto executor = std::make_unique<Executor>();
    executor->run = std::make_shared<agent::Run>(
        agent::Run{"agent", "framework", "e", "container"});
    executor->info.mutable_executor_id()->set_value("e");
    executor_ = executor.get();
    framework_->executors["e"] = std::move(executor);
  }

  // Until there is no room for another one.
  int Fill(size_t bytes) {
    int tasks = 0;
    while (true) {
      const TaskInfo task = MakeTask(absl::StrCat("t", tasks), bytes);
      if (!listing_.Admit(workload_, framework_->info, task)) return tasks;
      executor_->tasks[task.task_id().value()].info = task;
      ++tasks;
    }
  }

  wire::ReregisterAgent Written() const {
    wire::ReregisterAgent message;
    Listing::Write(workload_, [](const auto&...) { return false; }, &message);
    return message;
  }

  Workload workload_;
  Framework* framework_;
  Executor* executor_;
  Listing listing_;
};

TEST_F(ListingTest, AdmittedTasksFitIntoOneMessage) {
  EXPECT_EQ(Fill(4 * kMebibyte), kMaxListedBytes / (4 * kMebibyte) - 1);
  for (auto& [id, task] : executor_->tasks) {
    for (const auto state : {mesos::v1::TASK_STARTING, mesos::v1::TASK_RUNNING,
                             mesos::v1::TASK_FINISHED}) {
      mesos::v1::TaskStatus status;
      status.mutable_task_id()->set_value(id);
      status.set_state(state);
      status.set_message(std::string(2 * kMebibyte, 'x'));
      task.Add(std::make_shared<mesos::v1::TaskStatus>(status));
    }
  }
  const wire::ReregisterAgent message = Written();
  EXPECT_EQ(message.tasks_size(), executor_->tasks.size());
  EXPECT_LT(message.ByteSizeLong(), wire::kMaxFrameBytes - kMebibyte);
  EXPECT_EQ(message.tasks(0).statuses_size(), 3);
  EXPECT_EQ(message.tasks(1).statuses_size(), 0) << "there is no room for them";
  EXPECT_EQ(message.tasks(1).state(), mesos::v1::TASK_FINISHED);
}

TEST_F(ListingTest, EndedTasksFreeTheirRoom) {
  const int tasks = Fill(4 * kMebibyte);
  workload_.CompleteTask(*executor_, "t0");
  EXPECT_EQ(Written().tasks_size(), tasks - 1);
  const TaskInfo next = MakeTask("next", 4 * kMebibyte);
  EXPECT_TRUE(listing_.Admit(workload_, framework_->info, next));
  executor_->tasks["next"].info = next;
  EXPECT_FALSE(listing_.Admit(workload_, framework_->info, next));
}

TEST_F(ListingTest, ATaskKeepsTheUserOfItsExecutor) {
  TaskInfo task = MakeTask("t", 0);
  task.mutable_executor()->mutable_executor_id()->set_value("e");
  task.mutable_executor()->mutable_command()->set_user("eve");
  executor_->tasks["t"].info = task;
  EXPECT_EQ(Written().tasks(0).task_info().command().user(), "eve");
}

TEST_F(ListingTest, ExecutorsCountAsWell) {
  TaskInfo task = MakeTask("t", 0);
  task.mutable_executor()->mutable_executor_id()->set_value("other");
  task.mutable_executor()->set_data(std::string(kMaxListedBytes, 'x'));
  EXPECT_FALSE(listing_.Admit(workload_, framework_->info, task));
  task.mutable_executor()->set_data("small");
  EXPECT_TRUE(listing_.Admit(workload_, framework_->info, task));
}

}  // namespace
}  // namespace quorate::agent
