#include "core/security/auth/cluster_acls.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/security/auth/acls.h"

namespace quorate::auth {
namespace {

constexpr const char* kFrameworks[] = {"marathon", "chronos"};
constexpr char kScraper[] = "prometheus";
constexpr char kAny[] = R"({"type": "ANY"})";

std::string Only(absl::string_view name) {
  return absl::StrCat("{\"values\": [\"", name, "\"]}");
}

std::string RuleText(Action action, absl::string_view principal,
                     absl::string_view objects) {
  return absl::StrCat("{\"principals\": ", Only(principal), ", \"",
                      ObjectsName(action), "\": ", objects, "}");
}

std::vector<std::string> RulesFor(Action action) {
  std::vector<std::string> rules;
  if (action != Action::kRegisterAgent) {
    rules.push_back(RuleText(action, "admin", kAny));
  }
  // An agent's --resources may hold static reservations.
  if (action == Action::kRegisterAgent || action == Action::kReserveResources) {
    rules.push_back(RuleText(action, "agent", kAny));
  }
  if (action == Action::kGetEndpoint) {
    rules.push_back(RuleText(action, kScraper, Only("/metrics/snapshot")));
  }
  if (action == Action::kViewContainer) {
    rules.push_back(RuleText(action, kScraper, kAny));
  }
  for (const char* framework : kFrameworks) {
    switch (action) {
      case Action::kRegisterFramework:
      case Action::kRunTask:
      case Action::kReserveResources:
      case Action::kCreateVolume:
      case Action::kResizeVolume:
      case Action::kUseSecrets:
      case Action::kAccessSandbox:
      case Action::kViewContainer:
      case Action::kViewFramework:
      case Action::kViewTask:
        rules.push_back(RuleText(action, framework, kAny));
        break;
      case Action::kGetEndpoint:
        rules.push_back(RuleText(action, framework, Only("/containers")));
        break;
      case Action::kUnreserveResources:
      case Action::kDestroyVolume:
      case Action::kTeardownFramework:
        rules.push_back(RuleText(action, framework, Only(framework)));
        break;
      default:
        break;
    }
  }
  return rules;
}

}  // namespace

std::string ClusterAcls() {
  std::string text = "{\n  \"permissive\": false";
  for (size_t i = 0; i < kActions; ++i) {
    const auto action = static_cast<Action>(i);
    absl::StrAppend(&text, ",\n  \"", ActionName(action), "\": [\n    ",
                    absl::StrJoin(RulesFor(action), ",\n    "), "\n  ]");
  }
  return text + "\n}\n";
}

}  // namespace quorate::auth
