// Keeps an upgrade from stopping a working instance before that instance's
// agent has the new image. An instance whose replacement already serves does
// not wait.
//
// Nothing is stored: a new leader asks the agents again. An agent that cannot
// pull in advance, or is silent, does not block the upgrade.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_PULLS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_PULLS_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "io/clock.h"

namespace quorate::marathon {

// Tells the master which registry logins to send along with `question`.
void NameLogins(const RunSpec& spec, const ImageSpec& image,
                volumes::Question::Image& question);
// Has an agent pull the images of `spec`.
volumes::Question QuestionForNewHost(const RunSpec& spec);
// Whether a launch there would meet the `error` of that pull too.
bool LaunchWouldFail(const RunSpec& spec, const std::string& error);

class EarlyPulls {
 public:
  EarlyPulls(Context& context, Inquiries& inquiries)
      : context_(context), inquiries_(inquiries) {}

  // Removes the instances that must wait from `victims`. Sets the workload's
  // `image_wait`, and its `rejection` if a verified upgrade cannot get its
  // image.
  void HoldBack(Workload& workload, std::vector<Instance*>& victims);
  // True until the end of an upgrade that has pulled in advance.
  bool Serves(const Workload& workload) const {
    return upgrades_.contains(workload.id);
  }

 private:
  struct Pull {
    enum class Phase { kPulling, kPulled, kFailed, kSkipped };
    Phase phase = Phase::kPulling;
    // Its timeout skips a silent agent, or has a failed pull tried again.
    std::unique_ptr<Inquiry> inquiry;
    std::string instance_id;  // An old instance on the agent.
    std::string message = "asking the agent";
    bool used_own_logins = false;  // As in volumes::Answer.
  };
  struct Upgrade {
    ConfigId config;
    std::map<std::string, Pull> pulls;  // By agent.
    io::Timer poll;
  };

  void Begin(const Workload& workload, Upgrade& upgrade);
  void Start(const std::string& agent_id, volumes::Question question,
             Pull& pull);
  static void OnAnswer(Pull& pull, const volumes::Answer& answer);
  void Poll(const std::string& id);
  bool MustWait(Workload& workload, const Upgrade& upgrade,
                const Instance& victim);

  Context& context_;
  Inquiries& inquiries_;
  std::map<std::string, Upgrade> upgrades_;  // By workload.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_EARLY_PULLS_H_
