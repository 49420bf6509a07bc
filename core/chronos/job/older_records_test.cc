#include "core/chronos/job/older_records.h"

#include <gtest/gtest.h>

#include "core/chronos/job/job.pb.h"

namespace quorate::chronos {
namespace {

TEST(OlderJobTest, OnlyTheJobOfAProjectLosesItsGuard) {
  JobDefinition job;
  job.add_constraints()->set_attribute("@chronos");
  job.add_constraints()->set_attribute("rack");
  ConvertOlderJob(job);
  EXPECT_EQ(job.constraints_size(), 2);
  job.set_service_task("task");
  ConvertOlderJob(job);
  ASSERT_EQ(job.constraints_size(), 1);
  EXPECT_EQ(job.constraints(0).attribute(), "rack");
}

}  // namespace
}  // namespace quorate::chronos
