#include "core/cli/restore/trial_keys.h"

#include <cstdint>
#include <utility>

#include "core/hosts/key_plan.h"
#include "io/status_macros.h"

namespace quorate::cli {

absl::StatusOr<hosts::SharedFiles> KeysOfTrial(
    const hosts::Pki& pki, const hosts::SharedFiles& original,
    io::Random& random) {
  ASSIGN_OR_RETURN(const hosts::NewKeys made,
                   MakeKeys(pki, original, random,
                            static_cast<int64_t>(hosts::KeyPhase::kRetire)));
  ASSIGN_OR_RETURN(hosts::Files files,
                   WithKeys(original.files, made.plan, made.secrets));
  files.erase(hosts::kChainFile);
  files.erase(hosts::kKeyVersionFile);
  return hosts::SharedFiles::From(std::move(files));
}

}  // namespace quorate::cli
