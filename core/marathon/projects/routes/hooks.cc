#include "core/marathon/projects/routes/hooks.h"

#include <set>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/network/haproxy/settings.h"

namespace quorate::marathon {

std::string PublicHookUrl(const Call& call, const std::string& project_id,
                          const std::string& secret) {
  if (call.ingress.issuer == nullptr) return "";
  const std::string team = call.caller.FollowerOf(project_id);
  // A name that works now comes first, and then one of the project's own.
  std::set<std::tuple<bool, bool, std::string>> ranked;
  for (const auto& [id, spec] : call.catalog().specs()) {
    for (const std::string& name : CertifiedNamesOf(*spec)) {
      if (!call.Reads(id) || call.caller.FollowerOf(id) != team) break;
      const bool is_own = id.starts_with(project_id + "/");
      const bool works =
          call.ingress.issuer->CertificateOf(name).end > call.clock.WallNow();
      if (works || (is_own && call.ingress.issuer->Obstacle().empty()))
        ranked.emplace(!works, !is_own, name);
    }
  }
  if (ranked.empty()) return "";
  return absl::StrCat("https://", std::get<std::string>(*ranked.begin()),
                      haproxy::kPublicHooksPath, project_id.substr(1), "/",
                      secret);
}

}  // namespace quorate::marathon
