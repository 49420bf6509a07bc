#include "core/security/auth/credentials.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/security/auth/cross_site.h"
#include "core/security/auth/key_file.h"
#include "core/security/auth/security.h"
#include "core/security/auth/ticket.h"
#include "core/security/auth/token.h"
#include "io/random.h"

namespace quorate::auth {
namespace {

TEST(TicketTest, NeedsItsKeyItsTextAndItsTime) {
  const io::Instant end(std::chrono::seconds(9));
  const std::string text =
      SignTicket("key", {"a.b", Ticket::Purpose::kExec, "c.d", false, end});
  const absl::StatusOr<Ticket> ticket = VerifyTicket("key", text, {});
  ASSERT_TRUE(ticket.ok());
  EXPECT_EQ(ticket->principal, "a.b");
  EXPECT_EQ(ticket->container, "c.d");
  EXPECT_FALSE(VerifyTicket("key", text, end).ok());
  EXPECT_FALSE(VerifyTicket("other", text, {}).ok());
  EXPECT_FALSE(VerifyTicket("", SignTicket("", *ticket), {}).ok());
  for (size_t i = 0; i < text.size(); ++i) {
    std::string changed = text;
    changed[i] ^= 1;
    EXPECT_FALSE(VerifyTicket("key", changed, {}).ok()) << i;
    EXPECT_FALSE(VerifyTicket("key", text.substr(0, i), {}).ok()) << i;
  }
}

TEST(LinkPolicyTest, SaltsAreEqualOnlyWithinACluster) {
  io::SeededRandom random(1);
  const auto salt = [&random](std::optional<Source> secrets_key) {
    Config config;
    config.credentials = Source{"agent pw"};
    config.secrets_key = std::move(secrets_key);
    Settings settings(config);
    EXPECT_TRUE(settings.Load().ok());
    LinkPolicy policy(settings, random);
    EXPECT_EQ(policy.Verifiers(wire::Purpose::kAgent, "agent").at(0).salt,
              policy.SaltFor("agent"));
    EXPECT_NE(policy.SaltFor("agent"), policy.SaltFor("unknown"));
    return policy.SaltFor("unknown");
  };
  EXPECT_EQ(salt(Source{"one"}), salt(Source{"one"}));
  EXPECT_NE(salt(Source{"one"}), salt(Source{"two"}));
  EXPECT_NE(salt(std::nullopt), salt(std::nullopt));
}

TEST(SecretTest, MatchesTheExampleOfRfc7677) {
  std::string salt;
  ASSERT_TRUE(absl::Base64Unescape("W22ZaJ0SNY7soEsUEjb6gQ==", &salt));
  const std::string exchange =
      "n=user,r=rOprNGfwEbeRWgbNEkqO,"
      "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,"
      "s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096,"
      "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
  const crypto::Verifier verifier = *crypto::ParseVerifier(
      crypto::VerifierText(crypto::MakeVerifier("pencil", salt)));
  EXPECT_EQ(
      absl::Base64Escape(crypto::HmacSha256(verifier.server_key, exchange)),
      "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=");
  EXPECT_TRUE(crypto::Verifies(verifier, "pencil"));
  EXPECT_FALSE(crypto::Verifies(verifier, "pencil "));
}

TEST(SecretTest, BasicAuthorization) {
  const crypto::Credential credential = {"user", "pass:word"};
  EXPECT_EQ(
      crypto::ParseBasicAuthorization(crypto::BasicAuthorization(credential)),
      credential);
  EXPECT_EQ(crypto::ParseBasicAuthorization("basic  YTpi"),
            (crypto::Credential{"a", "b"}));
  for (const char* bad :
       {"", "Basic", "Basic YWI=", "Basic !", "Bearer YTpi"}) {
    EXPECT_EQ(crypto::ParseBasicAuthorization(bad), std::nullopt) << bad;
  }
}

TEST(CredentialsTest, AcceptsEveryForm) {
  for (const char* text :
       {R"({"principal": "a", "secret": "b"})",
        R"({"credentials": [{"principal": "a", "secret": "b"}]})", "a b", "a:b",
        "\xEF\xBB\xBF# comment\r\n\r\n a\tb \r\n"}) {
    EXPECT_EQ(*ParseCredential(text), (crypto::Credential{"a", "b"})) << text;
  }
  EXPECT_EQ(ParseSecret("a", "b c\r\n")->secret, "b c");
}

TEST(CredentialsTest, ErrorsDoNotQuoteTheSecret) {
  for (const char* text :
       {"", "hunter2", "a hunter2 b",
        R"({"principal": "a" "secret":"hunter2"})",
        R"({"principal": "a", "secret": hunter2})",
        R"({"principal": "a:b", "secret": "hunter2"})",
        R"({"principal": "a", "secret": "", "secret": "hunter2"})",
        R"({"principal": "a", "secret_hash": "hunter2"})",
        R"({"principal": "a", "secret": "SCRAM-SHA-256$hunter2"})",
        R"("principal": "a", "secret": "hunter2"})",
        "a hunter2\na 2\na 3\na 4\na 5"}) {
    const absl::Status status = CredentialStore::Parse(text).status();
    EXPECT_FALSE(status.ok()) << text;
    EXPECT_FALSE(absl::StrContains(status.message(), "hunter")) << status;
  }
}

TEST(CredentialsTest, APrincipalMayHaveAnOldAndANewSecret) {
  CredentialStore store = *CredentialStore::Parse(absl::StrCat(
      R"({"credentials": [{"principal": "a", "secret": "old"},
                          {"principal": "b", "secret": "other"},
                          {"principal": "a", "secret_hash": ")",
      crypto::VerifierText(crypto::MakeVerifier("new", "salt")), "\"}]}"));
  EXPECT_TRUE(store.AcceptsQuickly({"a", "old"}));
  EXPECT_FALSE(store.AcceptsQuickly({"a", "new"}));
  EXPECT_TRUE(store.AcceptsSlowly({"a", "new"}));
  EXPECT_TRUE(store.AcceptsQuickly({"a", "new"}));
  for (const crypto::Credential& wrong : {crypto::Credential{"a", "other"},
                                          {"a", ""},
                                          {"b", "new"},
                                          {"c", "new"}}) {
    EXPECT_FALSE(store.AcceptsQuickly(wrong) || store.AcceptsSlowly(wrong));
    EXPECT_EQ(store.SlowCost(wrong.principal), crypto::kDefaultIterations);
  }
  const std::vector<crypto::Verifier> verifiers = store.Verifiers("a");
  ASSERT_EQ(verifiers.size(), 2);
  EXPECT_TRUE(crypto::Verifies(verifiers[0], "old"));
  EXPECT_TRUE(crypto::Verifies(verifiers[1], "new"));
}

TEST(TokenTest, OnlyAnUnchangedTokenOfThisKeyIsValid) {
  const ExecutorClaims claims = {"f", "e \"1\"", "c"};
  const std::string token = SignToken("key", claims);
  EXPECT_EQ(*VerifyToken("key", token), claims);
  EXPECT_FALSE(VerifyToken("other", token).ok());
  EXPECT_FALSE(VerifyToken("", SignToken("", claims)).ok());
  for (size_t i = 0; i < token.size(); ++i) {
    std::string changed = token;
    changed[i] ^= 1;
    EXPECT_FALSE(VerifyToken("key", changed).ok()) << i;
    EXPECT_FALSE(VerifyToken("key", token.substr(0, i)).ok()) << i;
  }
  const std::vector<std::string> parts = absl::StrSplit(token, '.');
  EXPECT_FALSE(
      VerifyToken("key", absl::WebSafeBase64Escape(R"({"alg":"none"})") + "." +
                             parts[1] + ".")
          .ok());
}

bool SameSite(http::Headers headers, const char* host = "10.0.0.1:5050",
              const char* method = "POST",
              std::optional<std::string> principal = std::nullopt) {
  http::Request request{.method = method, .headers = std::move(headers)};
  request.headers.Set("Host", host);
  request.principal = std::move(principal);
  return CheckSameSite(request, "m1.example.com", {"https://lb.example.com"})
      .ok();
}

TEST(CrossSiteTest, ClientsOtherThanBrowsersPass) {
  EXPECT_TRUE(SameSite({}, "any.example.org"));
  EXPECT_TRUE(SameSite({{"User-Agent", "Mozilla/5.0 PowerShell"}}));
  EXPECT_TRUE(SameSite({{"User-Agent", "curl/7"}}, "a.b", "GET"));
}

TEST(CrossSiteTest, OnlyOwnAndAllowedPagesPass) {
  EXPECT_TRUE(SameSite({{"Origin", "http://10.0.0.1:5050"}}));
  EXPECT_TRUE(SameSite({{"Origin", "https://lb.example.com"}}));
  EXPECT_TRUE(SameSite({{"Sec-Fetch-Site", "same-origin"}}));
  for (const char* origin :
       {"null", "", "http://10.0.0.1:31000", "http://10.0.0.1:5050.example.org",
        "https://lb.example.com.example.org"}) {
    EXPECT_FALSE(SameSite({{"Origin", origin}})) << origin;
  }
  EXPECT_FALSE(SameSite({{"Sec-Fetch-Site", "same-site"}}));
  EXPECT_FALSE(SameSite({{"Sec-Fetch-Site", "cross-site"}}));
}

TEST(CrossSiteTest, AGetFromABrowserNeedsAnOwnReferer) {
  const auto get = [](const char* referer) {
    return SameSite({{"User-Agent", "Mozilla/5.0"}, {"Referer", referer}},
                    "10.0.0.1:5050", "GET");
  };
  EXPECT_TRUE(get("http://10.0.0.1:5050/ui/"));
  EXPECT_FALSE(get(""));
  EXPECT_FALSE(get("http://example.org/10.0.0.1:5050"));
}

TEST(CrossSiteTest, AnAnonymousBrowserMustUseAnOwnName) {
  const auto from = [](const std::string& host,
                       std::optional<std::string> principal = std::nullopt) {
    return SameSite({{"Origin", "http://" + host}}, host.c_str(), "POST",
                    std::move(principal));
  };
  EXPECT_TRUE(from("localhost:5050"));
  EXPECT_TRUE(from("M1.example.com:5050"));
  EXPECT_FALSE(from("other.example.org:5050"));
  EXPECT_TRUE(from("other.example.org:5050", "ops"));
}

TEST(LoginTest, AFileMayHoldOnlyAToken) {
  const std::string token = "qtk_" + std::string(64, 'a');
  EXPECT_EQ(LoginAuthorization(*ParseLogin(token + "\r\n")), "Bearer " + token);
  EXPECT_EQ(LoginAuthorization(*ParseLogin("a:b")), "Basic YTpi");
  EXPECT_FALSE(ParseLogin(token.substr(0, 40)).ok());
  EXPECT_FALSE(ParseCredential(token).ok());
}

TEST(KeyFileTest, ReadsKeysInOrderAndNeverQuotesALine) {
  const std::string a(64, 'a'), b(64, 'B');
  EXPECT_EQ(*ParseKeyFile("\xEF\xBB\xBF# new\r\n " + a + "\r\n\r\n" + b),
            (std::vector{std::string(32, '\xAA'), std::string(32, '\xBB')}));
  EXPECT_FALSE(ParseKeyFile("# nothing\n").ok());
  const std::string error(ParseKeyFile(a + "\n" + a + "a").status().message());
  EXPECT_EQ(error.find("line 2"), 0);
  EXPECT_EQ(error.find("aaaa"), std::string::npos);
}

}  // namespace
}  // namespace quorate::auth
