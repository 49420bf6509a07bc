// The client's side of ATTACH_CONTAINER_INPUT.

#ifndef QUORATE_CORE_CLI_TASKS_INPUT_UPLOAD_H_
#define QUORATE_CORE_CLI_TASKS_INPUT_UPLOAD_H_

#include "core/exec/input_upload.h"

namespace quorate::cli {

using exec::InputUpload;

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_INPUT_UPLOAD_H_
