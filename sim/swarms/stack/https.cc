// An app asks for public certificates, which last six minutes. The ACME server
// refuses one name always and one after the first order, and one has no
// address.
//
// * No name is ordered more often than the server allows, through all
// failovers,
//   and the name without an address is never ordered.
// * No load balancer loses a certificate, or serves a name in plain HTTP.
// * A certificate is renewed before it expires.
// * An order that stays pending for good only delays that.
// * In the end it is valid, and each other name shows its cause.

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "sim/cluster/network/https_model.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kCertificateLifetime = 6min;
constexpr char kGoodName[] = "good.site.test";
constexpr char kOnceName[] = "once.site.test";
constexpr char kRefusedName[] = "refused.site.test";
constexpr char kUnknownName[] = "unknown.site.test";

class Https final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (!model_) return;
    Product& product = stack_.product;
    product.acme.on_order = std::bind_front(&Https::OnOrder, this);
    std::string hosts = kUnknownName;
    for (const char* name : {kGoodName, kOnceName, kRefusedName}) {
      product.cluster.network().SetName(name, product.balancer.ip());
      absl::StrAppend(&hosts, ",", name);
    }
    AsAdmin({.method = "PUT",
             .target = "/v2/quorate/acme",
             .body = R"({"server":"https://acme.test","email":"a@b.test"})"});
    AsAdmin({.method = "PUT",
             .target = "/v2/apps/site",
             .body = absl::StrCat(R"({"cmd":"true","instances":0,
                 "portDefinitions":[{"port":15000}],"labels":{
                 "HAPROXY_GROUP":"external","HAPROXY_0_ACME":"true",
                 "HAPROXY_0_REDIRECT_TO_HTTPS":"true",
                 "HAPROXY_0_VHOST":")",
                                  hosts, "\"}}")});
    has_served_ = stack_.world.RunUntil([&] { return AllServe(); }, 1min);
    if (!has_served_) Fail("the first certificates are not served");
    // The next leader must keep the pauses between orders.
    stack_.outages.NoteMarathonFailover();
    AsAdmin({.method = "DELETE", .target = "/v2/leader"});
    stack_.outages.NoteMarathonFailover();
    stack_.world.RunFor(Outages::kRecovery);
  }

  void Tick() override {
    if (!has_served_) return;
    for (const HaproxyNode* balancer : stack_.product.balancers) {
      if (!balancer->up()) continue;
      for (const char* name :
           {kGoodName, kOnceName, kRefusedName, kUnknownName}) {
        if (balancer->https->plain.contains(name))
          return Fail(name, " is served in plain HTTP at ", balancer->name());
      }
      const bool has_failed_read =
          stack_.world.faults_of(balancer->name()).of(Fault::kReadFailed) > 0;
      if (Breaks(
              "no certificate is lost",
              has_failed_read ? Path().Marathon().Program(*balancer) : Path(),
              now() - 1min, !ServesBoth(*balancer)))
        return Fail("a certificate is lost at ", balancer->name());
      if (!ServesBoth(*balancer) || IssuedAt(*balancer) <= hung_at_) continue;
      // The order goes through the balancer to which the name leads.
      const Path path = Path().Marathon().Clocks().Program(*balancer).Program(
          stack_.product.balancer);
      if (Breaks(
              "a certificate is renewed in time", path,
              std::min(now(), IssuedAt(*balancer) + kCertificateLifetime / 2),
              !IsValid(*balancer)))
        return Fail("a certificate expires at ", balancer->name());
    }
  }

  void CheckEnd() override {
    if (!model_) return;
    if (!stack_.world.RunUntil([&] { return AllServe(); }, 20min)) {
      return Fail("the certificate is not renewed after the faults");
    }
    // One renewal is judged without faults, however short the run was.
    stack_.world.RunFor(kCertificateLifetime + 5s);
    if (!stack_.world.RunUntil([&] { return AllServe(); }, 20min))
      return Fail("the certificate is not renewed after a pending order");
    const json::Value list = AsAdmin({.target = "/v2/quorate/certificates"});
    std::map<std::string, std::string> problems;
    for (const json::Value& each : list["certificates"].items()) {
      problems.emplace(each["name"].AsString(), each["problem"].AsString());
    }
    if (!absl::StrContains(problems[kUnknownName], "DNS record") ||
        problems[kRefusedName].empty()) {
      Fail("a name without a certificate does not show the cause");
    }
  }

 private:
  json::Value AsAdmin(const http::Request& request) {
    const std::string own = std::exchange(stack_.mesos.login, LoginOf("admin"));
    const Terminal::Answer answer = stack_.mesos.Marathon(request);
    stack_.mesos.login = own;
    if (!answer.ok()) Fail(request.target, ": ", answer.status().message());
    return answer.value_or(json::Value());
  }

  static bool ServesBoth(const HaproxyNode& balancer) {
    return balancer.https->certificates.contains(kGoodName) &&
           balancer.https->certificates.contains(kOnceName);
  }
  io::Instant IssuedAt(const HaproxyNode& balancer) const {
    return issued_at_.at(balancer.https->certificates.at(kGoodName));
  }
  bool IsValid(const HaproxyNode& balancer) const {
    return now() < IssuedAt(balancer) + kCertificateLifetime;
  }
  bool AllServe() const {
    return std::ranges::all_of(stack_.product.balancers,
                               [this](const auto* each) {
                                 return ServesBoth(*each) && IsValid(*each);
                               });
  }

  absl::StatusOr<marathon::IssuedCertificate> OnOrder(
      const std::string& name, const std::string& thumbprint) {
    const io::WallTime time = stack_.world.wall_now();
    stack_.transcript.Add("a certificate is ordered for ", name);
    if (name == kUnknownName) Fail("a name without an address is ordered");
    // A refused name may be ordered after 2, 6, 14, ... minutes, and any other
    // every two.
    const int earlier = orders_[name]++;
    const int pauses = name == kRefusedName ? (1 << earlier) - 1 : earlier;
    if (Breaks("a name is not ordered too often", Path().Clocks(), began_,
               now() < began_ + pauses * 2min))
      Fail(name, " is ordered too often");
    if (name == kGoodName && earlier == 1 && hangs_) {
      hung_at_ = now();
      return absl::DeadlineExceededError("the order stays pending");
    }
    if (model_->ProofFor(name) != thumbprint || name == kRefusedName ||
        (name == kOnceName && earlier > 0)) {
      return absl::PermissionDeniedError("the order is refused");
    }
    const std::string pem = absl::StrCat(name, " ", earlier);
    issued_at_[pem] = now();
    return marathon::IssuedCertificate{pem, time, time + kCertificateLifetime};
  }

  const std::shared_ptr<HttpsModel> model_ = stack_.product.balancer.https;
  const io::Instant began_ = now();
  const bool hangs_ = stack_.world.NewRandom("pending order")->Below(2) == 0;
  io::Instant hung_at_ = io::Instant::min();
  bool has_served_ = false;
  std::map<std::string, int> orders_;             // By name.
  std::map<std::string, io::Instant> issued_at_;  // By the certificate's text.
};

}  // namespace

std::unique_ptr<Feature> NewHttps(Stack& stack) {
  return std::make_unique<Https>(stack);
}

}  // namespace quorate::sim::stack
