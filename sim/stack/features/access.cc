// The operator works with a token, and replaces it and the shop's secret now
// and then. Another team and the holder of a revoked token try to delete the
// shop.
//
// * Those attempts are refused under any fault.
// * Every task of the shop gets the latest value of the secret.

#include <utility>

#include "absl/strings/numbers.h"
#include "core/auth/access_token.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

class Access final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    SetSecret();
    ReplaceToken();
    if (stored_ == 0 || token_id_.empty()) Fail("no secret or token is stored");
  }

  std::vector<Operation> Operations() override {
    return {
        {"set-secret", [this](io::Random&) { SetSecret(); },
         /*concurrent=*/true},
        {"replace-token", [this](io::Random&) { ReplaceToken(); }},
        {"intrude", [this](io::Random&) { Intrude(); }, /*concurrent=*/true}};
  }

  void OnStarted(const Instance& instance) override {
    if (!instance.app.starts_with("/shop") &&
        !instance.app.starts_with("shop-"))
      return;
    // A launch that was on its way has the earlier value.
    const bool is_due =
        now() > stored_at_ + 5s &&
        Judge("a task gets the latest secret",
              Path().Masters().Program(*instance.host), now() - 5s);
    int value = 0;
    if (!absl::SimpleAtoi(instance.Variable("PASSWORD"), &value) ||
        value > sent_ || (is_due && value < stored_)) {
      Fail(instance.ToString(), " gets the secret '",
           instance.Variable("PASSWORD"), "' instead of '", stored_, "'");
    }
  }

  void CheckEnd() override { Intrude(); }

 private:
  void SetSecret() {
    const Exit exit =
        stack_.mesos.Run(absl::StrCat("secret set ", kSecret),
                         {.user = "admin", .input = absl::StrCat(++sent_)});
    ExpectSuccess(exit, Path().Masters().Relays());
    if (!exit.status.ok()) return;
    stored_ = sent_;
    stored_at_ = now();
  }

  void ReplaceToken() {
    Terminal& mesos = stack_.mesos;
    stack_.transcript.Add("$ mesos security token create, and revoke");
    const auto body =
        mesos.Master({.method = "POST", .target = "/tokens"}, "alice");
    if (!body.ok()) return;
    const json::Value token = json::Parse(*body).value();
    stack_.world.RunFor(3s);  // The other servers learn of it.
    const std::string old_id =
        std::exchange(token_id_, std::string(token["id"].AsString()));
    const std::string old_login = std::exchange(
        mesos.login, absl::StrCat("Bearer ", token["token"].AsString()));
    if (!old_id.empty() &&
        mesos
            .Master({.method = "DELETE", .target = "/tokens/" + old_id},
                    "alice")
            .ok()) {
      refused_from_[old_login] = now() + auth::kTokenLease;
    }
  }

  void Intrude() {
    for (const auto& [login, from] : refused_from_) {
      if (now() < from) continue;
      const std::string own = std::exchange(stack_.mesos.login, login);
      const Terminal::Answer answer = stack_.mesos.Marathon(
          {.method = "DELETE",
           .target = absl::StrCat("/v2/apps", kWeb, "?force=true")});
      stack_.mesos.login = own;
      if (Judge("a login without the right is refused") && answer.ok())
        Fail("a login without the right has deleted ", kWeb);
    }
  }

  // The values of the secret are ascending numbers.
  int sent_ = 0;
  int stored_ = 0;
  io::Instant stored_at_;
  std::string token_id_;
  std::map<std::string, io::Instant> refused_from_ = {{LoginOf("bob"), {}}};
};

}  // namespace

std::unique_ptr<Feature> NewAccess(Stack& stack) {
  return std::make_unique<Access>(stack);
}

}  // namespace quorate::sim::stack
