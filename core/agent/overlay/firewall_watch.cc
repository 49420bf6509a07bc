#include "core/agent/overlay/firewall_watch.h"

#include <glog/logging.h>

#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::agent {

void FirewallWatch::Start() {
  change_ = nullptr;
  timer_ = clock_.RunAfter(kInterval, [this] { Look(); });
}

void FirewallWatch::Look() {
  if (!updater_.built()) return Start();
  change_ = nullptr;
  change_ = host_.AwaitRules([this] { Start(); });
  // If the generation cannot be read, kMaxAge still applies.
  const uint32_t generation = host_.RulesGeneration().value_or(generation_);
  if (generation == generation_ && clock_.Now() < due_) {
    timer_ = clock_.RunAfter(due_ - clock_.Now(), [this] { Look(); });
    return;
  }
  change_ = nullptr;
  generation_ = generation;
  due_ = clock_.Now() + kMaxAge;
  timer_ = clock_.RunAfter(HostUpdater::kCallTimeout, [this] { Look(); });
  job_ = host_.Run(
      {"firewall", {updater_.config().range, bridge_}},
      [this](const absl::StatusOr<std::string>& output) {
        std::string found = output.value_or(absl::StrCat(
            "cannot check the firewall: ", output.status().message()));
        wants_metadata_.clear();
        if (absl::string_view rest = found;
            absl::ConsumePrefix(&rest, "metadata ")) {
          std::tie(wants_metadata_, found) =
              std::pair<std::string, std::string>(
                  absl::StrSplit(rest, absl::MaxSplits('\n', 1)));
        }
        LOG_IF(ERROR, !found.empty() && found != obstacle_) << found;
        obstacle_ = std::move(found);
        Start();
        on_result_();
      });
}

}  // namespace quorate::agent
