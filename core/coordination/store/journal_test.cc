#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/testing/fakes.h"
#include "core/coordination/store/journal.pb.h"
#include "core/coordination/store/replay.h"
#include "core/coordination/store/writer.h"
#include "io/random.h"

namespace quorate::store {
namespace {

// Keeps all records, and completes an append when the test says so.
class FakeJournal final : public Journal {
 public:
  const Replay& replay() const override { return replay_; }
  void Append(std::string record, OnAppended done) override {
    ASSERT_FALSE(in_flight.has_value());
    in_flight.emplace(std::move(record), std::move(done));
  }
  bool Confirm(std::function<void()> done) override {
    if (can_confirm) confirming = std::move(done);
    return can_confirm;
  }
  void Truncate(uint64_t position) override { base = position; }

  bool Complete() {
    if (!in_flight) return false;
    const auto [record, done] = *std::exchange(in_flight, std::nullopt);
    records.push_back(record);
    EXPECT_TRUE(replay_.Apply(record).ok());
    done(records.size() - 1);
    return true;
  }

  Replay ReplayFrom(size_t first) const {
    Replay replay;
    for (size_t i = first; i < records.size(); ++i) {
      EXPECT_TRUE(replay.Apply(records[i]).ok());
    }
    return replay;
  }

  std::vector<std::string> records;
  uint64_t base = 0;
  bool can_confirm = false;
  std::function<void()> confirming;
  std::optional<std::pair<std::string, OnAppended>> in_flight;

 private:
  Replay replay_;
};

class JournalTest : public testing::Test {
 protected:
  JournalTest() { BeginTerm(); }

  // Drops the append in flight, as a crash may.
  void BeginTerm() {
    journal_.in_flight.reset();
    writer_.emplace(clock_, journal_,
                    WriterOptions{.framework = "Cron",
                                  .leader_name = "a:1",
                                  .leader_endpoint = "10.0.0.1:1",
                                  .max_record_bytes = 200,
                                  .snapshot_slack_bytes = 4000},
                    counters_);
  }

  void Put(const std::string& key, const std::string& value,
           std::function<void()> on_durable = nullptr) {
    Transaction change;
    change.Put(key, value);
    writer_->Commit(std::move(change), std::move(on_durable));
  }

  bool Step() {
    clock_.Run();
    return journal_.Complete();
  }
  void Drain() {
    while (Step()) {
    }
  }

