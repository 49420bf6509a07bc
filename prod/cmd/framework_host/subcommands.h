// The `backup` and `restore` subcommands. Each ends the process.

#ifndef QUORATE_PROD_CMD_FRAMEWORK_HOST_SUBCOMMANDS_H_
#define QUORATE_PROD_CMD_FRAMEWORK_HOST_SUBCOMMANDS_H_

#include <string>

#include "core/framework/host/framework_host.h"
#include "prod/platform/tls/options.h"

namespace quorate::prod {

// `file` is absolute. With `force` an existing file is replaced.
[[noreturn]] void RunBackup(const framework_host::FrameworkHostOptions& options,
                            const TlsOptions& tls, const std::string& file,
                            bool force);

// `file` is absolute. With `force` an existing state is replaced.
[[noreturn]] void RunRestore(
    const framework_host::FrameworkHostOptions& options,
    const std::string& file, bool force);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_FRAMEWORK_HOST_SUBCOMMANDS_H_
