#include "core/protocol/api/local_message.h"

#include <gtest/gtest.h>

#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::api {
namespace {

using mesos::v1::Labels;

TEST(LocalMessageTest, HoldsMoreThanItsRoom) {
  LocalMessage<Labels> labels;
  for (int i = 0; i < 1000; ++i) {
    labels->add_labels()->set_key(std::string(100, 'k'));
  }
  const Labels copy = *labels;
  EXPECT_EQ(copy.labels_size(), 1000);
  EXPECT_EQ(copy.SerializeAsString(), labels->SerializeAsString());
}

TEST(ReusedMessageTest, DoesNotKeepTheMemoryOfAllThatItHasRead) {
  ReusedMessage<Labels> labels;
  const size_t empty = Labels().SpaceUsedLong();
  // Each has another long label.
  for (int i = 0; i < 100; ++i) {
    Labels sent;
    for (int j = 0; j < 100; ++j) sent.add_labels()->set_key("k");
    sent.mutable_labels(i)->set_key(std::string(100'000, 'k'));
    const std::string bytes = sent.SerializeAsString();
    Labels& read = labels.Next(bytes.size());
    ASSERT_TRUE(read.ParseFromString(bytes));
    EXPECT_EQ(read.SerializeAsString(), bytes);
    EXPECT_LT(read.SpaceUsedLong(), empty + 2'000'000);
  }
}

}  // namespace
}  // namespace quorate::api
