// The process of a Compose service crashes, and the operator restarts the
// service. In a calm cluster, even one whose agents are cut from the master:
//
// * The process is back in its container within two seconds.
// * `mesos show` counts the restart.
// * On the same host, `mesos restart` keeps the host name and the files, which
//   the old process has ceased to write.
//
// After any faults, the service runs, and does not count as restarting.

#include <string>

#include "sim/stack/features/features.h"
#include "sim/stack/kiosk.h"

namespace quorate::sim::stack {
namespace {

class Restarts final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    enabled_ = stack_.plan.at("compose") != 0 && stack_.plan.at("crash") != 0;
    if (enabled_)
      ExpectSuccess(kiosk_.Deploy(
          Kiosk::Service("till", Kiosk::kForever,
                         "restart: always, healthcheck: {test: 'true', "
                         "interval: 10s}, post_start: [{command: /bin/sh -c "
                         "true}], pre_stop: [{command: /bin/sh -c true}], "
                         "deploy: {update_config: {order: start-first}}")));
  }

  std::vector<Operation> Operations() override {
    if (!enabled_) return {};
    return {{"crash", [this](io::Random& random) {
               const Instance* till = kiosk_.Only("till");
               if (till == nullptr || !Kiosk::AgentOf(*till).running() ||
                   now() - till->started < 30s)
                 return;
               random.Below(4) == 0 ? Restart(*till) : Crash(*till);
             }}};
  }

  void CheckEnd() override {
    if (enabled_ && (kiosk_.Only("till") == nullptr ||
                     kiosk_.Says("show kiosk/till", "restarting")))
      Fail("/kiosk/till does not run in the end");
  }

 private:
  bool IsUndisturbed(io::Instant since) {
    stack_.outages.Tick();
    return stack_.AbleSince(since);
  }

  void Crash(const Instance& till) {
    const io::Instant began = now();
    stack_.transcript.Add(till.ToString(), " crashes");
    Kiosk::Crash(till);
    if (!kiosk_.ComesBack(till, 2s) && IsUndisturbed(began))
      return Fail(till.ToString(), " is not restarted in place");
    stack_.world.RunFor(2s);
    if (!stack_.outages.has_role_cut() &&
        !kiosk_.Says("show kiosk/till", " restart") && IsUndisturbed(began))
      Fail("the restart of ", till.ToString(), " is not shown");
  }

  void Restart(const Instance& till) {
    if (!IsUndisturbed(now()) || stack_.plan.at("disk-hog") != 0) return;
    const std::string identity = kiosk_.IdentityOf(till);
    const Exit exit = kiosk_.Run("restart --force kiosk/till");
    ExpectSuccess(exit);
    const Instance* next = kiosk_.Only("till");
    if (next == nullptr || next == &till || next->host != till.host ||
        !IsUndisturbed(exit.began))
      return;
    if (!till.ended || *till.ended > next->started)
      return Fail(next->ToString(), " has started beside ", till.ToString());
    if (kiosk_.IdentityOf(*next) != identity)
      Fail(next->ToString(), " is ", kiosk_.IdentityOf(*next), " instead of ",
           identity);
  }

  Kiosk kiosk_{stack_};
  bool enabled_ = false;
};

}  // namespace

std::unique_ptr<Feature> NewRestarts(Stack& stack) {
  return std::make_unique<Restarts>(stack);
}

}  // namespace quorate::sim::stack
