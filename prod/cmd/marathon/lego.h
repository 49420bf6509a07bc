// Orders certificates with lego. Each order runs in a temporary directory, so
// Marathon's store is the only state.

#ifndef QUORATE_PROD_CMD_MARATHON_LEGO_H_
#define QUORATE_PROD_CMD_MARATHON_LEGO_H_

#include <memory>
#include <string>

#include "core/marathon/ingress/acme_client.h"
#include "io/disk.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

// The references outlive the result. `key_file` is --certificates_key, or
// empty.
marathon::AcmeBackend NewLegoBackend(ToolRunner& tools, io::Disk& disk,
                                     const std::string& key_file);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MARATHON_LEGO_H_
