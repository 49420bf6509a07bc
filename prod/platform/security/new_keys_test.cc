#include <gtest/gtest.h>
#include <openssl/pem.h>

#include <chrono>
#include <ctime>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "core/hosts/key_plan.h"
#include "core/security/auth/credentials.h"
#include "core/security/auth/key_file.h"
#include "core/security/founding/joined_host.h"
#include "prod/platform/security/certificates.h"
#include "prod/platform/security/trust.h"
#include "prod/platform/tls/options.h"

namespace quorate::prod {
namespace {

STACK_OF(X509) * ReadCertificates(const std::string& pem) {
  STACK_OF(X509)* const all = sk_X509_new_null();
  BIO* const in = BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size()));
  while (X509* each = PEM_read_bio_X509(in, nullptr, nullptr, nullptr))
    sk_X509_push(all, each);
  BIO_free(in);
  return all;
}

bool Trusts(const hosts::SharedFiles& verifier, const std::string& pem) {
  STACK_OF(X509)* const roots =
      ReadCertificates(verifier.authority.certificate);
  STACK_OF(X509)* const chain = ReadCertificates(pem);
  X509_STORE* const store = X509_STORE_new();
  for (int i = 0; i < sk_X509_num(roots); ++i)
    X509_STORE_add_cert(store, sk_X509_value(roots, i));
  X509_STORE_set_depth(store, TlsOptions().verify_depth);
  X509_STORE_CTX* const context = X509_STORE_CTX_new();
  X509_STORE_CTX_init(context, store, sk_X509_value(chain, 0), chain);
  const bool trusted = X509_verify_cert(context) == 1;
  X509_STORE_CTX_free(context);
  X509_STORE_free(store);
  sk_X509_pop_free(chain, X509_free);
  sk_X509_pop_free(roots, X509_free);
  return trusted;
}

bool AdmitsAdmin(const hosts::SharedFiles& server,
                 const hosts::SharedFiles& client) {
  return auth::CredentialStore::Parse(server.files.at("users/credentials.json"))
      .value()
      .AcceptsSlowly(
          auth::ParseCredential(client.files.at("admin/credential.json"))
              .value());
}

TEST(NewKeysTest, AdjacentPhasesWorkTogetherAndTheLastRefusesOldKeys) {
  io::SeededRandom random(1);
  const io::WallTime now{std::chrono::seconds(std::time(nullptr))};
  const auto host =
      hosts::Identity::New(OpenSslPki(), random, "host", "10.0.0.1").value();
  const auto certify = [&](const hosts::SharedFiles& shared) {
    return shared
        .Certify(OpenSslPki(), host.enrollment, hosts::Role::kMaster, now)
        .value();
  };
  const auto first = hosts::SharedFiles::Parse(
                         founding::FoundCluster(OpenSslPki(), random, host, now)
                             .value()
                             .at(hosts::kSharedFile))
                         .value();
  hosts::SharedFiles shared = first;
  for (int rotation = 1; rotation <= 17; ++rotation) {
    SCOPED_TRACE(rotation);
    const hosts::SharedFiles removed = shared;
    auto keys = hosts::MakeKeys(OpenSslPki(), shared, random,
                                rotation * hosts::kKeyPhases)
                    .value();
    for (int phase = 0; phase < hosts::kKeyPhases;
         ++phase, ++keys.plan.version) {
      const hosts::SharedFiles behind = shared;
      shared =
          hosts::SharedFiles::From(
              hosts::WithKeys(behind.files, keys.plan, keys.secrets).value())
              .value();
      EXPECT_TRUE(
          shared.files ==
          hosts::WithKeys(shared.files, keys.plan, keys.secrets).value());
      ASSERT_TRUE(Trusts(behind, certify(shared)));
      ASSERT_TRUE(Trusts(shared, certify(behind)));
      ASSERT_TRUE(AdmitsAdmin(behind, shared) && AdmitsAdmin(shared, behind));
    }
    ASSERT_FALSE(Trusts(shared, certify(removed)));
    ASSERT_FALSE(AdmitsAdmin(shared, removed));
    ASSERT_EQ(Trusts(first, certify(shared)),
              rotation <= hosts::kMaxMissedRotations);
    ASSERT_EQ(
        auth::ParseKeyFile(shared.files.at("master/secrets.key")).value()[1],
        auth::ParseKeyFile(removed.files.at("master/secrets.key")).value()[0]);
  }
}

