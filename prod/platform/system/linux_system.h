// io::System on Linux.

#ifndef QUORATE_PROD_PLATFORM_SYSTEM_LINUX_SYSTEM_H_
#define QUORATE_PROD_PLATFORM_SYSTEM_LINUX_SYSTEM_H_

#include "io/system.h"

namespace quorate::prod {

// This machine. The object lives as long as the process.
const io::System* LinuxSystem();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SYSTEM_LINUX_SYSTEM_H_
