#include <gtest/gtest.h>

#include "core/network/overlay/resolver/lookup.h"

namespace quorate::overlay {
namespace {

using enum ResponseCode;
using Values = NameTable::Values;

constexpr Address kCaller = 0x0A080102;

class ResolverTest : public testing::Test {
 protected:
  ResolverTest() {
    table_.Read(
        "task:10.8.1.2 2 NETWORK /shop\n"
        "db.shop.quorate.internal. 2 A 10.8.0.1\ncommit\n");
  }

  Lookup Ask(const char* name, RecordType type = RecordType::kA,
             bool over_tcp = false) {
    return {table_, host_, {kCaller, EncodeQuery(7, name, type), over_tcp}};
  }
  static DnsMessage Parsed(const std::string& bytes) {
    return DnsMessage::Parse(bytes).value_or(DnsMessage{.code = kRefused});
  }
  // Returns which server was asked for which name.
  static std::string Respond(Lookup& lookup, ResponseCode code,
                             const Values& records = {}) {
    if (lookup.done()) return "";
    const DnsMessage query = Parsed(lookup.query());
    const std::string server = lookup.server();
    lookup.OnResponse(query.Reply(code, records));
    return server + " " + query.name;
  }

  NameTable table_;
  ResolvSettings host_ = {{"first", "second"}, {"a.test", "b.test"}};
};

TEST_F(ResolverTest, OnlyAFailureLeadsToTheNextServer) {
  Lookup missing = Ask("x.test");
  EXPECT_EQ(Respond(missing, kNoSuchName), "first x.test");
  EXPECT_EQ(Parsed(missing.reply()).code, kNoSuchName);
  Lookup failing = Ask("x.test");
  Respond(failing, kRefused);
  ASSERT_EQ(failing.server(), "second");
  failing.OnResponse("");
  EXPECT_EQ(Parsed(failing.reply()).code, kServerFailure);
}

TEST_F(ResolverTest, ASearchWaitsForASilentServerOnce) {
  Lookup lookup = Ask("wiki");
  lookup.OnResponse("");
  EXPECT_EQ(Respond(lookup, kNoSuchName), "second wiki.a.test");
  EXPECT_EQ(Respond(lookup, kOk, {"abcd"}), "second wiki.b.test");
  EXPECT_EQ(Parsed(lookup.reply()).name, "wiki");
  EXPECT_EQ(Parsed(lookup.reply()).answers, Values{"abcd"});
}

TEST_F(ResolverTest, AServiceHasNoOutsideAddressForIpv6) {
  const DnsMessage reply = Parsed(Ask("DB", RecordType::kAaaa).reply());
  EXPECT_EQ(reply.code, kOk);
  EXPECT_EQ(reply.answers, Values{});
}

TEST_F(ResolverTest, ALongAnswerNeedsTcp) {
  for (Address i = 1; i <= 1024; ++i)
    table_.Read("tasks.db.shop.quorate.internal. 2 A " + AddressText(i) + "\n");
  table_.Read("commit\n");
  EXPECT_LE(Ask("tasks.db").reply().size(), 512);
  EXPECT_TRUE(Parsed(Ask("tasks.db").reply()).is_truncated);
  EXPECT_EQ(
      Parsed(Ask("tasks.db", RecordType::kA, true).reply()).answers.size(),
      1024);
}

TEST_F(ResolverTest, ChangesApplyTogether) {
  table_.Read("db.shop.quorate.internal.\ndb.shop.quorate.internal. 2 A 10.");
  EXPECT_EQ(table_.Resolve(kCaller, "db"), Values{"10.8.0.1"});
  table_.Read("8.0.9\ncommit\n");
  EXPECT_EQ(table_.Resolve(kCaller, "db"), Values{"10.8.0.9"});
}

TEST_F(ResolverTest, AnInstanceCannotTakeTheNameOfAService) {
  table_.Read("db.shop.quorate.internal.#1 2 A 10.8.2.2\ncommit\n");
  EXPECT_EQ(table_.Resolve(kCaller, "db"), Values{"10.8.0.1"});
}

TEST_F(ResolverTest, ResponsesAndCutQueriesGetNoReply) {
  const std::string query = EncodeQuery(7, "db", RecordType::kA);
  Values requests = {Ask("db").reply()};
  for (size_t i = 0; i < query.size(); ++i)
    requests.push_back(query.substr(0, i));
  for (const std::string& bytes : requests) {
    const Lookup lookup(table_, host_, {kCaller, bytes});
    EXPECT_TRUE(lookup.done());
    EXPECT_EQ(lookup.reply(), "");
  }
}

}  // namespace
}  // namespace quorate::overlay
