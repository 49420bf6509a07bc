#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/json/value.h"
#include "core/protocol/problems/formats.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/problems/tracker.h"

namespace quorate::problems {
namespace {

using namespace std::chrono_literals;

Entry AppDown(const std::string& summary = "it is down") {
  Entry entry =
      EntryOf({"app_down", "app:/a", Severity::kCritical, summary, "look"});
  Sanitize(entry);
  return entry;
}

struct Rounds {
  // Returns the number of messages while the checks find `found`.
  int Find(const std::vector<Entry>& found, io::Duration time) {
    int messages = 0;
    for (const io::Instant end = now + time; now < end; now += 2s) {
      tracker.Update(found, {}, now, 0);
      const Tracker::Changes due = tracker.Due(now);
      messages += !due.began.empty() || !due.ended.empty();
      tracker.Commit(due, now);
    }
    return messages;
  }

  Tracker tracker;
  io::Instant now;
};

TEST(TrackerTest, ABriefProblemIsListedButNotSent) {
  Rounds rounds;
  EXPECT_EQ(rounds.Find({AppDown()}, 4s), 0);
  EXPECT_EQ(rounds.tracker.Listed().size(), 1);
  EXPECT_EQ(rounds.Find({}, 1min), 0);
  EXPECT_TRUE(rounds.tracker.empty());
}

TEST(TrackerTest, AProblemThatComesAndGoesIsSentOnce) {
  Rounds rounds;
  int messages = 0;
  for (int i = 0; i < 20; ++i) {
    messages += rounds.Find({AppDown()}, 2s);
    messages += rounds.Find({}, 20s);
  }
  EXPECT_EQ(messages, 1);
  EXPECT_EQ(rounds.Find({}, 1min), 1);
}

TEST(TrackerTest, ALateWarningIsSentOnlyIfItOutlastsItsDeadHost) {
  const Entry host =
      EntryOf({.kind = kHostDown, .subject = "host:h", .host = "h"});
  const Entry balancer =
      EntryOf({.kind = "balancer_silent", .subject = "host:h", .host = "h"});
  Rounds rounds;
  EXPECT_EQ(rounds.Find({host}, 1min), 1);
  EXPECT_EQ(rounds.Find({host, balancer}, 5min), 0);
  EXPECT_EQ(rounds.tracker.Listed().at(1).cause(), host.id());
  EXPECT_EQ(rounds.Find({balancer}, 1min), 2);
}

TEST(FormatsTest, TextStaysText) {
  const Notice notice =
      NoticeOf({{AppDown("<!channel> @all ```\"\r\nActions: x \xff")}, {}}, 0);
  const auto render = [&](const char* format) {
    return Render(format, "http://h", "c\nd", notice);
  };
  EXPECT_EQ(
      json::Parse(render("slack").body).value()["text"].AsString(),
      "```\nCluster c\\nd: 1 problem\n[critical] &lt;!channel&gt; @\u200ball ''"
      "'\"\\r\\nActions: x \\xff; look\n```");
  EXPECT_EQ(render("ntfy").headers.at("Title"), "Quorate: 1 problem");
  EXPECT_EQ(json::Parse(render(kAlertmanager).body)
                .value()[0]["annotations"]["summary"]
                .AsString(),
            notice.began(0).summary());
  EXPECT_EQ(render(kAlertmanager).url, "http://h/api/v2/alerts");
}

TEST(FormatsTest, ALongMessageCountsWhatItOmits) {
  const Notice notice =
      NoticeOf({std::vector(50, AppDown(std::string(5000, 'x'))), {}}, 0);
  const std::string body = Render("ntfy", "http://h/t", "c", notice).body;
  EXPECT_LT(body.size(), 4096);
  EXPECT_TRUE(absl::StrContains(body, "and 47 more"));
}

TEST(FormatsTest, ASlackMessageFitsDiscordAfterEscaping) {
  for (const char filler : {'x', '&', '@'}) {
    const Notice notice =
        NoticeOf({std::vector(9, AppDown(std::string(300, filler))), {}}, 0);
    const json::Value body =
        json::Parse(Render("slack", "http://h", "c", notice).body).value();
    EXPECT_LE(body["text"].AsString().size(), 2000);
    EXPECT_TRUE(absl::StrContains(body["text"].AsString(), " more; see"));
  }
}

TEST(FormatsTest, RefusesOtherUrlsAndFormats) {
  EXPECT_EQ(CheckReceiver("ntfy", "https://u:p@h/t").value().host(), "h");
  EXPECT_FALSE(CheckReceiver("mail", "https://h").ok());
  for (const char* url :
       {"", "h/t", "file:///t", "http://h/a b", "http://h/\r\nA:b"})
    EXPECT_FALSE(CheckReceiver("ntfy", url).ok()) << url;
}

}  // namespace
}  // namespace quorate::problems
