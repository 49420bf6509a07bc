// The check of a challenge, for a name that leads to a proxy.

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/marathon/ingress/acme_client.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/crypto/hash_cipher.h"

namespace quorate::scenarios {
namespace {

constexpr char kPath[] = "/.well-known/acme-challenge/check";

// The proxy refuses a client without a name, and redirects any other.
struct ProxiedSite {
  struct Proxy final : sim::Program {
    Proxy(ProxiedSite& site, io::Environment& environment)
        : server(environment.clock(), {},
                 [&site](const http::Request& request, http::Responder to) {
                   to.Send({request.headers.Has("User-Agent") ? 301 : 403,
                            {{"Location", site.location}}});
                 }),
          acceptor(environment.network()
                       .Listen({"0.0.0.0", 80},
                               [this](auto connection) {
                                 server.Adopt(std::move(connection), "");
                               })
                       .value()) {}

    http::Server server;
    std::unique_ptr<io::Acceptor> acceptor;
  };

  struct Client final : marathon::AcmeClient {
    struct Delay final : io::Job {
      io::Timer end;
    };

    Client(ProxiedSite& site, io::Clock& clock) : site(site), clock(clock) {}

    std::unique_ptr<io::Job> Soon(std::function<void()> done) {
      auto delay = std::make_unique<Delay>();
      delay->end = clock.RunAfter(1s, std::move(done));
      return delay;
    }
    absl::StatusOr<marathon::AcmeAccount> NewAccount() override {
      return marathon::AcmeAccount{"key", "proof"};
    }
    // The first certificate is due after ten minutes, and valid for a day.
    std::unique_ptr<io::Job> Order(const marathon::AcmeSettings&,
                                   const marathon::AcmeAccount&,
                                   const std::string&,
                                   OnOrdered done) override {
      const io::WallTime now = clock.WallNow();
      const io::WallTime begin = ++site.orders == 1 ? now - 47h - 30min : now;
      return Soon(std::bind_front(
          done, marathon::IssuedCertificate{"pem", begin, now + 24h}));
    }
    std::unique_ptr<io::Job> FetchOverTls(const std::string& url,
                                          const OnFetched& done) override {
      const bool is_right = url == absl::StrCat("https://site.test", kPath);
      return Soon(std::bind_front(
          done, marathon::FetchedChallenge{
                    .status = 200, .body = is_right ? "check.proof" : ""}));
    }

    ProxiedSite& site;
    io::Clock& clock;
  };

  explicit ProxiedSite(sim::World& world)
      : c(world, 1, Options()),
        host(world, c.cluster.network(), "proxy", "10.0.99.1") {
    host.Start("proxy", [this](io::Environment& environment) {
      return std::make_unique<Proxy>(*this, environment);
    });
    c.cluster.network().SetName("site.test", host.ip());
    c.Call("PUT", "/v2/quorate/acme",
           "{'server':'https://acme.test','email':'a@b.test'}");
    c.Put("/site",
          "'instances':0,'portDefinitions':[{'port':15000}],'labels':{"
          "'HAPROXY_GROUP':'external','HAPROXY_0_ACME':'true',"
          "'HAPROXY_0_VHOST':'site.test'}");
  }

  marathon::MarathonOptions Options() {
    marathon::MarathonOptions options;
    options.new_acme_backend = [this](io::Environment& environment) {
      return marathon::AcmeBackend{
          .client = std::make_unique<Client>(*this, environment.clock()),
          .cipher = std::make_unique<sim::HashCipher>(),
          .read_keys = [] {
            return std::vector{std::string(auth::Cipher::kKeyBytes, 'k')};
          }};
    };
    return options;
  }
  bool Shows(absl::string_view problem) {
    return absl::StrContains(c.Call("GET", "/v2/quorate/certificates").body,
                             problem);
  }

  std::string location = kPath;
  int orders = 0;
  MarathonCluster c;
  sim::Host host;
};

SCENARIO(Challenges, AreCheckedThroughRedirectsAndARenewalIsTriedAnyway) {
  ProxiedSite s(world);
  world.RunFor(1min);
  EXPECT_NOW(s.Shows("in a loop"));
  EXPECT_NOW(s.Shows("--check-address"));
  s.location = "http://site.test/admin";
  world.RunFor(3min);
  EXPECT_NOW(s.Shows("another path or port"));
  EXPECT_NOW(s.orders == 0);
  s.location = absl::StrCat("https://site.test", kPath);
  EXPECT_SOON(s.orders == 1, 3min);

  s.location = kPath;
  world.RunFor(1h);
  EXPECT_NOW(s.orders == 1);
  EXPECT_SOON(s.orders == 2, 20min);
  world.RunFor(1min);
  EXPECT_NOW(!s.Shows("cannot fetch"));
}

}  // namespace
}  // namespace quorate::scenarios
