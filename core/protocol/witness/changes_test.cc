#include "core/protocol/witness/changes.h"

#include <string>

#include "gtest/gtest.h"

namespace quorate::witness {
namespace {

Change ChangeOf(uint64_t process, uint64_t mark,
                const std::string& owner = "") {
  Change change;
  change.set_process(process);
  change.set_mark(mark);
  change.set_owner(owner);
  return change;
}

TEST(ChangesTest, OnlyTheLatestChangeOfALeaderIsKept) {
  Changes known;
  EXPECT_TRUE(Add(ChangeOf(1, 5), known));
  EXPECT_FALSE(Add(ChangeOf(1, 5), known));
  EXPECT_FALSE(Add(ChangeOf(1, 4), known));
  EXPECT_TRUE(Add(ChangeOf(1, 7), known));
  ASSERT_EQ(known.changes_size(), 1);
  EXPECT_EQ(known.changes(0).mark(), 7);
}

TEST(ChangesTest, ARevertedLeaderDoesNotDisplaceItsPredecessor) {
  Changes known;
  Add(ChangeOf(1, 90), known);
  Add(ChangeOf(2, 100), known);
  EXPECT_FALSE(Add(ChangeOf(1, 90), known));
}

TEST(ChangesTest, OneOwnerCannotDisplaceAnother) {
  Changes known;
  Add(ChangeOf(1, 1), known);
  for (uint64_t i = 0; i < 100; ++i) Add(ChangeOf(i, 1, "other"), known);
  EXPECT_EQ(known.changes_size(), 1 + kLeadersPerOwner);
  EXPECT_FALSE(Add(ChangeOf(1, 1), known));
}

TEST(ChangesTest, MalformedOrLongInputIsIgnored) {
  Changes changes;
  *changes.add_changes() = ChangeOf(1, 1);
  EXPECT_EQ(Parse(changes.SerializeAsString()).changes_size(), 1);
  changes.mutable_changes(0)->set_request(std::string(kMaxTextBytes + 1, 'x'));
  EXPECT_EQ(Parse(changes.SerializeAsString()).changes_size(), 0);
  EXPECT_EQ(Parse("\xff").changes_size(), 0);
}

}  // namespace
}  // namespace quorate::witness
