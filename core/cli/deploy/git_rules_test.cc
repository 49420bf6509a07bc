#include "core/cli/deploy/git_rules.h"

#include <gtest/gtest.h>

namespace quorate::cli::follow {
namespace {

TEST(GitRules, ANetworkFaultIsNoRefusal) {
  for (const char* errors :
       {"could not read Username for 'https://a': terminal prompts disabled",
        "The requested URL returned error: 403",
        "repository 'https://a/b/' not found",
        "git@a: Permission denied (publickey).",
        "transport 'file' not allowed"})
    EXPECT_TRUE(IsCloneRefused(errors)) << errors;
  for (const char* errors :
       {"", "Could not resolve host: a",
        "The requested URL returned error: 429",
        "The requested URL returned error: 503", "early EOF",
        "ssh: connect to host a port 22: Permission denied",
        "Connection refused\nfatal: Could not read from remote repository."})
    EXPECT_FALSE(IsCloneRefused(errors)) << errors;
}

TEST(GitRules, ABranchWinsOverATag) {
  constexpr char kListing[] =
      "a\tHEAD\nb\trefs/heads/main\nc\trefs/tags/main\nd\trefs/tags/v1\n"
      "e\trefs/tags/v1^{}\nf\trefs/tags/refs/heads/gone\n";
  const std::string id(40, '1');
  for (const auto& [branch, commit] : GitSettings{{"", "a"},
                                                  {"main", "b"},
                                                  {"refs/tags/main", "c"},
                                                  {"tags/main", "c"},
                                                  {"v1", "e"},
                                                  {id, id},
                                                  {"gone", ""},
                                                  {"refs/heads/gone", ""}}) {
    EXPECT_EQ(ChooseRef(branch, kListing).value_or(GitRef()).commit, commit)
        << branch;
  }
}

TEST(GitRules, ATokenIsForOneServer) {
  EXPECT_EQ(
      CredentialSettings("https://a.test:8443/b/c.git", "t"),
      (GitSettings{{"url.https://a.test:8443/.insteadOf", "git@a.test:"},
                   {"url.https://a.test:8443/.insteadOf", "ssh://git@a.test/"},
                   {"http.https://a.test:8443/.extraHeader",
                    "Authorization: Basic Z2l0OnQ="}}));
  EXPECT_EQ(CredentialSettings("git@a.test:b", "t"), GitSettings());
}

TEST(GitRules, AKeyIsForOneHost) {
  EXPECT_EQ(CredentialSettings("https://a.test/b", "-----BEGIN"),
            GitSettings());
  EXPECT_EQ(CredentialSettings("git@a.test:b/c", "-----BEGIN"),
            (GitSettings{{"url.git@a.test:.insteadOf", "https://a.test/"}}));
  for (const auto& [url, host] :
       GitSettings{{"git@a.test:b@c", "a.test"},
                   {"ssh://git@a.test:2222/b", "a.test"},
                   {"ssh://[::1]:22/b", "::1"}}) {
    EXPECT_EQ(SshKeySettings(url, "k"),
              "Match host " + host + "\nIdentityFile k\n");
  }
}

}  // namespace
}  // namespace quorate::cli::follow
