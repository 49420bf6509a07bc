#include "sim/checkers/cluster/one_writer.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/checkers/testing/verdict.h"

namespace quorate::sim {
namespace {

// Whether a second writer may start on `host` after `between`.
bool AdmitsSecondWriter(const std::string& host, OneWriter::Overlap overlap,
                        const std::function<void(OneWriter&)>& between) {
  return Verdict<OneWriter>([&](OneWriter& c) {
           c.Takes("rows", {"agent0", "c1", "first"}, overlap);
           c.Takes("other", {"agent0", "c2", "neighbour"}, overlap);
           between(c);
           c.Takes("rows", {host, "c3", "second"}, overlap);
         })
      .empty();
}

TEST(OneWriterTest, ASuccessorWaitsForTheEndOfItsPredecessor) {
  using enum OneWriter::Overlap;
  const auto ends = [](const char* host, const char* container) {
    return [=](OneWriter& c) { c.Ended(host, container); };
  };
  EXPECT_TRUE(AdmitsSecondWriter("agent1", kNever, ends("agent0", "c1")));
  EXPECT_FALSE(AdmitsSecondWriter("agent1", kNever, ends("agent0", "c2")));
  EXPECT_FALSE(AdmitsSecondWriter("agent1", kIfRetired, ends("agent1", "c1")));
}

TEST(OneWriterTest, OnlyAWriterOnAnotherHostCanBeGivenUp) {
  using enum OneWriter::Overlap;
  const auto retires = [](OneWriter& c) { c.AgentGone("agent0"); };
  EXPECT_TRUE(AdmitsSecondWriter("agent1", kIfRetired, retires));
  EXPECT_FALSE(AdmitsSecondWriter("agent0", kIfRetired, retires));
  EXPECT_FALSE(AdmitsSecondWriter("agent1", kNever, retires));
  EXPECT_TRUE(AdmitsSecondWriter("agent1", kGivenUp, [](OneWriter&) {}));
  EXPECT_FALSE(AdmitsSecondWriter("agent0", kGivenUp, [](OneWriter&) {}));
}

}  // namespace
}  // namespace quorate::sim
