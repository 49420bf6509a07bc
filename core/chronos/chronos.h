// Chronos, a highly available scheduler of periodic and dependent jobs.
//
//   framework_host::FrameworkHost host(environment, {.name = "Chronos", ...});
//   absl::Status started = host.Start(chronos::NewFactory(options));
//
// docs/using/jobs.md describes its API and its guarantees.

#ifndef QUORATE_CORE_CHRONOS_CHRONOS_H_
#define QUORATE_CORE_CHRONOS_CHRONOS_H_

#include "core/chronos/job/options.h"
#include "core/framework/host/framework.h"

namespace quorate::chronos {

framework_host::FrameworkFactory NewFactory(ChronosOptions options);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_CHRONOS_H_
