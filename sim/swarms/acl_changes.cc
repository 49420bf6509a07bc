#include "sim/swarms/acl_changes.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "core/security/auth/config.h"

namespace quorate::sim {
namespace {

// Each action with the name of its object.
constexpr std::pair<const char*, const char*> kRefusableActions[] = {
    {"run_tasks", "users"},
    {"reserve_resources", "roles"},
    {"create_volumes", "roles"},
    {"resize_volumes", "roles"},
    {"unreserve_resources", "reserver_principals"},
    {"destroy_volumes", "creator_principals"}};

constexpr char kRefusalOfDb[] =
    R"("register_frameworks":)"
    R"([{"principals":{"type":"NONE"},"roles":{"values":["db"]}}])";

void SetSecurity(Cluster& cluster,
                 const std::shared_ptr<auth::Config>& config) {
  for (MasterNode* master : cluster.masters()) {
    master->ChangeFlags(
        [&](master::MasterOptions& flags) { flags.security = config; });
  }
}

}  // namespace

void AclChanges::Change(io::Random& random) {
  std::vector<std::string> rules;
  for (const auto& [action, object] : kRefusableActions) {
    if (random.Below(4) != 0) continue;
    rules.push_back(absl::Substitute(
        R"("$0":[{"principals":{"type":"ANY"},"$1":{"type":"NONE"}}])", action,
        object));
  }
  if (random.Below(4) == 0 && refuses_db_) rules.emplace_back(kRefusalOfDb);
  const auto config = std::make_shared<auth::Config>();
  config->acls =
      auth::Source{absl::StrCat("{", absl::StrJoin(rules, ","), "}")};
  SetSecurity(cluster_, config);
  changed_ = true;
  if (MasterNode* leader = cluster_.Leader()) leader->Kill();
}

void AclChanges::End() {
  if (!std::exchange(changed_, false)) return;
  SetSecurity(cluster_, nullptr);
  for (MasterNode* master : cluster_.masters()) master->Kill();
}

}  // namespace quorate::sim
