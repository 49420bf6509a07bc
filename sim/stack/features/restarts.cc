// The process of a Compose service crashes, and the operator restarts the
// service.
//
// * The process is back in its container within two seconds, even without a
//   master.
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
      ExpectSuccess(kiosk_.Deploy(Kiosk::Service(
                        "till", Kiosk::kForever,
                        "restart: always, healthcheck: {test: 'true', "
                        "interval: 10s}, post_start: [{command: /bin/sh -c "
                        "true}], pre_stop: [{command: /bin/sh -c true}], "
                        "deploy: {update_config: {order: start-first}}")),
                    Path::Rollout("/kiosk/"));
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
  void Crash(const Instance& till) {
    const io::Instant began = now();
    stack_.transcript.Add(till.ToString(), " crashes");
    Kiosk::Crash(till);
    const bool is_back = kiosk_.ComesBack(till, 2s);
    if (Breaks("a crashed service restarts in place",
               Path().Program(*till.host).App("/kiosk/"), began, !is_back))
      return Fail(till.ToString(), " is not restarted in place");
    stack_.world.RunFor(2s);
    const bool is_shown = kiosk_.Says("show kiosk/till", " restart");
    if (Breaks("a restart is shown", Path::Command().App("/kiosk/"), began,
               !is_shown))
      Fail("the restart of ", till.ToString(), " is not shown");
  }

  void Restart(const Instance& till) {
    if (stack_.plan.at("disk-hog") != 0) return;
    const std::string identity = kiosk_.IdentityOf(till);
    const Exit exit = kiosk_.Run("restart --force kiosk/till");
    ExpectSuccess(exit, Path::Rollout("/kiosk/"));
    const Instance* next = kiosk_.Only("till");
    if (next == nullptr || next == &till || next->host != till.host ||
        !Judge("a restart keeps the name and the files",
               Path().Launches().App("/kiosk/"), exit.began))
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
