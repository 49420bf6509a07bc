// The released names of core/marathon/json/ignored_keys.h.

#ifndef QUORATE_CORE_CLI_DEFINITIONS_IGNORED_KEYS_H_
#define QUORATE_CORE_CLI_DEFINITIONS_IGNORED_KEYS_H_

#include "core/marathon/json/ignored_keys.h"

namespace quorate::cli {

using marathon::FindIgnoredKeys;
using marathon::IgnoredKey;
using marathon::TracingParser;

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DEFINITIONS_IGNORED_KEYS_H_
