#include "sim/cluster/workloads/holding_step.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

class Step final : public agent::LaunchStep {
 public:
  Step(io::Environment& environment, HostContainers& host,
       HoldingStepOptions options)
      : environment_(environment), host_(host), options_(std::move(options)) {}

  Stage stage() const override { return options_.stage; }
  bool MayOverlap(const agent::Launch&, Stage) const override {
    return options_.overlaps;
  }

  void Prepare(agent::Launch& launch, Done done) override {
    host_.Hold(launch.config.id, options_.resource);
    const bool fails = environment_.random().Fraction() < options_.failure;
    Later(launch.config.id, [this, fails, done = std::move(done)] {
      done(fails ? absl::UnavailableError(
                       absl::StrCat("no ", options_.resource, " is available"))
                 : absl::OkStatus());
    });
  }

  void Cancel(const agent::Launch& launch) override { Run(launch.config.id); }

  void Cleanup(const agent::Launch& launch, Done done) override {
    Later(launch.config.id,
          [this, id = launch.config.id, done = std::move(done)] {
            host_.Release(id, options_.resource);
            done(absl::OkStatus());
          });
  }

  void Recover(const std::vector<agent::Launch*>& live, Done done) override {
    auto leftovers = host_.held();
    for (const agent::Launch* launch : live) leftovers.erase(launch->config.id);
    Later("", [this, leftovers, done = std::move(done)] {
      for (const auto& [id, resources] : leftovers) {
        host_.Release(id, options_.resource);
      }
      done(absl::OkStatus());
    });
  }

 private:
  struct Pending {
    std::function<void()> work;
    io::Timer timer;
  };

  void Later(const std::string& id, std::function<void()> work) {
    pending_[id] = {std::move(work),
                    environment_.clock().RunAfter(options_.duration,
                                                  [this, id] { Run(id); })};
  }

  void Run(const std::string& id) { pending_.extract(id).mapped().work(); }

  io::Environment& environment_;
  HostContainers& host_;
  const HoldingStepOptions options_;
  std::map<std::string, Pending> pending_;  // By container id.
};

}  // namespace

agent::LaunchStepFactory HoldingStep(HostContainers& host,
                                     HoldingStepOptions options) {
  return [&host, options = std::move(options)](io::Environment& environment) {
    return std::make_unique<Step>(environment, host, options);
  };
}

}  // namespace quorate::sim
