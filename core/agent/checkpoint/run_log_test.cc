#include "core/agent/checkpoint/run_log.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/protocol/work_dir/records.h"

namespace quorate::agent {
namespace {

// Includes the executor, as the first record of a log does.
std::string TaskRecord(const std::string& id) {
  RunRecord record;
  record.mutable_executor()->mutable_info()->mutable_executor_id()->set_value(
      "e");
  record.mutable_executor()->set_generated(true);
  record.mutable_task()->set_name(id);
  record.mutable_task()->mutable_task_id()->set_value(id);
  record.mutable_task()->mutable_agent_id()->set_value("S0");
  return EncodeRecord(record);
}

// The agent may have adopted the task from the executor, without a record.
TEST(ShortRunLogTest, OmitsUpdatesOfUnrecordedTasks) {
  RunRecord stray;
  stray.set_task_id("gone");
  stray.mutable_update()->set_acknowledged_uuid("u");
  const auto shorter =
      ShortRunLog(absl::StrCat(TaskRecord("t"), EncodeRecord(stray)));
  ASSERT_TRUE(shorter.ok()) << shorter.status();
  EXPECT_EQ(*shorter, *ShortRunLog(TaskRecord("t")));
  RecoveredExecutor run;
  size_t valid_bytes = 0;
  ASSERT_TRUE(ReadRunLog(*shorter, &run, &valid_bytes).ok());
  EXPECT_EQ(run.tasks.size(), 1u);
  EXPECT_EQ(run.tasks.count("t"), 1u);
}

// Compaction must not discard records that it cannot read.
TEST(ShortRunLogTest, RejectsAFileThatIsNotARunLog) {
  std::string damaged = absl::StrCat(TaskRecord("t"), TaskRecord("u"));
  damaged[damaged.size() / 4] ^= 1;
  // Intact records of another kind: the first has no task where one should be,
  // the second no executor.
  mesos::v1::Label no_task, no_executor;
  no_task.set_key("");
  no_task.set_value("\x0f");
  no_executor.set_key("\x0f");
  for (const std::string& log :
       {damaged, EncodeRecord(no_task), EncodeRecord(no_executor)}) {
    const auto shorter = ShortRunLog(log);
    EXPECT_TRUE(absl::IsDataLoss(shorter.status())) << shorter.status();
  }
}

}  // namespace
}  // namespace quorate::agent
