// The operator reads the list of problems, and has a webhook.
//
// * An app that has long had no healthy instance is listed, and one that has
//   long been healthy is not listed as down.
// * No host, log or network is listed without a fault.
// * A dead host and its database reach the webhook in time, also if the leader
//   dies meanwhile.
// * In the end only the operator's mistakes are listed, and the webhook has
//   been told of the end of all else.

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

constexpr io::Duration kAlertTime = 30s;

class Problems final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    if (!has_webhook_) return;
    ExpectSuccess(stack_.mesos.Run("alerts add alertmanager http://alerts.test",
                                   {.user = "admin"}),
                  Path().Masters().Relays());
  }

  std::vector<Operation> Operations() override {
    return {{"alerts", [this](io::Random& random) { LoseDatabase(random); }}};
  }

  void OnSettled(const Apps& apps) override {
    const io::Instant began = now();
    const std::optional<List> listed = has_webhook_ ? Listed() : std::nullopt;
    if (!listed) return;
    const auto expect_none = [&](const char* kind, Path path) {
      const auto found = listed->lower_bound(kind);
      if (Breaks("no problem is listed without a cause", path.Marathon(),
                 began - kAlertTime,
                 found != listed->end() && found->first.starts_with(kind)))
        Fail("a sound cluster lists that ", found->second);
    };
    expect_none("host_down", Path().Agents());
    expect_none("log_", Path().Servers());
    expect_none("network", Path().Agents().Links());
    for (const auto& [id, app] : apps) {
      const Path path = Path().Marathon().App(id);
      const bool down =
          app.instances > 0 && stack_.instances.Healthy(id).empty();
      if (Breaks("an app is listed while it is down", path, began - kAlertTime,
                 down != listed->contains("app_down:app:" + id)))
        Fail(id, down ? " is down, and not listed"
                      : " is listed as down, but serves");
    }
  }

  void CheckEnd() override {
    std::string fault = FaultAtEnd();
    // An app that has kept failing is listed for two more minutes.
    for (int i = 0; i < 10 && !fault.empty(); ++i) {
      stack_.world.RunFor(20s);
      fault = FaultAtEnd();
    }
    if (!fault.empty()) Fail(fault);
  }

 private:
  using List = std::map<std::string, std::string>;  // Summaries, by id.

  // Has no value if anything is unknown.
  std::optional<List> Listed() {
    const auto list =
        json::Parse(stack_.mesos.Master({.target = "/ui/problems?fresh=true"})
                        .value_or(""));
    if (!list.ok() || !(*list)["unknown"].items().empty()) return std::nullopt;
    List listed;
    for (const json::Value& each : (*list)["problems"].items())
      listed.emplace(each["id"].AsString(), each["summary"].AsString());
    return listed;
  }

  std::string FaultAtEnd() {
    const std::optional<List> listed = Listed();
    if (!listed) return "the problems are unknown at the end";
    for (const auto& [id, summary] : *listed) {
      // A job's last run may have been lost, and three names get no
      // certificate.
      const bool is_true =

          id.starts_with("job_failed") || id == "app_route:app:/site" ||
          (id.starts_with("certificate") && !absl::StrContains(id, "good."));
      if (!is_true) return "a sound cluster lists that " + summary;
      if (has_webhook_ && !server_.firing.contains(id))
        return "the webhook lacks " + id;
    }
    for (const std::string& id : server_.firing) {
      if (!listed->contains(id) && !server_.left_to_expire.contains(id))
        return "the webhook lacks the end of " + id;
    }
    if (stack_.plan.at("https") != 0 &&
        !listed->contains("certificate_invalid:certificate:once.site.test") &&
        !listed->contains("certificate_renewal:certificate:once.site.test") &&
        now() > began_ + 6min)
      return "an expired certificate is not listed";
    return "";
  }

  void LoseDatabase(io::Random& random) {
    if (!stack_.IsSound()) return;
    const Instances::List db = stack_.instances.Healthy(kDb);
    if (db.size() != 1) return;
    stack_.faults.PowerOff(*db[0]->host, 3min);
    const bool quick = stack_.plan.at("init-settings") != 0;
    if (quick && random.Below(2) == 0) {
      stack_.world.RunFor(random.Between(0s, 25s));
      if (Node* leader = stack_.product.cluster.Leader())
        stack_.faults.PowerOff(*leader, 1min);
    }
    stack_.world.RunFor(stack_.outages.detection() + 2 * kAlertTime);
    const bool told = server_.Fires("host_down") &&
                      (!stack_.shop.file.at(kDb).has_volume ||
                       server_.Fires(absl::StrCat("app_down:app:", kDb)));
    if (Breaks("the webhook learns of a dead host",
               Path().Marathon().Launches(), now() - kAlertTime, !told))
      Fail("after the loss of the database's host, the webhook has only: ",
           absl::StrJoin(server_.firing, ", "));
  }

  const bool has_webhook_ = stack_.plan.at("alerts") != 0;
  const WebhookServer& server_ = stack_.product.webhook;
  const io::Instant began_ = now();
};

}  // namespace

std::unique_ptr<Feature> NewProblems(Stack& stack) {
  return std::make_unique<Problems>(stack);
}

}  // namespace quorate::sim::stack
