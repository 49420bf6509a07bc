#include "core/coordination/election/master_url.h"

#include <gtest/gtest.h>

namespace quorate::election {
namespace {

TEST(ZooKeeperUrl, Parts) {
  auto url = ParseZooKeeperUrl("zk://me:s@cret@h1:2182,h2/a/b/");
  ASSERT_TRUE(url.ok()) << url.status();
  EXPECT_EQ(url->servers, (std::vector<std::string>{"h1:2182", "h2:2181"}));
  EXPECT_EQ(url->credentials, "me:s@cret");
  EXPECT_EQ(url->path, "/a/b");
}

TEST(ZooKeeperUrl, AcceptsTheFormsThatGuidesPrint) {
  for (const char* text :
       {"zk://a:1,b:2/c \r\n", "zk://a:1, b:2/c", "zk://a:1,b:2,/c",
        "zk://a:1/c,b:2/c", "zk://a:1/c/, b:2/c,", "zk://a:1/c,zk://b:2/c",
        "zk://a:1/c,b:2", "zk://a:1,\n  b:2/c"}) {
    auto url = ParseZooKeeperUrl(text);
    ASSERT_TRUE(url.ok()) << url.status();
    EXPECT_EQ(url->servers, (std::vector<std::string>{"a:1", "b:2"})) << text;
    EXPECT_EQ(url->path, "/c") << text;
  }
  EXPECT_EQ(ParseZooKeeperUrl("zk://u:p,q@a:1/c,b:2/c")->credentials, "u:p,q");
}

TEST(MasterUrl, AcceptsBlanksTrailingCommasAndPids) {
  for (const char* text :
       {"a:1, b:2", "a:1,b:2,", "a:1\nb:2\n", "master@a:1,master@b:2"}) {
    auto url = ParseMasterUrl(text);
    ASSERT_TRUE(url.ok()) << url.status();
    EXPECT_EQ(url->masters, (std::vector<HostAndPort>{{"a", 1}, {"b", 2}}));
  }
}

TEST(ZooKeeperUrl, RefusesWithWords) {
  for (const char* bad :
       {"", "http://h:1/x", "zk://h:2181", "zk://h:2181/", "zk:///mesos",
        "zk://h:0/m", "zk://h:99999/m", "zk://user@h:1/m", "zk://h:1/a//b",
        "zk://h:1/a/../b", "zk://h:1/a,i:1/b", "zk://h:1/a,b", "zk://h:1/a\nb",
        "zk://h:1 i:1/a", "zk://h:1;i:1/a", "zk://,/a"}) {
    auto url = ParseZooKeeperUrl(bad);
    ASSERT_FALSE(url.ok()) << bad;
    EXPECT_NE(url.status().message().find("zk://"), std::string::npos) << bad;
  }
}

TEST(ZooKeeperUrl, KeepsThePasswordOutOfMessages) {
  for (const char* bad : {"zk://user:hunter2@h:0/m", "zk://user:hunter2@/m",
                          "zk://user:hunter2@h:1", "user:hunter2@h:1/m"}) {
    auto url = ParseZooKeeperUrl(bad);
    ASSERT_FALSE(url.ok());
    EXPECT_EQ(url.status().message().find("hunter2"), std::string::npos);
  }
}

TEST(ZooKeeperUrl, APasswordMayHaveAnyCharacter) {
  for (const std::string password :
       {"Qx7/9wZ", "42/9wZ", "2181/9wZ", "/9wZ", "//9wZ", "a@b/9wZ", "a,b/9wZ",
        "9wZ:/@,?# %", "zk://9wZ", "9wZ/"}) {
    const std::string login = "me:" + password;
    const auto url = ParseZooKeeperUrl("zk://" + login + "@h:1,i:2/m");
    ASSERT_TRUE(url.ok()) << password << ": " << url.status();
    EXPECT_EQ(url->credentials, login);
    EXPECT_EQ(url->path, "/m");
    for (const std::string& bad :
         {"zk://" + login + "@h:0/m", "zk://" + login + "@h:1",
          login + "@h:1/m", "zk:/" + login + "@h:1/m"}) {
      const absl::Status error = ParseMasterUrl(bad).status();
      EXPECT_FALSE(error.ok()) << bad;
      EXPECT_EQ(error.message().find("9wZ"), std::string::npos) << error;
    }
  }
  EXPECT_EQ(ParseZooKeeperUrl("zk://me:42/9wZ@h/m")->credentials, "me:42/9wZ");
}

TEST(ZooKeeperUrl, APathMayHaveAnAtSign) {
  for (const std::string start :
       {"zk://h", "zk://h:2181", "zk://10.0.0.1:1", "zk://u:p@h:1"}) {
    for (const char* path : {"/a@b", "/a@b/c"})
      EXPECT_EQ(ParseZooKeeperUrl(start + path)->path, path) << start;
  }
}

TEST(ZooKeeperUrl, WithoutPassword) {
  EXPECT_EQ(WithoutPassword("zk://u:p@h:1/m"), "zk://u:****@h:1/m");
  EXPECT_EQ(WithoutPassword("zk://h:1,i:2/m"), "zk://h:1,i:2/m");
  EXPECT_EQ(WithoutPassword("host:5050"), "host:5050");
}

TEST(MasterUrl, EitherForm) {
  auto one = ParseMasterUrl("master.example:5050");
  ASSERT_TRUE(one.ok());
  EXPECT_FALSE(one->zookeeper.has_value());
  EXPECT_EQ(one->masters, (std::vector<HostAndPort>{{"master.example", 5050}}));
  auto three = ParseMasterUrl("a:1,b:2,10.0.0.3:3");
  ASSERT_TRUE(three.ok());
  EXPECT_EQ(three->masters,
            (std::vector<HostAndPort>{{"a", 1}, {"b", 2}, {"10.0.0.3", 3}}));
  auto zk = ParseMasterUrl("zk://h/m");
  ASSERT_TRUE(zk.ok());
  EXPECT_EQ(zk->zookeeper->path, "/m");
  EXPECT_TRUE(zk->masters.empty());
}

TEST(MasterUrl, RefusesWithWords) {
  for (const char* bad : {"", "host", ":5050", "host:port", "http://h:5050",
                          ",", "a:1 b:2", "a:1;b:2", "a:0", "a:1,b:70000"}) {
    auto url = ParseMasterUrl(bad);
    ASSERT_FALSE(url.ok()) << bad;
    EXPECT_NE(url.status().message().find("10.0.0.1:5050"), std::string::npos)
        << bad;
  }
  EXPECT_EQ(ParseMasters("a:1,b:1,a:1").status().message(),
            "'a:1' is named twice");
}

}  // namespace
}  // namespace quorate::election
