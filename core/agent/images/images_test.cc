#include <gmock/gmock.h>

#include <string>

#include "core/agent/images/credentials.h"
#include "core/agent/images/reference.h"

namespace quorate::agent {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

std::string Parsed(const std::string& name,
                   const char* registry = "docker.io") {
  const auto reference = ParseImageReference(name, registry);
  return reference.ok() ? reference->ToString()
                        : std::string(reference.status().message());
}

TEST(ImageReference, AppliesDockersDefaults) {
  EXPECT_EQ(Parsed("nginx"), "docker.io/library/nginx:latest");
  EXPECT_EQ(Parsed("nginx:1.25-alpine"), "docker.io/library/nginx:1.25-alpine");
  EXPECT_EQ(Parsed("team/app"), "docker.io/team/app:latest");
  EXPECT_EQ(Parsed("index.docker.io/nginx"), "docker.io/library/nginx:latest");
  EXPECT_EQ(Parsed("app", "mirror:5000"), "mirror:5000/app:latest");
  EXPECT_EQ(Parsed("localhost/a"), "localhost/a:latest");
  EXPECT_EQ(Parsed("Host.test:5000/a/b__c:V1"), "host.test:5000/a/b__c:V1");
}

TEST(ImageReference, DigestTakesPrecedenceOverTag) {
  const std::string digest = "sha256:" + std::string(64, 'a');
  EXPECT_EQ(Parsed("r.test/a:1@" + digest), "r.test/a@" + digest);
}

TEST(ImageReference, RefusesMalformedNames) {
  for (const char* name :
       {"", "App", "a b", "-flag", "a:", "a/../b", "a//b", "a@sha256:12",
        "https://r.test/a", "r.test:port/a", "r.test:0/a", "a:-1"}) {
    EXPECT_THAT(Parsed(name), HasSubstr("Invalid image name")) << name;
  }
}

TEST(ImageReference, OnlyLoopbackAddressesAreLoopback) {
  EXPECT_TRUE(IsLoopbackRegistry("127.0.0.1:5000"));
  EXPECT_TRUE(IsLoopbackRegistry("localhost"));
  EXPECT_FALSE(IsLoopbackRegistry("127.example.com"));
  EXPECT_FALSE(IsLoopbackRegistry("localhost.example.com"));
}

TEST(DockerConfig, AcceptsCurrentAndOldForms) {
  const std::string expected = DockerConfigFor("r.test", "a", "b");
  for (const char* text :
       {R"({"auths": {"r.test": {"auth": "YTpi"}}, "psFormat": "x"})",
        R"({"auths": {"r.test": {"username": "a", "password": "b"}}})",
        R"({"r.test": {"auth": "YTpi", "email": "a@r.test"}})"}) {
    EXPECT_EQ(ParseDockerConfig(text, CredentialSource::kTask).value_or(""),
              expected);
  }
}

TEST(DockerConfig, OnlyTheOperatorMayNameHelpers) {
  const char* both =
      R"({"auths": {"a": {"auth": "YTpi"}}, "credHelpers": {"b": "ecr"}})";
  EXPECT_THAT(ParseDockerConfig(both, CredentialSource::kOperator).value(),
              HasSubstr("ecr"));
  EXPECT_THAT(ParseDockerConfig(both, CredentialSource::kTask).value(),
              Not(HasSubstr("ecr")));
  EXPECT_FALSE(ParseDockerConfig(R"({"credHelpers": {"b": "ecr"}})",
                                 CredentialSource::kTask)
                   .ok());
}

TEST(DockerConfig, OnlyTheEntriesOfARegistryApplyToIt) {
  const char* config = R"({"auths": {
      "a.test": {"auth": "YTpi"}, "a.test:5000/team": {"auth": "team"},
      "https://index.docker.io/v1/": {"auth": "hub"}},
      "credHelpers": {"b.test": "ecr"}})";
  EXPECT_EQ(CredentialsForRegistry(config, "a.test"),
            DockerConfigFor("a.test", "a", "b"));
  EXPECT_THAT(CredentialsForRegistry(config, "a.test:5000"), HasSubstr("team"));
  EXPECT_THAT(CredentialsForRegistry(config, "docker.io"), HasSubstr("hub"));
  EXPECT_THAT(CredentialsForRegistry(config, "b.test"), HasSubstr("ecr"));
  EXPECT_EQ(CredentialsForRegistry(config, "c.test"), "");
}

TEST(DockerConfig, ErrorsDoNotQuoteTheText) {
  const auto parsed = ParseDockerConfig("{hunter2", CredentialSource::kTask);
  ASSERT_FALSE(parsed.ok());
  EXPECT_THAT(std::string(parsed.status().message()),
              Not(HasSubstr("hunter2")));
}

TEST(ImageRights, OnlyTheClustersLoginsAreShared) {
  constexpr char kStored[] = R"({"team":"shop","shared":{"all.test":true},
      "auths":{"all.test":{"auth":"YTpi"},"own.test":{"auth":"YTpi"}}})";
  EXPECT_EQ(RightsOf(kStored, "own.test").team, "shop");
  EXPECT_FALSE(RightsOf(kStored, "own.test").shared_login);
  EXPECT_TRUE(RightsOf(kStored, "all.test").shared_login);
  EXPECT_TRUE(RightsOf(kStored, "public.test").shared_login);
  // A login is private unless it is listed as shared.
  EXPECT_FALSE(RightsOf(R"({"auths":{"a.test":{}}})", "a.test").shared_login);
}

}  // namespace
}  // namespace quorate::agent
