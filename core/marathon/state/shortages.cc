#include "core/marathon/state/shortages.h"

#include <cstdint>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/state/ports.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/auth/secret_name.h"

namespace quorate::marathon {

std::string MissingPortsText(const State& state, const RunSpec& spec) {
  constexpr size_t kMaxNamed = 10;
  std::set<int> missing;
  for (const DeclaredPort& port : DeclaredPorts(spec)) {
    const int number = port.host_port.value_or(0);
    if (number > 0 && number <= UINT16_MAX && missing.size() < kMaxNamed &&
        state.agents.AnyHasPort(number) == false &&
        !HasPortNumber(UnofferedPortsOf(spec), number))
      missing.insert(number);
  }
  if (missing.empty()) return "";
  const std::string numbers = absl::StrJoin(missing, ", ");
  return absl::StrCat("no agent offers the host port",
                      missing.size() == 1 ? " " : "s ", numbers, "; add ",
                      numbers, " to the ports in the agents' --resources");
}

bool LacksSecret(const State& state, const RunSpec& spec,
                 const std::string& source) {
  const std::string name(absl::StripPrefix(source, "/"));
  return state.stored_secrets && auth::CheckSecretName(name).ok() &&
         auth::ScopeIncludes(auth::ScopeOfSecret(name),
                             absl::StripPrefix(spec.id, "/")) &&
         !state.stored_secrets->contains(name);
}

std::string MissingSecretText(const std::string& source) {
  return absl::StrCat(
      "It needs a stored secret to start a new instance, unless its agent has "
      "that in --secrets_dir; run ",
      problems::Advice(problems::Remedy::kSetMissingSecret,
                       absl::StripPrefix(source, "/")),
      ".");
}

}  // namespace quorate::marathon
