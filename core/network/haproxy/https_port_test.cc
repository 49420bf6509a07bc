#include "core/network/haproxy/https_port.h"

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/network/discovery/service.h"

namespace quorate::haproxy {
namespace {

class HttpsPortTest : public testing::Test, private Haproxy {
 protected:
  void Put(const std::string& id,
           const std::map<std::string, std::string>& labels) {
    discovery::Service& service =
        services_[id] = {{{"HAPROXY_GROUP", "external"}}, {{.number = 10000}}};
    for (const auto& [key, value] : labels)
      service.labels["HAPROXY_0_" + key] = value;
  }

  // Whether the configuration or the problems of /site have `text`.
  bool Shows(const std::string& text) {
    const auto build = [&] {
      return BuildConfig(services_, settings_,
                         [&](const auto& at) { return CanListen(at); });
    };
    port_.Apply(build(), *this, settings_);
    BuiltConfig built = build();
    EXPECT_FALSE(port_.Apply(built, *this, settings_));
    port_.AddProblems(built);
    return absl::StrContains(Render(built.config, settings_) +
                                 absl::StrJoin(built.by_app["/site"], "\n"),
                             text);
  }

  discovery::Services services_;
  Settings settings_;
  int taken_ = 0;  // Another program has this port.
  HttpsPort port_{.available = {"1", "proof", {"a.test"}, {"a.test"}, "/c"}};

 private:
  absl::Status CanListen(const io::Endpoint& at) override {
    return at.port == taken_ ? absl::UnavailableError("in use")
                             : absl::OkStatus();
  }
  void Load(std::string, Done) override { FAIL(); }
  void Execute(std::vector<std::string>, Done) override { FAIL(); }
  void Save(std::string) override { FAIL(); }
};

TEST_F(HttpsPortTest, ThePortOpensOnlyForAnOwnAppWithACertificate) {
  Put("/site", {{"VHOST", "a.test"}, {"ACME", "true"}, {"GROUP", "other"}});
  EXPECT_FALSE(Shows(":443"));
  Put("/site", {{"VHOST", "b.test"}, {"ACME", "true"}, {"PORT", "443"}});
  EXPECT_FALSE(Shows(":443"));
  Put("/site", {{"VHOST", "A.test"}, {"ACME", "true"}});
  EXPECT_TRUE(Shows(":443 ssl crt-list '/c/crt-list'"));
  settings_.certificates = {"/own.pem"};
  EXPECT_TRUE(Shows(":443 ssl crt '/own.pem' crt-list '/c/crt-list'"));
}

TEST_F(HttpsPortTest, WhoeverHasThePortKeepsIt) {
  Put("/tcp", {{"PORT", "443"}, {"MODE", "tcp"}});
  Put("/site", {{"VHOST", "a.test"}, {"ACME", "true"}});
  EXPECT_TRUE(Shows("listen tcp_443"));
  EXPECT_TRUE(Shows("port 443 belongs to port 0 of /tcp"));
  services_.erase("/tcp");
  EXPECT_TRUE(Shows(":443 ssl"));
  Put("/tcp", {{"PORT", "443"}, {"MODE", "tcp"}});
  EXPECT_TRUE(Shows(":443 ssl"));
  EXPECT_FALSE(Shows("listen tcp_443"));
}

TEST_F(HttpsPortTest, ATakenPortIsReportedBeforeTheCertificateExists) {
  Put("/site", {{"VHOST", "b.test"}, {"ACME", "true"}});
  EXPECT_FALSE(Shows("; free that port"));
  taken_ = 443;
  EXPECT_TRUE(Shows("; free that port"));
  EXPECT_EQ(port_.cause, Cause::kPortTaken);
}

TEST_F(HttpsPortTest, NothingIsServedInClearBeforeTheCertificateExists) {
  Put("/site", {{"VHOST", "b.test"},
                {"ACME", "true"},
                {"PORT", "none"},
                {"REDIRECT_TO_HTTPS", "true"}});
  EXPECT_TRUE(Shows("http-request redirect"));
  EXPECT_FALSE(Shows(":10000"));
}

TEST_F(HttpsPortTest, NamesThatCannotBeOrderedAreReported) {
  for (const std::string& host : std::vector<std::string>{
           "10.0.0.1", "localhost", "a_b.test", "a..test", "a.test.", "a-.test",
           std::string(60, 'a') + ".test"}) {
    Put("/site", {{"VHOST", host}, {"ACME", "true"}});
    EXPECT_TRUE(Shows("ACME does not apply to")) << host;
  }
  Put("/site", {{"VHOST", "*.a.test"}, {"ACME", "true"}});
  EXPECT_TRUE(Shows("ACME needs a host name"));
}

}  // namespace
}  // namespace quorate::haproxy