class AddedKeysTest : public testing::Test {
 protected:
  hosts::SharedFiles Found() {
    return hosts::SharedFiles::Parse(
               founding::FoundCluster(OpenSslPki(), random_, host_, now_)
                   .value()
                   .at(hosts::kSharedFile))
        .value();
  }
  std::string Certify(const hosts::SharedFiles& shared) {
    return shared
        .Certify(OpenSslPki(), host_.enrollment, hosts::Role::kMaster, now_)
        .value();
  }
  absl::StatusOr<hosts::NewKeys> NewKeys() {
    return hosts::MakeKeys(OpenSslPki(), shared_, random_,
                           ++plans_ * hosts::kKeyPhases);
  }
  // Takes the shared files straight to one phase of a new plan.
  void Rotate(hosts::KeyPhase phase) {
    hosts::NewKeys keys = NewKeys().value();
    keys.plan.version += static_cast<int>(phase);
    shared_ =
        hosts::SharedFiles::From(
            hosts::WithKeys(shared_.files, keys.plan, keys.secrets).value())
            .value();
  }
  void AddPassword(const std::string& password) {
    std::string& logins = shared_.files.at("users/credentials.json");
    logins.insert(logins.find('[') + 1,
                  R"({"principal": "admin", "secret": ")" + password + "\"},");
  }
  auth::CredentialStore Logins() {
    return auth::CredentialStore::Parse(
               shared_.files.at("users/credentials.json"))
        .value();
  }

  io::SeededRandom random_{1};
  const io::WallTime now_{std::chrono::seconds(std::time(nullptr))};
  const hosts::Identity host_ =
      hosts::Identity::New(OpenSslPki(), random_, "host", "10.0.0.1").value();
  hosts::SharedFiles shared_ = Found();
  int plans_ = 0;
};

TEST_F(AddedKeysTest, TheyStayAndAllOfTheClustersGo) {
  const hosts::SharedFiles first = shared_;
  const hosts::SharedFiles other = Found();
  shared_.files.at("ca.pem") += other.authority.certificate;
  shared_.files.at("agent/ca.pem").insert(0, other.authority.certificate);
  AddPassword("mine");
  Rotate(hosts::KeyPhase::kAccept);
  Rotate(hosts::KeyPhase::kUse);
  const hosts::SharedFiles second = shared_;
  Rotate(hosts::KeyPhase::kRetire);
  for (const char* path : {"ca.pem", "agent/ca.pem"}) {
    const hosts::SharedFiles verifier{.authority = {shared_.files.at(path)}};
    EXPECT_TRUE(Trusts(verifier, Certify(other)));
    EXPECT_TRUE(Trusts(verifier, Certify(shared_)));
    EXPECT_FALSE(Trusts(verifier, Certify(first)));
    EXPECT_FALSE(Trusts(verifier, Certify(second)));
    STACK_OF(X509)* const all = ReadCertificates(shared_.files.at(path));
    EXPECT_EQ(sk_X509_num(all), 2);
    sk_X509_pop_free(all, X509_free);
  }
  EXPECT_TRUE(Logins().AcceptsQuickly({"admin", "mine"}));
  EXPECT_TRUE(AdmitsAdmin(shared_, shared_));
  EXPECT_FALSE(AdmitsAdmin(shared_, first));
  EXPECT_FALSE(AdmitsAdmin(shared_, second));
}

TEST_F(AddedKeysTest, TooManyPasswordsAreRefused) {
  for (const char* password : {"a", "b", "c"}) AddPassword(password);
  EXPECT_TRUE(absl::StrContains(NewKeys().status().message(), "has no room"));
}

TEST_F(AddedKeysTest, AnAuthorityThatIsNotRecognizedIsRefused) {
  absl::StrReplaceAll({{"\n", "\r\n"}}, &shared_.files.at("agent/ca.pem"));
  EXPECT_TRUE(absl::StrContains(NewKeys().status().message(), "agent/ca.pem"));
}

TEST(NewKeysTest, OnlyTheRecipientOpensAnEnvelope) {
  const hosts::Pki& pki = OpenSslPki();
  const hosts::Pki::Key key = pki.NewKey().value();
  const std::string sealed = pki.Seal(key.signing_request, "new|keys").value();
  EXPECT_EQ(sealed.find("new|keys"), sealed.npos);
  EXPECT_EQ(pki.Unseal(key.private_key, sealed).value(), "new|keys");
  EXPECT_FALSE(pki.Unseal(pki.NewKey()->private_key, sealed).ok());
  EXPECT_FALSE(pki.Unseal(key.private_key, sealed + "x").ok());
  EXPECT_FALSE(pki.Unseal(key.private_key, "").ok());
}

}  // namespace
}  // namespace quorate::prod
