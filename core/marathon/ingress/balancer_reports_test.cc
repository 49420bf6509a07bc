#include "core/marathon/ingress/balancer_reports.h"

#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/testing/fakes.h"
#include "core/coordination/store/testing/memory_store.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

class BalancerReportsTest : public testing::Test {
 protected:
  // Reports `message` about /a, `count` times.
  absl::Status Put(const std::string& name, const std::string& message,
                   size_t count = 1) {
    const std::vector<std::string> items(
        count, absl::StrCat(R"({"id":"/a","message":")", message, "\"}"));
    return PutText(
        name, absl::StrCat("{\"problems\":[", absl::StrJoin(items, ","), "]}"));
  }

  absl::Status PutText(const std::string& name, const std::string& text) {
    return reports_.Put(name, json::Parse(text).value());
  }

  std::string Notes(std::vector<std::string> notes = {}) {
    reports_.AddNotes("/a", notes);
    return absl::StrJoin(notes, "|");
  }

  http::testing::FakeClock clock_;
  BalancerReports reports_{clock_};
};

TEST_F(BalancerReportsTest, AReportLastsUntilItIsReplacedOrExpires) {
  ASSERT_TRUE(Put("one", "Busy.").ok());
  ASSERT_TRUE(Put("two", "Busy.").ok());
  EXPECT_EQ(Notes(), "Busy. (Reported by one and 1 more.)");
  EXPECT_EQ(Notes({"Busy."}), "Busy.");
  clock_.Advance(std::chrono::seconds(59));
  ASSERT_TRUE(Put("two", "Busy.").ok());
  clock_.Advance(std::chrono::seconds(2));
  EXPECT_EQ(Notes(), "Busy. (Reported by two.)");
  ASSERT_TRUE(Put("two", "", /*count=*/0).ok());
  EXPECT_TRUE(reports_.empty());
}

TEST_F(BalancerReportsTest, AMalformedReportChangesNothing) {
  ASSERT_TRUE(Put("one", "Busy.").ok());
  for (const char* text :
       {"{}", "[]", R"({"problems":{}})", R"({"problems":[1]})",
        R"({"problems":[{"id":"/a"}]})"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(PutText("one", text))) << text;
  }
  EXPECT_TRUE(absl::IsInvalidArgument(Put("a\nb", "x")));
  EXPECT_TRUE(absl::IsInvalidArgument(
      Put("one", "x", BalancerReports::kMaxProblems + 1)));
  EXPECT_EQ(Notes(), "Busy. (Reported by one.)");
}

TEST_F(BalancerReportsTest, LimitsTheNumberOfBalancers) {
  for (size_t i = 0; i < BalancerReports::kMaxBalancers; ++i) {
    ASSERT_TRUE(Put(absl::StrCat(i), absl::StrCat(i)).ok());
  }
  EXPECT_TRUE(absl::IsResourceExhausted(Put("late", "x")));
  EXPECT_TRUE(Put("0", "x").ok());
  std::vector<std::string> notes;
  reports_.AddNotes("/a", notes);
  EXPECT_EQ(notes.size(), BalancerReports::kMaxNotes);
  clock_.Advance(BalancerReports::kLifetime);
  EXPECT_TRUE(Put("late", "x").ok());
}

TEST_F(BalancerReportsTest, ARetiredBalancerIsNotMissed) {
  ASSERT_TRUE(Put("one", "", /*count=*/0).ok());
  ASSERT_TRUE(reports_.Retire("one").ok());
  ASSERT_TRUE(Put("one", "", /*count=*/0).ok());
  clock_.Advance(2 * BalancerReports::kLifetime);
  EXPECT_TRUE(reports_.List().empty());
  ASSERT_TRUE(Put("one", "", /*count=*/0).ok());
  EXPECT_EQ(reports_.List().size(), 1);
}

TEST_F(BalancerReportsTest, TheNextLeaderMissesAllThatAreNotRetired) {
  const json::Value empty = json::Parse(R"({"problems":[]})").value();
  store::MemoryStore store;
  {
    BalancerReports first(clock_, &store);
    for (const char* name : {"dead", "gone"})
      ASSERT_TRUE(first.Put(name, empty).ok());
    ASSERT_TRUE(first.Retire("gone").ok());
    store.CompleteAll();
  }
  BalancerReports next(clock_, &store);
  ASSERT_TRUE(next.Put("gone", empty).ok());
  EXPECT_EQ(next.Awaited(), std::vector<std::string>{"dead"});
  EXPECT_TRUE(next.List().empty());
  clock_.Advance(std::chrono::hours(48));
  ASSERT_EQ(next.List().size(), 1);
  EXPECT_EQ(next.List()[0].name, "dead");
  store.CompleteAll();
  EXPECT_EQ(store.state().size(), 1);

  store::State backup = store.state();
  backup["restored"] = "";
  store::MemoryStore restored(backup);
  EXPECT_TRUE(BalancerReports(clock_, &restored).Awaited().empty());
}

TEST_F(BalancerReportsTest, TheNextLeaderRetiresABalancerByItsAddress) {
  store::MemoryStore store;
  {
    BalancerReports first(clock_, &store);
    for (const char* ip : {"10.0.0.1", "10.0.0.2"}) {
      const std::string body =
          absl::StrCat(R"({"problems":[],"address":")", ip, "\"}");
      ASSERT_TRUE(
          first.Put(absl::StrCat("on-", ip), json::Parse(body).value()).ok());
    }
    store.CompleteAll();
  }
  BalancerReports next(clock_, &store);
  ASSERT_TRUE(next.Retire("10.0.0.1").ok());
  EXPECT_EQ(next.Awaited(), std::vector<std::string>{"on-10.0.0.2"});
}

TEST_F(BalancerReportsTest, AFormerNameIsNotMissed) {
  ASSERT_TRUE(Put("old", "Busy.").ok());
  ASSERT_TRUE(PutText("new", R"({"problems":[],"formerName":"old"})").ok());
  ASSERT_EQ(reports_.List().size(), 1);
  EXPECT_EQ(reports_.List()[0].name, "new");
  EXPECT_EQ(Notes(), "");
  ASSERT_TRUE(Put("old", "Busy.").ok());
  EXPECT_EQ(reports_.List().size(), 2);
}

TEST_F(BalancerReportsTest, LimitsTheBytes) {
  const std::string message(BalancerReports::kMaxMessageBytes + 10, 'x');
  ASSERT_TRUE(Put("one", message, 9000).ok());
  EXPECT_TRUE(absl::IsResourceExhausted(Put("two", message, 9000)));
  EXPECT_EQ(Notes(), message.substr(10) + "... (Reported by one.)");
}

TEST_F(BalancerReportsTest, ANoteHasTheCodeThatAnyBalancerSent) {
  ASSERT_TRUE(Put("old", "Busy.").ok());
  EXPECT_EQ(reports_.NotesOf("/a").at(0).code, "");
  ASSERT_TRUE(PutText("new", R"({"problems":[
      {"id":"/a","code":"port-taken","message":"Busy."}]})")
                  .ok());
  EXPECT_EQ(reports_.NotesOf("/a").at(0).code, "port-taken");
}

}  // namespace
}  // namespace quorate::marathon