  http::testing::FakeClock clock_;
  FakeJournal journal_;
  WriterCounters counters_;
  std::optional<Writer> writer_;
};

TEST_F(JournalTest, BarriersShareAConfirmationThatBeginsAfterThem) {
  journal_.can_confirm = true;
  writer_->Commit({}, nullptr);
  Drain();
  ASSERT_EQ(journal_.records.size(), 1u) << "a term begins with a record";
  std::string order;
  writer_->Commit({}, [&] { order += "a"; });
  writer_->Commit({}, [&] { order += "b"; });
  clock_.Run();
  writer_->Commit({}, [&] { order += "c"; });
  EXPECT_EQ(order, "");
  std::exchange(journal_.confirming, nullptr)();
  EXPECT_EQ(order, "ab");
  clock_.Run();
  Put("key", "1", [&] { order += "d"; });
  EXPECT_FALSE(Step());
  std::exchange(journal_.confirming, nullptr)();
  Drain();
  EXPECT_EQ(order, "abcd");
  EXPECT_EQ(counters_.confirmations, 2u);
  EXPECT_EQ(journal_.records.size(), 2u);
}

TEST_F(JournalTest, WaitingCommitsShareOneRecordAndCompleteInOrder) {
  std::string order;
  Put("a", "1", [&] { order += "a"; });
  clock_.Run();
  Put("b", "1", [&] { order += "b"; });
  Put("b", "2", [&] { order += "c"; });
  writer_->Commit({}, [&] { order += "d"; });
  EXPECT_EQ(writer_->pending_bytes(), 6u);
  EXPECT_EQ(writer_->state(), State());
  ASSERT_TRUE(Step());
  EXPECT_EQ(order, "a");
  Drain();
  EXPECT_EQ(order, "abcd");
  EXPECT_EQ(journal_.records.size(), 2u);
  EXPECT_EQ(writer_->state(), (State{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(writer_->pending_bytes(), 0u);
}

TEST_F(JournalTest, ALargeTransactionIsInvisibleUntilItsLastRecord) {
  Put("large", std::string(1000, 'x'), [] { ADD_FAILURE(); });
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(Step());
  EXPECT_EQ(writer_->state(), State());
  BeginTerm();
  Put("small", "1");
  Drain();
  EXPECT_EQ(journal_.ReplayFrom(0).state(), (State{{"small", "1"}}));
}

TEST_F(JournalTest, ReplayFromAnyPointBelowTheTruncationGivesTheState) {
  io::SeededRandom random(1);
  for (int step = 0; step < 1500; ++step) {
    Transaction change;
    for (uint64_t i = random.Below(3); i > 0; --i) {
      const std::string key = absl::StrCat("k", random.Below(30));
      change.Put(key, std::string(random.Below(150), 'a' + step % 26));
      if (random.Below(4) == 0) change.Delete(key);
    }
    writer_->Commit(std::move(change), nullptr);
    for (uint64_t i = random.Below(8); i > 0; --i) Step();
    if (random.Below(40) == 0) BeginTerm();
    const Replay replay = journal_.ReplayFrom(
        journal_.base - random.Below(std::min<uint64_t>(journal_.base, 9) + 1));
    ASSERT_EQ(replay.state(), writer_->state()) << step;
    ASSERT_TRUE(replay.Verify("Cron").ok()) << step;
  }
  EXPECT_GT(counters_.snapshots, 10u);
}

TEST_F(JournalTest, TheJournalStaysProportionalToTheState) {
  for (int i = 0; i < 2000; ++i) {
    Put(absl::StrCat("k", i % 10), absl::StrCat(i));
    Drain();
    ASSERT_LT(journal_.records.size() - journal_.base, 12u);
  }
  EXPECT_LT(journal_.records.size(), 2600u);
}

TEST_F(JournalTest, DetectsMissingRecordsAndForeignState) {
  Put("a", "1");
  Drain();
  Put("b", std::string(500, 'x'));
  Drain();
  EXPECT_TRUE(absl::IsDataLoss(journal_.ReplayFrom(1).Verify("Cron")));
  EXPECT_TRUE(absl::StrContains(
      journal_.ReplayFrom(0).Verify("Marathon").message(), "belongs to Cron"));
  Replay gap;
  ASSERT_TRUE(gap.Apply(journal_.records[1]).ok());
  EXPECT_TRUE(absl::IsDataLoss(gap.Apply(journal_.records[3])));
  EXPECT_TRUE(absl::IsDataLoss(Replay().Apply("not a record")));
}

TEST(Replay, RefusesANewerFormat) {
  Record record;
  record.set_format(kFormat + 1);
  EXPECT_TRUE(
      absl::IsFailedPrecondition(Replay().Apply(record.SerializeAsString())));
}

TEST_F(JournalTest, Format1StaysReadable) {
  Put("key", "value");
  Drain();
  const std::string stored = absl::HexStringToBytes(
      "08011000180022300a0c0a036b6579120576616c75651151f54a97d40c93de1a0443726f"
      "6e22110a03613a31120a31302e302e302e313a31");
  EXPECT_EQ(absl::BytesToHexString(journal_.records[0]),
            absl::BytesToHexString(stored));
  Replay replay;
  ASSERT_TRUE(replay.Apply(stored).ok());
  EXPECT_TRUE(replay.Verify("Cron").ok());
  EXPECT_EQ(replay.state(), (State{{"key", "value"}}));
  EXPECT_EQ(replay.leader_name(), "a:1");
}

}  // namespace
}  // namespace quorate::store
