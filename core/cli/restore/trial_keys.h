// The keys of a trial whose original is from `mesos init`.

#ifndef QUORATE_CORE_CLI_RESTORE_TRIAL_KEYS_H_
#define QUORATE_CORE_CLI_RESTORE_TRIAL_KEYS_H_

#include "absl/status/statusor.h"
#include "core/hosts/files.h"
#include "io/random.h"

namespace quorate::cli {

// The files as a whole rotation of the keys leaves them, but without the
// certificate that links the two authorities. Neither cluster then trusts the
// other's hosts or shared passwords, and stored secrets still open.
absl::StatusOr<hosts::SharedFiles> KeysOfTrial(
    const hosts::Pki& pki, const hosts::SharedFiles& original,
    io::Random& random);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_RESTORE_TRIAL_KEYS_H_
